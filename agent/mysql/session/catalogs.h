/* The table definitions that statements are planned with (catalog.h): reads and caches them.
 *
 * A catalog is valid until a schema change is applied on this node or acknowledged to one of this
 * server's clients, or until its name refers to another database. Each event loop has its own
 * cache, since planning writes to a catalog.
 *
 * An outdated one is updated table by table from the store's journal
 * (agent/store/namespace/journal.h), after an empty query has waited for the entries that the
 * session must see. It is read whole only if the journal lacks a change, or this node may lack some
 * tables.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_CATALOGS_H
#define DROVER_AGENT_MYSQL_SESSION_CATALOGS_H

#include "common/mysql/schema/catalog.h"

#define CATALOGS_MAX 64 /* the oldest is evicted first */

struct mysql_session;
struct service;

struct catalogs_row {
	char database[SQL_NAMESPACE_MAX];
	struct catalog *catalog; /* NULL: not read yet */
	bool lags;		 /* the journal did not reach an entry that a session must see */
};

struct catalogs {
	struct catalogs_row rows[CATALOGS_MAX];
	unsigned n;
};

/* The last DDL entry of each database that was acknowledged to a client of any loop. This node may
 * not have applied it yet. The least recently changed database is evicted first. */
struct schema_changes {
	struct schema_change {
		char database[SQL_NAMESPACE_MAX];
		uint64_t group, index;
	} rows[CATALOGS_MAX];
	unsigned n;
};

/* The answer shows that run.database has newer definitions. */
void catalogs_defined(struct mysql_session *s, const struct sql_answer *a);

/* The cached catalog, with the session's temporary tables; NULL: there is none. */
struct catalog *catalogs_known(struct mysql_session *s, const char *database);
/* The catalog that the session's statement is planned with; NULL: it has to be read. This is a
 * callback of plan_context. */
const struct catalog *catalogs_for_plan(void *session, const char *database);
/* Requests the catalog of run.d.database. The statement restarts after catalogs_take(). */
void catalogs_read(struct mysql_session *s);
int catalogs_take(struct mysql_session *s, const struct sql_answer *a, struct err *e);
/* A replica with a table filter lacks triggers, temporary tables and other tables' foreign keys. So
 * writes are planned with the leader's definitions there. Call catalogs_choose() before planning.
 */
bool catalogs_are_filtered(const struct mysql_session *s);
void catalogs_choose(struct mysql_session *s);
/* The newest entry that is known to have changed the definitions, or may have. */
uint64_t catalogs_newest(const struct mysql_session *s, const char *database);

#endif
