/* Private to the source, shared by source.c (copies, answers), source_make.c (making copies) and
 * source_start.c (start, stop, copies of an earlier process). `lock` guards everything except what
 * is noted as a thread's own. */
#ifndef DROVER_AGENT_SNAPSHOT_SOURCE_STATE_H
#define DROVER_AGENT_SNAPSHOT_SOURCE_STATE_H

#include "agent/snapshot/source.h"
#include "agent/store/snapshot/snapshot.h"

#include <pthread.h>

#define SOURCE_COPIES_MAX 2
#define SOURCE_GROUPS_MAX 64
#define SOURCE_PATH_MAX 4400

/* A finished copy. The thread that removes it, either of the two, first takes it off its list under
 * the lock. */
struct snapshot_copy {
	struct manifest m;
	char dir[SOURCE_PATH_MAX];
	uint64_t read_ms; /* when it was last requested */
	bool asked;	  /* a receiver has requested it */
};

struct make {
	struct make *next;
	void (*made)(void *ctx, const struct snapshot_made *m, const struct err *e);
	void *ctx;
	uint64_t since_ms;
	/* The request needs a copy of the pin with this number (pinned_n) or a later one. */
	uint64_t need;
};

struct snapshot_group {
	struct snapshot_copy *copies[SOURCE_COPIES_MAX];
	enum { MAKING_NOT, MAKING_PIN, MAKING_COPY } making;
	bool opened; /* a receiver waits for the copy that is being made */
	uint64_t copying_index;
	uint64_t pinned_n;
	struct make *makes;
	int said_code;	  /* the copying thread's: the failure that was logged last */
	uint64_t said_ms; /* when it was logged */
	struct err why;	  /* code not 0: the last copy failed, and no requester was told yet */
};

struct source_work {
	struct source_work *next;
	uint32_t group;
	uint64_t pin;
	struct store_snapshot *pinned;
	uint64_t term;
	struct raft_config config;
};

struct source_request {
	struct source_request *next;
	struct buf body;
	void (*reply)(void *ctx, struct slice body);
	void *ctx;
};

struct snapshot_source {
	struct snapshot_source_options o;
	char data[4096];
	pthread_mutex_t lock;
	pthread_cond_t ask_there, work_there;
	pthread_t answers, copier;
	bool running, copying; /* the threads are running */
	bool stop;
	struct source_request *asks, **asks_last;
	unsigned asks_n;
	struct source_work *work, **work_last;
	uint64_t sweep_ms;			 /* the answering thread's */
	uint8_t chunk[SNAPSHOT_CHUNK_BYTES_MAX]; /* the answering thread's */
	struct snapshot_group groups[SOURCE_GROUPS_MAX];
};

/* In source.c. The caller holds the lock: */
struct snapshot_copy *source_newest(struct snapshot_source *s, uint32_t group);
/* Without the lock: removes copies that were not read for older_ms, or newest_ms for the newest
 * copy of each group. */
void source_sweep(struct snapshot_source *s, uint64_t older_ms, uint64_t newest_ms);
/* Without the lock: adds the copy, and if the group has its maximum, replaces the least recently
 * read. */
void source_add(struct snapshot_source *s, uint32_t group, struct snapshot_copy *take_copy);

/* In source_make.c. The caller holds the lock; true: it must call `pin` after releasing it. */
bool source_want(struct snapshot_group *g);
struct source_work *
source_take_work(struct snapshot_source *s); /* with the lock; NULL: nothing to do */
/* Without the lock: reports the copy of this pin, or its failure, to requests with need <= pin. */
void source_answer_makes(struct snapshot_source *s, uint32_t group, uint64_t pin,
			 const struct manifest *m, const struct err *why);
bool source_stopping(void *source);
void *source_run_copies(void *source); /* the copying thread */

#endif
