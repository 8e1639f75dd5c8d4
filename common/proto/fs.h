/* The metadata of `drover fs`: operations on files and directories, and how they travel.
 *
 * A file system is a namespace whose tables agent/store/fs/ defines. Every operation is decided by
 * C code on the node that runs it, and its reply has the exact errno (Linux's numbers). Operations
 * travel as SQL: a request with the single statement FS_STATEMENT, whose parameter is a blob of one
 * or more encoded operations, answered by one row with one blob that holds a reply for each. So
 * they are routed, forwarded, logged and repeated safely as any other SQL request: a request sent
 * again with the same (client, sequence) is executed once. Send requests with an operation that
 * changes something as SQL_WRITE (fs_writes), others as SQL_READ at the level that is needed.
 *
 * The operations of one request run in order and are committed together. One that fails has changed
 * nothing, and those after it still run, except those with FS_AFTER: so a file is made, written and
 * renamed to its place in one request, or not at all. Any operation that changes something and
 * names a session fails with ESTALE if that has ended; one that names none belongs to the session
 * of the request's last FS_WRITE, if there is one. The store remembers answers up to 4 KiB for
 * repeated requests; a request that changes something is limited to FS_OPS_MAX operations and asks
 * for FS_BRIEF replies if it has more than FS_FULL_OPS_MAX, so that its answer always fits.
 *
 * Contents are in chunks (common/proto/chunk.h), or in the metadata if the whole file has at most
 * FS_INLINE_MAX bytes. A piece says which bytes of a file are in which chunk. Pieces never overlap;
 * where there is none, the file has a hole. When a file with FS_INLINE gets pieces that do not
 * cover it all, its old bytes stay in the metadata, as a piece of session 0: FS_MAP of the inode
 * `number` with FS_INLINE has its bytes, from chunk_offset on. FS_PATCH makes such pieces too.
 *
 * A session belongs to one mount or command. A chunk's id contains the session that wrote it, and a
 * FS_WRITE is refused with ESTALE when its session has ended: whatever a client does after its end
 * has no effect. A session that is silent for FS_SILENCE_MS ends.
 *
 * Nodes of feature level 2 ignore flags that they do not know, so whatever must not be ignored is a
 * new verb. Those marked "level 3" may be sent once FS_PROBE has succeeded.
 *
 * Threads: pure. Encoders have sticky failures, as in buf.h; decoded slices point into the input.
 */
#ifndef DROVER_COMMON_PROTO_FS_H
#define DROVER_COMMON_PROTO_FS_H

#include "common/proto/chunk.h"
#include "common/proto/sql.h"

#define FS_ROOT 1
#define FS_NAME_MAX 255
#define FS_PATH_MAX 4096		    /* of FS_WALK and of a symbolic link's target */
#define FS_INLINE_MAX 16384		    /* a file of at most so many bytes needs no chunk */
#define FS_CAPABILITY "security.capability" /* the extended attribute that writes remove */
#define FS_XATTR_MAX 65536
#define FS_COPIES_MAX 8
#define FS_OPS_MAX 1024
#define FS_FULL_OPS_MAX 16
#define FS_REQUEST_BYTES_MAX (4u << 20)
#define FS_NUMBERS 1000 /* inode numbers that FS_NUMBERS_TAKE gives at once */
#define FS_SILENCE_MS 60000
#define FS_TRASH_HOURS_MAX (24 * 365 * 10)

