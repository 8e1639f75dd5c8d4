/* The agent's log: one set of segment files, shared by all its groups.
 *
 * The core loop stages changes with wal_stage(). From then on wal_read() returns them, so that they
 * can be sent to peers at once, but they are not durable. The writer calls wal_sync(), which writes
 * everything staged with as few system calls as possible, syncs once, and reports what is durable.
 * In an agent a thread does that in a loop (writer.h); a simulator calls it itself.
 *
 * Entries are blobs shared by reference with the network and the store. The newest stay in memory
 * (the tail; it is limited by tail_bytes, but always has all entries that are not yet durable).
 * Older ones are read from the segments through a sparse index, which recovery rebuilds.
 *
 * File format, and the proof that recovery is correct: at the top of segment.c.
 *
 * Recovery's rules: an invalid frame is a torn write, and is cut off, if it is at the very end,
 * with nothing valid after it, above the last recorded sync watermark. Any other invalid frame is
 * corruption: wal_open fails with ERR_CORRUPT, and names file and offset. The reason is
 * REASON_DAMAGED, unless files are missing or belong to another log. Recovery never guesses.
 *
 * Errors: an error from write or fdatasync is final. wal_sync returns it, every later call fails
 * with ERR_IO, and the caller must end the process without acknowledging anything more, because the
 * kernel may have dropped the pages after a failed fsync.
 *
 * Disk full: wal_prepare() reserves each segment (zero-filled and synced) before it is needed.
 * While the next one cannot be reserved, wal_room() is false, and the caller refuses proposals and
 * appends. The rest of the current segment is enough for hard states and compaction marks.
 * ERR_DISK_FULL is the only error that is not final: nothing is lost, and the call may be repeated.
 * Before that, the caller may report that the disk is nearly full (wal_disk_low): wal_takes() is
 * then false, and the node accepts only what other leaders replicate. No further segment is
 * reserved, because the databases need that space before any log can be removed.
 *
 * Threads: wal_stage and wal_compact: one thread (the core loop); wal_sync: one thread (the
 * writer); wal_prepare: one thread; all others: any, but the memory that wal_group() lends is valid
 * only on the thread that stages. Only wal_open, wal_free, wal_sync, wal_prepare and wal_read wait
 * for the disk.
 */
#ifndef DROVER_AGENT_WAL_WAL_H
#define DROVER_AGENT_WAL_WAL_H

#include <stddef.h>
#include <stdint.h>

#include "common/buf.h"
#include "common/disk.h"
#include "common/err.h"

#define WAL_GROUPS_MAX 64
/* Payload of one entry. It is also limited to a quarter of segment_bytes, so that all fit. */
#define WAL_ENTRY_BYTES_MAX (16u << 20)
/* one group's meta record; all together: a quarter of a segment */
#define WAL_META_BYTES_MAX (64u << 10)
#define WAL_STAGED_BYTES_MAX (1024u << 20) /* callers stay far below it: wal_staged_bytes() */

struct wal_entry {
	uint64_t index;
	uint64_t term;
	uint8_t kind;	   /* enum raft_entry_kind; opaque here */
	struct blob *data; /* never NULL; may be empty */
};

struct wal_run {
	uint64_t first; /* first index of this run */
	uint64_t term;
};

struct wal_options {
	const char *dir;	    /* must exist; protected by the agent's lock */
	const struct disk *disk;    /* disk_real() or a faulty one */
	uint64_t (*random)(void *); /* for the segments' ids; called in wal_open and wal_sync */
	void *random_ctx;
	uint64_t segment_bytes; /* 0: 64 MiB; tests use small ones; 64 KiB to 1 GiB */
	uint64_t tail_bytes;	/* 0: 16 MiB a log */
};

struct wal;

/* Opens the log in dir and recovers it, or creates it. ERR_CORRUPT, ERR_IO, ERR_DISK_FULL,
 * ERR_NOMEM. */
int wal_open(struct wal **ret_wal, const struct wal_options *o, struct err *e);

/* Closes the files in an orderly way, so that the next start can distinguish synced data from
 * damage. Staged changes that were not synced are lost. No other thread may be using the log. */
void wal_free(struct wal *w);

/* A group's state; all zero if it was never written. */
struct wal_group_state {
	uint64_t term; /* hard state */
	uint32_t vote;
	uint64_t first_index; /* the first entry in the log; last_index + 1 if there is none */
	uint64_t last_index;
	uint64_t base_term;    /* term of entry first_index - 1 (compaction mark), 0 at the start */
	uint64_t synced_index; /* durable up to here */
	const struct wal_run *runs; /* terms of first_index..last_index; borrowed until the next
				       wal_stage; meant for start-up */
	size_t runs_n;
	struct slice meta; /* the newest record given to wal_stage; same lifetime */
};
void wal_group(struct wal *w, uint32_t group, struct wal_group_state *ret_state);

/* One group's changes. They are applied in this order and reported as durable together. After a
 * crash before that, any first part of them may be on disk: a hard state without the rest, a meta
 * record without the entries that it describes, or some of the entries. */
