/* Copies a part of a group's log from a repository into a local file.
 *
 * The request has "path", "group", "incarnation", and the entries "first" and "last". For each
 * entry, the file has the size of its payload as a uint32_t of this machine, and the payload.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_LOG_EXPORT_H
#define DROVER_AGENT_BACKUP_REPOSITORY_LOG_EXPORT_H

#include "agent/backup/repository/stored_log.h"

/* ERR_NOT_FOUND: the repository lacks some of them. */
int log_export(struct repository *r, const struct inventory *v, const json_t *request,
	       struct err *e);

#endif
