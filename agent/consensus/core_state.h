/* Private to the core: shared by core.c, core_config.c (membership), core_snapshot.c (snapshots and
 * compaction) and core_lease.c. Only for the thread of the core's caller,
 * except the views and leases. */
#ifndef DROVER_AGENT_CONSENSUS_CORE_STATE_H
#define DROVER_AGENT_CONSENSUS_CORE_STATE_H

#include "agent/consensus/core.h"
#include "agent/raft/raft_state.h"

#include <pthread.h>
#include <stdatomic.h>

#define RUNS_MAX 4096
#define ENTRIES_PER_APPEND 512
#define READS_RUNNING_MAX 1

struct running_read {
	uint64_t id; /* 0: free */
	uint64_t begun_ms;
	struct core_read *list;
};

struct core_group {
	struct raft raft;
	struct raft_run *runs;
	uint64_t synced;
	uint64_t first_index; /* of the log, as staged */
	uint64_t deadline_ms;
	uint64_t configs_staged; /* raft.config_changes when the meta record was last staged */
	double entry_bytes;	 /* mean size of the newest entries */
	enum raft_role role;	 /* as last reported, like term and leader */
	uint64_t term;
	raft_id leader;
	struct core_read *reads; /* collected, newest first */
	struct running_read running[READS_RUNNING_MAX];
	/* A confirmation that takes longer counts as lost. Grows with the time that they take,
	 * since nodes may be far apart; 0: core_options.read_retry_ms. */
	uint64_t read_wait_ms;
	struct core_view view;			      /* under core.lock */
	_Atomic uint64_t lease_until_ms, lease_index; /* for core_lease_index */
};

struct core {
	struct core_options o;
	pthread_mutex_t lock; /* guards the groups' views */
	uint64_t next_read_id;
	struct raft_update update;
	struct wal_entry entries[ENTRIES_PER_APPEND];
	struct raft_config configs[ENTRIES_PER_APPEND]; /* of a received append */
	struct core_group groups[];
};

/* Steps a group's Raft and carries out the update. `in` holds the entries that came with the
 * message or proposal, the first at index in_first; NULL: there are none. */
int core_step(struct core *c, uint32_t group, struct raft_event ev, const struct wal_entry *in,
	      uint64_t in_first, enum raft_refusal *ret_refused, struct err *e);
/* Makes the entry that Raft adds itself: a configuration, or the first of a new leader. The caller
 * gets a reference. (core_config.c) */
int core_own_entry(struct core_group *g, const struct raft_update *up, struct wal_entry *ret_entry,
		   struct err *e);
/* Updates the group's view after a change; `changed`: role, term or leader changed. */
void core_publish(struct core *c, struct core_group *g, uint64_t now_ms, bool changed);
/* Call it after each step, before any of its effects: nobody may learn of a commit, a vote or a
 * transfer while readers still see the lease as it was before. (core_lease.c) */
void core_publish_lease(struct core_group *g);
struct raft_event core_event(struct core_now t, enum raft_event_kind kind);

#endif
