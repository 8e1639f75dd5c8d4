/* Finds a cluster's nodes and proxies on hosts over ssh, without a cluster.ini. Changes nothing.
 *
 * An agent is queried with its own key, as `droverd --health` does, so no user is needed. What a
 * host returns is parsed like any input, and never names a path on this machine.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_ADMIN_REGAIN_SURVEY_H
#define DROVER_CONSOLE_ADMIN_REGAIN_SURVEY_H

#include "common/config/conf.h"
#include "common/json.h"
#include "common/tls/cert.h"

#define SURVEY_MAX (CONF_NODES_MAX + CONF_PROXIES_MAX)
#define SURVEY_DIR "/node" /* stands for the directory on the host in parsed paths */

/* A directory on a host. */
struct found_dir {
	struct conf_node at; /* with the key that is there; id 0: a proxy */
	uint8_t secret[LINK_SECRET_BYTES];
	bool tls;
	char ca[CERT_CHAIN_MAX], cert[CERT_CHAIN_MAX];
	struct buf ini;
	struct conf_proxy proxy;
	struct agent_conf agent;
	bool deployed; /* the directory has its own droverd */
	bool outdated; /* the agent does not know `regain` */
	json_t *list;  /* its response to MEMBER_LIST; NULL: `why` there is none */
	struct err why;
};

struct host_survey {
	char cluster_id[CONF_ID_MAX]; /* may be set beforehand, to choose among several */
	size_t n;
	struct found_dir *all[SURVEY_MAX];
	unsigned failed_hosts;
};

/* Searches the directories and their subdirectories; both lists are comma-separated. A host that
 * fails or has nothing is reported on stderr and skipped. */
int survey_hosts(struct host_survey *s, const char *hosts, const char *dirs, struct err *e);
void survey_done(struct host_survey *s);
struct found_dir *survey_node(const struct host_survey *s, uint32_t id); /* NULL: not found */

/* Calls RPC_STATUS, or RPC_MEMBER for the list. The caller frees the result; NULL: see f->why. */
json_t *survey_ask(struct found_dir *f, unsigned method);
/* Asks until `holds` accepts the response. `what` completes "NODE has not". ERR_TIMEOUT. */
int survey_await(struct found_dir *f, unsigned method,
		 bool (*holds)(const json_t *response, const void *ctx), const void *ctx,
		 const char *what, struct err *e);

#endif
