/* The simulator's layer `consensus`: a whole cluster of raft_step()s in one process, exposed to
 * random faults (drover-testing(7) describes the model).
 *
 * The seed decides everything: the size of the cluster and its nodes' ids, the quality of network
 * and disks, the kinds of faults, who is hit when, and the order of simultaneous events. Each run
 * has only some kinds of faults, since too many at once hide each other. Meanwhile clients propose,
 * read and transfer leadership. After every event the rules of Raft are checked against the
 * simulator's global knowledge. In the end all nodes are healed, sometimes first only a majority,
 * and the cluster must elect a leader, commit, answer reads, and bring every node up to date.
 *
 *   raft_day.c      the run: draws its conditions, lets it happen, demands the end
 *   raft_queue.c    time, clocks, the event queue
 *   raft_network.c  links: loss, delay, order, stalls, replay, partitions
 *   raft_disk.c     a node's disk: jobs, syncs, what survives a crash
 *   raft_node.c     a process: start, step, carrying out an update, end
 *   raft_rejoin.c   a node whose data directory was emptied returns
 *   raft_admin.c    membership changes, snapshots
 *   raft_script.c   faults and client requests
 *   raft_live.c     liveness of a healthy majority and of a healthy cluster
 *   raft_check.c    rules for one step
 *   raft_global.c   rules for all nodes together: logs, commits, leaders
 *   raft_lease.c    leases: their settings and their rule
 *   raft_trace.c    the run in words
 *
 * This header is private to those files. A node is identified by its position in sim.nodes; its id
 * is random and has no meaning.
 */
#ifndef DROVER_TESTS_SIM_RAFT_SIM_H
#define DROVER_TESTS_SIM_RAFT_SIM_H

#include "agent/raft/raft.h"
#include "agent/raft/raft_state.h"
#include "tests/sim/sim.h"

#include <stddef.h>

#define SIM_NODES_MAX 12
#define SIM_ID_MAX 255
#define SIM_LOG_MAX 4096
#define SIM_RUNS_MAX 1024
#define SIM_TERMS_MAX 4096
#define SIM_APPEND_MAX 32
#define SIM_MADE_SLOTS 32768 /* a power of two */
#define SIM_READS_MAX 256
#define SIM_HELD_MAX 128 /* messages in a stalled link; more are lost */
#define SIM_KEPT_MAX 128 /* copies of old messages for replay */
#define SIM_CONFIGS_MAX 256
#define SIM_NEVER UINT64_MAX

struct sim_entry {
	uint64_t term;
	uint64_t value; /* unique; 0: a NOOP; for a configuration see sim_config_of */
};

struct sim_snapshot {
	uint64_t index; /* 0: none */
	uint64_t term;
	uint64_t digest;
	struct raft_config config;
};

/* A requested change of the disk that is not durable yet. */
struct sim_job {
	uint64_t persist_id;
	bool hard_changed;
	struct raft_hard_state hard;
	bool promise_changed;
	uint32_t promise_ms;
	struct sim_snapshot reset; /* index not 0: the log restarts after this snapshot */
	uint64_t truncate_from;
	uint64_t first;
	uint64_t last;
	size_t entries_at; /* position of the first entry in sim_disk.staged */
};

struct sim_disk {
	struct raft_hard_state hard;
	uint32_t promise_ms;
	struct sim_entry log[SIM_LOG_MAX];
	uint64_t first; /* earlier entries were compacted away */
	uint64_t last;
	struct sim_snapshot snapshot;
	bool founding; /* the flag files of rejoin.h */
	bool rejoining;
	uint64_t applied; /* by the state machine's own file */
	uint64_t digest;  /* at applied */
	struct sim_job *jobs;
	size_t jobs_n;
	size_t jobs_cap;
	struct sim_entry *staged;
	size_t staged_n;
	size_t staged_cap;
	uint64_t syncing;	/* persist id of the current sync; 0: idle */
	uint64_t slow_until_us; /* each sync takes slow_us more */
	uint64_t slow_us;
	uint64_t full_until_us; /* no room for entries until then: see core.c */
	bool sync_fails;	/* applies to the next sync */
};

/* A monotonic clock: never goes back, but differs between nodes. */
struct sim_clock {
	uint64_t base_us; /* sim.now_us when the clock showed local_us */
	uint64_t local_us;
	uint64_t ppm; /* its microseconds per real second */
};

