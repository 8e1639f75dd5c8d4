#include "agent/store/hints/mark.h"

#include "agent/store/sqlite/needs.h"
#include "common/sql_token.h"

#include <string.h>
#include <strings.h>

static bool read_opening(struct slice comment, struct mark *k)
{
	static const char *const kinds[] = {[MARK_KEY] = HINT_KEY,
					    [MARK_DENSE] = HINT_DENSE,
					    [MARK_FEW] = HINT_FEW,
					    [MARK_MANY] = HINT_MANY,
					    [MARK_WORDS] = HINT_WORDS};
	size_t kind = 0;

	while (kind < sizeof kinds / sizeof kinds[0] && !slice_begins(comment, kinds[kind]))
		kind++;
	if (kind == sizeof kinds / sizeof kinds[0] || comment.n < strlen(kinds[kind]) + 2)
		return false;
	size_t at = strlen(kinds[kind]);
	comment.n -= 2;
	struct token table = token_next(comment, &at), alias = token_next(comment, &at);
	*k = (struct mark){.kind = kind,
			   .alias = alias.text,
			   .arguments = slice_of(comment.p + at, comment.n - at)};
	return alias.kind == TOKEN_QUOTED && token_name(table, false, k->table, sizeof k->table) &&
	       !strchr(k->table, '@') && strncasecmp(k->table, "drover_", 7) != 0;
}

void mark_find(struct marked *m)
{
	struct slice sql = m->q->text;
	bool open = false;

	m->n = 0;
	for (size_t at = 0, end; at < sql.n && m->n < HINT_MARKS_MAX; at = end) {
		struct mark *k = &m->marks[m->n];
		uint8_t c = sql.p[at];
		end = c == '\'' || c == '`' || c == '"' || c == '[' ? token_skip_quoted(sql, at)
		      : c == '/' || c == '-'			    ? token_skip_comment(sql, at)
								    : at;
		end += end == at;
		if (c != '/' || end == at + 1)
			continue;
		struct slice comment = slice_of(sql.p + at, end - at);
		if (open && slice_eq(comment, slice_str(HINT_END))) {
			k->inside.n = (size_t)(comment.p - k->inside.p);
			k->to = end;
			m->n++;
			open = false;
		} else if ((open = read_opening(comment, k))) {
			k->from = at;
			k->inside.p = sql.p + end;
		}
	}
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
