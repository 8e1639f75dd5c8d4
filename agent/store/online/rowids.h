/* A set of rowids. Neighbours share a word, so a range of rows costs about a byte for each.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_ROWIDS_H
#define DROVER_AGENT_STORE_ONLINE_ROWIDS_H

#include <stddef.h>
#include <stdint.h>

/* All zeros is the empty set. */
struct rowids {
	struct rowids_word *words; /* a hash table */
	size_t size, used;
	size_t next; /* where rowids_take() continues */
	uint64_t n;
};

void rowids_done(struct rowids *s);
/* false: there is no memory, or the set would take more than 256 MiB. */
bool rowids_add(struct rowids *s, int64_t rowid);
/* Removes up to `max` rowids, and returns how many. */
size_t rowids_take(struct rowids *s, int64_t *ret_rowids, size_t max);

#endif
