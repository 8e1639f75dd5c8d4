#include "console/testing/load/drivers/mysql/mysql_text.h"

#include <string.h>

static void put(struct buf *b, const char *words)
{
	buf_append(b, words, strlen(words));
}

static bool is_shape(enum sql_dialect d, const struct data_column *c)
{
	return c->type.kind == DATA_GEOMETRY && d == SQL_OF_MYSQL;
}

static void put_value(struct buf *b, enum sql_dialect d, const struct data_column *c)
{
	put(b, is_shape(d, c) ? "ST_GeomFromGeoJSON(?)" : "?");
}

void mysql_put_insert(struct buf *b, enum sql_dialect d, const struct data_table *t,
		      uint32_t rows_n, enum mysql_duplicate duplicate)
{
	put(b, duplicate == MYSQL_DUPLICATE_IGNORED ? "INSERT IGNORE INTO " : "INSERT INTO ");
	sql_put_name(b, d, t->name);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		put(b, i ? "," : " (");
		sql_put_name(b, d, t->columns[i].name);
	}
	put(b, ") VALUES ");
	for (uint32_t row = 0; row < rows_n; row++) {
		for (uint32_t i = 0; i < t->columns_n; i++) {
			put(b, i ? "," : row ? ",(" : "(");
			put_value(b, d, &t->columns[i]);
		}
		put(b, ")");
	}
	if (duplicate != MYSQL_DUPLICATE_STAYS)
		return;
	put(b, " ON DUPLICATE KEY UPDATE ");
	sql_put_name(b, d, t->columns[t->key].name);
	put(b, " = ");
	sql_put_name(b, d, t->columns[t->key].name);
}

void mysql_put_select(struct buf *b, enum sql_dialect d, const struct data_table *t, bool one)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		bool shape = is_shape(d, &t->columns[i]);
		put(b, i ? ", " : "SELECT ");
		put(b, shape ? "ST_AsGeoJSON(" : "");
		sql_put_name(b, d, t->columns[i].name);
		put(b, shape ? ")" : "");
	}
	put(b, " FROM ");
	sql_put_name(b, d, t->name);
	if (one)
		sql_put_where_key(b, d, t, 0);
}

void mysql_put_update(struct buf *b, enum sql_dialect d, const struct data_table *t)
{
	uint32_t columns[SCHEMA_COLUMNS_MAX], n = sql_updated_columns(t, columns);

	put(b, "UPDATE ");
	sql_put_name(b, d, t->name);
	for (uint32_t i = 0; i < n; i++) {
		put(b, i ? ", " : " SET ");
		sql_put_name(b, d, t->columns[columns[i]].name);
		put(b, " = ");
		put_value(b, d, &t->columns[columns[i]]);
	}
	sql_put_where_key(b, d, t, 0);
}
