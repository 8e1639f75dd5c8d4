/* Which tables, views, indexes and triggers are not a client's own, judged by their names.
 *
 * The names are stored data of released versions, and never change. Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_OWN_TABLES_H
#define DROVER_COMMON_PROTO_OWN_TABLES_H

#include "common/mysql/temporary.h"
#include "common/proto/merge.h"

/* Tables whose names begin with this hold a migration's state. They are never copied, followed or
 * compared. Only admins write them, and MySQL sessions list them only with the replication role. */
#define MIGRATION_TABLE "_drover_migration"

/* A name may be of several kinds. Only OWN_BOOKKEEPING and OWN_MERGE_STATE are case-sensitive. */
enum own_table {
	OWN_SQLITE = 1,
	OWN_DROVER = 2, /* "drover_", which includes the next two */
	OWN_TEMPORARY = 4,
	OWN_BOOKKEEPING = 8,  /* MERGE_PREFIX */
	OWN_MERGE_STATE = 16, /* MERGE_OWNER */
	OWN_MIGRATION = 32,
};

/* Is it of any of these kinds? */
static inline bool own_table_is(struct slice name, unsigned kinds)
{
	return (kinds & OWN_SQLITE && slice_begins_nocase(name, "sqlite_")) ||
	       (kinds & OWN_DROVER && slice_begins_nocase(name, "drover_")) ||
	       (kinds & OWN_TEMPORARY && temporary_is(name)) ||
	       (kinds & OWN_BOOKKEEPING && merge_is_bookkeeping(name)) ||
	       (kinds & OWN_MERGE_STATE && slice_ends(name, MERGE_OWNER)) ||
	       (kinds & OWN_MIGRATION && slice_begins_nocase(name, MIGRATION_TABLE));
}

/* SQL conditions on the column `name`: it is OWN_DROVER; it is neither OWN_DROVER nor
 * OWN_SQLITE. */
#define OWN_DROVER_SQL(name) name " LIKE 'drover\\_%' ESCAPE '\\'"
#define NOT_OWN_SQL(name) \
	name " NOT LIKE 'sqlite\\_%' ESCAPE '\\' AND " name " NOT LIKE 'drover\\_%' ESCAPE '\\'"
#define NOT_OWN_NAME NOT_OWN_SQL("name")

#endif
