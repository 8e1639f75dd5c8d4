/* Applies a source's changes to the target, from the positions that the target has stored (its
 * bookmarks, bookmark.h). The caller holds the right to write to the target (claim.h).
 *
 * Every commit in the target moves a bookmark. After any error the applier can only be closed, and
 * a new one neither loses nor repeats anything. ERR_REFUSED: a change cannot be applied; the
 * message has the position and the reason.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_APPLY_H
#define DROVER_CONSOLE_DATA_MIGRATE_APPLY_H

#include "console/data/migrate/migration.h"

/* A transaction is atomic in each database up to these bounds, and beyond them is committed in
 * parts. They are below the cluster's default limits. */
#define APPLY_ATOMIC_ROWS 500000
#define APPLY_ATOMIC_BYTES (64u << 20) /* as SQL */
#define APPLY_ATOMIC_MS 300000	       /* in the target */

struct apply_status {
	struct positions applied; /* as the bookmarks have them */
	bool whole;		  /* no transaction is applied in part */
	bool idle;		  /* the source had nothing more */
	bool reached;		  /* whole, and all bookmarks are at `until` or later */
	/* Since the applier was opened. Transactions count if they changed one of the databases. */
	uint64_t transactions, rows, schema_changes, account_changes;
	uint64_t time_us; /* when the source committed the last one */
};

struct log_applier;

int apply_open(const struct migration *m, struct log_applier **ret_applier, struct err *e);
void apply_close(struct log_applier *a);

/* Applies and commits one batch, or waits about 100 ms in vain. No transaction is open afterwards.
 * Unless `until` is NULL, no database goes beyond its position there. */
int apply_step(struct log_applier *a, const struct positions *until,
	       struct apply_status *ret_status, struct err *e);

#endif
