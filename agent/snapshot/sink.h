/* The receiving side of snapshots: fetches a group's snapshot into a directory.
 *
 * It opens a copy at the source, gets the manifest, and requests the files in chunks, with up to
 * SINK_WINDOW requests in progress; unanswered ones are repeated. Each chunk is verified by its
 * checksum, and each complete file by size and digest. The files go to "<data>/snapshots/in-<g>/",
 * with the manifest beside them as "manifest.in". After a restart, fetching continues with the
 * files that were complete and synced, if the source still has the same copy; if not, the directory
 * is emptied and fetching starts again. Once all files are there, they are synced, the manifest is
 * written, and the directory is renamed to "<data>/snapshots/whole-<g>@<index>/": a directory with
 * such a name always has a complete snapshot.
 *
 * A damaged chunk or file is fetched again. If that does not help, the source's copy is bad: the
 * source is told and makes another. The state becomes SINK_FAILED, with the reason, if the second
 * copy is bad too, or if the disk is full, lacks space for the rest, or fails.
 *
 * Threads: one caller at a time; only disk operations block. snapshot_sink_step and _receive call
 * `send`.
 */
#ifndef DROVER_AGENT_SNAPSHOT_SINK_H
#define DROVER_AGENT_SNAPSHOT_SINK_H

#include "agent/store/snapshot/manifest.h"
#include "common/disk.h"
#include "common/proto/snapshot_wire.h"

#define SINK_WINDOW 8
#define SINK_RETRY_MS 2000  /* repeats a request without an answer */
#define SINK_PENDING_MS 250 /* opens again after this while the copy is being made */
#define SINK_PATH_MAX 4400
#define SINK_SPARE_BYTES (64u << 20) /* disk space that a snapshot must leave free */

struct snapshot_sink;

enum snapshot_sink_state { SINK_RUNNING, SINK_WHOLE, SINK_FAILED };

struct snapshot_sink_options {
	const struct disk *disk;
	const char *data; /* the data directory, which contains "snapshots"; copied */
	uint32_t group;
	uint64_t min_index;   /* a snapshot at this index or a later one */
	uint64_t chunk_bytes; /* size of one request; 0: SNAPSHOT_CHUNK_BYTES_MAX */
	/* NULL: fetches every namespace; else those for which it returns 1. An error ends the
	 * transfer. */
	int (*wants)(void *ctx, uint64_t ns, struct err *e);
	/* Sends a request to the source. It may be lost; then it is repeated. */
	void (*send)(void *ctx, struct slice body);
	void *ctx;
};

struct snapshot_progress {
	uint64_t index; /* 0: no manifest yet */
	uint64_t done_bytes;
	uint64_t total_bytes;
	uint64_t resumed_bytes; /* part of done_bytes that was found in the directory */
};

int snapshot_sink_new(struct snapshot_sink **ret_sink, const struct snapshot_sink_options *o,
		      struct err *e);
/* The fetched files stay in the directory for the group's next sink. NULL is fine. */
void snapshot_sink_free(struct snapshot_sink *s);

/* Lowers min_index to `index`, if it is higher. */
void snapshot_sink_accept(struct snapshot_sink *s, uint64_t index);

/* Takes an answer. One for another group, copy or file is ignored. */
void snapshot_sink_receive(struct snapshot_sink *s, struct slice body, uint64_t now_ms);
/* Sends and repeats requests; returns the next deadline in monotonic ms. */
uint64_t snapshot_sink_step(struct snapshot_sink *s, uint64_t now_ms);

/* FAILED: *ret_why has the reason, unless it is NULL. */
enum snapshot_sink_state snapshot_sink_state(const struct snapshot_sink *s, struct err *ret_why);
void snapshot_sink_progress(const struct snapshot_sink *s, struct snapshot_progress *ret_progress);
/* WHOLE: the manifest of the fetched files (only the wanted ones), borrowed; and their directory.
 */
const struct manifest *snapshot_sink_manifest(const struct snapshot_sink *s);
const char *snapshot_sink_dir(const struct snapshot_sink *s);

#endif
