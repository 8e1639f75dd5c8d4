/* A shard: one group's store and the strand that owns it (common/strand.h).
 *
 * On the leader it executes queued writes in batches, speculatively, proposes each batch as one
 * entry, and answers when the entry is committed. On a follower it applies committed entries.
 * SQLite commits at most a few milliseconds later, unless that would take too much time from
 * writers (shard_flush.c). Jobs are held until the index they wait for is applied and visible.
 *
 * Invariants:
 *   - batches are executed only while this node leads and has applied an entry of its own term: the
 *     store then contains all earlier entries;
 *   - speculative batches are at the end of the group's log; when leadership is lost, they are
 *     rolled back before anything else is applied;
 *   - an answer is sent only after everything it depends on is committed: for a write its own
 *     entry, for others the newest batch that they saw, or after leadership was confirmed;
 *   - while a flush is wanted, no new batch begins, so that it can happen;
 *   - between a drain and its release, queued requests are not redirected (shard_handover.c).
 *
 * Bounds: queued_requests jobs waiting (more are refused with ERR_BUSY), batches_inflight entries
 * in progress, batch_requests jobs in one batch.
 *
 * Threads: any may call the posting functions.
 */
#ifndef DROVER_AGENT_SHARD_SHARD_H
#define DROVER_AGENT_SHARD_SHARD_H

#include "agent/base/environment.h"
#include "agent/consensus/loop.h"
#include "agent/members/event_summary.h"
#include "agent/shard/job.h"
#include "agent/store/snapshot/manifest.h"
#include "common/config/conf.h"
#include "common/hist.h"

#include <jansson.h>

struct identity;
struct shard;
struct users;

/* A node's shards and what they share. All except ctx must outlive them. */
struct shards {
	const struct agent_conf *conf;
	const struct environment *env;
	uint32_t groups_n;
	struct wal *wal;
	struct loop *loop; /* must exist before any shard runs */
	/* Copies of group 0's tables, kept up to date by its shard. */
	struct namespace_list *namespace_list;
	struct member_list *members;
	struct preferences *preferences;
	struct users *users;
	struct features *features;
	struct identity *identity;
	atomic_uint_fast64_t options_version; /* of namespace_list (shard_options.h) */
	struct event_summary events;
	struct shard *of[CORE_GROUPS_MAX];
	atomic_uint_fast64_t writes; /* writing requests executed as leader */
	/* Called in a shard's strand; they only enqueue. applied: entries were applied. moved: a
	 * snapshot replaced the store, whose directory is now another one. */
	void (*applied)(void *ctx, uint32_t group);
	void (*moved)(void *ctx, uint32_t group, uint64_t index);
	void (*replaced)(void *ctx); /* a namespace has a new file */
	void *ctx;
};

/* Opens the group's store, whose directory must exist, as all->of[group]; shard_run starts the
 * thread. */
int shard_new(struct shards *all, uint32_t group, struct err *e);
int shard_run(struct shard *s, struct err *e);
/* Answers the jobs that can be answered, flushes, and ends the thread. */
void shard_stop(struct shard *s);

/* Without a thread (step.h): runs one round; returns the monotonic time in us of the next. */
uint64_t shard_step(struct shard *s);
bool shard_waits(struct shard *s); /* is mail waiting? */
void shard_digest_step(struct shard *s);
bool shard_digest_waits(const struct shard *s);

struct store *shard_store(struct shard *s);
/* Any thread: the options for its store, from the current settings. */
void shard_store_options(struct shard *s, struct store_options *ret_options);
/* Any thread: moves to `to` the latencies of the writes answered since the last call, from arrival
 * at this node to commit, in us. */
void shard_take_commits(struct shard *s, struct hist *to);
/* Call it before shard_run. The files contain entries up to `held`; they only contain committed
 * ones, so all of these are committed. Returns the highest index known to be committed. Without
 * this, a leader whose followers all wait for a snapshot could not bring its files to one index,
 * which a copy needs. */
uint64_t shard_committed_first(struct shard *s, uint64_t held);
/* For group 0, before shard_run: loads the namespace list from the files. */
void shard_namespace_list_first(struct shard *s);

/* Lists transactions and lock waits (agent/store/transaction/inspect.h). */
struct shard_inspection {
	json_int_t kill; /* a transaction to end first, or 0 */
	bool killed;
	json_t *rows;				  /* appended to */
	void (*done)(struct shard_inspection *i); /* called on the shard's thread */
};
bool shard_inspect(struct shard *s, struct shard_inspection *i); /* false: overloaded */

