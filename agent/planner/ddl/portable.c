#include "agent/planner/ddl/portable.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/query/queries.h"

#include <ctype.h>

struct plain_text {
	struct emit *m;
	const struct my_table *t; /* its columns may be named; NULL: none */
};

static bool put(struct plain_text *p, const struct ast *x);
static bool put_other_call(struct plain_text *p, const struct ast *x);

/* %1, %2, %3: the arguments; %%: a % */
static bool fill(struct plain_text *p, const char *pattern, const struct ast *first)
{
	for (const char *at = pattern; *at; at++) {
		if (*at != '%' || at[1] == '%') {
			emit_slice(p->m, slice_of(at, 1));
			at += *at == '%';
			continue;
		}
		const struct ast *x = first;
		for (char i = *++at; x && i > '1'; i--)
			x = x->next;
		if (!x || !buf_ok(p->m->out) || !put(p, x))
			return false;
	}
	return true;
}

#define REMAINDER "(%1-%2*CAST(%1/%2 AS INTEGER))" /* SQLite's % cuts fractions off first */

struct portable_function {
	const char *name;
	int arguments;
	const char *pattern;
};

static const struct portable_function calls[] = {
	{"ABS", 1, "abs(%1)"},
	{"CHAR_LENGTH", 1, "length(%1)"},
	{"CHARACTER_LENGTH", 1, "length(%1)"},
	{"CURRENT_TIMESTAMP", 0, "CURRENT_TIMESTAMP"},
	{"NOW", 0, "CURRENT_TIMESTAMP"},
	{"CURTIME", 0, "CURRENT_TIME"},
	{"CURRENT_TIME", 0, "CURRENT_TIME"},
	{"CURDATE", 0, "CURRENT_DATE"},
	{"CURRENT_DATE", 0, "CURRENT_DATE"},
	{"DATE", 1, "substr(%1,1,10)"},
	{"DAY", 1, "CAST(substr(%1,9,2) AS INTEGER)"},
	{"GREATEST", 2, "max(%1,%2)"},
	{"HOUR", 1, "CAST(substr(%1,12,2) AS INTEGER)"},
	{"IF", 3, "iif(%1,%2,%3)"},
	{"IFNULL", 2, "ifnull(%1,%2)"},
	{"INSTR", 2, "instr(%1,%2)"},
	{"ISNULL", 1, "(%1 IS NULL)"},
	{"JSON_EXTRACT", 2, "(%1->%2)"},
	{"JSON_VALID", 1, "iif(%1 IS NULL,NULL,json_valid(%1))"},
	{"JSON_VALUE", 2, "(%1->>%2)"},
	{"LCASE", 1, "lower(%1)"},
	{"LEAST", 2, "min(%1,%2)"},
	{"LEFT", 2, "substr(%1,1,%2)"},
	{"LENGTH", 1, "length(CAST(%1 AS BLOB))"},
	{"LOWER", 1, "lower(%1)"},
	{"LTRIM", 1, "ltrim(%1)"},
	{"MOD", 2, "(%1%%%2)"},
	{"MONTH", 1, "CAST(substr(%1,6,2) AS INTEGER)"},
	{"NULLIF", 2, "nullif(%1,%2)"},
	{"REPLACE", 3, "replace(%1,%2,%3)"},
	{"RIGHT", 2, "substr(%1,-%2)"},
	{"ROUND", 1, "round(%1)"},
	{"ROUND", 2, "round(%1,%2)"},
	{"RTRIM", 1, "rtrim(%1)"},
	{"SIGN", 1, "sign(%1)"},
	{"SUBSTR", 2, "substr(%1,%2)"},
	{"SUBSTR", 3, "substr(%1,%2,%3)"},
	{"SUBSTRING", 2, "substr(%1,%2)"},
	{"SUBSTRING", 3, "substr(%1,%2,%3)"},
	{"TRIM", 1, "trim(%1)"},
	{TRIGGER_KEPT, 1, "(SELECT seq FROM sqlite_sequence WHERE name=%1)"},
	{"UCASE", 1, "upper(%1)"},
	{"UNIX_TIMESTAMP", 0, "CAST(strftime('%%s','now') AS INTEGER)"},
	{"UPPER", 1, "upper(%1)"},
	{"UTC_TIMESTAMP", 0, "CURRENT_TIMESTAMP"},
	{"YEAR", 1, "CAST(substr(%1,1,4) AS INTEGER)"},
};

