/* Connects the limits of file systems (agent/store/fs/quota.h) with the monitoring of the nodes'
 * disks (agent/chunks/pressure.h).
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_FILE_LIMITS_H
#define DROVER_AGENT_REQUEST_FILE_LIMITS_H

/* Whether this node has executed a file operation that writes since the last call. */
bool file_limits_were_consulted(void);
/* While `full`, operations that need space fail with ENOSPC. */
void file_limits_set_disks_full(bool full);

#endif
