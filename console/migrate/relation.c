#include "console/migrate/relation.h"

#include "console/migrate/migration.h"

#include <stdlib.h>

static const char *const types[] = {
	[FORM_NUMBER] = " tinyint smallint mediumint int bigint decimal year bit ",
	[FORM_REAL] = " float double ",
	[FORM_TIME] = " date time datetime timestamp ",
	[FORM_TEXT] = " char varchar tinytext text mediumtext longtext enum set uuid inet4 inet6 ",
	[FORM_JSON] = " json ",
	[FORM_BYTES] =
		" binary varbinary tinyblob blob mediumblob longblob geometry point linestring "
		"polygon multipoint multilinestring multipolygon geometrycollection "
		"geomcollection ",
};

static bool is_type(const struct relation_column *c, const char *type)
{
	return strcmp(c->type, type) == 0;
}

static bool find_form(struct relation_column *c)
{
	char word[64];

	snprintf(word, sizeof word, " %s ", c->type);
	for (c->form = 0; c->form < sizeof types / sizeof types[0]; c->form++) {
		if (strstr(types[c->form], word))
			return true;
	}
	return false;
}

int relation_list(struct remote *r, const char *database, struct remote_rows *ret_tables,
		  struct err *e)
{
	return remote_query(
		r, ret_tables, e,
		"SELECT table_name, engine, table_rows, data_length, index_length "
		"FROM information_schema.tables WHERE table_schema = %Q "
		"AND table_type NOT IN ('VIEW', 'TEMPORARY') AND INSTR(table_name, %Q) <> 1 "
		"ORDER BY CAST(table_name AS BINARY)",
		database, MIGRATION_TABLE);
}

static int read_columns(struct remote *r, struct relation *t, struct err *e)
{
	struct remote_rows *rows = &t->strings;
	int rc = remote_query(r, rows, e,
			      "SELECT column_name, data_type, column_type, character_set_name, "
			      "collation_name, is_nullable = 'YES', generation_expression <> '' "
			      "FROM information_schema.columns WHERE table_schema = %Q "
			      "AND table_name = %Q ORDER BY ordinal_position",
			      t->database, t->name);

	if (rc)
		return rc;
	if (rows->n == 0)
		return err_set(e, ERR_NOT_FOUND, "%s has no table %s.%s", r->side->name,
			       t->database, t->name);
	if (!(t->columns = calloc(rows->n, sizeof *t->columns)))
		return err_set(e, ERR_NOMEM, "no memory for a table's columns");
	t->columns_n = rows->n;
	for (size_t i = 0; i < rows->n; i++) {
		struct relation_column *c = &t->columns[i];
		*c = (struct relation_column){
			.name = remote_text(rows, i, 0),
			.type = remote_text(rows, i, 1),
			.full_type = remote_text(rows, i, 2),
			.charset = remote_text(rows, i, 3),
			.collation = remote_text(rows, i, 4),
			.nullable = remote_number(rows, i, 5),
			.generated = remote_number(rows, i, 6),
		};
		if (!find_form(c))
			return err_set(e, ERR_UNSUPPORTED,
				       "column %s.%s.%s has the unsupported type %s", t->database,
				       t->name, c->name, c->full_type);
	}
	return 0;
}

static bool add_to_key(struct relation *t, const char *name)
{
	for (size_t i = 0; i < t->columns_n && t->key_n < RELATION_KEY_MAX; i++) {
		const struct relation_column *c = &t->columns[i];
		if (strcmp(c->name, name) == 0 && !c->nullable && !c->generated) {
			t->key[t->key_n++] = i;
			return true;
		}
	}
	return false;
}

static int read_key(struct remote *r, struct relation *t, struct err *e)
{
	struct remote_rows parts;
	int rc = remote_query(
		r, &parts, e,
		"SELECT index_name, column_name FROM information_schema.statistics "
		"WHERE table_schema = %Q AND table_name = %Q AND non_unique = 0 "
		"ORDER BY index_name <> 'PRIMARY', CAST(index_name AS BINARY), seq_in_index",
		t->database, t->name);

	for (size_t i = 0; i < parts.n && t->key_n == 0;) {
		const char *index = remote_text(&parts, i, 0);
		bool usable = true;
		for (; i < parts.n && strcmp(remote_text(&parts, i, 0), index) == 0; i++)
			usable &= add_to_key(t, remote_text(&parts, i, 1));
		if (!usable)
			t->key_n = 0;
	}
	remote_rows_done(&parts);
	return rc;
}

