/* Continuous backup: the cluster ships base copies, its log and file contents to a repository
 * (agent/backup/repository/repository.h).
 *
 * The target is a row of group 0, and the leader of group 0 runs the shipper (shipper.h). Every
 * other member asks it for its progress once a second, reports that as its own status, and keeps
 * the log entries and removed chunks that are not shipped yet, as far as its disk allows. No
 * request ever waits for the target.
 *
 * RPC_BACKUP takes a JSON object with an "op", and returns the status:
 *
 *   status
 *   create  "target"   creates the repository, or returns its settings as "previous"; with
 *                      "same_key", the key must be that of the current target; "schedules" in the
 *                      response says that the agent knows "verify_every_ms"
 *   check   "target"   checks that this node can write to the repository
 *   enable  "target"   stores the target: repository.h, "max_lag_ms", "retain_ms", "base_every_ms"
 *                      and "verify_every_ms", which stays as it is if it is missing
 *   target             adds the stored "target" with its secrets, which admins can also read in a
 *                      snapshot of group 0
 *   disable "permanent"   records why there is no target, in the row `backup_off`: {"off": REASON}
 *   restored           records that as the reason
 *   now     "time_us", "base"   ships at once what was acknowledged by then; may be repeated
 *
 * Threads: "backup" follows the target and the leader, and never touches the repository.
 * "backup-call" serves one RPC.
 */
#ifndef DROVER_AGENT_BACKUP_BACKUP_H
#define DROVER_AGENT_BACKUP_BACKUP_H

#include "common/err.h"

struct service;

/* The service must exist until the process ends. Does nothing on a read replica. */
int backup_start(struct service *service, struct err *e);

#endif
