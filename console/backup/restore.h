/* Fills an empty namespace from a SQLite file by logged writes, and then compares the two.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_BACKUP_RESTORE_H
#define DROVER_CONSOLE_BACKUP_RESTORE_H

#include "common/client.h"
#include "console/backup/restore_files.h"

struct restore_options {
	struct client *client;
	const char *namespace;		/* exists, is empty, and has no other writers */
	struct files_counters replaced; /* of the file system that was there */
	bool (*interrupted)(void);
	/* Reports the current step for the user; may be NULL. */
	void (*told)(void *ctx, const char *what, const char *name, uint64_t rows);
	void *ctx;
};

struct restore_result {
	uint64_t tables, rows, bytes;
	uint64_t fill_us; /* time spent sending rows */
};

/* Checks the file for problems that would stop a restore half-way: damage, and foreign keys that
 * refer to missing rows. ERR_CORRUPT, ERR_REFUSED. */
int restore_check(sqlite3 *db, struct err *e);

/* Foreign keys are off meanwhile, so restore_check must have passed. ERR_CORRUPT: the restored data
 * differ from the file. */
int restore_fill(sqlite3 *db, const struct layout *l, const struct restore_options *o,
		 struct restore_result *ret_result, struct err *e);

#endif
