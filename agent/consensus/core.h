/* The core: runs the consensus of every group of this node, and connects it to the log.
 *
 * One caller at a time (the loop thread, loop.h, or the simulator) feeds it events: messages of
 * peers, what the log has made durable, proposals, reads, time. It steps the group's Raft, stages
 * in the log what must become durable, sends messages, and reports through the ports below. It does
 * no I/O of its own, has no clock and no random numbers, and never blocks: every port returns at
 * once.
 *
 * Failure: if the log cannot store what Raft requires to be durable (disk failure, no memory),
 * going on would break Raft's guarantees. The call then returns the error, and the caller must end
 * the process.
 *
 * Disk full: while wal_takes() is false, proposals are refused. While wal_room() is false, appends
 * from peers are dropped as if lost.
 */
#ifndef DROVER_AGENT_CONSENSUS_CORE_H
#define DROVER_AGENT_CONSENSUS_CORE_H

#include "agent/raft/raft.h"
#include "agent/wal/wal.h"

#define CORE_GROUPS_MAX 33 /* group 0 and up to 32 data groups */

struct core;

/* A read that waits for its read index. The caller embeds it; the core links them in a list. */
struct core_read {
	struct core_read *next;
	uint64_t deadline_ms;	 /* monotonic; after it the read is answered with index 0 */
	uint64_t retry_until_ms; /* until then, it outlasts a change of leader instead of failing */
};

/* A group's state for other threads; see core_view(). */
struct core_view {
	enum raft_role role;
	uint64_t term;
	raft_id leader;
	uint64_t first_index; /* of the log; earlier entries were compacted */
	uint64_t last_index;
	uint64_t commit;
	uint64_t synced;
	bool ready;	   /* is leader and has committed an entry of its own term */
	uint64_t since_ms; /* monotonic time of the last change of role, term or leader */
	enum raft_lease_obstacle lease_obstacle;
	unsigned members_n;
	raft_id members[RAFT_PEERS_MAX];
	enum raft_member_role roles[RAFT_PEERS_MAX];
	uint64_t match[RAFT_PEERS_MAX]; /* leader: last index that each member has */
	uint64_t entry_bytes;		/* mean size of the newest entries */
	bool snapshot[RAFT_PEERS_MAX];	/* leader: the member is being sent a snapshot */
	uint64_t config_index;		/* of the current configuration; committed if <= commit */
	/* While this node does not know that the current configuration is committed: the voters of
	 * the previous one, which other nodes may still use. */
	unsigned before_n;
	raft_id before[RAFT_PEERS_MAX];
};

struct core_ports {
	void *ctx;
	/* Passes a message with its entries to the link to m->to. false: it was not accepted. */
	bool (*send)(void *ctx, uint32_t group, const struct raft_message *m,
		     const struct wal_entry *entries, size_t entries_n);
	/* The entries of this append are not in memory: the port has them read from the log and
	 * sent, and the result reported with core_sent(). false: not possible now. */
	bool (*fetch)(void *ctx, uint32_t group, const struct raft_message *m);
	/* This node leads in `term`: send `peer` a snapshot at min_index or later. Every call is
	 * answered by exactly one core_snapshot_sent(), however late. */
	void (*snapshot)(void *ctx, uint32_t group, raft_id peer, uint64_t min_index,
			 uint64_t term);
	/* Something was staged: wake the log's writer. */
	void (*kick_log)(void *ctx);
	/* Entries up to `index` are committed and staged, but perhaps not durable on this node:
	 * they may be passed on, not applied. May be NULL. */
	void (*agreed)(void *ctx, uint32_t group, uint64_t index);
	/* Order for each group: first the new commit index, then a change of role, term or
	 * leader. */
	void (*commit)(void *ctx, uint32_t group, uint64_t index);
	void (*role)(void *ctx, uint32_t group, enum raft_role role, uint64_t term, raft_id leader);
	/* Answers each core_propose() once; index 0: refused, nothing was done. */
	void (*proposed)(void *ctx, uint32_t group, void *token, uint64_t index, uint64_t term);
	/* These reads may run once `index` is applied. 0: leadership could not be confirmed, or the
	 * deadline passed. */
	void (*reads)(void *ctx, uint32_t group, struct core_read *list, uint64_t index);
};

struct core_options {
	struct raft_options raft;   /* for every group */
	struct raft_config members; /* initial configuration of a log without a meta record */
	uint32_t groups_n;	    /* ids 0..groups_n-1 */
	uint64_t append_bytes;	    /* maximum in one append message */
	uint32_t read_retry_ms;	    /* repeats an unanswered request for a read index */
	struct wal *wal;
	struct core_ports ports;
};

