/* The namespace that a restore fills.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_TARGET_H
#define DROVER_CONSOLE_DATA_BACKUP_TARGET_H

#include "common/client.h"
#include "common/proto/namespace_options.h"

#include <sqlite3.h>

struct restore_target {
	struct client *client;
	const char *namespace;
	bool exists;
	uint64_t objects; /* number of tables, views and so on, without drover's own */
	struct namespace_options options; /* that target_make() gives it */
};

/* Finds out what exists now. Asks the leader, so the answer is up to date. */
int target_look(struct client *c, const char *namespace, struct restore_target *ret_target,
		struct err *e);
/* Prints a warning if the cluster has suspended indexes (common/mysql/marks.h), or if it cannot
 * be asked. */
void target_warn_suspended(struct client *c, const char *namespace);
/* Counts the user shards of the namespace, or of its parent if it is a user shard itself. The
 * namespace must exist. */
int target_user_shards(const struct restore_target *t, unsigned *ret_n, struct err *e);
/* Drops the namespace. `main` and user shards cannot be dropped, so their objects are dropped
 * instead. */
int target_empty(struct restore_target *t, struct err *e);
/* Creates the namespace if it does not exist, and waits until it is writable. Its user shards
 * get the view RESTORE_UNFINISHED, which keeps the cluster from changing them, and shows that they
 * are still to be filled. */
int target_make(struct restore_target *t, struct err *e);
/* Checks a file's definitions against the members' SQLite libraries, before anything is changed.
 * ERR_UNSUPPORTED: the text names the object and the member. If no node reports the libraries, the
 * check is left to the leader, which makes it for each statement. */
int target_check_sqlite(struct client *client, sqlite3 *db, struct err *e);

#endif