enum fs_verb {
	/* Reads. `ino` is the file or directory unless said otherwise. */
	FS_FIND = 1, /* the entry `name` of directory `ino`: attr, link. FS_WITH_MAP: if `number`
			is 1, data is all of a file's FS_MAP. ESTALE if `session` has ended */
	FS_WALK, /* path `name` from directory `ino`: attr, link. FS_NOFOLLOW: not the last link.
		    If only the last part does not exist: ENOENT, and `number` is its directory */
	FS_STAT, /* attr; link */
	FS_LIST, /* entries of directory `ino` behind `name` ("": from the first), at most
		    `length`: data, more; attr of the directory. FS_ATTRS: with their attributes */
	FS_MAP,	 /* attr, and the pieces that touch `length` bytes from `offset` on: data, or
		    the whole content if attr.flags has FS_INLINE. `length` 0: to the end;
		    more: go on behind the last piece */
	FS_XATTR_GET,  /* data */
	FS_XATTR_LIST, /* data: names, each ended by a NUL */
	FS_LOCK_TEST,  /* EAGAIN: somebody else's lock is in the way */
	FS_INFO,       /* data: fs_info */
	FS_CHUNKS,     /* chunks behind chunk (session, number), at most `length`; `to` not 0: only
			  those     that node `to` has or had: data (fs_chunk), more */
	FS_CHUNKS_KNOWN, /* data: chunk ids; answered by data: one fs_chunk_state each, about the
			    copies of node `to` */
	FS_SESSIONS,	 /* data: fs_session */
	FS_PROBE,	 /* does nothing; the request is refused below feature level 3 */
	FS_LOCK_FIND,	 /* level 3. As FS_LOCK_TEST, but succeeds; data: the fs_lock that is in the
			    way, or nothing */
	/* Level 3. Searches for pieces to compact, from `offset` of file `ino` on, in the files
	   whose ctime is at least `atime`; those with a ctime after `mtime` count as still being
	   written. more: continue at offset `number` of the file attr; data: pieces of that file,
	   or none. */
	FS_FRAGMENTS,

	/* Writes. Each sets the times that POSIX says; `attr` in the reply is the changed file's.
	 * For FS_MAKE, FS_LINK and FS_REMOVE, `number` is the directory's generation, which they
	 * have raised by one: a client that has caused every increment knows its entries. */
	FS_FORMAT =
		64, /* makes the tables and the root in an empty namespace: mode, uid, gid; `length`
		       copies of each chunk; `number`: hours that removed chunks are kept. EEXIST */
	FS_MAKE,   /* makes `name` in directory `ino`: mode (with its type), uid, gid, rdev, data (a
		      link's target); `to`: its inode number, from FS_NUMBERS_TAKE, or 0. EEXIST;
		      without FS_EXCLUSIVE an existing file is no error: attr is its, number 0 */
	FS_WRITE,  /* session; the pieces in data replace what was there, or data is the whole
		      content if flags has FS_INLINE; `length`, if set: the file has at least this
		      size; mtime, if set. FS_CUT: nothing else remains of the file. ENODATA: a
		      chunk that it names was given up by all, and may be deleted already */
	FS_SET,	   /* those of mode, uid, gid, size (`length`), atime, mtime that are set;
		      FS_ATIME_NOW, FS_MTIME_NOW. uid or gid without mode clear setuid and setgid,
		      as chown(2) does. For writes and truncation, a mount's kernel does that */
	FS_PUNCH,  /* `length` bytes from `offset` on become a hole; the size stays */
	FS_GROW,   /* the size becomes at least `length` */
	FS_LINK,   /* `to_name` in directory `to` becomes another name of file `ino`. FS_HELD: even
		      if that has no name */
	FS_REMOVE, /* the entry `name` of directory `ino`. FS_DIR: it must be an empty directory,
		      else it must not be a directory. FS_HELD: `session` has the file open, so that
		      it lives until FS_RELEASE */
	FS_RENAME, /* `name` in directory `ino` becomes `to_name` in `to`. FS_NOREPLACE,
		      FS_EXCHANGE; FS_HELD: for the file that is replaced. `number` of the reply:
		      its inode */
	FS_RELEASE,    /* `session` has closed the removed file `ino` */
	FS_XATTR_SET,  /* name, data; FS_EXCLUSIVE: it must be new, FS_REPLACE: it must exist */
	FS_XATTR_DROP, /* name */
	FS_LOCK,  /* of `session` and its `number` (an owner) on `length` bytes (0: to the end) from
		     `offset` on; mode F_RDLCK, F_WRLCK, F_UNLCK; FS_FLOCK: flock's, on the whole
		     file. EAGAIN */
	FS_JOIN,  /* a new session: name (its host), to_name (its mount point), `length` (its
		     process): number */
	FS_BEAT,  /* `session` is alive: send it every FS_SILENCE_MS / 3. ESTALE: it has ended */
	FS_LEAVE, /* `session` ends, with its locks and the removed files that it held */
	FS_NUMBERS_TAKE, /* `session` gets inode numbers: number, the first of FS_NUMBERS */
	FS_GIVE_UP,	 /* data: chunk ids of `session` that nothing refers to, for collection */
	FS_LOCK_WAIT,	/* level 3. Records that the owner waits for this lock, given as for FS_LOCK
			   without FS_FLOCK; with mode F_UNLCK, that it no longer does. EDEADLK: the
			   owners would wait for each other */
	FS_JOIN_READER, /* level 3. FS_JOIN for a user who may only read. Such a user can also send
			   FS_BEAT, FS_LEAVE, and FS_LOCK and FS_LOCK_WAIT without F_WRLCK */
	FS_PATCH,  /* level 3. Like FS_WRITE; data: ranges below FS_INLINE_MAX, which go into the
		      metadata. The rest of the file stays as it is */
	FS_APPEND, /* level 3. Like FS_WRITE, but the offsets of the pieces count from the end of
		      the file. FS_INLINE: data is the bytes; EOVERFLOW if they would end after
		      FS_INLINE_MAX */
	FS_MAKE_UNNAMED, /* level 3. Like FS_MAKE, for a regular file without a name, which
			    `session` holds until FS_RELEASE */
	/* Both level 3, and only for users who may drop the namespace. */
	FS_CONFIGURE, /* those that are set: `number`, the trash period in hours; `length`, the
			 quota in bytes, or 0. A write that would exceed it fails with EDQUOT */
	FS_PURGE,     /* ends the trash period of all chunks that are unused now */

