/* A table's columns in SQLite's SQL. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/number.h"
#include "common/mysql/schema/catalog_added.h"
#include "common/mysql/stored.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool is_integer(struct my_type t)
{
	return t.base >= MY_TINYINT && t.base <= MY_BIGINT;
}

uint32_t define_rowid(const struct my_table *t)
{
	const struct my_key *primary = t->keys_n && t->keys[0].kind == MY_PRIMARY ? t->keys : NULL;
	uint32_t numbered = my_table_numbered(t);

	if (numbered != UINT32_MAX)
		return is_integer(t->columns[numbered].type) ? numbered : UINT32_MAX;
	if (!primary || primary->parts_n != 1 || primary->parts[0].column == UINT32_MAX ||
	    !is_integer(t->columns[primary->parts[0].column].type) ||
	    (t->columns[primary->parts[0].column].type.base == MY_BIGINT &&
	     t->columns[primary->parts[0].column].type.is_unsigned))
		return UINT32_MAX;
	return primary->parts[0].column;
}

static void put_values(struct emit *m, const struct my_column *c)
{
	const char *between = "TEXT CHECK(";

	emit_put(m, between);
	emit_name(m, c->name);
	/* Allow '', which stands for an invalid value when sql_mode is not strict. */
	emit_put(m, " IN (''");
	for (uint32_t i = 0; i < c->type.values_n; i++)
		EMIT(m, ",$t", c->type.values[i]);
	emit_put(m, "))");
}

static void put_number(struct emit *m, struct my_type t)
{
	char name[24];
	size_t n = 0;

	for (const char *p = my_type_name(t); *p && n + 1 < sizeof name; p++)
		name[n++] = (char)toupper((unsigned char)*p);
	name[n] = 0;
	emit_put(m, name);
	if (my_type_keyed(t))
		emit_put(m, " TEXT"); /* else SQLite would make numbers of them */
	if (t.base == MY_DECIMAL ||
	    (t.base != MY_YEAR && !my_type_whole(t) && t.scale != MY_SCALE_NONE))
		emit_printf(m, "(%u,%u)", t.length, t.scale);
	else if (my_type_whole(t) && !t.is_unsigned && t.base != MY_YEAR &&
		 t.length != my_type(t.base).length)
		emit_printf(m, "(%u)", t.length);
	if (t.is_unsigned && my_type_whole(t))
		emit_put(m, " UNSIGNED");
}

static void put_type(struct emit *m, const struct my_column *c)
{
	static const char *const names[] = {
		[MY_DATE] = "DATE",
		[MY_TIME] = "TIME",
		[MY_DATETIME] = "DATETIME",
		[MY_TIMESTAMP] = "TIMESTAMP",
		[MY_CHAR] = "CHAR",
		[MY_VARCHAR] = "VARCHAR",
		[MY_TINYTEXT] = "TINYTEXT",
		[MY_TEXT] = "TEXT",
		[MY_MEDIUMTEXT] = "MEDIUMTEXT",
		[MY_LONGTEXT] = "LONGTEXT",
		[MY_SET] = "TEXT",
		[MY_JSON] = "JSON TEXT", /* else SQLite would turn some into numbers */
		[MY_BINARY] = "BLOB",
		[MY_VARBINARY] = "BLOB",
		[MY_TINYBLOB] = "TINYBLOB",
		[MY_BLOB] = "BLOB",
		[MY_MEDIUMBLOB] = "MEDIUMBLOB",
		[MY_LONGBLOB] = "LONGBLOB",
		[MY_GEOMETRY] = "BLOB",
	};
	struct my_type t = c->type;

	if (my_type_number(t)) {
		put_number(m, t);
	} else if (t.base == MY_ENUM) {
		put_values(m, c);
	} else {
		emit_put(m, t.base < sizeof names / sizeof names[0] && names[t.base] ? names[t.base]
										     : "TEXT");
		if (t.base == MY_CHAR || t.base == MY_VARCHAR)
			emit_printf(m, "(%u)", t.length);
		else if (my_type_moment(t) && t.scale)
			emit_printf(m, "(%u)", t.scale);
	}
}

#define NOW "strftime('%Y-%m-%d %H:%M:%f','now')"

const char *define_now(struct my_type t)
{
	static const char *const by_digits[] = {
		"CURRENT_TIMESTAMP", "(substr(" NOW ",1,21))", "(substr(" NOW ",1,22))",
		"(" NOW ")",	     "(" NOW "||'0')",	       "(" NOW "||'00')",
		"(" NOW "||'000')",
	};

	return by_digits[t.scale < 6 ? t.scale : 6];
}

bool define_is_now(const struct my_column *c)
{
	static const char now[] = "current_timestamp(";
	size_t n = sizeof now - 1;

	return c->flags & MY_DEFAULT_IS_SQL && c->value.n > n &&
	       strncasecmp((const char *)c->value.p, now, n) == 0 &&
	       memchr(c->value.p, ')', c->value.n) == c->value.p + c->value.n - 1;
}

void define_literal(struct emit *m, struct value v)
{
	char text[NUMBER_TEXT_MAX];

	switch (v.type) {
	case VALUE_NULL:
		emit_put(m, "NULL");
		break;
	case VALUE_INT:
		emit_printf(m, "%lld", (long long)v.i);
		break;
	case VALUE_REAL:
		emit_slice(m, slice_of(text, number_text(v.r, text)));
		break;
	case VALUE_TEXT:
		emit_text(m, v.s);
		break;
	case VALUE_BLOB:
		emit_blob(m, v.s);
		break;
	}
}

