/* Consensus of one group: events in, updates out, nothing else.
 *
 * `raft_step(raft, event, update)` is the whole of Raft. It never allocates, reads a clock, draws a
 * random number, logs, locks or does I/O; the caller (agent/consensus/) passes time, randomness and
 * results of its I/O in as events, and carries out what the update says. State is one plain struct
 * without pointers except the array of term runs, which the caller provides, so a simulator can
 * copy, compare and print it.
 *
 * Raft holds no payloads: an entry is its (index, term, kind), and the log's terms are kept as
 * runs. If an update says "append entries a..b", the caller takes their bytes from the proposal or
 * message that it just passed to raft_step; if a message says "send entries a..b", it reads them
 * from the log.
 *
 * Source: D. Ongaro, "Consensus: Bridging Theory and Practice" (the dissertation), chapters 3, 4
 * (membership, with the correction that its author sent to raft-dev on 10 July 2015), 5
 * (snapshots), 6.4 (ReadIndex), 9.6 (pre-vote), 10.2.1 (leader writes its log in parallel with
 * replication), 3.10 (transfer). How membership and snapshots are built: raft_config.h, snapshot.h.
 *
 * Invariants:
 *   - term and vote are durable before any message that depends on them is sent: the step that
 *     handles PERSISTED for the update with the hard state returns such messages;
 *   - an append is acknowledged, and the leader's own copy counts, only after PERSISTED for that
 *     term and index;
 *   - only entries of the leader's own term are committed by counting;
 *   - the commit index never exceeds the part of the log that was verified against this term's
 *     leader, and a node applies only entries that are durable on it;
 *   - a configuration takes effect when appended and rolls back with truncation; nothing at or
 *     below commit is ever truncated;
 *   - a leader changes its configuration by one server at a time, after it has committed an entry
 *     of its own term and all earlier changes;
 *   - a snapshot carries the configuration committed at its index, no later one;
 *   - a read is confirmed only by a leader that has committed an entry of its term, after a
 *     heartbeat round that began after the read arrived; read ids are fresh and void when the term
 *     changes;
 *   - while a leader has a lease, no later term has a leader (lease.h).
 *
 * Threads: none; one caller at a time.
 */
#ifndef DROVER_AGENT_RAFT_RAFT_H
#define DROVER_AGENT_RAFT_RAFT_H

#include <stddef.h>
#include <stdint.h>

#define RAFT_PEERS_MAX 9	/* members of a configuration, this node included */
#define RAFT_MESSAGES_MAX 64	/* messages that one step can produce */
#define RAFT_READS_MAX 8	/* read ids under way at once; the caller batches reads under one */
#define RAFT_APPEND_RUNS_MAX 16 /* changes of term inside one append message */
#define RAFT_INFLIGHT_MAX 64	/* appends on their way to one peer */
#define RAFT_CONFIGS_MAX 8	/* configurations remembered: see raft_config_at */
#define RAFT_LEASE_MS_MAX 10000

/* Node ids are 1..65535; 0 is "none". */
typedef uint32_t raft_id;

enum raft_role { RAFT_FOLLOWER, RAFT_PRE_CANDIDATE, RAFT_CANDIDATE, RAFT_LEADER };

enum raft_member_role { RAFT_VOTER = 1, RAFT_LEARNER = 2 };

struct raft_member {
	raft_id id;
	enum raft_member_role role;
};

struct raft_config {
	uint64_t index; /* of the entry that holds it; 0: the cluster's initial configuration */
	unsigned n;
	struct raft_member members[RAFT_PEERS_MAX];
};

/* Changes of one server (4.1). To replace one: add, promote, remove. */
enum raft_change {
	RAFT_ADD_LEARNER = 1, /* a node that is no member */
	RAFT_PROMOTE,	      /* a learner becomes a voter, once it is close */
	RAFT_DEMOTE,	      /* a voter becomes a learner */
	RAFT_REMOVE,	      /* a voter or a learner */
};

/* Must be on disk before any message that depends on it is sent. */
struct raft_hard_state {
	uint64_t term;
	raft_id vote;
};

enum raft_entry_kind {
	RAFT_ENTRY_NOOP = 1,   /* a new leader's first entry */
	RAFT_ENTRY_DATA = 2,   /* opaque to consensus */
	RAFT_ENTRY_CONFIG = 3, /* a configuration */
};

/* Consecutive log entries of one term: first..(next run's first - 1). */
struct raft_run {
	uint64_t first;
	uint64_t term;
};

