/* The proxy's view of the cluster: its members, their health, and the leaders.
 *
 * Every voter and learner is asked every WATCH_POLL_MS over its own RPC link, and every
 * WATCH_URGENT_MS while a group has no leader. The members are saved in a file, so that the proxy
 * still finds the cluster when none of the nodes in cluster.ini is left.
 *
 * The view is only advice. A wrong one costs time or an open transaction, but never a write.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_PROXY_WATCH_H
#define DROVER_CONSOLE_PROXY_WATCH_H

#include "common/proto/health.h"

#define WATCH_POLL_MS 100
#define WATCH_URGENT_MS 20
#define WATCH_SILENT_MS 1000

/* From the best to the worst. */
enum watch_state {
	WATCH_READY,
	WATCH_BEHIND,	  /* it lags far behind a leader, or a problem stops it */
	WATCH_LEADERLESS, /* it knows no leader for some group: cut off, or in an election */
	WATCH_STOPPING,	  /* it is about to stop, or to be removed */
	WATCH_HUNG,	  /* its disk does not respond, while those of the others do */
	WATCH_SILENT,	  /* no response for WATCH_SILENT_MS in which the proxy itself has run */
	WATCH_DOWN,	  /* no link, or it does not serve MySQL clients */
};

struct watch_node {
	uint32_t id;
	char name[LINK_NAME_MAX];
	char mysql[CONF_ADDRESS_MAX]; /* numeric, as this machine reaches it; "": unknown */
	enum watch_state state;
	uint64_t since_ms; /* monotonic time at which it entered that state */
	uint32_t leads;	   /* bit g - 1: it leads data group g, and no node reports a later term */
	bool legacy;	   /* it runs release 0.3.0 or older, which knows nothing of proxies */
	bool tls;	   /* the cluster has TLS, or the node would refuse a plain connection */
	uint8_t print[HEALTH_PRINT_BYTES]; /* SHA-256 of its MySQL certificate; not if legacy */
};

struct watch_view {
	uint32_t request_ms, mysql_connections; /* the nodes' settings, or their defaults */
	uint64_t request_bytes;
	uint32_t nodes_n;
	struct watch_node nodes[CONF_NODES_MAX];
};

struct offer;
struct proxy_counters;
struct proxy_watch;

/* All of it must outlive the watch. */
struct proxy_watch_options {
	const struct cluster_conf *conf;
	const struct conf_proxy *settings;
	const char *members_path;
	/* Reported to the nodes, for `drover status`. */
	const char *listen;
	const struct proxy_counters *counters;
};

/* Returns once each node has responded or failed, or after WATCH_SILENT_MS. A cluster that is down
 * is no error; one that refuses the key is (ERR_AUTH). The watch lasts until the process ends. */
int watch_start(struct proxy_watch **ret_watch, const struct proxy_watch_options *o, struct err *e);
/* A non-blocking eventfd that is written whenever the view changes. */
int watch_fd(const struct proxy_watch *w);
void watch_read(struct proxy_watch *w, struct watch_view *ret_view);
/* The proxy's current secret key, of LINK_SECRET_BYTES. */
void watch_secret(struct proxy_watch *w, uint8_t *ret_secret);
/* The TLS for clients, whose files are watched too. */
struct offer *watch_offer(const struct proxy_watch *w);
/* When the first of the proxy's certificates expires; 0: it has none. */
uint64_t watch_certificate_until_s(const struct proxy_watch *w);
/* Call it before the process ends, or `drover status` will show the proxy as silent. It waits a
 * moment for the nodes. */
void watch_leave(struct proxy_watch *w);
const char *watch_state_name(enum watch_state state);

#endif
