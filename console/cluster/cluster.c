#include "console/cluster/cluster.h"

#include "common/clock.h"
#include "common/latch.h"
#include "console/cluster/members.h"
#include "console/cli/cli.h"
#include "console/cluster/problems.h"
#include "console/cluster/voters.h"
#include "console/cluster/quorum.h"
#include "console/cluster/reach.h"

#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define QUORUM_ASK_MS 1000
#define QUORUM_LOOK_MS 200

const char *node_state_name(enum node_state state)
{
	static const char *const names[] = {"up", "down", "paused", "unreachable"};

	return names[state];
}

const char *health_name(enum health health)
{
	static const char *const names[] = {"healthy", "degraded", "no_quorum"};

	return names[health];
}

int health_exit_code(enum health health)
{
	static const int codes[] = {EXIT_DONE, EXIT_DEGRADED, EXIT_NO_QUORUM};

	return codes[health];
}

void cluster_read(struct cluster_view *view)
{
	for (uint32_t i = 0; i < view->n; i++) {
		struct cluster_node *node = &view->nodes[i];
		if (!node->status)
			continue;
		if (!node->said)
			node->said = malloc(sizeof *node->said);
		if (node->said) {
			*node->said = (struct node_status){0};
			node_status_take(node->said, node->status);
		}
	}
}

uint64_t cluster_committed(const struct cluster_view *view, unsigned group)
{
	uint64_t newest = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct group_status *g = node_group(&view->nodes[i], group);
		if (g && g->committed > newest)
			newest = g->committed;
	}
	return newest;
}

const struct group_status *node_group(const struct cluster_node *node, unsigned group)
{
	return node->said ? group_status_find(node->said->groups, node->said->groups_n, group)
			  : NULL;
}

const json_t *cluster_group(const struct cluster_node *node, unsigned group)
{
	return json_find(json_object_get(node->status, "groups"), "group", group);
}

const char *cluster_node_name(const struct cluster_view *view, int64_t id)
{
	for (uint32_t i = 0; i < view->n; i++) {
		if (view->nodes[i].conf->id == id)
			return view->nodes[i].conf->name;
	}
	return "-";
}

unsigned cluster_majority(const struct cluster_conf *conf)
{
	return voters_count(conf) / 2 + 1;
}

struct cluster_request {
	struct latch *all;
	struct cluster_call *call;
};

static void on_answer(void *ctx, int status, struct slice body)
{
	struct cluster_request *ask = ctx;
	struct cluster_call *call = ask->call;
	json_t *answer = NULL;

	if (status == 0)
		answer = json_loadb((const char *)body.p, body.n, 0, NULL);
	call->answer = answer;
	call->code = status ? status : answer ? 0 : ERR_PROTOCOL;
	if (status == 0 && !answer)
		snprintf(call->why, sizeof call->why, "its response is not JSON");
	else if (status && body.n)
		snprintf(call->why, sizeof call->why, "%.*s",
			 (int)(body.n < sizeof call->why ? body.n : sizeof call->why - 1),
			 (const char *)body.p);
	else if (status)
		snprintf(call->why, sizeof call->why, "%s", err_meaning(status));
	latch_done(ask->all);
}

int cluster_call_all(struct cli *cli, unsigned method, struct cluster_call *calls, size_t n,
		     uint32_t timeout_ms, struct err *e)
{
	struct latch all = LATCH(n);
	struct cluster_request asks[CONF_NODES_MAX];
	int rc;

	if (n == 0)
		return 0;
	rc = cli_connect(cli);
	if (rc) {
		*e = cli->err;
		return rc;
	}
	for (size_t i = 0; i < n; i++) {
		struct err why = {0};
		struct rpc_conn *conn = client_conn(cli->client, calls[i].node->id);
		asks[i] = (struct cluster_request){&all, &calls[i]};
		calls[i].answer = NULL;
		calls[i].why[0] = 0;
		rc = conn ? rpc_start(conn, method, &calls[i].body, calls[i].body.n ? 1 : 0,
				      timeout_ms, on_answer, &asks[i], &why)
			  : err_set(&why, ERR_UNREACHABLE, "not connected");
		if (conn)
			rpc_conn_nudge(conn);
		if (rc)
			on_answer(&asks[i], rc, slice_str(why.text));
	}
	/* Every request ends by its timeout, so this wait ends too. */
	latch_wait(&all);
	return 0;
}

