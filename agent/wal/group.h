/* The log's in-memory state of one group.
 *
 * It has three views of the group, each a little behind the previous one:
 *   - staged: what the caller of wal_stage knows; it changes at once;
 *   - encoded: what the writer has turned into frames. Only the thread in wal_sync uses it; it
 *     becomes the STATE frames of a new segment;
 *   - durable: what has been synced. Readers of the disk and the deletion of segments use it.
 *
 * The log's lock guards all but the encoded view.
 *
 * The tail is a ring of the entries tail_first..last_index in memory; it always contains all
 * entries that are not durable. Entries below tail_first are on disk and found through points. A
 * point is the position of one entry, about every WAL_POINT_STEP bytes; from there the group's
 * entries follow in order in the same segment, up to the next point. A truncation makes a new point
 * due, so between two points a void entry never precedes a live one of the same index.
 */
#ifndef DROVER_AGENT_WAL_GROUP_H
#define DROVER_AGENT_WAL_GROUP_H

#include "agent/wal/wal.h"

#define WAL_POINT_STEP (64u << 10)
#define WAL_TAIL_COST 64u /* memory that a tail entry takes besides its payload */

struct segment;

struct tail_slot {
	uint64_t term;
	uint64_t order; /* counts staged entries of all groups, to find the oldest */
	struct blob *data;
	uint8_t kind;
};

struct wal_point {
	uint64_t index;
	struct segment *segment;
	uint32_t offset;
};

struct wal_group {
	uint32_t id;
	unsigned slot; /* index in the log's array of groups */

	/* staged */
	uint64_t term;
	uint32_t vote;
	uint64_t first_index;
	uint64_t last_index;
	uint64_t base_term;
	struct wal_run *runs;
	size_t runs_n;
	size_t runs_cap;
	struct blob *meta;
	struct tail_slot *tail;
	size_t tail_cap; /* 0 or a power of two; entry i is at i % tail_cap */
	uint64_t tail_first;
	unsigned truncations_waiting; /* staged, not yet durable */
	uint64_t truncated_low;	      /* the lowest index of them; UINT64_MAX: none */

	/* durable */
	uint64_t disk_last;
	uint64_t disk_compacted;
	struct wal_point *points;
	size_t points_n;
	size_t points_cap;
	bool point_due;

	/* encoded */
	bool encoded; /* the log contains a frame of it */
	uint64_t enc_term;
	uint32_t enc_vote;
	uint64_t enc_compact_index;
	uint64_t enc_compact_term;
	uint64_t enc_last;
	struct blob *enc_meta;
};

struct wal_group *group_new(uint32_t id, unsigned slot);
void group_free(struct wal_group *g);

/* The last durable index, after staged truncations. */
uint64_t group_durable(const struct wal_group *g);

/* Term runs. Call group_runs_reserve first, so that adding cannot fail. */
bool group_runs_reserve(struct wal_group *g, size_t more);
void group_runs_add(struct wal_group *g, uint64_t index, uint64_t term);
void group_runs_cut(struct wal_group *g, uint64_t from);	   /* forgets entries >= from */
void group_runs_drop(struct wal_group *g, uint64_t first);	   /* forgets entries < first */
uint64_t group_term_at(const struct wal_group *g, uint64_t index); /* 0: not known */

/* The tail. Its size is the payload plus WAL_TAIL_COST for each entry. */
static inline struct tail_slot *group_tail_at(const struct wal_group *g, uint64_t index)
{
	return &g->tail[index & (g->tail_cap - 1)];
}
bool group_tail_reserve(struct wal_group *g, uint64_t more);
/* Remove entries from..last_index (at the end) or tail_first..until (at the front), returning their
 * blobs one by one. */
struct blob *group_tail_pop_last(struct wal_group *g);
struct blob *group_tail_pop_first(struct wal_group *g);

/* Points, in log order. */
bool group_points_reserve(struct wal_group *g, size_t more);
void group_points_note(struct wal_group *g, uint64_t index, struct segment *s, uint32_t offset);
void group_points_cut(struct wal_group *g, uint64_t from);
void group_points_drop(struct wal_group *g, const struct segment *s); /* s is being deleted */
/* The last point at or below index, as an index into g->points. */
size_t group_points_find(const struct wal_group *g, uint64_t index);

#endif
