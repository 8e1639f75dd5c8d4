#include "agent/store/run/reader.h"

#include "agent/store/namespace/namespace.h"
#include "agent/store/rows/digest.h"
#include "agent/store/run/parts.h"
#include "agent/store/run/run.h"
#include "agent/store/sqlite/frames.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/sqlite/replacing.h"
#include "agent/store/sqlite/vfs.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define PATH_BYTES 4096
#define LOCATE_TRIES 100
#define TOGETHER_MS 20 /* time limit for one of several reads that share a transaction */

struct reader_link {
	char *path;
	struct connection c;
	sqlite3_stmt *begin, *end, *applied;
	uint64_t seen;	  /* the last result of `applied`, */
	uint32_t version; /* and the value of SQLite's change counter then; */
	bool known;	  /* false: not queried yet */
};

/* Stored contiguously, because each request looks for its namespace among them. */
struct reader_slot {
	uint64_t ns, used;
	struct reader_link *link;
};

struct reader {
	struct reader_options o;
	_Atomic uint32_t statement_ms_max, rows_max; /* also read by the threads of lent views */
	char *vfs;
	struct reader_slot *slots; /* connections_max */
	uint32_t links_n;
	uint64_t uses;
	struct reader_link *last; /* the most recently used one; NULL: it is closed */
};

struct reader_view {
	struct reader *reader;
	struct reader_link *link;
};

struct reader_snapshot {
	struct reader_view *view;
	struct digest *digest;
};

int reader_new(struct reader **ret_reader, const struct reader_options *o, struct err *e)
{
	struct reader *r = calloc(1, sizeof *r);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for a reader");
	r->o = *o;
	reader_set_limits(r, r->o.statement_ms_max, r->o.rows_max);
	if (!r->o.connections_max)
		r->o.connections_max = 1;
	r->slots = calloc(r->o.connections_max, sizeof *r->slots);
	r->vfs = o->vfs ? strdup(o->vfs) : NULL;
	if (!r->slots || (o->vfs && !r->vfs)) {
		reader_free(r);
		return err_set(e, ERR_NOMEM, "no memory for a reader");
	}
	*ret_reader = r;
	return 0;
}

int reader_new_for(struct reader **ret_reader, const struct store_options *o, struct err *e)
{
	const struct reader_options own = {.vfs = o->vfs,
					   .statements_max = o->statements_max,
					   .rows_max = o->rows_max,
					   .answer_bytes_max = o->answer_bytes_max,
					   .statement_ms_max = o->statement_ms_max};

	return reader_new(ret_reader, &own, e);
}

static void link_free(struct reader_link *k)
{
	if (!k)
		return;
	sqlite3_finalize(k->begin);
	sqlite3_finalize(k->end);
	sqlite3_finalize(k->applied);
	connection_close(&k->c);
	free(k->path);
	free(k);
}

static void close_slot(struct reader *r, uint32_t at)
{
	if (r->last == r->slots[at].link)
		r->last = NULL;
	link_free(r->slots[at].link);
	r->slots[at] = r->slots[--r->links_n];
}

void reader_set_limits(struct reader *r, uint32_t statement_ms_max, uint32_t rows_max)
{
	atomic_store_explicit(&r->statement_ms_max, statement_ms_max, memory_order_relaxed);
	atomic_store_explicit(&r->rows_max, rows_max ? rows_max : UINT32_MAX, memory_order_relaxed);
}

void reader_free(struct reader *r)
{
	if (!r)
		return;
	while (r->links_n)
		close_slot(r, r->links_n - 1);
	free(r->slots);
	free(r->vfs);
	free(r);
}

struct connection_options reader_connection_options(const struct reader *r, const char *path)
{
	return (struct connection_options){
		.path = path,
		.vfs = r->vfs,
		.readonly = true,
		.cache_kib = r->o.cache_kib,
		.statements_max = r->o.statements_max,
		.statement_ms_max = r->statement_ms_max,
		.low_priority_ms = r->o.low_priority_ms,
		.length_max = r->o.answer_bytes_max,
	};
}

