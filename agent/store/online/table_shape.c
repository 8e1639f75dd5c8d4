#include "agent/store/online/table_shape.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/sqlite/column.h"

enum { HIDDEN_VIRTUAL = 2 };
enum { NAME, TYPE, HIDDEN, IS_ROWID };

/* In a STRICT table, ANY means that there is no affinity. */
#define COLUMNS                                                                                 \
	"SELECT c.name, iif(t.strict AND c.type = 'ANY', '', c.type), c.hidden, c.pk AND NOT "  \
	"EXISTS(SELECT 1 FROM pragma_index_list(t.name) WHERE origin = 'pk') FROM "             \
	"pragma_table_list(%Q) t, pragma_table_xinfo(t.name) c WHERE t.type = 'table' AND NOT " \
	"t.wr"

static int find_rowid(struct table_shape *s, struct connection *c, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < ROWID_NAMES_N && !s->rowid && !code; i++) {
		int64_t taken = 0;
		code = own_sql_int(
			c, &taken, e,
			"SELECT 1 FROM pragma_table_xinfo(%Q) WHERE name = %Q COLLATE NOCASE",
			s->name, rowid_names[i]);
		s->rowid = taken ? NULL : rowid_names[i];
	}
	return code;
}

static void put_declaration(sqlite3_str *sql, struct connection *c, const char *table,
			    sqlite3_stmt *column)
{
	const char *name = (const char *)sqlite3_column_text(column, NAME), *collation = "BINARY";

	sqlite3_table_column_metadata(c->db, "main", table, name, NULL, &collation, NULL, NULL,
				      NULL);
	sqlite3_str_appendf(sql, ",\"%w\"", name);
	if (sqlite3_column_bytes(column, TYPE))
		sqlite3_str_appendf(sql, " \"%w\"", sqlite3_column_text(column, TYPE));
	sqlite3_str_appendf(sql, " COLLATE \"%w\"", collation);
}

static int read_columns(struct table_shape *s, struct connection *c, const struct script *indexing,
			struct err *e)
{
	sqlite3_str *columns = sqlite3_str_new(NULL), *stored = sqlite3_str_new(NULL),
		    *table = sqlite3_str_new(NULL);
	sqlite3_stmt *stmt = NULL;
	bool any = false;
	int code = own_sql_prepare(c, &stmt, e, COLUMNS, s->name);

	sqlite3_str_appendall(columns, s->rowid);
	sqlite3_str_appendall(stored, s->rowid);
	sqlite3_str_appendf(table, "CREATE TABLE \"%w\"(drover_unused", s->name);
	s->columns_n = 1;
	while (code >= 0 && (code = own_sql_step(c, stmt, e)) == 1) {
		const char *name = (const char *)sqlite3_column_text(stmt, NAME);
		int hidden = sqlite3_column_int(stmt, HIDDEN);
		any = true;
		if (sqlite3_column_int(stmt, IS_ROWID))
			sqlite3_str_appendall(stored, ",NULL");
		else if (hidden != HIDDEN_VIRTUAL)
			sqlite3_str_appendf(stored, ",\"%w\"", name);
		if (indexing ? !script_mentions(indexing, name) : hidden)
			continue;
		sqlite3_str_appendf(columns, ",\"%w\"", name);
		s->columns_n++;
		put_declaration(table, c, s->name, stmt);
	}
	sqlite3_finalize(stmt);
	if (!indexing)
		sqlite3_str_reset(table);
	sqlite3_str_appendall(table, indexing ? ")" : s->definition);
	s->columns = sqlite3_str_finish(columns);
	s->stored = sqlite3_str_finish(stored);
	s->table = sqlite3_str_finish(table);
	if (!code && !any)
		return err_set(e, ERR_UNSUPPORTED, "table %s has no rowids", s->name);
	if (!code && (!s->columns || !s->stored || !s->table))
		return err_set(e, ERR_NOMEM, "no memory for the columns of %s", s->name);
	return code;
}

int table_shape_read(struct table_shape *s, struct connection *c, const char *table,
		     const struct script *indexing, struct err *e)
{
	*s = (struct table_shape){0};
	int code = own_sql_string(
		c, &s->name, e,
		"SELECT name FROM sqlite_schema WHERE type = 'table' AND name = %Q COLLATE NOCASE",
		table);
	if (!code && s->name)
		code = find_rowid(s, c, e);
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
	return code ? code : read_columns(s, c, indexing, e);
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
