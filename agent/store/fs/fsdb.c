#include "agent/store/fs/fsdb.h"

#include "agent/store/schema/fs_format.h"

#include <stdlib.h>

#define INODE                                                                                      \
	"i.ino,i.flags,i.mode,i.uid,i.gid,i.nlink,i.rdev,i.size,i.stored,i.atime,i.mtime,i.ctime," \
	"i.gen,i.parent,i.target"

/* The pieces that touch the bytes from ?2 to ?3: since they do not overlap, only the last one that
 * begins at or before ?2 can reach into them. */
#define TOUCHING                                                                   \
	" WHERE p.ino=?1 AND p.off<?3 AND p.off>=ifnull((SELECT off FROM fs_piece" \
	" WHERE ino=?1 AND off<=?2 ORDER BY off DESC LIMIT 1),?2) ORDER BY p.off"

#define WAITS_AT "fs_lock WHERE ino=?1 AND flock>=2 AND session=?2 AND owner=?3 AND start=?4"
/* For each wait b, the locks h that conflict with it. */
#define BLOCKERS                                                                               \
	"blocked b CROSS JOIN fs_lock h ON h.ino=b.ino AND h.flock=0 AND h.stop>=b.start AND " \
	"h.start<=b.stop AND (h.exclusive OR b.exclusive) AND "                                \
	"(h.session,h.owner)<>(b.session,b.owner)"

