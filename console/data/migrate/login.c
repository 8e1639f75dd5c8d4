#include "console/data/migrate/login.h"

#include "common/client_json.h"
#include "common/clock.h"
#include "common/host.h"

#include <unistd.h>

#define ASK_MS 2000
#define CONNECT_SECONDS 5
#define STARTING_MS 5000 /* for a cluster that has just started */
#define PAUSE_US 100000
#define ANY_NODE 0

struct login_attempt {
	struct cli *cli;
	struct slice database;
	uint32_t timeout_ms;
	struct mysql_link *link;
};

static const struct conf_node *node_of(const struct cluster_conf *conf, const json_t *login)
{
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		if (conf->nodes[i].id == json_field_int(login, "id"))
			return &conf->nodes[i];
	return NULL;
}

/* A container publishes its ports under their own numbers, on the host of its `rpc` address. */
static int find_address(const struct cluster_conf *conf, const json_t *login,
			struct mysql_address *a, struct err *e)
{
	const struct conf_node *node = node_of(conf, login);
	const char *rpc = node ? node->rpc : json_field_text(login, "rpc");
	const char *mysql = json_field_text(login, "mysql");
	bool contained = node && node->control == CONF_CONTROL_CONTAINER;
	const char *host = contained || conf_address_is_any(mysql) ? rpc : mysql;
	const char *port = strrchr(host, ':');
	char address[CONF_ADDRESS_MAX + 8];

	if (!conf_address_is_on(mysql) || !port ||
	    (host_is_loopback(host) && !host_is_loopback(rpc)))
		return err_set(e, ERR_UNSUPPORTED,
			       "the node at %s has no MySQL port for this machine; set mysql in "
			       "its agent.ini",
			       rpc);
	snprintf(address, sizeof address, "%.*s:%u", (int)(port - host), host,
		 conf_address_port(mysql));
	int rc = mysql_address_parse(a, &(struct connect_options){.address = address}, e);
	if (rc)
		return rc;
	bool plain = !conf_tls_on(&conf->tls) && host_is_loopback(mysql) && !contained;
	a->tls = plain ? MYSQL_TLS_DISABLED : MYSQL_TLS_REQUIRED;
	a->has_mode = true;
	a->connect_seconds = CONNECT_SECONDS;
	return 0;
}

static int enter(const struct login_attempt *t, const json_t *login, struct err *e)
{
	struct mysql_address a;
	int rc = find_address(t->cli->conf, login, &a, e);

	if (rc)
		return rc;
	snprintf(a.url.user, sizeof a.url.user, "%s", json_field_text(login, "user"));
	snprintf(a.url.password, sizeof a.url.password, "%s", json_field_text(login, "password"));
	snprintf(a.fingerprint, sizeof a.fingerprint, "%s",
		 json_field_text(login, "certificate_sha1"));
	if (!a.fingerprint[0])
		return err_set(e, ERR_BUSY, "the node is starting");
	rc = mysql_link_connect(t->link, &a, t->timeout_ms, e);
	/* The node has restarted and forgotten the one-time password. */
	if (rc == ERR_AUTH)
		return e->code = ERR_UNREACHABLE;
	if (rc)
		return rc;
	rc = mysql_run(t->link, slice_str("SET drover_replication_role = 'replica'"), e);
	if (rc == 0)
		return 0;
	mysql_link_close(t->link);
	/* Worth retrying: RPC_LOGIN has already ruled out the permanent causes of failure. */
	return e->code = ERR_UNREACHABLE;
}

static int try_node(const struct login_attempt *t, uint32_t node, bool prefers_leader,
		    struct err *e)
{
	json_t *login;
	int rc = client_call_json(t->cli->client, node, RPC_LOGIN, t->database, ASK_MS, &login, e);

	if (rc == ERR_UNSUPPORTED)
		return err_wrap(e, "upgrade all nodes to feature level 4 first");
	if (rc)
		return rc;
	uint32_t leader = (uint32_t)json_field_int(login, "leader_id");
	if (!leader)
		rc = err_set(e, ERR_NO_QUORUM, "the cluster has no leader; see 'drover status'");
	else if (!prefers_leader || leader == json_field_int(login, "id") ||
		 try_node(t, leader, false, e))
		rc = enter(t, login, e);
	json_decref(login);
	return rc;
}

/* Tries each node. The error of a node that has responded is preferred to another's timeout. */
static int try_all(const struct login_attempt *t, struct err *e)
{
	const struct cluster_conf *conf = t->cli->conf;
	struct err failed = {0};

	if (try_node(t, ANY_NODE, true, e) == 0)
		return 0;
	for (uint32_t i = conf->nodes_n; i-- > 0;) {
		if (conf->nodes[i].removed || conf->nodes[i].role == CONF_REPLICA)
			continue;
		int rc = try_node(t, conf->nodes[i].id, true, &failed);
		if (rc == 0)
			return 0;
		if (rc != ERR_UNREACHABLE && rc != ERR_TIMEOUT && e->code != ERR_NO_QUORUM)
			*e = failed;
	}
	return e->code;
}

int login_to_cluster(struct cli *cli, const char *database, uint32_t timeout_ms,
		     struct mysql_link *ret_link, struct err *e)
{
	const struct login_attempt t = {cli, slice_str(database ? database : ""), timeout_ms,
					ret_link};
	uint64_t until_ms = clock_mono_ms() + STARTING_MS;
	int rc;

	while ((rc = try_all(&t, e)) == ERR_BUSY && clock_mono_ms() < until_ms)
		usleep(PAUSE_US);
	return rc;
}