enum raft_message_kind {
	RAFT_PRE_VOTE = 1,
	RAFT_PRE_VOTE_REPLY,
	RAFT_VOTE,
	RAFT_VOTE_REPLY,
	RAFT_APPEND, /* with entries, or without: a heartbeat or probe */
	RAFT_APPEND_REPLY,
	RAFT_READ, /* a follower asks the leader for a read index */
	RAFT_READ_REPLY,
	RAFT_TIMEOUT_NOW, /* leadership transfer */
	/* Not sent on the wire: asks the leader's caller to bring `to` a snapshot, over a protocol
	 * of its own. Ignored if received. */
	RAFT_SNAPSHOT,
	RAFT_MESSAGE_KINDS
};

/* One struct for all kinds; the fields say which kinds use them. The codec in net/ sends only those
 * (drover-formats(7)). */
struct raft_message {
	enum raft_message_kind kind;
	raft_id from;
	raft_id to;    /* perhaps no member (yet): drop what cannot be delivered */
	uint64_t term; /* the sender's; PRE_VOTE: the term in which it would campaign; a granted
			  PRE_VOTE_REPLY echoes it */
	/* APPEND: the entry before the first one in the message.
	 * VOTE, PRE_VOTE: the candidate's last entry.
	 * SNAPSHOT (prev_index only): the lowest useful index of a snapshot.
	 * APPEND_REPLY (prev_index only): accepted: the log matches the leader's up to here,
	 * durable or not; rejected: the prev_index that was refused. */
	uint64_t prev_index;
	uint64_t prev_term;
	/* APPEND: number of entries (prev_index+1 .. prev_index+count). In an update this is a
	 * maximum: the caller may send fewer and reports the number with SENT. */
	uint32_t count;
	uint32_t runs_n; /* APPEND: terms of the entries carried */
	struct raft_run runs[RAFT_APPEND_RUNS_MAX];
	uint64_t commit; /* APPEND: the leader's commit index */
	/* APPEND_REPLY: accepted: the highest index that is known to match and is synced at the
	 * follower. Rejected: a hint where to probe next (hint_index, hint_term). */
	uint64_t match;
	uint64_t hint_index;
	uint64_t hint_term;
	/* APPEND, APPEND_REPLY: the heartbeat round, for ReadIndex and check-quorum. An APPEND
	 * without entries and with round 0 only carries the commit index, and is not answered if
	 * accepted.
	 * VOTE, VOTE_REPLY: the campaign, echoed.
	 * READ, READ_REPLY: the follower's own id of the read, echoed; not the caller's read_id. */
	uint64_t round;
	/* READ_REPLY: the index, when granted. READ: not 0 if the follower abstains: a number that
	 * identifies its process. The leader must then discard what the node acknowledged
	 * before. */
	uint64_t read_index;
	/* A time on the leader's clock (lease.h); 0: none. APPEND: the end of the requested lease.
	 * APPEND_REPLY: the latest granted. TIMEOUT_NOW, VOTE of a transfer: the latest given up.
	 */
	uint64_t lease_until_ms;
	uint32_t lease_ms; /* APPEND: how long a grant binds the follower */
	bool granted;	   /* *_VOTE_REPLY, APPEND_REPLY, READ_REPLY */
	bool transfer; /* VOTE: part of a transfer, so the receiver ignores its current leader */
	/* For the callers at both ends (agent/consensus/balancer.h); Raft ignores them. */
	bool willing; /* APPEND_REPLY: the sender is fit to lead */
	bool manual;  /* TIMEOUT_NOW: an administrator has asked for the transfer */
};

