/* A table made anew by ALTER TABLE, and its rows in the new form. */
#include "agent/planner/ddl/alter.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/lossless.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/constant.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/query/select.h"
#include "common/mysql/moment.h"
#include "common/mysql/stored.h"
#include "common/sqlite/column.h"

#include <sodium.h>

/* The name that SQLite's row numbers have beside these columns; NULL: all are taken. */
static const char *rowid_name(const struct my_table *t)
{
	for (size_t i = 0; i < ROWID_NAMES_N; i++)
		if (my_table_column(t, slice_str(rowid_names[i])) == UINT32_MAX)
			return rowid_names[i];
	return NULL;
}

/* All rows get the same time, on every node. */
static void put_now(struct emit *m, struct my_type t)
{
	struct moment now = moment_of_us(
		(int64_t)clock_of_definition_us(m) +
		moment_days(&(struct moment){.year = 1970, .month = 1, .day = 1}) * MOMENT_DAY_US);
	char text[MOMENT_TEXT_MAX];

	now.digits = t.scale;
	struct typed v = {.term = term_text(m, slice_of(text, moment_text(&now, text))),
			  .utc = t.base != MY_TIMESTAMP && clock_has_zone(m)};
	emit_term(m, clock_local(m, v).term);
}

static bool is_uuid(const struct ast *x)
{
	return x->kind == AST_CALL && !x->first && my_name_eq(x->text, slice_str("UUID"));
}

/* Writes a UUID made from a random seed and the rowid: it differs by row, but not by node. */
static void put_uuid(struct emit *m, const char *rowid)
{
	static const char *const parts[] = {"1,8)||'-'||", "9,4)||'-4'||", "13,3)||'-a'||",
					    "16,3)||'-'||", "19,12)"};
	uint8_t seed[16];
	char text[2 * sizeof seed + 1];

	randombytes_buf(seed, sizeof seed);
	sodium_bin2hex(text, sizeof text, seed, sizeof seed);
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
		emit_printf(m, "substr(my_md5('%s'||%s),%s", text, rowid ? rowid : "''", parts[i]);
}

/* A default value that is an expression. */
static void put_calculated(struct emit *m, const struct my_table *t, const struct my_column *c,
			   const char *rowid)
{
	struct slice sql;
	const struct ast *x = define_parse_expression(m, c->value, &sql);

	if (x && is_uuid(x))
		put_uuid(m, rowid);
	else if (x && function_is_random(x))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'new columns with random "
			  "values' (column '%.*s')",
			  (int)c->name.n, (const char *)c->name.p);
	else
		emit_default(m, t, c);
}

/* The rows in the order in which MySQL copies them. */
static void put_order(struct emit *m, const struct my_table *t, const char *rowid)
{
	const struct my_key *primary = my_table_clustered(t);

	emit_put(m, " ORDER BY ");
	for (uint32_t i = 0; primary && i < primary->parts_n; i++) {
		const struct my_column *c = &t->columns[primary->parts[i].column];
		emit_name(m, c->name);
		emit_put(m, my_type_text(c->type) ? collate_order((struct typed){.type = c->type})
						  : "");
		emit_put(m, ",");
	}
	emit_put(m, rowid);
}

/* What the old rows have in a new column. */
static void put_new(struct emit *m, const struct alteration *a, const struct my_column *c,
		    const char *rowid)
{
	const struct my_table *t = &a->now;
	struct buf room;

	if (c->flags & MY_AUTO_INCREMENT) {
		uint64_t before = t->auto_increment ? t->auto_increment - 1 : 0;
		emit_printf(m, "%llu+row_number() OVER (", (unsigned long long)before);
		put_order(m, a->was, rowid ? rowid : "1");
		emit_put(m, ")");
	} else if (c->flags & MY_HAS_DEFAULT && c->value.p) {
		if (define_is_now(c))
			put_now(m, c->type);
		else if (c->flags & MY_DEFAULT_IS_SQL)
			put_calculated(m, t, c, rowid);
		else if (constant_is_misread_default(c))
			emit_default(m, t, c);
		else
			define_default(m, c);
	} else if (c->flags & MY_NOT_NULL && my_type_moment(c->type) && !m->lax) {
		struct typed zero = {.term = term_number(m, 0), .utc = true, .not_null = true};
		m->by_row = true; /* sql_mode may forbid the zero date */
		emit_term(m, stored_convert(m, zero, t, c, 0));
		m->by_row = false;
	} else if (c->flags & MY_NOT_NULL) {
		buf_init(&room, PLAN_SQL_BYTES_MAX);
		define_literal(m, stored_nothing(&c->type, &room));
		buf_done(&room);
	} else {
		emit_put(m, "NULL");
	}
}