/* In a table's definition, where an argument has the same value each time that it is written. */
static const struct portable_function calls_of_row[] = {
	{"CEIL", 1, "(CAST(%1 AS INTEGER)+(%1>CAST(%1 AS INTEGER)))"},
	{"CEILING", 1, "(CAST(%1 AS INTEGER)+(%1>CAST(%1 AS INTEGER)))"},
	{"DATEDIFF", 2, "CAST(julianday(substr(%1,1,10))-julianday(substr(%2,1,10)) AS INTEGER)"},
	{"FLOOR", 1, "(CAST(%1 AS INTEGER)-(%1<CAST(%1 AS INTEGER)))"},
	{"MOD", 2, REMAINDER},
};

#define HEX(n) "lower(hex(randomblob(" #n ")))"
static const char uuid[] = "(" HEX(4) "||'-'||" HEX(2) "||'-4'||substr(" HEX(
	2) ",2)||'-a'||substr(" HEX(2) ",2)||'-'||" HEX(6) ")";

static bool is_call(const struct ast *x, const char *name)
{
	return x->kind == AST_CALL && my_name_eq(x->text, slice_str(name));
}

static bool is_of_row(const struct plain_text *p)
{
	return p->t && !p->m->function_limit;
}

static bool put_list(struct plain_text *p, const struct ast *first, const char *between)
{
	for (const struct ast *x = first; x; x = x->next) {
		emit_put(p->m, x == first ? "" : between);
		if (!put(p, x))
			return false;
	}
	return true;
}

/* A number of the trigger's row as MySQL shows it: 1.50, and 3 for a DOUBLE. */
static bool put_shown(struct plain_text *p, const struct ast *x)
{
	const struct ast *row = x->kind == AST_COLUMN ? ast_find(x, AST_QUALIFIER) : NULL;
	uint32_t i = row && p->m->row &&
				     (my_name_eq(row->text, slice_str("NEW")) ||
				      my_name_eq(row->text, slice_str("OLD")))
			     ? my_table_column(p->m->row, x->text)
			     : UINT32_MAX;
	const struct my_type *t = i == UINT32_MAX ? NULL : &p->m->row->columns[i].type;

	if (!t || !my_type_number(*t) || my_type_whole(*t) || my_type_keyed(*t) ||
	    (t->base == MY_DECIMAL && t->scale == 0))
		return put(p, x);
	if (t->base != MY_DECIMAL)
		return fill(p, "iif(%1 IS NULL,NULL,printf('%%.15g',%1))", x);
	bool ok = fill(p, "iif(%1 IS NULL,NULL,printf('%%.", x);
	emit_printf(p->m, "%uf',", t->scale);
	return ok && fill(p, "%1))", x);
}

/* TRIGGER_STORED('t', 'a') reads the row's current value from the table; TRIGGER_GIVEN('a') is the
 * value that the statement supplied, NEW.a. */
static bool put_stored(struct plain_text *p, const struct ast *x, bool by_now)
{
	struct slice name = by_now ? x->first->next->text : x->first->text;
	const struct my_table *t = p->m->row;
	uint32_t i = my_table_column(t, name);
	bool keeps = i != UINT32_MAX && trigger_keeps_null(&t->columns[i]);

	emit_put(p->m, keeps ? "nullif(" : "");
	emit_put(p->m, by_now ? "(SELECT " : "NEW.");
	emit_name(p->m, name);
	if (by_now)
		EMIT(p->m, " FROM $n WHERE _rowid_=NEW._rowid_)", x->first->text);
	emit_put(p->m, keeps ? ",x'')" : "");
	return true;
}

static bool put_joined(struct plain_text *p, const struct ast *first)
{
	bool ok = true;

	emit_put(p->m, "(");
	for (const struct ast *x = first; x && ok; x = x->next) {
		emit_put(p->m, x == first ? "" : "||");
		ok = put_shown(p, x);
	}
	emit_put(p->m, first->next ? ")" : "||'')");
	return ok;
}

