/* The world of the agents layer: complete nodes with their disks, the network and clients, in one
 * thread over simulated time. Shared by the layer's own files (sim/agent_*.c).
 *
 * There is one queue of events. The seed decides everything else: ties, delays, the duration of a
 * sync, which part of which node runs next. An event enters a node with process_enter(); the node's
 * code then runs with its own clock, memory and disk. It leaves the node through the headers that
 * agent_*.c implement instead of the product (clock, peers, rpc, link, the log's writer), which
 * call process_leave() while they work for it.
 *
 * A crash leaves the node's code by longjmp, just before or just after an effect. Its memory is
 * freed, its open files are closed, and its disk loses what this kind of crash loses.
 */
#ifndef DROVER_TESTS_SIM_AGENT_WORLD_H
#define DROVER_TESTS_SIM_AGENT_WORLD_H

#include "agent/node/step.h"
#include "common/buf.h"
#include "tests/sim/agent_memory.h"
#include "tests/sim/sim.h"
#include "tests/sim/vfs_faulty.h"
#include "tests/unit/kits/disk_faulty.h"

#include <setjmp.h>

#define NODES_MAX 7 /* five voters and two read replicas */
#define NAMESPACES_MAX 1024
#define GROUPS_MAX 4 /* the metadata group and up to three others */
#define NEVER UINT64_MAX

struct world;
struct process;

struct event {
	uint64_t at_us;
	uint64_t tie;
	uint64_t number;
	void (*fire)(struct world *w, struct event *ev); /* owns ev: frees or reuses it */
	/* Used by each kind of event differently. */
	uint32_t node, other;
	uint64_t incarnation;
	uint64_t a, b;
	void *p;
	struct buf body;
};

/* Effects at which a crash can be armed. */
enum effect {
	EFFECT_ANY,
	EFFECT_LOG_APPEND,
	EFFECT_LOG_SYNC,
	EFFECT_LOG_FILES,  /* created, renamed, removed */
	EFFECT_APPLY,	   /* write to a namespace's SQLite WAL */
	EFFECT_CHECKPOINT, /* write or sync of a namespace's file, or of the group's metadata */
	EFFECT_MARKER,
	EFFECT_VOTE,	 /* a vote or a request for one is sent */
	EFFECT_APPEND,	 /* entries are sent */
	EFFECT_ACK,	 /* of entries, is sent */
	EFFECT_REPLY,	 /* to a client, is sent */
	EFFECT_TRUNCATE, /* write to the log while a truncation is pending */
	EFFECT_ROLL,	 /* the next segment is renamed into place */
	EFFECT_DROP,	 /* a namespace's file is removed */
	EFFECT_DURABLE,	 /* sync of the group's metadata: what it covers is not applied again */
	EFFECT_SNAPSHOT, /* a frame of a snapshot transfer is sent */
	EFFECT_INSTALL,	 /* a complete snapshot becomes a store's directory */
	EFFECT_STREAM,	 /* a frame between a replica and its source is sent */
	EFFECT_PLACE,	 /* a directory of a snapshot, or one that replaces a group's, changes */
	EFFECTS
};

enum crash_kind { CRASH_KILL, CRASH_POWER };

struct part {
	uint64_t at_us;	  /* when the next step is due; NEVER: not scheduled */
	uint64_t busy_us; /* when the last step ends */
};

struct sim_link {
	bool up;
	uint64_t incarnation; /* of the receiving process */
	bool cut;	      /* nothing gets through */
	uint64_t cut_us;      /* since */
	uint64_t stall_us;    /* messages sent now arrive after this */
	uint64_t heard_us;    /* when the other end last answered a ping */
	uint64_t announced;   /* the last of its announcements that has arrived; 0: none */
};

struct process {
	struct world *world;
	uint32_t id;
	bool replica;
	uint64_t chunk_bytes;	/* of a snapshot, per request */
	uint64_t stream_credit; /* of a replica; 0: the product's default */
	struct agent_conf conf;
	struct faulty *faulty;
	uint64_t room;	  /* size limit of all files; 0: none */
	struct disk disk; /* wraps `faulty`: counts effects, takes time, tracks open files */
	struct disk_file *open_files;
	struct vfs_process vfs;
	struct memory memory;
	jmp_buf out;

