/* A write in a branch: runs it, and turns its records into the changes of a queued transaction. */
#include "agent/store/merge/branch_state.h"

#include "agent/store/merge/versions.h"
#include "agent/store/run/attempt.h"
#include "agent/store/run/retry.h"
#include "common/clock.h"

#include <stdio.h>
#include <stdlib.h>

static int refuse_definition(struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED,
		       "schema changes, temporary tables and table locks need the cluster, which "
		       "this replica has not caught up with; try again when 'drover status' shows "
		       "it connected and without queued writes");
}

int branch_admit(struct run *run, const struct statement *st, struct err *e)
{
	uint64_t counters = table_hash("sqlite_sequence");
	bool defines = st->kind == STATEMENT_SCHEMA || st->kind == STATEMENT_SETTING;

	for (uint32_t i = 0; i < st->changes.n && i < STATEMENT_TABLES_MAX; i++)
		defines |= st->changes.tables[i] == counters;
	if (st->inserts)
		snprintf(run->inserts, sizeof run->inserts, "%s", st->inserts);
	return defines ? refuse_definition(e) : 0;
}

struct converting {
	struct branch *b;
	struct record_iter iter;
	struct record_value *values;
	struct value *rows; /* before, then after */
	bool *assigned;
	const struct target *headed; /* the table of the previous change, */
	struct buf headed_assigned;  /* and the flags in its heading */
	/* The previous change, if it is a delete: where it begins, and its key. */
	size_t deleted_at;
	struct buf deleted_key, key;
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a queued write");
}

/* A target has its columns in the declared order. Records lack the rowid's and generated ones. */
static void put_row(struct converting *c, const struct target *s, const struct value *row,
		    int64_t rowid)
{
	for (uint32_t i = 0, at = 0; i < s->columns_n; i++) {
		if (s->columns[i].generated)
			continue;
		s->params[i] = s->aliased && i == s->keys[0] ? value_int(rowid) : row[at++];
		value_put(&c->b->changes, &s->params[i]);
	}
	buf_clear(&c->key);
	for (uint32_t i = 0; i < s->keys_n; i++)
		versions_key_add(&c->key, s->params[s->keys[i]]);
}

static int check_key(const struct target *s, struct err *e)
{
	for (uint32_t i = 0; i < s->keys_n; i++)
		if (s->params[s->keys[i]].type == VALUE_NULL)
			return err_set(e, ERR_UNSUPPORTED,
				       "a row of table %s cannot be written offline, because its "
				       "primary key has a NULL",
				       s->name);
	return 0;
}

static int read_rows(struct converting *c, const struct record *r, struct err *e)
{
	size_t n = record_whole_n(r->table), values_n = 0;
	struct record_value *values = realloc(c->values, (2 * n + 1) * sizeof *values);

	if (values)
		c->values = values;
	struct value *rows = realloc(c->rows, (2 * n + 1) * sizeof *rows);
	if (rows)
		c->rows = rows;
	if (!values || !rows)
		return no_memory(e);
	while (record_value_next(&c->iter, &values[values_n]))
		values_n++;
	record_whole_rows(r, values, values_n, rows, rows + n);
	return 0;
}

/* REPLACE deletes a row and inserts it again. That is an update, which may merge with others. */
static void join_delete(struct converting *c, size_t at, size_t row_at)
{
	struct buf *out = &c->b->changes;

	if (c->deleted_key.len == 0 || !slice_eq(buf_slice(&c->deleted_key), buf_slice(&c->key)) ||
	    !buf_ok(out))
		return;
	out->data[c->deleted_at] = ROW_UPDATE;
	memmove(out->data + at, out->data + row_at, out->len - row_at);
	buf_cut(out, out->len - (row_at - at));
}

/* A delete may become the update of a REPLACE, which assigns all columns. */
static int find_assigned(struct converting *c, const struct target *s, enum row_operation operation,
			 struct err *e)
{
	struct branch *b = c->b;
	bool *assigned = realloc(c->assigned, s->columns_n * sizeof *assigned);

	if (!assigned)
		return no_memory(e);
	c->assigned = assigned;
	if (operation == ROW_UPDATE && b->o.marks_assignments)
		return assignments_find(&b->assignments, (size_t)(c->iter.rd.p - b->records.data),
					s, assigned, e);
	for (uint32_t i = 0; i < s->columns_n; i++)
		assigned[i] = operation == ROW_DELETE && b->o.marks_assignments;
	return 0;
}

