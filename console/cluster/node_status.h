/* Decodes the status of an agent, for the verdict and for the console's samples. It comes from
 * RPC_STATUS, or from the live statistics, which contain only the values that change often.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_CLUSTER_NODE_STATUS_H
#define DROVER_CONSOLE_CLUSTER_NODE_STATUS_H

#include "common/config/conf.h"
#include "common/json.h"

#define STATUS_GROUPS_MAX 33  /* meta and 32 data groups */
#define STATUS_FAULTS_MAX 256 /* maximum for one node at once, which is also the agent's limit */

enum role {
	ROLE_NONE, /* unknown */
	ROLE_FOLLOWER,
	ROLE_CANDIDATE,
	ROLE_LEADER,
	ROLE_LEARNER,
	ROLE_REPLICA,
};
const char *role_name(enum role role); /* "-" for none */

/* A group as one node has it. */
struct group_status {
	uint16_t group;	 /* 0: the meta group */
	uint8_t role;	 /* enum role */
	uint32_t leader; /* id; 0: unknown */
	uint64_t term;
	uint64_t first, last, synced, committed, applied, snapshot; /* indexes of its log */
	uint64_t lag_entries;
	double lag_ms;
};

/* A peer as one node sees it. */
struct link_status {
	uint32_t peer;
	bool up;
	bool cut_in, cut_out; /* by an injected fault */
	uint32_t fault_left_ms;
	int64_t rtt_us;	  /* -1: unknown */
	int64_t heard_ms; /* time since the last message from the peer; -1: there was none */
	uint64_t queued_bytes;
};

/* An injected fault other than a cut. */
struct fault_status {
	uint32_t peer; /* the fault affects messages to this peer; 0: the node itself */
	uint32_t left_ms;
	char text[56]; /* "delay 100±20ms" */
};

struct node_status {
	char sync_state[16]; /* "leader", "synced", … */
	uint32_t source;     /* id of the node that a replica follows; 0: none */
	uint32_t retries;
	char error[160];	/* why a replica follows no node; "" */
	bool has_no_room;	/* the log cannot grow */
	uint32_t sync_p50_us;	/* of the log, recently */
	const json_t *problems; /* borrowed; NULL: none, or the agent is too old to report any */
	const json_t *files;	/* borrowed; NULL: the agent is too old to keep files */
	uint32_t groups_n, links_n, faults_n;
	struct group_status groups[STATUS_GROUPS_MAX]; /* in ascending order of group */
	struct link_status links[CONF_NODES_MAX];      /* in ascending order of peer */
	struct fault_status faults[STATUS_FAULTS_MAX];
};

/* Updates the fields that `status` contains; the others stay as they are. */
void node_status_take(struct node_status *s, const json_t *status);

/* Returns NULL if there is none. */
const struct group_status *group_status_find(const struct group_status *groups, uint32_t n,
					     unsigned group);

/* A follower that lacks entries for less time than this is not late: they are on their way. */
#define STATUS_LATE_MS 100
/* Uses the lag that the group's leader reports, if it is greater than what the node knows
 * itself. */
void group_status_late(struct group_status *g, uint64_t lag_entries, double lag_ms);

/* "meta", "shard-1" */
const char *group_label(unsigned group, char *ret_label, size_t size);

#endif
