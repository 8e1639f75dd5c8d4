#include "agent/store/merge/executed.h"

#include "agent/store/merge/columns.h"
#include "agent/store/merge/conflicts.h"
#include "agent/store/merge/keys.h"
#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/proto/merge.h"
#include "common/proto/outcome.h"

#define NO_SUCH_KEY "no row has the key that the replica gave it"

struct settling {
	struct resolver *m;
	uint64_t at_us;	     /* the HLC of the cluster's execution; 0: there is no receipt */
	struct buf inserted; /* of the receipt */
	struct rd unpaired;  /* … those that no queued insert has been compared with */
	struct buf changes;  /* that correct the cluster's rows */
	struct buf keys; /* pairs of integers: a key at the cluster, and the one that replaces it */
};

bool executed_needs_receipt(const struct run *run)
{
	const struct sql_request *q = run->r->sql;

	return q->flags & SQL_OFFLINE && q->client && q->sequence && q->step == SQL_STEP_NONE &&
	       !run->ns->capture.large && run->ns->store->o.merge_format_2;
}

int executed_put_receipt(struct run *run, struct slice inserted, struct err *e)
{
	const struct sql_request *q = run->r->sql;
	const struct value expired = value_int((int64_t)(run->ns->hlc_us - MERGE_LIFETIME_US));
	const struct value receipt[] = {value_int((int64_t)q->client),
					value_int((int64_t)q->sequence),
					value_int((int64_t)run->ns->hlc_us), value_blob(inserted)};
	int code = merge_sql_run(run->ns, MERGE_RECEIPT_PUT, receipt, NULL, e);

	return code ? code : merge_sql_run(run->ns, MERGE_RECEIPTS_EXPIRE, &expired, NULL, e);
}

static int read_receipt(struct settling *x, struct err *e)
{
	const struct queued *t = x->m->t;
	struct connection *c = x->m->run->c;
	sqlite3_stmt *row = NULL;

	if (!merge_tables_have(x->m->run->ns, MERGE_RECEIPTS))
		return 0;
	int code = own_sql_prepare(c, &row, e,
				   "SELECT at, inserted FROM " MERGE_RECEIPTS
				   " WHERE client = %lld AND sequence = %lld",
				   (long long)t->client, (long long)t->sequence);
	if (own_sql_next(c, row, &code, e)) {
		x->at_us = (uint64_t)sqlite3_column_int64(row, 0);
		const void *inserted = sqlite3_column_blob(row, 1);
		buf_append(&x->inserted, inserted, (size_t)sqlite3_column_bytes(row, 1));
	}
	sqlite3_finalize(row);
	x->unpaired = rd_of(buf_slice(&x->inserted));
	return code;
}

static int refuse(const struct settling *x, const char *why, struct err *e)
{
	return resolve_refuse(x->m, "executed", e,
			      "the cluster had executed this request already, with another result "
			      "than its client got from the replica: %s",
			      why);
}

/* Whether `told` is a key that replaces `real`, or with NULL any other. */
static bool replaces(const struct settling *x, const struct value *told, const struct value *real)
{
	for (struct rd r = rd_of(buf_slice(&x->keys)); rd_ok(&r) && rd_left(&r);) {
		struct value from = value_get(&r), to = value_get(&r);
		if (value_eq(&to, told) && (!real || value_eq(&from, real)))
			return true;
	}
	return false;
}

/* --- rows --- */

/* Reads the next row that the cluster has inserted into `current`. Returns 1, or 0 if it has been
 * changed or deleted since. */
static int find_inserted(struct settling *x, struct target *s, struct value name, struct err *e)
{
	int code = versions_find(x->m->run->ns, s, name, x->at_us, e);

	for (uint32_t i = 0; i < s->columns_n && !code; i++)
		if (s->columns[i].version.at_us)
			return 0;
	return code ? code : target_find_named(x->m->run->c, s, name, e);
}

/* Adds the change that gives `current` the generated keys of `after`. Its other values belong to
 * the cluster's execution; a version explains them to the rest of the queue. */
static int correct_row(struct settling *x, struct target *s, struct err *e)
{
	struct resolver *m = x->m;
	const struct value *key = &s->after[s->keys[0]];
	const char *corrected = NULL;

	if (s->aliased && keys_are_from(key->i, m->node) && key->i != s->current_rowid) {
		value_put(&x->keys, &s->current[s->keys[0]]);
		value_put(&x->keys, key);
	}
	for (uint32_t i = 0; i < s->columns_n; i++) {
		s->before[i] = s->params[i] = s->current[i];
		if (value_eq(&s->current[i], &s->after[i]))
			continue;
		if (replaces(x, &s->after[i], &s->current[i]))
			corrected = corrected ? corrected : s->columns[i].name;
		else if (target_is_key(s, i))
			return refuse(x, NO_SUCH_KEY, e);
		else
			s->after[i] = s->current[i];
	}

	const struct merged_row r = {
		.s = s,
		.key = versions_key(&m->key, s, s->after, s->aliased ? key->i : s->current_rowid)};
	int code = columns_stamp(m, &r, VERSION_WHOLE, e);
	if (code || !corrected)
		return code;
	target_put_change(&x->changes, s, true, s->before, s->after);
	return conflicts_add_overwritten(m, s, corrected, false, e);
}

