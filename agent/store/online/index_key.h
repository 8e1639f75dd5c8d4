/* The columns of a simple index, and the order of its entries.
 *
 * An index is simple if it is neither unique nor partial, has no expressions or REAL columns, and
 * uses only BINARY, NOCASE and the collations of weights.h. Its entries can be read from the table
 * and sorted without SQLite. Only speed depends on this order, since SQLite still places each entry
 * (append.h).
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_INDEX_KEY_H
#define DROVER_AGENT_STORE_ONLINE_INDEX_KEY_H

#include "agent/store/sqlite/connection.h"

struct index_key {
	char *values; /* a select list for its entries, which end with the rowid */
	struct index_column *columns;
	uint32_t n;
};

/* `rowid` is a name for the table's rowid. Returns 1 if the index exists and is simple. Call
 * index_key_done() in any case. */
int index_key_read(struct index_key *k, struct connection *c, const char *table, const char *index,
		   const char *rowid, struct err *e);
void index_key_done(struct index_key *k);

/* Compares two entries that are encoded with value_put(). */
int index_key_compare(const struct index_key *k, struct slice a, struct slice b);
/* Abbreviates an entry's first value. Prefixes that differ have the order of their entries. */
uint64_t index_key_prefix(const struct index_key *k, const struct value *first);
/* Whether the prefix has all of the entry but its rowid. */
bool index_key_prefix_is_whole(const struct index_key *k, const struct value *first);

#endif
