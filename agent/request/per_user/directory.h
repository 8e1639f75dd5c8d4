/* A namespace's directory: the names in its schema and the definitions of its per-user tables, with
 * which route.h resolves requests.
 *
 * A directory never changes. The node caches one for each namespace until it applies a schema
 * change there. Reading one is a query of this node's own copy, which needs no leader. A *current*
 * one also has every change that the cluster had committed when it was requested.
 *
 * Bounds: DIRECTORIES_MAX are cached; namespaces share the slots. Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_PER_USER_DIRECTORY_H
#define DROVER_AGENT_REQUEST_PER_USER_DIRECTORY_H

#include "agent/request/per_user/lookup.h"

#define DIRECTORIES_MAX 256

struct user_directory {
	atomic_uint references;
	uint64_t namespace;
	uint64_t index;		   /* it has the changes up to this entry */
	struct buf answer;	   /* holds the rest */
	struct sql_result names;   /* SHARD_ROUTE_SQL */
	struct sql_result objects; /* OWN_NAMES_SQL */
	/* Table, name and SQL of each definition and, after these, of their indexes. */
	struct sql_result definitions;
	size_t tables_n;
	struct slice tables[]; /* those with an @, sorted without regard to case */
};

struct directories *directories_new(void);

/* Is there a table `name@user`? With the user "", that is the definition. */
bool directory_has(const struct user_directory *d, const char *name, const char *user);
void directory_release(struct user_directory *d); /* accepts NULL */

/* Returns a reference, or NULL if it has to be read. */
struct user_directory *directory_cached(struct service *svc, const char *namespace);

/* Calls done() once, perhaps before it returns, with a reference or with NULL and an error. */
typedef void directory_done(void *ctx, struct user_directory *take_directory, const struct err *e);
void directory_read(struct service *svc, const char *namespace, bool current, uint64_t deadline_ms,
		    directory_done *done, void *ctx);

#endif
