/* An executor: one group's store and the strand that owns it (common/strand.h).
 *
 * On the leader it executes queued writes in batches, speculatively, proposes each batch as one
 * entry, and answers when the entry is committed. On a follower it applies committed entries.
 * SQLite commits at most a few milliseconds later, unless that would take too much time from
 * writers (executor_flush.c). Jobs are held until the index they wait for is applied and visible.
 *
 * Invariants:
 *   - batches are executed only while this node leads and has applied an entry of its own term: the
 *     store then contains all earlier entries;
 *   - speculative batches are at the end of the group's log; when leadership is lost, they are
 *     rolled back before anything else is applied;
 *   - an answer is sent only after everything it depends on is committed: for a write its own
 *     entry, for others the newest batch that they saw, or after leadership was confirmed;
 *   - while a flush is wanted, no new batch begins, so that it can happen;
 *   - between a drain and its release, queued requests are not redirected (executor_handover.c).
 *
 * Bounds: queued_requests jobs waiting (more are refused with ERR_BUSY), batches_inflight entries
 * in progress, batch_requests jobs in one batch.
 *
 * Threads: any may call the posting functions.
 */
#ifndef DROVER_AGENT_EXECUTOR_EXECUTOR_H
#define DROVER_AGENT_EXECUTOR_EXECUTOR_H

#include "agent/base/environment.h"
#include "agent/consensus/loop.h"
#include "agent/members/event_summary.h"
#include "agent/executor/job.h"
#include "agent/store/repair/replacement.h"
#include "agent/store/snapshot/manifest.h"
#include "agent/store/base/disk_budget.h"
#include "common/config/conf.h"
#include "common/hist.h"

#include <jansson.h>

struct identity;
struct executor;
struct users;

/* A node's executors and what they share. All except ctx must outlive them. */
struct executors {
	const struct agent_conf *conf;
	const struct environment *env;
	uint32_t groups_n;
	struct wal *wal;
	struct loop *loop; /* must exist before any executor runs */
	/* Copies of group 0's tables, kept up to date by its executor. */
	struct namespace_list *namespace_list;
	struct member_list *members;
	struct preferences *preferences;
	struct users *users;
	struct features *features;
	struct identity *identity;
	atomic_uint_fast64_t options_version; /* of namespace_list (executor_options.h) */
	struct event_summary events;
	struct disk_budget budget;
	struct executor *of[CORE_GROUPS_MAX];
	atomic_uint_fast64_t writes; /* writing requests executed as leader */
	/* Called in an executor's strand; they only enqueue. applied: entries were applied. moved:
	 * a snapshot replaced the store, whose directory is now another one. */
	void (*applied)(void *ctx, uint32_t group);
	void (*moved)(void *ctx, uint32_t group, uint64_t index);
	void (*replaced)(void *ctx); /* a namespace has a new file */
	/* On any thread: the state of a copy has changed; the digests at a barrier are ready. */
	void (*damaged)(void *ctx);
	void (*digested)(void *ctx, uint32_t group, uint64_t index);
	void *ctx;
};

/* Opens the group's store, whose directory must exist, as all->of[group]; executor_run starts the
 * thread. */
int executor_new(struct executors *all, uint32_t group, struct err *e);
int executor_run(struct executor *s, struct err *e);
/* Answers the jobs that can be answered, flushes, and ends the thread. */
void executor_stop(struct executor *s);

/* Without a thread (step.h): runs one round; returns the monotonic time in us of the next. */
uint64_t executor_step(struct executor *s);
bool executor_waits(struct executor *s); /* is mail waiting? */
void executor_digest_step(struct executor *s);
bool executor_digest_waits(const struct executor *s);

struct store *executor_store(struct executor *s);
/* Any thread: the options for its store, from the current settings. */
void executor_store_options(struct executor *s, struct store_options *ret_options);
/* Any thread: moves to `to` the latencies of the writes answered since the last call, from arrival
 * at this node to commit, in us. */
void executor_take_commits(struct executor *s, struct hist *to);
/* Call it before executor_run. The files contain entries up to `held`; they only contain committed
 * ones, so all of these are committed. Returns the highest index known to be committed. Without
 * this, a leader whose followers all wait for a snapshot could not bring its files to one index,
 * which a copy needs. */
uint64_t executor_committed_first(struct executor *s, uint64_t held);
/* For group 0, before executor_run: loads the namespace list from the files. */
void executor_namespace_list_first(struct executor *s);

/* Lists transactions and lock waits (agent/store/transaction/inspect.h). */
struct executor_inspection {
	json_int_t kill; /* a transaction to end first, or 0 */
	bool killed;
	json_t *rows;				     /* appended to */
	void (*done)(struct executor_inspection *i); /* called on the executor's thread */
};
bool executor_inspect(struct executor *s, struct executor_inspection *i); /* false: overloaded */

void executor_submit(struct executor *s, struct job *take_job); /* a write, or a barrier */
void executor_wait(struct executor *s, struct job *take_job);	/* until job->index is applied */
void executor_commit(struct executor *s, uint64_t index);
void executor_role(struct executor *s, bool leader, uint64_t term);
void executor_proposed(struct executor *s, void *token, uint64_t index, uint64_t term);
void executor_flush_soon(struct executor *s);
void executor_drop(struct executor *s, uint64_t ns);