/* Whether a column that becomes NOT NULL needs its NULLs handled explicitly. SQLite would reject
 * them where MySQL stores 0, and would generate a rowid for them in an integer primary key. */
static bool fills(const struct emit *m, const struct alteration *a, uint32_t i)
{
	const struct my_column *was = &a->was->columns[a->from[i]], *now = &a->now.columns[i];

	return now->flags & ~was->flags & MY_NOT_NULL && !(now->flags & MY_AUTO_INCREMENT) &&
	       (m->lax || define_rowid(&a->now) == i);
}

static bool is_large_object(struct my_type t)
{
	return (t.base >= MY_TINYTEXT && t.base <= MY_LONGTEXT) ||
	       (t.base >= MY_TINYBLOB && t.base <= MY_LONGBLOB);
}

static void put_old(struct emit *m, const struct alteration *a, uint32_t i)
{
	const struct my_column *was = &a->was->columns[a->from[i]], *now = &a->now.columns[i];
	struct ast nothing = {.kind = AST_INTEGER, .text = slice_str("0"), .height = 1};
	struct ast column = {.kind = AST_COLUMN, .text = was->name, .height = 1};
	struct ast sum = {.kind = AST_OP, .word = S_PLUS, .first = &column, .height = 2};
	bool shows =
		my_type_text(now->type) || (my_type_binary(now->type) && now->type.base != MY_BIT);
	bool choice = was->type.base == MY_ENUM || was->type.base == MY_SET;
	/* Use the numeric value for ENUM or SET to a number, and for BIT to a short string. */
	bool places = was->type.base == MY_BIT ? shows && !is_large_object(now->type)
					       : choice && my_type_number(now->type);
	/* A NULL becomes the current time there, which must be the same on all nodes. */
	bool stamps = now->type.base == MY_TIMESTAMP && now->flags & MY_NOT_NULL &&
		      (m->lax || !m->c->session->variables->defaults.mysql);
	struct my_column to = *now;
	size_t at = m->out->len;

	column.next = places ? &nothing : NULL;
	if (stamps)
		to.flags &= ~(uint32_t)MY_NOT_NULL;

	if (!(was->flags & MY_FREE) && !fills(m, a, i) && alter_keeps_value(was->type, now->type)) {
		emit_name(m, was->name);
	} else if (my_type_text(was->type) && !choice && now->type.base == MY_BIT) {
		struct my_column number = {.name = now->name, .type = my_type(MY_BIGINT)};
		struct typed digits = typed_with(typed_of(MY_BIGINT),
						 stored_resolve(m, &column, &a->now, &number, 0));
		emit_term(m, stored_convert(m, digits, &a->now, now, 0));
	} else if (shows) {
		struct typed shown = resolve_shown(m, places ? &sum : &column);
		if (my_type_binary(now->type) != my_type_binary(shown.type) &&
		    shown.type.base >= MY_CHAR)
			shown = convert_for_column(m, shown, &now->type);
		/* As a string, so that an ENUM does not take the number for a position. */
		if (my_type_number(shown.type))
			shown.term = TERM(m, "my_as_char(%)", shown);
		emit_term(m, stored_convert(m, shown, &a->now, now, 0));
	} else {
		emit_stored(m, places ? &sum : &column, &a->now, &to, 0);
	}
	if (stamps) {
		emit_wrap(m, at, "ifnull(", ",");
		put_now(m, now->type);
		emit_put(m, ")");
	}
	if (now->flags & ~was->flags & MY_AUTO_INCREMENT &&
	    !emit_has_mode(m, MODE_NO_AUTO_VALUE_ON_ZERO))
		emit_wrap(m, at, "nullif(", ",0)");
}

static void put_adopted(struct emit *m, const struct alteration *a, uint32_t i)
{
	size_t at = m->out->len;
	bool lax = m->lax;

	m->lax = false;
	put_old(m, a, i);
	m->lax = lax;
	lossless_check(m, at, term_name(m, a->was->columns[a->from[i]].name), &a->now.columns[i],
		       "choose a type with MODIFY in the same statement");
}

static void put_value(struct emit *m, const struct alteration *a, uint32_t i, const char *rowid)
{
	if (a->from[i] == UINT32_MAX)
		put_new(m, a, &a->now.columns[i], rowid);
	else if (a->now.columns[i].flags & MY_ADOPTED)
		put_adopted(m, a, i);
	else
		put_old(m, a, i);
}

void alter_put_value(struct emit *m, const struct alteration *a, uint32_t column,
		     const struct scope *scope)
{
	const struct scope *before = m->scope;

	m->scope = scope;
	put_value(m, a, column, NULL);
	m->scope = before;
}

