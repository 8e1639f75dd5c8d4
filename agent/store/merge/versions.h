/* When each value was last written, in namespaces with CONFLICTS = 'MERGE'.
 *
 * A merge finds concurrent writes by comparing values. A version then says which write was later.
 * Every write at the cluster adds versions to its own transaction, so that they are replicated with
 * it. Each has two times: `at` is the HLC of its log entry, and tells whether a replica has seen
 * the write; `time` is when the write was made, which for an offline write is earlier.
 *
 * A row is named by its rowid, or else by its key. There are three kinds of version:
 *   - a column was updated;
 *   - the whole row was written: by REPLACE, or by an INSERT with a key other than the rowid;
 *   - the row is gone, if its key is the rowid. SQLite may give that to an unrelated row.
 *
 * A version may be missing: it has expired (MERGE_LIFETIME_US), its write needed several entries or
 * was a schema change, or the namespace was restored. A value that differs without a version is
 * therefore a conflict, and never overwritten.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_VERSIONS_H
#define DROVER_AGENT_STORE_MERGE_VERSIONS_H

#include "agent/store/run/run.h"

#define VERSION_GONE value_int(0) /* in place of a column's name */
#define VERSION_WHOLE value_int(1)

struct version {
	uint64_t time_us;
	uint64_t queue; /* 0: written at the cluster */
};

/* The time of a write made now: the HLC, unless a wrong clock has taken that far ahead. */
uint64_t versions_time(uint64_t hlc_us, uint64_t wall_us);

/* Appends a value to the key of a table without rowid, or any other name of a row. */
void versions_key_add(struct buf *key, struct value v);

int versions_put(struct namespace *ns, struct slice table, struct value key, struct value column,
		 struct version v, struct err *e);
/* Finds the column's or whole row's newest version after the HLC base_us. Returns 1, or 0: none. */
int versions_find(struct namespace *ns, struct slice table, struct value key, struct value column,
		  uint64_t base_us, struct version *ret_version, struct err *e);
/* Removes some expired ones, more than the `written` new ones. */
int versions_expire(struct namespace *ns, uint64_t written, struct err *e);

/* Call it before a transaction's first record, and versions_stamp() after its last. Both do nothing
 * in other namespaces. */
void versions_watch(struct namespace *ns);
int versions_stamp(struct run *run, struct err *e);

#endif