	/* Writes of the agents' own background work (agent/chunks/). */
	/* Ends sessions that have been silent for too long; number: how many. Also deletes what is
	 * left of large files. Call it at least every FS_SILENCE_MS / 2: after a longer gap, in
	 * which no heartbeat could arrive, the sessions' timeouts restart. */
	FS_EXPIRE = 128,
	/* data: fs_copy, for each a change of who holds which chunk; number: how many were made.
	 * FS_SPARE: a copy is marked as bad or removed only if the other nodes have at least
	 * fs_info.copies good ones. */
	FS_COPY,
	FS_FORGET, /* data: ids of chunks without any copy left */
	/* Level 3. data: a piece that describes a new chunk of `session`, then the pieces of file
	   `ino` whose bytes it holds, in order. Those that are unchanged now refer to the new
	   chunk; number: how many. The file's attributes stay the same, so one generation can have
	   several maps. */
	FS_COMPACT,
};

enum fs_flag {
	FS_NOFOLLOW = 1 << 0,
	FS_ATTRS = 1 << 1,
	FS_EXCLUSIVE = 1 << 2,
	FS_INLINE = 1 << 3,
	FS_CUT = 1 << 4,
	FS_ATIME_NOW = 1 << 5,
	FS_MTIME_NOW = 1 << 6,
	FS_DIR = 1 << 7,
	FS_HELD = 1 << 8,
	FS_NOREPLACE = 1 << 9,
	FS_EXCHANGE = 1 << 10,
	FS_REPLACE = 1 << 11,
	FS_FLOCK = 1 << 12,
	FS_BRIEF = 1 << 13,    /* the reply has only its error */
	FS_AFTER = 1 << 14,    /* only if the operation before it was done; else ECANCELED */
	FS_SETTINGS = 1 << 15, /* of FS_INFO: only volume, copies, trash_hours and quota; the rest,
				  which takes long in a large file system, may be 0 */
	FS_SPARE = 1 << 16,
	FS_MARK_LOST = 1 << 17, /* of FS_CHUNKS: report FS_COPY_LOST; level 2 ignores this */
	FS_WITH_MAP = 1 << 18,
	FS_UNPRIVILEGED = 1 << 19, /* a write clears setuid and setgid */
};

