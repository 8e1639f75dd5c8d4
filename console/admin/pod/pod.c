#include "console/admin/pod/pod.h"

#include "common/tls/cert.h"
#include "common/clock.h"
#include "console/cluster/make_kubernetes.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOOK_MS 500
#define TELL_MS 10000

static void read_namespace(char ret_namespace[POD_NAME_MAX])
{
	FILE *f = fopen(POD_ACCOUNT "/namespace", "re");

	if (!f || fscanf(f, "%63s", ret_namespace) != 1)
		ret_namespace[0] = 0;
	if (f)
		fclose(f);
}

int pod_init(struct pod *p, struct cli *cli, const char *dir, struct err *e)
{
	char *end;

	*p = (struct pod){.cli = cli};
	if (gethostname(p->host, sizeof p->host - 1) < 0)
		return err_sys(e, ERR_IO, errno, "cannot get the Pod's host name");
	const char *dash = strrchr(p->host, '-');
	unsigned long ordinal = dash && dash[1] ? strtoul(dash + 1, &end, 10) : 0;
	if (!dash || dash == p->host || !dash[1] || *end || ordinal > UINT16_MAX)
		return err_set(e, ERR_INVALID,
			       "'%s' is not the host name of a StatefulSet Pod, such as drover-0; "
			       "this command runs in the Pods of kubernetes.yaml",
			       p->host);
	p->ordinal = (unsigned)ordinal;
	snprintf(p->set, sizeof p->set, "%.*s", (int)(dash - p->host), p->host);
	snprintf(p->dir, sizeof p->dir, "%s", dir);
	snprintf(p->peer, sizeof p->peer, "%.50s.%.40s-nodes:%d", p->host, p->set,
		 KUBERNETES_PEER_PORT);
	snprintf(p->rpc, sizeof p->rpc, "%.50s.%.40s-nodes:%d", p->host, p->set,
		 KUBERNETES_RPC_PORT);
	read_namespace(p->namespace);
	return 0;
}

static bool trust(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	static const uint8_t nobody[LINK_KEY_BYTES];
	const struct pod *p = ctx;
	const struct cluster_conf *conf = p->cli->conf;

	if (purpose != LINK_RPC)
		return false;
	if (claimed->kind == LINK_USER) {
		claimed->role = LINK_ROLE_ADMIN;
		return memcmp(p->admin_key, nobody, sizeof nobody) != 0 &&
		       memcmp(p->admin_key, claimed->key, sizeof claimed->key) == 0;
	}
	claimed->role = LINK_ROLE_NODE;
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (conf->nodes[i].id == claimed->node_id)
			return memcmp(conf->nodes[i].key, claimed->key, sizeof claimed->key) == 0;
	}
	return false;
}

int pod_hub(struct pod *p, uint32_t id, const char *name, struct hub **ret_hub, struct err *e)
{
	char ca[CERT_CHAIN_MAX], cert[CERT_CHAIN_MAX], path[CONF_PATH_MAX + 16];
	struct hub_options o = {.cluster_id = p->cli->conf->id,
				.self = {.kind = LINK_NODE, .node_id = id},
				.authority = ca,
				.certificate = cert,
				.trust = trust,
				.trust_ctx = p};

	snprintf(o.self.name, sizeof o.self.name, "%s", name);
	snprintf(path, sizeof path, "%s/node.key", p->dir);
	int rc = key_load(path, o.secret, o.self.key, e);
	snprintf(path, sizeof path, "%s/ca.crt", p->dir);
	if (rc == 0)
		rc = cert_load(path, ca, e);
	snprintf(path, sizeof path, "%s/node.crt", p->dir);
	if (rc == 0)
		rc = cert_load(path, cert, e);
	if (rc == 0)
		rc = hub_new(ret_hub, &o, e);
	explicit_bzero(o.secret, sizeof o.secret);
	return rc;
}

/* What the cluster refuses now may be possible later, when another change is done. */
static bool is_passing(int rc)
{
	return rc == ERR_REFUSED || rc == ERR_BUSY || rc == ERR_NO_QUORUM || rc == ERR_NOT_LEADER ||
	       rc == ERR_UNREACHABLE || rc == ERR_TIMEOUT || rc == ERR_CLOSED ||
	       rc == ERR_UNKNOWN_OUTCOME;
}

int pod_change(struct pod *p, const struct member_request *r, uint64_t timeout_ms,
	       json_t **ret_answer, struct err *e)
{
	uint64_t begun_ms = clock_mono_ms(), tell_ms = begun_ms + TELL_MS;

	for (;;) {
		int rc = members_change(p->cli, r, ret_answer, e);
		uint64_t now_ms = clock_mono_ms();
		if (!is_passing(rc) || cli_interrupted() ||
		    (timeout_ms && now_ms >= begun_ms + timeout_ms))
			return rc;
		if (now_ms >= tell_ms) {
			fprintf(stderr, "%s; trying again\n", e->text);
			tell_ms = now_ms + TELL_MS;
		}
		cli_sleep_ms(LOOK_MS);
	}
}
