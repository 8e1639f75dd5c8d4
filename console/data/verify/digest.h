/* Compares the nodes' data: a barrier is written to each group's log, and every node reports the
 * digests of its namespaces at exactly that entry.
 *
 * Threads: as client_rpc; blocks for up to timeout_ms.
 */
#ifndef DROVER_CONSOLE_DATA_VERIFY_DIGEST_H
#define DROVER_CONSOLE_DATA_VERIFY_DIGEST_H

#include "common/client.h"
#include "common/config/conf.h"

#include <jansson.h>

#define DIGEST_HEX 33

struct digest_node {
	const struct conf_node *node;
	json_t *namespaces; /* {"main":"hex", …}; NULL: the node did not report */
	json_t *tables; /* {"main":{"t1":"hex", …}}; lacks namespaces with very many; or NULL */
	json_t *generated; /* the same for STORED generated columns, which `namespaces` omits */
	bool part;	   /* a replica with filters: some namespaces or tables are missing */
	bool differs;	   /* complete nodes differ, or this partial one differs from them */
	int code;	   /* why it did not report */
	char why[200];
	char hex[DIGEST_HEX]; /* digest of all namespaces; "": incomplete data */
};

struct digest_group {
	uint32_t group;
	uint64_t index;
	uint32_t n;
	struct digest_node nodes[CONF_NODES_MAX];
	bool differs;
	json_t *different; /* array: names of the namespaces whose digests differ */
};

/* Asks for one group. ERR_NO_QUORUM: the group has no leader that could commit a barrier. Other
 * errors are those of the request. A node that cannot be asked is not an error: its row says why.
 * After success the caller frees ret_group with digest_group_done. `interrupted` may be NULL. */
int digest_ask(struct client *c, const struct conf_node *const *nodes, uint32_t n, uint32_t group,
	       uint32_t timeout_ms, bool (*interrupted)(void), struct digest_group *ret_group,
	       struct err *e);
void digest_group_done(struct digest_group *g);

/* Fills hex, differs and different from the nodes' answers. digest_ask calls it. */
void digest_compare(struct digest_group *g);

/* Returns an array with the names of the tables in a namespace whose rows differ between nodes that
 * reported; the caller frees it. It is also empty if the difference is in the schema or in the
 * record of clients' last writes, or if a node did not report its tables. NULL: no memory. */
json_t *digest_tables_differing(const struct digest_group *g, const char *namespace);
/* The same for the tables whose STORED generated columns differ. */
json_t *digest_generated_differing(const struct digest_group *g, const char *namespace);

#endif
