/* Finds out whether SQLite's recovery has dropped frames that a checkpoint had already copied.
 *
 * Recovery ends silently at the first invalid frame of a WAL, because that is what a crash leaves.
 * If the frame was damaged later instead, the frames before it hide newer pages of the file, and
 * the database is a mixture of two states in which every page has a valid checksum.
 *
 * A checkpoint syncs the WAL first, so a crash never drops a frame that is in the file. The frames
 * after the recovered end are therefore compared with the file, by their serials (checksum.h).
 * Frames that were lost without having been copied are noticed by the namespace's applied index
 * instead (group_meta.h).
 *
 * The exception is a crash that tears the WAL's header while the WAL is being restarted. Recovery
 * then drops every frame, but all of them have been copied, so the file is whole.
 *
 * Call it on the first connection after a start, before any write. Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_WAL_TAIL_H
#define DROVER_AGENT_STORE_SQLITE_WAL_TAIL_H

#include "agent/store/sqlite/connection.h"

/* ERR_CORRUPT with REASON_DAMAGED if such frames were dropped. Skips files without checksums. */
int wal_tail_check(struct connection *c, struct err *e);

#endif