/* CONCAT_WS(',', a, b): what is NULL is left out, with its comma. */
static bool put_joined_with(struct plain_text *p, const struct ast *comma)
{
	bool ok = true;

	emit_put(p->m, "substr(");
	for (const struct ast *x = comma->next; x && ok; x = x->next) {
		emit_put(p->m, x == comma->next ? "ifnull(" : "||ifnull(");
		ok = put(p, comma);
		emit_put(p->m, "||");
		ok = ok && put_shown(p, x);
		emit_put(p->m, ",'')");
	}
	return ok && fill(p, ",length(%1)+1)", comma);
}

static bool put_call(struct plain_text *p, const struct ast *x)
{
	int n = (int)ast_count(x);

	if (is_call(x, "UUID") && n == 0) {
		emit_put(p->m, uuid);
		return true;
	}
	if (is_call(x, "JSON_UNQUOTE") && n == 1 && is_call(x->first, "JSON_EXTRACT"))
		return fill(p, "(%1->>%2)", x->first->first);
	bool by_now = is_call(x, TRIGGER_STORED);
	if (p->m->row && n == 1 + by_now && (by_now || is_call(x, TRIGGER_GIVEN)))
		return put_stored(p, x, by_now);
	if (is_call(x, "CONCAT") && n > 0)
		return put_joined(p, x->first);
	if (is_call(x, "CONCAT_WS") && n > 1)
		return put_joined_with(p, x->first);
	if (is_call(x, "COALESCE")) {
		emit_put(p->m, "coalesce(");
		bool ok = n > 0 && put_list(p, x->first, ",");
		emit_put(p->m, n > 1 ? ")" : ",NULL)");
		return ok;
	}
	for (size_t i = 0; is_of_row(p) && i < sizeof calls_of_row / sizeof calls_of_row[0]; i++)
		if (calls_of_row[i].arguments == n && is_call(x, calls_of_row[i].name))
			return fill(p, calls_of_row[i].pattern, x->first);
	for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++)
		if (calls[i].arguments == n && is_call(x, calls[i].name))
			return fill(p, calls[i].pattern, x->first);
	return p->m->function_limit && put_other_call(p, x);
}

/* --- what queries have besides --- */

static void put_text_of(struct plain_text *p, const struct ast *unit)
{
	emit_text(p->m, slice_str(word_text(unit->word)));
}

static bool is_expression(const struct ast *x)
{
	return x && x->kind != AST_ORDER && x->kind != AST_SEPARATOR && x->kind != AST_LIMIT;
}

/* COUNT(*), SUM(DISTINCT a), GROUP_CONCAT(a, b SEPARATOR s). false: it is none of them. */
static bool put_aggregate(struct plain_text *p, const struct ast *x, bool *ret_ok)
{
	static const char *const names[] = {"COUNT", "SUM", "AVG", "MIN", "MAX", "GROUP_CONCAT"};
	const struct ast *separator = ast_find(x, AST_SEPARATOR);
	size_t i = 0;

	while (i < 6 && !is_call(x, names[i]))
		i++;
	if (i == 6 || !x->first || (x->first->next && i < 5))
		return false;
	emit_put(p->m, names[i]);
	emit_put(p->m, x->flags & AST_F_DISTINCT ? "(DISTINCT " : "(");
	*ret_ok = true;
	for (const struct ast *a = x->first; is_expression(a) && *ret_ok; a = a->next) {
		emit_put(p->m, a == x->first ? "" : "||");
		if (a->kind == AST_STAR)
			emit_put(p->m, "*");
		else
			*ret_ok = put(p, a);
	}
	if (separator && !(x->flags & AST_F_DISTINCT))
		EMIT(p->m, ",$t", separator->text);
	emit_put(p->m, ")");
	return true;
}

/* Writes a call of a function of release 0.1.0. These have MySQL's names, except as listed here,
 * and take time units as strings. */
