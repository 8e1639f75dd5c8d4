#include "console/testing/check/consistency.h"

#include "common/clock.h"
#include "console/cluster/absent.h"
#include "console/cluster/reach.h"
#include "console/data/feed/namespaces.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define PREFIX "drover_test_"
#define LEFT_AFTER_S 3600 /* age at which a run's namespace counts as left over */
#define QUORUM_MS 5000	  /* nodes may just be starting */
#define ASK_MS 2000
#define FOLLOW_MS 3000 /* a node may just be learning who leads */
#define REMOVE_MS 10000
#define PAUSE_MS 50

/* Whether the node knows the leader of every group. One that does not is cut off from the others,
 * or has just started. */
static bool follows(const struct cluster_view *view, const struct cluster_node *node)
{
	for (unsigned group = 0; group <= view->conf->shards; group++) {
		const struct cluster_node *leader = cluster_leader(view, group);
		const struct group_status *at = node_group(node, group);
		if (!at || !leader || at->leader != leader->conf->id)
			return false;
	}
	return true;
}

/* Returns why a node cannot take part; NULL: it can. */
static const char *why_not(const struct cluster_view *view, const struct cluster_node *node)
{
	if (!node->said)
		return node->state == NODE_UP ? "not responding" : node_state_name(node->state);
	if (node->conf->role == CONF_REPLICA)
		return strcmp(node->said->sync_state, "synced") == 0 ? NULL : "not synced";
	return follows(view, node) ? NULL : "cut off from the leader (see 'drover status')";
}

static struct cluster_view *look(struct cli *cli, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + FOLLOW_MS;

	for (;;) {
		struct cluster_view *view = cluster_look(cli, ASK_MS, e);
		bool complete = true;
		for (uint32_t i = 0; view && i < view->n; i++)
			complete &= !view->nodes[i].said || !why_not(view, &view->nodes[i]);
		if (!view || complete || cli_interrupted() || clock_mono_ms() >= deadline_ms)
			return view;
		cluster_view_free(view);
		cli_sleep_ms(PAUSE_MS);
	}
}

static bool has_filters(const struct cluster_node *node)
{
	return json_is_true(
		json_object_get(json_object_get(node->status, "replication"), "filtered"));
}

static void choose_nodes(struct consistency *c, const struct cluster_view *view)
{
	const struct conf_node *replicas[CONF_NODES_MAX], *partial[CONF_NODES_MAX];
	uint32_t replicas_n = 0, partial_n = 0;

	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		const char *why = why_not(view, node);
		if (why) {
			fprintf(stderr, "skipping %s: %s\n", node->conf->name, why);
			json_array_append_new(c->left_out, json_string(node->conf->name));
		} else if (node->conf->role != CONF_REPLICA) {
			c->nodes[c->members_n++] = node->conf;
		} else if (has_filters(node)) {
			partial[partial_n++] = node->conf;
		} else {
			replicas[replicas_n++] = node->conf;
		}
	}
	c->whole_n = c->nodes_n = c->members_n;
	for (uint32_t i = 0; i < replicas_n; i++)
		c->nodes[c->whole_n++] = replicas[i];
	c->nodes_n = c->whole_n;
	for (uint32_t i = 0; i < partial_n; i++)
		c->nodes[c->nodes_n++] = partial[i];
}

/* Reports on stderr the namespaces that killed runs have left behind. */
static void tell_left(struct consistency *c)
{
	uint64_t now_s = clock_wall_us() / 1000000;
	json_t *list = NULL;

	if (namespaces_ask(c->cli->client, c->cli->conf, &list, NULL))
		return;
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *name = json_field_text(json_array_get(list, i), "name");
		uint64_t made_s;
		if (sscanf(name, PREFIX "%" SCNu64 "_", &made_s) == 1 &&
		    made_s + LEFT_AFTER_S < now_s)
			fprintf(stderr,
				"namespace %s is left over from an earlier run; 'drover sql \"DROP "
				"NAMESPACE %s\"' removes it\n",
				name, name);
	}
	json_decref(list);
}

