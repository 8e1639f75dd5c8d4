/* The rows of TABLES, PARTITIONS and COLUMNS. */
#include "agent/planner/ddl/view.h"
#include "agent/planner/show/schema.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define TEXT_MAX (16u << 20)

/* An estimate that costs two look-ups: rows are numbered from the first one on. */
static void put_count(struct schema_rows *r, const struct catalog_table *t)
{
	struct emit *m = r->m;

	if (!t->ours || !schema_runs_there(r)) {
		emit_put(m, "0");
		return;
	}
	EMIT(m, "coalesce((SELECT max(_rowid_) FROM $n)-(SELECT min(_rowid_) FROM $n)+1,0)",
	     t->table.name, t->table.name);
	m->d->names_tables = true;
}

void schema_count_rows(struct schema_rows *r, const struct catalog_table *t)
{
	if (schema_next(r))
		put_count(r, t);
}

static void put_auto_increment(struct schema_rows *r, const struct catalog_table *t)
{
	uint32_t column = t->ours ? my_table_numbered(&t->table) : UINT32_MAX;
	uint64_t first = t->table.auto_increment ? t->table.auto_increment : 1;

	if (column == UINT32_MAX || !(t->table.columns[column].flags & MY_AUTO_INCREMENT)) {
		schema_skip(r, 1);
	} else if (schema_next(r)) {
		if (!schema_runs_there(r)) {
			emit_printf(r->m, "%llu", (unsigned long long)first);
			return;
		}
		EMIT(r->m, "max(coalesce((SELECT seq+1 FROM sqlite_sequence WHERE name=$t",
		     t->table.name);
		emit_printf(r->m, "),1),%llu)", (unsigned long long)first);
		r->m->d->names_tables = true;
	}
}

/* As the definition has it; it does not affect the storage. */
static const char *row_format(const struct schema_rows *r, const struct my_table *t)
{
	static const char *const formats[][2] = {{"ROW_FORMAT=COMPACT", "Compact"},
						 {"ROW_FORMAT=COMPRESSED", "Compressed"},
						 {"ROW_FORMAT=FIXED", "Fixed"},
						 {"ROW_FORMAT=REDUNDANT", "Redundant"}};

	for (size_t i = 0; schema_is_compat(r->m) && i < sizeof formats / sizeof formats[0]; i++)
		if (t->options.n && slice_has(t->options, formats[i][0]))
			return formats[i][1];
	return "Dynamic";
}

/* MySQL has their names in lower case. */
static void put_options(struct schema_rows *r, const struct my_table *t)
{
	char text[512];
	bool in_name = true;

	slice_copy(t->options, text, sizeof text);
	for (char *c = text; *c && schema_is_compat(r->m); c++) {
		in_name = *c == ' ' || (in_name && *c != '=');
		if (in_name)
			*c = (char)tolower(*c);
	}
	schema_word(r, text);
}

void schema_innodb_tables(struct schema_rows *r, const struct catalog_table *t)
{
	char name[512];

	if (t->table.is_view || (t->table.engine.n && !slice_is(t->table.engine, "InnoDB")))
		return;
	snprintf(name, sizeof name, "%.*s/%.*s", (int)r->database.n, r->database.p,
		 (int)t->table.name.n, t->table.name.p);
	schema_row(r);
	schema_skip(r, 1);
	schema_word(r, name);
	schema_skip(r, 1);
	schema_number(r, t->table.columns_n + 3); /* clients subtract InnoDB's hidden ones */
	schema_skip(r, 1);
	schema_word(r, row_format(r, &t->table));
	schema_number(r, 0);
}

void schema_tables(struct schema_rows *r, const struct catalog_table *t)
{
	const struct my_collation *collation =
		collation_of(t->ours ? t->table.collation : COLLATION_UTF8MB4_BIN);
	bool view = t->table.is_view;

	schema_row(r);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, t->table.name);
	schema_word(r, view ? "VIEW" : "BASE TABLE");
	if (view) {
		schema_skip(r, 16);
		schema_word(r, "VIEW");
		return;
	}
	schema_text(r, t->table.engine.n ? t->table.engine : slice_str("InnoDB"));
	schema_number(r, 10);
	schema_word(r, row_format(r, &t->table));
	schema_sizes(r, t);
	put_auto_increment(r, t);
	schema_skip(r, 3); /* times */
	schema_word(r, collation ? collation->name : NULL);
	schema_skip(r, 1);
	put_options(r, &t->table);
	schema_text(r, t->table.comment.n ? t->table.comment : slice_str(""));
	schema_number(r, 0);
	schema_word(r, "N");
}

void schema_partitions(struct schema_rows *r, const struct catalog_table *t)
{
	if (t->table.is_view)
		return;
	schema_row(r);
	schema_word(r, "def");
	schema_text(r, r->database);
	schema_text(r, t->table.name);
	schema_skip(r, 9);
	schema_sizes(r, t);
	schema_skip(r, 4);
	schema_word(r, "");
	schema_word(r, "");
}

/* --- columns --- */

/* MariaDB's clients expect an expression, MySQL's the value itself. Which of the two a server is,
 * they read from its version. */
static bool wants_expressions(const struct schema_rows *r)
{
	struct value version;

	return !r->shows &&
	       variables_get(r->m->c->session->variables, slice_str("@@version"), &version) &&
	       memmem(version.s.p, version.s.n, "MariaDB", 7);
}

