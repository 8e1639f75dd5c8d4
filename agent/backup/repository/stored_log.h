/* A group's committed log entries in a repository, and the digests of its data at barriers.
 *
 *   log/EPOCH-GROUP/FIRST-LAST-TIME   for each entry its term and its payload, which is empty
 *                                     unless it is a data entry
 *   digests/EPOCH-GROUP/INDEX         {"sessions":N,"namespaces":{"ID":"hex"}}
 *
 * TIME is the shipper's clock when it knew that the log was committed up to LAST. An object whose
 * FIRST is LAST + 1 has no entries, and only records that time.
 *
 * Objects may overlap after a failure or a change of leader. They then agree, since committed
 * entries never change within an incarnation, and an epoch belongs to one incarnation. Beyond the
 * inventory's `shipped` there may be holes, because objects are uploaded concurrently.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_BACKUP_REPOSITORY_STORED_LOG_H
#define DROVER_AGENT_BACKUP_REPOSITORY_STORED_LOG_H

#include "agent/backup/repository/inventory.h"
#include "agent/backup/repository/repository.h"
#include "common/proto/change.h"

#define STORED_LOG_SKEW_US 2000000 /* more than this between two clocks means that one is wrong */

/* The entries first to last of a group, to be found in these epochs. Writers use last_epoch. */
struct log_span {
	uint32_t group;
	uint64_t first_epoch, last_epoch;
	uint64_t first, last;
};

/* The log from a usable base copy up to the next one, or else to the end of its range. */
struct log_span stored_log_segment(const struct inventory *v, const struct inventory_base *base,
				   uint32_t group);

void stored_log_add(struct buf *object, const struct log_entry *entry);
int stored_log_put(struct repository *r, const struct log_span *span, uint64_t committed_us,
		   const struct buf *object, struct err *e);

/* Returns 0 to go on, 1 to stop, or an error. */
typedef int stored_log_take(void *ctx, const struct log_entry *entry, struct err *e);
/* Passes each entry to take(), once and in order. Only objects that are needed until it stops must
 * be intact. ERR_NOT_FOUND says which entries are missing. Without take(), it only checks that the
 * objects exist. */
int stored_log_read(struct repository *r, const struct log_span *span, stored_log_take *take,
		    void *ctx, struct err *e);

/* The log up to `index` was committed by time_us. */
struct log_position {
	uint64_t index, time_us;
};
/* Finds the recorded positions whose times are closest to time_us: the one not later, and the one
 * later. A side that has none is all zero. */
int stored_log_positions(struct repository *r, const struct log_span *span, uint64_t time_us,
			 struct log_position *ret_before, struct log_position *ret_after,
			 struct err *e);

/* Stores the digests at span->last. */
int stored_log_put_digests(struct repository *r, const struct log_span *span, json_t *take_digests,
			   struct err *e);
/* Finds the last digests in the span. If there are none, the outputs are unchanged. */
int stored_log_last_digests(struct repository *r, const struct log_span *span, uint64_t *ret_index,
			    json_t **ret_digests, struct err *e);

#endif
