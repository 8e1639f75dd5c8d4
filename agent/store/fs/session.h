/* Sessions of a file system: their life, and the locks that end with them.
 *
 * A user who may only read (w->reader) can have a session too, for shared locks. Its row has the
 * complement of the process id, which is negative. Readers can use only such sessions, and writers
 * only the others.
 *
 * Threads and errors as in fsdb.h.
 */
#ifndef DROVER_AGENT_STORE_FS_SESSION_H
#define DROVER_AGENT_STORE_FS_SESSION_H

#include "agent/store/fs/fsdb.h"

/* ESTALE: the session has ended, or a reader uses a writer's session or vice versa. */
int fsdb_session_check(struct fsdb_work *w, uint64_t session);
/* Whether a reader may send this operation. */
bool fsdb_reader_may(const struct fs_op *op);
/* Readers must not fill the disks. ENOLCK: the operation would add a session or a lock for one, and
 * the file system had 50,000 of these at the start of the request. */
int fsdb_reader_check_space(struct fsdb_work *w, const struct fs_op *op);

/* FS_JOIN and FS_JOIN_READER, FS_BEAT, FS_LEAVE, FS_NUMBERS_TAKE, FS_RELEASE, FS_EXPIRE,
 * FS_SESSIONS. */
int fsdb_session_join(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int fsdb_session_beat(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int fsdb_session_leave(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int fsdb_session_numbers(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int fsdb_session_release(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int fsdb_session_expire(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);
int fsdb_session_list(struct fsdb_work *w, const struct fs_op *op, struct fs_reply *reply);

#endif
