/* Digests of a group's data at a barrier: equal on all nodes with equal data. */
#include "agent/executor/executor_state.h"

#include "agent/members/namespace_list.h"
#include "agent/store/derived/libraries.h"
#include "agent/store/rows/digest.h"
#include "agent/store/run/reader.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SLICE_MS 20
/* For the digests of tables; larger lists are omitted, and only the namespace's digest is sent. */
#define TABLES_BYTES_MAX (64u << 10)	/* per namespace */
#define TABLES_ALL_BYTES_MAX (2u << 20) /* per answer */

/* A digest being computed: read transactions on the state at the barrier. */
struct digest_work {
	struct digest_work *next;
	struct executor *s;
	uint64_t index;
	struct reader *reader;
	size_t n;
	size_t at; /* the current one */
	bool failed;
	struct digest_row *done;
	struct reader_snapshot *snapshots[];
};

static void rows_free(struct digest_row *rows, size_t n)
{
	for (size_t i = 0; rows && i < n; i++) {
		free(rows[i].tables);
		free(rows[i].generated);
	}
	free(rows);
}

static void keep(struct digest_work *w)
{
	struct executor *s = w->s;

	pthread_mutex_lock(&s->digest_lock);
	struct executor_digest *d = &s->digests[s->digest_next];
	s->digest_next = (s->digest_next + 1) % DIGESTS_KEPT;
	rows_free(d->rows, d->rows_n);
	*d = (struct executor_digest){w->index, w->done, w->n};
	w->done = NULL;
	pthread_mutex_unlock(&s->digest_lock);
	s->all->digested(s->all->ctx, s->group, w->index);
}

int executor_name_of(struct executor *s, uint64_t ns, char *ret_name, size_t size)
{
	if (s->group == META_GROUP) {
		snprintf(ret_name, size, "meta");
		return 1;
	}
	if (namespace_list_name(s->all->namespace_list, ns, ret_name, size))
		return 1;
	return namespace_list_dropped(s->all->namespace_list, ns) ? 0 : -1;
}

/* The lists share a limit, counted from byte `begin`. */
static void put_tables(struct executor *s, const struct executor_digest *d, bool generated,
		       size_t begin, struct buf *b)
{
	char name[SQL_NAMESPACE_MAX];
	const char *comma = "";

	for (size_t i = 0; i < d->rows_n; i++) {
		const char *tables = generated ? d->rows[i].generated : d->rows[i].tables;
		if (!tables || b->len - begin + strlen(tables) > TABLES_ALL_BYTES_MAX ||
		    executor_name_of(s, d->rows[i].ns, name, sizeof name) != 1)
			continue;
		buf_printf(b, "%s\"%s\":%s", comma, name, tables);
		comma = ",";
	}
}

/* Appends the fields for agent/repair/crosscheck.h. "meta_index" is read after the names were
 * listed, so it covers the drop of every namespace that was omitted. */
static void put_evidence(struct executor *s, const struct executor_digest *d, struct buf *b)
{
	uint64_t libraries = libraries_with_sqlite();
	char name[SQL_NAMESPACE_MAX];
	const char *comma = "";
	struct copy_status c;

	buf_printf(b, "\"agreed\":{");
	for (size_t i = 0; i < d->rows_n; i++) {
		if (!store_copy_status(s->store, d->rows[i].ns, &c) || c.agreed != libraries ||
		    executor_name_of(s, c.ns, name, sizeof name) != 1)
			continue;
		buf_printf(b, "%s\"%s\":true", comma, name);
		comma = ",";
	}
	buf_printf(b, "},\"libraries\":\"%016llx\",\"meta_index\":%llu",
		   (unsigned long long)libraries,
		   (unsigned long long)store_applied(s->all->of[META_GROUP]->store));
}