bool alter_numbers_rows(struct emit *m, const struct my_column *added)
{
	struct slice sql;
	const struct ast *x = added->flags & MY_DEFAULT_IS_SQL
				      ? define_parse_expression(m, added->value, &sql)
				      : NULL;

	return added->flags & MY_AUTO_INCREMENT || (x && is_uuid(x));
}

/* Writes the new rowid: the old one, or the row's position by ORDER BY or a WITHOUT ROWID key. */
static void put_rowid(struct emit *m, const struct alteration *a, struct scope *old,
		      const char *name)
{
	const struct my_key *key = a->was->keys;

	if (a->sorted && !a->old->keyed) {
		emit_term(m,
			  TERM(m, "row_number() OVER (%,%)", sort_change(m, old, a->sorted), name));
		return;
	}
	if (!a->old->keyed) {
		emit_put(m, name);
		return;
	}
	emit_put(m, "row_number() OVER (ORDER BY ");
	for (uint32_t i = 0; i < key->parts_n; i++) {
		emit_put(m, i ? "," : "");
		emit_name(m, a->was->columns[key->parts[i].column].name);
	}
	emit_put(m, ")");
}

static bool is_copied(const struct alteration *a, const struct my_column *c)
{
	return !insert_is_generated(c) || alter_keeps_generated(a);
}

/* The default of a new column can name others, and then means their new names and values. */
static void compute_row(struct emit *m, const struct alteration *a, const char *rowid,
			struct changed *row)
{
	const struct scope *old = m->scope, now = {.tables = &row->scope};

	for (int late = 0; late < 2; late++) {
		m->scope = late ? &now : old;
		for (uint32_t i = 0; i < a->now.columns_n && emit_ok(m); i++) {
			const struct my_column *c = &a->now.columns[i];
			bool added = a->from[i] == UINT32_MAX;
			size_t at = m->out->len;
			if (!is_copied(a, c) || late != (added && insert_is_late(m, c)))
				continue;
			put_value(m, a, i, rowid);
			changed_take(m, row, i, at);
		}
	}
	m->scope = old;
}

/* Does each row keep its rowid? A conversion that is not strict may change a number. */
static bool keeps_rowids(const struct emit *m, const struct alteration *a)
{
	uint32_t i = define_rowid(&a->now);

	if (a->sorted || a->old->keyed || !rowid_name(a->was))
		return false;
	if (i == UINT32_MAX)
		return rowid_name(&a->now);
	if (a->from[i] == UINT32_MAX || a->from[i] != define_rowid(a->was) || !a->old->ours)
		return false;
	const struct my_column *was = &a->was->columns[a->from[i]], *now = &a->now.columns[i];
	return !(now->flags & ~was->flags & MY_AUTO_INCREMENT) &&
	       (!m->lax || alter_keeps_value(was->type, now->type));
}

static void copy(struct emit *m, const struct alteration *a, struct scope *old, struct slice to)
{
	const char *theirs = define_rowid(&a->now) == UINT32_MAX ? rowid_name(&a->now) : NULL,
		   *ours = rowid_name(a->was);
	const char *between = "(";
	struct changed row;

	if (!changed_init(m, &row, &a->now, a->now.name))
		return;
	compute_row(m, a, ours, &row);
	m->next.traits = keeps_rowids(m, a) && !temporary_is(to) ? TRAIT_BY_ROW : 0;
	EMIT(m, "INSERT INTO $n", to);
	if (theirs && ours) {
		emit_printf(m, "(%s", theirs);
		between = ",";
	}
	for (uint32_t i = 0; i < a->now.columns_n; i++) {
		if (!row.values[i].p)
			continue;
		emit_put(m, between);
		emit_name(m, a->now.columns[i].name);
		between = ",";
	}
	emit_put(m, ") SELECT ");
	between = "";
	if (theirs && ours) {
		put_rowid(m, a, old, ours);
		between = ",";
	}
	for (uint32_t i = 0; i < a->now.columns_n; i++) {
		if (!row.values[i].p)
			continue;
		emit_put(m, between);
		emit_slice(m, slice_of(row.values[i].p + 1, row.values[i].n - 2));
		between = ",";
	}
	EMIT(m, " FROM $n", a->was->name);
	if (ours && !a->old->keyed)
		emit_printf(m, " ORDER BY %s", ours);
	emit_end_statement(m);
}

