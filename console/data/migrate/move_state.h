/* What the files of move.h share. */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_MOVE_STATE_H
#define DROVER_CONSOLE_DATA_MIGRATE_MOVE_STATE_H

#include "console/data/migrate/move.h"

#include "console/data/migrate/apply.h"
#include "console/data/migrate/bookmark.h"
#include "console/data/migrate/changes.h"

#define MOVE_RETRY_MS 300
/* A run without --follow gives up after an outage of this length. */
#define MOVE_OUTAGE_MS 60000

struct move {
	struct migration m;
	const struct move_options *o;

	/* These last for one attempt. `source` is closed only in a forced cutover. */
	struct remote source, target;
	char source_identity[MIGRATION_IDENTITY_SIZE], target_identity[MIGRATION_IDENTITY_SIZE];
	struct bookmark bookmarks[MIGRATION_DATABASES_MAX];
	/* Bookmarks stored in the source, by a migration in the opposite direction. */
	struct bookmark opposite[MIGRATION_DATABASES_MAX];
	bool owns;
	struct log_applier *applier;
	struct apply_status status;
	/* How far the source's clock is ahead of this machine's. */
	int64_t clock_ahead_us;
	uint64_t report_ms, retain_ms;

	/* These last for the run. */
	bool connected, has_checked_flags, copied, has_accounts, has_settings, verified, differs;
	uint64_t frozen; /* a bit for each database that an unfinished cutover has made read-only */
	uint64_t transactions, rows, changed_ms;
};

static inline const char *move_name(const struct migration *m)
{
	return migration_exports(m) ? "export" : "import";
}

/* move.c */

/* Prints a result. `take_fields` may be NULL. */
void move_report(struct move *v, const char *event, json_t *take_fields, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
void move_warn(struct move *v, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
int move_read_bookmarks(struct move *v, struct err *e);
size_t move_count(const struct move *v, enum migration_phase phase);
struct positions move_applied(const struct move *v);
/* Whether the copy has a position in the source's log. */
bool move_has_log(const struct move *v);
/* The cluster's option ACCESS. On a server, setting does nothing. */
int move_set_access(struct remote *r, const char *database, const char *access, struct err *e);
int move_has_access(struct remote *r, const char *database, const char *access, bool *ret_has,
		    struct err *e);

/* move_flags.c */

/* ERR_INVALID: a flag can have no effect on these databases. One that an earlier run of the same
 * command has used up is accepted. */
int move_check_flags(struct move *v, struct err *e);

/* move_start.c */

int move_check(struct move *v, struct err *e);
/* Copies what is missing, or reuses the target's data where an earlier migration in the opposite
 * direction was cut over. Afterwards no database is before MIGRATION_COPIED, unless the run only
 * verifies databases that were loaded otherwise. */
int move_start(struct move *v, struct err *e);

/* move_settings.c */

/* ERR_REFUSED: the cluster has taken only some; a warning has named each of the others. */
int move_take_settings(struct move *v, struct err *e);

/* move_follow.c */

/* Acquires the right to write to the target (claim.h), and reads the bookmarks again. ERR_OUTDATED:
 * their phase has changed. */
int move_acquire(struct move *v, struct err *e);
int move_release(struct move *v, struct err *e);
/* Applies the log up to *until, or if that is NULL to its present end. Acquires the claim. */
int move_catch_up(struct move *v, const struct positions *until, struct err *e);
/* Returns only with an error. */
int move_follow(struct move *v, struct err *e);

/* move_verify.c */

enum move_scope {
	VERIFY_ALL,
	VERIFY_CHANGED, /* only rows changed since the last comparison */
	/* The same, for a cutover: it keeps the right to write during the comparison, so that a run
	 * with --follow cannot apply further changes. */
	VERIFY_FINAL,
};
int move_verify(struct move *v, enum move_scope scope, struct err *e);

/* move_cutover.c */

int move_cut_over(struct move *v, struct err *e);
/* For databases that were cut over earlier. */
int move_after_cutover(struct move *v, struct err *e);
/* Makes the cluster writable again after an export's cutover has failed. */
void move_thaw(struct move *v);

#endif