/* false: a namespace has no name here yet. */
static bool put_json(struct executor *s, const struct executor_digest *d, bool part, struct buf *b)
{
	char name[SQL_NAMESPACE_MAX];
	const char *comma = "";

	buf_printf(b, "{\"index\":%llu,\"part\":%s,\"namespaces\":{", (unsigned long long)d->index,
		   part ? "true" : "false");
	for (size_t i = 0; i < d->rows_n; i++) {
		int known = executor_name_of(s, d->rows[i].ns, name, sizeof name);
		if (known < 0)
			return false;
		if (known == 0)
			continue;
		buf_printf(b, "%s\"%s\":\"%s\"", comma, name, d->rows[i].hex);
		comma = ",";
	}
	size_t begin = b->len;
	buf_printf(b, "},\"generated\":{");
	put_tables(s, d, true, begin, b);
	buf_printf(b, "},\"tables\":{");
	put_tables(s, d, false, begin, b);
	buf_printf(b, "},");
	put_evidence(s, d, b);
	buf_printf(b, "}");
	return true;
}

bool executor_digest(struct executor *s, uint64_t index, bool part, struct buf *b)
{
	size_t begin = b->len;
	bool found = false;

	pthread_mutex_lock(&s->digest_lock);
	for (unsigned i = 0; i < DIGESTS_KEPT && !found; i++) {
		if (s->digests[i].index == index && index != 0)
			found = put_json(s, &s->digests[i], part, b);
	}
	pthread_mutex_unlock(&s->digest_lock);
	if (!found)
		buf_cut(b, begin);
	return found;
}

json_t *executor_digests_by_id(struct executor *s, uint64_t index)
{
	json_t *all = NULL;
	char id[24];

	pthread_mutex_lock(&s->digest_lock);
	for (const struct executor_digest *d = s->digests; d < s->digests + DIGESTS_KEPT && !all;
	     d++) {
		all = d->index == index ? json_object() : NULL;
		for (size_t i = 0; all && i < d->rows_n; i++) {
			snprintf(id, sizeof id, "%llu", (unsigned long long)d->rows[i].ns);
			if (!store_is_dropped(s->store, d->rows[i].ns))
				json_object_set_new(all, id, json_string(d->rows[i].hex));
		}
	}
	pthread_mutex_unlock(&s->digest_lock);
	return all;
}

int executor_digest_error(struct executor *s, uint64_t index)
{
	if (index != 0 && atomic_load(&s->damaged_at) == index)
		return ERR_CORRUPT;
	return atomic_load(&s->digests_begun) ? ERR_BUSY : ERR_NOT_FOUND;
}

static void work_free(struct digest_work *w)
{
	rows_free(w->done, w->n);
	for (size_t i = 0; i < w->n; i++)
		reader_snapshot_free(w->snapshots[i]);
	reader_free(w->reader);
	atomic_fetch_sub(&w->s->digests_begun, 1);
	free(w);
}

/* NULL: too many tables, or no memory. */
static char *tables_json(const struct reader_snapshot *snapshot, bool generated)
{
	size_t n;
	const struct digest_table *tables = reader_snapshot_tables(snapshot, &n);
	struct buf b;

	buf_init(&b, generated ? TABLES_ALL_BYTES_MAX : TABLES_BYTES_MAX);
	buf_printf(&b, "{");
	for (size_t i = 0; i < n; i++) {
		const char *hex = generated ? tables[i].generated : tables[i].hex;
		if (!hex[0])
			continue;
		json_t *name = json_string(tables[i].name);
		char *quoted = json_dumps(name, JSON_ENCODE_ANY);
		/* Names that are not UTF-8 cannot be in JSON. */
		if (quoted)
			buf_printf(&b, "%s%s:\"%s\"", b.len > 1 ? "," : "", quoted, hex);
		free(quoted);
		json_decref(name);
	}
	buf_printf(&b, "}");
	char *text = buf_ok(&b) && (b.len > 2 || !generated) ? strdup(buf_str(&b)) : NULL;
	buf_done(&b);
	return text;
}

/* Works on one namespace for SLICE_MS; false when all are done. */
static bool work_on(struct digest_work *w)
{
	struct err e;

	if (w->at == w->n || w->failed)
		return false;
	int rc = reader_snapshot_digest(w->snapshots[w->at], SLICE_MS, w->done[w->at].hex, &e);
	if (rc < 0) {
		log_warn("store", "%s: no digest at %llu: %s", w->s->name,
			 (unsigned long long)w->index, e.text);
		w->failed = true;
	}
	if (rc == ERR_CORRUPT) {
		store_note_error(w->s->store, w->done[w->at].ns, &e);
		atomic_store(&w->s->damaged_at, w->index);
	}
	if (rc == 0) {
		w->done[w->at].tables = tables_json(w->snapshots[w->at], false);
		w->done[w->at].generated = tables_json(w->snapshots[w->at], true);
		w->at++;
	}
	return rc >= 0;
}

