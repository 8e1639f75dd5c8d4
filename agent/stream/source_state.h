/* Private to the serving side: source.c (thread, links, credit), source_batch.c (reading,
 * filtering, encoding, sharing), source_show.c (state for other threads, permission to follow). */
#ifndef DROVER_AGENT_STREAM_SOURCE_STATE_H
#define DROVER_AGENT_STREAM_SOURCE_STATE_H

#include "agent/stream/source.h"

#include <pthread.h>
#include <zstd.h>

#define BATCH_BYTES (256u << 10)
#define SHARED_MAX 16		    /* batches kept per group */
#define SHARED_BYTES_MAX (4u << 20) /* and their total size */
#define TIMES_MAX 256		    /* commit times remembered per group */

struct commit_time {
	uint64_t index; /* committed up to here at wall_us */
	uint64_t wall_us;
};

/* An encoded batch, without the parts that differ between subscriptions. */
struct encoded {
	uint64_t first, count; /* count 0: no batch */
	uint64_t prev_term, last_term;
	uint32_t raw_size;
	bool compressed;
	struct blob *body;
};

struct stream_group {
	atomic_uint_fast64_t committed;	     /* from the hook; the view may follow a little later */
	struct commit_time times[TIMES_MAX]; /* a ring; guarded by source.lock */
	uint64_t times_n;
	struct encoded shared[SHARED_MAX]; /* a ring of batches for subscriptions without filters */
	unsigned shared_next;
	uint64_t shared_bytes;
};

struct subscription {
	bool active;
	bool gone;	     /* GONE was sent, and is the heartbeat until a new subscription */
	uint64_t gone_first; /* the first_index that was sent */
	uint64_t epoch;
	uint64_t next;	    /* index of the first entry not sent yet */
	uint64_t last_term; /* of entry next - 1; 0: not known */
	uint64_t acked;
	uint64_t used, credit; /* total bytes since the subscription began */
	bool compress;
	struct stream_filter filter;
	uint64_t beat_ms; /* when something was last sent */
};

struct stream_follower {
	struct stream_follower *next;
	struct link *link;
	uint32_t id;
	char name[LINK_NAME_MAX];
	atomic_uint waiting;		/* number of its frames in the inbox */
	unsigned understands;		/* feature level in its newest subscription; 0: none yet */
	struct incarnation incarnation; /* in its newest subscription */
	uint64_t looked_at_ms;		/* when its permission to follow was last checked */
	uint64_t sent_bytes, raw_bytes;
	struct stream_replica shown; /* guarded by source.lock */
	struct subscription subs[];
};

struct source_mail {
	struct source_mail *next;
	enum { SOURCE_OPENED, SOURCE_FRAME, SOURCE_CLOSED } kind;
	struct stream_follower *from;
	uint8_t type;
	size_t n;
	uint8_t body[];
};

struct stream_source {
	struct stream_source_options o;
	pthread_t thread;
	bool running;
	pthread_mutex_t lock; /* guards the next seven fields, and those noted above */
	pthread_cond_t wake;
	bool stop;
	bool kicked; /* something was committed */
	bool sleeping;
	struct source_mail *first, **last;
	struct stream_follower *followers;
	atomic_uint followers_n;
	/* Only for the thread. */
	uint64_t served_us; /* when the replicas were last served */
	struct buf items, part, head;
	ZSTD_CCtx *zstd;
	struct wal_entry entries[STREAM_ENTRIES_MAX];
	struct commit_time times[TIMES_MAX];
	struct stream_group groups[];
};

enum batch_result {
	BATCH_MADE,
	BATCH_LATER,  /* not possible now: this node does not know a namespace yet */
	BATCH_GONE,   /* the log no longer has the entries, or only a snapshot can express them */
	BATCH_FAILED, /* the error is in *e */
};
/* Makes the next batch of a subscription, with entries up to `committed`; the caller gets a
 * reference to its body. GONE: a snapshot must be at *ret_first - 1 or later. */
enum batch_result source_batch(struct stream_source *s, uint32_t group,
			       const struct subscription *sub, uint64_t committed,
			       struct encoded *ret, uint64_t *ret_first, struct err *e);
void source_batches_drop(struct stream_source *s);

/* Publishes the state of every replica for stream_source_list and stream_source_needs. */
void source_show(struct stream_source *s);
/* false: the node was removed since it connected, and is no longer served. */
bool source_may_stay(struct stream_source *s, struct stream_follower *f, uint64_t now_ms);
/* ERR_REFUSED: a replica of this incarnation belongs to another cluster. */
int source_check_incarnation(struct stream_source *s, const struct incarnation *its, struct err *e);

#endif
