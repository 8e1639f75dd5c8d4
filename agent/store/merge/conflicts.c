#include "agent/store/merge/conflicts.h"

#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/mark.h"
#include "common/proto/merge.h"

#include <inttypes.h>
#include <stdio.h>

#define OVERWRITTEN_SINGLY_MAX 100

enum { BASE, OFFLINE, CLUSTER, VERSIONS };

struct line {
	int64_t id;
	const char *loser, *reason;
	const char *detail; /* NULL: this row is not the cause */
	struct slice table;
	enum row_operation operation;
	struct buf json[VERSIONS]; /* empty: there is no such row */
	struct slice changes;
};

static size_t lines_bytes_max(const struct resolver *m)
{
	return m->run->ns->store->o.entry_bytes_max / 8;
}

static int line_begin(struct resolver *m, struct line *l, struct err *e)
{
	for (size_t i = 0; i < VERSIONS; i++)
		buf_init(&l->json[i], lines_bytes_max(m) / 4);
	l->id = 1;
	int found = merge_sql_run(m->run->ns, MERGE_CONFLICT_NEXT_ID, NULL, &l->id, e);
	return found < 0 ? found : 0;
}

static void line_done(struct line *l)
{
	for (size_t i = 0; i < VERSIONS; i++)
		buf_done(&l->json[i]);
}

static struct value json_value(const struct buf *json)
{
	if (!buf_ok(json))
		return value_text(slice_str(CONFLICTS_TOO_LARGE));
	return json->len ? value_text(buf_slice(json)) : value_null();
}

/* Also clears the versions and the changes, for the next line. */
static int line_put(struct resolver *m, struct line *l, struct err *e)
{
	const struct value params[] = {
		value_int(l->id),
		value_int((int64_t)m->time_us),
		value_text(m->node_name),
		value_text(m->t->user),
		value_text(slice_str(l->loser)),
		value_text(slice_str(l->reason)),
		l->detail ? value_text(slice_str(l->detail)) : value_null(),
		value_text(l->table),
		value_text(slice_str(row_operation_name(l->operation))),
		json_value(&l->json[BASE]),
		json_value(&l->json[OFFLINE]),
		json_value(&l->json[CLUSTER]),
		l->changes.n ? value_blob(l->changes) : value_null(),
	};
	int code = merge_sql_run(m->run->ns, MERGE_CONFLICT_PUT, params, NULL, e);

	for (size_t i = 0; i < VERSIONS; i++)
		buf_clear(&l->json[i]);
	l->changes.n = 0;
	return code;
}

static int put_cluster_version(struct resolver *m, const struct row_change *change,
			       struct buf *json, struct err *e)
{
	struct target *s;
	int code = targets_find(&m->targets, change->table, &s, e);

	if (code || !s || s->refusal)
		return code;
	code = target_take(s, change, e);
	if (!code || code == ERR_UNSUPPORTED)
		code = target_find_row(m->run->c, s,
				       change->operation == ROW_INSERT ? s->after : s->before, e);
	if (code == 1)
		target_put_json(json, s, s->current);
	return code == 1 ? 0 : code;
}

static int describe(struct resolver *m, struct line *l, const struct row_change *change, bool cause,
		    struct err *e)
{
	l->table = change->table;
	l->operation = change->operation;
	if (change->operation != ROW_INSERT)
		row_change_json_row(&l->json[BASE], change, change->before);
	if (change->operation != ROW_DELETE)
		row_change_json_row(&l->json[OFFLINE], change, change->after);
	if (!cause || m->rival.len == 0)
		return put_cluster_version(m, change, &l->json[CLUSTER], e);
	buf_append(&l->json[CLUSTER], m->rival.data, m->rival.len);
	return 0;
}

int conflicts_add(struct resolver *m, const char *detail, int64_t *ret_id, struct err *e)
{
	struct line l = {.loser = "offline", .reason = m->reason, .changes = m->t->changes};
	const struct buf *out = m->run->ns->capture.out;
	size_t end = out->len + m->t->changes.n + lines_bytes_max(m);
	uint32_t cause = m->at == RESOLVE_NO_CHANGE ? 0 : m->at;
	struct row_change change = {0};
	struct rd r = rd_of(m->t->changes);
	int code = line_begin(m, &l, e);

	MARK(merge_conflicts);
	for (uint32_t at = 0; !code && row_change_next(&r, &change); at++) {
		if (out->len > end && at != cause)
			continue;
		l.detail = at == cause ? detail : NULL;
		code = describe(m, &l, &change, at == cause, e);
		if (!code)
			code = line_put(m, &l, e);
	}
	line_done(&l);
	*ret_id = l.id;
	return code;
}

static int add_singly(struct resolver *m, const struct target *s, const char *column, bool deletes,
		      struct err *e)
{
	char detail[ERR_TEXT_MAX];
	struct line l = {.loser = "cluster",
			 .reason = "overwritten",
			 .detail = detail,
			 .table = slice_str(s->name),
			 .operation = deletes ? ROW_DELETE : ROW_UPDATE};
	struct buf undo;
	int code = line_begin(m, &l, e);

