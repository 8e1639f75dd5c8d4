#include "console/testing/load/drivers/sql_text.h"

#include "console/testing/load/datagen/cell.h"

#include <string.h>

/* The most digits that a decimal keeps exactly: SQLite stores it as a floating-point number. */
#define DROVER_DIGITS_MAX 15

/* # stands for the length or width. Types with an empty entry are written by put_type_of. */
static const char *const types[DATA_KINDS_N][3] = {
	[DATA_BOOL] = {"TINYINT(1)", "BOOLEAN", "BOOLEAN"},
	[DATA_TINY_INT] = {"TINYINT(#)", "SMALLINT", "TINYINT"},
	[DATA_SMALL_INT] = {"SMALLINT", "SMALLINT", "SMALLINT"},
	[DATA_INT] = {"INT", "INTEGER", "INT"},
	[DATA_BIG_INT] = {"BIGINT", "BIGINT", "BIGINT"},
	[DATA_FLOAT] = {"FLOAT", "REAL", "FLOAT"},
	[DATA_DOUBLE] = {"DOUBLE", "DOUBLE PRECISION", "DOUBLE"},
	[DATA_DECIMAL] = {"", "", ""},
	[DATA_CHAR] = {"CHAR(#)", "CHAR(#)", "CHAR(#)"},
	[DATA_VAR_CHAR] = {"VARCHAR(#)", "VARCHAR(#)", "VARCHAR(#)"},
	[DATA_TEXT] = {"TEXT", "TEXT", "TEXT"},
	[DATA_BLOB] = {"BLOB", "BYTEA", "BLOB"},
	/* VARBINARY(65535) leaves no room for another column. */
	[DATA_BYTES] = {"BLOB", "BYTEA", "BLOB"},
	[DATA_DATE] = {"DATE", "DATE", "DATE"},
	[DATA_TIME] = {"TIME(6)", "TIME", "TIME(6)"},
	[DATA_DATE_TIME] = {"DATETIME(6)", "TIMESTAMP", "DATETIME(6)"},
	[DATA_DATE_TIME_NANO] = {"DATETIME(6)", "TIMESTAMP", "DATETIME(6)"},
	[DATA_TIMESTAMP_TZ] = {"TIMESTAMP(6)", "TIMESTAMPTZ", "TIMESTAMP(6)"},
	[DATA_TIME_TZ] = {"VARCHAR(32)", "TIMETZ", "VARCHAR(32)"},
	[DATA_UUID] = {"CHAR(36)", "UUID", "CHAR(36)"},
	[DATA_ULID] = {"CHAR(26)", "TEXT", "CHAR(26)"},
	[DATA_JSON] = {"JSON", "JSON", "JSON"},
	[DATA_JSONB] = {"JSON", "JSONB", "JSON"},
	[DATA_ARRAY] = {"JSON", "", "JSON"},
	[DATA_SET] = {"", "TEXT[]", "TEXT"},
	[DATA_ENUM] = {"", "TEXT", "TEXT"},
	[DATA_GEOMETRY] = {"", "", "TEXT"},
	[DATA_DURATION] = {"VARCHAR(64)", "TEXT", "VARCHAR(64)"},
	[DATA_THING] = {"VARCHAR(255)", "TEXT", "VARCHAR(255)"},
	[DATA_OBJECT] = {"JSON", "JSONB", "JSON"},
};

static const char *const shapes[][2] = {
	[GEOMETRY_POINT] = {"POINT", "POINT"},
	[GEOMETRY_LINE_STRING] = {"LINESTRING", "PATH"},
	[GEOMETRY_POLYGON] = {"POLYGON", "POLYGON"},
	[GEOMETRY_MULTI_POINT] = {"MULTIPOINT", "POINT[]"},
	[GEOMETRY_MULTI_LINE_STRING] = {"MULTILINESTRING", "PATH[]"},
	[GEOMETRY_MULTI_POLYGON] = {"MULTIPOLYGON", "POLYGON[]"},
	[GEOMETRY_COLLECTION] = {"GEOMETRYCOLLECTION", "JSONB"},
};

