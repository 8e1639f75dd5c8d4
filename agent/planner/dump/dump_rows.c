#include "agent/planner/dump/dump_rows.h"

#include "agent/planner/ddl/define.h"
#include "common/dump_value.h"
#include "common/mysql/number.h"
#include "common/proto/privileges.h"

#include <math.h>
#include <string.h>

#define SAMPLE_ROWS 4096
#define GROUP_COLUMNS 100 /* SQLite limits the height of an expression */
#define QUERY_BEGINS "SELECT /*!40001 SQL_NO_CACHE */ "

/* Are its values stored as SQLite's rules have them, and loaded from a dump? */
static bool has_classes(const struct my_column *c)
{
	return (c->flags & MY_FREE || c->sqlite.p) && !(c->flags & (MY_STORED | MY_VIRTUAL));
}

static bool any_has_classes(const struct my_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (has_classes(&t->columns[i]))
			return true;
	return false;
}

static const struct term *classes_of(struct emit *m, const struct my_table *t,
				     const struct my_column *c)
{
	bool numeric = my_type_number(c->type) || my_type_moment(c->type);
	const struct term *sample =
		TERM(m,
		     "SELECT CASE typeof(%) WHEN 'null' THEN NULL WHEN 'text' THEN % WHEN 'blob' "
		     "THEN % ELSE % END k FROM % NOT INDEXED LIMIT %",
		     term_name(m, c->name), DUMP_TEXT, DUMP_BLOBS, DUMP_NUMBERS,
		     term_name(m, t->name), SAMPLE_ROWS);

	return TERM(m, "(SELECT ifnull(sum(DISTINCT k),%)|% FROM (%))",
		    my_type_binary(c->type) ? DUMP_BLOBS : DUMP_TEXT, numeric ? DUMP_NUMBERS : 0,
		    sample);
}

const struct term *dump_rows_classes(struct emit *m, const struct catalog_table *t)
{
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
	struct term *all = term_list(m, "||"), *group = NULL;

	if (t->is_virtual || !any_has_classes(&t->table) ||
	    !(plan_privileges(m->c->session, database, t->table.name) & PRIVILEGE_SELECT))
		return term_word(m, "''");
	for (uint32_t i = 0; i < t->table.columns_n; i++) {
		const struct my_column *c = &t->table.columns[i];
		if (i % GROUP_COLUMNS == 0) {
			group = term_list(m, "||");
			term_add(m, all, TERM(m, "(%)", group));
		}
		term_add(m, group,
			 has_classes(c) ? classes_of(m, &t->table, c) : term_number(m, 0));
	}
	return TERM(m, "iif(EXISTS(SELECT 1 FROM %),%,'')", term_name(m, t->table.name), all);
}

/* --- writing a dump --- */

bool dump_rows_is_query(const struct emit *m, const struct ast *select)
{
	return select == m->statement && !emit_is_legacy(m) &&
	       slice_begins(slice_of(m->sql.p + select->at, select->n), QUERY_BEGINS);
}

static bool is_virtual(struct emit *m, const struct my_table *t)
{
	const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
	const struct catalog *c = m->c->catalog(m->c->ctx, database);
	const struct catalog_table *found = c ? catalog_table(c, t->name) : NULL;

	return found && found->is_virtual;
}

struct typed dump_rows_checked(struct emit *m, struct typed item)
{
	const struct my_column *c = typed_is_kept(item) ? item.column->column : NULL;
	const struct my_table *t = c ? item.column->table : NULL;

	if (!t || !has_classes(c) || c->flags & MY_FIRST_RELEASE || m->d->attached_n)
		return item;
	if (is_virtual(m, t))
		emit_fail(m, 1235, "42000",
			  "'%.*s' is a virtual table, which a dump cannot restore; leave it out "
			  "with --ignore-table, or use drover backup",
			  (int)t->name.n, (const char *)t->name.p);
	return VALUE(m, item, "my_dumped(%,%,%)", item, classes_of(m, t, c), term_text(m, c->name));
}

/* --- loading one --- */

/* A dump without table definitions has no storage class digits, so they are derived from the
 * declared types. Such a dump is recognized by the settings that it makes at its start. */
