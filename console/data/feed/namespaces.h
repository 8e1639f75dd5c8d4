/* Lists the namespaces of a cluster, with RPC_NAMESPACES.
 *
 * Threads: as client_rpc.
 */
#ifndef DROVER_CONSOLE_DATA_FEED_NAMESPACES_H
#define DROVER_CONSOLE_DATA_FEED_NAMESPACES_H

#include "common/client.h"
#include "common/config/conf.h"
#include "common/proto/namespace_options.h"

#include <jansson.h>

/* Returns [{"id":1,"name":"main","group":1}] from the first node that answers, with user shards,
 * and with "options" where there are any. From release 0.5.0, "undo" says whether old values are
 * logged; null: they are not, but nobody has chosen that. The caller frees the list. A node that
 * lags gives an old one. */
int namespaces_ask(struct client *c, const struct cluster_conf *conf, json_t **ret_list,
		   struct err *e);
int namespaces_ask_node(struct client *c, uint32_t node, json_t **ret_list, struct err *e);
/* Ignores case. If there is no such namespace, returns NULL and fills *e (ERR_NOT_FOUND). */
const json_t *namespaces_find(const json_t *list, const char *name, struct err *e);

/* The options of an element of the list. NULL has none. */
struct namespace_options namespaces_options(const json_t *namespace);
/* Whether to report that its log has no old values for an undo. Never for a user shard, which has
 * its parent's options. */
bool namespaces_lacks_old_values(const json_t *namespace);

/* Returns NULL if the list does not contain the id. */
const char *namespaces_name(const json_t *list, uint64_t id);

#endif