	struct node *node; /* NULL: down */
	uint64_t incarnation;
	bool opening;
	bool refused;	/* it reported a damaged disk, which will be emptied */
	bool damaged;	/* files were damaged, and the disk has not been emptied since */
	bool held;	/* stays down until the faults restart it */
	bool line_down; /* cut off from all nodes, whatever other faults do */
	uint64_t wipes;
	uint64_t lost_us; /* when its disk was emptied or damaged; 0: it has caught up since */
	bool retiring;
	uint64_t retire_until_us;
	uint64_t paused_until_us;
	bool late;		 /* its loop sometimes handles its mail late */
	unsigned slow;		 /* steps and syncs take 1 << slow times as long */
	uint64_t disk_sample_us; /* when the loop is next told how long the disk has taken */

	/* Clocks: mono = mono_base + (now - true_base) * rate / 1024. It stands still before
	 * true_base. */
	uint64_t true_base_us, mono_base_us;
	uint64_t rate;
	uint64_t boot_rate; /* of the clock for leases, which starts with the world */
	int64_t wall_offset_us;
	uint64_t spent_us; /* by the current step */

	struct part parts[STEP_PARTS_MAX];

	/* The log's writer. */
	struct wal_writer *writer;
	bool log_kicked;
	bool log_busy; /* a sync is in progress */
	bool log_idle;
	bool prepare_busy;
	bool prepare_full;
	uint64_t vouch_us;
	uint64_t vouched_segment; /* a restart verifies all segments before this one */
	uint32_t vouched;	  /* and this one up to this offset */

	/* A crash that has been armed. */
	bool armed;
	enum effect armed_effect;
	bool armed_after;
	uint64_t armed_count;
	enum crash_kind armed_kind;
	bool truncating;
	bool crashed; /* the node's code was left because of an armed crash */
	int fatal;    /* or of agent_fatal: its error code */

	struct sim_link links[NODES_MAX + 1]; /* to the other nodes */
	struct buf announcement;	      /* the newest one, */
	uint64_t announcements;		      /* and their number since its start */
	struct rpc_call *calls;		      /* requests in progress */
	struct sending *sendings;	      /* requests that it has forwarded: agent_conn.c */
	uint64_t timers;		      /* number of timers set so far */

	/* Damage to its databases since its disk was last emptied. */
	struct {
		uint32_t groups; /* one bit for each that has had some */
		bool vital;	 /* also in a file without which the node cannot run */
		unsigned exits;	 /* because of that */
		/* For agent_mending.c: */
		uint64_t state[GROUPS_MAX], changes;
		bool isolated[GROUPS_MAX];
	} harm;

	/* What the checks have recorded about this node. */
	struct {
		uint64_t term, commit, synced, applied, last_index;
		uint64_t hard_term; /* term and vote as handed to the log */
		uint32_t vote;
		uint64_t compared; /* entries of a replica's log that were compared */
	} seen[GROUPS_MAX];
};

struct weather {
	unsigned loss, duplicates, reorder; /* per mille */
	uint64_t delay_us, spread_us;
	unsigned client_loss;
};

/* Whose databases are damaged: agent_damage.c. */
enum spread { SPREAD_NONE, SPREAD_NODES, SPREAD_NAMESPACES, SPREAD_ALL_BUT_ONE };

struct clients;
struct tellers;
struct isolated;
struct scribes;
struct definer;
struct tills;
struct checks;
struct old_messages;

struct world {
	struct sim_prng prng; /* decides everything in this run */
	uint64_t seed;
	bool trace;
	uint64_t now_us;
	struct event **queue; /* a heap */
	size_t queue_n, queue_cap;
	uint64_t numbers;
	uint64_t events;
	uint64_t hash;
	char failure[1024];

