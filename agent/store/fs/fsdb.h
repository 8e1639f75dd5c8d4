/* The tables of a file system (common/proto/fs.h), and what all its operations need.
 *
 * A namespace is a file system if it has the tables below and the view fs_volume, which is made
 * last: from then on SQL may only read there (schema.files). A restore also creates it last
 * (console/data/backup/restore_files.h), and until then all operations are refused.
 *
 *   fs_super    settings and counters, by enum fsdb_key
 *   fs_inode    one row for each file, directory, link …; attributes. `parent`: of directories
 *   fs_dentry   the tree: which name in which directory is which inode
 *   fs_inline   contents that are in the metadata
 *   fs_piece    which bytes of a file are in which chunk. Pieces never overlap. A piece of session
 *               0 is in no chunk: its bytes are at the same offset in the file's fs_inline row,
 *               which was there before the file grew
 *   fs_chunk    every chunk that was ever used: how many pieces refer to it, since when none does,
 *               and the nodes that have a copy: in "1 3 -2", node 2 has a damaged one
 *   fs_session  the clients that have mounted the file system
 *   fs_held     removed files that a session has open. Session 0: nobody has, and their pieces are
 *               being deleted incrementally (FS_EXPIRE)
 *   fs_lock     advisory locks, and their waiters (lock.h)
 *   fs_xattr    extended attributes
 *
 * Times are in ns since 1970, by the clock of the leader at the time. Contents that a file
 * no longer has leave fs_chunk's row with `refs` 0, and the agents delete the copies later.
 *
 * Functions that carry out operations return 0, an errno above 0 with nothing changed, or a
 * negative ERR_* with w->e set, after which the whole request must be undone.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_FS_FSDB_H
#define DROVER_AGENT_STORE_FS_FSDB_H

#include "agent/store/sqlite/connection.h"
#include "common/proto/fs.h"

#define FSDB_SIZE_MAX INT64_MAX /* of a file: SQLite's largest integer */
#define FSDB_LINKS_MAX 65000	/* hard links per file, as in ext4 */

enum fsdb_key {
	FSDB_FORMAT = 1, /* format version of these tables: 1 */
	FSDB_COPIES = 2,
	FSDB_TRASH_HOURS = 3,
	FSDB_VOLUME = 4,
	FSDB_NEXT_INODE = 5,
	FSDB_LAST_SESSION = 6,
	FSDB_WATCHED = 7,   /* when FS_EXPIRE last looked at the sessions */
	FSDB_RESUMED = 8,   /* since when FS_EXPIRE has run without a gap */
	FSDB_QUOTA = 9,	    /* in bytes; 0: none */
	FSDB_USED = 10,	    /* quota.h */
	FSDB_PURGED = 11,   /* chunks that were unused by this time are past their trash period */
	FSDB_RESTORED = 16, /* when it was last restored from a backup */
};

/* The statements, in the order of their texts in fsdb.c. */
enum fsdb_sql {
	FSDB_SUPER_GET,
	FSDB_SUPER_SET,
	FSDB_INODE_GET,
	FSDB_INODE_ADD,
	FSDB_INODE_SET,
	FSDB_INODE_DROP,
	FSDB_INODES,
	FSDB_ENTRY_GET,
	FSDB_ENTRY_ADD,
	FSDB_ENTRY_SET,
	FSDB_ENTRY_DROP,
	FSDB_ENTRY_ANY,
	FSDB_LIST,
	FSDB_LIST_ATTRS,
	FSDB_INLINE_GET,
	FSDB_INLINE_SET,
	FSDB_INLINE_DROP,
	FSDB_PIECES,
	FSDB_PIECES_MAP,
	FSDB_PIECE_IS,
	FSDB_PIECE_ADD,
	FSDB_PIECE_CUT,
	FSDB_PIECE_DROP,
	FSDB_PIECE_INLINE,
	FSDB_CHUNK_GET,
	FSDB_CHUNK_ADD,
	FSDB_CHUNK_GIVE_UP,
	FSDB_CHUNK_REFER,
	FSDB_CHUNK_COPIES,
	FSDB_CHUNK_DROP,
	FSDB_CHUNKS,
	FSDB_SESSION_GET,
	FSDB_SESSION_ADD,
	FSDB_SESSION_BEAT,
	FSDB_SESSION_DROP,
	FSDB_SESSIONS,
	FSDB_SESSIONS_SILENT,
	FSDB_HOLD,
	FSDB_HELD,
	FSDB_HELD_BY,
	FSDB_HELD_DROP,
	FSDB_LOCKS,
	FSDB_LOCK_ADD,
	FSDB_LOCK_DROP,
	FSDB_LOCKS_DROP_OF,
	FSDB_WAIT_ADD,
	FSDB_WAIT_DROP,
	FSDB_WAIT_CYCLE,
	FSDB_XATTR_GET,
	FSDB_XATTR_SET,
	FSDB_XATTR_DROP,
	FSDB_XATTR_DROP_ALL,
	FSDB_XATTRS,
	FSDB_COUNT_INODES,
	FSDB_COUNT_CHUNKS,
	FSDB_COUNT_USED,
	FSDB_DATABASE_BYTES,
	FSDB_GIVEN_UP_DROP,
	FSDB_SAVEPOINT,
	FSDB_ROLLBACK,
	FSDB_RELEASE,
	FSDB_SQL_N
};