enum raft_event_kind {
	/* Time has passed. Also the first event after raft_init. Only this event fires timers, so a
	 * caller that was delayed passes waiting messages in first. */
	RAFT_EV_TICK,
	/* `message` has arrived. The update says which entries of an APPEND to append. `configs`
	 * are the message's CONFIG entries in log order, each with its entry's index. It must have
	 * all of them, even if some entries are already in the log. */
	RAFT_EV_RECEIVE,
	/* All updates up to this persist_id are durable. */
	RAFT_EV_PERSISTED,
	/* The state machine has applied entries up to `index`, perhaps by installing a snapshot. */
	RAFT_EV_APPLIED,
	/* Append `count` DATA entries (leader only: see update.refused). */
	RAFT_EV_PROPOSE,
	/* Confirm that a read that begins now sees all acknowledged writes. `read_id` is chosen by
	 * the caller and never reused within a process's life. */
	RAFT_EV_READ,
	/* Transfer leadership to `peer` (0: the most up-to-date voter). */
	RAFT_EV_TRANSFER,
	/* The caller has sent `count` entries after `index` of an APPEND to `peer`, `size_bytes` in
	 * total. count 0: none were sent (they could not be read, or the link is down), and the
	 * peer is probed again later. Each APPEND with count > 0 in an update needs exactly one
	 * SENT; until then no more entries go to that peer. A caller that fetches the entries later
	 * must compare their terms with the message's runs, because the log may have been truncated
	 * since. If they differ or are gone, it sends none. */
	RAFT_EV_SENT,
	/* The link to `peer` has failed; appends that were sent may be lost. */
	RAFT_EV_UNREACHABLE,
	/* `change` the role of `peer` (leader only: see update.refused). Appends one CONFIG entry
	 * with update.config, which is in force from this step on. PROMOTE is refused while the
	 * entries known to be durable at the learner are more than `close_entries` behind the
	 * leader's log. A leader that is no longer a voter transfers leadership once the change is
	 * committed. */
	RAFT_EV_CHANGE_CONFIG,
	/* A snapshot made by this node is durable, and the log may drop its entries up to `index`,
	 * of `term`. `index` must not be higher than the applied index or the newest snapshot; a
	 * caller that wants to keep some entries for slow peers passes a lower one than its
	 * snapshot's. From then on these entries are not sent any more, and the caller may drop
	 * them at any time. */
	RAFT_EV_SNAPSHOT_MADE,
	/* Leader's caller: the transfer requested by a RAFT_SNAPSHOT has ended. `index` is that of
	 * the complete snapshot that `peer` now has and has reported to its Raft; 0: the transfer
	 * failed (no snapshot to send, link failure, refused by the peer). Each RAFT_SNAPSHOT in an
	 * update needs exactly one of these, however late; until then no other is requested for
	 * `peer`. A failed transfer is requested again, at most as often as heartbeats are
	 * answered. Until the transfer ends, the log should keep the entries after the snapshot;
	 * otherwise the transfer is useless. */
	RAFT_EV_SNAPSHOT_SENT,
	/* Follower's caller: a complete snapshot at `index`, of `term`, has arrived. It is verified
	 * and durable, but not installed: update.reset_index says whether to install it. `configs`
	 * is its one configuration; `leader_term` is the term of the RAFT_SNAPSHOT that caused the
	 * transfer. May come at any time, from a leader of any term, whatever has happened to the
	 * log since. */
	RAFT_EV_SNAPSHOT_RECEIVED,
};

struct raft_event {
	enum raft_event_kind kind;
	uint64_t now_ms;  /* monotonic; in every event; never goes back */
	uint64_t boot_ms; /* the same, on a clock that also runs during suspension */
	uint64_t random;  /* a new, uniformly distributed number in every event */
	const struct raft_message *message; /* RECEIVE */
	const struct raft_config *configs;  /* RECEIVE, SNAPSHOT_RECEIVED (one) */
	uint32_t configs_n;
	uint64_t persist_id;		 /* PERSISTED */
	uint64_t index;			 /* APPLIED, SENT (prev_index of the message), SNAPSHOT_* */
	uint64_t term;			 /* SNAPSHOT_MADE, SNAPSHOT_RECEIVED: of entry `index` */
	uint64_t leader_term;		 /* SNAPSHOT_RECEIVED */
	uint32_t count;			 /* PROPOSE, SENT */
	enum raft_entry_kind entry_kind; /* PROPOSE */
	uint64_t read_id;		 /* READ */
	raft_id peer;		 /* TRANSFER, SENT, UNREACHABLE, CHANGE_CONFIG, SNAPSHOT_SENT */
	uint64_t size_bytes;	 /* SENT */
	enum raft_change change; /* CHANGE_CONFIG */
	uint64_t close_entries;	 /* CHANGE_CONFIG: PROMOTE */
};

