#include "console/cluster/testbed.h"

#include "common/clock.h"
#include "common/durable.h"
#include "common/json.h"
#include "common/version.h"
#include "console/cluster/control/child.h"
#include "console/cluster/control/cleanup.h"
#include "console/cluster/make_cluster.h"
#include "console/cluster/control/ports.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#define PORT_FROM 20000 /* up to PORT_TO, below the ports that the system assigns */
#define PORT_TO 32000
#define START_MS 30000
#define STOP_MS 30000
#define LOOK_MS 20

const struct conf_node *testbed_node(const struct testbed *t, uint32_t id)
{
	return &t->cli.conf->nodes[id - 1];
}

static int find_ports(uint32_t nodes, int64_t *ret_base, struct err *e)
{
	for (int tries = 0; tries < 100; tries++) {
		uint16_t r = 0;
		if (getrandom(&r, sizeof r, 0) != sizeof r)
			r = (uint16_t)clock_mono_us();
		int64_t base = PORT_FROM + r % (PORT_TO - PORT_FROM);
		if (ports_are_free(base, 4 * (int64_t)nodes)) {
			*ret_base = base;
			return 0;
		}
	}
	return err_set(e, ERR_IO, "no %u consecutive free ports between %d and %d", 4 * nodes,
		       PORT_FROM, PORT_TO);
}

static int make_directory(struct testbed *t, const char *name, struct err *e)
{
	const char *tmp = getenv("TMPDIR");

	if (!tmp || tmp[0] != '/')
		tmp = "/tmp";
	if (snprintf(t->dir, sizeof t->dir, "%s/drover-%s.XXXXXX", tmp, name) >=
	    (int)sizeof t->dir - 64)
		return err_set(e, ERR_LIMIT, "the path in TMPDIR is too long");
	if (!mkdtemp(t->dir))
		return err_sys(e, ERR_IO, errno, "cannot create a temporary directory in %s", tmp);
	cleanup_watch(t->dir);
	return 0;
}

/* If the line begins a section, copies the lines for this section from `settings`. */
static void put_settings_of(FILE *out, const char *line, const char *settings)
{
	const char *at = line[0] == '[' ? strstr(settings, line) : NULL;

	for (at = at ? at + strlen(line) : ""; *at && *at != '['; at++)
		fputc(*at, out);
}

/* Adds each setting to its section, which every agent.ini has. */
static int add_settings(struct testbed *t, const char *settings, struct err *e)
{
	for (uint32_t id = 1; id <= t->nodes; id++) {
		char path[CONF_PATH_MAX + 32], temp[CONF_PATH_MAX + 40], line[1024];
		snprintf(path, sizeof path, "%s/agent.ini", testbed_node(t, id)->dir);
		snprintf(temp, sizeof temp, "%s.new", path);
		FILE *in = fopen(path, "re"), *out = fopen(temp, "we");
		while (in && out && fgets(line, sizeof line, in)) {
			fputs(line, out);
			put_settings_of(out, line, settings);
		}
		int rc = in && out ? 0 : err_sys(e, ERR_IO, errno, "%s", path);
		if (in)
			fclose(in);
		if (out)
			rc = durable_replace(out, rc, temp, path, e);
		if (rc)
			return rc;
	}
	return 0;
}

int testbed_new(struct testbed **ret_testbed, const struct testbed_options *o, struct err *e)
{
	struct testbed *t = calloc(1, sizeof *t);
	struct make_options make = {
		.nodes = o->nodes, .replicas = o->replicas, .shards = o->shards, .tls = o->tls};
	int rc;

	if (!t)
		return err_set(e, ERR_NOMEM, "no memory for a cluster");
	t->nodes = o->nodes + o->replicas;
	t->cli.command = o->command;
	t->cli.quiet = true; /* a run reports its own progress */
	t->cli.conf = calloc(1, sizeof *t->cli.conf);
	rc = t->cli.conf ? make_directory(t, o->command->name, e)
			 : err_set(e, ERR_NOMEM, "no memory for a cluster");
	if (!rc)
		rc = find_ports(t->nodes, &make.base_port, e);
	make.dir = t->dir;
	if (!rc)
		rc = make_cluster(&make, t->cli.conf, e);
	if (!rc && o->settings)
		rc = add_settings(t, o->settings, e);
	if (!rc && cli_connect(&t->cli)) {
		*e = t->cli.err;
		rc = e->code;
	}
	if (rc) {
		testbed_free(t, false);
		return rc;
	}
	*ret_testbed = t;
	return 0;
}

void testbed_free(struct testbed *t, bool keep)
{
	if (!t)
		return;
	testbed_kill_proxy(t);
	cli_done(&t->cli);
	if (t->dir[0]) {
		cleanup_kill_agents(t->dir);
		if (!keep)
			cleanup_remove(t->dir);
		cleanup_forget(t->dir);
	}
	free(t);
}

