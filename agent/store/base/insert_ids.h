/* What the functions my_id() and my_last_id() have seen in a request, for MySQL's LAST_INSERT_ID().
 *
 * SQLite may compute all rows before it inserts one. So a generated id is recognized by being
 * larger than the ids passed to my_id() before its first NULL. If my_id(x) is never called, all
 * count as generated.
 *
 * Threads: each has its own, which is zeroed when a request begins. */
#ifndef DROVER_AGENT_STORE_BASE_INSERT_IDS_H
#define DROVER_AGENT_STORE_BASE_INSERT_IDS_H

#include <stdint.h>

struct insert_ids {
	bool offered, offered_null, has_given;
	int64_t largest, given;
	int64_t generated; /* the first generated id; 0: none */
};

struct insert_ids *insert_ids(void);
bool insert_ids_is_generated(int64_t rowid);

#endif