struct sim_node {
	raft_id id;
	bool up;
	bool asking;  /* up, but waits for the voters' terms; raft is not running yet */
	bool healed;  /* no more faults hit this node */
	bool retired; /* raft_retire was called */
	unsigned life;
	struct sim_clock clock;
	uint64_t suspended_us;	 /* how far the clock for leases is ahead of that */
	uint64_t still_until_us; /* the process is paused until then */
	uint64_t deadline_ms;	 /* by its clock */
	uint64_t deadline_us;
	uint64_t mail_us; /* keeps the reports of its log writer and applier in order */
	struct raft raft;
	struct raft_run runs[SIM_RUNS_MAX];
	struct sim_entry log[SIM_LOG_MAX];
	uint64_t first;	    /* earlier entries can no longer be read */
	uint64_t compacted; /* raft was told that entries up to here may be compacted */
	uint64_t last;
	uint64_t config_at; /* the newest configuration entry of the log */
	struct raft_config made_with;
	struct sim_snapshot aside; /* received but not installed */
	struct sim_snapshot reset; /* installed in the log, but not yet in the state machine */
	bool snapshotting;
	uint64_t applied;
	uint64_t digest; /* of the applied entries */
	struct sim_disk disk;
	bool fetching[SIM_NODES_MAX]; /* an APPEND was requested and its SENT is outstanding */
	bool told[SIM_NODES_MAX];     /* while asking: who has reported its term */
	uint64_t told_term;
	/* These must not decrease. */
	struct raft_hard_state seen_hard;
	uint64_t seen_commit;
	uint64_t may_apply;
	bool was_leader;
	bool led; /* before or after the current step */
	/* These cover all restarts. */
	struct raft_hard_state durable_seen;
	uint64_t heard_us[SIM_TERMS_MAX]; /* when it last heard the leader of the term */
	raft_id vote_given[SIM_TERMS_MAX];
	uint64_t acked_term; /* entries up to `acked` were acknowledged to this term's leader */
	uint64_t acked;
};

struct sim_message {
	struct raft_message m;
	uint64_t values[SIM_APPEND_MAX];
	struct sim_snapshot snapshot;
	struct sim_message *next; /* in the free list or a list of held messages */
};

struct sim_link {
	bool cut;
	uint64_t after_us; /* keeps the order: nothing arrives before this */
	bool stalled;
	bool shuffled; /* the burst that ends the stall is reordered */
	unsigned held_n;
	struct sim_message *held[SIM_HELD_MAX];
};

enum sim_event_kind {
	SIM_DELIVER,
	SIM_FETCH, /* reads the entries of an APPEND from the log and sends them */
	SIM_SENT,
	SIM_SYNCED,
	SIM_PERSISTED,
	SIM_APPLIED,
	SIM_UNREACHABLE,
	SIM_TICK, /* a timer that fires early */
	SIM_TOLD, /* the peer's term is a: see raft_rejoin.c */
	SIM_ASK,
	SIM_ADOPTED,
	SIM_SNAPSHOT_MADE,
	SIM_SNAPSHOT_SENT,
	SIM_STOP, /* a retired process ends */
	SIM_OF_A_PROCESS = SIM_STOP,
	SIM_SNAPSHOT_ARRIVES, /* or was lost; at node, from peer, whose life was a */
	SIM_RESTART,
	SIM_BURST, /* the stalled link from node to peer works again */
	SIM_CLIENT,
	SIM_CHAOS,
	SIM_CHANGE,
};

struct sim_event {
	uint64_t at_us;
	uint64_t tie; /* random: decides the order of simultaneous events */
	uint64_t seq;
	enum sim_event_kind kind;
	uint8_t node; /* position in sim.nodes */
	uint8_t peer;
	unsigned life; /* the event is void if the node has restarted since */
	uint64_t a;
	uint64_t b;
	uint64_t c;
	struct sim_message *message;
};

enum sim_fault {
	SIM_F_CRASH,
	SIM_F_POWER, /* hits many nodes at once */
	SIM_F_POINT, /* a crash at a named point */
	SIM_F_PAUSE,
	SIM_F_RUMOUR, /* a false report of a broken link */
	SIM_F_PARTITION,
	SIM_F_HEAL,
	SIM_F_STALL,
	SIM_F_REPLAY,
	SIM_F_SLOW_DISK,
	SIM_F_FULL_DISK,
	SIM_F_SYNC_ERROR,
	SIM_F_WIPE,
	SIM_F_CLOCK_JUMP,
	SIM_F_CLOCK_RATE,
	SIM_F_TRANSFER,
	SIM_F_RETIRE,
	SIM_F_CHANGE,
	SIM_F_SNAPSHOT,
	SIM_FAULTS
};

