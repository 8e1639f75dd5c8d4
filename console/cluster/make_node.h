/* Makes the files of one additional node. */
#ifndef DROVER_CONSOLE_CLUSTER_MAKE_NODE_H
#define DROVER_CONSOLE_CLUSTER_MAKE_NODE_H

#include "console/cluster/make_cluster.h"

/* Makes the cluster's authority, its key and its own certificate, unless it exists. ERR_NOT_FOUND:
 * it exists, but its key is elsewhere. */
int make_authority(const struct cluster_conf *c, struct err *e);
struct cert_request;
struct make_hosts {
	char ssh[CONF_TEXT_MAX + 2];
};
/* Fills the request for a node's certificate, except for the keys. It names the node's addresses
 * in cluster.ini, its ssh host, and where `a` (may be NULL) listens for HTTP and MySQL. The request
 * points into node, a and *ret_hosts. */
void make_node_request(const struct conf_node *node, const struct agent_conf *a,
		       struct make_hosts *ret_hosts, struct cert_request *ret_request);
/* Puts into the node's directory what it needs for TLS: the authority's certificate and its own. */
int make_node_certificate(const struct cluster_conf *c, const struct conf_node *node,
			  uint64_t for_s, struct err *e);
/* The path of the authority's key, as a node's agent.ini must name it. */
void make_ca_key_path(const struct cluster_conf *c, const struct conf_node *node, char *ret_path,
		      size_t size);
/* Chooses the addresses of a new node (peer and rpc, numbered like those of the existing nodes) and
 * its directory beside cluster.ini. Avoids the ids and addresses that are used in `conf`. */
void make_node_choose(const struct cluster_conf *conf, uint32_t id, const struct make_place *place,
		      struct conf_node *ret_node);
/* Makes the node's directory and key (node->key), or reads the key that an earlier attempt has
 * left. ERR_EXISTS: the directory already contains an agent.ini or data. */
int make_node_key(struct conf_node *node, struct err *e);
/* Makes agent.ini from what the cluster tells a new node (member_welcome), a certificate if the
 * cluster uses TLS, and the file that tells the agent that it is new and has never voted. insecure:
 * agent.ini gets this setting. */
int make_node(const struct cluster_conf *c, const struct conf_node *node, struct slice welcome,
	      const struct make_listeners *listeners, bool insecure, struct err *e);

#endif