enum raft_refusal {
	RAFT_REFUSED_NOT = 0,
	RAFT_REFUSED_NOT_LEADER,
	RAFT_REFUSED_TRANSFERRING, /* a leadership transfer is running: ask the next leader */
	RAFT_REFUSED_TOO_MANY,	   /* READ: RAFT_READS_MAX reads are pending; wait for one */
	RAFT_REFUSED_NO_TARGET,	   /* TRANSFER: not a voter, or this node itself */
	/* CHANGE_CONFIG only, in the order in which they are checked. */
	RAFT_REFUSED_NOT_READY, /* nothing of this leader's term is committed yet: try again soon */
	RAFT_REFUSED_CHANGING,	/* the previous change is not committed yet: try again soon */
	RAFT_REFUSED_UNKNOWN,	/* PROMOTE, DEMOTE, REMOVE: no such member; ADD: invalid id */
	RAFT_REFUSED_ALREADY,	/* it already is a member, a voter or a learner, as requested */
	RAFT_REFUSED_FULL,	/* ADD_LEARNER: there are RAFT_PEERS_MAX members */
	RAFT_REFUSED_LAST_VOTER, /* DEMOTE, REMOVE: no voter would be left */
	RAFT_REFUSED_BEHIND,	 /* PROMOTE: the learner is too far behind: try again later */
};

struct raft_read_done {
	uint64_t read_id;
	/* Read once this index is applied. 0: the read is void (the term changed, or the leader was
	 * lost): ask again. */
	uint64_t index;
};

/* What the caller must do, in this order: publish raft_lease_until_ms and raft_commit, if it
 * serves reads by them; persist (hard state, reset or truncation, promise, entries, as one
 * unit); send the messages (at once, since none depends on what this update persists); apply
 * entries up to commit; release reads; call again at deadline_ms at the latest. */
struct raft_update {
	/* Not 0 if something below must be made durable; pass it back with PERSISTED. Ids rise;
	 * PERSISTED for id n includes all before it. */
	uint64_t persist_id;
	bool hard_changed;
	struct raft_hard_state hard;
	bool promise_changed;
	uint32_t promise_ms; /* for raft_restore */
	/* SNAPSHOT_RECEIVED only. Not 0: the whole log is void, and a new one begins after this
	 * entry, the snapshot's last. After PERSISTED, `commit` reaches this index; the caller then
	 * installs the snapshot as its state machine and reports that with APPLIED. If it crashes
	 * in between, it finds a log that begins after the snapshot, and must install the snapshot
	 * first when it restarts. Entries of the void log that are not applied by then can be
	 * skipped, because the snapshot includes them.
	 * 0: the snapshot is not needed; delete it. Either its entries have arrived as appends, or
	 * this log continues after it; no entry is lost. */
	uint64_t reset_index;
	uint64_t reset_term;
	uint64_t truncate_from; /* not 0: entries with index >= this are void */
	/* Append entries append_first..append_last (0: none); the log runs hold their terms. For
	 * PROPOSE they are the proposal; for CHANGE_CONFIG one CONFIG entry that holds `config`;
	 * for an APPEND received, the message's entries from append_first on; otherwise this node
	 * has just become leader: one NOOP without content. */
	uint64_t append_first;
	uint64_t append_last;
	/* The step has changed the configuration in force: one was appended, rolled back, or came
	 * with a snapshot. It is committed only when config.index is. */
	bool config_changed;
	struct raft_config config; /* valid when config_changed */

	unsigned messages_n;
	struct raft_message messages[RAFT_MESSAGES_MAX];

	/* Apply entries up to here. They are committed and also durable on this node. The other
	 * nodes may commit entries that this node has not synced yet. If those were applied, a
	 * crash could leave the state machine ahead of the log, undetected. raft_commit() has no
	 * such limit. */
	uint64_t commit;
	bool commit_changed;

	unsigned reads_n;
	struct raft_read_done reads[RAFT_READS_MAX];

	enum raft_refusal refused; /* the event was refused; nothing was done */

	bool role_changed; /* role, term or leader differ from before the step */
	uint64_t deadline_ms;
};

struct raft_options {
	raft_id id;
	uint32_t heartbeat_ms;	    /* leader's interval; default 50 */
	uint32_t election_min_ms;   /* timeout is drawn from [min, 2*min); default 300 */
	uint32_t inflight_messages; /* window of appends per peer, <= RAFT_INFLIGHT_MAX */
	uint64_t inflight_bytes;
	uint32_t append_entries_max; /* entries in one message */
	/* This node has lost its disk, and with it its votes and acknowledgements. It neither votes
	 * nor campaigns until two conditions hold: it has on disk all that a leader of its term has
	 * committed, including entries for which its lost acknowledgements counted, and that leader
	 * no longer counts these. It must start in a term in which it cannot have voted for another
	 * node (consensus/rejoin.h). */
	bool abstain;
};

