#include "agent/store/hints/estimate.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SLOTS 128

static thread_local struct {
	uint64_t name;
	int64_t rows;
} slots[SLOTS];

static int64_t look_up(struct connection *c, const char *table, const char *column)
{
	char *sql = column ? sqlite3_mprintf(
				     "SELECT min(0+substr(stat,instr(stat,' '))) FROM sqlite_stat1 "
				     "WHERE tbl=%Q AND (SELECT name FROM pragma_index_info(idx) "
				     "WHERE seqno=0)=%Q",
				     table, column)
			   : sqlite3_mprintf("SELECT max(0+stat) FROM sqlite_stat1 WHERE tbl=%Q",
					     table);
	int64_t rows = 0;

	if (sql && connection_int(c, sql, 0, &rows, NULL))
		rows = 0;
	sqlite3_free(sql);
	return rows;
}

static void take_number(void *ctx, sqlite3_stmt *stmt)
{
	*(uint64_t *)ctx = (uint64_t)sqlite3_column_int64(stmt, 0);
}

int64_t estimate_rows(const struct marked *m, const char *table, const char *column)
{
	const char *parts[] = {sqlite3_db_filename(m->c->db, "main"), table, column ? column : ""};
	uint64_t name = 0;

	if (mark_query(m, slice_str("PRAGMA schema_version"), take_number, &name) != 1)
		return 0;
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
		name = XXH3_64bits_withSeed(parts[i], strlen(parts[i]), name);
	if (slots[name % SLOTS].name != name) {
		slots[name % SLOTS].name = name;
		slots[name % SLOTS].rows = look_up(m->c, table, column);
	}
	return slots[name % SLOTS].rows;
}
