#include "agent/store/hints/mark.h"

#include "agent/store/sqlite/needs.h"
#include "common/mysql/number.h"
#include "common/proto/own_tables.h"
#include "common/sql_token.h"

#include <string.h>

void mark_find(struct marked *m)
{
	struct rd hints = rd_of(m->q->descriptor.hints);

	for (struct hint h = {0}; m->n < HINT_MARKS_MAX && hint_next(&hints, m->q->text, &h);) {
		struct hint_mark *k = &m->marks[m->n];
		size_t at = 0;
		struct token table = token_next(h.arguments, &at),
			     alias = token_next(h.arguments, &at);
		*k = (struct hint_mark){.kind = h.kind,
					.alias = alias.text,
					.arguments = slice_from(h.arguments, at),
					.inside = slice_of(m->q->text.p + h.from, h.to - h.from)};
		m->n += alias.kind == TOKEN_QUOTED &&
			token_name(table, false, k->table, sizeof k->table) &&
			!strchr(k->table, '@') && !own_table_is(slice_str(k->table), OWN_DROVER);
	}
}

static struct token argument(const struct hint_mark *k, unsigned place)
{
	size_t at = 0;
	struct token t = token_next(k->arguments, &at);

	while (place--)
		t = token_next(k->arguments, &at);
	return t;
}

int64_t mark_number(const struct hint_mark *k, unsigned place)
{
	struct token t = argument(k, place);

	return t.kind == TOKEN_OTHER ? number_read_int(t.text) : 0;
}

bool mark_name(const struct hint_mark *k, unsigned place, char ret[HINT_NAME_MAX])
{
	return token_name(argument(k, place), false, ret, HINT_NAME_MAX);
}

struct slice mark_given(const struct hint_mark *k)
{
	struct slice given = k->inside;

	slice_take(&given, HINT_TRUE);
	return given;
}

/* The part of a query may use fewer parameters than the whole. */
static bool bind(const struct marked *m, struct statement *st, const struct statement_script *s)
{
	struct rd params = s->literals_n ? rd_of(buf_slice(&s->literals)) : m->q->params;

	if (st->params_n > (s->literals_n ? s->literals_n : m->q->params_n))
		return false;
	for (uint32_t i = 0; i < st->params_n; i++) {
		struct value v = value_get(&params);
		if (!rd_ok(&params) || connection_bind(st->stmt, (int)i + 1, &v) != SQLITE_OK)
			return false;
	}
	return true;
}

int mark_query(const struct marked *m, struct slice sql, void (*row)(void *ctx, sqlite3_stmt *stmt),
	       void *ctx)
{
	struct statement_script script;
	struct statement *st = NULL;
	int32_t offset;
	struct err e;
	int rc = SQLITE_ERROR;

	statement_script_init(&script, sql);
	if (!statement_next(m->c, &script, &st, &offset, &e) && st) {
		if (st->kind == STATEMENT_READ && !(m->denied && needs_check(st, m->denied, &e)) &&
		    bind(m, st, &script))
			rc = sqlite3_step(st->stmt);
		if (rc == SQLITE_ROW && row)
			row(ctx, st->stmt);
		if (sqlite3_stmt_status(st->stmt, SQLITE_STMTSTATUS_FULLSCAN_STEP, 1))
			rc = SQLITE_ERROR;
		statement_release(st);
	}
	statement_script_done(&script);
	return rc == SQLITE_ROW ? 1 : rc == SQLITE_DONE ? 0 : -1;
}
