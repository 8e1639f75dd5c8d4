#include "agent/store/run/each_row.h"

#include "agent/store/base/insert_ids.h"
#include "agent/store/functions/queue.h"
#include "agent/store/functions/warned.h"
#include "agent/store/functions/zones.h"
#include "common/array.h"
#include "common/proto/legacy_done.h"
#include "common/sql_token.h"

#include <stdlib.h>

struct row_script {
	struct run *run;
	const struct sql_statement *q;
	struct slice *statements;
	size_t n;
	struct sql_effects sum;
	int64_t extra;	   /* for the rows that count twice */
	int64_t sqlite_id; /* for legacy_done_pack() */
};

/* Splits the script, so that its statements can be found in the cache. */
static int split(struct row_script *s, struct err *e)
{
	struct slice text = s->q->text;
	size_t at = 0;

	for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;) {
		const uint8_t *from = t.text.p;
		while (t.kind != TOKEN_END && !token_is_char(t, ';'))
			t = token_next(text, &at);
		if (!ARRAY_GROW(s->statements, s->n))
			return err_set(e, ERR_NOMEM, "no memory for a script");
		s->statements[s->n++] = slice_of(from, (size_t)(text.p + at - from));
	}
	return 0;
}

static void count(struct row_script *s)
{
	const struct sql_effects *t = &s->run->ns->capture.tally;
	int64_t id = sqlite3_last_insert_rowid(s->run->c->db);

	if (id && id != t->last_id)
		s->sqlite_id = id;
	s->extra += queue_counted() > 1 ? t->changed : 0;
	sql_effects_add(&s->sum, t);
}

/* Turns the statement's error into a warning if my_counted() has listed that error. Not if OR FAIL
 * or RAISE(FAIL) may have made SQLite keep rows whose records would be dropped. */
static bool ignore(struct run *run, const struct statement *st, struct capture_mark mark,
		   const struct err *e)
{
	struct capture *k = &run->ns->capture;
	unsigned number = queue_ignored(&e->detail);
	bool keeps = (st->keeps || run->ns->schema.keeps) && k->records != mark.records;

	if (!number || keeps || run->needs_all)
		return false;
	capture_cut(k, mark);
	warned_add(number, "%s", e->text);
	queue_skip();
	return true;
}

/* A statement of the script takes the parameters up to the last that it uses. */
static void keep_params(struct sql_statement *q, uint32_t n)
{
	struct rd rest = q->params;

	if (n >= q->params_n)
		return;
	for (uint32_t i = 0; i < n; i++)
		value_get(&rest);
	q->params = rd_of(slice_of(q->params.p, rd_left(&q->params) - rd_left(&rest)));
	q->params_n = n;
}

static int run_one(struct row_script *s, struct slice text, struct err *e)
{
	struct run *run = s->run;
	struct sql_statement given = *s->q;
	struct statement_script one;
	struct capture_mark mark = capture_mark(&run->ns->capture);
	struct statement *st = NULL;
	int32_t offset;

	statement_script_init(&one, text);
	one.verbatim = one.reused = true;
	queue_forget_counted();
	int code = statement_next(run->c, &one, &st, &offset, e);
	if (!code && (!st || st->kind > STATEMENT_WRITE))
		code = err_set(e, ERR_INVALID,
			       "a script for each row can only read and write rows");
	if (!code) {
		keep_params(&given, st->params_n);
		given.descriptor.rows_n = 1;
		code = run_prepared(run, st, &given, e);
	}
	if (!code && st->kind == STATEMENT_WRITE && queue_counted())
		count(s);
	else if (code == ERR_SQL && st && ignore(run, st, mark, e))
		code = 0;
	statement_release(st);
	statement_script_done(&one);
	return code;
}

static int run_row(struct row_script *s, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < s->n && !code; i += 1 + queue_take_skipped())
		code = run_one(s, s->statements[i], e);
	return code ? code : connection_check_time(s->run->c, e);
}

int each_row_run(struct run *run, const struct sql_statement *q, struct err *e)
{
	struct row_script s = {.run = run, .q = q, .sqlite_id = run->inserted};
	uint32_t flags = run->r->sql->flags;

	run->last = NULL; /* the script's statements may displace it from the cache */
	if ((run->writes = !run->ns))
		return 0;
	if (!queue_is_open())
		return err_set(e, ERR_INVALID, "no rows have been queued for the script");
	int code = run_write_ready(run, e);
	if (!code)
		code = split(&s, e);
	connection_start_clock(run->c);
	zones_begin(q->descriptor.notes, ZONES_WRITE);
	run->each_row = true;
	while (!code && queue_next())
		code = run_row(&s, e);
	run->each_row = false;
	queue_end();
	free(s.statements);
	run->effects = s.sum;
	run->effects.affected = run->changed = tally_changes(&s.sum, false, flags) + s.extra;
	run->inserted = legacy_done_pack(&s.sum, s.sqlite_id, flags);
	warned_tally(s.sum.inserted, s.sum.changed, s.sum.same);
	insert_ids()->generated = s.sum.generated_id;
	if (!code)
		run_put_done(run, run->changed, run->inserted);
	return code;
}