/* Prepared when first needed, and kept for the connection's life. */
struct fsdb {
	sqlite3_stmt *stmts[FSDB_SQL_N];
	struct fs_info info; /* cached totals (info.h) */
	uint64_t info_until_us;
	int64_t swept_ns; /* chunk_row_sweep */
};
void fsdb_free(struct fsdb *db); /* for connection_close */

/* ERR_NOT_FOUND: the namespace is not a file system. */
int fsdb_missing(struct err *e);

/* What quota.c knows during a request. */
struct fsdb_quota {
	bool loaded, changed, disks_full;
	int64_t limit_bytes, used_bytes;
	int64_t free_until_ns; /* chunks that were unused by then cost nothing */
};

/* One request's operations on a connection. */
struct fsdb_work {
	struct connection *c;
	struct fsdb *db;
	struct err *e;
	int64_t now_ns;
	bool reader, reader_has_space; /* session.h */
	uint64_t session;	       /* is known to be alive; 0: none yet */
	uint64_t write_session;	       /* of the request's last FS_WRITE; 0: none */
	uint64_t next_inode;	       /* as in fs_super; 0: not read yet */
	uint32_t pieces;	       /* referenced by the request so far */
	struct fsdb_quota quota;
	struct buf *data; /* of the reply that is being made; cleared before each operation */
	size_t target_n;  /* fsdb_inode_get */
	uint8_t target[FS_PATH_MAX];
};

/* Parameters of a statement: fsdb_do(w, FSDB_PIECE_DROP, WITH(num(ino), num(offset))). */
static inline struct value num(uint64_t n)
{
	return (struct value){.type = VALUE_INT, .i = (int64_t)n};
}
static inline struct value bytes(struct slice s)
{
	return (struct value){.type = VALUE_BLOB, .s = s};
}
#define WITH(...)                            \
	(const struct value[]){__VA_ARGS__}, \
		(int)(sizeof((const struct value[]){__VA_ARGS__}) / sizeof(struct value))
#define WITH_NOTHING NULL, 0

/* Steps once. Returns 1 with a row in *ret_stmt, which fsdb_end must reset, 0 without one, or an
 * error. */
int fsdb_ask(struct fsdb_work *w, enum fsdb_sql which, sqlite3_stmt **ret_stmt,
	     const struct value *with, int with_n);
int fsdb_next(struct fsdb_work *w, sqlite3_stmt *stmt); /* as fsdb_ask, and resets at the end */
void fsdb_end(sqlite3_stmt *stmt);
/* For statements without rows. */
int fsdb_do(struct fsdb_work *w, enum fsdb_sql which, const struct value *with, int with_n);
/* Whether there is a row; or an error. */
int fsdb_has(struct fsdb_work *w, enum fsdb_sql which, const struct value *with, int with_n);

int fsdb_super(struct fsdb_work *w, enum fsdb_key key, int64_t *ret_value);
int fsdb_super_set(struct fsdb_work *w, enum fsdb_key key, int64_t value);

static inline struct slice fsdb_blob(sqlite3_stmt *stmt, int at)
{
	const void *p = sqlite3_column_blob(stmt, at);

	return bytes_of_sqlite(p, sqlite3_column_bytes(stmt, at));
}

#endif