/* Points at which a process can be made to crash; see sim_point. */
enum sim_point {
	SIM_P_APPEND,	/* before an update's changes are written to the log */
	SIM_P_APPENDED, /* after */
	SIM_P_SYNC,	/* during a sync */
	SIM_P_SYNCED,	/* after a sync, before it is reported */
	SIM_P_VOTE,	/* before the answer to a vote request is sent */
	SIM_P_REPLY,	/* before the answer to an append is sent */
	SIM_P_APPLY,	/* before committed entries are applied */
	SIM_P_APPLIED,	/* after that, before raft is told */
	SIM_POINTS
};

/* Conditions of this run, drawn from the seed. Probabilities are in 1/1000. */
struct sim_weather {
	unsigned loss;
	unsigned repeat;
	unsigned slow; /* takes up to slow_us instead of net_us */
	unsigned keep; /* a copy is kept for replay */
	bool ordered;  /* links preserve order */
	bool leases;
	unsigned trim;
	unsigned send_fails;
	unsigned lose_link_news; /* a crash or cut is not reported as UNREACHABLE */
	unsigned late_tick;
	uint64_t net_us;
	uint64_t slow_us;
	uint64_t disk_us;
	uint64_t disk_stall_us;
	unsigned disk_stall;
	uint64_t drift_ppm; /* maximum */
	uint64_t chaos_us;  /* mean time between two faults */
	uint64_t client_us;
	unsigned weight[SIM_FAULTS];
	unsigned weight_sum;
};

struct sim_read {
	uint64_t id; /* 0: free */
	unsigned node;
	uint64_t at_us;
	uint64_t floor; /* the highest commit index that any node knew when the read began */
};

/* An entry as its leader created it: an (index, term) has one value and one predecessor. */
struct sim_made {
	uint64_t index; /* 0: free slot */
	uint64_t term;
	uint64_t value;
	uint64_t prev_term;
};

struct sim_committed {
	struct sim_entry entry;
	uint64_t by_term; /* term of the leader that committed it */
	uint64_t digest;  /* of the state machine after it */
};

/* Totals of all runs of this process. */
enum sim_counter {
	SIM_MESSAGES,
	SIM_LEADERS,
	SIM_COMMITTED,
	SIM_READS,
	SIM_READS_VOID,
	SIM_LEASES,
	SIM_LOST_ENTRIES,
	SIM_PARTIAL_JOBS,
	SIM_TRUNCATIONS,
	SIM_REJOINED,
	SIM_REFUSED_FULL,
	SIM_BURSTS,
	SIM_SNAPSHOTS_SENT,
	SIM_RESETS,
	SIM_MAJORITIES, /* runs that tested liveness with a majority only */
	SIM_C_POINTS,
	SIM_C_FAULTS = SIM_C_POINTS + SIM_POINTS,
	SIM_COUNTERS = SIM_C_FAULTS + SIM_FAULTS
};
extern uint64_t sim_counters[SIM_COUNTERS];

struct sim {
	uint64_t seed;
	bool trace;
	struct sim_result *result;
	struct raft_options raft_options;
	struct raft_config members; /* the newest committed configuration */
	struct sim_weather weather;
	struct sim_prng prng;
	uint64_t now_us;
	unsigned nodes_n;
	struct sim_node *nodes;
	uint8_t position[SIM_ID_MAX + 1];		     /* position of an id, + 1; 0: unused */
	struct sim_link links[SIM_NODES_MAX][SIM_NODES_MAX]; /* [from][to] */
	bool healed;					     /* no more faults at all */
	bool majority;	/* a majority must make progress: no more membership changes or replays */
	unsigned point; /* armed: sim_point + 1; 0: none */
	unsigned point_after; /* times that the point is passed before the crash */

	struct sim_event *heap;
	size_t heap_n;
	size_t heap_cap;
	uint64_t seq;
	struct sim_message *free_messages;
	struct sim_message *kept[SIM_KEPT_MAX];
	struct raft_update update;