static bool put_released(struct plain_text *p, const struct ast *x)
{
	static const char *const names[][2] = {
		{"IF", "iif"},
		{"LEFT", "text_left"},
		{"RIGHT", "text_right"},
		{"ISNULL", "is_null"},
		{"GREATEST", "max"},
		{"LEAST", "min"},
		{"ANY_VALUE", "max"},
		{"MID", "substr"},
		{"SHA", "sha1"},
		{"EXTRACT", "date_part"},
		{"POSITION", "locate"},
		{"ADDDATE", "date_shift"},
		{"DATE_ADD", "date_shift"},
		{"SUBDATE", "date_shift"},
		{"DATE_SUB", "date_shift"},
		{"CURTIME", "curtime"},
		{"CURRENT_TIME", "curtime"},
	};
	bool minus = is_call(x, "DATE_SUB") || is_call(x, "SUBDATE");
	const char *name = NULL;

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (is_call(x, names[i][0]))
			name = names[i][1];
	emit_slice(p->m, name ? slice_str(name) : x->text);
	emit_put(p->m, "(");
	for (const struct ast *a = x->first; a; a = a->next) {
		emit_put(p->m, a == x->first ? "" : ",");
		if (a->kind == AST_UNIT) {
			put_text_of(p, a);
		} else if (a->kind == AST_INTERVAL) {
			emit_put(p->m, minus ? "-(" : "(");
			if (!put(p, a->first))
				return false;
			emit_put(p->m, "),");
			put_text_of(p, a);
		} else if (!put(p, a)) {
			return false;
		}
	}
	emit_put(p->m, ")");
	return true;
}

static bool put_other_call(struct plain_text *p, const struct ast *x)
{
	struct typed t;
	bool ok = false;

	if (put_aggregate(p, x, &ok))
		return ok;
	if (!x->first && call_session(p->m, x, &t))
		ok = true;
	else if (p->m->function_limit == FUNCTION_LIMIT_RELEASED)
		return put_released(p, x);
	else
		ok = call_of_sqlite(p->m, x, &t);
	emit_term(p->m, ok ? t.term : NULL);
	return ok;
}

static bool put_cast(struct plain_text *p, const struct ast *x)
{
	struct my_type t;

	if (my_type_read(x->first->next, COLLATION_UTF8MB4_BIN, slice_str(""), p->m->memory, &t,
			 p->m->e))
		return false;
	if (t.base == MY_DECIMAL) {
		bool ok = fill(p, "round(%1,", x->first);
		emit_printf(p->m, "%u)", t.scale);
		return ok;
	}
	return fill(p,
		    my_type_whole(t)	? "CAST(%1 AS INTEGER)"
		    : my_type_number(t) ? "CAST(%1 AS REAL)"
		    : t.base == MY_DATE ? "date(%1)"
		    : t.base == MY_TIME ? "time(%1)"
		    : my_type_moment(t) ? "datetime(%1)"
		    : my_type_binary(t) ? "CAST(%1 AS BLOB)"
					: "CAST(%1 AS TEXT)",
		    x->first);
}

/* (SELECT …), also behind EXISTS and IN */
static bool put_query(struct plain_text *p, const char *before, const struct ast *query)
{
	size_t at = p->m->out->len;

	emit_put(p->m, before);
	emit_term(p->m, queries_resolve(p->m, query, NULL));
	emit_put(p->m, ")");
	return emit_ok(p->m) &&
	       (p->m->function_limit == FUNCTION_LIMIT_RELEASED ||
		define_is_portable(slice_of(p->m->out->data + at, p->m->out->len - at)));
}

