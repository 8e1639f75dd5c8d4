#include "console/testing/load/drivers/mysql/mysql_text.h"

#include <string.h>

static bool is_shape(enum sql_dialect d, const struct data_column *c)
{
	return c->type.kind == DATA_GEOMETRY && d == SQL_OF_MYSQL;
}

static void put_value(struct buf *b, enum sql_dialect d, const struct data_column *c)
{
	buf_put_text(b, is_shape(d, c) ? "ST_GeomFromGeoJSON(?)" : "?");
}

void mysql_put_insert(struct buf *b, enum sql_dialect d, const struct data_table *t,
		      uint32_t rows_n, enum mysql_duplicate duplicate)
{
	buf_put_text(b,
		     duplicate == MYSQL_DUPLICATE_IGNORED ? "INSERT IGNORE INTO " : "INSERT INTO ");
	sql_put_name(b, d, t->name);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		buf_put_text(b, i ? "," : " (");
		sql_put_name(b, d, t->columns[i].name);
	}
	buf_put_text(b, ") VALUES ");
	for (uint32_t row = 0; row < rows_n; row++) {
		for (uint32_t i = 0; i < t->columns_n; i++) {
			buf_put_text(b, i ? "," : row ? ",(" : "(");
			put_value(b, d, &t->columns[i]);
		}
		buf_put_text(b, ")");
	}
	if (duplicate != MYSQL_DUPLICATE_STAYS)
		return;
	buf_put_text(b, " ON DUPLICATE KEY UPDATE ");
	sql_put_name(b, d, t->columns[t->key].name);
	buf_put_text(b, " = ");
	sql_put_name(b, d, t->columns[t->key].name);
}

void mysql_put_select(struct buf *b, enum sql_dialect d, const struct data_table *t, bool one)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		bool shape = is_shape(d, &t->columns[i]);
		buf_put_text(b, i ? ", " : "SELECT ");
		buf_put_text(b, shape ? "ST_AsGeoJSON(" : "");
		sql_put_name(b, d, t->columns[i].name);
		buf_put_text(b, shape ? ")" : "");
	}
	buf_put_text(b, " FROM ");
	sql_put_name(b, d, t->name);
	if (one)
		sql_put_where_key(b, d, t, 0);
}

void mysql_put_update(struct buf *b, enum sql_dialect d, const struct data_table *t)
{
	uint32_t columns[SCHEMA_COLUMNS_MAX], n = sql_updated_columns(t, columns);

	buf_put_text(b, "UPDATE ");
	sql_put_name(b, d, t->name);
	for (uint32_t i = 0; i < n; i++) {
		buf_put_text(b, i ? ", " : " SET ");
		sql_put_name(b, d, t->columns[columns[i]].name);
		buf_put_text(b, " = ");
		put_value(b, d, &t->columns[columns[i]]);
	}
	sql_put_where_key(b, d, t, 0);
}
