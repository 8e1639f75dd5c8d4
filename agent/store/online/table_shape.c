#include "agent/store/online/table_shape.h"

#include "agent/store/sqlite/own_sql.h"

static void put_declaration(sqlite3_str *sql, const struct described_column *column, bool strict,
			    const char *collation)
{
	sqlite3_str_appendf(sql, ",\"%w\"", column->name);
	/* In a STRICT table, ANY means that there is no affinity. */
	if (column->type[0] && !(strict && strcmp(column->type, "ANY") == 0))
		sqlite3_str_appendf(sql, " \"%w\"", column->type);
	sqlite3_str_appendf(sql, " COLLATE \"%w\"", collation ? collation : "BINARY");
}

static int list_columns(struct table_shape *s, struct connection *c,
			const struct table_description *d, const struct script *indexing,
			struct err *e)
{
	if (d->kind != DESCRIBED_TABLE || d->without_rowid)
		return err_set(e, ERR_UNSUPPORTED, "table %s has no rowids", s->name);
	sqlite3_str *columns = sqlite3_str_new(NULL), *stored = sqlite3_str_new(NULL),
		    *table = sqlite3_str_new(NULL);
	sqlite3_str_appendall(columns, s->rowid);
	sqlite3_str_appendall(stored, s->rowid);
	sqlite3_str_appendf(table, "CREATE TABLE \"%w\"(drover_unused", s->name);
	s->columns_n = 1;
	for (uint32_t i = 0; i < d->columns_n; i++) {
		const struct described_column *column = &d->columns[i];
		if (column == d->alias)
			sqlite3_str_appendall(stored, ",NULL");
		else if (column->storage != COLUMN_VIRTUAL)
			sqlite3_str_appendf(stored, ",\"%w\"", column->name);
		if (indexing ? !script_mentions(indexing, column->name)
			     : column->storage != COLUMN_ORDINARY)
			continue;
		sqlite3_str_appendf(columns, ",\"%w\"", column->name);
		s->columns_n++;
		put_declaration(table, column, d->strict,
				describe_collation(c->db, s->name, column->name));
	}
	if (!indexing)
		sqlite3_str_reset(table);
	sqlite3_str_appendall(table, indexing ? ")" : s->definition);
	s->columns = sqlite3_str_finish(columns);
	s->stored = sqlite3_str_finish(stored);
	s->table = sqlite3_str_finish(table);
	if (!s->columns || !s->stored || !s->table)
		return err_set(e, ERR_NOMEM, "no memory for the columns of %s", s->name);
	return 0;
}

int table_shape_read(struct table_shape *s, struct connection *c, const char *table,
		     const struct script *indexing, struct err *e)
{
	struct table_description d = {0};

	*s = (struct table_shape){0};
	int code = own_sql_string(
		c, &s->name, e,
		"SELECT name FROM sqlite_schema WHERE type = 'table' AND name = %Q COLLATE NOCASE",
		table);
	if (!code && s->name)
		code = own_sql_describe(c, s->name, DESCRIBE_ROWID | DESCRIBE_KIND, &d, e);
	s->rowid = d.rowid_name;
	if (!code && !s->rowid)
		code = err_set(e, ERR_UNSUPPORTED, "%s is not a table with rowids", table);
	if (!code)
		code = own_sql_string(
			c, &s->definition, e,
			"SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = %Q",
			s->name);
	/* A statement may end with a comment. */
	if (!code)
		code = own_sql_string(
			c, &s->indexes, e,
			"SELECT group_concat(sql, char(10) || ';') FROM sqlite_schema "
			"WHERE type = 'index' AND tbl_name = %Q COLLATE NOCASE",
			s->name);
	if (!code)
		code = list_columns(s, c, &d, indexing, e);
	describe_done(&d);
	return code;
}

void table_shape_done(struct table_shape *s)
{
	sqlite3_free(s->name);
	sqlite3_free(s->definition);
	sqlite3_free(s->table);
	sqlite3_free(s->indexes);
	sqlite3_free(s->columns);
	sqlite3_free(s->stored);
	*s = (struct table_shape){0};
}

int table_shape_select(const struct table_shape *s, struct connection *c, const char *values,
		       bool one, sqlite3_stmt **ret_stmt, struct err *e)
{
	return own_sql_prepare(c, ret_stmt, e,
			       one ? "SELECT %s FROM \"%w\" WHERE %s = ?"
				   : "SELECT %s FROM \"%w\" ORDER BY %s",
			       values, s->name, s->rowid);
}

int table_shape_insert(const struct table_shape *s, struct connection *c, sqlite3_stmt **ret_stmt,
		       struct err *e)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);

	/* OR ABORT overrides a constraint's own ON CONFLICT clause. */
	sqlite3_str_appendf(sql, "INSERT OR ABORT INTO \"%w\"(%s)VALUES(?", s->name, s->columns);
	for (uint32_t i = 1; i < s->columns_n; i++)
		sqlite3_str_appendall(sql, ",?");
	sqlite3_str_appendall(sql, ")");
	return own_sql_prepare_built(c, sql, ret_stmt, e);
}