static void put_heading(struct converting *c, const struct target *s, enum row_operation operation)
{
	struct slice assigned = slice_of(c->assigned, s->columns_n * sizeof *c->assigned);

	if (s == c->headed &&
	    (operation == ROW_INSERT || slice_eq(assigned, buf_slice(&c->headed_assigned)))) {
		wire_varint(&c->b->changes, 0);
		return;
	}
	target_put_heading(&c->b->changes, c->headed = s, c->assigned);
	buf_clear(&c->headed_assigned);
	buf_append(&c->headed_assigned, assigned.p, assigned.n);
	buf_clear(&c->deleted_key);
}

static int convert_row(struct converting *c, const struct record *r, struct err *e)
{
	enum row_operation operation = r->kind == RECORD_INSERT	  ? ROW_INSERT
				       : r->kind == RECORD_UPDATE ? ROW_UPDATE
								  : ROW_DELETE;
	struct buf *out = &c->b->changes;
	struct target *s;
	int code = targets_find(&c->b->targets, r->table->name, &s, e);

	if (!code && !s)
		code = no_memory(e);
	if (code || (code = target_admit(s, operation, e)) || (code = read_rows(c, r, e)) ||
	    (code = find_assigned(c, s, operation, e)))
		return code;

	size_t at = out->len;
	wire_u8(out, operation);
	put_heading(c, s, operation);
	size_t row_at = out->len;
	if (operation != ROW_INSERT)
		put_row(c, s, c->rows, r->rowid);
	if (operation == ROW_UPDATE && (code = check_key(s, e)))
		return code;
	if (operation != ROW_DELETE)
		put_row(c, s, c->rows + record_whole_n(r->table), r->new_rowid);
	if (operation == ROW_INSERT)
		join_delete(c, at, row_at);

	buf_clear(&c->deleted_key);
	if (operation == ROW_DELETE)
		buf_append(&c->deleted_key, c->key.data, c->key.len);
	c->deleted_at = at;
	return check_key(s, e);
}

static int convert(struct branch *b, struct err *e)
{
	struct converting *c = malloc(sizeof *c);
	struct record r;
	int got = 0, code = 0;

	record_put_end(&b->records, slice_of("", 1));
	if (!c || !buf_ok(&b->records) || !record_iter_init(&c->iter, buf_slice(&b->records))) {
		free(c);
		return no_memory(e);
	}
	c->b = b;
	c->values = NULL;
	c->rows = NULL;
	c->assigned = NULL;
	c->headed = NULL;
	buf_init(&c->headed_assigned, SIZE_MAX);
	buf_init(&c->deleted_key, SIZE_MAX);
	buf_init(&c->key, SIZE_MAX);
	while (!code && (got = record_next(&c->iter, &r)) == 1)
		if (r.kind >= RECORD_INSERT && r.kind <= RECORD_DELETE)
			code = convert_row(c, &r, e);
		else if (r.kind == RECORD_TEXT)
			code = refuse_definition(e);
	buf_done(&c->deleted_key);
	buf_done(&c->key);
	buf_done(&c->headed_assigned);
	free(c->assigned);
	free(c->values);
	free(c->rows);
	free(c);
	return code || got == 0 ? code : no_memory(e);
}

static int too_large(const struct branch *b, struct err *e)
{
	return err_set(
		e, ERR_LIMIT,
		"an offline transaction may change at most %zu KiB, counting rows before and "
		"after; change fewer rows at a time",
		b->changes.max >> 10);
}

/* Rewords the error of an INT column whose counter overflows when raised to the replica's range. */
static void explain_key(struct run *run)
{
	struct err *e = &run->r->err;
	struct err was = *e;

	if (run->r->status == ERR_SQL && was.detail.reason == REASON_COUNTER_RANGE)
		run->r->status = err_set(e, ERR_UNSUPPORTED,
					 "table %s cannot generate keys offline, because its "
					 "AUTO_INCREMENT column %s is not a BIGINT",
					 run->inserts, was.detail.object);
}