struct wal_job {
	uint32_t group;
	uint64_t persist_id; /* returned by wal_sync; rises within a group */
	bool hard_changed;
	uint64_t term;
	uint32_t vote;
	/* Not 0: the group's log is void and restarts after this entry, of term reset_term;
	 * truncate_from must be 0 then. Has the effect of wal_compact beyond last_index, but as a
	 * part of this job. The index may also be at or below last_index: the old entries are void
	 * all the same. */
	uint64_t reset_index;
	uint64_t reset_term;
	uint64_t truncate_from; /* not 0: entries >= this are void */
	struct slice meta; /* p not NULL: replaces the group's meta record, e.g. a configuration */
	const struct wal_entry
		*entries; /* contiguous, the first = last_index + 1 after truncation */
	size_t entries_n;
};

/* Takes references to the entries' blobs. ERR_LIMIT: an entry is over WAL_ENTRY_BYTES_MAX, there
 * are more than WAL_GROUPS_MAX groups, or another limit above is exceeded; ERR_IO: the log has
 * failed; ERR_NOMEM. On an error nothing was staged. Asserts that there is no gap, no falling term
 * and no truncation of compacted entries, since these can only be bugs. */
int wal_stage(struct wal *w, const struct wal_job *job, struct err *e);

/* The largest payload that an entry may have in this log. */
uint64_t wal_entry_bytes_max(const struct wal *w);

/* Bytes that are staged and not yet durable. Callers use it for backpressure. */
uint64_t wal_staged_bytes(struct wal *w);

struct wal_synced {
	uint32_t group;
	uint64_t persist_id;
	uint64_t last_index; /* durable up to here (of what was staged at the call) */
};

/* Writes and syncs everything staged. Fills one row for each group of which a job became durable
 * (ret_rows has room for WAL_GROUPS_MAX); *ret_n = 0 if there was none. Blocks on the disk. Errors
 * are final, see above, except ERR_DISK_FULL: the staged changes did not fit into the current
 * segment and no other can be reserved. They stay staged, and a later call may succeed. */
int wal_sync(struct wal *w, struct wal_synced *ret_rows, size_t *ret_n, struct err *e);

/* Deletes the segments that no group needs, then reserves the next segment if there is none. Blocks
 * while it writes one. Returns 0 also if there was nothing to do. ERR_DISK_FULL makes wal_room()
 * false until a later call succeeds; other errors are final. */
int wal_prepare(struct wal *w, struct err *e);
bool wal_wants_prepare(struct wal *w);
bool wal_room(struct wal *w);
/* Reports whether the disk is nearly full. Any thread. */
void wal_disk_low(struct wal *w, bool low);
/* Whether the log accepts proposals. If not, there is room only for what is necessary. */
bool wal_takes(struct wal *w);
/* Whether the node has had to use its reserve of disk space (agent/node/disk_watch.h). The log then
 * accepts proposals, but writes that would enlarge a database are refused, so a node with more
 * space is the better leader. Any thread. */
void wal_set_disk_tight(struct wal *w, bool tight);
bool wal_disk_tight(struct wal *w);

/* Returns up to `n` entries from index `from` on, at most max_bytes in total (but at least one), as
 * references that the caller drops. Returns fewer, or 0, at the end of the log. ERR_NOT_FOUND:
 * `from` is below first_index; ERR_CORRUPT: the disk returned other data than was written
 * (damage.h). wal_read_tail never reads the disk: it returns 0 entries if `from` is not in memory.
 */
int wal_read(struct wal *w, uint32_t group, uint64_t from, size_t n, uint64_t max_bytes,
	     struct wal_entry *ret_entries, size_t *ret_n, struct err *e);
size_t wal_read_tail(struct wal *w, uint32_t group, uint64_t from, size_t n, uint64_t max_bytes,
		     struct wal_entry *ret_entries);
void wal_entries_unref(struct wal_entry *entries, size_t n);

/* Reports that this group no longer needs entries up to `index` (whose term is `term`). This is
 * staged like everything else; wal_prepare deletes the files once it is synced. An index beyond
 * last_index restarts the group's log after it (a snapshot was installed). An index that is already
 * compacted is ignored. */
int wal_compact(struct wal *w, uint32_t group, uint64_t index, uint64_t term, struct err *e);

/* Term of an entry in the log, or of the last one that was compacted; 0: not known. */
uint64_t wal_term(struct wal *w, uint32_t group, uint64_t index);

/* Computes what to compact so that the log on disk stays within keep_bytes. ret_index[group id] is
 * the group's last entry in the segments that exceed this size, counted from the newest; 0 if there
 * is none. Room for WAL_GROUPS_MAX. */
void wal_beyond(struct wal *w, uint64_t keep_bytes, uint64_t *ret_index);

/* Finds a group that keeps the oldest segment from being deleted, until it is compacted to
 * *ret_index. Other groups may need the segment too: a call after that returns the next one. False
 * if no full segment is held back. */
bool wal_held_by(struct wal *w, uint32_t *ret_group, uint64_t *ret_index);

#define WAL_RECENT_MS 3000

struct wal_stats {
	uint64_t bytes; /* on disk, including reserved segments */
	uint64_t segments;
	uint64_t syncs;
	uint64_t entries;
	uint64_t written_bytes; /* since open */
	uint64_t sync_us_p50;	/* of the syncs in the last WAL_RECENT_MS; 0: there were none */
	uint64_t sync_us_p99;
	uint64_t torn_bytes; /* removed by recovery */
	uint64_t recovered_ms;
};
void wal_stats(struct wal *w, struct wal_stats *ret_stats);

#endif
