/* Identifies a table by a hash of its name, ignoring case. Threads: pure. */
#ifndef DROVER_AGENT_STORE_BASE_TABLE_HASH_H
#define DROVER_AGENT_STORE_BASE_TABLE_HASH_H

#include "common/buf.h"

uint64_t table_hash(const char *table);
uint64_t table_hash_slice(struct slice table);

/* A table's bit in a set of tables. Several share a bit, so a set may include more than was added.
 */
static inline uint64_t table_bit(uint64_t table)
{
	return (uint64_t)1 << (table % 64);
}

#endif