/* A container's agent tells its addresses in the containers' own network. From here it is reached
 * at the host that cluster.ini names for it, at the same ports. */
static void publish(const struct conf_node *node, json_t *status)
{
	static const char *const keys[] = {"http", "mysql"};
	json_t *addresses = json_object_get(status, "addresses");
	int host_n = (int)(strrchr(node->rpc, ':') - node->rpc);

	if (node->control != CONF_CONTROL_CONTAINER || !json_is_object(addresses))
		return;
	json_object_set_new(addresses, "rpc", json_string(node->rpc));
	for (size_t i = 0; i < 2; i++) {
		const char *port = strrchr(json_field_text(addresses, keys[i]), ':');
		if (port)
			json_object_set_new(addresses, keys[i],
					    json_sprintf("%.*s%s", host_n, node->rpc, port));
	}
}

int cluster_ask_nodes(struct cli *cli, const struct conf_node *const *nodes, size_t n,
		      uint32_t timeout_ms, json_t **ret_status, char (*ret_why)[160], struct err *e)
{
	struct cluster_call calls[CONF_NODES_MAX];
	int rc;

	memset(ret_status, 0, n * sizeof *ret_status);
	for (size_t i = 0; i < n; i++)
		calls[i] = (struct cluster_call){.node = nodes[i]};
	rc = cluster_call_all(cli, RPC_STATUS, calls, n, timeout_ms, e);
	for (size_t i = 0; i < n && rc == 0; i++) {
		memcpy(ret_why[i], calls[i].why, sizeof calls[i].why);
		if (json_is_object(calls[i].answer)) {
			ret_status[i] = calls[i].answer;
			publish(nodes[i], ret_status[i]);
			continue;
		}
		if (calls[i].answer)
			snprintf(ret_why[i], sizeof calls[i].why, "its response is not a status");
		json_decref(calls[i].answer);
	}
	return rc;
}

static void see(struct cluster_node *node, const struct control_look *look)
{
	node->pid = look->pid;
	node->lacks = look->lacks;
	node->state = look->state == CONTROL_DOWN     ? NODE_DOWN
		      : look->state == CONTROL_PAUSED ? NODE_PAUSED
						      : NODE_UNREACHABLE;
}

static void look_at_all(const struct cluster_conf *conf, struct cluster_view *view)
{
	view->conf = conf;
	view->n = conf->nodes_n;
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		struct control_look look = {.state = CONTROL_UNKNOWN};
		/* If examining the process is slow, it is done later, and only for nodes that do
		 * not answer: see look_at_silent. */
		if (!control_of(&conf->nodes[i])->is_slow)
			control_of(&conf->nodes[i])->look(&conf->nodes[i], &look);
		view->nodes[i] = (struct cluster_node){.conf = &conf->nodes[i]};
		see(&view->nodes[i], &look);
	}
}

static void look_at_silent(struct cluster_view *view)
{
	const struct conf_node *nodes[CONF_NODES_MAX];
	struct cluster_node *silent[CONF_NODES_MAX];
	struct control_look looks[CONF_NODES_MAX];
	size_t n = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		struct cluster_node *node = &view->nodes[i];
		if (!control_of(node->conf)->is_slow || node->state != NODE_UNREACHABLE)
			continue;
		nodes[n] = node->conf;
		silent[n++] = node;
	}
	control_look_all(nodes, n, looks);
	for (size_t i = 0; i < n; i++) {
		see(silent[i], &looks[i]);
		/* If the process has ended, the missing answer needs no explanation. */
		if (silent[i]->state == NODE_DOWN)
			silent[i]->why[0] = 0;
	}
}

