/* The schema changes of a merging namespace (common/mysql/table_change.h), with their times.
 *
 * Queued rows, conflicts and versions have the names that were valid when they were written. They
 * are never rewritten; their readers follow this log instead. A row follows the renaming of its
 * table unless another table has the old name now, as after a rebuild by hand.
 *
 * A change is logged in its own transaction, from feature level 4 on, and backups keep the log. It
 * has the last SCHEMA_LOG_MAX changes, and none from a time without CONFLICTS = 'MERGE'. So it may
 * be incomplete, and target_check_formats() still checks each value against its column's format.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_MERGE_SCHEMA_LOG_H
#define DROVER_AGENT_STORE_MERGE_SCHEMA_LOG_H

#include "agent/store/run/run.h"
#include "common/proto/table_event.h"

#define SCHEMA_LOG_MAX 1000

struct schema_event {
	uint64_t at_us; /* the HLC of its transaction; never decreases */
	struct slice table;
	struct table_change change;
	bool moves; /* it renames the table, and rows follow */
};

/* Zeroed at first. */
struct schema_log {
	struct schema_event *events;
	uint32_t n;
	uint64_t last_us; /* identifies the current schema; 0: there are no events */
	bool loaded;
	struct buf bytes;
};

/* Logs an event if it changes names or values, and makes the policies follow. */
int schema_log_add(struct run *run, const struct table_event *event, struct err *e);

/* Loads the schema, and the log unless it is loaded. */
int schema_log_load(struct schema_log *log, struct namespace *ns, struct err *e);
void schema_log_done(struct schema_log *log);

/* An iterator over one table's changes in the log, which follows its renames. */
struct schema_walk {
	const struct schema_log *log;
	uint32_t next;
	struct slice table; /* its name so far */
};

struct schema_walk schema_log_after(const struct schema_log *log, struct slice table,
				    uint64_t after_us);
/* The table's next change; NULL: no more, and w->table is its current name. */
const struct table_change *schema_walk_next(struct schema_walk *w);
/* Takes all remaining steps. *column becomes the current name, or empty if it was dropped. false:
 * rowids have changed. */
bool schema_walk_finish(struct schema_walk *w, struct slice *column);

/* The oldest known name of a column, or of the table if `column` is empty. It stays the same
 * through renames, but is not unique. */
struct slice schema_log_first_name(const struct schema_log *log, struct slice table,
				   struct slice column);

#endif
