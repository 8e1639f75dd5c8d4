/* When each value was last changed, and by whom, in namespaces with CONFLICTS = 'MERGE'.
 *
 * A version has two times: `at` is the HLC of its log entry, and tells whether a replica has seen
 * the write; `time` is when the write was made, which for an offline write is earlier. Writes at
 * the cluster get theirs from stamps.h, merged ones from the resolver.
 *
 * A row is named by its rowid, or else by its key. There are four kinds of version:
 *   - a column was changed;
 *   - the whole row was written: by REPLACE, or by an INSERT with a key other than the rowid;
 *   - the row was deleted. This is recorded if its key is the rowid, which SQLite may give to an
 *     unrelated row;
 *   - a row with such a key was inserted. This is recorded only after a restore, which removes rows
 *     without leaving a version.
 * A version of VERSION_ALL_ROWS stands for each row of its table. TRUNCATE leaves one, and so does
 * a write that needs several log entries, for each column that it has updated in any row.
 *
 * A version may be missing: it has expired (MERGE_LIFETIME_US), or the namespace was restored or
 * did not merge at the time. So the resolver compares the values as well.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_VERSIONS_H
#define DROVER_AGENT_STORE_MERGE_VERSIONS_H

#include "common/err.h"
#include "common/proto/value.h"

#define VERSION_GONE value_int(0) /* in place of a column's name */
#define VERSION_WHOLE value_int(1)
#define VERSION_NEW value_int(2)
#define VERSION_ALL_ROWS value_text(slice_str("")) /* in place of a key */

/* In place of a queue's id, which is odd. */
enum {
	/* By release 0.3, which also recorded a version for an unchanged NULL in a column with a
	 * default. */
	VERSION_BY_0_3 = 0,
	/* By the cluster, or by several writers whose additions were combined. */
	VERSION_BY_CLUSTER = 2,
	VERSION_BY_BULK = 4, /* it is not known whether this row was among those changed */
};

struct version {
	uint64_t time_us;
	uint64_t writer;
	/* Set only in a version that was read from the table; 0: there is no version. */
	uint64_t at_us;
};

struct namespace;
struct target;

/* The time of a write made now: the HLC, unless a wrong clock has taken that far ahead. */
uint64_t versions_time(uint64_t hlc_us, uint64_t wall_us);

/* Appends a value to the key of a table without rowid, or any other name of a row. */
void versions_key_add(struct buf *key, struct value v);
/* The row's name, which may point into `memory`. */
struct value versions_key(struct buf *memory, const struct target *s, const struct value *row,
			  int64_t rowid);

int versions_put(struct namespace *ns, struct slice table, struct value key, struct value column,
		 struct version v, struct err *e);
/* Reads a row's newest versions after the HLC base_us into the target and its columns. */
int versions_find(struct namespace *ns, struct target *s, struct value key, uint64_t base_us,
		  struct err *e);
/* Removes some expired ones, more than the `written` new ones. */
int versions_expire(struct namespace *ns, uint64_t written, struct err *e);

#endif