static int ask_all(struct cli *cli, uint32_t timeout_ms, struct cluster_view *ret_view,
		   struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX] = {0};
	struct cluster_node *asked[CONF_NODES_MAX];
	json_t *status[CONF_NODES_MAX];
	char why[CONF_NODES_MAX][160];
	size_t n = 0;
	int rc;

	look_at_all(cli->conf, ret_view);
	for (uint32_t i = 0; i < ret_view->n; i++) {
		if (ret_view->nodes[i].state != NODE_UNREACHABLE)
			continue;
		nodes[n] = ret_view->nodes[i].conf;
		asked[n++] = &ret_view->nodes[i];
	}
	rc = cluster_ask_nodes(cli, nodes, n, timeout_ms, status, why, e);
	if (rc)
		return rc;
	for (size_t i = 0; i < n; i++) {
		asked[i]->status = status[i];
		memcpy(asked[i]->why, why[i], sizeof why[i]);
		if (!status[i])
			continue;
		asked[i]->state = NODE_UP;
		if (!asked[i]->pid)
			asked[i]->pid = (pid_t)json_field_int(status[i], "pid");
	}
	look_at_silent(ret_view);
	return 0;
}

/* Updates the members from the node with the newest list. */
static int learn(struct cli *cli, const struct cluster_view *view, bool *ret_more, struct err *e)
{
	const json_t *best = NULL;

	for (uint32_t i = 0; i < view->n; i++) {
		const json_t *s = view->nodes[i].status;
		if (s && (!best || json_field_int(s, "members_index") >
					   json_field_int(best, "members_index")))
			best = s;
	}
	*ret_more = false;
	return best ? members_learn(cli, json_object_get(best, "members"), ret_more, e) : 0;
}

static void forget(struct cluster_node *node)
{
	json_decref(node->status);
	free(node->said);
}

/* Removes former members from the view, although cluster.ini may still list them. */
static void leave_out_removed(struct cluster_view *view)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		if (view->nodes[i].conf->removed)
			forget(&view->nodes[i]);
		else
			view->nodes[n++] = view->nodes[i];
	}
	view->n = n;
}

int cluster_ask(struct cli *cli, uint32_t timeout_ms, struct cluster_view *ret_view, struct err *e)
{
	struct err refusal;
	bool more = false;
	int rc = ask_all(cli, timeout_ms, ret_view, e);

	if (rc)
		return rc;
	rc = learn(cli, ret_view, &more, e);
	if (rc == 0 && more) {
		cluster_view_done(ret_view);
		return cluster_ask(cli, timeout_ms, ret_view, e);
	}
	if (rc) {
		cluster_view_done(ret_view);
		return rc;
	}
	leave_out_removed(ret_view);
	cluster_judge(ret_view);
	if (quorum_of_group(ret_view, 0) == QUORUM_UNKNOWN && reach_check_key(cli, &refusal))
		snprintf(ret_view->verdict, sizeof ret_view->verdict, "QUORUM UNKNOWN: %.500s",
			 refusal.text);
	return 0;
}

struct cluster_view *cluster_look(struct cli *cli, uint32_t timeout_ms, struct err *e)
{
	struct cluster_view *view = malloc(sizeof *view);

	if (!view)
		err_set(e, ERR_NOMEM, "no memory to query the cluster");
	else if (cluster_ask(cli, timeout_ms, view, e) == 0)
		return view;
	free(view);
	return NULL;
}

void cluster_view_free(struct cluster_view *view)
{
	if (view)
		cluster_view_done(view);
	free(view);
}

uint32_t cluster_ask_leader(struct cli *cli, unsigned group, uint32_t timeout_ms)
{
	struct err e;
	struct cluster_view *view = cluster_look(cli, timeout_ms, &e);
	const struct cluster_node *leader = view ? cluster_leader(view, group) : NULL;
	uint32_t id = leader ? leader->conf->id : 0;

	cluster_view_free(view);
	return id;
}

int cluster_await_quorum(struct cli *cli, uint64_t timeout_ms, struct err *e)
{
	uint64_t begun_ms = clock_mono_ms();
	struct cluster_view *view = malloc(sizeof *view);
	bool printed = false;
	int rc = view ? 0 : err_set(e, ERR_NOMEM, "no memory to query the cluster");

	while (!rc) {
		rc = cluster_ask(cli, QUORUM_ASK_MS, view, e);
		if (rc)
			break;
		bool quorum = view->health != HEALTH_NO_QUORUM;
		uint64_t took_ms = clock_mono_ms() - begun_ms;
		if (!quorum && (took_ms >= timeout_ms || cli_interrupted()))
			rc = err_set(e, ERR_NO_QUORUM, "%s", view->verdict);
		else if (!quorum && !printed && !cli->quiet && took_ms > 1000)
			printed = fprintf(stderr, "waiting for a quorum to respond ...\n") > 0;
		cluster_view_done(view);
		if (quorum)
			break;
		if (!rc)
			cli_sleep_ms(QUORUM_LOOK_MS);
	}
	free(view);
	return rc;
}

