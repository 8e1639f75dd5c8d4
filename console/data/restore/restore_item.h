/* Restores one file into one namespace, in steps, so that all files of a directory can be checked
 * and confirmed before the first is written. The flags are those of `drover restore`.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_RESTORE_RESTORE_ITEM_H
#define DROVER_CONSOLE_DATA_RESTORE_RESTORE_ITEM_H

#include "console/data/backup/forward.h"
#include "console/data/backup/restore.h"
#include "console/data/backup/restore_events.h"
#include "console/data/backup/target.h"
#include "console/text/progress.h"

struct restore_item {
	struct cli *cli;
	char *path, *shown;	/* the file, and its name in messages; owned */
	const char *repository; /* from which the file was downloaded, or NULL */
	const char *dir;	/* where its chunks are looked for */
	const char *namespace;	/* the target; if NULL, restore_item_check sets it */
	struct until until;
	FILE *changes;
	bool installed; /* the nodes have the file; the caller has set result and begin_us */
	/* Set by restore_item_check: */
	bool stamped, files; /* made by drover; of a file system */
	/* The result of restore_lacks_positions(), read early because installing may move the file
	 * away. */
	bool lacks_positions;
	struct stamp stamp;
	struct restore_events events;
	struct forward forward;
	const struct restore_item *parent; /* of a user shard; the caller sets it afterwards */
	/* Private: */
	char shard[SQL_NAMESPACE_MAX];
	struct contents contents;
	struct restore_target target;
	struct progress progress;
	struct restore_result result;
	uint64_t begin_us;
};

/* Applies --until and --changes to a copy, and checks the result and its chunks. */
int restore_item_check(struct restore_item *r, struct err *e);
/* These return an exit code. The first asks before data is dropped, or prints the dry run. */
int restore_item_confirm(struct restore_item *r);
int restore_item_write(struct restore_item *r);
/* For --into: called instead of restore_item_confirm() and restore_item_write(). */
int restore_item_copy_rows(struct restore_item *r);
void restore_item_done(struct restore_item *r);

#endif
