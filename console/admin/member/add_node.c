#include "console/admin/member/add_node.h"

#include "common/client_json.h"
#include "common/clock.h"
#include "common/rpc.h"
#include "common/sqlite/requirement.h"
#include "console/cluster/settings.h"
#include "console/cluster/control/cleanup.h"
#include "console/cluster/admin_lock.h"
#include "console/cluster/cluster_edit.h"
#include "console/cluster/compose.h"
#include "console/cluster/deploy.h"
#include "console/cluster/half_added.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/make_node.h"
#include "console/cluster/make_containers.h"
#include "console/cluster/members.h"
#include "console/admin/member/new_node.h"
#include "console/text/progress.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

#define START_MS 30000
#define HEAR_MS 30000 /* time for the first answer to a leader */
#define LOOK_MS 200
#define STATUS_MS 5000

static const char *const roles[] = {"voter", "learner", "replica"};

struct adding {
	struct new_node plan;
	struct half_added half;
};

static bool is_far(const struct adding *a)
{
	return a->plan.node.control == CONF_CONTROL_SSH;
}

/* Where this program reaches the node, or where the other nodes do. */
static json_t *self_json(const struct adding *a, bool for_nodes)
{
	char key[2 * LINK_KEY_BYTES + 1], rpc[CONF_ADDRESS_MAX];

	memcpy(rpc, a->plan.node.rpc, sizeof rpc);
	if (for_nodes && a->plan.node.control == CONF_CONTROL_CONTAINER)
		containers_inner_rpc(&a->plan.node, rpc);

	key_to_hex(a->plan.node.key, key);
	return json_pack("{s:i,s:s,s:s,s:s,s:s,s:s}", "id", (int)a->plan.node.id, "name",
			 a->plan.node.name, "role", roles[a->plan.node.role], "peer",
			 a->plan.node.peer, "rpc", rpc, "key", key);
}

/* Makes the text that droverd --join would receive (member_welcome). */
static int welcome(const struct adding *a, char **ret_text, struct err *e)
{
	struct member_request r = {.op = MEMBER_USERS};
	const json_t *members = json_object_get(a->plan.list, "members");
	json_t *users, *nodes = json_array();
	/* Group 0 is not a data group. */
	int shards = (int)json_array_size(json_object_get(a->plan.list, "groups")) - 1;
	int rc = members_change(a->plan.cli, &r, &users, e);

	for (size_t i = 0; i < json_array_size(members); i++) {
		json_t *m = json_array_get(members, i);
		if (strcmp(json_field_text(m, "role"), "removed") != 0)
			json_array_append(nodes, m);
	}
	json_array_append_new(nodes, self_json(a, true));
	if (rc) {
		json_decref(nodes);
		return rc;
	}
	json_t *all = json_pack("{s:s,s:i,s:i,s:s,s:o,s:o}", "cluster_id", a->plan.cli->conf->id,
				"shards", shards, "id", (int)a->plan.node.id, "name",
				a->plan.node.name, "nodes", nodes, "users", users);
	*ret_text = all ? json_dumps(all, JSON_COMPACT) : NULL;
	json_decref(all);
	return *ret_text ? 0 : err_set(e, ERR_NOMEM, "out of memory for agent.ini");
}

/* Makes the key, the certificate and agent.ini. */
static int make_files(struct adding *a, struct err *e)
{
	char *text = NULL;

	a->half.node = a->plan.node;
	a->half.was_there = a->plan.was_there;
	memcpy(a->half.files, a->plan.files.dir, sizeof a->half.files);
	a->half.made = true;
	int rc = half_added_begin(&a->half, e);
	if (rc == 0)
		rc = make_node_key(&a->plan.files, e);
	memcpy(a->plan.node.key, a->plan.files.key, sizeof a->plan.node.key);
	if (rc == 0)
		rc = welcome(a, &text, e);
	if (rc == 0)
		rc = make_node(a->plan.cli->conf, &a->plan.files, slice_str(text),
			       &a->plan.listeners, cli_flag(a->plan.cli, "insecure"), e);
	free(text);
	return rc;
}

