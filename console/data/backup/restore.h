/* Fills an empty namespace from a SQLite file by logged writes, and then compares the two.
 *
 * That takes many transactions, so the namespace has the view RESTORE_UNFINISHED from the first to
 * the last. Any backup that is made meanwhile, or after a failure, has the view too, and so cannot
 * pass for the complete data.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_RESTORE_H
#define DROVER_CONSOLE_DATA_BACKUP_RESTORE_H

#include "common/client.h"
#include "common/proto/merge.h"
#include "console/data/backup/contents.h"
#include "console/data/backup/restore_files.h"

struct restore_options {
	struct client *client;
	const char *namespace; /* exists, is empty, and has no other writers */
	/* Counters of the file system that the restore replaces. */
	struct files_counters replaced;
	struct contents *contents; /* NULL unless it is a file system */
	bool unchecked;		   /* CHECK constraints take effect only after the rows */
	/* Create indexes before inserting rows: slower, but needs no long statement. */
	bool indexes_first;
	const char *backup_time; /* for RESTORE_UNFINISHED; may be empty */
	/* Timestamp of the restored data, if replicas may have queued offline writes for it; else
	 * 0. */
	uint64_t merged_us;
	bool lacks_positions;
	/* The namespace was installed with the option ACCESS, so it may be read-only. */
	bool has_access;
	bool (*interrupted)(void);
	/* Reports the current step for the user; may be NULL. */
	void (*on_progress)(void *ctx, const char *what, const char *name, uint64_t rows);
	void *ctx;
};

struct restore_result {
	uint64_t tables, rows, bytes;
	uint64_t fill_us; /* time spent sending rows */
};

/* Foreign keys are not checked. ERR_CORRUPT: the restored data differ from the file. */
int restore_fill(sqlite3 *db, const struct layout *l, const struct restore_options *o,
		 struct restore_result *ret_result, struct err *e);
/* Allows the replicas' queued offline writes to be merged into the namespace, by adding a row to
 * the table MERGE_RESTORES. It is part of restore_fill(); call it for a file that was installed. */
int restore_admit_queues(const struct restore_options *o, struct err *e);
/* Whether the file may contain merged offline writes, but lacks the table MERGE_POSITIONS that
 * records which ones. */
bool restore_lacks_positions(sqlite3 *db);
/* ERR_REFUSED: the file is a copy of a namespace whose restore had not finished. */
int restore_check_finished(sqlite3 *db, struct err *e);

#endif