void cluster_view_done(struct cluster_view *view)
{
	for (uint32_t i = 0; i < view->n; i++)
		forget(&view->nodes[i]);
	view->n = 0;
}

/* Makes a node's JSON: everything that it reports, and the fields that every node must have.
 * Unknown values are null. */
static json_t *node_json(const struct cluster_node *node)
{
	static const char *const keys[] = {
		"version",     "uptime_s", "rss_bytes",	  "addresses", "sync_state", "writes_per_s",
		"reads_per_s", "groups",   "log",	  "links",     "faults",     "replication",
		"replicas",    "time_us",  "counters",	  "commit_us", "peers",	     "certificate",
		"problems",    "files",	   "incarnation", "backup",    "comparison", "disk",
		"placement",   "offline",  "sqlite",	  "alerts"};
	const struct conf_node *conf = node->conf;
	json_t *o = json_object();

	json_object_set_new(o, "id", json_integer(conf->id));
	json_object_set_new(o, "name", json_string(conf->name));
	json_object_set_new(o, "state", json_string(node_state_name(node->state)));
	json_object_set_new(o, "pid", node->pid ? json_integer(node->pid) : json_null());
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
		json_object_set_new(o, keys[i], json_null());
	json_object_set_new(o, "addresses",
			    json_pack("{s:s,s:s,s:n,s:n}", "peer", conf->peer, "rpc", conf->rpc,
				      "http", "mysql"));
	if (node->status)
		json_object_update_existing(o, node->status);
	json_object_set_new(o, "state", json_string(node_state_name(node->state)));
	return o;
}

json_t *cluster_json(const struct cluster_view *view)
{
	json_t *nodes = json_array();
	unsigned group;
	bool unknown = quorum_of_cluster(view, &group) == QUORUM_UNKNOWN;

	for (uint32_t i = 0; i < view->n; i++) {
		json_t *node = node_json(&view->nodes[i]);
		char text[TROUBLE_TEXT_MAX];
		json_object_set_new(node, "trouble",
				    trouble_of(view, &view->nodes[i], text)[0] ? json_string(text)
									       : json_null());
		json_array_append_new(nodes, node);
	}
	return json_pack("{s:s,s:s,s:o*,s:o}", "cluster_id", view->conf->id, "health",
			 health_name(view->health), "quorum_unknown", unknown ? json_true() : NULL,
			 "nodes", nodes);
}

uint64_t cluster_seed(void)
{
	const char *given = getenv("DROVER_SEED");
	uint64_t seed = 0;

	if (given && given[0])
		return strtoull(given, NULL, 10);
	if (getrandom(&seed, sizeof seed, 0) != (ssize_t)sizeof seed)
		seed = clock_mono_us();
	return seed;
}

int cli_nodes(struct cli *cli, int argc, char **argv, struct node_set *ret_set, struct err *e)
{
	struct cluster_view *view;
	json_t *list = NULL;
	struct err why = {0};
	int rc;

	if (!cluster_words_need_view(argc, argv)) {
		rc = cluster_resolve(cli->conf, NULL, argc, argv, cluster_seed(), ret_set, e);
		/* The word may name a new member that cluster.ini lacks. */
		if (rc != ERR_INVALID || members_list(cli, &list, &why))
			return rc;
		json_decref(list);
		return cluster_resolve(cli->conf, NULL, argc, argv, cluster_seed(), ret_set, e);
	}
	view = cluster_look(cli, 2000, e);
	rc = view ? cluster_resolve(cli->conf, view, argc, argv, cluster_seed(), ret_set, e)
		  : e->code;
	cluster_view_free(view);
	return rc;
}
