/* What the backup and the alerts ask of the cluster's groups. Every call blocks for a bounded time.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_BACKUP_GROUPS_H
#define DROVER_AGENT_BACKUP_GROUPS_H

#include "agent/chunks/cluster.h"
#include "agent/request/base/service.h"
#include "common/proto/change.h"

/* Has the group's leader confirm its commit index, and waits until this node has applied it. */
int groups_confirm(struct service *svc, uint32_t group, uint64_t *ret_index, struct err *e);
/* Reads the backup's target as of an applied index of group 0; NULL: there is none. */
int groups_read_target(struct service *svc, uint64_t index, json_t **ret_target, struct err *e);
/* On the leader of group 0. NULL removes it. */
int groups_write_target(struct service *svc, const json_t *target, struct err *e);
/* The same for any row of `secrets` that holds JSON and is masked in the log. */
int groups_read_secret(struct service *svc, const char *name, uint64_t index, json_t **ret_value,
		       struct err *e);
int groups_write_secret(struct service *svc, const char *name, const json_t *value, struct err *e);

/* The ids of the voters and learners, this node first. ret_ids has room for CONF_NODES_MAX. */
size_t groups_members(struct service *svc, uint32_t *ret_ids);
/* Has every node compute the group's digests at the entry *ret_index. */
int groups_barrier(struct service *svc, struct chunk_cluster *cluster, uint32_t group,
		   uint64_t *ret_index, struct err *e);

/* Passes some committed entries from `from` on to take(). If this node's log begins later, they
 * come from another member. ERR_NOT_FOUND: no reachable member has that entry. */
typedef int groups_take(void *ctx, const struct log_entry *entry, struct err *e);
int groups_read_log(struct service *svc, struct chunk_cluster *cluster, uint32_t group,
		    uint64_t from, groups_take *take, void *ctx, struct err *e);

#endif