static void to_set(const struct testbed *t, uint32_t mask, struct node_set *ret_set)
{
	ret_set->n = 0;
	for (uint32_t id = 1; id <= t->nodes; id++) {
		if (mask >> id & 1)
			ret_set->nodes[ret_set->n++] = testbed_node(t, id);
	}
}

static int interrupted(struct err *e)
{
	return err_set(e, ERR_REFUSED, "interrupted");
}

static int outcome_error(const struct outcomes *o, struct err *e)
{
	for (uint32_t i = 0; i < o->n; i++) {
		if (cli_interrupted())
			return interrupted(e);
		if (o->items[i].code)
			return err_set(e, o->items[i].code == EXIT_TIMED_OUT ? ERR_TIMEOUT : ERR_IO,
				       "%s: %.400s", o->items[i].node->name, o->items[i].text);
	}
	return 0;
}

int testbed_start(struct testbed *t, uint32_t mask, struct err *e)
{
	struct outcomes *o = calloc(1, sizeof *o);
	struct node_set set;
	int rc;

	if (!o)
		return err_set(e, ERR_NOMEM, "no memory to start nodes");
	to_set(t, mask, &set);
	rc = life_start(&t->cli, &set, START_MS, o, e);
	if (!rc)
		rc = outcome_error(o, e);
	free(o);
	return rc;
}

static int take_away(struct testbed *t, uint32_t mask, int number, struct err *e)
{
	struct outcomes *o = calloc(1, sizeof *o);
	struct node_set set;
	int rc;

	if (!o)
		return err_set(e, ERR_NOMEM, "no memory to stop nodes");
	to_set(t, mask, &set);
	if (number)
		life_signal(&set, number, o);
	else
		life_stop(&set, STOP_MS, o);
	rc = outcome_error(o, e);
	free(o);
	return rc;
}

int testbed_stop(struct testbed *t, uint32_t mask, struct err *e)
{
	return take_away(t, mask, 0, e);
}

int testbed_kill(struct testbed *t, uint32_t mask, struct err *e)
{
	return take_away(t, mask, SIGKILL, e);
}

int testbed_empty(struct testbed *t, uint32_t id, struct err *e)
{
	char path[CONF_PATH_MAX + 32];

	snprintf(path, sizeof path, "%s/data", testbed_node(t, id)->dir);
	cleanup_remove(path);
	if (access(path, F_OK) == 0)
		return err_set(e, ERR_IO, "%s could not be removed", path);
	return 0;
}

/* Repeats `look` until it returns 0. */
static int await(struct testbed *t,
		 int (*look)(struct testbed *t, uint32_t mask, struct cluster_view *view,
			     uint64_t *ret_found, struct err *e),
		 uint32_t mask, uint32_t timeout_ms, uint64_t *ret_found, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	struct cluster_view *view = malloc(sizeof *view);
	int rc;

	if (!view)
		return err_set(e, ERR_NOMEM, "no memory to query the cluster");
	for (;;) {
		rc = look(t, mask, view, ret_found, e);
		if (cli_interrupted())
			rc = interrupted(e);
		if (rc == 0 || cli_interrupted() || clock_mono_ms() >= deadline_ms)
			break;
		cli_sleep_ms(LOOK_MS);
	}
	free(view);
	return rc;
}

/* Returns 0 if every group has a leader; *ret_leader is that of group 1. */
static int look_for_leaders(struct testbed *t, uint32_t mask, struct cluster_view *view,
			    uint64_t *ret_leader, struct err *e)
{
	int rc = cluster_ask(&t->cli, 1000, view, e);

	(void)mask;
	if (rc)
		return rc;
	for (unsigned group = 0; !rc && group <= t->cli.conf->shards; group++) {
		const struct cluster_node *node = cluster_leader(view, group);
		if (!node)
			rc = err_set(e, ERR_NO_QUORUM, "group %u has no leader: %s", group,
				     view->verdict);
		else if (group == 1)
			*ret_leader = node->conf->id;
	}
	cluster_view_done(view);
	return rc;
}

int testbed_leader(struct testbed *t, uint32_t timeout_ms, uint32_t *ret_leader, struct err *e)
{
	uint64_t leader = 0;
	int rc = await(t, look_for_leaders, 0, timeout_ms, &leader, e);

	if (!rc && ret_leader)
		*ret_leader = (uint32_t)leader;
	return rc;
}

