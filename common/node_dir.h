/* Creates the directory of a node that is being added, for `droverd --join` and `drover member
 * add`. It contains node.key, the flag file data/joining (the node has never voted or acknowledged
 * anything: agent/consensus/rejoin.h), and agent.ini. agent.ini is written last and atomically;
 * with it the node exists.
 *
 * Each step may be repeated after a failure: an existing key is kept.
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_NODE_DIR_H
#define DROVER_COMMON_NODE_DIR_H

#include "common/config/conf.h"

/* Creates the directory if it does not exist. */
int node_dir_make(const char *dir, struct err *e);
/* ERR_EXISTS: the directory has an agent.ini, or data. */
int node_dir_check(const char *dir, struct err *e);
/* The node's public key. */
int node_dir_key(const char *dir, uint8_t ret_key[LINK_KEY_BYTES], struct err *e);
/* Derives a node's HTTP or MySQL address from that of a model node, whose client address is
 * model_rpc. The port is as far from rpc's as in the model. The host is that of rpc, unless the
 * model listens on loopback or on every address. "off": the model has none, or there is no such
 * port. */
void node_dir_listener(const char *model, const char *model_rpc, const char *rpc,
		       char ret_address[CONF_ADDRESS_MAX]);
/* ret_path: the path of the agent.ini; CONF_PATH_MAX + 32 bytes are enough. */
int node_dir_finish(const char *dir, const struct agent_conf *c, char *ret_path, size_t size,
		    struct err *e);

#endif