static int run_and_convert(struct branch *b, struct run *run)
{
	struct namespace *ns = &b->ns;
	struct store_request *r = run->r;

	if (r->sql->flags & SQL_DEFINE)
		return refuse_definition(&r->err);
	buf_clear(&b->records);
	assignments_clear(&b->assignments);
	capture_start(&ns->capture, &b->records, ns->id, b->o.store.entry_bytes_max);
	capture_begin(&ns->capture, ns->hlc_us, 0, 0);
	int code = attempt_run(run);
	if (!code && ns->capture.records)
		code = convert(b, &r->err);
	if ((!code && !buf_ok(&b->changes)) || ns->capture.failed == ERR_LIMIT)
		code = too_large(b, &r->err);
	if (!code && run->began)
		code = namespace_run(ns, SQL_RELEASE, &r->err);
	return code;
}

bool branch_write(struct branch *b, struct store_request *r, int64_t *ret_changes,
		  int64_t *ret_last_rowid)
{
	struct namespace *ns = &b->ns;
	struct run run = attempt_of(ns, r);
	size_t changes_len = b->changes.len;
	bool kept = true;
	struct err ignored;

	r->status = run_and_convert(b, &run);
	if (r->status) {
		explain_key(&run);
		b->changes.failed = false;
		buf_cut(&b->changes, changes_len);
		request_clear_results(r);
		kept = !(ns->in_transaction && sqlite3_get_autocommit(ns->connection.db)) &&
		       (!run.began || attempt_undo(&run, slice_str(""), &ignored) == 0);
	} else {
		retry_put_response(&run, &b->answer);
		*ret_changes = run.changes;
		*ret_last_rowid = run.last_rowid;
	}
	run_done(&run);
	return kept;
}

void branch_roll_back(struct branch *b)
{
	struct namespace *ns = &b->ns;
	struct err e;

	buf_clear(&b->changes);
	b->writing = NULL;
	if (!b->overlay)
		return;
	ns->in_transaction = false;
	sequences_forget(&ns->sequences);
	if (!sqlite3_get_autocommit(ns->connection.db) && namespace_run(ns, SQL_ROLLBACK, &e))
		branch_drop_state(b);
}

static uint64_t next_time_us(struct branch *b)
{
	uint64_t wall_us = clock_wall_us();
	uint64_t seen_us =
		versions_time(b->base_us > b->time_us ? b->base_us : b->time_us, wall_us);

	return b->time_us = wall_us > seen_us ? wall_us : seen_us + 1;
}

static int queue_and_commit(struct branch *b, const struct sql_request *q,
			    const struct branch_write *write, struct err *e)
{
	struct queued t = write->head;

	t.oldest = b->oldest;
	t.time_us = next_time_us(b);
	t.base_us = b->base_us;
	t.base_index = b->base_index;
	t.client = q->client;
	t.sequence = q->sequence;
	t.answer = buf_slice(&b->answer);
	t.changes = buf_slice(&b->changes);
	queued_put(write->queue, &t);
	if (!buf_ok(&b->answer) || !buf_ok(write->queue))
		return no_memory(e);
	if (write->queue->len > write->queue_bytes_max)
		return err_set(e, ERR_LIMIT,
			       "this replica's queue of offline writes is full; reconnect it to "
			       "the cluster, or raise offline_mb under [replica]");

	int code = namespace_run(&b->ns, SQL_COMMIT, e);
	if (code == ERR_DISK_FULL)
		code = err_set(e, ERR_LIMIT,
			       "the offline writes at this replica have changed %u MiB of pages, "
			       "which is the limit; reconnect it to the cluster",
			       OVERLAY_BYTES_MAX >> 20);
	if (!code && q->client && q->sequence)
		code = dedup_put(&b->ns.dedup, q->client, q->sequence, DEDUP_UNPROPOSED, 0,
				 t.answer, e);
	if (code)
		branch_drop_state(b);
	return code;
}

enum branch_outcome branch_commit(struct branch *b, struct store_request *r,
				  const struct branch_write *write)
{
	size_t queue_len = write->queue->len;
	bool wrote = b->changes.len > 0;

	if (wrote && (r->status = queue_and_commit(b, r->sql, write, &r->err))) {
		write->queue->failed = false;
		buf_cut(write->queue, queue_len);
		request_clear_results(r);
		wrote = false;
	}
	branch_roll_back(b);
	b->version += wrote;
	return wrote ? BRANCH_QUEUED : BRANCH_ANSWERED;
}