static int settle_insert(struct settling *x, struct target *s, struct err *e)
{
	struct slice table = rd_bytes(&x->unpaired);
	struct value name = value_get(&x->unpaired);
	struct schema_walk w = schema_log_after(&s->all->log, table, x->at_us);
	bool is_paired = schema_walk_finish(&w, &(struct slice){0}) && slice_is(w.table, s->name);
	int found = 0;

	if (is_paired && (found = find_inserted(x, s, name, e)))
		return found < 0 ? found : correct_row(x, s, e);
	if (is_paired && s->aliased)
		found = value_eq(&name, &s->after[s->keys[0]]);
	else if ((found = target_find_row(x->m->run->c, s, s->after, e)) < 0)
		return found;
	return found ? 0 : refuse(x, NO_SUCH_KEY, e);
}

/* The cluster has made this change too, but the receipt does not say in which row. */
static int settle_other(const struct settling *x, const struct target *s, struct err *e)
{
	for (uint32_t i = 0; i < s->columns_n; i++)
		if (!value_eq(&s->before[i], &s->after[i]) && replaces(x, &s->after[i], NULL))
			return refuse(x, "it has stored another generated key in this row", e);
	return 0;
}

static int plan_corrections(struct settling *x, struct err *e)
{
	struct resolver *m = x->m;
	struct row_change change = {0};
	struct rd r = rd_of(m->t->changes);
	struct target *s;

	for (m->at = 0; row_change_next(&r, &change); m->at++) {
		int code = targets_find(&m->targets, change.table, &s, e);
		if (code)
			return code;
		if (!s || (code = target_take(s, &change, e)) == ERR_UNSUPPORTED)
			return refuse(x, "its table has been changed or dropped", e);
		if (!code)
			code = change.operation == ROW_INSERT && s->keys_n ? settle_insert(x, s, e)
									   : settle_other(x, s, e);
		if (code)
			return code;
	}
	m->at = RESOLVE_NO_CHANGE;
	/* REPLACE may be an insert on one side only, and then the pairs are wrong. */
	bool is_uneven = !rd_end(&x->unpaired) && x->keys.len;
	return is_uneven ? refuse(x, "it has inserted other rows", e) : 0;
}

/* For the rest of the queue, the cluster's execution then counts as its own. */
static int apply_corrections(struct settling *x, struct err *e)
{
	struct resolver *m = x->m;
	const struct queued *queued = m->t;
	const struct value own[] = {value_int((int64_t)x->at_us), value_int((int64_t)m->queue)};
	struct queued t = *queued;

	t.changes = buf_slice(&x->changes);
	t.base_us = x->at_us;
	m->t = &t;
	int code = resolve_transaction(m, e);
	m->t = queued;
	m->at = RESOLVE_NO_CHANGE;
	targets_forget_headings(&m->targets);
	if (code == ERR_CONFLICT)
		return refuse(x, e->text, e);
	return code ? code : merge_sql_run(m->run->ns, MERGE_VERSIONS_ADOPT, own, NULL, e);
}

/* --- responses --- */

static struct sql_answer results_of(struct slice answer, int64_t *ret_changes)
{
	struct record_results a = {0};

	record_answer_decode(answer, &a);
	*ret_changes = a.changes;
	return (struct sql_answer){.results_n = a.results_n, .results = a.results};
}

bool executed_is_cancelled(struct slice answer)
{
	int64_t changes;
	uint64_t since;
	struct sql_answer a = results_of(answer, &changes);

	return outcome_is_cancelled(&a, &since);
}

/* The last rowid is a key of a row that has been compared, or else hidden. */
static bool result_holds(const struct settling *x, struct sql_result *told, struct sql_result *real)
{
	if (told->kind != real->kind || told->kind == SQL_DONE)
		return told->kind == real->kind && told->changes == real->changes;
	if (told->rows_n != real->rows_n || told->columns_n != real->columns_n)
		return false;
	for (uint64_t i = 0; i < told->rows_n * told->columns_n; i++) {
		struct value a = value_get(&told->values), b = value_get(&real->values);
		if (!value_eq(&a, &b) && !replaces(x, &a, &b))
			return false;
	}
	return true;
}

static bool response_holds(const struct settling *x, struct slice answer)
{
	int64_t told_changes, real_changes;
	struct sql_answer told = results_of(x->m->t->answer, &told_changes);
	struct sql_answer real = results_of(answer, &real_changes);
	struct sql_result_cursor told_at, real_at;
	struct sql_result a, b;
	bool holds = told.results_n == real.results_n && told_changes == real_changes;

	sql_result_cursor_init(&told_at, &told);
	sql_result_cursor_init(&real_at, &real);
	while (holds && sql_result_next(&told_at, &a) == 1)
		holds = sql_result_next(&real_at, &b) == 1 && result_holds(x, &a, &b);
	return holds;
}

static int settle(struct settling *x, struct slice answer, struct err *e)
{
	int code = 0;

	if (x->m->t->flags & QUEUED_FORWARDED &&
	    ((code = read_receipt(x, e)) || (code = plan_corrections(x, e))))
		return code;
	if (!buf_ok(&x->inserted) || !buf_ok(&x->changes) || !buf_ok(&x->keys))
		return err_set(e, ERR_NOMEM, "no memory for a merge");
	if (!response_holds(x, answer))
		return refuse(x, "a count or a returned value differs", e);
	return x->at_us ? apply_corrections(x, e) : 0;
}

int executed_settle(struct resolver *m, struct slice answer, struct err *e)
{
	struct settling x = {.m = m};

	buf_init(&x.inserted, SIZE_MAX);
	buf_init(&x.changes, SIZE_MAX);
	buf_init(&x.keys, SIZE_MAX);
	m->corrects_keys = true;
	int code = conflicts_end_overwritten(m, settle(&x, answer, e), e);
	m->corrects_keys = false;
	buf_done(&x.inserted);
	buf_done(&x.changes);
	buf_done(&x.keys);
	return code;
}