static int send_files(struct adding *a, struct err *e)
{
	const struct deploy_options o = {.insecure = cli_flag(a->plan.cli, "insecure")};
	struct progress progress;
	char data[CONF_PATH_MAX + 8];
	struct boot boot;

	progress_init(&progress);
	progress_step(&progress, "%s: copying its files to %s ...", a->plan.node.name,
		      a->plan.node.ssh);
	a->half.sent = true;
	int rc = far_host_begin(a->plan.cli->conf, &a->plan.node, e);
	if (rc == 0)
		rc = deploy_node(a->plan.cli->conf, &a->plan.node, &o, &boot, e);
	progress_end(&progress);
	if (rc == 0 && (boot.by == BOOT_NOBODY || boot.as_root)) {
		char text[BOOT_TEXT_MAX];
		boot_describe(&boot, "start", text, sizeof text);
		fprintf(stderr, "%s: its files are in %s%s\n", a->plan.node.name, a->plan.node.dir,
			text);
	}
	/* The host now has the file that marks the node as new. Delete the local copy, so that the
	 * file cannot be used twice. */
	snprintf(data, sizeof data, "%s/data", a->plan.files.dir);
	if (rc == 0)
		cleanup_remove(data);
	return rc;
}

/* Starts the agent and waits until it answers. */
static int start(struct adding *a, struct err *e)
{
	struct node_set set = {.n = 1, .nodes = {&a->plan.node}};
	json_t *self = json_pack("[o]", self_json(a, false));
	struct outcomes *o = malloc(sizeof *o);
	bool more;

	int rc = o ? members_learn(a->plan.cli, self, &more, e)
		   : err_set(e, ERR_NOMEM, "out of memory to start a node");
	json_decref(self);
	if (rc == 0)
		rc = life_start(a->plan.cli, &set, START_MS, o, e);
	if (rc == 0 && outcomes_code(o))
		rc = err_set(e, outcomes_code(o) == EXIT_TIMED_OUT ? ERR_TIMEOUT : ERR_IO, "%s: %s",
			     a->plan.node.name, o->items[0].text);
	free(o);
	return rc;
}

/* NULL: the node did not respond. */
static json_t *status_of(const struct adding *a, uint32_t id)
{
	return client_get_json(a->plan.cli->client, id, RPC_STATUS, STATUS_MS);
}

/* The new agent cannot check its SQLite library at its start, because the members do not talk to it
 * yet. An agent that reports none is left to the check of its feature level. */
static int check_sqlite(struct adding *a, struct err *e)
{
	const json_t *members = json_object_get(a->plan.list, "members");
	json_t *status = status_of(a, a->plan.node.id);
	struct sqlite_library library = sqlite_library_of_json(json_object_get(status, "sqlite"));
	int rc = 0;

	json_decref(status);
	for (size_t i = 0; i < json_array_size(members) && library.version && rc == 0; i++) {
		const json_t *m = json_array_get(members, i);
		if (!json_is_true(json_object_get(m, "up")))
			continue;
		status = status_of(a, json_field_count32(m, "id"));
		rc = requirement_check_all(library, json_object_get(status, "sqlite"), e);
		json_decref(status);
	}
	return rc ? err_wrap(e, "%s", a->plan.node.name) : 0;
}

static int tell(struct adding *a, struct err *e)
{
	const struct conf_node *node = &a->plan.node;
	struct member_request r = {.op = MEMBER_ADD, .id = node->id, .role = node->role};
	json_t *answer = NULL;

	memcpy(r.name, node->name, sizeof r.name);
	memcpy(r.peer, node->peer, sizeof r.peer);
	memcpy(r.rpc, node->rpc, sizeof r.rpc);
	if (node->control == CONF_CONTROL_CONTAINER)
		containers_inner_rpc(node, r.rpc);
	memcpy(r.key, node->key, sizeof r.key);
	int rc = cluster_edit_add(a->plan.cli->conf, node, e);
	if (rc)
		return rc;
	a->half.noted = true;
	if (node->control == CONF_CONTROL_CONTAINER)
		rc = compose_change(a->plan.cli->conf, node, COMPOSE_ADD, e);
	if (rc)
		return rc;
	rc = members_change(a->plan.cli, &r, &answer, e);
	json_decref(answer);
	/* After any other error, the cluster may still add the member. */
	a->half.announced = rc != ERR_REFUSED && rc != ERR_INVALID && rc != ERR_AUTH;
	return rc;
}

/* Waits until a leader hears from the node, which it may be unable to reach although the node
 * answers this program. */