	unsigned nodes_n, groups_n;
	unsigned replicas_n, all_n; /* all_n: voters and replicas */
	struct process *nodes;	    /* nodes[id - 1]; replicas come last */
	struct process *at_work;
	struct weather weather;
	unsigned stream_loss; /* per mille, for frames between replica and source */
	bool deaf_sources;    /* only frames from replicas are lost */
	struct connection *connections;
	bool said_gone[NAMESPACES_MAX]; /* a replica was told that this namespace is gone */
	struct old_messages *old;
	struct clients *clients;
	struct tellers *tellers;   /* NULL: no transactions over several requests */
	struct isolated *isolated; /* NULL: none with isolation levels */
	struct scribes *scribes;   /* NULL: no file operations */
	struct definer *definer;   /* NULL: no definitions that each node carries out */
	struct placer *placer;	   /* NULL: the balancer has its defaults */
	bool leases;
	enum spread spread;
	struct tills *tills; /* NULL: no offline writes */
	struct checks *checks;
	bool calm;	    /* no more faults */
	bool spoils;	    /* copies of snapshots are disturbed, */
	uint64_t spoilt_us; /* but not again before this time; */
	uint64_t copy_us;   /* typical transfer time of each part of a copy */
	bool churn;	    /* nodes from the fourth on lose their vote and get it back */
	bool clients_ended; /* no more requests */
	uint64_t end_us;
};

extern struct world *world; /* the running world; NULL between runs */

/* agent_world.c */
struct event *event_new(struct world *w, void (*fire)(struct world *, struct event *),
			uint64_t in_us);
