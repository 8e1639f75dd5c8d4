/* Decides whether this node's data may become a base copy. A copy of wrong data would in time
 * replace the good ones.
 *
 * The copy is refused if the node has had a damaged database at any time since the copy began, even
 * one that is repaired by now. It is also refused if, at a barrier after it, the node's digests
 * differ from a majority's, or from another voter's while none agrees (agent/repair/crosscheck.h).
 * If no voter answers in time, it is accepted as not compared.
 *
 * Threads: one at a time; base_check_data() on any while no other function runs.
 */
#ifndef DROVER_AGENT_BACKUP_BASE_CHECK_H
#define DROVER_AGENT_BACKUP_BASE_CHECK_H

#include "agent/backup/groups.h"
#include "agent/backup/repository/inventory.h"

struct base_check {
	struct service *service;
	const atomic_bool *stop;
	uint64_t findings;			 /* of all stores, at the beginning */
	uint64_t barriers[INVENTORY_GROUPS_MAX]; /* 0: there is none yet */
};

/* Call it before the data is copied. */
void base_check_begin(struct base_check *c, struct service *svc, const atomic_bool *stop);
/* Call it afterwards. The nodes compute their digests while the copy is uploaded. */
void base_check_request(struct base_check *c, struct chunk_cluster *cluster, uint32_t group);
/* ERR_REFUSED: what is known by now refuses the copy. It does not wait. */
int base_check_data(const struct base_check *c, struct err *e);
/* Waits for the comparisons, the longer the more `bytes` the copy has. *ret_voters is an array of
 * the names of those that agree, which is empty unless every group was compared. */
int base_check_finish(const struct base_check *c, uint64_t bytes, json_t **ret_voters,
		      struct err *e);

/* Whether the comparison's outcome suggests that this node's data is wrong. */
static inline bool base_check_is_refuted(const struct service_comparison *c)
{
	return c->differs || (c->settled && c->disputed && !c->same_as);
}

#endif
