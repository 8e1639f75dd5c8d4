#include "console/watch/model/newest.h"

#include "common/clock.h"
#include "common/thread.h"
#include "console/data/feed/change.h"
#include "console/data/feed/namespaces.h"

#include <jansson.h>
#include <pthread.h>
#include <stdlib.h>

#define PAGE_BYTES 65536 /* requested size of a page; a single entry may be larger */
#define PAGE_BYTES_MAX (80u << 20)
#define NAMES_BYTES_MAX (4u << 20)
#define ANSWER_MS 3000
#define FRESH_MS 2500 /* nodes that have been silent for this time are not asked */

struct group {
	struct newest *newest;
	uint32_t number;
	/* The node to ask; NULL: none. */
	struct rpc_conn *conn;
	bool leads;
	uint64_t reported_ms;
	uint64_t committed;
	uint64_t next; /* the first entry that was not reported yet */
	uint64_t span; /* number of entries in a page */
	bool busy;     /* set until the page is decoded; the thread owns `page` while has_page */
	bool has_page;
	struct buf page;
};

struct newest {
	struct model_mailbox *mailbox;
	int label;
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool stop;
	uint64_t due_ms;
	/* The namespaces' names are needed before any page is requested. */
	bool names_wanted, names_busy, has_names;
	struct buf names;
	/* Used only by the thread: */
	json_t *spaces;
	uint64_t known; /* ids up to this one are in the list, or were dropped */
	uint32_t groups_n;
	struct group groups[];
};

/* Reports one page to the mailbox. */
struct page_report {
	struct newest *newest;
	uint32_t group;
	uint64_t missing; /* a namespace that is newer than the list */
	unsigned changes;
};

static const char *name_of(void *ctx, uint64_t id)
{
	struct page_report *t = ctx;
	const char *name = t->group ? namespaces_name(t->newest->spaces, id) : "(meta)";

	if (!name && id > t->newest->known)
		t->missing = id;
	return name;
}

static int take_line(void *ctx, struct slice line)
{
	struct page_report *t = ctx;

	if (t->missing)
		return ERR_NOT_FOUND;
	if (t->changes == NEWEST_CHANGES_MAX)
		return ERR_LIMIT;
	t->changes++;
	mailbox_put(t->newest->mailbox, 0, t->newest->label, line);
	return 0;
}

/* The result of processing a page. */
struct page_outcome {
	uint64_t next;
	uint64_t span;
	uint64_t missing;
};

static void tell_page(struct newest *n, const struct group *g, struct page_outcome *o)
{
	struct page_report t = {.newest = n, .group = g->number};
	struct change_options options = {.form = PRINT_JSON,
					 .take = take_line,
					 .ctx = &t,
					 .scope = {.group = g->number, .name = name_of, .ctx = &t}};
	struct change_printer *printer;
	struct log_entry entry;
	struct log_page page;
	uint64_t reported = 0;

	if (log_page_decode(buf_slice(&g->page), &page, NULL) ||
	    change_printer_new(&printer, &options, NULL))
		return;
	if (o->next < page.first_index)
		o->next = page.first_index;
	while (t.changes < NEWEST_CHANGES_MAX && log_page_next(&page, &entry, NULL) == 1) {
		/* An entry that does not decode is skipped. */
		change_print(printer, &entry, NULL);
		if (t.missing)
			break;
		o->next = entry.index + 1;
		reported++;
	}
	change_printer_free(printer);
	o->missing = t.missing;
	/* Adapt the span to the number of entries that fit into a page, so that the next page,
	 * which starts that far before the log's end, reaches the end. */
	if (reported == page.count && t.changes < NEWEST_CHANGES_MAX)
		o->span = 2 * o->span < NEWEST_CHANGES_MAX ? 2 * o->span : NEWEST_CHANGES_MAX;
	else if (!t.missing)
		o->span = reported > 1 ? reported : 1;
}

static void learn_names(struct newest *n, struct buf *text)
{
	json_t *spaces = json_loadb((const char *)text->data, text->len, 0, NULL);

	if (!json_is_array(spaces)) {
		json_decref(spaces);
		return;
	}
	json_decref(n->spaces);
	n->spaces = spaces;
	for (size_t i = 0; i < json_array_size(spaces); i++) {
		json_int_t id =
			json_integer_value(json_object_get(json_array_get(spaces, i), "id"));
		if ((uint64_t)id > n->known)
			n->known = (uint64_t)id;
	}
}

static struct group *with_page(struct newest *n)
{
	for (uint32_t i = 0; i < n->groups_n; i++) {
		if (n->groups[i].has_page)
			return &n->groups[i];
	}
	return NULL;
}

static void *run(void *ctx)
{
	struct newest *n = ctx;

	pthread_mutex_lock(&n->lock);
	while (!n->stop) {
		struct group *g = with_page(n);
		if (n->has_names) {
			learn_names(n, &n->names);
			n->has_names = false;
		}
		if (!g) {
			pthread_cond_wait(&n->wake, &n->lock);
			continue;
		}
		struct page_outcome o = {.next = g->next, .span = g->span};
		pthread_mutex_unlock(&n->lock);
		tell_page(n, g, &o);
		pthread_mutex_lock(&n->lock);
		/* Fetch the namespaces again. If the new list lacks this id too, the namespace was
		 * dropped. */
		if (o.missing) {
			n->known = o.missing;
			n->names_wanted = true;
		}
		g->next = o.next;
		g->span = o.span;
		g->busy = g->has_page = false;
	}
	pthread_mutex_unlock(&n->lock);
	return NULL;
}

