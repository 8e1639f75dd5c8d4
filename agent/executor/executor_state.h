/* Private to an executor, shared by executor.c (thread, waiting jobs), executor_write.c (batches of
 * the leader), executor_apply.c (committed entries), executor_flush.c (SQLite's commits),
 * executor_namespace_list.c and executor_digest.c. Only for the executor's strand, except where
 * noted. */
#ifndef DROVER_AGENT_EXECUTOR_EXECUTOR_STATE_H
#define DROVER_AGENT_EXECUTOR_EXECUTOR_STATE_H

#include "agent/executor/executor.h"
#include "agent/executor/executor_options.h"
#include "common/hist.h"
#include "common/strand.h"

#include <pthread.h>

#define DIGESTS_KEPT 8
#define TIMELINE_SAMPLES 1024

enum executor_mail_kind {
	EXECUTOR_SUBMIT,
	EXECUTOR_WAIT,
	EXECUTOR_COMMIT,
	EXECUTOR_ROLE,
	EXECUTOR_PROPOSED,
	EXECUTOR_DROP,
	EXECUTOR_PIN,
	EXECUTOR_INSTALL,
	EXECUTOR_INSPECT,
	EXECUTOR_FLUSH,
	EXECUTOR_OPTIONS, /* their version has changed, or a job waits for them */
	EXECUTOR_DRAIN,
	EXECUTOR_RELEASE,
	EXECUTOR_PROBE,
	EXECUTOR_REPAIR,
};

/* A message to an executor. Jobs are wrapped in one, since a mailbox does not know the type of its
 * mail. */
struct executor_mail {
	struct mail mail;
	enum executor_mail_kind kind;
	struct job *job;
	void *token;
	uint64_t index;	   /* COMMIT, PROPOSED; DROP: the namespace; DRAIN: its serial */
	uint64_t term;	   /* ROLE, PROPOSED */
	uint64_t at_us;	   /* COMMIT: when it was posted */
	bool leader;	   /* ROLE */
	bool forced;	   /* DRAIN */
	uint32_t grace_ms; /* DRAIN */
	struct executor_install *install;
};

/* A snapshot that is to replace the store. */
struct executor_install {
	char *whole_dir;
	struct manifest m;
};

/* An entry that was proposed, or is about to be. */
struct pending_batch {
	struct pending_batch *next;
	uint64_t index; /* 0: not proposed yet */
	uint64_t first; /* index of its first entry; equal to `index` unless it has several */
	uint64_t term;
	bool mark;
	bool large;		/* it has several entries (executor_large.c) */
	bool closes;		/* an empty entry that ends an abandoned large batch */
	struct job_list writes; /* included in the entry */
	struct job_list others; /* saw the entry or an earlier state: answered with it */
};

struct digest_row {
	uint64_t ns;
	char hex[33];
	char *tables;	 /* JSON: names and digests of its tables; NULL: too many */
	char *generated; /* the same for their STORED generated columns; NULL: none */
};

struct executor_digest {
	uint64_t index;		 /* 0: none */
	struct digest_row *rows; /* sorted by namespace */
	size_t rows_n;
};

/* A turn: a period in which a large open transaction keeps the writer connection, so that its
 * changes need not be reapplied for each statement (executor_turn.c). */
struct executor_turn {
	uint64_t until_us; /* 0: none does */
	uint64_t ns, client;
	struct job_list others; /* wait for its end */
};

/* The batch `proposing` needs several entries (executor_large.c). */
struct executor_large {
	uint32_t count, sent; /* parts; count 0: there is no such batch */
	uint64_t first;	      /* 0: not known yet */
	bool asked;	      /* the index of the next part is awaited */
	uint64_t close_us;    /* when to propose the end of an abandoned one; 0: there is none */
};

/* Leadership is being handed over (executor_handover.c). */
struct executor_drain {
	uint64_t serial; /* 0: it is not */
	uint64_t since_us;
	uint64_t grace_until_us; /* 0: there is no grace period */
	bool closed;		 /* no request begins any more */
	bool reported;		 /* the loop knows that nothing is in progress */
};

/* When this node applied which entry (executor_timeline.c). */
struct executor_timeline {
	struct executor_sample {
		uint64_t at_us, index;
	} samples[TIMELINE_SAMPLES]; /* a ring */
	uint64_t n;		     /* samples so far */
};

struct executor {
	struct executors *all;
	uint32_t group;
	char name[32];
	struct store *store;
	struct strand strand;
	struct mailbox box;

	bool leader;
	uint64_t term;
	bool ready; /* an entry of this term is applied */

	uint64_t commit;  /* as reported by the loop */
	uint64_t applied; /* the store has all entries up to here, speculative ones included */
	/* Group 0: when a repair rewinds the store, the node's in-memory copies of its tables are
	 * not reloaded from entries before this index. */
	uint64_t listed_at;
	struct executor_timeline timeline;