void shard_submit(struct shard *s, struct job *take_job); /* a write, or a barrier */
void shard_wait(struct shard *s, struct job *take_job);	  /* until job->index is applied */
void shard_commit(struct shard *s, uint64_t index);
void shard_role(struct shard *s, bool leader, uint64_t term);
void shard_proposed(struct shard *s, void *token, uint64_t index, uint64_t term);
void shard_flush_soon(struct shard *s);
void shard_drop(struct shard *s, uint64_t ns);

/* What this node knows of the group's leader. It decides the fate of a read that needs an entry
 * which has not arrived here. */
enum shard_leader {
	SHARD_LEADER_KNOWN,   /* ERR_TIMEOUT at its deadline */
	SHARD_LEADER_AWAITED, /* ERR_NO_QUORUM at its deadline */
	SHARD_LEADER_LOST,    /* ERR_NO_QUORUM at once */
};
#define SHARD_NO_QUORUM_TEXT \
	"no quorum: this node knows no leader; try another node, or see 'drover status'"
void shard_set_leader_state(struct shard *s, enum shard_leader state);
enum shard_leader shard_leader_state(struct shard *s);

/* The loop's ports of the same names. */
void shard_drain(struct shard *s, uint64_t serial, bool forced, uint32_t grace_ms);
void shard_release(struct shard *s);
void shard_probe(struct shard *s);

/* Requests a copy of the state. It is pinned as soon as it contains nothing speculative, and passed
 * on with loop_pinned(). */
void shard_pin(struct shard *s);
/* Replaces the store by a complete snapshot. The log was already restarted after it, and it is
 * committed. The manifest is copied. Reported with loop_applied() and `moved`. */
int shard_install(struct shard *s, const char *whole_dir, const struct manifest *m, struct err *e);

/* Any thread: the index up to which this node has applied the group's log. */
uint64_t shard_applied(struct shard *s);
/* Any thread: how far that can get with the entries up to last_index. The result falls once the
 * shard finds that they end within a write of several entries. */
uint64_t shard_applicable(struct shard *s, uint64_t last_index);
/* Any thread: has it been busy with other leaders' entries for long, without reading its mail? */
bool shard_is_replaying(struct shard *s);
/* Any thread: wal_read_decided() of entries that are applied. */
int shard_read_log(struct shard *s, uint64_t from, size_t n, uint64_t max_bytes,
		   struct wal_entry *ret_entries, size_t *ret_n, struct err *e);
uint64_t shard_flushed(struct shard *s);
/* Any thread: an answer with the state at `index` was sent over one of the node's own protocols.
 * Reads of level SESSION see at least that state (local_api.h). */
void shard_saw(struct shard *s, uint64_t index);
uint64_t shard_seen(const struct shard *s);
/* Any thread: the index that a read must see, at least job->index. A restart forgets shard_seen(),
 * and the files may lack entries that clients have seen, so such reads also wait for the log that
 * the node started with. A few seconds after the start they wait only for its committed part, so
 * that a node without a leader serves what it has. */
uint64_t shard_index_needed(const struct shard *s, const struct job *job);
/* Any thread: reports a read at `now_us`. While there are reads, SQLite commits soon enough for
 * them, otherwise less often. true: committed changes are not visible yet, so the read must go
 * through shard_wait, which delays it only briefly. */
bool shard_read_comes(struct shard *s, uint64_t now_us);
/* Any thread: whether the job takes a snapshot, and must go through shard_wait for a checkpoint. */
bool shard_snapshot_must_wait(struct shard *s, const struct job *job);
/* Microseconds since the commit of the oldest committed entry that is not applied; 0: there is
 * none. */
uint64_t shard_lag_us(struct shard *s);

/* Writes the digests of all namespaces at the index of a barrier to *b, as JSON; false: not
 * computed here. `part`: marks it as the digest of a replica whose filters exclude some data. */
bool shard_digest(struct shard *s, uint64_t index, bool part, struct buf *b);
/* The same as {"ID":"hex"}, without dropped namespaces; NULL: not computed here. */
struct json_t *shard_digests_by_id(struct shard *s, uint64_t index);
/* Why there is no digest at an applied barrier. ERR_BUSY: digests are being computed; ERR_CORRUPT:
 * a database is damaged; else ERR_NOT_FOUND. */
int shard_digest_error(struct shard *s, uint64_t index);
/* Group 0, any thread: a copy of its row `comparison`, which the caller frees; NULL: none. */
char *shard_comparison(struct shard *s);

#endif
