/* Decides from the other members' status whether the cluster can do without this node's data.
 *
 * A committed entry is on a majority of the voters, so on at least one other than this node. If all
 * others have answered and still have their data, nothing exists only here. If a majority of them
 * also follows one leader in every group, that leader has every committed entry, and the cluster
 * does not need this node's vote while it catches up. A voter that is being repaired does not
 * answer, or reports a problem, so nodes are repaired one at a time.
 *
 * A replica has no vote and acknowledges nothing, so one intact source is enough for it.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_STARTUP_REPAIR_RULES_H
#define DROVER_AGENT_STARTUP_REPAIR_RULES_H

#include "common/config/conf.h"

#include <jansson.h>

enum repair_check {
	REPAIR_POSSIBLE,       /* only whether there are enough voters; needs no status */
	REPAIR_AFTER_HANDOVER, /* all checks but those of leaders: this node may still lead */
	REPAIR_NOW,
};

struct repair_scene {
	bool is_replica;      /* this node is a replica */
	uint64_t incarnation; /* its id; 0: none */
	uint32_t groups_n;
	unsigned voters_n; /* with this node, if it is one */
	unsigned others_n;
	struct repair_other { /* a voter or learner */
		uint32_t id;
		const char *name;
		bool is_voter;
		const json_t *status; /* NULL: it has not answered */
	} others[2 * CONF_NODES_MAX];
};

/* ERR_NOT_FOUND: there is no other voter. ERR_REFUSED: there are too few. ERR_BUSY: not now. The
 * text says what is missing, and can follow "because". */
int repair_rules_judge(const struct repair_scene *s, enum repair_check check, struct err *e);

#endif