static int choose_name(struct consistency *c, struct err *e)
{
	uint32_t random;

	if (getrandom(&random, sizeof random, 0) != sizeof random)
		return err_set(e, ERR_IO, "cannot generate a random namespace name");
	snprintf(c->namespace, sizeof c->namespace, PREFIX "%" PRIu64 "_%08x",
		 clock_wall_us() / 1000000, random);
	return 0;
}

int consistency_begin(struct consistency *c, struct err *e)
{
	struct cli *cli = c->cli;
	int rc = reach_check(cli, 0, e);

	c->left_out = json_array();
	if (!rc && cli_connect(cli)) {
		*e = cli->err;
		rc = e->code;
	}
	if (!rc)
		rc = cluster_await_quorum(cli, QUORUM_MS, e);
	struct cluster_view *view = rc ? NULL : look(cli, e);
	if (!view)
		return rc ? rc : e->code;
	choose_nodes(c, view);
	absent_print(view, stderr, "\n");
	if (c->members_n == 0)
		rc = err_set(e, ERR_NO_QUORUM, "%s", view->verdict);
	cluster_view_free(view);
	if (!rc)
		rc = choose_name(c, e);
	if (!rc)
		rc = asker_new(&c->first, cli->hub, c->nodes, c->nodes_n, 0, c->timeout_ms, e);
	if (!rc)
		rc = asker_new(&c->last, cli->hub, c->nodes, c->nodes_n, c->members_n - 1,
			       c->timeout_ms, e);
	if (!rc)
		tell_left(c);
	return rc;
}

/* With a client of its own, because the others may still wait for answers. */
static int remove_namespace(struct consistency *c, struct err *e)
{
	char sql[SQL_NAMESPACE_MAX + 40];
	struct check_asker *a = NULL;
	int rc = asker_new(&a, c->cli->hub, c->nodes, c->nodes_n, 0, REMOVE_MS, e);

	snprintf(sql, sizeof sql, "DROP NAMESPACE IF EXISTS %s", c->namespace);
	if (!rc)
		rc = asker_write(a, sql, e);
	asker_free(a);
	return rc;
}

void consistency_end(struct consistency *c)
{
	struct err e;

	asker_free(c->first);
	asker_free(c->last);
	cli_go_on();
	if (c->is_made && remove_namespace(c, &e))
		fprintf(stderr,
			"namespace %s could not be dropped now; remove it later with 'drover sql "
			"\"DROP NAMESPACE %s\"'\n",
			c->namespace, c->namespace);
	json_decref(c->left_out);
}

/* Whether the node's answer is the wanted one; if not, *e says why. */
static bool agrees(struct consistency *c, const struct cluster_call *call, bool there,
		   struct err *e)
{
	const char *name = call->node->name;
	const json_t *found = namespaces_find(call->answer, c->namespace, NULL);

	if (call->code)
		err_set(e, call->code, "cannot list the namespaces of %s: %s", name, call->why);
	else if (there && !found)
		err_set(e, ERR_TIMEOUT, "%s does not know the new namespace yet", name);
	else if (!there && found)
		err_set(e, ERR_TIMEOUT, "%s still has the namespace", name);
	else
		return true;
	return false;
}

int consistency_await_namespace(struct consistency *c, bool there, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + c->timeout_ms;
	struct cluster_call calls[CONF_NODES_MAX];

	for (;;) {
		uint32_t agreed = 0;
		memset(calls, 0, sizeof calls);
		for (uint32_t i = 0; i < c->nodes_n; i++)
			calls[i].node = c->nodes[i];
		int rc = cluster_call_all(c->cli, RPC_NAMESPACES, calls, c->nodes_n, ASK_MS, e);
		if (rc)
			return rc;
		for (uint32_t i = 0; i < c->nodes_n; i++)
			agreed += agrees(c, &calls[i], there, e);
		const json_t *found = namespaces_find(calls[0].answer, c->namespace, NULL);
		if (found) {
			c->namespace_id = json_field_count(found, "id");
			c->group = json_field_count32(found, "group");
		}
		for (uint32_t i = 0; i < c->nodes_n; i++)
			json_decref(calls[i].answer);
		if (agreed == c->nodes_n)
			return 0;
		if (cli_interrupted())
			return err_set(e, ERR_REFUSED, "interrupted");
		if (clock_mono_ms() >= deadline_ms)
			return e->code;
		cli_sleep_ms(PAUSE_MS);
	}
}
