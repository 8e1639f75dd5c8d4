#include "agent/store/schema/automerge.h"

#include "agent/store/sqlite/connection.h"

#define SETTING_ROW 2	   /* in the shadow table NAME_stat */
#define DEFAULT_SEGMENTS 8 /* what a setting of 1 means */
#define ALL_PAGES 1000000000

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to compact a full-text table");
}

/* The number of segments that start a merge; 0: automerge is off; -1: an FTS3 table that has no
 * settings. */
static int read_setting(struct connection *c, const char *table, int64_t *ret_segments,
			struct err *e)
{
	char *stat = sqlite3_mprintf("%s_stat", table);
	char *sql = sqlite3_mprintf("SELECT value FROM main.\"%w_stat\" WHERE id=%d", table,
				    SETTING_ROW);
	int code = 0;

	if (!stat || !sql)
		code = no_memory(e);
	else if (sqlite3_table_column_metadata(c->db, "main", stat, NULL, NULL, NULL, NULL, NULL,
					       NULL) == SQLITE_ERROR)
		*ret_segments = -1;
	else
		code = connection_int(c, sql, 0, ret_segments, e);
	sqlite3_free(sql);
	sqlite3_free(stat);
	return code;
}

static int execute(struct connection *c, char *take_sql, struct err *e)
{
	int64_t rowid = sqlite3_last_insert_rowid(c->db);
	int code = take_sql ? connection_exec(c, take_sql, e) : no_memory(e);

	sqlite3_set_last_insert_rowid(c->db, rowid);
	sqlite3_free(take_sql);
	return code;
}

int automerge_run(const struct schema *s, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < s->fts4_n && !code; i++) {
		const char *table = s->fts4[i];
		int64_t segments = 0;

		code = read_setting(s->connection, table, &segments, e);
		if (code || segments <= 0)
			continue;
		char *sql = sqlite3_mprintf("INSERT INTO main.\"%w\"(\"%w\") VALUES('merge=%d,%d')",
					    table, table, ALL_PAGES,
					    segments == 1 ? DEFAULT_SEGMENTS : (int)segments);
		code = execute(s->connection, sql, e);
	}
	return code;
}

int automerge_suspend(const struct schema *s, struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < s->fts4_n && !code; i++) {
		const char *table = s->fts4[i];
		int64_t segments = 0;

		code = read_setting(s->connection, table, &segments, e);
		if (code || segments < 0)
			continue;
		char *sql =
			sqlite3_mprintf("SAVEPOINT drover_automerge; "
					"INSERT INTO main.\"%w\"(\"%w\") VALUES('automerge=0'); "
					"ROLLBACK TO drover_automerge; RELEASE drover_automerge",
					table, table);
		code = execute(s->connection, sql, e);
	}
	return code;
}
