/* The rows of TABLES, PARTITIONS and COLUMNS. */
#include "agent/planner/ddl/view.h"
#include "agent/planner/dump/dump_rows.h"
#include "agent/planner/show/schema.h"
#include "common/mysql/geometry.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define TEXT_MAX (16u << 20)

/* A transaction must not depend on a snapshot of another database that it has only listed: that may
 * be dropped meanwhile. */
static void note_read(struct schema_rows *r)
{
	r->m->d->names_tables |= slice_is(r->database, r->m->c->session->database);
}

/* Estimates the row count in two look-ups, assuming that rowids are consecutive. */
static void put_count(struct schema_rows *r, const struct catalog_table *t)
{
	struct emit *m = r->m;

	if (!t->ours || !schema_runs_there(r)) {
		emit_put(m, "0");
		return;
	}
	EMIT(m, "coalesce((SELECT max(_rowid_) FROM $n)-(SELECT min(_rowid_) FROM $n)+1,0)",
	     t->table.name, t->table.name);
	note_read(r);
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
		note_read(r);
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

	if (!t->options.n && !t->partitions.n) {
		schema_word(r, "");
		return;
	}
	snprintf(text, sizeof text, "%.*s%s", (int)t->options.n,
		 t->options.n ? (const char *)t->options.p : "",
		 !t->partitions.n ? ""
		 : t->options.n	  ? " partitioned"
				  : "partitioned");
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

/* MySQL puts a backslash before the quotes and backslashes of an expression, and clients remove it.
 */
static void escape(struct buf *text)
{
	struct buf plain = *text;

	buf_init(text, 2 * TEXT_MAX);
	for (size_t i = 0; i < plain.len; i++) {
		if (plain.data[i] == '\'' || plain.data[i] == '\\')
			buf_put_text(text, "\\");
		buf_append(text, &plain.data[i], 1);
	}
	buf_done(&plain);
}

void schema_expression(struct schema_rows *r, struct slice expression)
{
	struct buf text;

	if (!expression.p) {
		schema_skip(r, 1);
	} else if (schema_next(r)) {
		buf_init(&text, TEXT_MAX);
		my_expression_show(expression, schema_is_compat(r->m) ? MY_FORM_MYSQL : 0, &text);
		if (schema_is_compat(r->m))
			escape(&text);
		emit_text(r->m, buf_slice(&text));
		buf_done(&text);
	}
}

static bool has_default(const struct my_column *c)
{
	return c->flags & MY_HAS_DEFAULT && c->value.p;
}

static void put_default(struct schema_rows *r, const struct my_column *c)
{
	struct buf text;

	if (!has_default(c)) {
		schema_skip(r, 1);
		return;
	}
	buf_init(&text, TEXT_MAX);
	if (schema_is_compat(r->m))
		my_default_show(c, &text);
	else if (c->flags & MY_DEFAULT_IS_SQL || my_type_number(c->type) || my_default_is_hex(c))
		my_default_print(c, &text);
	else
		buf_append(&text, c->value.p, c->value.n);
	if (schema_is_compat(r->m) && my_default_is_generated(c))
		escape(&text);
	schema_text(r, text.len ? buf_slice(&text) : slice_str(""));
	buf_done(&text);
}

/* In characters and in bytes. */
static void put_lengths(struct schema_rows *r, struct my_type t)
{
	const struct my_collation *c = collation_of(t.collation);
	bool large = t.base >= MY_TINYTEXT && t.base <= MY_LONGTEXT;
	uint64_t n = t.length;

	if ((!my_type_text(t) && !my_type_binary(t)) || t.base == MY_JSON ||
	    (t.base == MY_GEOMETRY && schema_is_compat(r->m))) {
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
	my_type_show(t, schema_is_compat(r->m), &text);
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
	static const struct form {
		const char *generated, *now, *no_fraction, *comma;
	} forms[] = {{"", "current_timestamp", "()", ","},
		     {" DEFAULT_GENERATED", "CURRENT_TIMESTAMP", "", ""}};
	const struct form *form = &forms[schema_is_compat(r->m)];
	struct buf text; /* each part follows a space */

	buf_init(&text, TEXT_MAX);
	if (has_default(c) && my_default_is_generated(c))
		buf_put_text(&text, form->generated);
	if (c->flags & MY_AUTO_INCREMENT)
		buf_put_text(&text, " auto_increment");
	else if (c->flags & MY_NOW_ON_UPDATE && c->type.scale)
		buf_printf(&text, " on update %s(%u)", form->now, c->type.scale);
	else if (c->flags & MY_NOW_ON_UPDATE)
		buf_printf(&text, " on update %s%s", form->now, form->no_fraction);
	else if (c->generated.p)
		buf_printf(&text, " %s GENERATED", c->flags & MY_STORED ? "STORED" : "VIRTUAL");
	if (c->flags & MY_INVISIBLE)
		buf_printf(&text, "%s INVISIBLE", text.len ? form->comma : "");
	schema_word(r, text.len ? buf_str(&text) + 1 : "");
	buf_done(&text);
}

/* Without a primary key, MySQL shows the unique key that takes its place as one. */
static const char *key_of(const struct schema_rows *r, const struct my_table *t, uint32_t column)
{
	const struct my_key *key = schema_is_compat(r->m) ? my_table_clustered(t) : NULL;
	uint32_t flags = t->columns[column].flags;

	for (uint32_t i = 0; key && i < key->parts_n; i++)
		if (key->parts[i].column == column)
			return "PRI";
	return flags & MY_IN_PRIMARY	 ? "PRI"
	       : flags & MY_ALONE_UNIQUE ? "UNI"
	       : flags & MY_FIRST_IN_KEY ? "MUL"
					 : "";
}

static const char *data_type(const struct schema_rows *r, struct my_type t)
{
	bool renamed = t.base == MY_GEOMETRY && t.length == GEOMETRY_COLLECTION;

	return renamed && schema_is_compat(r->m) ? "geomcollection" : my_type_name(t);
}

void schema_columns(struct schema_rows *r, const struct catalog_table *t)
{
	bool only_given = dump_rows_omits_generated(r->m, &t->table);

	t = view_as_now(r->m, r->catalog, t);
	for (uint32_t i = 0, position = 1; i < t->table.columns_n; i++) {
		const struct my_column *c = &t->table.columns[i];
		if (my_column_is_hidden(c) || (only_given && c->generated.p))
			continue;
		schema_row(r);
		schema_word(r, "def");
		schema_text(r, r->database);
		schema_text(r, t->table.name);
		schema_text(r, c->name);
		schema_number(r, position++);
		put_default(r, c);
		schema_word(r, c->flags & MY_NOT_NULL ? "NO" : "YES");
		schema_word(r, data_type(r, c->type));
		schema_type(r, c->type);
		schema_word(r, key_of(r, &t->table, i));
		if (only_given)
			schema_word(r, "INVISIBLE");
		else
			put_extra(r, c);
		schema_column_privileges(r, t->table.name);
		schema_text(r, c->comment.n ? c->comment : slice_str(""));
		schema_word(r, c->generated.p ? "ALWAYS" : "NEVER");
		if (c->generated.p)
			schema_expression(r, c->generated);
		else
			schema_word(r, schema_is_compat(r->m) ? "" : NULL);
		if (c->type.has_srid)
			schema_number(r, c->type.srid);
	}
}

void schema_geometry_columns(struct schema_rows *r, const struct catalog_table *t)
{
	t = view_as_now(r->m, r->catalog, t);
	for (uint32_t i = 0; i < t->table.columns_n; i++) {
		const struct my_column *c = &t->table.columns[i];
		if (c->type.base != MY_GEOMETRY)
			continue;
		schema_row(r);
		schema_word(r, "def");
		schema_text(r, r->database);
		schema_text(r, t->table.name);
		schema_text(r, c->name);
		schema_skip(r, c->type.has_srid ? 1 : 2);
		if (c->type.has_srid)
			schema_number(r, c->type.srid);
		schema_word(r, data_type(r, c->type));
	}
}