static bool put_other(struct plain_text *p, const struct ast *x)
{
	const struct my_collation *c;
	uint64_t bits = 0;

	switch (x->kind) {
	case AST_SUBQUERY:
		return put_query(p, "(", x->first);
	case AST_EXISTS:
		return put_query(p, "EXISTS(", x->first);
	case AST_CAST:
		return !(x->flags & AST_F_ARRAY) && put_cast(p, x);
	case AST_MOMENT:
		emit_text(p->m, x->text);
		return true;
	case AST_ROW: {
		emit_put(p->m, "(");
		bool ok = put_list(p, x->first, ",");
		emit_put(p->m, ")");
		return ok;
	}
	case AST_COLLATE:
		c = collation_named(x->text);
		return fill(p, c && c->folds ? "%1 COLLATE NOCASE" : "%1 COLLATE BINARY", x->first);
	case AST_INSERTED:
		EMIT(p->m, "excluded.$n", x->first->text);
		return true;
	case AST_BITS:
		for (size_t i = 0; i < x->text.n; i++)
			bits = bits << 1 | (x->text.p[i] == '1');
		emit_printf(p->m, "%lld", (long long)bits);
		return true;
	case AST_PARAM:
	case AST_VARIABLE:
	case AST_SYSTEM:
	case AST_HEX:
	case AST_INTRODUCED:
	case AST_DEFAULT:
		emit_term(p->m, resolve_raw(p->m, x).term);
		return emit_ok(p->m);
	default:
		return false;
	}
}

/* --- columns and operators --- */

static bool put_column(struct plain_text *p, const struct ast *x)
{
	const struct ast *row = ast_find(x, AST_QUALIFIER);
	bool now = row && my_name_eq(row->text, slice_str("NEW")),
	     was = row && my_name_eq(row->text, slice_str("OLD"));

	if (p->m->row && (now || was)) {
		emit_put(p->m, now ? "NEW." : "OLD.");
	} else if (!p->t && p->m->function_limit) {
		emit_term(p->m, resolve_raw(p->m, x).term);
		return emit_ok(p->m);
	} else if (!p->t || my_table_column(p->t, x->text) == UINT32_MAX ||
		   my_type_keyed(p->t->columns[my_table_column(p->t, x->text)].type)) {
		return false;
	}
	emit_name(p->m, x->text);
	return true;
}

/* SQLite's LIKE ignores the case of letters, and knows no escapes without being told. */
static bool is_simple_pattern(const struct ast *x)
{
	if (x->kind != AST_TEXT || x->next)
		return false;
	for (size_t i = 0; i < x->text.n; i++)
		if (isalpha(x->text.p[i]) || x->text.p[i] >= 0x80 || x->text.p[i] == '\\')
			return false;
	return true;
}

struct operator
{
	uint16_t word;
	const char *pattern, *negated; /* of two operands */
};

static const struct operator operators[] = {
	{S_EQ, "(%1=%2)", NULL},
	{S_NULL_SAFE, "(%1 IS %2)", NULL},
	{S_NE, "(%1<>%2)", NULL},
	{S_LT, "(%1<%2)", NULL},
	{S_LE, "(%1<=%2)", NULL},
	{S_GT, "(%1>%2)", NULL},
	{S_GE, "(%1>=%2)", NULL},
	{S_PLUS, "(%1+%2)", NULL},
	{S_MINUS, "(%1-%2)", NULL},
	{S_STAR, "(%1*%2)", NULL},
	{S_SLASH, "(%1*1.0/%2)", NULL},
	{W_MOD, "(%1%%%2)", NULL},
	{W_IS, "(%1 IS %2)", "(%1 IS NOT %2)"},
	{W_BETWEEN, "(%1 BETWEEN %2 AND %3)", "(%1 NOT BETWEEN %2 AND %3)"},
	{W_DIV, "(%1/%2)", NULL},
	{W_REGEXP, "(%1 REGEXP %2)", "(%1 NOT REGEXP %2)"},
	{S_AND, "(%1&%2)", NULL},
	{S_OR, "(%1|%2)", NULL},
	{S_LEFT, "(%1<<%2)", NULL},
	{S_RIGHT, "(%1>>%2)", NULL},
	{S_ARROW, "(%1->%2)", NULL},
	{S_ARROW_TEXT, "(%1->>%2)", NULL},
	{W_LIKE, "(%1 LIKE %2)", "(%1 NOT LIKE %2)"},
};

/* x + INTERVAL 1 DAY */
static bool put_shifted(struct plain_text *p, const struct ast *x)
{
	const struct ast *by = x->first->next;

	if (p->m->function_limit != FUNCTION_LIMIT_RELEASED || !fill(p, "date_shift(%1,", x->first))
		return false;
	emit_put(p->m, x->word == S_MINUS ? "-(" : "(");
	bool ok = put(p, by->first);
	emit_put(p->m, "),");
	put_text_of(p, by);
	emit_put(p->m, ")");
	return ok;
}

