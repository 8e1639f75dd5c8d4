/* Private to a shard, shared by shard.c (thread, waiting jobs), shard_write.c (batches of the
 * leader), shard_apply.c (committed entries), shard_flush.c (SQLite's commits),
 * shard_namespace_list.c and shard_digest.c. Only for the shard's strand, except where noted. */
#ifndef DROVER_AGENT_SHARD_SHARD_STATE_H
#define DROVER_AGENT_SHARD_SHARD_STATE_H

#include "agent/shard/shard.h"
#include "agent/shard/shard_options.h"
#include "common/hist.h"
#include "common/strand.h"

#include <pthread.h>

#define DIGESTS_KEPT 8

enum shard_mail_kind {
	SHARD_SUBMIT,
	SHARD_WAIT,
	SHARD_COMMIT,
	SHARD_ROLE,
	SHARD_PROPOSED,
	SHARD_DROP,
	SHARD_PIN,
	SHARD_INSTALL,
	SHARD_INSPECT,
	SHARD_FLUSH,
	SHARD_OPTIONS, /* their version has changed, or a job waits for them */
	SHARD_DRAIN,
	SHARD_RELEASE,
	SHARD_PROBE,
};

/* A message to a shard. Jobs are wrapped in one, since a mailbox does not know the type of its
 * mail. */
struct shard_mail {
	struct mail mail;
	enum shard_mail_kind kind;
	struct job *job;
	void *token;
	uint64_t index;	   /* COMMIT, PROPOSED; DROP: the namespace; DRAIN: its serial */
	uint64_t term;	   /* ROLE, PROPOSED */
	uint64_t at_us;	   /* COMMIT: when it was posted */
	bool leader;	   /* ROLE */
	bool forced;	   /* DRAIN */
	uint32_t grace_ms; /* DRAIN */
	struct shard_install *install;
};

/* A snapshot that is to replace the store. */
struct shard_install {
	char *whole_dir;
	struct manifest m;
};

/* An entry that was proposed, or is about to be. */
struct batch {
	struct batch *next;
	uint64_t index; /* 0: not proposed yet */
	uint64_t first; /* the same, unless it has several entries */
	uint64_t term;
	bool mark;
	bool large;		/* it has several entries (shard_large.c) */
	bool closes;		/* it is empty, which ends an abandoned large one */
	struct job_list writes; /* included in the entry */
	struct job_list others; /* saw the entry or an earlier state: answered with it */
};

struct digest_row {
	uint64_t ns;
	char hex[33];
	char *tables;	 /* JSON: names and digests of its tables; NULL: too many */
	char *generated; /* the same for their STORED generated columns; NULL: none */
};

struct shard_digest {
	uint64_t index;		 /* 0: none */
	struct digest_row *rows; /* sorted by namespace */
	size_t rows_n;
};

/* A large transaction keeps the writer (shard_turn.c). */
struct shard_turn {
	uint64_t until_us; /* 0: none does */
	uint64_t ns, client;
	struct job_list others; /* wait for its end */
};

/* The batch `proposing` needs several entries (shard_large.c). */
struct shard_large {
	uint32_t count, sent; /* parts; count 0: there is no such batch */
	uint64_t first;	      /* 0: not known yet */
	bool asked;	      /* the index of the next part is awaited */
	uint64_t close_us;    /* when to propose the end of an abandoned one; 0: there is none */
};

/* Leadership is being handed over (shard_handover.c). */
struct shard_drain {
	uint64_t serial; /* 0: it is not */
	uint64_t since_us;
	uint64_t grace_until_us; /* 0: there is no grace period */
	bool closed;		 /* no request begins any more */
	bool reported;		 /* the loop knows that nothing is in progress */
};

struct shard {
	struct shards *all;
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

