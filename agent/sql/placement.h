/* Decides from its text whether a request belongs to a namespace or to one of its user shards
 * (agent/request/per_user/route.h), and finds what would need both.
 *
 * A table of the parent that is overlooked here is reported as missing by SQLite in the shard. What
 * SQLite would accept there, with another effect, must be rejected: shared objects that are
 * created, dropped IF EXISTS or named in a trigger or foreign key, settings, and reads of the
 * schema.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_SQL_PLACEMENT_H
#define DROVER_AGENT_SQL_PLACEMENT_H

#include "common/err.h"
#include "common/proto/sql.h"

#define PLACEMENT_SQL "SELECT type IN ('table', 'view'), name FROM sqlite_schema WHERE sql NOT NULL"
#define PLACEMENT_NAME_BYTES 256

struct placement {
	const struct sql_request *request;
	const char *user;
	unsigned shards_n, own_shard;
	struct sql_result parent; /* the caller sets it to the parent's rows of PLACEMENT_SQL */
	/* Set by placement_init: */
	bool names_objects; /* as in own_names_stand_alone() */
	bool changes_definition, creates_definition;
	/* Set by placement_add_*. For a transaction that is in a shard, the caller sets `shard`. */
	unsigned shard;			  /* 0: the request stays in the parent */
	char cause[PLACEMENT_NAME_BYTES]; /* what it needs in that shard, */
	char other[PLACEMENT_NAME_BYTES]; /* and in another one; "": nothing */
};

/* A cheap check: false if the request stays in the parent, unless it uses a per-user table. */
bool placement_matters(const struct sql_request *q);

/* The request and the user's name are borrowed. */
void placement_init(struct placement *p, const struct sql_request *q, const char *user,
		    unsigned shards_n);
/* Adds a per-user table by the name that clients use. */
void placement_add_own(struct placement *p, const char *table);
/* Adds the users' tables that the request names, such as notes@ann. */
void placement_add_tables(struct placement *p);
/* Adds the indexes and triggers of a shard that it names. `objects`: that shard's rows of
 * OWN_NAMES_SQL. `any`: also those of other users, by their stored names. */
void placement_add_objects(struct placement *p, unsigned shard, const struct sql_result *objects,
			   bool any);

/* Can the request run in p->shard, or in the parent? ERR_UNSUPPORTED. */
int placement_check_shard(const struct placement *p, struct err *e);
int placement_check_parent(const struct placement *p, struct err *e);

#endif