	struct job_list queue; /* writes and barriers, in order of arrival */
	/* How many more writes the next entry waits for, until its first write has waited long
	 * enough. Only the last of them wakes the executor. 0: every write does. */
	atomic_uint lacks;
	struct pending_batch *proposing; /* executed, its index is not known yet */
	bool proposing_void;		 /* it was rolled back since */
	/* Since the last proposal, a step was answered early (transaction/early.h), and no later
	 * answer had to wait for a batch. */
	bool answers_early;
	atomic_bool awaits_index;	/* something waits until `proposing` has its index */
	struct pending_batch *inflight; /* proposed, sorted by index */
	struct pending_batch **inflight_last;
	unsigned inflight_n;
	bool taken_back; /* the store has none of inflight: they are applied from the log */
	uint64_t stalled_until_ms; /* no disk space or memory: try again then; 0: all is well */
	uint64_t unflushed_bytes;  /* of the entries that were applied from the log */
	bool awaits_checkpoint;	   /* budget_awaits_checkpoint() */
	/* No entry begins before this time, to save disk space (agent/store/run/budget.h). */
	uint64_t space_wait_us;
	bool fence; /* a barrier or large batch is in progress: nothing new until it is applied */
	/* Last check for late jobs (executor_late.c); 0: there are none to check. */
	uint64_t late_ms;

	struct executor_options options;
	struct executor_drain drain;
	bool want_probe;
	struct executor_large large;
	/* The next entry to apply is part of an incomplete request (agent/wal/decided.h). */
	bool undecided;
	struct executor_turn turn;
	/* Jobs that wait for an entry to reserve AUTO_INCREMENT numbers (AWAITS_RANGES). */
	struct job_list reserving;
	struct job_list locked;	 /* wait for rows that open transactions have changed */
	uint64_t ended;		 /* number of ended transactions when these were last tried */
	struct job_list waiting; /* wait for their index */
	uint64_t sweep_ms;	 /* when the deadlines of `waiting` were last checked */
	bool want_flush;     /* flush as soon as nothing is in progress; no new batch until then */
	bool reads_wait;     /* some of `waiting` wait only for a flush */
	bool snapshots_wait; /* some of `waiting` wait only for a checkpoint */
	/* Any thread: since when committed changes are not flushed; 0: all are. */
	atomic_uint_fast64_t unflushed_us;
	atomic_uint_fast64_t read_us; /* any thread: time of the last read */
	uint64_t flushed_us;	      /* end of the last flush */
	uint64_t held_us;	      /* since when a flush prevents new batches; 0: it does not */
	uint64_t costs_us[2];	      /* how long the last two flushes blocked everything else */
	bool want_pin;		      /* a copy of the state was requested */
	/* When to roll back the batches in progress to allow that copy; 0: no copy is waiting. */
	uint64_t pin_until_ms;
	/* The log was restarted after a snapshot, which contains the next entries. */
	bool awaits_snapshot;
	struct executor_install *install; /* to be installed, or tried again; NULL: none */
	uint64_t install_again_ms;
	uint64_t install_said_ms; /* when the last failure was logged */
	uint64_t *drops; /* namespaces whose files could not be removed, to be tried again */
	size_t drops_n;
	uint64_t drops_again_ms;

	struct store_request **requests; /* of the current batch; conf->batch_requests of them */
	struct buf payload;

	atomic_uint_fast64_t seen; /* executor_saw */
	_Atomic enum executor_leader leader_state;
	atomic_uint_fast64_t seen_before_start; /* executor_index_needed */
	/* From then on seen_before_start is at most `commit`. */
	uint64_t recovery_until_ms;
	atomic_uint_fast64_t commit_shown;
	atomic_uint_fast64_t replay_since_ms;  /* executor_is_replaying; 0: it is not */
	atomic_uint_fast64_t undecided_commit; /* the last `commit` that left it `undecided` */
	atomic_uint_fast64_t applied_shown;
	atomic_uint_fast64_t flushed_shown;
	atomic_uint_fast64_t behind_since_us; /* 0: no committed entry waits */

	pthread_mutex_t commits_lock; /* guards commits_us */
	struct hist commits_us;	      /* latencies of writes since executor_take_commits */

	pthread_mutex_t digest_lock; /* guards digests */
	struct executor_digest digests[DIGESTS_KEPT];
	unsigned digest_next;
	atomic_uint digests_begun;	 /* number in progress */
	atomic_uint_fast64_t damaged_at; /* the last barrier whose digest met a damaged file */
	char *comparison;		 /* guarded by digest_lock */
	struct digest_work *digesting;	 /* digests computed without a thread, oldest first */
};

/* executor_write.c */
void executor_begin_batches(struct executor *s);
struct pending_batch *executor_new_batch(void);			    /* NULL: no memory */
void executor_propose(struct executor *s, struct pending_batch *b); /* with s->payload */
void executor_propose_mark(struct executor *s, struct pending_batch *b, uint64_t number);
/* Puts jobs at the front of the queue, in their order. */
void executor_queue_first(struct executor *s, struct job_list *jobs);
bool executor_may_begin(const struct executor *s); /* work is queued and nothing prevents it */
/* Whether an entry with ranges of AUTO_INCREMENT numbers is needed, and this node could make it. */
bool executor_owes_ranges(const struct executor *s);
/* When requests that are gathered for an entry will have waited for long enough, in us.
 * *ret_lacks: how many more would be enough. */
