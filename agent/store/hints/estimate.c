#include "agent/store/hints/estimate.h"

#include "agent/store/sqlite/own_sql.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define SLOTS 128

static thread_local struct {
	uint64_t name;
	int64_t rows;
} slots[SLOTS];

/* -1: it could not be read this time. */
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

	int code = sql ? connection_int(c, sql, 0, &rows, NULL) : ERR_NOMEM;
	sqlite3_free(sql);
	return code && code != ERR_SQL ? -1 : rows; /* ERR_SQL: there is no sqlite_stat1 */
}

int64_t estimate_rows(const struct marked *m, const char *table, const char *column)
{
	const char *parts[] = {sqlite3_db_filename(m->c->db, "main"), table, column ? column : ""};
	int64_t version;
	struct err e;

	if (own_sql_schema_version(m->c, &version, &e))
		return 0;
	uint64_t name = (uint64_t)version;
	for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++)
		name = XXH3_64bits_withSeed(parts[i], strlen(parts[i]), name);
	if (slots[name % SLOTS].name != name) {
		int64_t rows = look_up(m->c, table, column);
		if (rows < 0)
			return 0;
		slots[name % SLOTS].name = name;
		slots[name % SLOTS].rows = rows;
	}
	return slots[name % SLOTS].rows;
}
