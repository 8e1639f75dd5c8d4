#include "agent/store/transaction/validate.h"

#include "agent/store/transaction/guards.h"
#include "agent/store/transaction/view.h"
#include "common/array.h"
#include "common/clock.h"

#include <stdlib.h>
#include <strings.h>

struct logged_read {
	size_t offset;	  /* in the log */
	uint64_t records; /* the transaction's record count at the time of the read */
	bool undone; /* some of those records were rolled back, so the read cannot be repeated */
	bool due;    /* the current validation needs it */
};

struct suspect {
	uint64_t row, table;
	uint32_t first_read; /* earlier reads were superseded by a locking read */
	bool certain;	     /* the history shows a change, rather than being unknown */
};

struct validation {
	struct transaction *t;
	const struct suspects *suspects; /* NULL: at COMMIT */
	uint32_t read, guard;		 /* indexes of the current read and guard */
	uint64_t until_ms;
	/* About the current read. */
	bool concerned, met_suspect, needs_result;
	bool may_be_empty; /* the read is also valid if its original result was empty */
	uint64_t found_n;
};

/* --- the log --- */

static int add_read(struct transaction *t, size_t offset, uint64_t snapshot, struct err *e)
{
	if (!ARRAY_GROW(t->reads, t->reads_n))
		return err_set(e, ERR_CONFLICT, "no memory for its reads");
	t->reads[t->reads_n++] = (struct logged_read){.offset = offset, .records = t->rows};
	transact_date(t, snapshot);
	return 0;
}

int validate_take_reads(struct transaction *t, const struct sql_request *q, struct err *e)
{
	size_t had = t->read_log.len;
	struct isolation_context c;
	struct isolation_read read;
	int code = 0;

	if (!isolation_context_get(q, &c) || c.offset > had)
		return err_set(e, ERR_CONFLICT, "some of its reads did not reach the leader");
	size_t known = had - c.offset;
	if (c.data.n <= known)
		return 0;
	buf_append(&t->read_log, c.data.p + known, c.data.n - known);
	if (!buf_ok(&t->read_log))
		return err_set(e, ERR_CONFLICT, "no memory for its reads");
	struct rd rd = rd_of(slice_of(t->read_log.data + had, t->read_log.len - had));
	while (!code && rd_left(&rd)) {
		size_t offset = t->read_log.len - rd_left(&rd);
		if (!isolation_read_get(&rd, &read))
			return err_set(e, ERR_CONFLICT, "its reads are malformed");
		if (read.namespace.n == q->namespace.n &&
		    strncasecmp((const char *)read.namespace.p, (const char *)q->namespace.p,
				q->namespace.n) == 0)
			code = add_read(t, offset, read.snapshot, e);
	}
	return code;
}

void validate_undo(struct transaction *t, uint64_t records)
{
	for (uint32_t i = t->reads_n; i-- > 0 && t->reads[i].records > records;) {
		t->reads[i].records = records;
		t->reads[i].undone = true;
	}
	for (uint32_t i = t->guards_n; i-- > 0 && t->guards[i].records > records;) {
		t->guards[i].records = records;
		t->guards[i].undone = true;
	}
}

/* Returns the hash of its results. */
static uint64_t request_of(const struct validation *v, struct sql_request *ret_request)
{
	const struct buf *log = &v->t->read_log;
	size_t offset = v->t->reads[v->read].offset;
	struct rd rd = rd_of(slice_of(log->data + offset, log->len - offset));
	struct isolation_read read;

	isolation_read_get(&rd, &read);
	*ret_request = (struct sql_request){
		.mode = SQL_READ, .statements_n = read.statements_n, .statements = read.statements};
	return read.results_hash;
}

/* --- suspects --- */

static int by_row(const void *a, const void *b)
{
	const struct suspect *x = a, *y = b;

	return (x->row > y->row) - (x->row < y->row);
}

/* How many of the transaction's reads precede its newest read of the row under a lock. */
static uint32_t superseded_reads(const struct transaction *t, const struct write_set_item *row)
{
	const struct locks *l = &t->ns->transactions.locks;
	const struct lock *own = locks_find(l, row->name, &t->owner);
	const struct lock *table = locks_find(l, row->table, &t->owner);
	uint32_t n = !own || own == table ? 0 : own->written ? t->reads_n : own->at.reads;

	return table && table->at.reads > n ? table->at.reads : n;
}

static int check_native(const struct transaction *t, const struct write_set *set, struct err *e)
{
	const struct transactions *x = &t->ns->transactions;

	for (size_t i = 0; i < set->n; i++)
		if (history_overwrites(&x->history, &set->items[i], t->since) &&
		    (set->by_table || !locks_find(&x->locks, set->items[i].name, &t->owner)))
			return err_set(e, ERR_CONFLICT,
				       "another writer has changed the same row since this "
				       "transaction began");
	return 0;
}