void event_push(struct world *w, struct event *take_event);
void event_free(struct event *ev);
struct event *event_pop(struct world *w);
uint64_t world_random(struct world *w, uint64_t below);
bool world_chance(struct world *w, unsigned per_mille);
uint64_t world_between(struct world *w, uint64_t least, uint64_t most);
/* Usually about `usual`, sometimes ten or a hundred times as long. */
uint64_t world_delay(struct world *w, uint64_t usual_us);
void world_note(struct world *w, uint64_t a, uint64_t b); /* adds to the run's hash */
void world_note_bytes(struct world *w, const void *p, size_t n);
void world_fail(struct world *w, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void world_trace(struct world *w, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* agent_process.c: runs `what` inside the node. Returns false if the node crashed or failed
 * meanwhile; it has then been cleaned up. */
bool process_enter(struct process *p, void (*what)(struct process *p, void *arg), void *arg);
/* For code that the node calls: switches to the simulator's own memory. */
struct memory *process_leave(void);
void process_back(struct memory *before);
/* The running node is about to have an effect, or has just had it. Does not return if it dies
 * here. */
void process_effect(struct process *p, enum effect effect, bool after);
/* The same in two halves, for effects that can be partial. */
bool process_dies(struct process *p, enum effect effect, bool after);
[[noreturn]] void process_die(struct process *p);
void process_init(struct process *p, struct world *w, uint32_t id);
void process_done(struct process *p);
void process_start(struct process *p);
void process_crash(struct process *p, enum crash_kind kind); /* between two steps */
void process_stop(struct process *p);			     /* orderly */
void process_wipe(struct process *p); /* empties the directory of a node that is down */
void process_schedule(struct process *p);
void process_hurry(struct process *p); /* after the faults: ends slow digests */
bool process_paused(const struct process *p);
uint64_t process_mono_us(const struct process *p);
uint64_t process_true_us(const struct process *p, uint64_t mono_us);
void process_set_rate(struct process *p, uint64_t rate);

/* agent_disk.c */
void disk_init(struct process *p);
void disk_set_room(struct process *p, uint64_t bytes); /* 0: unlimited */
const void *disk_identity(const struct disk_file *f);
void disk_close_all(struct process *p);

/* agent_writer.c */
void writer_schedule(struct process *p);

/* agent_net.c */
void net_init(struct world *w);
void net_done(struct world *w);
void net_process_died(struct process *p);
void net_forget(struct process *p); /* its disk was emptied: drops all of its old messages */
void net_replay(struct world *w);
bool net_reaches(const struct world *w, uint32_t from, uint32_t to);

/* The callbacks of a node for incoming links of purpose LINK_STREAM. */
const struct link_events *net_stream_events(const struct process *p);

/* agent_link.c */
void links_process_died(struct process *p);
void links_done(struct world *w);

/* agent_replica.c */
struct stream_account; /* checks the credit on one connection */
struct stream_account *account_new(struct world *w);
void account_free(struct stream_account *a);
void account_delivered(struct stream_account *a, uint8_t type, struct slice body);
void account_sent(struct stream_account *a, uint8_t type, struct slice body);
void replica_configure(struct process *p);
bool replica_is_filtered(const struct process *p);
void replica_check(struct process *p); /* after each of its steps */
void replica_opened(struct process *p);
bool replicas_caught_up(struct world *w);
void replicas_judge(struct world *w); /* when all have caught up */
struct digest_row;
/* Compares the digests of a group that a voter has reported with this replica's. */
void replica_compare(struct world *w, struct process *p, uint32_t group,
		     const struct digest_row *theirs, size_t theirs_n, const struct digest_row *its,
		     size_t its_n);

/* agent_rpc.c */
struct answer {
	int status; /* of the RPC; ERR_CLOSED, ERR_UNREACHABLE or ERR_TIMEOUT if it was lost */
	struct slice body;
};
/* Sends a request to a node; `done` is always called later, with the answer or an error. */
void rpc_ask(struct world *w, uint32_t node, unsigned method, const struct buf *body,
	     uint32_t timeout_ms, void (*done)(void *ctx, const struct answer *a), void *ctx);
void rpc_process_died(struct process *p);
void rpc_drop(struct event *ev); /* frees an event that will not happen, at the end of a run */

/* Used instead of a method for requests through the local API, as HTTP and MySQL make them
 * (agent/request/base/local_api.h). */
#define RPC_LOCAL 0

/* agent_conn.c */
/* As rpc_start(), without a connection. */
int conn_call(struct process *p, uint32_t to, unsigned method, struct slice body,
	      uint32_t timeout_ms, void (*done)(void *ctx, int status, struct slice body),
	      void *ctx, struct err *e);
void conns_done(struct process *p); /* at the end of a run */

/* agent_clients.c */
void clients_init(struct world *w);
void clients_done(struct world *w);
bool clients_ready(const struct world *w); /* tables exist and the workloads run */
void clients_stop(struct world *w);	   /* no new requests */
bool clients_idle(const struct world *w);
/* Returns the number of successful writes, since they were last reset, of the client that has
 * fewest. */
uint64_t clients_least_successes(const struct world *w);
void clients_forget_successes(struct world *w);
/* Call when clients are idle: every client reads with linearizable consistency, spread over all
 * nodes. */
void clients_last_reads(struct world *w);
bool clients_read_all(const struct world *w);
void clients_judge(struct world *w);

/* agent_open.c: transactions over several requests. In a world without them, all of these but
 * tellers_init do nothing. */
void tellers_init(struct world *w);
void tellers_begin(struct world *w); /* once the cluster works */
void tellers_done(struct world *w);
void tellers_stop(struct world *w);
bool tellers_idle(const struct world *w);
uint64_t tellers_successes(const struct world *w); /* of all tellers together */
void tellers_forget_successes(struct world *w);
void tellers_last_reads(struct world *w);
bool tellers_read_all(const struct world *w);
void tellers_judge(struct world *w);

/* agent_files.c: file operations, in the same way. */
void scribes_init(struct world *w);
void scribes_begin(struct world *w);
void scribes_done(struct world *w);
void scribes_stop(struct world *w);
bool scribes_idle(const struct world *w);
uint64_t scribes_successes(const struct world *w);
void scribes_forget_successes(struct world *w);
void scribes_last_reads(struct world *w); /* these judge, too */
bool scribes_read_all(const struct world *w);

/* agent_isolated.c: transactions with isolation levels, in the same way. */
void isolated_init(struct world *w);
void isolated_begin(struct world *w);
void isolated_done(struct world *w);
void isolated_stop(struct world *w);
bool isolated_idle(const struct world *w);
void isolated_last_round(struct world *w); /* once abandoned transactions have expired */
void isolated_judge(struct world *w);

/* agent_definer.c: definitions that each node carries out itself. */
void definer_init(struct world *w);
void definer_begin(struct world *w); /* once the cluster works */
void definer_done(struct world *w);
void definer_stop(struct world *w);
bool definer_idle(const struct world *w);

/* agent_lease.c */
void lease_draw(struct process *p);    /* another lease_ms, and another rate for its clock */
void lease_suspend(struct process *p); /* turns its pause into a suspension */
void lease_check(struct world *w, uint32_t group, uint64_t commit);
void lease_check_reads(struct process *p); /* whenever its code has run */

/* agent_placer.c */
void placer_init(struct world *w);
void placer_begin(struct world *w);
void placer_done(struct world *w);
void placer_stop(struct world *w);
bool placer_idle(const struct world *w);
bool placer_in_place(struct world *w); /* do the leaders obey pins, priorities and the spread? */

/* agent_tills.c: offline writes. */
void tills_init(struct world *w);
void tills_begin(struct world *w);
void tills_done(struct world *w);
void tills_stop(struct world *w);
bool tills_idle(const struct world *w);
bool tills_merged(const struct world *w); /* no replica has a queue */
void tills_last_reads(struct world *w);	  /* these judge, too */
bool tills_read_all(const struct world *w);

/* agent_faults.c */
void faults_set_line(struct process *p, bool down);
void faults_init(struct world *w);
void faults_heal(struct world *w, bool all);
void faults_at_start(struct process *p); /* called when the node is about to open its disk */
/* Has every node recovered what its disk lost? */
bool faults_all_disks_whole(struct world *w);

void faults_transfer(struct world *w); /* of a random group, to a random node */

/* agent_squeeze.c */
bool faults_leads(const struct process *q, uint32_t group);
void faults_squeeze(struct world *w);
void faults_rot_copy(struct process *p);
/* Called when a part of a snapshot is sent. */
void faults_at_copy(struct world *w, uint32_t from, uint32_t to);

/* agent_damage.c */
void damage_init(struct world *w);
bool damage_allows_loss(const struct process *p); /* of all that is on its disk */

/* agent_mending.c */
void mending_observe(void);	       /* before any node uses SQLite */
void mending_check(struct process *p); /* after each of its steps */
void mending_check_snapshot(struct process *p, struct slice sent);
/* For an arriving RPC_SQL. Pass the result to mending_check_response(). */
uint64_t mending_forbids(struct process *p, struct slice request);
void mending_check_response(struct process *p, uint64_t forbidden, struct slice response);
/* Lets the node read all pages of its databases. Returns whether it has, and they are intact. */
bool mending_scrub(struct process *p);

/* agent_check.c */
void check_init(struct world *w);
void check_done(struct world *w);
void check_node(struct process *p); /* after each of its steps */
void check_opened(struct process *p);
uint64_t check_committed(const struct world *w, uint32_t group); /* known by any node */
/* The same, including entries that a disk fault has kept from check_truth() so far. */
uint64_t check_commit_index(const struct world *w, uint32_t group);
struct committed {
	uint64_t term;
	uint32_t crc;
	uint8_t kind;
	uint8_t by;	   /* the first node that knew it to be committed */
	struct blob *data; /* kept only for replicas and isolated transactions */
};
const struct committed *check_truth(const struct world *w, uint32_t group, uint64_t index);
/* Asks a node for a barrier in the group, at which the digests of all nodes are compared. */
void check_mark(struct world *w, uint32_t group, uint32_t node);
/* Has each group been compared on all nodes at one index since then? */
bool check_all_compared(struct world *w, uint64_t since_us);

/* Totals of one process of the driver. */
enum counter {
	COUNT_ELECTIONS,
	COUNT_KILLS,
	COUNT_POWER_CUTS,
	COUNT_STOPS,
	COUNT_WIPES,
	COUNT_REFUSALS,
	COUNT_PARTITIONS,
	COUNT_PAUSES,
	COUNT_LEASE_READS,
	COUNT_TRANSFERS,
	COUNT_CHANGES,
	COUNT_DISK_FAULTS,
	COUNT_ROT,
	COUNT_ROT_RUNNING,
	COUNT_ROT_READ,
	COUNT_DAMAGE,
	COUNT_DAMAGE_STOPPED,
	COUNT_DAMAGE_FOUND,
	COUNT_DAMAGE_ASKED,
	COUNT_WRITES,
	COUNT_READS,
	COUNT_UNKNOWN,
	COUNT_DIGESTS,
	COUNT_STREAMED,
	COUNT_UNDECIDED,
	COUNT_TRANSACTIONS,
	COUNT_ISOLATED,
	COUNT_OVERLAYS,
	COUNT_FILES,
	COUNT_QUEUED,
	COUNT_CONFLICTS,
	COUNTERS
};
extern uint64_t agent_counters[COUNTERS + 1];

#endif