	MARK(merge_overwrites);
	if (m->corrects_keys)
		snprintf(detail, sizeof detail,
			 "%s.%s now has the key that the replica gave its client; others may have "
			 "seen the first one",
			 s->name, column);
	else
		snprintf(detail, sizeof detail, "%s.%s was written at the cluster, and %s offline",
			 s->name, column, deletes ? "the row was deleted" : "again");
	target_put_json(&l.json[BASE], s, s->before);
	if (!deletes)
		target_put_json(&l.json[OFFLINE], s, s->after);
	target_put_json(&l.json[CLUSTER], s, s->current);
	buf_init(&undo, SIZE_MAX);
	target_put_change(&undo, s, true, deletes ? NULL : s->after, s->params);
	l.changes = buf_slice(&undo);
	if (!code)
		code = buf_ok(&undo) ? line_put(m, &l, e)
				     : err_set(e, ERR_NOMEM, "no memory for a conflict");
	buf_done(&undo);
	line_done(&l);
	return code;
}

int conflicts_add_overwritten(struct resolver *m, const struct target *s, const char *column,
			      bool deletes, struct err *e)
{
	struct overwritten *o = &m->overwritten;
	const struct buf *out = m->run->ns->capture.out;
	size_t start = out->len;

	if (!m->run->ns->store->o.merge_format_2 ||
	    (o->singly < OVERWRITTEN_SINGLY_MAX && o->singly_bytes < lines_bytes_max(m))) {
		int code = add_singly(m, s, column, deletes, e);
		o->singly++;
		o->singly_bytes += out->len - start;
		return code;
	}
	if (!o->last)
		buf_init(&o->undo, SIZE_MAX);
	target_put_change(&o->undo, s, s != o->last, deletes ? NULL : s->after, s->params);
	o->last = s;
	return buf_ok(&o->undo) ? 0 : err_set(e, ERR_NOMEM, "no memory for a conflict");
}

static int add_remaining(struct resolver *m, struct slice undo, struct err *e)
{
	struct row_change first = {0};
	struct rd r = rd_of(undo);

	row_change_next(&r, &first);
	struct line l = {
		.loser = "cluster",
		.reason = "overwritten",
		.detail =
			"the transaction of the previous conflict has also overwritten these rows",
		.table = first.table,
		.operation = first.operation == ROW_INSERT ? ROW_DELETE : ROW_UPDATE,
		.changes = undo};
	int code = line_begin(m, &l, e);
	for (size_t i = 0; i < VERSIONS; i++)
		buf_put_text(&l.json[i], CONFLICTS_TOO_LARGE);
	if (!code)
		code = line_put(m, &l, e);
	line_done(&l);
	return code;
}

int conflicts_end_overwritten(struct resolver *m, int code, struct err *e)
{
	struct overwritten *o = &m->overwritten;

	if (!code && o->last)
		code = add_remaining(m, buf_slice(&o->undo), e);
	buf_done(&o->undo);
	*o = (struct overwritten){0};
	return code;
}

static int not_found(int64_t id, struct value user, struct err *e)
{
	return err_set(e, ERR_SQL,
		       "this namespace has no conflict %" PRId64 "%s; see system.conflicts", id,
		       user.type == VALUE_NULL ? "" : " of yours");
}

int conflicts_read(struct namespace *ns, int64_t id, struct value user, struct buf *ret_changes,
		   struct err *e)
{
	sqlite3_stmt *stmt = NULL;

	if (!merge_tables_have(ns, MERGE_CONFLICTS))
		return not_found(id, user, e);
	int code = own_sql_prepare(&ns->connection, &stmt, e,
				   "SELECT changes, reason = 'executed' FROM `" MERGE_CONFLICTS
				   "` WHERE id = %lld AND "
				   "user = ifnull(?, user) AND typeof(changes) = 'blob'",
				   (long long)id);
	if (code)
		return code;
	connection_bind(stmt, 1, &user);
	int found = own_sql_step(&ns->connection, stmt, e);
	struct slice changes = found == 1 ? value_of_column(stmt, 0).s : slice_str("");
	buf_append(ret_changes, changes.p, changes.n);
	bool executed = found == 1 && sqlite3_column_int(stmt, 1);
	sqlite3_finalize(stmt);
	if (executed)
		return err_set(e, ERR_SQL,
			       "conflict %" PRId64
			       " is in the data already, and a retry would apply it twice; correct "
			       "its rows if necessary, and then use DISCARD CONFLICT",
			       id);
	if (found != 1)
		return found < 0 ? found : not_found(id, user, e);
	return buf_ok(ret_changes) ? 0 : err_set(e, ERR_NOMEM, "no memory for a conflict");
}

int conflicts_remove(struct namespace *ns, int64_t id, struct value user, int64_t *ret_n,
		     struct err *e)
{
	const struct value params[] = {value_int(id), user, value_int(id ? id : INT64_MAX)};
	int code = 0;

	*ret_n = 0;
	if (merge_tables_have(ns, MERGE_CONFLICTS))
		code = merge_sql_run(ns, MERGE_CONFLICTS_COUNT, params, ret_n, e);
	if (code < 0)
		return code;
	if (*ret_n == 0)
		return id ? not_found(id, user, e) : 0;
	return merge_sql_run(ns, MERGE_CONFLICTS_DELETE, params, NULL, e);
}