/* One bit for each field of an operation. */
enum fs_field {
	FS_HAS_INO = 1 << 0,
	FS_HAS_NAME = 1 << 1,
	FS_HAS_TO = 1 << 2,
	FS_HAS_TO_NAME = 1 << 3,
	FS_HAS_SESSION = 1 << 4,
	FS_HAS_NUMBER = 1 << 5,
	FS_HAS_FLAGS = 1 << 6,
	FS_HAS_MODE = 1 << 7,
	FS_HAS_UID = 1 << 8,
	FS_HAS_GID = 1 << 9,
	FS_HAS_RDEV = 1 << 10,
	FS_HAS_OFFSET = 1 << 11,
	FS_HAS_LENGTH = 1 << 12,
	FS_HAS_ATIME = 1 << 13,
	FS_HAS_MTIME = 1 << 14,
	FS_HAS_DATA = 1 << 15,
};

/* A field is sent if its bit is in `has`, or if it is not 0 or empty. After decoding, `has` names
 * those that were sent; only FS_SET and FS_WRITE distinguish a field of 0 from one that is not set.
 */
struct fs_op {
	enum fs_verb verb;
	uint32_t has;
	uint32_t flags;
	uint64_t ino, to;
	struct slice name, to_name;
	uint64_t session, number;
	uint32_t mode, uid, gid, rdev;
	uint64_t offset, length;
	int64_t atime_ns, mtime_ns; /* since 1970 */
	struct slice data;
};

struct fs_attr {
	uint64_t ino;
	uint32_t flags; /* FS_INLINE */
	uint32_t mode;	/* with the type, as st_mode */
	uint32_t uid, gid, nlink, rdev;
	uint64_t size;
	uint64_t stored; /* bytes in pieces, without holes */
	int64_t atime_ns, mtime_ns, ctime_ns;
	uint64_t generation; /* rises with each change of the contents or a directory's entries */
	uint64_t parent;     /* directories */
};

struct fs_reply {
	int error; /* an errno; 0: done */
	bool has_attr, more;
	struct fs_attr attr;
	uint64_t number;
	struct slice data; /* of FS_FIND, FS_WALK and FS_STAT: a symbolic link's target */
};

bool fs_writes(enum fs_verb verb);
/* The mode of a file after a change of its owner, or a write by an unprivileged user. */
uint32_t fs_without_setuid(uint32_t mode);
/* Whether agents refuse one of these encoded operations below feature level 3. */
bool fs_needs_level_3(struct slice ops);
/* Whether one of them is only for users who may drop the namespace. */
bool fs_needs_admin(struct slice ops);

void fs_op_put(struct buf *b, const struct fs_op *op);
/* false: nothing is left, or r->bad. */
bool fs_op_next(struct rd *r, struct fs_op *ret_op);
void fs_reply_put(struct buf *b, const struct fs_reply *reply);
bool fs_reply_next(struct rd *r, struct fs_reply *ret_reply);

/* What lists in `data` consist of. All *_next functions return false when nothing is left, or with
 * r->bad. */

/* Which bytes of a file are in which chunk. */
struct fs_piece {
	uint64_t offset, length;  /* in the file */
	uint64_t session, number; /* the chunk */
	uint32_t chunk_offset;
	uint32_t chunk_length, sum; /* of the whole chunk: chunk_sum() */
	uint32_t nodes_n;
	uint32_t nodes[FS_COPIES_MAX]; /* that have a good copy */
};
void fs_piece_put(struct buf *b, const struct fs_piece *p);
bool fs_piece_next(struct rd *r, struct fs_piece *ret_piece);