/* Between two of `quote`, which is doubled inside. */
static void put_quoted(struct buf *b, const char *text, char quote, bool double_backslash)
{
	buf_append(b, &quote, 1);
	for (const char *c = text; *c; c++) {
		if (*c == quote || (*c == '\\' && double_backslash))
			buf_append(b, c, 1);
		buf_append(b, c, 1);
	}
	buf_append(b, &quote, 1);
}

void sql_put_name(struct buf *b, enum sql_dialect d, const char *name)
{
	put_quoted(b, name, d == SQL_OF_POSTGRESQL ? '"' : '`', false);
}

void sql_put_names(struct buf *b, enum sql_dialect d, const struct data_table *t,
		   const struct data_columns *columns)
{
	for (uint32_t i = 0; i < columns->n; i++) {
		buf_put_text(b, i ? ", " : "");
		sql_put_name(b, d, t->columns[columns->at[i]].name);
	}
}

void sql_put_where_key(struct buf *b, enum sql_dialect d, const struct data_table *t,
		       uint32_t first)
{
	for (uint32_t i = 0; i < t->primary.n; i++) {
		buf_put_text(b, i ? " AND " : " WHERE ");
		sql_put_name(b, d, t->columns[t->primary.at[i]].name);
		if (d == SQL_OF_POSTGRESQL)
			buf_printf(b, " = $%u", first + i);
		else
			buf_put_text(b, " = ?");
	}
}

uint32_t sql_updated_columns(const struct data_table *t, uint32_t *ret_columns)
{
	uint32_t n = 0, spare = t->columns_n - 1;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!t->columns[i].fixed)
			ret_columns[n++] = i;
		else if (schema_columns_find(&t->primary, i) < 0)
			spare = i;
	}
	if (n == 0)
		ret_columns[n++] = spare;
	return n;
}

void sql_put_text(struct buf *b, enum sql_dialect d, const char *text)
{
	bool backslash = strchr(text, '\\') != NULL;

	/* An E'' literal means the same whatever standard_conforming_strings is set to. */
	if (d == SQL_OF_POSTGRESQL && backslash)
		buf_put_text(b, "E");
	put_quoted(b, text, '\'', backslash && d != SQL_OF_DROVER);
}

static void put_values(struct buf *b, enum sql_dialect d, const struct data_type *type)
{
	buf_put_text(b, type->kind == DATA_SET ? "SET" : "ENUM");
	for (uint32_t i = 0; i < type->values_n; i++) {
		buf_put_text(b, i ? "," : "(");
		sql_put_text(b, d, type->values[i]);
	}
	buf_put_text(b, ")");
}

bool sql_list_is_json(const struct data_type *type)
{
	enum data_kind element = type->kind == DATA_ARRAY ? type->element->kind : DATA_TEXT;

	return element == DATA_ARRAY || element == DATA_SET || element == DATA_GEOMETRY;
}

static void put_type_of(struct buf *b, enum sql_dialect d, const struct data_type *type)
{
	const char *word = types[type->kind][d];

	if (type->kind == DATA_DECIMAL && d == SQL_OF_DROVER && type->precision > DROVER_DIGITS_MAX)
		buf_put_text(b, "TEXT");
	else if (type->kind == DATA_DECIMAL)
		buf_printf(b, "%s(%u,%u)", d == SQL_OF_POSTGRESQL ? "NUMERIC" : "DECIMAL",
			   type->precision, type->scale);
	else if (type->kind == DATA_GEOMETRY && d != SQL_OF_DROVER)
		buf_put_text(b, shapes[type->geometry][d]);
	else if (type->kind == DATA_ARRAY && d == SQL_OF_POSTGRESQL && sql_list_is_json(type))
		buf_put_text(b, "JSONB");
	else if (type->kind == DATA_ARRAY && d == SQL_OF_POSTGRESQL)
		put_type_of(b, d, type->element), buf_put_text(b, "[]");
	else if (!word[0])
		put_values(b, d, type);
	for (; *word; word++) {
		if (*word == '#')
			buf_printf(b, "%u", type->length);
		else
			buf_append(b, word, 1);
	}
}

