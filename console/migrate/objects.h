/* The definitions of a database: its tables, views, routines, triggers and events.
 *
 * In the cluster, the replication role and the database's access keep triggers and events from
 * running. A server has no such means, so until the cutover its triggers are *guarded*: they do
 * nothing in a session that has set OBJECTS_GUARD. Its events are disabled as a replica's.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_MIGRATE_OBJECTS_H
#define DROVER_CONSOLE_MIGRATE_OBJECTS_H

#include "console/migrate/migration.h"

#define OBJECTS_GUARD "@drover_applies"

enum stored_kind {
	STORED_TABLE,
	STORED_FUNCTION,
	STORED_PROCEDURE,
	STORED_VIEW,
	STORED_TRIGGER,
	STORED_EVENT,
};

struct stored_object {
	enum stored_kind kind;
	char *name;
	char *table; /* of a trigger; otherwise NULL */
	char *sql; /* CREATE …, as for a dump, and without a guard; NULL: the user may not see it */
	/* Of the session that created it; NULL: it has none. */
	char *sql_mode, *time_zone, *client_charset, *connection_collation;
};

struct stored_objects {
	struct stored_object *all; /* in an order in which they can be created */
	size_t n;
};

/* After a failure *ret_objects is empty, and may be freed. */
int objects_read(struct remote *r, const char *database, struct stored_objects *ret_objects,
		 struct err *e);
void objects_done(struct stored_objects *o);
const char *objects_kind_name(enum stored_kind kind); /* "table" */

/* Guards all triggers and events of a server's database, or restores them. Both need only the
 * target, do nothing in the cluster, and finish what an interrupted call of either has left. */
int objects_guard(struct remote *target, const char *database, struct err *e);
int objects_release(struct remote *target, const char *database, struct err *e);

/* Raises the target's AUTO_INCREMENT counters to the source's, which failed inserts have moved
 * without a trace in the log. */
int objects_copy_counters(struct remote *source, struct remote *target, const char *database,
			  struct err *e);

#endif