/* Bytes of a file, at least one and below FS_INLINE_MAX. */
void fs_range_put(struct buf *b, uint64_t offset, struct slice bytes);
bool fs_range_next(struct rd *r, uint64_t *ret_offset, struct slice *ret_bytes);

struct fs_entry {
	struct slice name;
	uint64_t ino;
	uint32_t type; /* S_IFMT bits of the mode */
	bool has_attr;
	struct fs_attr attr;
};
void fs_entry_put(struct buf *b, const struct fs_entry *entry);
bool fs_entry_next(struct rd *r, struct fs_entry *ret_entry);

struct fs_info {
	uint64_t volume; /* in the ids of its chunks */
	uint32_t copies, trash_hours;
	uint64_t files, bytes; /* inodes; their size in pieces and inline */
	uint64_t chunks, chunk_bytes;
	uint64_t missing; /* chunks in use with fewer good copies than `copies` */
	uint64_t lost;	  /* of them, without any */
	uint64_t gone;	  /* chunks that wait for their deletion */
	uint32_t sessions;
	/* 0 from nodes of level 2. */
	uint64_t quota_bytes, used_bytes; /* both 0 without a quota */
	uint64_t gone_bytes;		  /* on disk, with all copies */
	uint64_t metadata_bytes;	  /* of the namespace's database, on each node */
};
void fs_info_put(struct buf *b, const struct fs_info *info);
bool fs_info_get(struct slice in, struct fs_info *ret_info);

/* BAD: damaged, or moved to another node. Nobody relies on it, and its own node drops it when
 * enough others have proven good. LOST, never stored: recorded as good, but not counted by FS_INFO,
 * because its node was removed or has been away for too long. */
enum fs_copy_state { FS_COPY_GOOD = 1, FS_COPY_BAD = 2, FS_COPY_NONE = 3, FS_COPY_LOST = 4 };
struct fs_chunk {
	uint64_t session, number;
	uint32_t length, sum;
	bool gone; /* nothing refers to it */
	uint32_t nodes_n;
	struct {
		uint32_t node;
		enum fs_copy_state state;
	} copies[FS_COPIES_MAX];
};
void fs_chunk_put(struct buf *b, const struct fs_chunk *c);
bool fs_chunk_next(struct rd *r, struct fs_chunk *ret_chunk);

void fs_id_put(struct buf *b, uint64_t session, uint64_t number);
bool fs_id_next(struct rd *r, uint64_t *ret_session, uint64_t *ret_number);

/* May an agent delete its copy? Only for FS_CHUNK_DEAD; every doubt is FS_CHUNK_KEEP. */
enum fs_chunk_state {
	FS_CHUNK_KEEP = 1, /* in use, or not known, and its session may still name it */
	FS_CHUNK_DEAD = 2, /* not in use for longer than trash_hours, or never, and its session has
			      ended */
	/* In use, but not known to be on node `to`, which keeps it and reports it. */
	FS_CHUNK_STRAY = 3,
};

struct fs_copy {
	uint64_t session, number;
	uint32_t node;
	enum fs_copy_state state; /* NONE: the node has no copy any more */
};
void fs_copy_put(struct buf *b, const struct fs_copy *c);
bool fs_copy_next(struct rd *r, struct fs_copy *ret_copy);

struct fs_lock {
	uint64_t session, owner;
	uint64_t offset, length; /* length 0: to the end */
	bool exclusive;
};
void fs_lock_put(struct buf *b, const struct fs_lock *lock);
bool fs_lock_next(struct rd *r, struct fs_lock *ret_lock);

struct fs_session {
	uint64_t session;
	struct slice host, mount_point;
	uint64_t process;
	int64_t seen_ns;
};
void fs_session_put(struct buf *b, const struct fs_session *s);
bool fs_session_next(struct rd *r, struct fs_session *ret_session);

#endif
