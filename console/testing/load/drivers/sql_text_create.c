/* CREATE TABLE with its keys, indexes and foreign keys. */
#include "console/testing/load/drivers/sql_text.h"

#include "console/testing/load/datagen/cell.h"
#include "console/testing/load/datagen/mix.h"

#include <inttypes.h>

#define MYSQL_KEY_CHARACTERS 768 /* of all columns of an index */

bool sql_has_unique_index(const struct data_table *t)
{
	for (uint32_t i = 0; i < t->indexes_n; i++) {
		if (t->indexes[i].unique)
			return true;
	}
	return false;
}

bool sql_has_constraints(const struct data_table *t)
{
	return t->indexes_n || t->foreigns_n || t->referenced;
}

static void put_list(struct buf *b, enum sql_dialect d, const struct data_table *t,
		     const struct data_columns *columns)
{
	buf_put_text(b, " (");
	sql_put_names(b, d, t, columns);
	buf_put_text(b, ")");
}

void sql_put_foreign(struct buf *b, enum sql_dialect d, const struct data_table *t,
		     const struct data_foreign *f)
{
	buf_put_text(b, "FOREIGN KEY");
	put_list(b, d, t, &f->columns);
	buf_put_text(b, " REFERENCES ");
	sql_put_name(b, d, f->parent->name);
	put_list(b, d, f->parent, &f->referenced);
	if (f->on_delete)
		buf_printf(b, " ON DELETE %s", f->on_delete);
	if (f->on_update)
		buf_printf(b, " ON UPDATE %s", f->on_update);
}

/* MySQL indexes only the beginning of long values. */
static void put_mysql_index(struct buf *b, const struct data_table *t, const struct data_index *x)
{
	uint32_t most = MYSQL_KEY_CHARACTERS / x->columns.n;

	for (uint32_t i = 0; i < x->columns.n; i++) {
		const struct data_type *type = &t->columns[x->columns.at[i]].type;
		bool unbounded = type->kind == DATA_TEXT ||
				 (cell_kind_of(type->kind) == CELL_BYTES && !type->length);
		buf_put_text(b, i ? ", " : ", KEY (");
		sql_put_name(b, SQL_OF_MYSQL, t->columns[x->columns.at[i]].name);
		if ((unbounded && !sql_is_in_key(t, x->columns.at[i])) || type->length > most)
			buf_printf(b, "(%u)", most < 255 ? most : 255);
	}
	buf_put_text(b, ")");
}

/* SQLite needs a name, which no other index of the database has. */
static void put_create_index(struct buf *b, enum sql_dialect d, const struct data_table *t,
			     uint32_t index)
{
	buf_put_text(b, "; CREATE INDEX ");
	if (d == SQL_OF_DROVER)
		buf_printf(b, "IF NOT EXISTS load_%016" PRIx64 "_%u ", mix_text(0, t->name),
			   index + 1);
	buf_put_text(b, "ON ");
	sql_put_name(b, d, t->name);
	put_list(b, d, t, &t->indexes[index].columns);
}

static void put_columns(struct buf *b, enum sql_dialect d, const struct data_table *t,
			unsigned flags)
{
	bool keyed = !t->keyless && !(flags & SQL_KEY_LATER);

	for (uint32_t i = 0; i < t->columns_n; i++) {
		buf_put_text(b, i ? ", " : " (");
		sql_put_name(b, d, t->columns[i].name);
		buf_put_text(b, " ");
		sql_put_type(b, d, t, i, flags);
		/* NULL is explicit, because old servers make a TIMESTAMP NOT NULL by default. */
		buf_put_text(b, keyed && t->primary.n == 1 && i == t->key ? " PRIMARY KEY"
				: t->columns[i].nullable		  ? " NULL"
									  : " NOT NULL");
	}
	if (keyed && t->primary.n > 1) {
		buf_put_text(b, ", PRIMARY KEY");
		put_list(b, d, t, &t->primary);
	}
}

void sql_put_create(struct buf *b, enum sql_dialect d, const struct data_table *t, unsigned flags)
{
	/* For drover, tables without constraints avoid MySQL-only syntax, so that it can fall back
	 * on SQLite's dialect. */
	bool as_mysql = d == SQL_OF_MYSQL || (flags & SQL_BY_MYSQL_PORT && sql_has_constraints(t));

	buf_put_text(b, "CREATE TABLE IF NOT EXISTS ");
	sql_put_name(b, d, t->name);
	put_columns(b, d, t, flags);
	for (const struct data_index *x = t->indexes; x < t->indexes + t->indexes_n; x++) {
		if (x->unique) {
			buf_put_text(b, ", UNIQUE");
			put_list(b, d, t, &x->columns);
		} else if (as_mysql) {
			put_mysql_index(b, t, x);
		}
	}
	for (const struct data_foreign *f = t->foreigns; f < t->foreigns + t->foreigns_n; f++) {
		if (d == SQL_OF_POSTGRESQL && f->parent->rank > t->rank)
			continue;
		buf_put_text(b, ", ");
		sql_put_foreign(b, d, t, f);
	}
	buf_put_text(b, d == SQL_OF_DROVER && !as_mysql ? " /* " SQL_MARK " */)" : ")");
	/* Texts are the same only if all their bytes are. */
	if (d == SQL_OF_MYSQL)
		buf_put_text(b, " CHARACTER SET utf8mb4 COLLATE utf8mb4_bin");
	if (as_mysql)
		buf_put_text(b, " COMMENT '" SQL_MARK "'");
	for (uint32_t i = 0; i < t->indexes_n && !as_mysql; i++) {
		if (!t->indexes[i].unique)
			put_create_index(b, d, t, i);
	}
	if (d == SQL_OF_POSTGRESQL) {
		buf_put_text(b, "; COMMENT ON TABLE ");
		sql_put_name(b, d, t->name);
		buf_put_text(b, " IS '" SQL_MARK "'");
	}
}