static int await_word(struct adding *a, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + HEAR_MS;
	struct member_progress p = {0};

	while (!cli_interrupted()) {
		json_t *list = NULL;
		if (members_list(a->plan.cli, &list, e) == 0)
			members_progress(list, a->plan.node.id, roles[a->plan.node.role], &p);
		json_decref(list);
		if (p.heard || p.done)
			return 0;
		if (clock_mono_ms() >= until_ms)
			return err_set(e, ERR_UNREACHABLE,
				       "%s is running, but the other nodes cannot reach it at %s: "
				       "check the firewall, or use another address (--peer)",
				       a->plan.node.name, a->plan.node.peer);
		cli_sleep_ms(LOOK_MS);
	}
	return err_set(e, ERR_CLOSED, "interrupted");
}

static int make_and_tell(struct adding *a, struct err *e)
{
	int rc = make_files(a, e);

	if (rc == 0 && is_far(a))
		rc = send_files(a, e);
	if (rc == 0)
		rc = settings_install(a->plan.cli, &a->plan.node, e);
	if (rc == 0)
		rc = start(a, e);
	if (rc == 0)
		rc = check_sqlite(a, e);
	if (rc == 0)
		rc = tell(a, e);
	if (rc == 0 && a->plan.node.role != CONF_REPLICA && !cli_flag(a->plan.cli, "no-wait"))
		rc = await_word(a, e);
	return rc;
}

/* A replica accepts logins only when it has applied group 0, which holds the users. */
static int await_users(struct cli *cli, const struct conf_node *node, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + cli_duration_ms(cli, "timeout"), wanted = 0;

	while (!cli_interrupted()) {
		struct cluster_view *view = cluster_look(cli, 1000, e);
		bool has_them = false;
		if (!view)
			return e->code;
		if (!wanted && cluster_leader(view, 0))
			wanted = cluster_committed(view, 0);
		for (uint32_t i = 0; wanted && i < view->n; i++) {
			const struct group_status *meta = node_group(&view->nodes[i], 0);
			has_them |= view->nodes[i].conf->id == node->id && meta &&
				    meta->applied >= wanted;
		}
		cluster_view_free(view);
		if (has_them)
			return 0;
		if (clock_mono_ms() >= until_ms)
			return err_set(e, ERR_TIMEOUT,
				       "%s is a member, but has not received the users yet; see "
				       "'drover status'",
				       node->name);
		cli_sleep_ms(LOOK_MS);
	}
	return err_set(e, ERR_CLOSED, "interrupted");
}

static int wait_for(const struct adding *a, struct node_added *ret_added)
{
	const struct conf_node *node = &a->plan.node;
	const char *role = roles[node->role];
	bool wait = !cli_flag(a->plan.cli, "no-wait");
	struct err e = {0};
	int code = EXIT_DONE;

	if (node->role == CONF_REPLICA && wait && await_users(a->plan.cli, node, &e))
		code = cli_fail(a->plan.cli, &e);
	if (node->role != CONF_REPLICA && wait)
		code = members_wait(a->plan.cli, node->id, node->name, role,
				    cli_duration_ms(a->plan.cli, "timeout"));
	*ret_added = (struct node_added){.id = node->id};
	memcpy(ret_added->name, node->name, sizeof ret_added->name);
	snprintf(ret_added->text, sizeof ret_added->text, "%s as a %s (node %u, %s)",
		 wait ? "added" : "joining", role, node->id, node->rpc);
	return code;
}

int add_node(struct cli *cli, struct node_added *ret_added)
{
	struct adding *a = calloc(1, sizeof *a);
	const struct node_set none = {0};
	const struct conf_node *node;
	json_t *list = NULL;
	struct err e = {0};
	int code = EXIT_DONE;

	if (!a)
		return EXIT_FAILED;
	node = &a->plan.node;
	int rc = members_list(cli, &list, &e);
	if (rc == 0 && cli_text(cli, "ssh") && !cli->dry_run)
		rc = admin_lock_take(cli->conf, &none, &e);
	if (rc == 0 && !cli->dry_run)
		half_added_clear(cli, list, cli->argv[1]);
	if (rc == 0)
		rc = new_node_choose(cli, list, &a->plan, &e);
	if (rc) {
		code = cli_fail(cli, &e);
		code = rc == ERR_EXISTS ? EXIT_REFUSED : code;
	} else if (cli->dry_run) {
		printf("would add %s as node %u in %s%s%s, on %s and %s\n", node->name, node->id,
		       node->dir, is_far(a) ? " on " : "", node->ssh, node->peer, node->rpc);
	} else if (make_and_tell(a, &e)) {
		code = cli_fail(cli, &e);
		half_added_take_back(cli, &a->half);
	} else {
		half_added_end(&a->half);
		code = wait_for(a, ret_added);
	}
	admin_lock_release();
	json_decref(list);
	free(a);
	return code;
}
