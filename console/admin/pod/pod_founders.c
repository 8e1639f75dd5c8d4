#include "console/admin/pod/pod_founders.h"

#include "common/clock.h"
#include "common/rpc.h"
#include "console/cluster/cluster.h"
#include "console/cluster/make_kubernetes.h"
#include "console/cli/cli.h"

#include <string.h>

#define ASK_MS 1000
#define PAUSE_MS 300
#define TELL_MS 10000

/* Answers the other founders: this node has no data. */
static void answer(void *ctx, struct rpc_call *call)
{
	const struct conf_node *self = ctx;
	char text[LINK_NAME_MAX + 64];

	if (rpc_call_method(call) != RPC_STATUS) {
		rpc_reply(call, ERR_BUSY,
			  slice_str("this node is waiting for the other initial members"));
		return;
	}
	snprintf(text, sizeof text, "{\"id\":%u,\"name\":\"%s\",\"groups\":[]}", self->id,
		 self->name);
	rpc_reply(call, 0, slice_str(text));
}

static bool has_data(const json_t *status)
{
	const json_t *groups = json_object_get(status, "groups");

	for (size_t i = 0; i < json_array_size(groups); i++) {
		const json_t *group = json_array_get(groups, i);
		if (json_field_int(group, "last_index") > 0 || json_field_int(group, "leader_id"))
			return true;
	}
	return false;
}

struct asking {
	const struct conf_node *nodes[CONF_NODES_MAX]; /* the other founders */
	bool empty[CONF_NODES_MAX];		       /* that founder has reported no data */
	size_t n;
	bool data; /* some founder has reported data */
};

static int ask_once(struct pod *p, struct asking *a, struct err *e)
{
	json_t *status[CONF_NODES_MAX];
	char why[CONF_NODES_MAX][160];
	int rc = cluster_ask_nodes(p->cli, a->nodes, a->n, ASK_MS, status, why, e);

	for (size_t i = 0; rc == 0 && i < a->n; i++) {
		a->empty[i] |= status[i] && !has_data(status[i]);
		a->data |= has_data(status[i]);
		json_decref(status[i]);
	}
	return rc;
}

static bool all_empty(const struct asking *a)
{
	for (size_t i = 0; i < a->n; i++) {
		if (!a->empty[i])
			return false;
	}
	return true;
}

static void tell(const struct asking *a)
{
	fprintf(stderr, "the volume is empty, and no node reports existing data; waiting for");
	for (size_t i = 0; i < a->n; i++) {
		if (!a->empty[i])
			fprintf(stderr, " %.*s", (int)strcspn(a->nodes[i]->peer, "."),
				a->nodes[i]->peer);
	}
	fputc('\n', stderr);
}

static int ask_all(struct pod *p, struct asking *a, struct err *e)
{
	uint64_t tell_ms = clock_mono_ms() + TELL_MS;
	int rc = 0;

	while (rc == 0 && !a->data && !all_empty(a)) {
		rc = ask_once(p, a, e);
		if (rc || a->data || all_empty(a))
			break;
		if (clock_mono_ms() >= tell_ms) {
			tell(a);
			tell_ms = clock_mono_ms() + TELL_MS;
		}
		if (cli_interrupted())
			return err_set(e, ERR_CLOSED, "interrupted");
		cli_sleep_ms(PAUSE_MS);
	}
	return rc;
}

int pod_founders_ask(struct pod *p, const struct conf_node *self, bool *ret_founding, struct err *e)
{
	const struct cluster_conf *conf = p->cli->conf;
	struct asking a = {0};
	struct rpc_server *server = NULL;
	struct hub *hub = NULL;
	char address[32];

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (&conf->nodes[i] != self)
			a.nodes[a.n++] = &conf->nodes[i];
	}
	snprintf(address, sizeof address, "0.0.0.0:%d", KUBERNETES_RPC_PORT);
	int rc = pod_hub(p, self->id, self->name, &hub, e);
	if (rc == 0)
		rc = rpc_server_new(&server, hub, address, answer, NULL, (void *)(uintptr_t)self,
				    e);
	if (rc == 0)
		rc = ask_all(p, &a, e);
	if (server)
		rpc_server_free(server);
	if (hub)
		hub_free(hub);
	if (rc == 0)
		*ret_founding = !a.data;
	return rc;
}
