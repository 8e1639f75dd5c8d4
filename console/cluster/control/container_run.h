/* Makes a node's container, and before it the cluster's network: what `docker run` is given. */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_CONTAINER_RUN_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_CONTAINER_RUN_H

#include "common/config/conf.h"

#include <arpa/inet.h>
#include <sys/stat.h>

/* The node's address in the network; "" if `peer` names a host instead. */
const char *container_ip(const struct conf_node *node, char ret_ip[INET_ADDRSTRLEN]);

/* Returns the owner of the node's directory, as whom the agent runs. If called by root, also chowns
 * its contents to that user, since commands such as `key rotate` may have written there. */
int container_give_dir(const struct conf_node *node, struct stat *ret_dir, struct err *e);

/* Whether the image that cluster.ini names still has this id. The setting may have been changed, or
 * the image rebuilt. Also true if the image is not on this machine. */
bool container_has_image(const struct conf_node *node, const char *id);

/* Tries whether the image holds an agent that can read the node's configuration. */
int container_try(const struct conf_node *node, const char *image, struct err *e);

/* `directory` is from container_give_dir. */
int container_run(const struct conf_node *node, const struct stat *directory, struct err *e);

/* The same two functions for a proxy, whose files are in host.dir. `node`: any of the nodes. */
int container_try_proxy(const struct conf_proxy *p, struct err *e);
int container_run_proxy(const struct conf_proxy *p, const struct conf_node *node, struct err *e);

/* After a failed start: if the image or a published port is the reason, `e` says so instead of the
 * engine's message. */
void container_explain_start(const struct conf_node *node, struct err *e);

#endif
