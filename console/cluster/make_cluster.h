/* Makes a local cluster's files: cluster.ini, nodeN/agent.ini, keys. For `init`, `up` and `check`.
 */
#ifndef DROVER_CONSOLE_CLUSTER_MAKE_CLUSTER_H
#define DROVER_CONSOLE_CLUSTER_MAKE_CLUSTER_H

#include "common/config/conf.h"

struct make_listeners {
	char http[CONF_ADDRESS_MAX], mysql[CONF_ADDRESS_MAX];
};

struct make_options {
	const char *dir;   /* created if missing, with its parent directories */
	int64_t nodes;	   /* 1..9 */
	int64_t replicas;  /* 0..55; their ids come after the voters' */
	int64_t shards;	   /* 1..32 */
	bool tls;	   /* also makes an authority and certificates */
	int64_t base_port; /* 0: peers 9091.., RPC 7001..; else node i has base + 4 * (i - 1) + 0..3
			    */
	const char *image; /* not NULL: the nodes are containers of this image */
	const char *subnet; /* of the containers, a.b.c.0/24; NULL: a free one */
	bool mysql_defaults;
	const char *mysql_compat; /* NULL or "8.4" */
	/* Not NULL: moves the nodes to `hosts`, into `hosts_dir` there, and returns the listeners
	 * of each. */
	int (*place)(const struct make_options *o, struct cluster_conf *c,
		     struct make_listeners *ret_listeners, struct err *e);
	const char *hosts, *hosts_dir;
};

/* ERR_INVALID: a number is out of range. ERR_EXISTS: some of the files exist, and nothing is
 * written. After any other failure, the files written so far are removed. */
int make_cluster(const struct make_options *o, struct cluster_conf *ret_conf, struct err *e);
/* Two steps of make_cluster(): the first checks the numbers in the options; the second creates the
 * directory and returns its real path, of at most CONF_PATH_MAX bytes. */
int make_cluster_check(const struct make_options *o, struct err *e);
int make_cluster_dir(const char *dir, char *ret_dir, struct err *e);
/* Makes a secret key file, which must not exist. */
int make_cluster_key(const char *path, uint8_t *ret_public, struct err *e);
/* Writes cluster.ini, which must not exist. */
int make_cluster_write(const struct cluster_conf *c, struct err *e);
/* Whether something else listens on an address of one of its nodes now, and on which. */
bool make_cluster_taken(const struct make_options *o, char ret_address[CONF_ADDRESS_MAX]);

/* Makes the data directory of a new cluster's founding member, with the file `founding` in it. An
 * agent with an empty data directory votes at once only if it finds that file: without it, the
 * agent may be a member that has lost its data and the votes it gave. Only for clusters in which no
 * member has data. */
int make_founding(const char *data, struct err *e);

/* The host on which a new node will listen. */
struct make_place {
	const char *host; /* "127.0.0.1" */
	/* Whether something listens on the address (host:port) there now. */
	bool (*in_use)(const void *ctx, const char *address);
	const void *ctx;
};

/* Chooses the addresses for HTTP and MySQL clients, numbered like the node's other ports. */
void make_cluster_listeners(const struct conf_node *node, char ret_http[CONF_ADDRESS_MAX],
			    char ret_mysql[CONF_ADDRESS_MAX]);
/* ERR_INVALID unless `version` is NULL or one that --mysql-compat supports. */
int make_check_compat(const char *version, struct err *e);

#endif
