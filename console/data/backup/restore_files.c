#include "console/data/backup/restore_files.h"

#include "console/data/backup/ask.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* These are part of the stored format, which agent/store/fs/ defines. */
#define MARKER "CREATE VIEW fs_volume AS SELECT k, v FROM fs_super"
#define NEXT_INODE "5"
#define LAST_SESSION "6"
#define RESTORED "16"
#define INODE_DEAD "0x80000000"

#define NOW_US "CAST((julianday() - 2440587.5) * 86400e6 AS INTEGER)"
#define UNNAMED "SELECT ino FROM fs_held JOIN fs_inode USING(ino) WHERE nlink=0"

/* Mounts can take more numbers between the reading of the counters and the drop. */
#define INODES_MARGIN 1000000000
#define SESSIONS_MARGIN 1000

bool restore_files_is_marker(const struct layout_object *o)
{
	return o->kind == LAYOUT_VIEW && strcmp(o->sql, MARKER) == 0;
}

int restore_files_detect(sqlite3 *db, bool *ret_files, struct err *e)
{
	int64_t found = 0;
	int rc = db_int(db, "SELECT 1 FROM sqlite_schema WHERE sql = '" MARKER "'", &found, e);

	if (!rc)
		*ret_files = found;
	return rc;
}

int restore_files_counters(struct client *c, const char *namespace,
			   struct files_counters *ret_counters, struct err *e)
{
	const struct client_statement statement = {
		.text = slice_str("SELECT (SELECT v FROM fs_super WHERE k=" NEXT_INODE
				  "), (SELECT v FROM fs_super WHERE k=" LAST_SESSION ")")};
	struct files_counters counters = {0};
	struct caller *k = NULL;
	struct sql_result rows;
	struct err why = {0};
	struct buf body;
	int rc = caller_new(&k, c, &why);

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	if (!rc)
		rc = ask_rows(k, namespace, &statement, &body, &rows, &why);
	if (!rc) {
		struct value inode = value_get(&rows.values), session = value_get(&rows.values);
		counters.next_inode = inode.type == VALUE_INT ? inode.i : 0;
		counters.last_session = session.type == VALUE_INT ? session.i : 0;
	}
	buf_done(&body);
	caller_free(k);
	if (rc && rc != ERR_SQL && rc != ERR_NOT_FOUND)
		return err_set(e, rc, "%s", why.text);
	*ret_counters = counters;
	return 0;
}

int restore_files_publish(struct sender *s, const struct files_counters *replaced,
			  const char *first_sql, struct err *e)
{
	char inodes[256], sessions[200];
	const char *const texts[] = {
		first_sql,
		"DELETE FROM fs_session",
		"DELETE FROM fs_lock",
		/* The agents delete removed files that session 0 holds. */
		"UPDATE fs_inode SET flags=flags|" INODE_DEAD " WHERE ino IN (" UNNAMED ")",
		"INSERT OR IGNORE INTO fs_held SELECT ino,0 FROM (" UNNAMED ")",
		"DELETE FROM fs_held WHERE session<>0",
		inodes,
		sessions,
		/* Chunks that only the replaced state used are kept for the trash period. */
		"REPLACE INTO fs_super VALUES(" RESTORED "," NOW_US "*1000)",
		MARKER,
	};

	/* As in FS_FORMAT, inode numbers start at the time in microseconds. That is above those of
	 * any earlier file system, unless the clock was set back. */
	snprintf(inodes, sizeof inodes,
		 "UPDATE fs_super SET v=max(v,iif(old>now,old+%d,now)) FROM (SELECT %" PRId64
		 " AS old," NOW_US " AS now) WHERE k=" NEXT_INODE,
		 INODES_MARGIN, replaced->next_inode);
	snprintf(sessions, sizeof sessions,
		 "INSERT INTO fs_super VALUES(" LAST_SESSION ",%" PRId64
		 "+%d) ON CONFLICT DO UPDATE SET v=max(v,excluded.v)",
		 replaced->last_session, SESSIONS_MARGIN);
	return sender_run(s, texts, sizeof texts / sizeof *texts, e);
}