static const char *const texts[FSDB_SQL_N] = {
	[FSDB_SUPER_GET] = "SELECT v FROM fs_super WHERE k=?1",
	[FSDB_SUPER_SET] = "INSERT INTO fs_super VALUES(?1,?2) ON CONFLICT DO UPDATE SET v=?2",
	[FSDB_INODE_GET] = "SELECT " INODE " FROM fs_inode i WHERE ino=?1",
	[FSDB_INODE_ADD] = "INSERT INTO fs_inode VALUES(?1,?2,?3,?4,?5,?6,?7,?8,?9,?10,?11,?12,"
			   "?13,?14,?15)",
	[FSDB_INODE_SET] = "UPDATE fs_inode SET flags=?2,mode=?3,uid=?4,gid=?5,nlink=?6,size=?7,"
			   "stored=?8,atime=?9,mtime=?10,ctime=?11,gen=?12,parent=?13 WHERE "
			   "ino=?1",
	[FSDB_INODE_DROP] = "DELETE FROM fs_inode WHERE ino=?1",
	[FSDB_INODES] = "SELECT " INODE " FROM fs_inode i WHERE ino>=?1 ORDER BY ino",
	[FSDB_ENTRY_GET] = "SELECT ino,type FROM fs_dentry WHERE parent=?1 AND name=?2",
	[FSDB_ENTRY_ADD] = "INSERT INTO fs_dentry VALUES(?1,?2,?3,?4)",
	[FSDB_ENTRY_SET] = "UPDATE fs_dentry SET ino=?3,type=?4 WHERE parent=?1 AND name=?2",
	[FSDB_ENTRY_DROP] = "DELETE FROM fs_dentry WHERE parent=?1 AND name=?2",
	[FSDB_ENTRY_ANY] = "SELECT 1 FROM fs_dentry WHERE parent=?1 LIMIT 1",
	[FSDB_LIST] = "SELECT name,ino,type FROM fs_dentry WHERE parent=?1 AND name>?2 ORDER BY "
		      "name",
	[FSDB_LIST_ATTRS] = "SELECT d.name,d.ino,d.type," INODE " FROM fs_dentry d CROSS JOIN "
			    "fs_inode i ON i.ino=d.ino WHERE d.parent=?1 AND d.name>?2 ORDER BY "
			    "d.name",
	[FSDB_INLINE_GET] = "SELECT data FROM fs_inline WHERE ino=?1",
	[FSDB_INLINE_SET] = "INSERT INTO fs_inline VALUES(?1,?2) ON CONFLICT DO UPDATE SET "
			    "data=?2",
	[FSDB_INLINE_DROP] = "DELETE FROM fs_inline WHERE ino=?1",
	[FSDB_PIECES] = "SELECT p.off,p.len,p.session,p.number,p.chunk_off FROM fs_piece "
			"p" TOUCHING,
	[FSDB_PIECES_MAP] = "SELECT p.off,p.len,p.session,p.number,p.chunk_off,c.len,c.sum,"
			    "c.copies FROM fs_piece p LEFT JOIN fs_chunk c ON "
			    "c.session=p.session AND c.number=p.number" TOUCHING,
	[FSDB_PIECE_IS] = "SELECT 1 FROM fs_piece WHERE ino=?1 AND off=?2 AND len=?3 AND "
			  "session=?4 AND number=?5 AND chunk_off=?6",
	[FSDB_PIECE_ADD] = "INSERT INTO fs_piece VALUES(?1,?2,?3,?4,?5,?6)",
	[FSDB_PIECE_CUT] = "UPDATE fs_piece SET len=?3 WHERE ino=?1 AND off=?2",
	[FSDB_PIECE_DROP] = "DELETE FROM fs_piece WHERE ino=?1 AND off=?2",
	[FSDB_PIECE_INLINE] = "SELECT 1 FROM fs_piece WHERE ino=?1 AND off<?2 AND session=0 LIMIT "
			      "1",
	[FSDB_CHUNK_GET] = "SELECT len,sum,refs,since,copies FROM fs_chunk WHERE session=?1 AND "
			   "number=?2",
	[FSDB_CHUNK_ADD] = "INSERT INTO fs_chunk VALUES(?1,?2,?3,?4,1,0,?5) ON CONFLICT DO "
			   "UPDATE SET refs=refs+1,since=0",
	[FSDB_CHUNK_GIVE_UP] = "INSERT OR IGNORE INTO fs_chunk VALUES(?1,?2,0,?4,0,?3,'')",
	[FSDB_GIVEN_UP_DROP] = "DELETE FROM fs_chunk WHERE (session,number) IN (SELECT "
			       "session,number FROM fs_chunk WHERE len=0 AND since<?1 AND session "
			       "NOT IN (SELECT session FROM fs_session) LIMIT 20000)",
	[FSDB_CHUNK_REFER] = "UPDATE fs_chunk SET refs=refs+?3,since=iif(refs+?3=0,?4,0) WHERE "
			     "session=?1 AND number=?2",
	[FSDB_CHUNK_COPIES] = "UPDATE fs_chunk SET copies=?3 WHERE session=?1 AND number=?2",
	[FSDB_CHUNK_DROP] = "DELETE FROM fs_chunk WHERE session=?1 AND number=?2",
	[FSDB_CHUNKS] = "SELECT session,number,len,sum,refs,copies FROM fs_chunk WHERE "
			"(session,number)>(?1,?2) ORDER BY session,number",
	[FSDB_SESSION_GET] = "SELECT process FROM fs_session WHERE session=?1",
	[FSDB_SESSION_ADD] = "INSERT INTO fs_session VALUES(?1,?2,?3,?4,?5)",
	[FSDB_SESSION_BEAT] = "UPDATE fs_session SET seen=?2 WHERE session=?1",
	[FSDB_SESSION_DROP] = "DELETE FROM fs_session WHERE session=?1",
	[FSDB_SESSIONS] = "SELECT session,host,mount_point,process,seen FROM fs_session ORDER BY "
			  "session",
	[FSDB_SESSIONS_SILENT] = "SELECT session FROM fs_session WHERE seen<?1 LIMIT 1",
	[FSDB_HOLD] = "INSERT OR IGNORE INTO fs_held VALUES(?1,?2)",
	[FSDB_HELD] = "SELECT session FROM fs_held WHERE ino=?1 LIMIT 1",
	[FSDB_HELD_BY] = "SELECT ino FROM fs_held WHERE session=?1 LIMIT 1",
	[FSDB_HELD_DROP] = "DELETE FROM fs_held WHERE ino=?1 AND session=?2",
	[FSDB_LOCKS] = "SELECT session,owner,start,stop,exclusive FROM fs_lock WHERE ino=?1 AND "
		       "flock=?2 AND stop>=?3 AND start<=?4",
	[FSDB_LOCK_ADD] = "INSERT INTO fs_lock VALUES(?1,?2,?3,?4,?5,?6,?7)",
	[FSDB_LOCK_DROP] = "DELETE FROM fs_lock WHERE ino=?1 AND flock=?2 AND session=?3 AND "
			   "owner=?4 AND start=?5",
	[FSDB_LOCKS_DROP_OF] = "DELETE FROM fs_lock WHERE session=?1",
	[FSDB_WAIT_ADD] = "INSERT INTO fs_lock SELECT ?1,ifnull(max(flock),1)+1,?2,?3,?4,?5,?6 "
			  "FROM " WAITS_AT " HAVING total(stop=?5 AND exclusive=?6)=0",
	[FSDB_WAIT_DROP] = "DELETE FROM " WAITS_AT " AND stop=?5",
	/* `blocked` starts with the new wait, and adds the waits of the owners that block one. */
	[FSDB_WAIT_CYCLE] =
		"WITH RECURSIVE waits AS MATERIALIZED (SELECT * FROM fs_lock WHERE flock>=2), "
		"blocked(ino,session,owner,start,stop,exclusive) AS (VALUES(?1,?2,?3,?4,?5,?6) "
		"UNION SELECT w.ino,w.session,w.owner,w.start,w.stop,w.exclusive FROM " BLOCKERS
		" CROSS JOIN waits w ON w.session=h.session AND w.owner=h.owner LIMIT ?7) "
		"SELECT 1 FROM " BLOCKERS " WHERE h.session=?2 AND h.owner=?3 LIMIT 1",
	[FSDB_XATTR_GET] = "SELECT value FROM fs_xattr WHERE ino=?1 AND name=?2",
	[FSDB_XATTR_SET] = "INSERT INTO fs_xattr VALUES(?1,?2,?3) ON CONFLICT DO UPDATE SET "
			   "value=?3",
	[FSDB_XATTR_DROP] = "DELETE FROM fs_xattr WHERE ino=?1 AND name=?2",
	[FSDB_XATTR_DROP_ALL] = "DELETE FROM fs_xattr WHERE ino=?1",
	[FSDB_XATTRS] = "SELECT name FROM fs_xattr WHERE ino=?1 ORDER BY name",
	[FSDB_COUNT_INODES] = "SELECT count(*),sum(stored) FROM fs_inode",
	[FSDB_COUNT_CHUNKS] = "SELECT len,refs,copies FROM fs_chunk",
	[FSDB_COUNT_USED] =
		"SELECT (SELECT total(?1+ifnull(length(target),0)) FROM fs_inode)"
		"+(SELECT count(*)*?1 FROM fs_dentry)+(SELECT total(length(data)) FROM fs_inline)"
		"+(SELECT total(?2+length(name)+ifnull(length(value),0)) FROM fs_xattr)"
		"+(SELECT count(*)*?2 FROM fs_piece)+(SELECT total(((len+?4-1)/?4+1)*?4) "
		"FROM fs_chunk WHERE len>0 AND (refs>0 OR since>?3))",
	[FSDB_DATABASE_BYTES] = "SELECT page_count*page_size,freelist_count*page_size FROM "
				"pragma_page_count,pragma_page_size,pragma_freelist_count",
	[FSDB_SAVEPOINT] = "SAVEPOINT drover_files",
	[FSDB_ROLLBACK] = "ROLLBACK TO drover_files",
	[FSDB_RELEASE] = "RELEASE drover_files",
};

