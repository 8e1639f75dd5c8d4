/* The data dictionary of a database: its tables, views, routines, triggers and events.
 *
 * In the cluster, the replication role and the database's access keep triggers and events from
 * running. A server has no such means, so until the cutover its triggers are *guarded*: they do
 * nothing in a session that has set DICTIONARY_GUARD. Its events are disabled as a replica's.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_DICTIONARY_H
#define DROVER_CONSOLE_DATA_MIGRATE_DICTIONARY_H

#include "console/data/migrate/migration.h"

#define DICTIONARY_GUARD "@drover_applies"
/* While events are guarded, this table lists the events that would have the status "disabled on
 * replica" even without the guard. It also has one row with an empty name. */
#define DICTIONARY_EVENTS_TABLE MIGRATION_TABLE "_events"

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
	/* CREATE …, as for a dump: in `client_charset`, and without a guard. NULL: the user may not
	 * see it. */
	char *sql;
	/* Of the session that created it; NULL: it has none. */
	char *sql_mode, *time_zone, *client_charset, *connection_collation, *database_collation;
	bool guarded;
};

struct stored_objects {
	struct stored_object *all; /* in an order in which they can be created */
	size_t n;
};

/* Leaves the database selected, unless another one was selected before. ERR_CONFLICT: an object was
 * dropped meanwhile. After a failure *ret_objects is empty, and may be freed. */
int dictionary_read(struct remote *r, const char *database, struct stored_objects *ret_objects,
		    struct err *e);
/* The same for the kinds from `first` on. */
int dictionary_read_from(struct remote *r, const char *database, enum stored_kind first,
			 struct stored_objects *ret_objects, struct err *e);
void dictionary_done(struct stored_objects *o);
/* ERR_REFUSED: one of them has no `sql`. */
int dictionary_require_visible(const struct side *side, const struct stored_objects *objects,
			       struct err *e);
const char *dictionary_kind_name(enum stored_kind kind); /* "table" */

#define DICTIONARY_COLLATION_SIZE 65
int dictionary_read_collation(struct remote *r, const char *database,
			      char ret_name[DICTIONARY_COLLATION_SIZE], struct err *e);
/* The name of a collation on that side, or of the nearest one that it has. */
const char *dictionary_collation(const struct side *side, const char *name);
/* Appends a schema statement with its collations replaced in that way. `sql_mode` may be NULL. */
void dictionary_put_adapted(const struct side *target, struct slice sql, const char *sql_mode,
			    struct buf *b);
/* Makes a session of the cluster read table definitions as the source does, and never as SQLite. */
int dictionary_use_rules(struct remote *target, const struct side *source, struct err *e);
/* Creates an object in the selected database, adapted and with its session's settings. On a server
 * it is guarded from the start. For an event, o->sql may also be an ALTER EVENT. */
int dictionary_create(struct remote *target, const struct stored_object *o, struct err *e);

/* A server finishes the last statement of a client that has died. So a session that creates or
 * drops objects there holds this lock, until it is closed. ERR_BUSY: another one still has it. */
int dictionary_lock(struct remote *target, const char *database, struct err *e);

/* Guards all triggers and events of a server's database, or restores them. Both need only the
 * target, do nothing in the cluster, and finish what an interrupted call of either has left.
 * Until then a trigger may be missing. They select the database. */
int dictionary_guard(struct remote *target, const char *database, struct err *e);
int dictionary_release(struct remote *target, const char *database, struct err *e);
/* Also guards the events that belong to another Galera node, if they are enabled in the source.
 * After their release they run on this node. */
int dictionary_adopt_events(struct remote *source, struct remote *target, const char *database,
			    struct err *e);

/* Raises the target's AUTO_INCREMENT counters to the source's, which failed inserts have moved
 * without a trace in the log. */
int dictionary_copy_counters(struct remote *source, struct remote *target, const char *database,
			     struct err *e);

#endif
