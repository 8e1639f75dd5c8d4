/* Runs the file operations of a request (common/proto/fs.h), as a part of running its SQL (run.h).
 *
 * A reader that meets an operation that writes does nothing and sets run->writes. On the writer,
 * the rows that the operations change are captured as those of SQL are, so followers, snapshots,
 * replicas and backups need nothing new.
 *
 * A request never leaves the writer for an offloaded run: it is limited in what it may do
 * (FS_OPS_MAX, BODY_PIECES_MAX), and larger files are deleted incrementally.
 *
 * Threads: the connection's. */
#ifndef DROVER_AGENT_STORE_FS_RUN_FILES_H
#define DROVER_AGENT_STORE_FS_RUN_FILES_H

#include "agent/store/run/run.h"

/* Adds one result. ERR_NOT_FOUND: the namespace is not a file system; ERR_INVALID; ERR_LIMIT. */
int files_run(struct run *run, const struct sql_statement *q, struct err *e);

#endif