/* In one transaction: without it, SQLite gives up if the schema keeps changing while it is parsed.
 * k->applied stays NULL if the file is still being created. */
static int link_prepare(struct reader_link *k, struct err *e)
{
	int64_t tables = 0;

	if (connection_prepare(&k->c, "BEGIN", &k->begin, e) ||
	    connection_prepare(&k->c, "COMMIT", &k->end, e) ||
	    connection_finish(&k->c, k->begin, e) ||
	    connection_int(&k->c, "SELECT count(*) FROM sqlite_schema WHERE name='drover_meta'", 0,
			   &tables, e) ||
	    (tables &&
	     connection_prepare(&k->c, "SELECT applied FROM drover_meta", &k->applied, e)))
		return e->code;
	return connection_finish(&k->c, k->end, e);
}

static bool is_missing(const struct reader *r, const char *path)
{
	sqlite3_vfs *vfs = sqlite3_vfs_find(r->vfs);
	int there = 0;

	replacing_hold(); /* a repair moves the old file away first */
	bool known = vfs && vfs->xAccess(vfs, path, SQLITE_ACCESS_EXISTS, &there) == SQLITE_OK;
	replacing_release();
	return known && !there;
}

/* *ret_link is NULL if the namespace has no file, or its file is being created or deleted. */
static int link_open(struct reader *r, const char *path, struct reader_link **ret_link,
		     struct err *e)
{
	struct connection_options o = reader_connection_options(r, path);

	*ret_link = NULL;
	if (is_missing(r, path))
		return 0;
	struct reader_link *k = calloc(1, sizeof *k);
	if (!k || !(k->path = strdup(path))) {
		free(k);
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	}
	int code = connection_open(&k->c, &o, e);
	if (!code)
		code = link_prepare(k, e);
	if (code || !k->applied) {
		link_free(k);
		return code && is_missing(r, path) ? 0 : code;
	}
	*ret_link = k;
	return 0;
}

static bool is_in(const struct reader_link *k, const char *dir)
{
	size_t n = strlen(dir);

	return strncmp(k->path, dir, n) == 0 && k->path[n] == '/';
}

/* links_n: there is none. */
static uint32_t find(const struct reader *r, const char *dir, uint64_t ns)
{
	uint32_t at = 0;

	while (at < r->links_n && (r->slots[at].ns != ns || !is_in(r->slots[at].link, dir)))
		at++;
	return at;
}

static void close_oldest(struct reader *r)
{
	uint32_t oldest = 0;

	for (uint32_t i = 1; i < r->links_n; i++)
		if (r->slots[i].used < r->slots[oldest].used)
			oldest = i;
	close_slot(r, oldest);
}

static int link_get(struct reader *r, const char *dir, uint64_t ns, struct reader_link **ret_link,
		    struct err *e)
{
	uint32_t at = find(r, dir, ns);

	*ret_link = NULL;
	if (at < r->links_n && connection_is_replaced(&r->slots[at].link->c)) {
		close_slot(r, at);
		at = r->links_n;
	}
	if (r->o.holds && r->last && (at == r->links_n || r->last != r->slots[at].link))
		reader_rest(r);
	if (at == r->links_n) {
		char path[PATH_BYTES];
		struct reader_link *k;
		namespace_path(dir, ns, path, sizeof path);
		int code = link_open(r, path, &k, e);
		if (code || !k)
			return code;
		if (r->links_n == r->o.connections_max || (r->links_n && store_vfs_crowded()))
			close_oldest(r);
		at = r->links_n++;
		r->slots[at] = (struct reader_slot){.ns = ns, .link = k};
	}
	r->slots[at].used = ++r->uses;
	*ret_link = r->last = r->slots[at].link;
	return 0;
}

/* Returns the newest entry that the open transaction sees. Queries it only if the file has changed
 * since the last time, because for short reads the query would cost as much as the read. */