/* A plain default value as the column stores it. */
void define_default(struct emit *m, const struct my_column *c)
{
	struct stored_fault ignored;
	struct buf room;

	buf_init(&room, PLAN_SQL_BYTES_MAX);
	struct value v = value_text(c->value);
	define_literal(m, stored_value(&c->type, v, my_type_number(c->type), &room, &ignored));
	buf_done(&room);
}

static bool names_auto_increment(const struct my_table *t, const struct ast *x)
{
	uint32_t i = x->kind == AST_COLUMN ? my_table_column(t, x->text) : UINT32_MAX;

	if (i != UINT32_MAX && t->columns[i].flags & MY_AUTO_INCREMENT)
		return true;
	for (const struct ast *child = x->first; child; child = child->next)
		if (names_auto_increment(t, child))
			return true;
	return false;
}

/* Rejects a default that names the AUTO_INCREMENT column: it is evaluated before the id exists. */
static void check_late_default(struct emit *m, const struct my_table *t, const struct my_column *c)
{
	struct slice sql;
	const struct ast *x = define_parse_expression(m, c->value, &sql);

	if (x && names_auto_increment(t, x))
		emit_fail(m, 3768, "HY000",
			  "Default value expression of column '%.*s' cannot refer to an "
			  "auto-increment column.",
			  (int)c->name.n, (const char *)c->name.p);
}

/* Writes the default with the planner. false: it names columns, which SQLite's defaults cannot. */
static bool put_planned(struct emit *m, const struct my_table *t, const struct my_column *c)
{
	struct plan scratch;
	struct emit inner = rules_enter(m, &scratch);

	if (insert_is_late(m, c)) {
		check_late_default(m, t, c);
		return false;
	}
	emit_default(&inner, t, c);
	rules_leave(m, &inner);
	return true;
}

/* Writes DEFAULT, unless SQLite cannot express it; INSERT then takes it from MySQL's definition. */
static void put_default(struct emit *m, const struct my_table *t, const struct my_column *c)
{
	size_t at = m->out->len;

	if (!(c->flags & MY_HAS_DEFAULT) || (!c->value.p && c->flags & MY_NOT_NULL))
		return;
	emit_put(m, " DEFAULT ");
	if (define_is_now(c)) {
		emit_put(m, define_now(c->type));
	} else if (!c->value.p) {
		emit_put(m, "NULL");
	} else if (!(c->flags & MY_DEFAULT_IS_SQL)) {
		/* Text with a zero byte has no literal, and an expression needs parentheses. */
		bool casts = my_type_text(c->type) && memchr(c->value.p, 0, c->value.n);
		emit_put(m, casts ? "(" : "");
		define_default(m, c);
		emit_put(m, casts ? ")" : "");
	} else {
		emit_put(m, "(");
		if (t->legacy ? define_expression(m, NULL, c->value, false) : put_planned(m, t, c))
			emit_put(m, ")");
		else
			buf_cut(m->out, at);
	}
}

/* Converts the expression from `at` on to the column's type: SQLite would keep 1.5 in an INT. */
static void put_form(struct emit *m, size_t at, struct my_type t)
{
	char after[16];

	if (m->function_limit == FUNCTION_LIMIT_RELEASED || !emit_ok(m) || !buf_ok(m->out))
		return;
	if (t.base == MY_DATE) {
		emit_wrap(m, at, "substr(", ",1,10)");
	} else if (t.base == MY_DECIMAL && t.length <= 15) {
		snprintf(after, sizeof after, ",%u)", t.scale);
		emit_wrap(m, at, "round(", after);
	} else if (is_integer(t)) { /* round() would lose digits of a large one */
		struct slice x = emit_keep(m, slice_of(m->out->data + at, m->out->len - at));
		emit_wrap(m, at, "CASE typeof(", ") WHEN 'real' THEN round(");
		EMIT(m, "$s) ELSE $s END", x, x);
	}
}

static void put_generated(struct emit *m, const struct my_table *t, const struct my_column *c)
{
	emit_put(m, " GENERATED ALWAYS AS (");
	size_t at = m->out->len;
	if (!define_expression(m, t, c->generated, false))
		emit_unsupported(
			m, REASON_UNSUPPORTED_GENERATED,
			"'generated columns that use functions which SQLite lacks' (column '%.*s')",
			(int)c->name.n, (const char *)c->name.p);
	put_form(m, at, c->type);
	emit_put(m, c->flags & MY_STORED ? ") STORED" : ") VIRTUAL");
}

void define_refuse_added(struct emit *m, const struct my_column *c)
{
	emit_fail(m, 1235, "42000",
		  "This version of drover doesn't yet support 'this change of a column that was "
		  "added in SQLite's SQL'; give '%.*s' a MySQL definition with MODIFY first",
		  (int)c->name.n, (const char *)c->name.p);
}

static void put_as_in_sqlite(struct emit *m, const struct my_column *c)
{
	if (!catalog_added_is_plain(c))
		define_refuse_added(m, c);
	emit_slice(m, c->sqlite);
}

void define_column(struct emit *m, const struct my_table *t, const struct my_column *c)
{
	emit_name(m, c->name);
	if (c->sqlite.p) {
		put_as_in_sqlite(m, c);
		return;
	}
	emit_put(m, " ");
	put_type(m, c);
	emit_put(m, collate_declared(c->type));
	/* A generated value may be missing until a trigger has computed it. */
	if (c->flags & (MY_NOT_NULL | MY_IN_PRIMARY) && (t->legacy || !c->generated.p))
		emit_put(m, " NOT NULL");
	if (c->generated.p && t->legacy)
		put_generated(m, t, c);
	else
		put_default(m, t, c);
	if (c->check.n)
		define_check(m, t, c->name, c->check, " ");
}
