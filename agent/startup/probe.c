#include "agent/startup/probe.h"

#include "common/tls/cert.h"
#include "common/rpc.h"

#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define ASK_MS 4000 /* less than the timeout in scripts/container/Dockerfile */

/* The address at which to connect to a local listener: a wildcard address becomes loopback. */
static void reachable(const char *listen, char ret_address[CONF_ADDRESS_MAX])
{
	const char *host = listen[0] == '[' ? "[::1]" : "127.0.0.1";

	if (conf_address_is_any(listen))
		snprintf(ret_address, CONF_ADDRESS_MAX, "%s%s", host, strrchr(listen, ':'));
	else
		snprintf(ret_address, CONF_ADDRESS_MAX, "%s", listen);
}

/* Implements trust of hub_options: nobody but the expected node. */
static bool trust_nobody(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	(void)ctx;
	(void)claimed;
	(void)purpose;
	return false;
}

int probe_open_hub(const struct agent_conf *conf, struct hub **ret_hub,
		   struct link_identity *ret_self, struct err *e)
{
	char authority[CERT_CHAIN_MAX], certificate[CERT_CHAIN_MAX];
	struct hub_options o = {.cluster_id = conf->cluster_id,
				.self = {.kind = LINK_NODE, .node_id = conf->id},
				.trust = trust_nobody};
	int rc = key_load(conf->secret, o.secret, o.self.key, e);

	snprintf(o.self.name, sizeof o.self.name, "%s", conf->name);
	if (rc == 0 && conf_tls_on(&conf->tls)) {
		o.authority = authority;
		o.certificate = certificate;
		rc = cert_load(conf->tls.ca, authority, e);
		if (rc == 0)
			rc = cert_load(conf->tls.cert, certificate, e);
	}
	if (rc == 0)
		rc = hub_new(ret_hub, &o, e);
	sodium_memzero(o.secret, sizeof o.secret);
	*ret_self = o.self;
	return rc;
}

static int ask(const struct agent_conf *conf, struct buf *ret_status, struct err *e)
{
	char address[CONF_ADDRESS_MAX];
	struct link_identity self;
	struct rpc_conn *conn;
	struct hub *hub;
	int rc = probe_open_hub(conf, &hub, &self, e);

	if (rc)
		return rc;
	reachable(conf->rpc, address);
	/* The agent must have the very same key: another one on this port is not this node. */
	self.role = LINK_ROLE_NODE;
	rc = rpc_conn_new(&conn, hub, address, &self, NULL, NULL, e);
	if (rc == 0) {
		rc = rpc_wait(conn, RPC_STATUS, slice_str(""), ASK_MS, ret_status, e);
		rpc_conn_free(conn);
	}
	hub_free(hub);
	return rc;
}

/* Prints the health that the agent reports, and its worst problem. Returns whether it is ready. */
static bool tell(const struct agent_conf *conf, const json_t *status)
{
	const json_t *health = json_object_get(status, "health");
	const char *word = json_string_value(json_object_get(health, "status"));
	const json_t *worst = json_array_get(json_object_get(status, "problems"), 0);
	const char *detail = json_string_value(json_object_get(worst, "detail"));
	bool ready = json_is_true(json_object_get(health, "ready"));

	if (!word) {
		printf("%s responds, but runs another version that does not report its health; "
		       "restart it\n",
		       conf->name);
		return false;
	}
	printf("%s %s: %s%s%s\n", conf->name, ready ? "serves" : "does not serve", word,
	       detail ? "; " : "", detail ? detail : "");
	return ready;
}

int probe_health(const struct agent_conf *conf)
{
	struct buf body;
	struct err e;
	bool ready = false;

	buf_init(&body, 4u << 20);
	int rc = ask(conf, &body, &e);
	json_t *status = rc == 0 ? json_loadb((const char *)body.data, body.len, 0, NULL) : NULL;
	if (status)
		ready = tell(conf, status);
	else
		printf("%s does not respond: %s\n", conf->name, rc ? e.text : "no JSON");
	json_decref(status);
	buf_done(&body);
	return ready ? 0 : 1;
}
