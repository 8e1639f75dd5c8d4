/* Finds the changes of a log entry that a search asks for, on a node or in a backup.
 *
 * The query is {"group":1,"before":900,"table":"shop.orders","key":"id=7","op":"delete","since":…,
 * "until":…,"user":"ann","words":["ord"],"limit":10}; see change_match.h. Times are prefixes of a
 * timestamp, as in common/log_search.h.
 *
 * With "fold":N, N or more matching rows of one transaction, table and operation are reported as
 * the first of them, with their number in "rows". "rows":N does the same and leaves out smaller
 * sets. With either, a transaction that spans several entries gets such a line for each entry,
 * regardless of N and of "limit", and the caller adds up their "rows".
 *
 * A TRUNCATE, a rebuild, and the deletion of a database's row in group 0 have a "statement" too.
 * The first has "rows" if they were counted, and the last the database's name in "dropped".
 *
 * Newer entries explain older ones. So the finder collects the "renames" of the wanted tables
 * (change_match.h) and the names of "dropped" databases, {"7":"shop"}. The caller passes them on in
 * the queries for older entries, and "dropped" also in those for other groups.
 *
 * Threads: one for each finder.
 */
#ifndef DROVER_COMMON_PROTO_CHANGE_FINDER_H
#define DROVER_COMMON_PROTO_CHANGE_FINDER_H

#include "common/proto/change_match.h"

struct change_finder {
	struct change_terms terms;
	size_t limit;
	json_t *changes; /* lines of the change feed; the caller may remove them between entries */
	size_t found_bytes;
	uint64_t oldest_us; /* of all changes, matching or not; 0: none */
	json_t *renames, *dropped;
	bool has_unnamed; /* it has met a dropped database whose name it does not know */
	/* Private: */
	change_namespace *name;
	void *ctx;
	json_t *candidates; /* all renames in the current entry */
	uint64_t fold;
	struct change_walk *walk;
	struct row_count *counts; /* by transaction */
	size_t counts_n, counts_max;
	size_t counts_at; /* earlier counts belong to earlier transactions */
	size_t left;	  /* matches in the current entry that are still to come */
	size_t place;	  /* index in `changes` where the current entry's matches go */
	struct buf line;
};

/* Borrows the query. After a failure there is nothing to free. */
int change_finder_init(struct change_finder *s, const json_t *query, change_namespace *name,
		       void *ctx, struct err *e);
void change_finder_done(struct change_finder *s);
/* Appends the entry's matches to `changes`, the newest first, up to the limit. ERR_LIMIT: the
 * wanted tables were renamed too often. */
int change_finder_add(struct change_finder *s, const struct log_entry *entry, struct err *e);
/* Adds "renames", "dropped" and "unnamed" to a result. */
void change_finder_explain(const struct change_finder *s, json_t *result);

#endif
