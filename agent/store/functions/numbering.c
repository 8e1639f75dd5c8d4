/* Auto-increment values for an INSERT that may skip some of its rows: functions.h. */
#include "agent/store/functions/functions.h"

#include <stdlib.h>

struct numbering_state {
	int64_t next;
	bool off;
};

/* The table's last number, and whether it has user triggers. With triggers, SQLite computes all
 * rows before it inserts the first, so my_number() cannot tell which were skipped. */
static const char triggers[] =
	"SELECT max(coalesce((SELECT seq FROM main.sqlite_sequence WHERE name=?1 COLLATE "
	"NOCASE),0),"
	"coalesce((SELECT max(_rowid_) FROM main.\"%w\"),0)),"
	"EXISTS(SELECT 1 FROM main.sqlite_schema WHERE type='trigger' AND tbl_name=?1 COLLATE "
	"NOCASE AND NOT my_is_rule(sql))";

static void begin(struct numbering_state *numbers, sqlite3 *db, sqlite3_value *table)
{
	sqlite3_stmt *stmt = NULL;
	char *sql = sqlite3_mprintf(triggers, sqlite3_value_text(table));

	numbers->off = true;
	if (sql && sqlite3_prepare_v2(db, sql, -1, &stmt, NULL) == SQLITE_OK &&
	    sqlite3_bind_value(stmt, 1, table) == SQLITE_OK && sqlite3_step(stmt) == SQLITE_ROW) {
		numbers->next = sqlite3_column_int64(stmt, 0) + 1;
		numbers->off = sqlite3_column_int(stmt, 1);
	}
	sqlite3_finalize(stmt);
	sqlite3_free(sql);
}

/* my_number(row, table): a skipped row leaves its number to the next one. */
static void number(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct numbering_state *numbers = sqlite3_user_data(c);
	sqlite3 *db = sqlite3_context_db_handle(c);

	(void)n;
	if (sqlite3_value_int64(values[0]) == 1)
		begin(numbers, db, values[1]);
	else
		numbers->next += sqlite3_last_insert_rowid(db) == numbers->next;
	if (!numbers->off)
		sqlite3_result_int64(c, numbers->next);
}

int functions_register_numbering(sqlite3 *db, struct err *e)
{
	struct numbering_state *numbers = calloc(1, sizeof *numbers);

	if (!numbers ||
	    sqlite3_create_function_v2(db, "my_number", 2, SQLITE_UTF8 | SQLITE_INNOCUOUS, numbers,
				       number, NULL, NULL, free))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
