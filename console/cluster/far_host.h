/* Prepares another host for a new node (`init --hosts`, `member add --ssh`): checks everything that
 * could prevent it before anything is changed, and removes what was put there if adding the node
 * fails.
 *
 * Threads: any. Errors: those of control/ssh_link.h; ERR_REFUSED: no node can be put there, and
 * why.
 */
#ifndef DROVER_CONSOLE_CLUSTER_FAR_HOST_H
#define DROVER_CONSOLE_CLUSTER_FAR_HOST_H

#include "common/config/conf.h"

#define FAR_CLAIMS_MAX 64 /* further ports are only marked in `listens` */

/* A port of an agent that starts at boot, whether or not it runs now. */
struct far_claim {
	unsigned port;
	char by[200];
};

struct far_host {
	/* The host's own address on the network that ssh used; IPv6 in brackets. */
	char address[CONF_ADDRESS_MAX];
	uint8_t listens[65536 / 8]; /* one bit a port: in use at any address, or claimed */
	struct far_claim claims[FAR_CLAIMS_MAX];
	unsigned claims_n;
};

/* Sets the directory that `init --hosts` gives a node: PARENT/CLUSTER-NODE. */
void far_host_name_dir(const char *cluster_id, struct slice parent, struct conf_node *node);
/* Returns the first node with such a directory; NULL: the cluster is not from `init --hosts`. */
const struct conf_node *far_host_model(const struct cluster_conf *conf);

/* Uses ssh and dir of `node`. Changes nothing on the host. ERR_REFUSED: the directory contains a
 * node or cannot be made, or this machine's droverd is for another processor architecture. With
 * may_sudo, sets node->sudo if only sudo can make the directory. */
int far_host_look(struct conf_node *node, bool may_sudo, struct far_host *ret_host, struct err *e);
/* Implements in_use of struct make_place; host is a struct far_host. */
bool far_host_in_use(const void *host, const char *address);
/* ERR_REFUSED: the port is claimed, and by what. */
int far_host_check_claims(const struct far_host *h, const struct conf_node *node,
			  const char *address, struct err *e);

/* Makes the directory with the file that tells the agent that it is new and has never voted. */
int far_host_begin(const struct cluster_conf *conf, const struct conf_node *node, struct err *e);
/* Stops the agent and removes everything that far_host_begin, deploy and the agent have put there.
 * If the directory contains anything else, the directory and the rest stay. */
int far_host_clear(const struct conf_node *node, struct err *e);

#endif
