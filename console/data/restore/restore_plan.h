/* Restores a backup file or directory as the flags of `drover restore` say. Nothing is changed
 * before every file and chunk has been checked and every question answered.
 *
 * A directory's cluster.meta lists its namespaces. Directories of 0.2.0 and earlier have neither
 * that file nor chunks/, and every NAME.db in them is restored.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_RESTORE_RESTORE_PLAN_H
#define DROVER_CONSOLE_DATA_RESTORE_RESTORE_PLAN_H

#include "console/data/restore/restore_item.h"

struct restore_plan {
	struct cli *cli;
	const char *path, *shown_as;
	struct until until;
	const char *changes;
	bool scratch; /* the directory is a verified download, whose files may be moved */
	bool resumed; /* any users and settings in the cluster are from an interrupted restore */
	/* Set by restore_plan_check: */
	char *dir;     /* `path`, or the directory that contains it */
	bool whole;    /* all namespaces of a directory */
	sqlite3 *meta; /* cluster.meta, if `whole` and there is one */
	FILE *feed;    /* `changes`, opened */
	struct restore_item *items;
	size_t items_n;
};

/* Needs the cluster only for its log, or for chunks that the directory lacks. */
int restore_plan_check(struct restore_plan *p, struct err *e);
/* Connects, waits for a quorum, asks and restores. Returns the exit code. */
int restore_plan_apply(struct restore_plan *p);
void restore_plan_done(struct restore_plan *p);

/* All three steps; a whole directory goes through restore_cluster.h. Returns the exit code. */
int restore_path(struct restore_plan *p);
/* The same for a `scratch` directory, without --until and --changes. Messages call the directory
 * `shown_as`. */
int restore_directory(struct cli *cli, const char *dir, const char *shown_as);

#endif
