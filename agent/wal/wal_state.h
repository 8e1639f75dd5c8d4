/* The log's internal state, shared by its source files: log.c (opening, staging, queries), sync.c
 * (writing), reserve.c (spare segment, deletion), read.c, recovery.c. Private to agent/wal.
 *
 * `lock` guards all fields that are not marked otherwise. It is never held during disk I/O.
 *
 * Staged changes are a list of items, one per frame. wal_sync takes the whole list and processes it
 * in rounds. A round writes items into the current segment (if they do not fit, it seals the
 * segment and continues in the next), syncs, and then updates the durable state in memory.
 */
#ifndef DROVER_AGENT_WAL_WAL_STATE_H
#define DROVER_AGENT_WAL_WAL_STATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "agent/wal/group.h"
#include "agent/wal/segment.h"
#include "agent/wal/wal.h"

#define WAL_PATH_MAX 1024
#define WAL_SYNC_SAMPLES 1024

struct segment {
	uint64_t sequence;
	uint64_t bytes;
	uint8_t id[SEGMENT_ID_BYTES];
	unsigned pins;		 /* readers that are using it */
	uint32_t synced_end;	 /* all frames below this offset are synced */
	bool damaged, must_seal; /* see damage.h */
	/* For each group slot the last entry in this segment that is not void; 0: none. */
	uint64_t last_live[WAL_GROUPS_MAX];
};

struct wal_item {
	uint8_t kind; /* enum frame_kind; 0: no frame, marks the end of a job */
	uint8_t entry_kind;
	uint8_t slot;
	bool job_end;
	uint32_t offset; /* where the writer has written it */
	uint64_t index;
	uint64_t term;
	uint64_t persist_id;
	struct blob *data; /* a reference; NULL without payload */
	struct segment *segment;
};

/* Size of its frame in the log. */
static inline uint32_t wal_item_bytes(const struct wal_item *it)
{
	return it->kind ? frame_bytes(it->data ? it->data->size_bytes : 0) : 0;
}

struct wal_items {
	struct wal_item *row;
	size_t n;
	size_t cap;
};

struct wal {
	/* fixed after wal_open */
	const struct disk *disk;
	char dir[WAL_PATH_MAX];
	uint64_t (*random)(void *);
	void *random_ctx;
	uint64_t segment_bytes;
	uint64_t entry_bytes_max;
	uint64_t state_bytes_max;
	uint64_t tail_bytes_max;

	pthread_mutex_t lock;
	pthread_cond_t changed; /* of spare, reserving, rolling */

	atomic_bool dead;
	atomic_bool quitting; /* stops a running reservation */
	atomic_bool disk_low; /* as set by wal_disk_low */
	atomic_bool disk_tight;

	struct wal_group *groups[WAL_GROUPS_MAX];
	unsigned groups_n;
	uint64_t state_bytes; /* size of all STATE frames if there were WAL_GROUPS_MAX groups */
	uint64_t tail_bytes;
	uint64_t order;

	struct wal_items staged;
	uint64_t staged_bytes;

	struct segment **segments; /* oldest first; the last is the current one */
	size_t segments_n;
	size_t segments_cap;
	bool deletable; /* perhaps no group needs the oldest one any more */

	bool spare;	/* the next segment's spare exists, filled with zeros and synced */
	bool reserving; /* a thread is creating a spare */
	bool rolling;	/* the spare is being renamed to a segment */
	bool recycled;	/* spare.tmp is an old segment that is no longer needed */
	bool full;	/* the last attempt to reserve found no space */

	struct err damage; /* see damage.h */
	uint64_t damage_ms;
	bool damaged_renamed;

	uint64_t syncs;
	uint64_t written_bytes;
	uint32_t sync_us[WAL_SYNC_SAMPLES];
	uint64_t synced_ms[WAL_SYNC_SAMPLES]; /* when each sync in sync_us ended */
	uint64_t torn_bytes;
	uint64_t recovered_ms;

	/* Used only by wal_prepare: a segment that has left `segments` but may still be on disk,
	 * because a full disk failed its deletion; 0: none. */
	uint64_t deleting;

