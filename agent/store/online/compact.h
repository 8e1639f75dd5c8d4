/* Replaces a namespace's file by a copy without unused pages, while writes continue.
 *
 * 1. The worker copies a snapshot with VACUUM INTO. Unlike VACUUM, that keeps all rowids.
 * 2. It applies the entries that have been committed since, from the log, which is kept for it.
 * 3. When few are left, it offers the copy to the store's thread. At its next flush that applies
 * the rest, and puts the copy in the file's place (files_replace() in state.h).
 *
 * Nodes rewrite their files at different times, so the copy must have the file's digest. It is
 * given up if its schema differs.
 *
 * Connections that are open keep reading the old file, which stays as it was at that moment. They
 * are replaced before their next transaction (connection_is_replaced()).
 *
 * It needs free disk space for the used part of the file. A failure before step 3 leaves nothing
 * behind.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_COMPACT_H
#define DROVER_AGENT_STORE_ONLINE_COMPACT_H

#include "agent/store/online/worker.h"

/* Both run on the worker. `used_bytes` is an estimate of the copy's size. The copy has checksums if
 * the file has, or with `adds_checksums`. ERR_LIMIT: there is not enough space. */
int compact_file(struct worker *w, uint64_t used_bytes, bool adds_checksums, struct err *e);
int compact_check_space(struct worker *w, uint64_t used_bytes, struct err *e);
/* Store's thread, while the namespace has no open transaction. ERR_IO: the process must end. */
int compact_finish(struct namespace *ns, struct err *e);

#endif
