/* Expressions and queries that are stored in the schema, and may use only SQLite's functions. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/portable.h"
#include "agent/planner/expr/resolve.h"
#include "agent/planner/query/queries.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/parse/parse.h"
#include "common/sql_token.h"

#include <string.h>
#include <strings.h>

/* SQLite's functions, and its words that may stand before a parenthesis. */
static const char known[] =
	" abs all and as avg between by case cast char check coalesce collate count cume_dist date "
	"datetime dense_rank distinct else end escape except exists filter first_value format from "
	"glob group group_concat having hex ifnull iif in instr intersect is isnull join json "
	"json_array json_array_length json_extract json_group_array json_group_object json_insert "
	"json_object json_patch json_quote json_remove json_replace json_set json_type json_valid "
	"julianday lag last_value lead length like limit lower ltrim materialized max min not "
	"ntile "
	"nth_value null nullif offset on or order over partition percent_rank printf quote raise "
	"rank "
	"replace round row_number rtrim select set sign strftime substr substring sum then time "
	"total "
	"trim typeof unicode union unixepoch upper using values when where with ";

static bool is_known(const uint8_t *word, size_t n)
{
	for (const char *at = known; (at = strchr(at, ' ')) && at[1];) {
		at++;
		if (strncasecmp(at, (const char *)word, n) == 0 && at[n] == ' ')
			return true;
	}
	return false;
}

bool define_is_portable(struct slice sql)
{
	size_t at = 0;

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (t.kind == TOKEN_WORD &&
		    (slice_continues_nocase(t.text, "my_") ||
		     slice_continues_nocase(t.text, "my2_") ||
		     (slice_begins(slice_from(sql, at), "(") && !is_known(t.text.p, t.text.n))))
			return false;
	return true;
}

const struct ast *define_parse(struct emit *m, struct slice text, struct slice *ret_sql)
{
	struct parse_options o = {.modes = m->modes, .version = LEXER_VERSION};
	struct ast *x = NULL;
	struct err ignored;
	size_t at = 0;

	*ret_sql = emit_keep(m, text);
	return emit_ok(m) && parse_statement(*ret_sql, &o, &at, m->memory, &x, &ignored) == 1
		       ? x
		       : NULL;
}

const struct ast *define_parse_expression(struct emit *m, struct slice text, struct slice *ret_sql)
{
	struct buf query;

	buf_init(&query, PLAN_SQL_BYTES_MAX);
	buf_append(&query, "SELECT ", 7);
	buf_append(&query, text.p, text.n);
	const struct ast *x = define_parse(m, buf_slice(&query), ret_sql),
			 *items = x ? ast_find(x, AST_ITEMS) : NULL;
	buf_done(&query);
	return items ? items->first : NULL;
}

/* The table's own columns, without its name before them. */
static struct scope_table *own_columns(struct emit *m, const struct my_table *t)
{
	struct scope_table *own = emit_memory(m, sizeof *own);
	struct scope_column *columns = emit_memory(m, t->columns_n * sizeof *columns);

	if (!own || !columns)
		return NULL;
	for (uint32_t i = 0; i < t->columns_n; i++)
		columns[i] = (struct scope_column){
			.name = t->columns[i].name,
			.type = t->columns[i].type,
			.flags = t->columns[i].flags,
			.table = t,
			.column = &t->columns[i],
			.as = term_print(m, term_name(m, t->columns[i].name))};
	*own = (struct scope_table){.name = t->name, .columns = columns, .columns_n = t->columns_n};
	return own;
}

bool define_expression(struct emit *m, const struct my_table *t, struct slice text, bool condition)
{
	struct scope scope = {.tables = t ? own_columns(m, t) : NULL};
	struct emit inner = *m;
	const struct ast *x = define_parse_expression(m, text, &inner.sql);
	struct err ignored;
	struct buf sql;

	if (!x || !emit_ok(m))
		return false;
	buf_init(&sql, PLAN_SQL_BYTES_MAX);
	inner.out = &sql;
	inner.scope = &scope;
	inner.unrevised = true;
	inner.e = &ignored;
	if (condition)
		emit_truth(&inner, x);
	else
		emit_value(&inner, x);
	bool portable = emit_ok(&inner) && buf_ok(&sql) && define_is_portable(buf_slice(&sql));
	if (portable)
		emit_slice(m, buf_slice(&sql));
	buf_done(&sql);
	return portable || define_portable(m, t, x);
}

void define_check(struct emit *m, const struct my_table *t, struct slice name,
		  struct slice expression, const char *before)
{
	size_t at = m->out->len;

	emit_put(m, before);
	if (name.n)
		EMIT(m, "CONSTRAINT $n ", name);
	emit_put(m, "CHECK(");
	if (t->legacy ? define_expression(m, t, expression, true)
		      : rules_put_portable(m, t, expression))
		emit_put(m, ")");
	else
		buf_cut(m->out, at);
}

bool define_portable_query(struct emit *m, const struct ast *query)
{
	struct emit inner = *m;
	struct err ignored;
	struct buf sql;

	buf_init(&sql, PLAN_SQL_BYTES_MAX);
	inner.out = &sql;
	inner.e = &ignored;
	inner.function_limit = FUNCTION_LIMIT_SQLITE;
	emit_term(&inner, queries_resolve(&inner, query, NULL));
	bool portable = emit_ok(&inner) && buf_ok(&sql) && define_is_portable(buf_slice(&sql));
	if (portable)
		emit_slice(m, buf_slice(&sql));
	buf_done(&sql);
	return portable;
}