/* The new table goes on numbering where the old one was. */
static void keep_numbers(struct emit *m, const struct alteration *a, struct slice to)
{
	if (my_table_numbered(a->was) == UINT32_MAX || my_table_numbered(&a->now) == UINT32_MAX)
		return;
	EMIT(m, "DELETE FROM sqlite_sequence WHERE name = $t", to);
	emit_end_statement(m);
	EMIT(m, "UPDATE sqlite_sequence SET name = $t WHERE name = $t", to, a->was->name);
	emit_end_statement(m);
}

void alter_rows(struct emit *m, const struct alteration *a)
{
	struct slice to = define_joined(m, a->was->name, slice_str("new"), "");
	const struct scope *before = m->scope;
	struct scope old = {.tables = scope_of_table(m, a->old, (struct slice){0})};

	EMIT(m, "CREATE TABLE $n", to);
	define_columns(m, &a->now);
	emit_end_statement(m);
	if (my_table_numbered(a->was) == UINT32_MAX)
		define_first_number(m, &a->now, to);
	m->scope = &old;
	copy(m, a, &old, to);
	m->scope = before;
	keep_numbers(m, a, to);
	EMIT(m, "DROP TABLE $n", a->was->name);
	emit_end_statement(m);
	EMIT(m, "ALTER TABLE $n RENAME TO $n", to, a->was->name);
	emit_end_statement(m);
}

/* Writes an old row's value for a key part: converted, cut to the prefix, and collated. */
static void put_key_part(struct emit *m, const struct alteration *a, const struct my_part *part)
{
	const struct my_column *c = &a->now.columns[part->column];
	size_t at = m->out->len;

	put_old(m, a, part->column);
	if (part->length) {
		emit_insert(m, at, "substr(");
		emit_printf(m, ",1,%u)", part->length);
	}
	emit_wrap(m, at, "(", ") COLLATE BINARY");
	if (my_type_text(c->type))
		emit_put(m, collate_order((struct typed){.type = c->type}));
}

/* Has it only columns that the old rows have? */
static bool is_of_old(const struct alteration *a, const struct my_key *key)
{
	for (uint32_t i = 0; i < key->parts_n; i++)
		if (key->parts[i].column == UINT32_MAX ||
		    a->from[key->parts[i].column] == UINT32_MAX)
			return false;
	return true;
}

static void put_key_parts(struct emit *m, const struct alteration *a, const struct my_key *key,
			  const char *between)
{
	for (uint32_t i = 0; i < key->parts_n; i++) {
		emit_put(m, i ? between : "");
		put_key_part(m, a, &key->parts[i]);
	}
}

/* Excludes rows with a NULL in the key, which are never duplicates. */
static void put_without_nulls(struct emit *m, const struct alteration *a, const struct my_key *key)
{
	emit_put(m, " WHERE ");
	put_key_parts(m, a, key, " IS NOT NULL AND ");
	emit_put(m, " IS NOT NULL");
}

void alter_name_duplicate(struct emit *m, const struct alteration *a, const struct my_key *key)
{
	const struct scope *before = m->scope;
	struct scope old = {.tables = scope_of_table(m, a->old, (struct slice){0})};
	size_t begin = m->out->len;

	if (!is_of_old(a, key))
		return;
	m->scope = &old;
	for (uint32_t i = 0; i < key->parts_n; i++) {
		emit_put(m, i ? "," : "");
		size_t at = m->out->len;
		put_key_part(m, a, &key->parts[i]);
		define_show(m, at, &a->now.columns[key->parts[i].column]);
	}
	define_duplicates(m, begin, key, a->was->name);
	put_without_nulls(m, a, key);
	emit_put(m, " GROUP BY ");
	put_key_parts(m, a, key, ",");
	emit_put(m, " HAVING count(*)>1)");
	emit_end_statement(m);
	m->scope = before;
}

void alter_drop_duplicates(struct emit *m, const struct alteration *a, const struct my_key *key)
{
	const char *rowid = a->old->keyed ? NULL : rowid_name(a->was);
	const struct scope *before = m->scope;
	struct scope old = {.tables = scope_of_table(m, a->old, (struct slice){0})};

	if (!rowid || !is_of_old(a, key))
		return;
	/* cppcheck-suppress autoVariables ; it is put back below */
	m->scope = &old;
	EMIT(m, "DELETE FROM $n", a->was->name);
	emit_printf(m, " WHERE %s IN (SELECT r FROM (SELECT %s AS r,row_number() OVER (", rowid,
		    rowid);
	emit_put(m, "PARTITION BY ");
	put_key_parts(m, a, key, ",");
	put_order(m, a->was, rowid);
	EMIT(m, ") AS n FROM $n", a->was->name);
	put_without_nulls(m, a, key);
	emit_put(m, ") WHERE n>1)");
	emit_end_statement(m);
	m->scope = before;
}
