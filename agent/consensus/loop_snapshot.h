/* The loop's mail about snapshots. It is handled here; loop.c only passes it on. */
#ifndef DROVER_AGENT_CONSENSUS_LOOP_SNAPSHOT_H
#define DROVER_AGENT_CONSENSUS_LOOP_SNAPSHOT_H

#include "agent/consensus/loop.h"

struct loop_snapshot {
	enum { LOOP_COMPACT, LOOP_APPLIED, LOOP_SENT_ONE, LOOP_RECEIVED_ONE, LOOP_PINNED } what;
	uint64_t index;
	uint64_t term;		       /* RECEIVED_ONE */
	uint64_t leader_term;	       /* RECEIVED_ONE */
	raft_id peer;		       /* SENT_ONE */
	struct raft_config config;     /* RECEIVED_ONE */
	struct store_snapshot *pinned; /* PINNED */
	int code;		       /* PINNED: the error if `pinned` is NULL */
};

/* In loop.c; any thread. */
void loop_post_snapshot(struct loop *l, uint32_t group, const struct loop_snapshot *what);
/* The loop's thread. */
int loop_snapshot_do(const struct loop_options *o, struct core *c, struct core_now t,
		     uint32_t group, struct loop_snapshot *what, struct err *e);
/* Answers the mail while there is no core. */
void loop_snapshot_refuse(const struct loop_options *o, uint32_t group, struct loop_snapshot *what);

#endif
