/* The databases' catalogs that the MySQL server keeps (catalog.h).
 *
 * One is good until a newer definition has been applied on this node, or answered to one of this
 * server's clients, or until the database's name means another one. They stay as long as the
 * process.
 *
 * Threads: the MySQL server's.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_CATALOGS_H
#define DROVER_AGENT_MYSQL_SESSION_CATALOGS_H

#include "agent/planner/schema/catalog.h"

#define CATALOGS_MAX 64 /* the one that was read first makes room */

struct service;

struct catalogs_row {
	char database[SQL_NAMESPACE_MAX];
	uint64_t answered; /* the newest definition that a client was told of, in */
	uint64_t group;
	struct catalog *catalog; /* NULL: not read yet */
};

struct catalogs {
	struct catalogs_row rows[CATALOGS_MAX];
	unsigned n;
};

/* NULL: there is none, or the definitions have changed since. */
struct catalog *catalogs_find(struct catalogs *all, struct service *svc, const char *database);
/* Call it before reading a catalog: the answer must include entry ret_index. ret_namespace is for
 * the new catalog. */
void catalogs_ask(struct catalogs *all, struct service *svc, const char *database,
		  uint64_t *ret_namespace, uint64_t *ret_index);
void catalogs_keep(struct catalogs *all, struct catalog *take_catalog);
/* There are newer definitions, of the group's entry `index`. */
void catalogs_defined(struct catalogs *all, const char *database, uint64_t group, uint64_t index);

#endif
