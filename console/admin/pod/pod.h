/* The identity of the Pod that `drover pod` runs in, and its node's identity on the network. The
 * Pod belongs to the StatefulSet that make_kubernetes.h writes.
 */
#ifndef DROVER_CONSOLE_ADMIN_POD_POD_H
#define DROVER_CONSOLE_ADMIN_POD_POD_H

#include "console/cluster/members.h"

#define POD_NAME_MAX 64
#define POD_LEFT_FILE "left" /* in the node's directory: it has left the cluster */
/* What Kubernetes gives to the Pod's service account: token, ca.crt, namespace. */
#define POD_ACCOUNT "/var/run/secrets/kubernetes.io/serviceaccount"

struct pod {
	struct cli *cli;
	char host[POD_NAME_MAX]; /* "shop-3" */
	char set[POD_NAME_MAX];	 /* "shop", the StatefulSet */
	unsigned ordinal;
	char namespace[POD_NAME_MAX]; /* "": not known */
	char dir[CONF_PATH_MAX];      /* the node's directory, on the Pod's volume */
	char peer[CONF_ADDRESS_MAX], rpc[CONF_ADDRESS_MAX]; /* where the others reach it */
	/* Who may connect besides the nodes of cli->conf: the admin; all zeroes: nobody. */
	uint8_t admin_key[LINK_KEY_BYTES];
};

/* ERR_INVALID: this program is not running in a Pod of that StatefulSet. */
int pod_init(struct pod *p, struct cli *cli, const char *dir, struct err *e);
/* Sets up the network as the node itself, with key and certificates from its directory. p must
 * outlive the hub. */
int pod_hub(struct pod *p, uint32_t id, const char *name, struct hub **ret_hub, struct err *e);
/* Like members_change, but tries again for as long as the cluster refuses, since another change may
 * be under way. timeout_ms 0: without a limit. */
int pod_change(struct pod *p, const struct member_request *r, uint64_t timeout_ms,
	       json_t **ret_answer, struct err *e);

#endif