/* Returns 0 if all nodes of the mask have reached the same entry. */
static int is_group_settled(const struct cluster_view *view, uint32_t mask, unsigned number,
			    int64_t *ret_index, struct err *e)
{
	int64_t index = -1;
	int rc = 0;

	for (uint32_t i = 0; !rc && i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		if (!(mask >> node->conf->id & 1))
			continue;
		const struct group_status *group = node_group(node, number);
		if (!group)
			return err_set(e, ERR_UNREACHABLE, "%s is not responding: %s",
				       node->conf->name, node->why);
		int64_t last = (int64_t)group->last, committed = (int64_t)group->committed,
			applied = (int64_t)group->applied;
		if (index < 0)
			index = last;
		if (last != index || committed != last || applied != last)
			rc = err_set(e, ERR_TIMEOUT,
				     "%s has %" PRId64 " entries of group %u, %" PRId64
				     " committed, %" PRId64 " applied; others have %" PRId64,
				     node->conf->name, last, number, committed, applied, index);
	}
	*ret_index = index;
	return rc;
}

static int look_whether_settled(struct testbed *t, uint32_t mask, struct cluster_view *view,
				uint64_t *ret_index, struct err *e)
{
	int64_t index = -1;
	int rc = cluster_ask(&t->cli, 1000, view, e);

	if (rc)
		return rc;
	for (unsigned group = 0; !rc && group <= t->cli.conf->shards; group++) {
		rc = is_group_settled(view, mask, group, &index, e);
		if (!rc && group == 1)
			*ret_index = (uint64_t)index;
	}
	cluster_view_done(view);
	return rc;
}

int testbed_settle(struct testbed *t, uint32_t mask, uint32_t timeout_ms, uint64_t *ret_index,
		   struct err *e)
{
	uint64_t index;

	return await(t, look_whether_settled, mask, timeout_ms, ret_index ? ret_index : &index, e);
}

static int look_for_features(struct testbed *t, uint32_t mask, struct cluster_view *view,
			     uint64_t *ret_unused, struct err *e)
{
	int rc = cluster_ask(&t->cli, 1000, view, e);

	(void)mask, (void)ret_unused;
	if (rc)
		return rc;
	for (uint32_t i = 0; !rc && i < view->n; i++) {
		const json_t *features = json_object_get(view->nodes[i].status, "features");
		if (json_field_int(features, "level") < VERSION_FEATURES)
			rc = err_set(e, ERR_TIMEOUT, "%s has not reached feature level %d",
				     view->nodes[i].conf->name, VERSION_FEATURES);
	}
	cluster_view_done(view);
	return rc;
}

int testbed_features(struct testbed *t, struct err *e)
{
	return await(t, look_for_features, 0, START_MS, NULL, e);
}

int testbed_start_proxy(struct testbed *t, char ret_address[CONF_ADDRESS_MAX], struct err *e)
{
	const char *const arguments[] = {"drover",    "-c", t->cli.conf->path, "proxy", "--listen",
					 ret_address, NULL};
	char log[CONF_PATH_MAX + 16];
	int64_t port = 0;
	int rc = testbed_features(t, e);

	if (rc || (rc = find_ports(1, &port, e)))
		return rc;
	snprintf(ret_address, CONF_ADDRESS_MAX, "127.0.0.1:%" PRId64, port);
	snprintf(log, sizeof log, "%s/proxy.log", t->dir);
	pid_t pid = child_start(arguments, log);
	if (pid < 0)
		return err_sys(e, ERR_IO, errno, "cannot start the proxy");
	t->proxy = pid;
	return 0;
}

void testbed_kill_proxy(struct testbed *t)
{
	if (t->proxy && kill(t->proxy, SIGKILL) == 0)
		waitpid(t->proxy, NULL, 0);
	t->proxy = 0;
}

int testbed_sql(struct testbed *t, const char *sql, uint32_t timeout_ms, struct err *e)
{
	struct client_statement st = {.text = slice_str(sql)};
	struct client_request r = {.statements = &st, .statements_n = 1, .timeout_ms = 5000};
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	struct sql_answer answer;
	struct caller *caller;
	struct buf body;
	int rc = caller_new(&caller, t->cli.client, e);

	if (rc)
		return rc;
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	for (;;) {
		buf_clear(&body);
		rc = client_wait(caller, &r, &body, &answer, e);
		if (rc == 0 || rc == ERR_SQL || clock_mono_ms() >= deadline_ms || cli_interrupted())
			break;
		cli_sleep_ms(LOOK_MS);
	}
	buf_done(&body);
	caller_free(caller);
	return rc;
}

int testbed_client(struct testbed *t, uint32_t connections, struct client **ret_client,
		   struct err *e)
{
	struct client_node nodes[CONF_NODES_MAX];
	struct client_options o = {
		.hub = t->cli.hub, .nodes = nodes, .nodes_n = t->nodes, .connections = connections};

	for (uint32_t i = 0; i < t->nodes; i++)
		nodes[i] = (struct client_node){i + 1, t->cli.conf->nodes[i].rpc};
	return client_new(ret_client, &o, e);
}