	struct job_list queue; /* writes and barriers, in order of arrival */
	/* How many more writes complete the next entry, until its first has waited long enough:
	 * only the last of them calls the shard. 0: each does. */
	atomic_uint lacks;
	struct batch *proposing;  /* executed, its index is not known yet */
	bool proposing_void;	  /* it was rolled back since */
	bool answers_early;	  /* since the last proposal: an early answer, then no held one */
	atomic_bool awaits_index; /* something waits until `proposing` has its index */
	struct batch *inflight;	  /* proposed, sorted by index */
	struct batch **inflight_last;
	unsigned inflight_n;
	bool taken_back; /* the store has none of inflight: they are applied from the log */
	uint64_t stalled_until_ms; /* no disk space or memory: try again then; 0: all is well */
	bool fence; /* a barrier or large batch is in progress: nothing new until it is applied */
	uint64_t late_ms; /* last check of their deadlines; 0: there is nothing to check */

	struct shard_options options;
	struct shard_drain drain;
	bool want_probe;
	struct shard_large large;
	bool undecided; /* the next entry to apply is (agent/wal/decided.h) */
	struct shard_turn turn;
	struct job_list locked;	 /* wait for rows that open transactions have changed */
	uint64_t ended;		 /* number of ended transactions when these were last tried */
	struct job_list waiting; /* wait for their index */
	uint64_t sweep_ms;	 /* when the deadlines of `waiting` were last checked */
	bool want_flush;     /* flush as soon as nothing is in progress; no new batch until then */
	bool reads_wait;     /* some of `waiting` wait only for a flush */
	bool snapshots_wait; /* … or for a checkpoint */
	/* Any thread: since when committed changes are not flushed; 0: all are. */
	atomic_uint_fast64_t unflushed_us;
	atomic_uint_fast64_t read_us; /* any thread: time of the last read */
	uint64_t flushed_us;	      /* end of the last flush */
	uint64_t held_us;	      /* since when a flush prevents new batches; 0: it does not */
	uint64_t costs_us[2];	      /* how long the last two flushes blocked everything else */
	bool want_pin;		      /* a copy of the state was requested */
	uint64_t pin_until_ms; /* then batches in progress are rolled back for it; 0: not waiting */
	/* The log was restarted after a snapshot, which contains the next entries. */
	bool awaits_snapshot;
	struct shard_install *install; /* to be installed, or tried again; NULL: none */
	uint64_t install_again_ms;
	uint64_t install_said_ms; /* when the last failure was logged */
	uint64_t *drops; /* namespaces whose files could not be removed, to be tried again */
	size_t drops_n;
	uint64_t drops_again_ms;

	struct store_request **requests; /* of the current batch; conf->batch_requests of them */
	struct buf payload;

	atomic_uint_fast64_t seen; /* shard_saw */
	_Atomic enum shard_leader leader_state;
	atomic_uint_fast64_t seen_before_start; /* shard_index_needed */
	uint64_t recovery_until_ms;		/* from then on it is at most `commit` */
	atomic_uint_fast64_t commit_shown;
	atomic_uint_fast64_t replay_since_ms;  /* shard_is_replaying; 0: it is not */
	atomic_uint_fast64_t undecided_commit; /* the last `commit` that left it `undecided` */
	atomic_uint_fast64_t applied_shown;
	atomic_uint_fast64_t flushed_shown;
	atomic_uint_fast64_t behind_since_us; /* 0: no committed entry waits */

	pthread_mutex_t commits_lock; /* guards commits_us */
	struct hist commits_us;	      /* latencies of writes since shard_take_commits */

	pthread_mutex_t digest_lock; /* guards digests */
	struct shard_digest digests[DIGESTS_KEPT];
	unsigned digest_next;
	atomic_uint digests_begun;	 /* number in progress */
	atomic_uint_fast64_t damaged_at; /* the last barrier whose digest met a damaged file */
	char *comparison;		 /* guarded by digest_lock */
	struct digest_work *digesting;	 /* those without a thread, oldest first */
};

/* shard_write.c */
void shard_begin_batches(struct shard *s);
struct batch *shard_new_batch(void);		      /* NULL: no memory */
void shard_propose(struct shard *s, struct batch *b); /* with s->payload */
void shard_propose_mark(struct shard *s, struct batch *b, uint64_t number);
/* Puts jobs at the front of the queue, in their order. */
void shard_queue_first(struct shard *s, struct job_list *jobs);
bool shard_may_begin(const struct shard *s); /* work is queued and nothing prevents it */
/* When requests that are gathered for an entry will have waited for long enough, in us.
 * *ret_lacks: how many more would be enough. */
