/* An external merge sort for the entries of an index.
 *
 * SQLite's sorter decodes two records for each comparison under a collation. This one first
 * compares their prefixes (index_key.h), and its runs fit the processor's cache.
 *
 * The runs are stored in blocks, in the table drover_runs of a private database, and are merged in
 * one pass. The merge holds one block of each run. A run may be as large as those blocks together,
 * so memory grows with the square root of the input: to tens of MiB for 10 GiB of short entries.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_SORTER_H
#define DROVER_AGENT_STORE_ONLINE_SORTER_H

#include "agent/store/online/append.h"
#include "agent/store/online/index_key.h"

#define SORTER_RUN_BYTES (1u << 20) /* minimum size at which a sorted run is written */

struct sorter;

/* Reads all of the input, which is in the order of its rowids. `c` and `key` are borrowed, and `c`
 * can have one sorter at a time. */
int sorter_new(struct sorter **ret_sorter, struct connection *c, const struct index_key *key,
	       const struct row_source *input, struct err *e);
void sorter_free(struct sorter *s);
/* The entries in order. They can be read once. */
struct row_source sorter_output(struct sorter *s);

#endif
