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
#ifndef DROVER_AGENT_SQL_SHARD_ROUTE_H
#define DROVER_AGENT_SQL_SHARD_ROUTE_H

#include "common/err.h"
#include "common/proto/sql.h"

#define SHARD_ROUTE_SQL \
	"SELECT type IN ('table', 'view'), name FROM sqlite_schema WHERE sql NOT NULL"
#define SHARD_ROUTE_NAME_BYTES 256

struct shard_route {
	const struct sql_request *request;
	const char *user;
	unsigned shards_n, own_shard;
	struct sql_result parent; /* the caller sets it to the parent's rows of SHARD_ROUTE_SQL */
	/* Set by shard_route_init: */
	bool names_objects; /* as in own_names_stand_alone() */
	bool changes_definition, creates_definition;
	/* Set by shard_route_add_*. For a transaction that is in a shard, the caller sets `shard`.
	 */
	unsigned shard;			    /* 0: the request stays in the parent */
	char cause[SHARD_ROUTE_NAME_BYTES]; /* the object that the request needs in `shard` */
	char other[SHARD_ROUTE_NAME_BYTES]; /* an object needed in another shard; "": none */
};

/* A cheap check: false if the request stays in the parent, unless it uses a per-user table. */
bool shard_route_matters(const struct sql_request *q);

/* The request and the user's name are borrowed. */
void shard_route_init(struct shard_route *p, const struct sql_request *q, const char *user,
		      unsigned shards_n);
/* Adds a per-user table by the name that clients use. */
void shard_route_add_own(struct shard_route *p, const char *table);
/* Adds the users' tables that the request names, such as notes@ann. */
void shard_route_add_tables(struct shard_route *p);
/* Adds the indexes and triggers of a shard that it names. `objects`: that shard's rows of
 * OWN_NAMES_SQL. `any`: also those of other users, by their stored names. */
void shard_route_add_objects(struct shard_route *p, unsigned shard,
			     const struct sql_result *objects, bool any);

/* Can the request run in p->shard, or in the parent? ERR_UNSUPPORTED. */
int shard_route_check_shard(const struct shard_route *p, struct err *e);
int shard_route_check_parent(const struct shard_route *p, struct err *e);

#endif
