#include "console/fs/fstree/get_state.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Limits the size of a response. Each file of a request has a weight: 1 if it is stored inline in
 * the metadata, otherwise more, since it may have many pieces. */
#define WEIGHT_MAX 256
#define REQUESTS_MAX 4
#define BODY_BYTES_MAX (64u << 20)

struct get_item {
	struct get_directory *directory;
	char *name, *path; /* one allocation */
};

struct get_request {
	struct fstree_event event;
	struct get_request *next_ready;
	unsigned n, weight;
	struct get_item items[WEIGHT_MAX];
	struct fs_op ops[2 * WEIGHT_MAX]; /* two per item: its contents, its xattr names */
	struct fs_reply replies[2 * WEIGHT_MAX];
	struct buf body; /* what the replies point to */
	struct err why;
};

/* `with_dirs`: also releases the items' directories; false once the run has ended. */
static void request_free(struct get_request *q, bool with_dirs)
{
	for (unsigned i = 0; i < q->n; i++) {
		if (with_dirs)
			get_directory_unref(q->items[i].directory);
		free(q->items[i].name);
	}
	buf_done(&q->body);
	free(q);
}

static void arrived(struct fstree_event *event, struct fstree_run *r)
{
	struct get_request *q = (struct get_request *)event;
	struct get *g = (struct get *)r;

	if (!g) {
		request_free(q, false);
		return;
	}
	g->requests--;
	if (q->why.code)
		fstree_fail(r, &q->why);
	q->next_ready = g->ready;
	g->ready = q;
}

static void write_item(struct get *g, const struct get_item *item, const struct fs_reply *map,
		       struct slice attributes)
{
	if (map->error)
		fstree_problem(&g->run, item->path, "%s",
			       map->error == ENOENT ? "removed before it could be read"
						    : strerror(map->error));
	else
		get_write(g, item->directory, item->name, item->path, map, attributes);
}

/* Writes the files of the answered requests. Must not be called from an event's `arrived`, since it
 * may wait in fstree_receive(). */
static void settle(struct get *g)
{
	while (g->ready) {
		struct get_request *q = g->ready;
		g->ready = q->next_ready;
		for (unsigned i = 0; i < q->n && fstree_ok(&g->run); i++)
			write_item(g, &q->items[i], &q->replies[2 * i], q->replies[2 * i + 1].data);
		request_free(q, true);
	}
}

/* The replies are only valid in here. */
static void on_answer(void *ctx, int status, const struct fs_reply *replies, size_t n,
		      const struct err *why)
{
	struct get_request *q = ctx;
	size_t bytes = 0;

	if (status)
		q->why = *why;
	for (size_t i = 0; i < n; i++)
		bytes += replies[i].data.n;
	if (bytes && !buf_reserve(&q->body, bytes))
		err_set(&q->why, ERR_NOMEM, "no memory for %zu bytes of files", bytes);
	for (size_t i = 0; i < n && !q->why.code; i++) {
		q->replies[i] = replies[i];
		q->replies[i].data.p = q->body.data + q->body.len;
		buf_append(&q->body, replies[i].data.p, replies[i].data.n);
	}
	fstree_post(&q->event);
}

static void send(struct get *g)
{
	struct get_request *q = g->open;

	if (!q || !fstree_ok(&g->run))
		return;
	g->open = NULL;
	g->requests++;
	fstree_expect(&g->run, &q->event, arrived);
	if (volume_start(g->run.t->volume, q->ops, 2 * q->n, 0, on_answer, q, &q->why))
		fstree_post(&q->event);
}

void get_requests_wait(struct get *g)
{
	if (g->requests < REQUESTS_MAX)
		send(g);
	if (!g->ready)
		fstree_receive(&g->run, true);
	settle(g);
}

void get_requests_flush(struct get *g)
{
	while ((g->open || g->requests || g->ready) && fstree_ok(&g->run))
		get_requests_wait(g);
}

void get_requests_free(struct get *g)
{
	if (g->open)
		request_free(g->open, true);
	g->open = NULL;
	settle(g);
}

static unsigned weight_of(const struct fs_attr *attr)
{
	bool simple = !S_ISREG(attr->mode) || attr->flags & FS_INLINE;

	return simple ? 1 : attr->size <= 4 * CHUNK_BYTES_MAX ? WEIGHT_MAX / 32 : WEIGHT_MAX / 4;
}

static struct get_request *room_for(struct get *g, unsigned weight)
{
	if (g->open && g->open->weight + weight > WEIGHT_MAX && g->requests < REQUESTS_MAX)
		send(g);
	while (g->open && g->open->weight + weight > WEIGHT_MAX && fstree_ok(&g->run))
		get_requests_wait(g);
	settle(g);
	if (!g->open && (g->open = calloc(1, sizeof *g->open)))
		buf_init(&g->open->body, BODY_BYTES_MAX);
	return g->open;
}

void get_entry(struct get *g, struct get_directory *directory, const char *name,
	       const struct fs_attr *attr)
{
	const char *path = buf_str(&g->path);
	unsigned weight = weight_of(attr);

	if (get_link_known(g, directory, name, attr))
		return;
	struct get_request *q = room_for(g, weight);
	char *text = malloc(strlen(name) + strlen(path) + 2);
	if (!q || !text) {
		free(text);
		fstree_no_memory(&g->run, "no memory to get files");
	}
	if (!fstree_ok(&g->run))
		return;
	strcpy(text, name);
	struct get_item *item = &q->items[q->n];
	*item = (struct get_item){get_directory_ref(directory), text, text + strlen(name) + 1};
	strcpy(item->path, path);
	q->ops[2 * q->n] =
		(struct fs_op){.verb = S_ISREG(attr->mode) ? FS_MAP : FS_STAT, .ino = attr->ino};
	q->ops[2 * q->n + 1] = (struct fs_op){.verb = FS_XATTR_LIST, .ino = attr->ino};
	q->n++;
	q->weight += weight;
}
