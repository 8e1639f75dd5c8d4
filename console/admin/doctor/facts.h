/* Gathers what `drover doctor` judges, from the nodes, their hosts and the administrator's
 * directory. It changes nothing. A fact that cannot be obtained is recorded as missing.
 *
 * Threads: the command's. Hosts are asked in parallel.
 */
#ifndef DROVER_CONSOLE_ADMIN_DOCTOR_FACTS_H
#define DROVER_CONSOLE_ADMIN_DOCTOR_FACTS_H

#include "console/admin/doctor/key_copies.h"
#include "console/cluster/cluster.h"

/* By this age, a node has examined its disk and compared its clock. */
#define FACTS_SETTLED_S 3

enum host_boot {
	HOST_BOOT_UNKNOWN, /* the host was not asked over ssh, or that failed */
	HOST_BOOT_ENABLED,
	HOST_BOOT_CRON,
	HOST_BOOT_NO_CRON, /* there is a crontab line, but no visible cron process */
	HOST_BOOT_MISSING,
};

/* The host of a node, or of an installed proxy, whose id is 0. */
struct host_facts {
	const struct conf_node *conf;
	enum host_boot boot;
	bool unsynchronized; /* it says that its clock does not follow a time server */
	struct err error;
};

struct facts {
	uint64_t now_us;
	struct cluster_view *view;
	const json_t *leader; /* the status of the leader of group 0; NULL: there is none */
	json_t *users;	      /* all rows of system.users; NULL: see users_error */
	struct err users_error;
	json_t *namespaces; /* as from namespaces_ask(); NULL: the leader has not listed them */
	int64_t certificate_until_s; /* expiry of the user's certificate; 0: there is none */
	struct key_copies keys;
	struct err network; /* of container_network_check() */
	unsigned hosts_n;
	struct host_facts hosts[CONF_NODES_MAX + CONF_PROXIES_MAX];
};

/* Fails as cluster_ask() does. Waits up to FACTS_SETTLED_S for nodes that have just started. */
int facts_gather(struct cli *cli, struct facts **ret_facts, struct err *e);
void facts_free(struct facts *f);

#endif