static int link_applied(struct reader_link *k, uint64_t *ret_applied, struct err *e)
{
	uint32_t version = 0;
	int code = 0;

	sqlite3_file_control(k->c.db, "main", SQLITE_FCNTL_DATA_VERSION, &version);
	if (k->known && version == k->version) {
		*ret_applied = k->seen;
		return 0;
	}
	if (own_sql_next(&k->c, k->applied, &code, e))
		*ret_applied = (uint64_t)sqlite3_column_int64(k->applied, 0);
	else if (!code)
		code = err_set(e, ERR_CORRUPT, "drover_meta is empty");
	sqlite3_reset(k->applied);
	/* The query itself may have opened the transaction and seen a newer file. */
	sqlite3_file_control(k->c.db, "main", SQLITE_FCNTL_DATA_VERSION, &version);
	k->seen = *ret_applied;
	k->version = version;
	k->known = code == 0;
	return code;
}

/* Makes SQLite notice schema changes. It does so only when a statement is stepped, which
 * SQL_DESCRIBE never does. */
static int link_refresh(struct reader_link *k, struct err *e)
{
	int code = sqlite3_step(k->applied) == SQLITE_ROW ? 0 : connection_error(&k->c, e);

	sqlite3_reset(k->applied);
	if (sqlite3_stmt_status(k->applied, SQLITE_STMTSTATUS_REPREPARE, 1) > 0)
		statement_cache_clear(&k->c.cache);
	return code;
}

static void link_end(struct reader_link *k)
{
	if (!sqlite3_get_autocommit(k->c.db))
		connection_finish(&k->c, k->end, NULL);
}

static uint64_t rows_max_of(const struct reader *r, const struct store_request *q)
{
	bool lifted = q->parts && !q->parts->whole.rows;
	uint32_t most = sql_rows_max(q->sql, lifted ? SQL_ALL_ROWS : r->rows_max);

	return most == SQL_ALL_ROWS ? UINT64_MAX : most;
}

static void run_one(struct reader *r, struct connection *c, struct store_request *q,
		    bool *ret_writes)
{
	struct run run = {.c = c,
			  .r = q,
			  .rows_max = rows_max_of(r, q),
			  .step = q->sql->step != SQL_STEP_NONE};

	if (q->parts)
		parts_prepare(q, r->o.answer_bytes_max);
	else if (r->o.answer_bytes_max && q->results.max > r->o.answer_bytes_max)
		q->results.max = r->o.answer_bytes_max;
	q->wrote = false;
	q->duplicate_of = 0;
	run_request(&run);
	run_done(&run);
	if (q->parts)
		parts_finish(q);
	*ret_writes = run.writes;
	if (run.writes && (q->sql->mode == SQL_READ || parts_begun(q))) {
		*ret_writes = false;
		q->status =
			err_set(&q->err, ERR_REFUSED, "the request is read-only, but would write");
	}
	if (run.writes || q->status) {
		request_clear_results(q);
	}
}

/* If a statement does not match SQLite's cached schema, SQLite reads the file's schema but hides
 * read errors. So "no such table" may mean a failing disk. To find out, this reads the file and
 * runs the request again. */
static int run_checked(struct reader *r, struct connection *c, struct store_request *q,
		       bool *ret_writes, struct err *e)
{
	int64_t applied;

	run_one(r, c, q, ret_writes);
	if (q->status != ERR_SQL || parts_begun(q) ||
	    sqlite3_txn_state(c->db, "main") != SQLITE_TXN_NONE)
		return 0;
	int code = connection_int(c, "SELECT applied FROM drover_meta", 0, &applied, e);
	if (!code)
		run_one(r, c, q, ret_writes);
	return code;
}

/* A namespace without a file has no tables, but SELECT 1 works in it. */
int reader_execute_empty(struct reader *r, struct store_request *const *requests, size_t n,
			 bool *ret_writes, struct err *e)
{
	struct connection c;
	struct connection_options o = {.path = ":memory:",
				       .vfs = r->vfs,
				       .statements_max = 8,
				       .statement_ms_max = r->statement_ms_max,
				       .length_max = r->o.answer_bytes_max};
	int code = connection_open(&c, &o, e);
	bool too_slow = false;

	for (size_t i = 0; i < n && !code; i++) {
		if (!too_slow)
			run_one(r, &c, requests[i], &ret_writes[i]);
		too_slow |= n > 1 && requests[i]->parts && c.timed_out;
		requests[i]->too_slow = too_slow;
	}
	if (!code)
		connection_close(&c);
	return code;
}

