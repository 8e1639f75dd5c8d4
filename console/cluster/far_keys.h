/* Replaces the key of a node on another host, over ssh, in the steps of keys_rotate():
 *
 * 1. far_keys_offer copies the new files to the host under other names. Nothing depends on them.
 * 2. The cluster is told the new key, and from then on refuses the old one.
 * 3. far_keys_install renames the files, and the agent loads them.
 *
 * Each step can be repeated with the same key.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_CLUSTER_FAR_KEYS_H
#define DROVER_CONSOLE_CLUSTER_FAR_KEYS_H

#include "common/config/conf.h"

/* `key_path`: the new secret key on this machine. With TLS, the CA key must be here too. */
int far_keys_offer(const struct cluster_conf *conf, const struct conf_node *node,
		   const char *key_path, struct err *e);
int far_keys_install(const struct conf_node *node, struct err *e);

/* Writes the node's public key to agent.ini on all hosts that ssh controls, and keeps other edits
 * there. It goes on after a failure, and returns the first. */
int far_keys_record(const struct cluster_conf *conf, const struct conf_node *node, struct err *e);

#endif
