/* Private to a replica: replica.c (thread, mail, state for other threads), replica_link.c (link to
 * the source), replica_take.c (writing batches to the log, credit), replica_snapshot.c. */
#ifndef DROVER_AGENT_STREAM_REPLICA_STATE_H
#define DROVER_AGENT_STREAM_REPLICA_STATE_H

#include "agent/stream/replica.h"
#include "common/hist.h"

#include <pthread.h>

#define REPLICA_SOURCES_MAX CONF_NODES_MAX
#define SAMPLES_MAX 64

struct snapshot_sink;

enum replica_mail_kind {
	REPLICA_OPENED,
	REPLICA_CLOSED,
	REPLICA_PERSISTED,
	REPLICA_COMPACT,
	REPLICA_FRAME,
};

struct replica_mail {
	struct replica_mail *next;
	enum replica_mail_kind kind;
	struct link *link; /* a counted reference, in OPENED, CLOSED, FRAME */
	uint8_t type;
	uint32_t group;
	uint64_t index;
	size_t n;
	uint8_t body[]; /* FRAME; CLOSED: the reason as text */
};

struct mail_list {
	struct replica_mail *first, **last;
};

/* A batch that is in the log but not yet applied. */
struct under_way {
	uint64_t last;
	uint64_t cost;
	uint64_t commit_us; /* by the source's wall clock; 0: not known */
	/* It has part of a request that spans several entries, and so may have to wait for later
	 * batches before it is applied (agent/wal/decided.h). */
	bool has_part;
};

/* The source's commit index at one time. */
struct commit_sample {
	uint64_t seq, mono_us;
};

struct follow {
	uint64_t epoch;
	uint64_t heard_ms;  /* when a frame for this group last arrived, or was requested */
	uint64_t next;	    /* index of the next expected entry */
	uint64_t last_term; /* of entry next - 1; 0: not known */
	uint64_t synced, committed;
	uint64_t persist_id;
	uint64_t credit; /* total bytes granted to the source since the subscription began */
	/* Credit for applied entries that has not been granted to the source again yet. */
	uint64_t owed;
	uint64_t granted_ms, granted_applied;
	uint64_t term;
	uint32_t leader;
	struct under_way *ring; /* ring_cap is a power of two, or 0 */
	size_t ring_cap, ring_first, ring_n;
	struct commit_sample samples[SAMPLES_MAX]; /* sorted */
	size_t samples_n;
	uint64_t applied_seen;
	/* Snapshots. */
	struct snapshot_sink *sink;
	uint64_t gone_first;	/* not 0: the source's log begins here, so a snapshot is needed */
	uint64_t install_id;	/* not 0: the log restarts once this is durable */
	uint64_t install_index; /* the log restarts after this entry */
	bool installing;	/* the executor was asked to install it */
};

struct replica {
	struct replica_options o;
	struct stream_filter filter;
	uint64_t credit_bytes; /* per group */
	pthread_t thread;
	bool running;
	pthread_mutex_t lock; /* guards the fields up to the blank line */
	pthread_cond_t wake;
	bool stop, kicked;
	struct mail_list control, arrived;
	uint64_t arrived_bytes;
	struct replica_state shown;
	struct replica_group shown_groups[WAL_GROUPS_MAX];
	uint32_t hops;

	atomic_bool hurries;
	struct sync sync;
	struct conf_node sources[REPLICA_SOURCES_MAX];
	uint32_t sources_n;
	struct link *link; /* NULL: none */
	bool open;
	struct mail_list frames; /* taken from the mail, but the log has no space for them yet */
	uint64_t epoch;
	uint64_t tick_ms;
	bool loud; /* has logged that it gave up */
	struct err why;
	uint64_t received_bytes, raw_bytes, batches;
	struct hist lag, lag_before;
	uint64_t lag_since_ms;
	struct buf out;
	struct follow groups[];
};

/* replica.c */
void replica_list_init(struct mail_list *l);
void replica_post(struct replica *r, struct replica_mail *take_mail);
struct replica_mail *replica_mail_new(enum replica_mail_kind kind, struct link *l, uint8_t type,
				      struct slice body);
bool replica_synced(struct replica *r);

/* replica_link.c */
void replica_dial(struct replica *r, uint64_t now_ms);
void replica_hang_up(struct replica *r, uint64_t now_ms, const struct err *why, bool for_good);
/* Sends the content of r->out. */
void replica_send(struct replica *r, uint8_t type);
void replica_subscribe(struct replica *r, uint32_t group);
uint32_t replica_source_id(const struct replica *r);

/* replica_take.c */
int replica_take_batch(struct replica *r, struct slice body, struct err *e);
bool replica_has_room(struct replica *r);
void replica_look_applied(struct replica *r, uint32_t group, uint64_t now_ms);
void replica_note_progress(struct follow *f, uint64_t committed, uint64_t term, uint32_t leader);
double replica_lag_ms(const struct follow *f, uint64_t applied);

/* replica_snapshot.c */
void replica_gone(struct replica *r, const struct stream_gone *g);
/* Entries arrived after all, so no snapshot is needed. */
void replica_snapshot_cancel(struct replica *r, uint32_t group);
void replica_snapshot_receive(struct replica *r, struct slice body, uint64_t now_ms);
/* Returns the next deadline in monotonic ms. */
uint64_t replica_snapshot_step(struct replica *r, uint32_t group, uint64_t now_ms);
void replica_snapshot_persisted(struct replica *r, uint32_t group, uint64_t persist_id);

#endif
