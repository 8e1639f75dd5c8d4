/* What `drover` has a local `droverd replay` do with a repository. A request is a JSON object with
 * a "target" (repository.h) and an "op":
 *
 *   list                                                                -> inventory.h
 *   search   "query"                                                     -> stored_search.h
 *   extract  struct extract_options, with "seq" and "tx" for a position -> extract.h
 *   log      as in log_export.h
 *   verify   "dir", "latest"                                            -> verification.h
 *
 * A verification stores its outcome in the repository, where the cluster finds it. If that fails,
 * the result has the reason as "not_recorded".
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_OFFLINE_H
#define DROVER_AGENT_BACKUP_REPOSITORY_OFFLINE_H

#include "common/buf.h"
#include "common/err.h"

int offline_serve(struct slice request, struct buf *response, struct err *e);

#endif