void fsdb_free(struct fsdb *db)
{
	if (!db)
		return;
	for (int i = 0; i < FSDB_SQL_N; i++)
		sqlite3_finalize(db->stmts[i]);
	free(db);
}

/* Tables without the view are an unfinished restore. Their rows must not be taken for the whole
 * file system, nor the namespace for one without chunks, so the error is not ERR_NOT_FOUND. */
static int prepare(struct fsdb_work *w, enum fsdb_sql which)
{
	int64_t is = 0;
	int code = connection_int(
		w->c, "SELECT count(*) FROM sqlite_schema WHERE sql='" FSDB_VIEW "'", 0, &is, w->e);

	if (code)
		return code;
	code = connection_prepare(w->c, texts[which], &w->db->stmts[which], w->e);
	if (is)
		return code;
	if (code)
		return fsdb_missing(w->e);
	sqlite3_finalize(w->db->stmts[which]);
	w->db->stmts[which] = NULL;
	return err_set(w->e, ERR_REFUSED,
		       "this file system is being restored; if 'drover restore' failed, repeat it");
}

int fsdb_missing(struct err *e)
{
	return err_set(e, ERR_NOT_FOUND,
		       "this namespace is not a file system (create one with 'drover fs create')");
}

int fsdb_ask(struct fsdb_work *w, enum fsdb_sql which, sqlite3_stmt **ret_stmt,
	     const struct value *with, int with_n)
{
	int code = w->db->stmts[which] ? 0 : prepare(w, which);

	if (code)
		return code;
	sqlite3_stmt *stmt = w->db->stmts[which];
	for (int i = 0; i < with_n; i++)
		connection_bind(stmt, i + 1, &with[i]);
	*ret_stmt = stmt;
	return fsdb_next(w, stmt);
}

int fsdb_next(struct fsdb_work *w, sqlite3_stmt *stmt)
{
	int rc = sqlite3_step(stmt);

	if (rc == SQLITE_ROW)
		return 1;
	int code = rc == SQLITE_DONE ? 0 : connection_error(w->c, w->e);
	sqlite3_reset(stmt);
	return code;
}

void fsdb_end(sqlite3_stmt *stmt)
{
	sqlite3_reset(stmt);
}

int fsdb_do(struct fsdb_work *w, enum fsdb_sql which, const struct value *with, int with_n)
{
	sqlite3_stmt *stmt;

	return fsdb_ask(w, which, &stmt, with, with_n);
}

int fsdb_has(struct fsdb_work *w, enum fsdb_sql which, const struct value *with, int with_n)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, which, &stmt, with, with_n);

	if (got > 0)
		fsdb_end(stmt);
	return got;
}

int fsdb_super(struct fsdb_work *w, enum fsdb_key key, int64_t *ret_value)
{
	sqlite3_stmt *stmt;
	int got = fsdb_ask(w, FSDB_SUPER_GET, &stmt, WITH(num(key)));

	if (got < 0)
		return got;
	*ret_value = got ? sqlite3_column_int64(stmt, 0) : 0;
	if (got)
		fsdb_end(stmt);
	return 0;
}

int fsdb_super_set(struct fsdb_work *w, enum fsdb_key key, int64_t value)
{
	return fsdb_do(w, FSDB_SUPER_SET, WITH(num(key), num((uint64_t)value)));
}
