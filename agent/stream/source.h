/* The serving side of WAL streaming: sends committed entries to the replicas that subscribed.
 *
 * One thread, "stream", owns everything; link callbacks and the commit hook only enqueue and wake
 * it. A subscription is only the index of the next entry to send and the remaining credit, so no
 * entry can be missed between old and new ones. wal_read() returns recent entries from memory and
 * older ones from the log's files.
 *
 * A slow replica costs nothing: while its credit is used up, or its link has QUEUED_MAX bytes
 * queued, nothing is read or encoded for it. The credit bounds the link's queue (at most
 * STREAM_CREDIT_MAX per group, whatever the replica asks for). Replicas without filters that need
 * the same entries share one batch, which is read, encoded and compressed once. The last few
 * batches are kept, so that replicas slightly apart share them too.
 *
 * An idle source sends a new entry at once. A busy one collects entries for a few ms, so that many
 * small commits do not become many small packets.
 *
 * Threads: stream_source_committed and the functions that read the state: any. The rest: the
 * owner's.
 */
#ifndef DROVER_AGENT_STREAM_SOURCE_H
#define DROVER_AGENT_STREAM_SOURCE_H

#include "agent/net/faults.h"
#include "agent/stream/wire.h"
#include "common/link.h"

struct stream_source;

/* The state of a group at this node. */
struct stream_view {
	uint64_t committed; /* committed, and in this node's log */
	uint64_t term;
	uint32_t leader; /* 0: not known */
	uint32_t hops;	 /* number of links to a member; 0: this node is one */
};

enum stream_passes { STREAM_PASSES_NOT, STREAM_PASSES, STREAM_PASSES_LATER };

struct stream_source_options {
	struct wal *wal;
	uint32_t groups_n;
	struct faults *faults; /* may be NULL */
	void (*view)(void *ctx, uint32_t group, struct stream_view *ret_view);
	/* Is the namespace in the list? LATER: this node does not know the namespace yet. */
	enum stream_passes (*passes)(void *ctx, uint64_t ns, const struct stream_names *names);
	/* Handles a replica's request for a snapshot. answer(answer_ctx, body) is called once, from
	 * any thread; an empty body means no answer. */
	void (*snapshot)(void *ctx, struct slice request,
			 void (*answer)(void *answer_ctx, struct slice body), void *answer_ctx);
	/* May this node follow, with this filter (NULL: with any)? Returns 0, or an error with the
	 * reason. Checked when it subscribes and again every FOLLOWERS_LOOKED_AT_MS, since it may
	 * have been removed. NULL: all nodes may. */
	int (*may_follow)(void *ctx, uint32_t node, unsigned understands,
			  const struct stream_filter *filter, struct err *e);
	/* Returns this node's incarnation. Replicas of an unrelated one are refused. May be
	 * NULL. */
	struct incarnation (*incarnation)(void *ctx);
	void *ctx;
};

#define FOLLOWERS_LOOKED_AT_MS 1000

int stream_source_new(struct stream_source **ret_source, const struct stream_source_options *o,
		      struct err *e);
int stream_source_run(struct stream_source *s, struct err *e);
/* Ends the thread: nothing is sent afterwards. NULL is fine. */
void stream_source_stop(struct stream_source *s);
/* Call it after the hub has ended, when no link can call back any more. NULL is fine. */
void stream_source_free(struct stream_source *s);

/* Without a thread (node/step.h): runs one round; returns the monotonic time in us of the next. */
uint64_t stream_source_step(struct stream_source *s);
bool stream_source_waits(struct stream_source *s); /* mail, or a commit to send */

/* Returns the callbacks for links of purpose LINK_STREAM. */
void stream_source_events(struct stream_source *s, struct link_events *ret_events);

/* Reports that the group's log is committed up to `index`. Cheap and never blocks long; does
 * nothing if there are no replicas. */
void stream_source_committed(struct stream_source *s, uint32_t group, uint64_t index);

/* The lowest index that a connected replica has not acknowledged; UINT64_MAX: none. Compaction
 * keeps the log from there as long as it can. */
uint64_t stream_source_needs(struct stream_source *s, uint32_t group);

/* Whether this replica is connected. */
bool stream_source_serves(struct stream_source *s, uint32_t replica);

struct stream_replica_group {
	uint32_t group;
	bool subscribed;
	uint64_t sent; /* index of the last entry sent */
	uint64_t acked;
	uint64_t credit_left;
	uint64_t committed;
};

struct stream_replica {
	uint32_t id;
	char name[LINK_NAME_MAX];
	uint64_t sent_bytes; /* as sent over the link */
	uint64_t raw_bytes;  /* the same before compression */
	bool filtered;
	uint32_t groups_n;
	struct stream_replica_group groups[WAL_GROUPS_MAX];
};
/* Copies the state of up to max connected replicas; returns how many. */
size_t stream_source_list(struct stream_source *s, struct stream_replica *ret_list, size_t max);

#endif