int validate_find_suspects(struct transaction *t, const struct write_set *set,
			   struct suspects *ret_suspects, struct err *e)
{
	const struct row_history *h = &t->ns->transactions.history;
	struct suspects s = {.by_table = set->by_table};

	*ret_suspects = s;
	if (h->newest <= t->since)
		return 0;
	if (t->level == ISOLATION_NATIVE)
		return check_native(t, set, e);
	for (size_t i = 0; i < set->n && t->reads_n; i++) {
		const struct write_set_item *item = &set->items[i];
		if (!write_set_writes(item) || item->kind == WRITE_SET_NEW_ROW)
			continue;
		enum history_verdict verdict = history_of_row(h, item->table, item->name, t->since);
		if (s.by_table && history_overwrites(h, item, t->since))
			verdict = HISTORY_UNKNOWN;
		if (verdict == HISTORY_UNCHANGED || superseded_reads(t, item) == t->reads_n)
			continue;
		if (!s.rows && !(s.rows = malloc(set->n * sizeof *s.rows)))
			return err_set(e, ERR_NOMEM, "no memory to check a transaction's reads");
		s.rows[s.n++] = (struct suspect){item->name, item->table, superseded_reads(t, item),
						 verdict == HISTORY_CHANGED};
	}
	if (s.n)
		qsort(s.rows, s.n, sizeof *s.rows, by_row);
	*ret_suspects = s;
	return 0;
}

static bool has_suspect(const struct validation *v, const uint64_t *tables, uint32_t n,
			bool certain)
{
	for (size_t i = 0; i < v->suspects->n; i++) {
		const struct suspect *s = &v->suspects->rows[i];
		for (uint32_t k = 0; k < n; k++)
			if (s->table == tables[k] && s->first_read <= v->read &&
			    s->certain >= certain)
				return true;
	}
	return false;
}

static bool look_for_suspect(void *ctx, uint64_t table, uint64_t row)
{
	struct validation *v = ctx;
	const struct suspect *s = bsearch(&(struct suspect){.row = row, .table = table},
					  v->suspects->rows, v->suspects->n, sizeof *s, by_row);

	v->found_n++;
	if (s && s->first_read <= v->read) {
		v->met_suspect = s->certain;
		v->needs_result = true;
	}
	return !v->met_suspect;
}

static bool finds_one_row(const struct validation *v, const struct footprint *f)
{
	return !f->opaque && f->finders_n == 1 && f->finders->point && f->finders->keys.n == 1 &&
	       v->found_n == 1;
}

/* Whether the read can only have seen the row that it finds now: it is a lookup by rowid, or by a
 * unique key of a table whose keys have not changed. */
static bool saw_one_row(const struct validation *v, const struct footprint *f)
{
	const struct finder *only = f->finders;

	if (!finds_one_row(v, f))
		return false;
	return only->by_rowid ||
	       !history_table_changed(&v->t->ns->transactions.history,
				      write_set_keys_of(only->keys.tables[0]), v->t->since);
}

/* Checks whether a read matches a suspect row now. A row that only matched earlier is detected by
 * comparing results. */
static int find_suspects(void *ctx, const struct footprint *f, struct rd params, struct err *e)
{
	struct validation *v = ctx;
	int code = 0;

	if (!has_suspect(v, f->tables.tables, f->tables.n, false))
		return 0;
	v->met_suspect |= f->opaque && has_suspect(v, f->tables.tables, f->tables.n, true);
	v->found_n = 0;
	for (uint32_t i = 0; i < f->finders_n && !code && !v->met_suspect; i++) {
		const struct finder *one = &f->finders[i];
		if (one->stmt)
			code = footprint_find(&v->t->ns->connection, one->stmt, &one->keys, params,
					      look_for_suspect, v, e);
		else
			v->met_suspect = has_suspect(v, one->keys.tables, one->keys.n, true);
	}
	v->may_be_empty = !v->needs_result && !v->suspects->by_table && finds_one_row(v, f);
	v->needs_result |= v->suspects->by_table || !saw_one_row(v, f);
	return code;
}

/* --- running the checks --- */

static int conflict(const struct validation *v, bool certain, struct err *e)
{
	return err_set(e, ERR_CONFLICT,
		       v->suspects ? "it would overwrite a row that it %s read and that another "
				     "transaction has changed since"
				   : "a concurrent commit %s changed rows that it has read",
		       certain ? "has" : "may have");
}

