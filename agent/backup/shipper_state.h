/* What the files of shipper.h share. All but the atomics belong to the thread "backup-ship". */
#ifndef DROVER_AGENT_BACKUP_SHIPPER_STATE_H
#define DROVER_AGENT_BACKUP_SHIPPER_STATE_H

#include "agent/backup/base_copy.h"
#include "agent/backup/repository/stored_state.h"
#include "agent/backup/shipper.h"
#include "agent/backup/verifier.h"

/* The base copy or pruning that runs beside the rounds. */
struct shipper_task {
	struct base_copy *copy;
	struct prune *prune;
	pthread_t thread;
	uint64_t begun_ms; /* monotonic */
	atomic_bool stop, done;
	struct err error; /* belongs to the task's thread until `done` */
	uint64_t missing; /* missing chunks in the log that was shipped while the task ran */
};

struct shipper_failure {
	struct err error;
	uint64_t retry_ms, backoff_ms;
};

struct shipper_verification {
	/* The last outcome in the repository. */
	bool known, failed;
	uint64_t time_us;

	/* The last scheduled run. */
	struct verifier verifier;
	pthread_t thread;
	bool running;
	atomic_bool done;
	struct err error; /* this and took_ms belong to `thread` until `done` */
	uint64_t took_ms;
	uint64_t previous_us;	/* value of time_us when the run began */
	uint64_t checked_epoch; /* epoch of the base copy that the run verifies */
	uint64_t next_ms;	/* monotonic: the earliest time for the next */
	struct shipper_failure failure;
};

struct shipper {
	struct shipping *shared;
	struct service *service;
	json_t *target;
	pthread_t thread;
	atomic_bool stop, ended;

	struct repository *repository;
	bool loaded; /* the inventory has been loaded */
	struct state_version stored_version, version;
	struct inventory inventory;
	bool must_save;		      /* even if nothing has changed */
	uint64_t saved_us;	      /* when the round began that last stored it */
	uint64_t saved_sum, copy_sum; /* its checksums in state/ and in state-copy */
	uint64_t copy_due_ms;	      /* when to write state-copy next */
	uint64_t verified_due_ms, review_due_ms;
	char bucket_warning[OBJECTS_WARNING_MAX];
	struct shipper_verification verification;
	json_t *voters; /* stored_base_voters() of the base copy with the id voters_base, or NULL */
	uint64_t voters_base;
	uint64_t lost_epoch; /* of a base copy that is no longer in the repository */
	uint64_t round_us;   /* when the last round began */

	/* The open range. After a failed round these are ahead of the inventory. */
	struct {
		uint64_t shipped, sum;
		uint64_t barrier; /* whose digests are still to be stored; 0: none */
		uint64_t idle;	  /* the unshipped entries up to this one are heartbeats */
	} groups[INVENTORY_GROUPS_MAX];
	struct chunk_upload contents;

	struct shipper_task task;
	bool epoch_unused; /* the current epoch was begun for a base copy that has not started */
	bool prune_due;
	uint64_t aged_ms;	/* monotonic: when the inventory's retention clock was advanced */
	uint64_t base_begun_us; /* of the last attempt */
	struct shipper_failure copy_failure, prune_failure;
};

/* shipper_log.c */
/* Sets the groups' positions to the end of the open range. */
void shipper_log_resume(struct shipper *s);
/* ERR_REFUSED: the open range ends with entries that are not this cluster's. */
int shipper_log_check(struct shipper *s, struct err *e);
/* Whether the log exceeds wal.keep_mb because of unshipped entries. */
bool shipper_log_is_piling_up(struct shipper *s);
/* Steps 1 and 2 of a round. Extends the open range, or ends it. */
int shipper_log_round(struct shipper *s, struct err *e);

/* shipper_task.c */
/* Is there a reason for a round before its time? */
bool shipper_task_has_news(struct shipper *s);
/* Before the log is shipped: enters the task's results in the inventory. */
void shipper_task_collect(struct shipper *s);
/* Before the inventory is stored: expires old base copies, and begins an epoch if one is due. */
void shipper_task_plan(struct shipper *s);
/* After the inventory is stored: starts the planned base copy or pruning, if any. */
int shipper_task_start(struct shipper *s, struct err *e);
/* Stops the task, waits for it and discards its results. */
void shipper_task_cancel(struct shipper *s);
/* The same when log entries were compacted before they could be shipped. A base copy that this
 * stops counts as failed. */
void shipper_task_abandon(struct shipper *s);
/* A failure sets the retry time, and a repeated one also f->error. A success clears *f. */
void shipper_note_outcome(struct shipper_failure *f, const struct err *outcome, const char *what);

/* shipper_verify.c */
/* Keeps verify_every_ms in the repository, for a later `drover backup enable`. */
int shipper_verify_save_schedule(struct shipper *s, struct err *e);
/* Starts a verification if one is due. */
void shipper_verify_start(struct shipper *s);
/* Whether it has ended. Then read the outcome from the repository, and collect it. */
bool shipper_verify_has_news(const struct shipper *s);
void shipper_verify_collect(struct shipper *s);
void shipper_verify_cancel(struct shipper *s);

#endif