/* Reading the index makes SQLite parse the whole schema again if any part of it has changed. */
static bool needs_index(struct reader_link *k, struct store_request *const *requests, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!requests[i]->needs_no_index || requests[i]->status)
			return true;
	return sqlite3_txn_state(k->c.db, "main") != SQLITE_TXN_NONE;
}

int reader_execute_many(struct reader *r, const char *dir, uint64_t ns,
			struct store_request *const *requests, size_t n, bool *ret_writes,
			uint64_t *ret_applied, struct err *e)
{
	struct reader_link *k;
	struct err local = {0};
	int code;

	e = e ? e : &local;
	code = link_get(r, dir, ns, &k, e);
	if (code)
		return code;
	*ret_applied = 0;
	if (!k)
		return reader_execute_empty(r, requests, n, ret_writes, e);
	if (sqlite3_get_autocommit(k->c.db))
		code = connection_finish(&k->c, k->begin, e);
	for (size_t i = 0; i < n && !code; i++)
		if (requests[i]->sql->flags & SQL_DESCRIBE)
			code = link_refresh(k, e);
	bool together = n > 1 && TOGETHER_MS < r->statement_ms_max, too_slow = false;
	k->c.statement_ms_max = together ? TOGETHER_MS : r->statement_ms_max;
	for (size_t i = 0; i < n && !code; i++) {
		requests[i]->too_slow = too_slow;
		if (!too_slow)
			code = run_checked(r, &k->c, requests[i], &ret_writes[i], e);
		too_slow |= (together || (n > 1 && requests[i]->parts)) &&
			    requests[i]->status == ERR_TIMEOUT && k->c.timed_out;
		requests[i]->too_slow = too_slow;
	}
	k->c.statement_ms_max = r->statement_ms_max;
	if (!code && needs_index(k, requests, n))
		code = link_applied(k, ret_applied, e);
	if (code || !r->o.holds)
		link_end(k);
	return code;
}

/* Only the most recently used connection can have an open transaction. */
void reader_rest(struct reader *r)
{
	if (r->last)
		link_end(r->last);
}

int reader_execute(struct reader *r, const char *dir, uint64_t ns, struct store_request *request,
		   bool *ret_writes, uint64_t *ret_applied, struct err *e)
{
	return reader_execute_many(r, dir, ns, &request, 1, ret_writes, ret_applied, e);
}

void reader_execute_on(struct reader *r, struct connection *c, struct store_request *request,
		       uint32_t ms_max, bool *ret_writes)
{
	uint32_t own_ms_max = c->statement_ms_max;

	c->statement_ms_max = ms_max ? ms_max : r->statement_ms_max;
	connection_limit(c, 0);
	run_one(r, c, request, ret_writes);
	c->statement_ms_max = own_ms_max;
}

void reader_forget(struct reader *r, const char *dir, uint64_t ns)
{
	uint32_t at = find(r, dir, ns);

	if (at < r->links_n)
		close_slot(r, at);
}

void reader_forget_replaced(struct reader *r)
{
	for (uint32_t i = r->links_n; i-- > 0;)
		if (connection_is_replaced(&r->slots[i].link->c))
			close_slot(r, i);
}

void reader_forget_dir(struct reader *r, const char *dir)
{
	for (uint32_t i = r->links_n; i-- > 0;)
		if (is_in(r->slots[i].link, dir))
			close_slot(r, i);
}

int reader_view_open(struct reader *r, const char *dir, uint64_t ns, struct reader_view **ret_view,
		     struct err *e)
{
	char path[PATH_BYTES];
	struct reader_view *v = calloc(1, sizeof *v);
	int code;

