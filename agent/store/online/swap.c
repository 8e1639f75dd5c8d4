#include "agent/store/online/swap.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/sql_token.h"

#include <string.h>

#define ROW_BYTES 400

static int move_away(struct connection *c, struct tree *t, size_t n, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < n && !code; i++)
		code = tree_add_hidden(c, &t[i], e);
	for (size_t i = 0; i < n && !code; i++)
		code = tree_exchange(c, &t[i], e);
	return code ? code : tree_reload(c, e);
}

int swap_begin(struct connection *c, const char *table, struct trees *old, struct err *e)
{
	int code = trees_of_table(c, table, old, e);

	return code ? code : move_away(c, old->of, old->n, e);
}

int swap_end(struct connection *c, const struct trees *old, const struct draft *d, struct err *e)
{
	struct trees now;
	int code = trees_of_table(c, d->result.name, &now, e);

	for (size_t i = 0; i < now.n && !code; i++) {
		const struct tree *t = trees_find(&d->trees, now.of[i].name);
		if (!d->script->copies && !(t && t->index))
			t = trees_find(old, now.of[i].name);
		/* A table that is not copied may have gained columns, so its layout may differ. */
		if (!t || ((t->index || d->script->copies) && strcmp(t->layout, now.of[i].layout)))
			code = err_set(e, ERR_CORRUPT, "%s differs from what was prepared for it",
				       now.of[i].name);
		else
			code = tree_exchange(c, t, e);
	}
	trees_done(&now);
	return code ? code : tree_reload(c, e);
}

int swap_is_large(struct connection *c, const char *table, uint32_t rows, bool *ret_large,
		  struct err *e)
{
	int64_t found = 0, bytes = 0;
	int code = 0;

	*ret_large = false;
	/* Looking up _rowid_ fails for views, and for tables without rowids. */
	if (sqlite3_strnicmp(table, "sqlite_", 7) == 0 ||
	    sqlite3_table_column_metadata(c->db, "main", table, "_rowid_", NULL, NULL, NULL, NULL,
					  NULL) != SQLITE_OK)
		return 0;
	code = own_sql_int(c, &found, e,
			   "SELECT count(*) FROM (SELECT 1 FROM \"%w\" NOT INDEXED LIMIT %u)",
			   table, rows);
	if (code == ERR_SQL) /* a virtual table that cannot be read; it can still be dropped */
		return 0;
	if (!code && found && found < rows)
		code = own_sql_int(c, &bytes, e, "SELECT drover_size(%Q, 0) ->> 1", table);
	if (code || (found < rows && bytes < (int64_t)rows * ROW_BYTES))
		return code;
	code = own_sql_int(c, &found, e,
			   "SELECT 1 FROM pragma_table_list(%Q) WHERE type = 'table' AND NOT wr",
			   table);
	*ret_large = found;
	return code;
}

/* With foreign keys on, DROP TABLE deletes row by row if that concerns other tables. */
static int needs_rows(struct connection *c, const char *table, int64_t *ret_needs, struct err *e)
{
	int checks = 0, unresolved = 0, high;

	sqlite3_db_config(c->db, SQLITE_DBCONFIG_ENABLE_FKEY, -1, &checks);
	sqlite3_db_status(c->db, SQLITE_DBSTATUS_DEFERRED_FKS, &unresolved, &high, 0);
	*ret_needs = unresolved;
	if (!checks || unresolved)
		return 0;
	return own_sql_int(c, ret_needs, e,
			   "SELECT 1 FROM sqlite_schema s, pragma_foreign_key_list(s.name) f WHERE "
			   "s.type = 'table' AND f.\"table\" = %Q COLLATE NOCASE",
			   table);
}

/* DELETE FROM name, and nothing else. */
/* `index` is NULL for the whole table. Returns 1 if it was moved. */
static int move_if_large(struct connection *c, const char *table, const char *index,
			 uint32_t large_rows, struct err *e)
{
	struct trees trees = {0};
	int64_t needed = 0;
	bool large = false;
	int code = swap_is_large(c, table, large_rows, &large, e);

	if (!code && large && !index)
		code = needs_rows(c, table, &needed, e);
	if (code || !large || needed)
		return code;
	code = trees_of_table(c, table, &trees, e);
	if (!code)
		code = index ? move_away(c, trees_find(&trees, index), 1, e)
			     : move_away(c, trees.of, trees.n, e);
	trees_done(&trees);
	return code ? code : 1;
}

int swap_before_drop(struct connection *c, struct slice text, uint32_t large_rows, struct err *e)
{
	struct logged_sql s;
	char *table = NULL;

	if (!large_rows)
		return 0;
	logged_sql_read(text, &s);
	if (s.verb == VERB_DROP_TABLE || s.verb == VERB_TRUNCATE)
		return move_if_large(c, s.table, NULL, large_rows, e);
	if (s.verb != VERB_DROP_INDEX)
		return 0;
	int code = own_sql_string(c, &table, e,
				  "SELECT tbl_name FROM sqlite_schema WHERE type = 'index' AND "
				  "name = %Q COLLATE NOCASE",
				  s.object);
	if (!code && table)
		code = move_if_large(c, table, s.object, large_rows, e);
	sqlite3_free(table);
	return code;
}