/* What this node knows of the group's leader. It decides the fate of a read that needs an entry
 * which has not arrived here. */
enum executor_leader {
	EXECUTOR_LEADER_KNOWN,	 /* ERR_TIMEOUT at its deadline */
	EXECUTOR_LEADER_AWAITED, /* ERR_NO_QUORUM at its deadline */
	EXECUTOR_LEADER_LOST,	 /* ERR_NO_QUORUM at once */
};
#define EXECUTOR_NO_QUORUM_TEXT \
	"no quorum: this node knows no leader; try another node, or see 'drover status'"
void executor_set_leader_state(struct executor *s, enum executor_leader state);
enum executor_leader executor_leader_state(struct executor *s);

/* The loop's ports of the same names. */
void executor_drain(struct executor *s, uint64_t serial, bool forced, uint32_t grace_ms);
void executor_release(struct executor *s);
void executor_probe(struct executor *s);

/* Requests a copy of the state. It is pinned as soon as it contains nothing speculative, and passed
 * on with loop_pinned(). */
void executor_pin(struct executor *s);
/* Replaces the store by a complete snapshot. The log was already restarted after it, and it is
 * committed. The manifest is copied. Reported with loop_applied() and `moved`. */
int executor_install(struct executor *s, const char *whole_dir, const struct manifest *m,
		     struct err *e);

/* Damaged copies (agent/store/namespace/damage.h); all for any thread. */
enum copy_state executor_copies(struct executor *s);
/* Whether a request may use this node's copy of the namespace. A damaged one that is still usable
 * serves only open transactions, and a leader that no better node could replace. */
bool executor_may_serve(struct executor *s, uint64_t ns, enum sql_step step);
/* Sends the job to another node, or fails it if none could do better. It must have had no effect.
 */
void executor_refuse_damaged(struct executor *s, struct job *take_job);
/* Has store_repair_finish() called, and applies the entries that the new file lacks. */
struct executor_repair {
	struct replacement replacement;
	struct err error;
	void (*done)(struct executor_repair *r); /* called on the executor's thread */
	void *ctx;
};
void executor_repair(struct executor *s, struct executor_repair *r);

/* Any thread: the index up to which this node has applied the group's log. */
uint64_t executor_applied(struct executor *s);
/* Any thread: the highest index that can be applied with the entries up to last_index. That is
 * last_index, until the executor finds that they end within a write of several entries; then it is
 * the applied index. */
uint64_t executor_applicable(struct executor *s, uint64_t last_index);
/* Any thread: has it been busy with other leaders' entries for long, without reading its mail? */
bool executor_is_replaying(struct executor *s);
/* Any thread: wal_read_decided() of entries that are applied. */
int executor_read_log(struct executor *s, uint64_t from, size_t n, uint64_t max_bytes,
		      struct wal_entry *ret_entries, size_t *ret_n, struct err *e);
uint64_t executor_flushed(struct executor *s);
/* Any thread: an answer with the state at `index` was sent over one of the node's own protocols.
 * Reads of level SESSION see at least that state (local_api.h). */
void executor_saw(struct executor *s, uint64_t index);
uint64_t executor_seen(const struct executor *s);
/* Any thread: the index that a read must see, at least job->index. A restart forgets
 * executor_seen(), and the files may lack entries that clients have seen, so such reads also wait
 * for the log that the node started with. A few seconds after the start they wait only for its
 * committed part, so that a node without a leader serves what it has. */
uint64_t executor_index_needed(const struct executor *s, const struct job *job);
/* Any thread: reports a read at `now_us`. While there are reads, SQLite commits soon enough for
 * them, otherwise less often. true: committed changes are not visible yet, so the read must go
 * through executor_wait, which delays it only briefly. */
bool executor_read_comes(struct executor *s, uint64_t now_us);
/* Any thread: whether the job takes a snapshot, and must go through executor_wait for a checkpoint.
 */
bool executor_snapshot_must_wait(struct executor *s, const struct job *job);
/* Microseconds since the commit of the oldest committed entry that is not applied; 0: there is
 * none. */
uint64_t executor_lag_us(struct executor *s);

/* Writes the digests of all namespaces at the index of a barrier to *b, as JSON; false: not
 * computed here. `part`: marks it as the digest of a replica whose filters exclude some data. */
bool executor_digest(struct executor *s, uint64_t index, bool part, struct buf *b);
/* Any thread. 1: the namespace has a name; 0: it was dropped; -1: it is not known here yet. */
int executor_name_of(struct executor *s, uint64_t ns, char *ret_name, size_t size);
/* As executor_digest(), as {"ID":"hex"}, without dropped namespaces; NULL: not computed here. */
struct json_t *executor_digests_by_id(struct executor *s, uint64_t index);
/* Why there is no digest at an applied barrier. ERR_BUSY: digests are being computed; ERR_CORRUPT:
 * a database is damaged; else ERR_NOT_FOUND. */
int executor_digest_error(struct executor *s, uint64_t index);
/* Group 0, any thread: a copy of its row `comparison`, which the caller frees; NULL: none. */
char *executor_comparison(struct executor *s);

#endif