/* Whether the logged `hash` is that of an empty result with the same columns. */
static bool was_empty(const struct store_request *r, uint64_t hash)
{
	struct sql_answer a = {.results_n = r->results_n, .results = buf_slice(&r->results)};
	struct sql_rows_writer w;
	struct sql_result rows;
	struct buf empty;

	if (r->results_n != 1 || !sql_first_rows(&a, &rows))
		return false;
	buf_init(&empty, SQL_ANSWER_BYTES_MAX);
	sql_rows_begin(&w, &empty, rows.columns_n);
	for (uint32_t i = 0; i < 2 * rows.columns_n; i++) /* names and types */
		wire_bytes(&empty, rd_bytes(&rows.names));
	sql_rows_end(&w, 0, false);
	bool same = buf_ok(&empty) && isolation_hash(buf_slice(&empty)) == hash;
	buf_done(&empty);
	return same;
}

static bool has_same_result(struct validation *v, const struct sql_request *q, uint64_t hash)
{
	struct store_request r = {.sql = q};
	bool writes;

	buf_init(&r.results, SQL_ANSWER_BYTES_MAX);
	view_run_here(v->t->ns, &r, VALIDATE_MS_MAX, &writes);
	bool same = !r.status && (sql_results_hash(buf_slice(&r.results)) == hash ||
				  (v->may_be_empty && was_empty(&r, hash)));
	buf_done(&r.results);
	return same;
}

static int check_read(struct validation *v, struct err *e)
{
	struct sql_request q;
	uint64_t hash = request_of(v, &q);

	v->met_suspect = v->may_be_empty = false;
	v->needs_result = !v->suspects;
	connection_limit(&v->t->ns->connection, VALIDATE_MS_MAX);
	connection_start_clock(&v->t->ns->connection);
	if (clock_mono_ms() > v->until_ms ||
	    (v->suspects && footprint_each(&v->t->ns->schema, &q, find_suspects, v, e)))
		return conflict(v, false, e);
	if (v->met_suspect)
		return conflict(v, true, e);
	if (v->needs_result && (v->t->reads[v->read].undone || !has_same_result(v, &q, hash)))
		return conflict(v, false, e);
	return 0;
}

/* An applier_reached callback: runs the checks that belong after this many records. */
static int check_up_to(void *ctx, uint64_t records, struct err *e)
{
	struct validation *v = ctx;
	struct transaction *t = v->t;
	int code = 0;

	for (; !code && v->read < t->reads_n && t->reads[v->read].records <= records; v->read++)
		if (t->reads[v->read].due)
			code = check_read(v, e);
	for (; !code && v->guard < t->guards_n && t->guards[v->guard].records <= records;
	     v->guard++)
		if (!v->suspects && guards_is_due(t, &t->guards[v->guard]))
			code = guards_check(t, &t->guards[v->guard], e);
	return code;
}

static int note_concern(void *ctx, const struct footprint *f, struct rd params, struct err *e)
{
	struct validation *v = ctx;

	(void)params;
	(void)e;
	for (uint32_t i = 0; i < f->tables.n; i++)
		v->concerned |= v->suspects
					? has_suspect(v, &f->tables.tables[i], 1, false)
					: history_table_changed(&v->t->ns->transactions.history,
								f->tables.tables[i], v->t->since);
	return 0;
}

static int validate(struct transaction *t, const struct suspects *suspects, struct err *e)
{
	struct validation v = {
		.t = t, .suspects = suspects, .until_ms = clock_mono_ms() + VALIDATE_MS_MAX};
	bool reads = suspects || (t->level == ISOLATION_SERIALIZABLE &&
				  t->ns->transactions.history.newest > t->since);
	bool any = false;
	struct sql_request q;

	for (; v.read < t->reads_n; v.read++) {
		v.concerned = false;
		/* A read that failed, and cannot be prepared now either, is no conflict. */
		bool failed = request_of(&v, &q) == ISOLATION_FAILED;
		if (reads && (q.statements_n == 0 ||
			      (footprint_each(&t->ns->schema, &q, note_concern, &v, e) && !failed)))
			return conflict(&v, false, e);
		any |= t->reads[v.read].due = v.concerned;
	}
	for (uint32_t i = 0; i < t->guards_n && !suspects; i++)
		any |= guards_is_due(t, &t->guards[i]);
	v.read = 0;
	return any ? transact_retrace(t, 0, check_up_to, &v, e) : 0;
}

int validate_suspects(struct transaction *t, const struct suspects *s, struct err *e)
{
	return s->n ? validate(t, s, e) : 0;
}

int validate_commit(struct transaction *t, struct err *e)
{
	if (t->level == ISOLATION_SERIALIZABLE && t->reads_n && t->ns->defined > t->since &&
	    history_of_definition(&t->ns->transactions.history, VALIDATE_VIEWS, t->since) !=
		    HISTORY_UNCHANGED)
		return err_set(e, ERR_CONFLICT,
			       "a view or routine may have been replaced since its snapshot");
	return validate(t, NULL, e);
}