bool sql_is_in_key(const struct data_table *t, uint32_t column)
{
	bool found = !t->keyless && schema_columns_find(&t->primary, column) >= 0;

	for (uint32_t i = 0; i < t->indexes_n; i++)
		found |= t->indexes[i].unique &&
			 schema_columns_find(&t->indexes[i].columns, column) >= 0;
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		found |= schema_columns_find(&t->foreigns[i].columns, column) >= 0;
	return found;
}

void sql_put_type(struct buf *b, enum sql_dialect d, const struct data_table *t, uint32_t column,
		  unsigned flags)
{
	struct data_type type = t->columns[column].type;
	enum cell_kind kind = cell_kind_of(type.kind);
	bool needs_length =
		sql_is_in_key(t, column) &&
		(d == SQL_OF_MYSQL || (flags & SQL_BY_MYSQL_PORT && sql_has_constraints(t)));

	/* PostgreSQL has no unsigned types, so it gets the next larger one. */
	if (type.is_unsigned && d == SQL_OF_POSTGRESQL && type.kind != DATA_BIG_INT)
		type.kind++;
	if (type.kind == DATA_TEXT && needs_length)
		buf_put_text(b, "VARCHAR(255)");
	else if (kind == CELL_BYTES && d != SQL_OF_POSTGRESQL && (type.length || needs_length))
		buf_printf(b, "VARBINARY(%u)", type.length ? type.length : 255);
	else if (kind == CELL_INT && d == SQL_OF_DROVER && !(flags & SQL_BY_MYSQL_PORT) &&
		 t->primary.n == 1 && column == t->key)
		buf_put_text(b, "INTEGER"); /* the only type whose key needs no index of its own */
	else if (type.is_unsigned && d != SQL_OF_POSTGRESQL)
		put_type_of(b, d, &type), buf_put_text(b, " UNSIGNED");
	else
		put_type_of(b, d, &type);
}

/* --- limits --- */

static int refuse(const struct data_table *t, uint32_t column, struct err *e, int code,
		  const char *what)
{
	return err_set(e, code, "table '%s', column '%s': %s", t->name, t->columns[column].name,
		       what);
}

/* MySQL allows only characters up to U+FFFF in a name, and no trailing space. */
static bool is_mysql_name(const char *name)
{
	size_t n = strlen(name);

	for (size_t i = 0; i < n; i++) {
		if ((uint8_t)name[i] >= 0xf0)
			return false;
	}
	return n > 0 && name[n - 1] != ' ';
}

static int check_mysql_column(const struct data_table *t, uint32_t i, struct err *e)
{
	const struct data_type *type = &t->columns[i].type;

	if (!is_mysql_name(t->columns[i].name))
		return refuse(t, i, e, ERR_INVALID,
			      "MySQL allows no emoji or trailing space in names");
	if (type->kind == DATA_CHAR && type->length > 255)
		return refuse(t, i, e, ERR_LIMIT,
			      "MySQL's CHAR has at most 255 characters; use var_char or text");
	if (type->kind == DATA_VAR_CHAR && type->length > 16383)
		return refuse(t, i, e, ERR_LIMIT,
			      "MySQL's VARCHAR has at most 16383 characters; use text");
	if (!t->keyless && schema_columns_find(&t->primary, i) >= 0 && type->length > 768)
		return refuse(t, i, e, ERR_LIMIT,
			      "a primary key has at most 768 characters in MySQL");
	if (type->kind == DATA_DECIMAL && type->scale > 30)
		return refuse(t, i, e, ERR_LIMIT, "MySQL's DECIMAL has a scale of at most 30");
	if (type->kind == DATA_SET && type->values_n > 64)
		return refuse(t, i, e, ERR_LIMIT, "MySQL's SET has at most 64 values");
	return 0;
}

int sql_check(enum sql_dialect d, const struct data_table *t, struct err *e)
{
	int rc = 0;

	if (d == SQL_OF_MYSQL && !is_mysql_name(t->name))
		return err_set(e, ERR_INVALID,
			       "table '%s': MySQL allows no emoji or trailing space in names",
			       t->name);
	for (uint32_t i = 0; i < t->columns_n && d == SQL_OF_MYSQL && !rc; i++)
		rc = check_mysql_column(t, i, e);
	return rc;
}