static void work_end(struct digest_work *w)
{
	if (!w->failed)
		keep(w);
	work_free(w);
}

static void *run(void *arg)
{
	thread_priority_lower();
	thread_priority_lower_io();
	while (work_on(arg))
		;
	work_end(arg);
	return NULL;
}

void executor_digest_step(struct executor *s)
{
	struct digest_work *w = s->digesting;

	if (!w || work_on(w))
		return;
	s->digesting = w->next;
	work_end(w);
}

bool executor_digest_waits(const struct executor *s)
{
	return s->digesting != NULL;
}

/* Starts a thread, or leaves the work to executor_digest_step. */
static int start(struct executor *s, struct digest_work *w, struct err *e)
{

	if (!s->strand.running) {
		struct digest_work **at = &s->digesting;
		while (*at)
			at = &(*at)->next;
		*at = w;
		return 0;
	}
	return thread_spawn(NULL, "digest", run, w, e);
}

int executor_digest_begin(struct executor *s, uint64_t index, struct err *e)
{
	uint64_t ids[NAMESPACE_LIST_MAX];
	size_t n = store_namespaces(s->store, ids, NAMESPACE_LIST_MAX);

	if (atomic_load(&s->digests_begun) >= DIGESTS_KEPT)
		return err_set(e, ERR_BUSY, "%d other digests are being computed", DIGESTS_KEPT);
	if (n > NAMESPACE_LIST_MAX) /* some are dropped, but their files still exist */
		return err_set(e, ERR_BUSY, "files of dropped namespaces are not removed yet");
	struct digest_work *w = calloc(1, sizeof *w + n * sizeof w->snapshots[0]);
	struct reader_options o = {.vfs = s->all->env->vfs,
				   .cache_kib = 1024,
				   .statements_max = 8,
				   .connections_max = 1};
	char dir[CONF_PATH_MAX + 64];

	if (!w)
		return err_set(e, ERR_NOMEM, "no memory for a digest");
	atomic_fetch_add(&s->digests_begun, 1);
	w->s = s;
	w->index = index;
	w->done = calloc(n + 1, sizeof *w->done);
	int rc = w->done ? reader_new(&w->reader, &o, e)
			 : err_set(e, ERR_NOMEM, "no memory for a digest");
	if (rc == 0)
		rc = store_dir(s->store, dir, sizeof dir, e);
	for (struct copy_status c = {0}; rc == 0 && store_next_copy(s->store, &c);)
		if (c.stopped)
			rc = err_set(e, ERR_CORRUPT, "namespace %llu is damaged",
				     (unsigned long long)c.ns);
	for (size_t i = 0; i < n && rc == 0; i++) {
		struct reader_snapshot *snapshot = NULL;
		uint64_t seen = 0;
		rc = reader_snapshot_open(w->reader, dir, ids[i], &snapshot, &seen, e);
		if (rc == ERR_CORRUPT)
			store_note_error(s->store, ids[i], e);
		/* Lost writes can leave a file that seems to be older, or empty. */
		if ((rc == 0 || rc == ERR_NOT_FOUND) &&
		    store_check_applied(s->store, ids[i], seen, e)) {
			reader_snapshot_free(snapshot);
			rc = ERR_CORRUPT;
		}
		/* After a restart, entries are applied again that the files already contain. */
		if (rc == 0 && seen > index) {
			reader_snapshot_free(snapshot);
			rc = err_set(e, ERR_REFUSED, "the data has already advanced to %llu",
				     (unsigned long long)seen);
			break;
		}
		/* A namespace without entries has a file only on nodes where a write was tried:
		 * skip it. */
		if (rc == 0 && seen == 0 && s->group != META_GROUP) {
			reader_snapshot_free(snapshot);
		} else if (rc == 0) {
			w->done[w->n].ns = ids[i];
			w->snapshots[w->n++] = snapshot;
		}
	}
	if (rc == 0)
		rc = start(s, w, e);
	if (rc == ERR_CORRUPT)
		atomic_store(&s->damaged_at, index);
	if (rc < 0)
		work_free(w);
	return rc;
}