uint64_t executor_begins_us(const struct executor *s, size_t *ret_lacks);
/* Fails the queued jobs as "not leader". During a handover they wait for the next leader. */
void executor_redirect_queue(struct executor *s);

/* executor_outcome.c */
void executor_on_proposed(struct executor *s, struct pending_batch *b, uint64_t index,
			  uint64_t term);
void executor_lose_leadership(struct executor *s);
void executor_answer_batch(struct executor *s, struct pending_batch *b);
/* Rolls back all speculative changes; committed entries lost with them are applied again. */
void executor_take_back(struct executor *s);
bool executor_idle(const struct executor *s); /* no batch is in progress */

/* executor_large.c */
void executor_large_begin(struct executor *s,
			  struct pending_batch *b); /* before part 0 is proposed */
/* true: more parts follow. Otherwise *index is the batch's, or 0 if it is abandoned. */
bool executor_large_proposed(struct executor *s, struct pending_batch *b, uint64_t *index);
void executor_propose_empty(struct executor *s);
/* Proposes what is due. Returns when to check again, in us. */
uint64_t executor_large_step(struct executor *s);

/* executor_handover.c */
void executor_drain_begin(struct executor *s, uint64_t serial, bool forced, uint32_t grace_ms);
bool executor_drain_holds(const struct executor *s,
			  const struct job *job); /* must it stay queued? */
void executor_drain_step(struct executor *s);	  /* tells the loop once nothing is in progress */
void executor_probe_step(struct executor *s);

/* executor_locked.c */
void executor_inspect_now(struct executor *s, struct executor_inspection *i);
void executor_wait_unlocked(struct executor *s, struct job *job);
/* Queues the jobs again whose locks may be available. */
void executor_wake_unlocked(struct executor *s);
/* Takes the first job of a list that will not be tried again; NULL: it is empty. */
struct job *executor_give_up(struct executor *s, struct job_list *l);
/* Ends expired transactions and lock waits. Returns when to check again, in us. */
uint64_t executor_look_at_locks(struct executor *s);

/* executor_turn.c */
/* Starts a turn for this job's transaction, if the store has just had to reapply its changes. */
void executor_turn_begin(struct executor *s, const struct job *job);
/* Takes jobs out of the queue that must wait for the turn's end; or ends it, and queues them. */
void executor_look_at_turn(struct executor *s);
void executor_turn_end(struct executor *s);

/* executor_late.c */
/* Answers jobs in progress whose deadline has passed. Returns when to check again, in us. */
uint64_t executor_look_at_late(struct executor *s);

/* executor_apply.c */
void executor_apply_committed(struct executor *s);

/* executor_timeline.c */
/* Publishes `applied`, which must be committed, and records the time. */
void executor_show_applied(struct executor *s);
/* Returns an index, possibly 0, below that of every write of the last `age_us`.
 * It relies on the nodes' clocks only for times that the timeline does not cover. */
uint64_t executor_index_before(struct executor *s, uint64_t age_us);
/* By the clock of the leader that wrote it. false if it has no timestamp. */
bool executor_entry_is_older(const struct wal_entry *entry, uint64_t age_us);

/* executor_flush.c */
/* Commits SQLite's transactions if they contain nothing speculative; otherwise prevents new batches
 * until that is so. */
void executor_flush_now(struct executor *s);
/* Flushes if it is due. Returns when to check again, in us. */
uint64_t executor_flush_if_due(struct executor *s);

/* executor_namespace_list.c: group 0 has applied a change; updates the node's copies of its tables.
 */
void executor_load_namespace_list(struct executor *s);

/* executor_snapshot.c */
/* Pins the state for a copy, if one is requested and it is possible now. Returns when to check
 * again, in us. */
uint64_t executor_pin_now(struct executor *s);
/* Installs a snapshot, if one is waiting and due. Returns when to try again, in us. */
uint64_t executor_install_now(struct executor *s);
int executor_keep_own(struct executor *s, struct err *e);
void executor_free_install(struct executor_install *i);

/* executor_damage.c */
void executor_repair_now(struct executor *s, struct executor_repair *r);

/* executor_digest.c */
/* Opens read transactions on exactly the state that is flushed now, for a thread to read.
 * ERR_REFUSED: the files are already past `index`, as after a restart. ERR_BUSY: DIGESTS_KEPT are
 * in progress; each needs a thread and connections, and keeps readers' data from being
 * checkpointed. If a digest cannot be started, the requester does not get it; the node goes on. */
int executor_digest_begin(struct executor *s, uint64_t index, struct err *e);

/* executor.c */
/* The store could not execute something. Without disk space or memory the executor rolls everything
 * back, gives up leadership, and tries again later; other errors end the process. */
void executor_store_failed(struct executor *s, const struct err *e);
void executor_free_batch(struct pending_batch *b);
void executor_post(struct executor *s, const struct executor_mail *m); /* any thread; copies *m */

#endif