	if (!v)
		return err_set(e, ERR_NOMEM, "no memory for a transaction's snapshot");
	v->reader = r;
	namespace_path(dir, ns, path, sizeof path);
	code = link_open(r, path, &v->link, e);
	if (!code && !v->link)
		code = err_set(e, ERR_NOT_FOUND, "namespace %llu has no file here",
			       (unsigned long long)ns);
	if (code) {
		free(v);
		return code;
	}
	*ret_view = v;
	return 0;
}

static int renew_view(struct reader_view *v, struct err *e)
{
	struct reader_link *fresh = NULL;

	if (!connection_is_replaced(&v->link->c))
		return 0;
	int code = link_open(v->reader, v->link->path, &fresh, e);
	if (!fresh)
		return code ? code : err_set(e, ERR_NOT_FOUND, "%s is gone", v->link->path);
	link_free(v->link);
	v->link = fresh;
	return 0;
}

int reader_view_begin(struct reader_view *v, struct err *e)
{
	uint64_t applied;
	int code = renew_view(v, e);

	if (!code)
		code = connection_finish(&v->link->c, v->link->begin, e);
	/* The snapshot is fixed only by the first read of the file. */
	v->link->known = false;
	return code ? code : link_applied(v->link, &applied, e);
}

int reader_view_locate(struct reader_view *v, uint64_t *ret_applied, struct frames *ret_frames,
		       struct err *e)
{
	struct frames before;

	for (int i = 0; i < LOCATE_TRIES; i++) {
		bool known = frames_locate(&before, v->link->c.db, e) == 0;
		int code = reader_view_begin(v, e);
		if (!code)
			code = frames_locate(ret_frames, v->link->c.db, e);
		*ret_applied = code ? 0 : v->link->seen;
		if (code ? code != ERR_BUSY : known && frames_same(&before, ret_frames))
			return code;
		reader_view_end(v);
	}
	return err_set(e, ERR_BUSY, "cannot take a snapshot between the commits; try again");
}

void reader_view_end(struct reader_view *v)
{
	link_end(v->link);
}

int reader_view_execute(struct reader_view *v, struct store_request *request, uint32_t ms_max,
			bool *ret_writes, struct err *e)
{
	v->link->c.statement_ms_max = ms_max ? ms_max : v->reader->statement_ms_max;
	int code = run_checked(v->reader, &v->link->c, request, ret_writes, e);

	/* Some errors make SQLite end the read transaction. */
	if (sqlite3_get_autocommit(v->link->c.db))
		return err_set(e, ERR_CONFLICT,
			       "its read snapshot was lost to a disk error or lack of memory");
	return code;
}

void reader_view_free(struct reader_view *v)
{
	if (!v)
		return;
	link_end(v->link);
	link_free(v->link);
	free(v);
}

int reader_snapshot_open(struct reader *r, const char *dir, uint64_t ns,
			 struct reader_snapshot **ret_snapshot, uint64_t *ret_applied,
			 struct err *e)
{
	struct reader_snapshot *s = calloc(1, sizeof *s);
	struct err local = {0};

	e = e ? e : &local;
	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for a snapshot");
	int code = reader_view_open(r, dir, ns, &s->view, e);
	if (!code && !(code = reader_view_begin(s->view, e))) {
		/* A digest may take longer than the time limit for statements. */
		sqlite3_progress_handler(s->view->link->c.db, 0, NULL, NULL);
		*ret_applied = s->view->link->seen;
		code = digest_new(&s->digest, &s->view->link->c, e);
	}
	if (code) {
		reader_snapshot_free(s);
		return code;
	}
	*ret_snapshot = s;
	return 0;
}

const struct digest_table *reader_snapshot_tables(const struct reader_snapshot *s, size_t *ret_n)
{
	return digest_tables(s->digest, ret_n);
}

int reader_snapshot_digest(struct reader_snapshot *s, uint32_t slice_ms, char *ret_hex,
			   struct err *e)
{
	struct err local = {0};

	return digest_step(s->digest, slice_ms, ret_hex, e ? e : &local);
}

void reader_snapshot_free(struct reader_snapshot *s)
{
	if (!s)
		return;
	digest_free(s->digest);
	reader_view_free(s->view);
	free(s);
}
