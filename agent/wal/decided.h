/* Reads the log as everything above consensus sees it: a request in several entries (a PART in
 * common/proto/record.h) is there completely or not at all.
 *
 * Its leader may fail after some of the parts have been committed. The request is complete if the
 * entry where its last part belongs is that part. It is abandoned if any committed entry up to
 * there is something else; then its parts are returned as empty entries. Until one or the other is
 * known, the log appears to end before the request. All nodes decide alike, from their logs alone.
 *
 * Threads: as wal_read().
 */
#ifndef DROVER_AGENT_WAL_DECIDED_H
#define DROVER_AGENT_WAL_DECIDED_H

#include "agent/wal/wal.h"

struct wal_span {
	uint32_t group;
	uint64_t from;
	size_t n;
	uint64_t max_bytes;
	uint64_t commit; /* the newest entry known to be committed; at least from + n - 1 */
};

/* As wal_read(). *ret_n is 0 if the entry `from` is undecided. */
int wal_read_decided(struct wal *w, const struct wal_span *span, struct wal_entry *ret_entries,
		     size_t *ret_n, struct err *e);

/* Whether the entry is a part. */
bool wal_entry_is_part(const struct wal_entry *entry);

#endif
