/* The serving side of snapshots: makes copies of groups on request, and sends them in chunks.
 *
 * A copy of a group is a directory "<data>/snapshots/out-<g>@<index>" with the files of its
 * namespaces and a manifest (store/snapshot/snapshot.h, store/snapshot/manifest.h). If no copy is
 * recent enough for an OPEN, a new one is made: the group's store thread pins the state (`pin`,
 * answered by snapshot_source_pinned), which is then copied while writes go on. Meanwhile the
 * requester gets PENDING and asks again. Groups wait in a queue; several requesters share a copy. A
 * copy is kept until SNAPSHOT_IDLE_MS after the last read, or, once its group has a later one,
 * until SNAPSHOT_LEFT_MS after the last read. Complete copies survive a restart of the process.
 *
 * Bounds: two copies per group; SNAPSHOT_QUEUE_MAX waiting requests, further ones are dropped. A
 * copy that would leave less than SNAPSHOT_SPARE_BYTES on the disk is not made, and while there is
 * less, every copy is removed SNAPSHOT_LEFT_MS after its last read. A copy is removed at once if a
 * file of it cannot be read, or a receiver reports it as bad.
 *
 * Independent of the transport: requests and answers are the messages of
 * common/proto/snapshot_wire.h.
 *
 * Threads: one that answers ("snapshots") and one that copies ("copies"), or the simulator, which
 * calls the step functions. snapshot_source_ask, _pins, _make and _pinned: any thread.
 */
#ifndef DROVER_AGENT_SNAPSHOT_SOURCE_H
#define DROVER_AGENT_SNAPSHOT_SOURCE_H

#include "agent/raft/raft.h"
#include "common/disk.h"
#include "common/proto/snapshot_wire.h"

#define SNAPSHOT_IDLE_MS 600000
#define SNAPSHOT_LEFT_MS 30000
#define SNAPSHOT_SPARE_BYTES (64u << 20) /* disk space that a copy must leave free */
#define SNAPSHOT_QUEUE_MAX 1024

struct snapshot_source;
struct store_snapshot;

struct snapshot_source_options {
	const struct disk *disk;
	const char *data; /* the data directory, which has the directory "snapshots" */
	uint32_t groups_n;
	uint64_t (*random)(void *ctx); /* for the copies' ids */
	void *random_ctx;
	/* Pins the group's state as soon as possible; answered by exactly one
	 * snapshot_source_pinned. */
	void (*pin)(void *ctx, uint32_t group);
	uint64_t (*origin)(void *ctx); /* for manifests; may be NULL */
	void *ctx;
};

/* A copy that snapshot_source_make requested. */
struct snapshot_made {
	uint32_t group;
	uint64_t index;
	uint64_t bytes;
	uint64_t files;
	uint64_t ms;
	const char *dir; /* valid during the call */
};

int snapshot_source_new(struct snapshot_source **ret_source,
			const struct snapshot_source_options *o, struct err *e);
int snapshot_source_run(struct snapshot_source *s, struct err *e); /* starts the threads */
/* Aborts the copying; every waiting request is answered (FAILED). */
void snapshot_source_stop(struct snapshot_source *s);
/* Call it after snapshot_source_stop; the copies stay on disk. NULL is fine. */
void snapshot_source_free(struct snapshot_source *s);

/* Handles a request, which is copied; the source's thread calls `reply` once. If too many are
 * waiting, `reply` is called with an empty body before this returns, as if the network had lost the
 * request. */
void snapshot_source_ask(struct snapshot_source *s, struct slice request,
			 void (*reply)(void *ctx, struct slice body), void *ctx);

/* Makes a new copy of the group's state, as of now or later. A thread of the source calls `made`
 * once; e->code is 0 or the error. */
void snapshot_source_make(struct snapshot_source *s, uint32_t group,
			  void (*made)(void *ctx, const struct snapshot_made *m,
				       const struct err *e),
			  void *ctx);

/* Answers `pin` and passes the pinned state to the source; term and configuration are those at its
 * index. `pinned` NULL: it failed, with the reason `why`. */
void snapshot_source_pinned(struct snapshot_source *s, uint32_t group,
			    struct store_snapshot *take_pinned, uint64_t term,
			    const struct raft_config *config, const struct err *why);

/* Removes the group's copies, also while they are being read. It waits for the disk. */
void snapshot_source_discard(struct snapshot_source *s, uint32_t group);

/* For compaction: the group's log must keep the entries after this index, for copies that are being
 * read or made. UINT64_MAX: there are none. */
uint64_t snapshot_source_pins(struct snapshot_source *s, uint32_t group);
/* The newest copy's index; 0: none. */
uint64_t snapshot_source_newest(struct snapshot_source *s, uint32_t group);

/* Without threads (simulator): does the waiting work; false: there was none. */
bool snapshot_source_step(struct snapshot_source *s);
bool snapshot_source_waits(struct snapshot_source *s);
bool snapshot_source_copy_step(struct snapshot_source *s);
bool snapshot_source_copy_waits(struct snapshot_source *s);

#endif