	/* for the writer: used only by wal_open, wal_sync and wal_free */
	struct wal_items taking;
	size_t taking_at;
	struct disk_file *file; /* of the current segment */
	struct segment *segment;
	struct segment_out out; /* out.offset: the segment's end */
	uint32_t vouched;	/* a frame in the segment records that data up to here is synced */
	uint8_t page[SEGMENT_HEADER_BYTES];
};

void wal_lock(struct wal *w);
void wal_unlock(struct wal *w);

/* ERR_IO if the log has failed. */
int wal_alive(struct wal *w, struct err *e);
/* Marks the log as failed; *e is the final error from now on. */
int wal_die(struct wal *w, struct err *e);

/* Lock held. NULL: unknown group. */
struct wal_group *wal_group_find(struct wal *w, uint32_t id);
/* The same, but creates the group if it is unknown. ERR_LIMIT, ERR_NOMEM. */
int wal_group_get(struct wal *w, uint32_t id, struct wal_group **ret_group, struct err *e);

void wal_path(const struct wal *w, const char *name, char ret_path[WAL_PATH_MAX + 32]);
void wal_segment_path(const struct wal *w, uint64_t sequence, char ret_path[WAL_PATH_MAX + 32]);
/* Path of the spare that is to become this segment. */
void wal_spare_path(const struct wal *w, uint64_t sequence, char ret_path[WAL_PATH_MAX + 32]);
#define WAL_SPARE_TEMP_NAME "spare.tmp"
#define WAL_SPARE_OLD_NAME "spare.seg" /* the spare of older versions */

/* Lock held (or recovery): number of the segment after the newest. */
uint64_t wal_next_sequence(const struct wal *w);

/* Size of a group's STATE frame. */
uint32_t wal_state_frame_bytes(const struct blob *meta);

/* Lock held (or recovery): records what is durable, in log order. Points must be reserved. */
void wal_note_entry(struct wal_group *g, struct segment *s, uint64_t index, uint32_t offset);
void wal_note_truncate(struct wal *w, struct wal_group *g, uint64_t from);
void wal_note_compact(struct wal_group *g, uint64_t index);

/* Lock held: removes up to `max` durable entries from the tail, oldest first, while it is over its
 * limit. The caller drops them after releasing the lock. */
size_t wal_tail_evict(struct wal *w, struct blob **ret_blobs, size_t max);

/* reserve.c: takes the spare for a new segment; waits for it or creates it. `rolling` is then set
 * until wal_rolled(). ERR_DISK_FULL is not final, other errors are. */
int wal_take_spare(struct wal *w, struct err *e);
void wal_rolled(struct wal *w);
/* Fills an open file with zeros from `from` to `to` and syncs it. `may_quit`: stop with ERR_CLOSED
 * if the log is being closed. */
int wal_fill_zero(struct wal *w, struct disk_file *f, uint64_t from, uint64_t to, bool may_quit,
		  struct err *e);
/* For recovery, when it has found a spare: keeps it if it was never written to; fills it with zeros
 * again if a crash may have left it partly written; else removes it. */
int wal_keep_spare(struct wal *w, struct err *e);
int wal_clean_spare(struct wal *w, struct err *e);
/* Lock held: whether the oldest segment is full and needed by no group. */
bool wal_oldest_unneeded(struct wal *w);

/* sync.c: turns the spare, which was taken, into the segment after `prev` (NULL: the first one).
 * Writes the header, STATE frames, and as many items from taking_at on as fit; syncs it and gives
 * it its name. */
int wal_roll(struct wal *w, const struct segment *prev, struct err *e);
/* Records in the segment that the last batch is synced, see segment.c. `sync`: waits for the disk.
 * Returns 0 if there was nothing to do. */
int wal_vouch(struct wal *w, bool sync, struct err *e);

/* read.c: ends a reader's use of a segment. */
void wal_unpin(struct wal *w, struct segment *s);

/* recovery.c: reads the directory's files into a new log and prepares it for appending. */
int wal_recover(struct wal *w, struct err *e);

#endif
