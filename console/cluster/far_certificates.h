/* Keeps the certificates of a node on another host up to date: ca.crt, node.crt and its renewals
 * (cert_renewal.h). Over ssh this needs no agent, so it also works after certificates have expired.
 *
 * A file on the host is never replaced by an older one. The authority's key stays on this machine;
 * without it, only what the directory nodeN beside cluster.ini holds can be installed. That
 * directory gets a copy of every certificate that is signed here.
 *
 * Threads: any; different nodes at the same time.
 */
#ifndef DROVER_CONSOLE_CLUSTER_FAR_CERTIFICATES_H
#define DROVER_CONSOLE_CLUSTER_FAR_CERTIFICATES_H

#include "common/config/conf.h"

enum far_purpose {
	/* The host has just got the key from nodeN. Signs only what is missing, has expired or
	 * lacks one of the node's addresses. */
	FAR_DEPLOY,
	FAR_UPGRADE, /* the same, for the key that the host has; does nothing if it has no TLS */
	FAR_RENEW,   /* always signs */
};

struct far_update {
	enum far_purpose purpose;
	uint64_t for_s; /* of FAR_RENEW's certificate; below CERT_S it gets no new renewals */
	bool dry_run;
};

/* *ret_changed: a file on the host was replaced, or would be. ERR_NOT_FOUND: the node has no
 * directory there. ERR_REFUSED: the host's certificate is for a key that cluster.ini does not know,
 * or the host would not accept what is signed here. */
int far_certificates_update(const struct cluster_conf *conf, const struct conf_node *node,
			    const struct far_update *u, bool *ret_changed, struct err *e);

/* Writes a new certificate and its renewals to nodeN only, for a host that cannot be reached.
 * ERR_NOT_FOUND: the node's key is not there. */
int far_certificates_stage(const struct cluster_conf *conf, const struct conf_node *node,
			   uint64_t for_s, struct err *e);

/* Signs a certificate and its renewals for the secret key at `key_path`, and puts them on the host
 * with the suffix .next (far_keys.h). */
int far_certificates_offer(const struct cluster_conf *conf, const struct conf_node *node,
			   const char *key_path, struct err *e);

/* Sends a new certificate and its renewals to the running agent, for a host without ssh. */
struct cli;
int far_certificates_send(struct cli *cli, const struct conf_node *node, uint64_t for_s,
			  struct err *e);

#endif
