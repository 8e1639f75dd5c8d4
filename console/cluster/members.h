/* The members of the cluster as group 0 knows them, for `member`, `transfer` and `status`.
 *
 * cluster.ini only says which nodes to ask. Their answer is merged into the loaded configuration,
 * but not into the file: members that cluster.ini lacks are added, and roles are brought up to
 * date.
 */
#ifndef DROVER_CONSOLE_CLUSTER_MEMBERS_H
#define DROVER_CONSOLE_CLUSTER_MEMBERS_H

#include "common/proto/member.h"
#include "console/cluster/cluster.h"

/* Merges an array of {id, name, role, peer, rpc, key} into the configuration. *ret_more: there are
 * nodes that could not be asked before, because they or their keys were missing; the client knows
 * them now. New nodes are added at the end, and pointers to nodes stay valid. A removed node stays,
 * marked as removed and without a vote. */
int members_learn(struct cli *cli, const json_t *members, bool *ret_more, struct err *e);

/* The same for a configuration that nobody else reads. Returns true if it has changed. */
bool members_merge(struct cluster_conf *conf, const json_t *members);

/* Asks the other members for node keys that cluster.ini lacks, and writes them into the file. Keys
 * that cannot be had now are asked for next time. */
void members_complete(struct cli *cli);

/* Combines what all nodes know: {members: [...] (member_answer_list's), groups: [...]}. Each group
 * is reported by its leader; a group without one has leads = false. The caller frees it.
 * ERR_UNREACHABLE: no node answers. */
int members_list(struct cli *cli, json_t **ret_list, struct err *e);
const json_t *members_find(const json_t *list, uint32_t id);
/* Finds a node by id, name, or "leader" (of group 1), among all present and former members. */
const json_t *members_named(const json_t *list, const char *word);

/* Sends the request to the leader of group 0, and retries for a while if there is none. The caller
 * frees *ret_answer. */
int members_change(struct cli *cli, const struct member_request *r, json_t **ret_answer,
		   struct err *e);

/* How far a change of a node's membership has come. */
struct member_progress {
	bool done;		/* finished and committed in every group */
	unsigned groups, there; /* all groups, and those where the change is committed */
	unsigned placed; /* like `there`, but also counts groups with another uncommitted change */
	bool snapshot;	 /* a snapshot is being sent to it in some group */
	bool heard;	 /* it has answered some group's leader, or is being sent a snapshot */
	bool known;	 /* the leaders of all groups have reported */
	double percent;	 /* of the slowest group */
	int64_t entries, bytes; /* still to be sent, in all groups together */
};
/* wanted: "voter", "learner", "removed". Pure. */
void members_progress(const json_t *list, uint32_t id, const char *wanted,
		      struct member_progress *ret_progress);

/* Waits until the change is done, and shows the progress. Returns the exit code. */
int members_wait(struct cli *cli, uint32_t id, const char *name, const char *wanted,
		 uint64_t timeout_ms);

/* "voter" or "learner"; anything else is a replica. */
enum conf_role members_role(const char *word);

#endif
