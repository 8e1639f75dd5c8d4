/* Keeps automatic keys from colliding, by giving each replica and the cluster ranges of their own.
 *
 * Integers are divided into cycles of 10^10. The lower half of each cycle is the cluster's, so that
 * 32-bit keys are not affected. In the upper half, node N has the 10^7 keys from 5 * 10^9 + N *
 * 10^7 on. Before an insert, the table's counter is raised to the writer's next range, unless it is
 * in one with enough keys left for any statement.
 *
 * Only AUTOINCREMENT has a counter; otherwise SQLite continues after the largest key, whichever
 * range that is in. So a plain INTEGER PRIMARY KEY gets AUTOINCREMENT: in a replica's branch at
 * once, and at the cluster when a key of a replica's range arrives.
 *
 * Threads: the store's. */
#ifndef DROVER_AGENT_STORE_MERGE_KEYS_H
#define DROVER_AGENT_STORE_MERGE_KEYS_H

#include "agent/store/run/run.h"

#define KEYS_NODE_MAX 499 /* the highest node id that has a range */

/* The counter with which `node`, or the cluster (0), continues after `used`. */
int64_t keys_counter(int64_t used, uint32_t node);
bool keys_are_from(int64_t key, uint32_t node); /* 0: from any replica */

/* Call it after sequences_before(): raises the counters to the store's own ranges. */
int keys_skip(struct run *run, struct err *e);

/* Gives a table with an INTEGER PRIMARY KEY a counter, unless MySQL's clients have defined it. The
 * schema then has changed. Needs sqlite_sequence. */
int keys_add_counter(struct run *run, const char *table, struct err *e);
/* Like keys_add_counter() for all tables; also initializes counters that were never used. */
int keys_add_counters(struct run *run, struct err *e);

#endif