static bool put_operator(struct plain_text *p, const struct ast *x)
{
	const struct ast *second = x->first->next;
	bool not = x->flags & AST_F_NOT;

	if (x->word == W_AND || x->word == W_OR || x->word == S_CONCAT) {
		emit_put(p->m, "(");
		bool ok = put_list(p, x->first,
				   x->word == W_AND  ? " AND "
				   : x->word == W_OR ? " OR "
						     : "||");
		emit_put(p->m, ")");
		return ok;
	}
	if (!second)
		return (x->word == W_NOT || x->word == S_MINUS || x->word == S_PLUS) &&
		       fill(p,
			    x->word == W_NOT	 ? "(NOT %1)"
			    : x->word == S_MINUS ? "(-%1)"
						 : "%1",
			    x->first);
	if (x->word == W_IN && second->kind == AST_LIST) {
		bool ok = put(p, x->first);
		emit_put(p->m, not ? " NOT IN (" : " IN (");
		ok = ok && put_list(p, second->first, ",");
		emit_put(p->m, ")");
		return ok;
	}
	if (x->word == W_IN && second->kind == AST_SUBQUERY && p->m->function_limit)
		return put(p, x->first) && put_query(p, not ? " NOT IN (" : " IN (", second->first);
	if ((x->word == S_PLUS || x->word == S_MINUS) && second->kind == AST_INTERVAL)
		return put_shifted(p, x);
	if (x->word == W_LIKE && p->m->function_limit && !second->next)
		return fill(p,
			    not ? "(%1 NOT LIKE (%2) ESCAPE '\\')" : "(%1 LIKE (%2) ESCAPE '\\')",
			    x->first);
	if ((x->word == W_LIKE && !is_simple_pattern(second)) ||
	    (x->word == W_REGEXP && p->m->function_limit != FUNCTION_LIMIT_RELEASED))
		return false;
	if (is_of_row(p) && (x->word == W_MOD || x->word == W_DIV))
		return fill(p, x->word == W_MOD ? REMAINDER : "CAST(%1/%2 AS INTEGER)", x->first);
	for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++)
		if (operators[i].word == x->word && (!not || operators[i].negated))
			return fill(p, not ? operators[i].negated : operators[i].pattern, x->first);
	return false;
}

static bool put_case(struct plain_text *p, const struct ast *x)
{
	emit_put(p->m, "CASE");
	for (const struct ast *part = x->first; part; part = part->next)
		if (!fill(p,
			  part->kind == AST_WHEN   ? " WHEN %1 THEN %2"
			  : part->kind == AST_ELSE ? " ELSE %1"
						   : " %1",
			  part->first))
			return false;
	emit_put(p->m, " END");
	return true;
}

static bool put(struct plain_text *p, const struct ast *x)
{
	switch (x->kind) {
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
		emit_slice(p->m, x->text);
		return true;
	case AST_TEXT:
		emit_text(p->m, x->text);
		return true;
	case AST_NULL:
	case AST_TRUE:
	case AST_FALSE:
		emit_put(p->m, x->kind == AST_NULL   ? "NULL"
			       : x->kind == AST_TRUE ? "TRUE"
						     : "FALSE");
		return true;
	case AST_COLUMN:
		return put_column(p, x);
	case AST_OP:
		return define_portable_compare(p->m, p->t, x) || put_operator(p, x);
	case AST_CASE:
		return put_case(p, x);
	case AST_CALL:
		return put_call(p, x);
	default:
		return p->m->function_limit && put_other(p, x);
	}
}

bool define_portable(struct emit *m, const struct my_table *t, const struct ast *x)
{
	struct plain_text p = {m, t};
	size_t at = m->out->len;
	bool ok = put(&p, x);

	if (!ok)
		buf_cut(m->out, at);
	return ok;
}

bool define_portable_shown(struct emit *m, const struct ast *x)
{
	struct plain_text p = {m, NULL};
	size_t at = m->out->len;
	bool ok = put_shown(&p, x);

	if (!ok)
		buf_cut(m->out, at);
	return ok;
}
