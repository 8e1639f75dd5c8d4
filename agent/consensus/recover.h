/* Lets one surviving node continue a cluster whose majority is permanently lost.
 *
 * This runs offline, with the data directory locked. It appends to each group's log a CONFIG entry
 * that names only this node, in a new term above all terms in the log. When the node starts, it is
 * the only voter of every group and elects itself, and everything in its log becomes committed,
 * even if it was not before. Entries that only the others had acknowledged are lost: recover_look
 * says how far each group's log reaches, so that the operator can judge.
 *
 * The file `recovered` in the data directory exists until group 0's table of members names this
 * node alone (registration.h). Until then no node is added to a group (reconcile.h). Afterwards
 * ids, names and keys of the lost nodes belong to removed members, so a lost node that comes back
 * is refused. The cluster is then completed node by node (drover member add).
 *
 * The file `given-up` stays in the data directory: it has the ids of the abandoned nodes. Together
 * they may still be a majority of the old cluster, so `drover start` does not start them.
 *
 * After an interruption, run it again: groups that have their entry already are left as they are.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_CONSENSUS_RECOVER_H
#define DROVER_AGENT_CONSENSUS_RECOVER_H

#include "agent/consensus/core.h"
#include "common/config/conf.h"
#include "common/disk.h"

struct recover_group {
	uint64_t last_index;
	uint64_t term;	  /* of the last entry */
	uint64_t time_us; /* of its newest batch, by its leader's clock; 0: not known */
	unsigned members_n;
	uint32_t members[RAFT_PEERS_MAX]; /* as far as this node knows; the others are abandoned */
	bool done;			  /* the configuration names only this node already */
};

struct recover;

/* Opens and recovers the log. ERR_CORRUPT …; ERR_NOT_FOUND: there are no data to continue with;
 * ERR_REFUSED: this node is a replica. *ret_behind (may be NULL): this node had lost its own data
 * and has not caught up since. */
int recover_open(struct recover **ret_recover, const struct agent_conf *conf, bool *ret_behind,
		 struct err *e);
void recover_free(struct recover *r);
void recover_look(const struct recover *r, uint32_t group, struct recover_group *ret_group);
/* Writes the flag file, then the entries. */
int recover_force(struct recover *r, struct err *e);

/* The flag file `recovered`: does it exist; remove it. */
int recover_pending(const struct agent_conf *conf, const struct disk *disk, bool *ret_pending,
		    struct err *e);
int recover_done(const struct agent_conf *conf, const struct disk *disk, struct err *e);

#endif
