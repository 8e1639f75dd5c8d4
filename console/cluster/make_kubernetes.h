/* Makes the files of a cluster whose nodes are Pods of Kubernetes: kubernetes.yaml, keys/, and a
 * cluster.ini with which the command line works from outside, through 'kubectl port-forward'.
 *
 * The text of kubernetes.yaml is console/cluster/kubernetes.yaml, with a few words filled in.
 * What happens inside the Pods is `drover pod`: pod_enter.h, pod_leave.h.
 *
 * Pod NAME-0 is node 1, and so on; those that are added later get the next free ids. All nodes
 * listen on the same ports.
 */
#ifndef DROVER_CONSOLE_CLUSTER_MAKE_KUBERNETES_H
#define DROVER_CONSOLE_CLUSTER_MAKE_KUBERNETES_H

#include "console/cluster/make_cluster.h"

#define KUBERNETES_PEER_PORT 9090
#define KUBERNETES_RPC_PORT 7000 /* from outside node N is forwarded to this plus N */
#define KUBERNETES_HTTP_PORT 8000
#define KUBERNETES_MYSQL_PORT 3306
#define KUBERNETES_KEYS "/etc/drover" /* where a Pod finds what belongs to the whole cluster */

struct kubernetes_options {
	struct make_options cluster; /* dir, nodes, shards, image and those for MySQL */
	const char *namespace;	     /* NULL: "default", which is there already */
	const char *storage;	     /* of each node, "10Gi" */
};

/* ERR_INVALID: a value that Kubernetes would refuse. ERR_EXISTS: some of the files exist, and
 * nothing is written. After any other failure, the files written so far are removed. */
int make_kubernetes(const struct kubernetes_options *o, struct cluster_conf *ret_conf,
		    struct err *e);

/* ERR_INVALID: Kubernetes would reject this value of --namespace. NULL is fine. */
int kubernetes_check_namespace(const char *namespace, struct err *e);

/* Makes a name for objects of Kubernetes from a directory's name, which may be anything. */
#define KUBERNETES_NAME_MAX \
	41 /* Pods, Services and labels add a suffix, and are limited to 63 characters */
void kubernetes_name(const char *dir, char ret_name[KUBERNETES_NAME_MAX]);

#endif