static struct slice declared_classes(struct emit *m, const struct my_table *t)
{
	if (!emit_has_mode(m, MODE_NO_AUTO_VALUE_ON_ZERO) ||
	    m->c->session->variables->foreign_key_checks)
		return slice_str("");
	uint8_t *digits = emit_memory(m, t->columns_n);
	for (uint32_t i = 0; digits && i < t->columns_n; i++) {
		const struct my_column *c = &t->columns[i];
		digits[i] = '0';
		if (my_column_is_loose(c) && my_type_binary(c->type))
			digits[i] += DUMP_BLOBS;
		else if (my_column_is_loose(c) && my_type_number(c->type))
			digits[i] += DUMP_NUMBERS | DUMP_TEXT | DUMP_BLOBS;
	}
	return slice_of(digits, digits ? t->columns_n : 0);
}

struct slice dump_rows_loading(struct emit *m, const struct my_table *t)
{
	uint32_t n = t->columns_n;
	struct value v;

	if (m->stored || m->locals || m->function_limit || !any_has_classes(t))
		return slice_str("");
	if (variables_get(m->c->session->variables, slice_str(DUMP_ROWS_VARIABLE), &v) &&
	    v.type == VALUE_TEXT && v.s.n > n && v.s.p[n] == ' ' &&
	    my_name_eq(slice_of(v.s.p + n + 1, v.s.n - n - 1), t->name))
		return slice_of(v.s.p, n);
	return declared_classes(m, t);
}

static struct slice hex_bytes(struct emit *m, struct slice digits)
{
	uint8_t *bytes = emit_memory(m, digits.n / 2 + 1);
	bool negative;

	for (size_t i = 0; bytes && i < digits.n / 2; i++)
		bytes[i] = (uint8_t)number_from_base(slice_of(digits.p + 2 * i, 2), 16, &negative);
	return slice_of(bytes, bytes ? digits.n / 2 : 0);
}

static bool is_number(const struct ast *x)
{
	if (x->kind == AST_OP && x->word == S_MINUS && !x->first->next)
		x = x->first;
	return x->kind == AST_INTEGER || x->kind == AST_DECIMAL || x->kind == AST_FLOAT;
}

/* SQLite does not always read the shortest digits of a real as that real. With 18 digits its error
 * is too small to matter, except near the ends of the range. */
static void put_real(struct emit *m, double v)
{
	if (isinf(v))
		emit_put(m, v < 0 ? "-9e999" : "9e999");
	else if (v == 0 || (fabs(v) > 1e-280 && fabs(v) < 1e280))
		emit_printf(m, "%.17e", v);
	else
		emit_printf(m, "my_double('%.17e')", v);
}

bool dump_rows_put(struct emit *m, const struct ast *x, const struct my_column *c, uint8_t digit)
{
	unsigned classes = (unsigned)(digit - '0');
	struct value v;

	if (!classes || !has_classes(c))
		return false;
	if (x->kind == AST_INTRODUCED && my_name_eq(x->text, slice_str("binary")))
		x = x->first;
	if (x->kind == AST_TEXT)
		v = dump_value_restore(x->text, classes);
	else if (x->kind == AST_HEX && x->text.n % 2 == 0 &&
		 (classes & DUMP_BLOBS || my_type_binary(c->type)))
		v = dump_value_restore(hex_bytes(m, x->text), classes);
	else if (!is_number(x) ||
		 (v = dump_value_restore(slice_of(m->sql.p + x->at, x->n), DUMP_NUMBERS)).type ==
			 VALUE_TEXT)
		return false;
	if (v.type == VALUE_REAL)
		put_real(m, v.r);
	else if (v.type == VALUE_TEXT && value_bytes(v.s).type == VALUE_BLOB)
		emit_term(m, TERM(m, "CAST(% AS TEXT)", term_blob(m, v.s)));
	else
		define_literal(m, v);
	return true;
}

bool dump_rows_omits_generated(const struct emit *m, const struct my_table *t)
{
	uint32_t generated = 0, given = 0;

	if (!m->c->session->variables->defaults.compat ||
	    !slice_begins(
		    m->sql,
		    "select column_name, extra, generation_expression, data_type from "
		    "information_schema.columns where table_schema=database() and table_name="))
		return false;
	for (uint32_t i = 0; i < t->columns_n; i++) {
		generated += t->columns[i].generated.p && !my_column_is_hidden(&t->columns[i]);
		given += !t->columns[i].generated.p;
	}
	return generated && given;
}