struct raft; /* its fields: raft_state.h, for tests and simulators */

/* The state that recovery found; runs describe entries first_index..last_index. */
struct raft_restore {
	struct raft_hard_state hard;
	uint32_t promise_ms;	   /* the longest lease that this node may have granted */
	struct raft_config config; /* of the snapshot, else the node's initial one */
	/* The configurations of the log's CONFIG entries after the snapshot, in log order,
	 * committed or not. */
	const struct raft_config *configs;
	size_t configs_n;
	uint64_t snapshot_index; /* the snapshot includes all entries up to here; 0: none */
	uint64_t snapshot_term;
	uint64_t last_index;
	uint64_t applied; /* the state machine has durably applied entries up to here, so they are
			     committed; never beyond last_index: see update.commit */
	const struct raft_run *runs;
	size_t runs_n;
};

/* Initialises a follower. The node need not be a member of its configuration: a node that is to be
 * added starts with the configuration that it was given, which does not include it, waits, and
 * learns the rest from the leader. `runs` (capacity runs_cap >= 1024) is the caller's memory for
 * the log's term runs and lives as long as *r. When it is full the oldest runs are forgotten, and a
 * peer that needs their entries needs a snapshot. Returns false if `from` is not a state that Raft
 * can have produced (falling terms, a gap, applied beyond the log, an invalid configuration); the
 * caller then reports a corrupt log. */
bool raft_init(struct raft *r, const struct raft_options *o, const struct raft_restore *from,
	       struct raft_run *runs, size_t runs_cap);

/* Handles one event. *up is completely overwritten. Malformed messages are ignored, and so are
 * answers and READs from nodes that are not members. Vote requests and entries are also accepted
 * from nodes that are not in this node's configuration yet (4.1). */
void raft_step(struct raft *r, const struct raft_event *ev, struct raft_update *up);

/* Call before this node shuts down: it still votes, but no longer campaigns or becomes leader. */
void raft_retire(struct raft *r);

/* The length of the leases that this node requests as leader from now on; 0, the default: none. */
void raft_set_lease(struct raft *r, uint32_t lease_ms);

/* Why a node requests no lease. */
enum raft_lease_obstacle {
	RAFT_LEASE_POSSIBLE,
	RAFT_LEASE_OFF,
	RAFT_LEASE_NOT_LEADER,
	RAFT_LEASE_NOT_READY, /* see raft_ready */
	RAFT_LEASE_TRANSFERRING,
	RAFT_LEASE_CHANGING, /* the configuration is not committed */
};

/* Queries. */
enum raft_lease_obstacle raft_lease_obstacle(const struct raft *r);
/* Before this time (as raft_event.boot_ms), raft_commit covers all that any leader has committed.
 * 0: there is no lease. Any step may lower it. */
uint64_t raft_lease_until_ms(const struct raft *r);
/* The configuration in force: the newest in the log, committed or not. */
const struct raft_config *raft_config_in_force(const struct raft *r);
/* The configuration for a snapshot made at `index`: the newest at or before it. NULL if entry
 * `index` is not committed as far as this node knows; or if so many changes came later that its
 * configuration is forgotten; or if it is the initial configuration of a node that is to be added,
 * which may never have been committed. A snapshot can then only be made at a later index. The
 * applied index is late enough once the state machine has caught up; for a node that is to be
 * added, once it has the entry that adds it. */
const struct raft_config *raft_config_at(const struct raft *r, uint64_t index);
enum raft_role raft_role(const struct raft *r);
const char *raft_role_name(enum raft_role role); /* "leader", "follower", "candidate" */
uint64_t raft_term(const struct raft *r);
raft_id raft_leader(const struct raft *r); /* 0: not known */
uint64_t raft_last_index(const struct raft *r);
uint64_t raft_commit(const struct raft *r); /* known to be committed; see update.commit */
/* Whether this leader has committed an entry of its own term, so that it can confirm reads and
 * accept configuration changes. */
bool raft_ready(const struct raft *r);
/* Term of an entry; 0 if the log does not hold it (any more). */
uint64_t raft_term_at(const struct raft *r, uint64_t index);
/* Leader: the index up to which a peer's log is known to match and be durable; 0 otherwise. */
uint64_t raft_match(const struct raft *r, raft_id peer);

/* Reduces an APPEND to its first `count` entries, for a caller that sends fewer than allowed. */
void raft_message_trim(struct raft_message *m, uint32_t count);

#endif