/* Passed to every call: the monotonic time, which never falls, and 64 fresh random bits. */
struct core_now {
	uint64_t now_ms;
	uint64_t random;
	uint64_t boot_ms; /* the time for leases, which includes suspension */
};

/* applied[g]: the index that group g's store has durably applied. ERR_CORRUPT: log and store
 * contradict each other. */
int core_new(struct core **ret_core, const struct core_options *o, const uint64_t *applied,
	     struct core_now t, struct err *e);
void core_free(struct core *c);

/* `entries` (m->count of them) come with an APPEND and are borrowed. */
int core_receive(struct core *c, struct core_now t, uint32_t group, const struct raft_message *m,
		 const struct wal_entry *entries, struct err *e);
int core_persisted(struct core *c, struct core_now t, const struct wal_synced *rows, size_t n,
		   struct err *e);
/* Takes a reference to data. */
int core_propose(struct core *c, struct core_now t, uint32_t group, struct blob *data, void *token,
		 struct err *e);
/* Collects the read. Collected reads share one confirmation, which core_reads_begin or core_tick
 * starts. */
void core_read(struct core *c, uint32_t group, struct core_read *read);
/* Whether a confirmation is in progress, so that further reads would only be collected. It ends by
 * the deadline of core_tick at the latest. */
bool core_confirming(const struct core *c, uint32_t group);
/* Starts confirming the collected reads; call it when no more input is waiting. */
int core_reads_begin(struct core *c, struct core_now t, struct err *e);
int core_transfer(struct core *c, struct core_now t, uint32_t group, raft_id target,
		  enum raft_refusal *ret_refused, struct err *e);
/* Only for the core's caller: is this leader still waiting for its successor to take over? */
bool core_transferring(const struct core *c, uint32_t group);
/* Before this node ends: it takes over no group from then on. */
void core_retire(struct core *c);
/* Answers the `fetch` port. */
int core_sent(struct core *c, struct core_now t, uint32_t group, raft_id peer, uint64_t prev_index,
	      uint32_t count, uint64_t size_bytes, struct err *e);
int core_unreachable(struct core *c, struct core_now t, raft_id peer, struct err *e);
/* Snapshots and compaction: core_snapshot.c. */
/* Allows the log to drop entries up to `index`. The store must hold them durably, and the caller
 * ensures that nothing else needs them. Ignored if they were dropped already. */
int core_compact(struct core *c, struct core_now t, uint32_t group, uint64_t index, struct err *e);
/* Answers the `snapshot` port: `peer` has the complete snapshot at `index` and its core knows; 0:
 * it has not. */
int core_snapshot_sent(struct core *c, struct core_now t, uint32_t group, raft_id peer,
		       uint64_t index, struct err *e);
/* Reports a snapshot that was received completely, verified and made durable under its final name.
 * *ret_wanted true: the log restarts after it. Once that is durable, the `commit` port reports its
 * index; then install the snapshot and call core_applied. false: the snapshot can be deleted. */
int core_snapshot_received(struct core *c, struct core_now t, uint32_t group, uint64_t index,
			   uint64_t term, uint64_t leader_term, const struct raft_config *config,
			   bool *ret_wanted, struct err *e);
/* The store has applied everything up to `index`. */
int core_applied(struct core *c, struct core_now t, uint32_t group, uint64_t index, struct err *e);
/* Term and configuration for a snapshot at `index`. false: they are not known (raft_config_at); use
 * a later index. */
bool core_snapshot_about(struct core *c, uint32_t group, uint64_t index, uint64_t *ret_term,
			 struct raft_config *ret_config);

/* The leader lease (agent/raft/lease.h): core_lease.c. */
/* As raft_set_lease, for all groups. */
void core_set_lease(struct core *c, uint32_t lease_ms);
/* Returns a read index for the reads that had arrived at `boot_ms`, or 0 if this node has no lease
 * for that time. Any thread; it takes no lock and writes nothing. */
uint64_t core_lease_index(const struct core *c, uint32_t group, uint64_t boot_ms);

/* Call it again at *ret_deadline_ms at the latest. */
int core_tick(struct core *c, struct core_now t, uint64_t *ret_deadline_ms, struct err *e);

/* Any thread; never blocks long. */
void core_view(struct core *c, uint32_t group, struct core_view *ret_view);
/* Only for the core's caller: does any group still withhold its vote (raft_options.abstain)? */
bool core_abstaining(const struct core *c);
/* "meta", "shard-1" */
const char *core_group_name(uint32_t group, char *ret_name, size_t size);

#endif