uint64_t shard_begins_us(const struct shard *s, size_t *ret_lacks);
void shard_on_proposed(struct shard *s, struct batch *b, uint64_t index, uint64_t term);
void shard_lose_leadership(struct shard *s);
void shard_answer_batch(struct shard *s, struct batch *b);
/* Rolls back all speculative changes; committed entries lost with them are applied again. */
void shard_take_back(struct shard *s);
bool shard_idle(const struct shard *s); /* no batch is in progress */

/* shard_large.c */
void shard_large_begin(struct shard *s, struct batch *b); /* before part 0 is proposed */
/* true: more parts follow. Otherwise *index is the batch's, or 0 if it is abandoned. */
bool shard_large_proposed(struct shard *s, struct batch *b, uint64_t *index);
void shard_propose_empty(struct shard *s);
/* Proposes what is due. Returns when to check again, in us. */
uint64_t shard_large_step(struct shard *s);

/* shard_handover.c */
void shard_drain_begin(struct shard *s, uint64_t serial, bool forced, uint32_t grace_ms);
bool shard_drain_holds(const struct shard *s, const struct job *job); /* must it stay queued? */
void shard_drain_step(struct shard *s); /* tells the loop once nothing is in progress */
void shard_probe_step(struct shard *s);

/* shard_locked.c */
void shard_inspect_now(struct shard *s, struct shard_inspection *i);
void shard_wait_unlocked(struct shard *s, struct job *job);
/* Queues the jobs again whose locks may be available. */
void shard_wake_unlocked(struct shard *s);
/* Takes the first job of a list that will not be tried again; NULL: it is empty. */
struct job *shard_give_up(struct shard *s, struct job_list *l);
/* Ends expired transactions and lock waits. Returns when to check again, in us. */
uint64_t shard_look_at_locks(struct shard *s);

/* shard_turn.c */
/* Gives a turn to the transaction of this job, if it has just paid for getting the writer back. */
void shard_turn_begin(struct shard *s, const struct job *job);
/* Takes jobs out of the queue that must wait for the turn's end; or ends it, and queues them. */
void shard_look_at_turn(struct shard *s);
void shard_turn_end(struct shard *s);

/* shard_late.c */
/* Answers jobs in progress whose deadline has passed. Returns when to check again, in us. */
uint64_t shard_look_at_late(struct shard *s);

/* shard_apply.c */
void shard_apply_committed(struct shard *s);

/* shard_flush.c */
/* Commits SQLite's transactions if they contain nothing speculative; otherwise prevents new batches
 * until that is so. */
void shard_flush_now(struct shard *s);
/* Flushes if it is due. Returns when to check again, in us. */
uint64_t shard_flush_if_due(struct shard *s);

/* shard_namespace_list.c: group 0 has applied a change; updates the node's copies of its tables. */
void shard_load_namespace_list(struct shard *s);

/* shard_snapshot.c */
/* Pins the state for a copy, if one is requested and it is possible now. Returns when to check
 * again, in us. */
uint64_t shard_pin_now(struct shard *s);
/* Installs a snapshot, if one is waiting and due. Returns when to try again, in us. */
uint64_t shard_install_now(struct shard *s);
int shard_keep_own(struct shard *s, struct err *e);
void shard_free_install(struct shard_install *i);

/* shard_digest.c */
/* Opens read transactions on exactly the state that is flushed now, for a thread to read.
 * ERR_REFUSED: the files are already past `index`, as after a restart. ERR_BUSY: DIGESTS_KEPT are
 * in progress; each needs a thread and connections, and keeps readers' data from being
 * checkpointed. If a digest cannot be started, the requester does not get it; the node goes on. */
int shard_digest_begin(struct shard *s, uint64_t index, struct err *e);

/* shard.c */
/* The store could not execute something. Without disk space or memory the shard rolls everything
 * back, gives up leadership, and tries again later; other errors end the process. */
void shard_store_failed(struct shard *s, const struct err *e);
void shard_free_batch(struct batch *b);
void shard_post(struct shard *s, const struct shard_mail *m); /* any thread; copies *m */

#endif