static void destroy(struct newest *n)
{
	for (uint32_t i = 0; i < n->groups_n; i++)
		buf_done(&n->groups[i].page);
	buf_done(&n->names);
	json_decref(n->spaces);
	pthread_cond_destroy(&n->wake);
	pthread_mutex_destroy(&n->lock);
	free(n);
}

int newest_new(struct newest **ret_newest, struct model_mailbox *m, int label, uint32_t groups_n,
	       struct err *e)
{
	struct newest *n = calloc(1, sizeof *n + groups_n * sizeof n->groups[0]);

	if (!n)
		return err_set(e, ERR_NOMEM, "no memory to read the logs' entries");
	n->mailbox = m;
	n->label = label;
	n->names_wanted = true;
	n->groups_n = groups_n;
	buf_init(&n->names, NAMES_BYTES_MAX);
	pthread_mutex_init(&n->lock, NULL);
	pthread_cond_init(&n->wake, NULL);
	for (uint32_t i = 0; i < groups_n; i++) {
		struct group *g = &n->groups[i];
		g->newest = n;
		g->number = i;
		g->span = NEWEST_CHANGES_MAX;
		buf_init(&g->page, PAGE_BYTES_MAX);
	}
	int rc = thread_spawn(&n->thread, "newest-entries", run, n, e);
	if (rc) {
		destroy(n);
		return rc;
	}
	*ret_newest = n;
	return 0;
}

void newest_free(struct newest *n)
{
	if (!n)
		return;
	pthread_mutex_lock(&n->lock);
	n->stop = true;
	pthread_cond_signal(&n->wake);
	pthread_mutex_unlock(&n->lock);
	pthread_join(n->thread, NULL);
	destroy(n);
}

void newest_report(struct newest *n, struct rpc_conn *conn, uint32_t group, bool leads,
		   uint64_t committed)
{
	uint64_t now_ms = clock_mono_ms();

	if (group >= n->groups_n)
		return;
	struct group *g = &n->groups[group];
	pthread_mutex_lock(&n->lock);
	/* Prefer followers, because the leader has more work. */
	if (!g->conn || g->conn == conn || (g->leads && !leads) ||
	    now_ms > g->reported_ms + FRESH_MS) {
		g->conn = conn;
		g->leads = leads;
		g->reported_ms = now_ms;
		g->committed = committed;
	}
	pthread_mutex_unlock(&n->lock);
}

void newest_forget(struct newest *n, const struct rpc_conn *conn)
{
	pthread_mutex_lock(&n->lock);
	for (uint32_t i = 0; i < n->groups_n; i++) {
		if (n->groups[i].conn == conn)
			n->groups[i].conn = NULL;
	}
	pthread_mutex_unlock(&n->lock);
}

/* The following two functions are called on the network's threads. */

static void on_page(void *ctx, int status, struct slice body)
{
	struct group *g = ctx;
	struct newest *n = g->newest;

	pthread_mutex_lock(&n->lock);
	buf_clear(&g->page);
	if (status == 0)
		buf_append(&g->page, body.p, body.n);
	g->has_page = status == 0 && buf_ok(&g->page);
	g->busy = g->has_page;
	/* Another node will report soon. */
	if (status)
		g->conn = NULL;
	pthread_cond_signal(&n->wake);
	pthread_mutex_unlock(&n->lock);
}

static void on_names(void *ctx, int status, struct slice body)
{
	struct group *g = ctx;
	struct newest *n = g->newest;

	pthread_mutex_lock(&n->lock);
	n->names_busy = false;
	if (status) {
		g->conn = NULL;
	} else {
		buf_clear(&n->names);
		buf_append(&n->names, body.p, body.n);
		n->has_names = buf_ok(&n->names);
		n->names_wanted = false;
		pthread_cond_signal(&n->wake);
	}
	pthread_mutex_unlock(&n->lock);
}

/* The following two functions must be called with the lock held. rpc_start never calls a callback
 * itself. */

static void ask_names(struct newest *n)
{
	for (uint32_t i = 0; i < n->groups_n && !n->names_busy; i++) {
		struct group *g = &n->groups[i];
		if (!g->conn)
			continue;
		n->names_busy = true;
		if (rpc_start(g->conn, RPC_NAMESPACES, NULL, 0, ANSWER_MS, on_names, g, NULL)) {
			n->names_busy = false;
			g->conn = NULL;
		}
	}
}

static void ask_page(struct group *g)
{
	uint8_t bytes[64];
	struct buf request = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};

	if (!g->conn || g->busy || g->committed == 0 || g->committed < g->next)
		return;
	if (g->committed >= g->next + g->span)
		g->next = g->committed - g->span + 1;
	wire_varint(&request, g->number);
	wire_varint(&request, g->next);
	wire_varint(&request, g->span);
	wire_varint(&request, PAGE_BYTES);
	wire_varint(&request, 0);
	struct slice body = buf_slice(&request);
	g->busy = true;
	if (rpc_start(g->conn, RPC_WAL, &body, 1, ANSWER_MS, on_page, g, NULL)) {
		g->busy = false;
		g->conn = NULL;
	}
}

void newest_ask(struct newest *n)
{
	uint64_t now_ms = clock_mono_ms();

	pthread_mutex_lock(&n->lock);
	if (n->names_wanted) {
		ask_names(n);
	} else if (now_ms >= n->due_ms) {
		n->due_ms = now_ms + NEWEST_INTERVAL_MS;
		for (uint32_t i = 0; i < n->groups_n; i++)
			ask_page(&n->groups[i]);
	}
	pthread_mutex_unlock(&n->lock);
}
