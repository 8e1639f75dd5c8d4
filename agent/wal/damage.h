/* Damage to the log that is found while it is open, by wal_read or by wal_scrub.
 *
 * Everything that a segment says about terms, votes and compaction is also in memory, and is
 * written again at the start of each new segment. So a damaged segment can be given up without
 * forgetting anything, once no group needs its entries: the caller has it sealed, and compacts past
 * it. The log then renames the file to WAL_DAMAGED_NAME instead of using it again. Until then, the
 * next start would refuse the log.
 *
 * Threads: any. Only wal_scrub waits for the disk.
 */
#ifndef DROVER_AGENT_WAL_DAMAGE_H
#define DROVER_AGENT_WAL_DAMAGE_H

#include "agent/wal/wal.h"

#define WAL_DAMAGED_NAME "damaged.tmp"

struct wal_damage {
	struct err why;	   /* the first that was found; has REASON_DAMAGED */
	uint64_t found_ms; /* monotonic */
	/* By group id: the last entry in a damaged segment or an older one; 0: none. */
	uint64_t last_index[WAL_GROUPS_MAX];
};

/* Whether a segment of the log is known to be damaged. */
bool wal_damaged(struct wal *w, struct wal_damage *ret_damage);
/* If the current segment is damaged, the next wal_sync that has a spare (a preallocated segment
 * file) begins a new one. */
void wal_seal_damaged(struct wal *w);
/* True once after the last damaged segment has become WAL_DAMAGED_NAME, which the caller removes.
 */
bool wal_take_damaged(struct wal *w, struct err *ret_why);

/* The position of a pass over the log; all zero at its start. */
struct wal_scrub {
	uint64_t sequence;
	uint32_t offset, chain,
		synced; /* as in struct segment_scan; offset 0: at the header page */
	bool done;	/* the pass has reached the end of what is synced */
};

/* Verifies the next frames, reading past the system's cache where the disk can. It stops after the
 * frame with which it has read budget_bytes, or at the end of a segment, and adds what it has read
 * to *bytes. ERR_CORRUPT: that segment is damaged or unreadable, as wal_damaged now reports. After
 * any error the pass continues with the next segment. */
int wal_scrub(struct wal *w, struct wal_scrub *at, uint64_t budget_bytes, uint64_t *bytes,
	      struct err *e);

/* --- for the log itself --- */

struct segment;

/* Returns ERR_CORRUPT with REASON_DAMAGED. wal_found_damage also marks the segment, which
 * the caller has pinned. */
int wal_damage_error(const struct wal *w, uint64_t sequence, uint64_t offset, const char *what,
		     struct err *e);
int wal_found_damage(struct wal *w, struct segment *s, uint64_t offset, const char *what,
		     struct err *e);

#endif