int relation_read(struct remote *r, const char *database, const char *table,
		  struct relation **ret_relation, struct err *e)
{
	struct relation *t = calloc(1, sizeof *t);

	if (!t)
		return err_set(e, ERR_NOMEM, "no memory for a table");
	snprintf(t->database, sizeof t->database, "%s", database);
	snprintf(t->name, sizeof t->name, "%s", table);
	if (read_columns(r, t, e) || read_key(r, t, e)) {
		relation_free(t);
		return e->code;
	}
	*ret_relation = t;
	return 0;
}

void relation_free(struct relation *t)
{
	if (!t)
		return;
	remote_rows_done(&t->strings);
	free(t->columns);
	free(t);
}

static void put_column(const struct relation_column *c, struct buf *b)
{
	if (c->form == FORM_REAL)
		remote_format(b, "CAST(%N AS DOUBLE)", c->name);
	else if (is_type(c, "bit") || is_type(c, "year"))
		remote_format(b, "CAST(%N AS UNSIGNED)", c->name);
	else
		remote_format(b, "%N", c->name);
}

void relation_put_select(const struct relation *t, struct buf *b)
{
	for (size_t i = 0; i < t->columns_n; i++) {
		buf_put_text(b, i ? "," : "SELECT ");
		put_column(&t->columns[i], b);
	}
	remote_format(b, " FROM %N", t->name);
}

void relation_put_insert(const struct relation *t, struct buf *b)
{
	remote_format(b, "INSERT INTO %N(", t->name);
	for (size_t i = 0, n = 0; i < t->columns_n; i++) {
		if (!t->columns[i].generated)
			remote_format(b, n++ ? ",%N" : "%N", t->columns[i].name);
	}
	buf_put_text(b, ") VALUES");
}

void relation_put_row(const struct relation *t, const struct slice *row, struct buf *b)
{
	buf_put_text(b, "(");
	for (size_t i = 0, n = 0; i < t->columns_n; i++) {
		if (t->columns[i].generated)
			continue;
		if (n++)
			buf_put_text(b, ",");
		relation_put_value(&t->columns[i], row[i], b);
	}
	buf_put_text(b, ")");
}

static bool is_decimal(struct slice value)
{
	for (size_t i = value.n > 1 && value.p[0] == '-'; i < value.n; i++) {
		if ((value.p[i] < '0' || value.p[i] > '9') && value.p[i] != '.')
			return false;
	}
	return value.n > 0;
}

void relation_put_value(const struct relation_column *c, struct slice value, struct buf *b)
{
	if (!value.p) {
		buf_put_text(b, "NULL");
	} else if (c->form == FORM_NUMBER && is_decimal(value)) {
		buf_append(b, value.p, value.n);
	} else {
		if (c->form == FORM_BYTES)
			buf_put_text(b, "_binary");
		remote_put_string(b, value);
	}
}

void relation_put_match(const struct relation *t, const struct slice *row, struct buf *b)
{
	for (size_t k = 0, n = 0; k < (t->key_n ? t->key_n : t->columns_n); k++) {
		size_t i = t->key_n ? t->key[k] : k;
		const struct relation_column *c = &t->columns[i];
		if (c->generated)
			continue;
		if (n++)
			buf_put_text(b, " AND ");
		if (!row[i].p)
			remote_format(b, "%N IS ", c->name);
		else if (!t->key_n && (c->form == FORM_TEXT || c->form == FORM_JSON))
			remote_format(b, "CAST(CONVERT(%N USING utf8mb4) AS BINARY)=_binary",
				      c->name);
		else
			remote_format(b, "%N=", c->name);
		relation_put_value(c, row[i], b);
	}
}

bool relation_needs_lax_mode(const struct relation *t, const struct slice *row)
{
	for (size_t i = 0; i < t->columns_n; i++) {
		if (row[i].p && row[i].n == 0 && is_type(&t->columns[i], "enum"))
			return true;
	}
	return false;
}