	/* The simulator's global knowledge. */
	struct sim_made made[SIM_MADE_SLOTS];
	unsigned made_n;
	struct sim_committed committed[SIM_LOG_MAX];
	uint64_t commit; /* highest index that any node knows to be committed */
	raft_id leaders[SIM_TERMS_MAX];
	uint64_t leader_term;			     /* the highest term that had a leader */
	struct raft_config configs[SIM_CONFIGS_MAX]; /* all that leaders have created */
	unsigned configs_n;
	struct sim_node *removed; /* the last one removed */
	struct sim_read reads[SIM_READS_MAX];
	uint64_t read_ids;
	uint64_t reads_of_healed;
	uint64_t values;
};

uint64_t sim_below(struct sim *s, uint64_t n); /* 0..n-1 */
bool sim_chance(struct sim *s, unsigned per_mille);
/* Usually up to `usual`, sometimes up to `most`. */
uint64_t sim_mostly(struct sim *s, uint64_t usual, uint64_t most);
unsigned sim_position(const struct sim *s, raft_id id);
static inline unsigned sim_at(const struct sim *s, const struct sim_node *n)
{
	return (unsigned)(n - s->nodes);
}
void sim_fail(struct sim *s, const struct sim_node *n, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
static inline bool sim_failed(const struct sim *s)
{
	return s->result->failure[0] != '\0';
}
bool sim_votes(const struct sim *s, const struct sim_node *n); /* in the committed configuration */
bool sim_member(const struct sim *s, const struct sim_node *n);
struct sim_node *sim_node_new(struct sim *s); /* empty, with an unused id */
/* Is the process up and past step 2 of rejoin.h, so that it takes part? */
static inline bool sim_runs(const struct sim_node *n)
{
	return n->up && !n->asking;
}
static inline bool sim_leads(const struct sim_node *n)
{
	return sim_runs(n) && raft_role(&n->raft) == RAFT_LEADER;
}

/* raft_queue.c. The caller may fill in the result of sim_schedule until the next call. */
struct sim_event *sim_schedule(struct sim *s, enum sim_event_kind kind, unsigned node,
			       uint64_t in_us);
/* The same, but after everything that was mailed to this node before. */
struct sim_event *sim_mail(struct sim *s, enum sim_event_kind kind, struct sim_node *n,
			   uint64_t in_us);
void sim_advance(struct sim *s); /* handles the next event */
uint64_t sim_clock_us(const struct sim *s, const struct sim_node *n);
void sim_clock_set(struct sim *s, struct sim_node *n, uint64_t forward_us, uint64_t ppm);
void sim_deadline(struct sim *s, struct sim_node *n, uint64_t deadline_ms);
void sim_queue_done(struct sim *s);

/* raft_network.c */
struct sim_message *sim_message_new(struct sim *s, const struct raft_message *m);
void sim_message_free(struct sim *s, struct sim_message *m);
void sim_transmit(struct sim *s, struct sim_message *take_m);
void sim_cut(struct sim *s, unsigned from, unsigned to, bool cut);
void sim_tell_unreachable(struct sim *s, unsigned node, unsigned peer);
void sim_partition(struct sim *s);
void sim_stall(struct sim *s);
void sim_burst(struct sim *s, unsigned from, unsigned to);
void sim_replay(struct sim *s, const struct sim_node *from); /* from NULL: of any sender */
void sim_isolate(struct sim *s, unsigned a);
void sim_heal_network(struct sim *s); /* heals links between healed nodes, or all links */

/* raft_disk.c */
void sim_disk_stage(struct sim *s, struct sim_node *n, const struct sim_job *job);
void sim_disk_synced(struct sim *s, struct sim_node *n);
void sim_disk_crash(struct sim *s, struct sim_node *n);
void sim_disk_wipe(struct sim *s, struct sim_node *n);
bool sim_disk_full(const struct sim *s, const struct sim_node *n);
void sim_disk_done(struct sim_disk *d);

/* raft_node.c: events of a process. */
void sim_node_start(struct sim *s, struct sim_node *n);
void sim_node_run(struct sim *s, struct sim_node *n); /* starts raft from the disk's state */
void sim_node_crash(struct sim *s, struct sim_node *n);
/* Crashes n if that point was armed, and returns whether it did. */
bool sim_point(struct sim *s, struct sim_node *n, enum sim_point point);
/* Steps raft with *ev (now and random are filled in) and carries out the update. `values` belong to
 * the message or proposal. Returns the refusal. The process may have ended meanwhile. */
enum raft_refusal sim_node_step(struct sim *s, struct sim_node *n, struct raft_event *ev,
				const uint64_t *values);
void sim_node_tick(struct sim *s, struct sim_node *n);
void sim_node_event(struct sim *s, struct sim_node *n, const struct sim_event *e);
uint64_t sim_digest(uint64_t before, const struct sim_entry *e);

/* raft_rejoin.c */
void sim_rejoin_begin(struct sim *s, struct sim_node *n);
void sim_rejoin_event(struct sim *s, struct sim_node *n, const struct sim_event *e);
void sim_rejoin_step(struct sim *s, struct sim_node *n);

/* raft_admin.c */
const struct raft_config *sim_config_of(const struct sim *s, const struct sim_entry *e);
uint64_t sim_config_new(struct sim *s, const struct raft_config *config); /* the entry's value */
/* Returns the newest configuration in a node's log up to `last`, or its initial one. */
const struct raft_config *sim_config_in(const struct sim *s, const struct sim_node *n,
					const struct sim_entry *log, uint64_t last);
enum raft_member_role sim_role_in(const struct raft_config *config, const struct sim_node *n);
void sim_change(struct sim *s, struct sim_node *n);
void sim_snapshot_begin(struct sim *s, struct sim_node *n);
void sim_snapshot_send(struct sim *s, struct sim_node *n, const struct raft_message *m);
void sim_snapshot_arrives(struct sim *s, struct sim_node *n, const struct sim_event *e);
void sim_snapshot_event(struct sim *s, struct sim_node *n, const struct sim_event *e);
void sim_log_reset(const struct sim *s, struct sim_entry *log, uint64_t index);
size_t sim_configs_after(const struct sim *s, const struct sim_disk *d, struct raft_config *ret);

/* raft_script.c: one fault, one round of client requests; both schedule the next. */
void sim_crash(struct sim *s, unsigned i); /* it restarts later */
struct sim_node *sim_victim(struct sim *s);
void sim_chaos(struct sim *s);
void sim_next_change(struct sim *s);
void sim_client(struct sim *s);
bool sim_propose(struct sim *s, struct sim_node *n, uint32_t count); /* whether accepted */
void sim_read(struct sim *s, struct sim_node *n);

/* raft_lease.c. All but the first and sim_boot_ms are only for runs with weather.leases. */
void sim_lease_weather(struct sim *s);
void sim_lease_set(struct sim *s, struct sim_node *n); /* draws another length, or none */
uint64_t sim_boot_ms(const struct sim *s, const struct sim_node *n);
void sim_check_leases(struct sim *s);

/* raft_live.c */
void sim_live(struct sim *s);

/* raft_check.c, raft_global.c: the rules. */
void sim_check_message(struct sim *s, struct sim_node *n, const struct raft_message *m);
void sim_check_step(struct sim *s, struct sim_node *n, const struct raft_event *ev,
		    const struct raft_update *up);
void sim_check_read(struct sim *s, const struct sim_node *n, const struct raft_read_done *done);
void sim_check_durable(struct sim *s, struct sim_node *n);
void sim_check_applied(struct sim *s, const struct sim_node *n);
void sim_check_dropped(struct sim *s, const struct sim_node *n, uint64_t from);
void sim_check_append(struct sim *s, const struct sim_node *n, uint64_t first, uint64_t last);
void sim_check_commit(struct sim *s, const struct sim_node *n, uint64_t index);
void sim_check_leader(struct sim *s, struct sim_node *n);
void sim_check_cut(struct sim *s, const struct sim_node *n, uint64_t from);
void sim_check_config(struct sim *s, struct sim_node *n, const struct raft_event *ev,
		      const struct raft_update *up);
void sim_check_snapshot(struct sim *s, const struct sim_node *n,
			const struct sim_snapshot *snapshot);
static inline bool sim_same(const struct sim_entry *a, const struct sim_entry *b)
{
	return a->term == b->term && a->value == b->value;
}

/* raft_trace.c */
void sim_trace_event(const struct sim *s, const struct sim_event *e);
void sim_trace(const struct sim *s, const struct sim_node *n, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void sim_dump(const struct sim *s);

#endif