static void put_default(struct schema_rows *r, const struct my_column *c)
{
	bool sql = wants_expressions(r);
	struct buf text;

	if (!(c->flags & MY_HAS_DEFAULT) || !c->value.p) {
		schema_word(r, sql && !(c->flags & MY_NOT_NULL) ? "NULL" : NULL);
	} else if (!sql && !(c->flags & MY_DEFAULT_IS_SQL) && !my_type_number(c->type) &&
		   !my_default_is_hex(c)) {
		schema_text(r, c->value);
	} else {
		buf_init(&text, TEXT_MAX);
		my_default_print(c, &text);
		schema_text(r, buf_slice(&text));
		buf_done(&text);
	}
}

/* In characters and in bytes. */
static void put_lengths(struct schema_rows *r, struct my_type t)
{
	const struct my_collation *c = collation_of(t.collation);
	bool large = t.base >= MY_TINYTEXT && t.base <= MY_LONGTEXT;
	uint64_t n = t.length;

	if ((!my_type_text(t) && !my_type_binary(t)) || t.base == MY_JSON) {
		schema_skip(r, 2);
		return;
	}
	if (t.base == MY_ENUM || t.base == MY_SET)
		n = emit_values_length(t);
	schema_number(r, n);
	schema_number(r, large || !my_type_text(t) || !c ? n : n * c->bytes_max);
}

static void put_precision(struct schema_rows *r, struct my_type t)
{
	static const uint8_t digits[] = {[MY_TINYINT] = 3,
					 [MY_SMALLINT] = 5,
					 [MY_MEDIUMINT] = 7,
					 [MY_INT] = 10,
					 [MY_BIGINT] = 19};
	bool whole = t.base >= MY_TINYINT && t.base <= MY_BIGINT;

	if (whole)
		schema_number(r, digits[t.base] + (t.base == MY_BIGINT && t.is_unsigned));
	else if (t.base == MY_FLOAT || t.base == MY_DOUBLE)
		schema_number(r, t.scale != MY_SCALE_NONE ? t.length
				 : t.base == MY_FLOAT	  ? 12
							  : 22);
	else if (t.base == MY_DECIMAL || t.base == MY_BIT)
		schema_number(r, t.length);
	else
		schema_skip(r, 1);
	if (whole)
		schema_number(r, 0);
	else if (my_type_number(t) && t.base >= MY_DECIMAL && t.scale != MY_SCALE_NONE)
		schema_number(r, t.scale);
	else
		schema_skip(r, 1);
	if (my_type_moment(t) && t.base != MY_DATE)
		schema_number(r, t.scale);
	else
		schema_skip(r, 1);
}

static void put_type(struct schema_rows *r, struct my_type t)
{
	/* JSON is no text here, as in MySQL: clients compare these with the table's own. */
	const struct my_collation *c =
		my_type_text(t) && t.base != MY_JSON ? collation_of(t.collation) : NULL;
	struct buf text;

	schema_word(r, c ? c->charset : NULL);
	schema_word(r, c ? c->name : NULL);
	buf_init(&text, TEXT_MAX);
	my_type_print(t, &text);
	schema_text(r, buf_slice(&text));
	buf_done(&text);
}

void schema_type(struct schema_rows *r, struct my_type t)
{
	put_lengths(r, t);
	put_precision(r, t);
	put_type(r, t);
}

static void put_extra(struct schema_rows *r, const struct my_column *c)
{
	char text[80] = "";
	size_t n = 0;

	if (c->flags & MY_AUTO_INCREMENT)
		n += (size_t)snprintf(text, sizeof text, "auto_increment");
	else if (c->flags & MY_NOW_ON_UPDATE && c->type.scale)
		n += (size_t)snprintf(text, sizeof text, "on update current_timestamp(%u)",
				      c->type.scale);
	else if (c->flags & MY_NOW_ON_UPDATE)
		n += (size_t)snprintf(text, sizeof text, "on update current_timestamp()");
	else if (c->generated.p)
		n += (size_t)snprintf(text, sizeof text, "%s GENERATED",
				      c->flags & MY_STORED ? "STORED" : "VIRTUAL");
	if (c->flags & MY_INVISIBLE)
		snprintf(text + n, sizeof text - n, n ? ", INVISIBLE" : "INVISIBLE");
	schema_word(r, text);
}

void schema_columns(struct schema_rows *r, const struct catalog_table *t)
{
	t = view_as_now(r->m, r->catalog, t);
	for (uint32_t i = 0, position = 1; i < t->table.columns_n; i++) {
		const struct my_column *c = &t->table.columns[i];
		if (my_column_is_hidden(c))
			continue;
		schema_row(r);
		schema_word(r, "def");
		schema_text(r, r->database);
		schema_text(r, t->table.name);
		schema_text(r, c->name);
		schema_number(r, position++);
		put_default(r, c);
		schema_word(r, c->flags & MY_NOT_NULL ? "NO" : "YES");
		schema_word(r, my_type_name(c->type));
		schema_type(r, c->type);
		schema_word(r, c->flags & MY_IN_PRIMARY	    ? "PRI"
			       : c->flags & MY_ALONE_UNIQUE ? "UNI"
			       : c->flags & MY_FIRST_IN_KEY ? "MUL"
							    : "");
		put_extra(r, c);
		schema_word(r, "select,insert,update,references");
		schema_text(r, c->comment.n ? c->comment : slice_str(""));
		schema_word(r, c->generated.p ? "ALWAYS" : "NEVER");
		schema_text(r, c->generated);
	}
}
