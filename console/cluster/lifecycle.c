#include "console/cluster/lifecycle.h"

#include "common/clock.h"
#include "common/proto/member.h"
#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/members.h"
#include "console/text/text.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define MEMBERS_MS 2000

struct signalling {
	struct outcomes *outcomes;
	int number;
	bool sent[CONF_NODES_MAX];
};

/* Sends the signal and records whether it was delivered. */
static void send_signal(void *ctx, size_t i)
{
	struct signalling *s = ctx;
	struct outcome *o = &s->outcomes->items[i];
	int number = s->number;
	struct err e = {0};
	int rc = control_of(o->node)->signal(o->node, number, &o->pid, &e);

	s->sent[i] = rc == 0;
	if (rc == 0)
		return;
	/* For stop and kill it is a success if no process runs; pausing needs one. */
	bool fine = rc == ERR_NOT_FOUND && (number == SIGTERM || number == SIGKILL);
	outcome_conclude(o, fine ? EXIT_DONE : cli_exit_code(e.code),
			 fine ? "not_running" : "failed", "%s",
			 fine		       ? "not running"
			 : rc == ERR_NOT_FOUND ? "is not running; 'drover start' brings it back"
					       : e.text);
}

/* Sends all signals before waiting, so that "kill all" acts at once. */
static void signal_all(const struct node_set *set, int number, struct outcomes *o,
		       struct signalling *ret_signalling)
{
	outcomes_begin(o, set);
	*ret_signalling = (struct signalling){.outcomes = o, .number = number};
	control_each(set->nodes, set->n, send_signal, ret_signalling);
}

void life_stop(const struct node_set *set, uint64_t timeout_ms, struct outcomes *ret_outcomes)
{
	uint64_t begun_ms = clock_mono_ms();
	struct signalling s;

	signal_all(set, SIGTERM, ret_outcomes, &s);
	for (uint32_t i = 0; i < set->n; i++) {
		struct outcome *o = &ret_outcomes->items[i];
		uint64_t gone_ms = clock_mono_ms() - begun_ms;
		if (!s.sent[i])
			continue;
		bool down = control_wait_gone(o->node, o->pid,
					      gone_ms < timeout_ms ? timeout_ms - gone_ms : 0);
		o->ms = clock_mono_ms() - begun_ms;
		if (down)
			outcome_conclude(o, EXIT_DONE, "stopped", "stopped");
		else if (cli_interrupted())
			outcome_conclude(o, EXIT_INTERRUPTED, "failed",
					 "stop requested, pid %d; wait interrupted", (int)o->pid);
		else
			outcome_conclude(o, EXIT_TIMED_OUT, "failed",
					 "has not stopped, pid %d, after %.0f s; 'drover kill %s' "
					 "forces it, without losing acknowledged writes",
					 (int)o->pid, (double)timeout_ms / 1000, o->node->name);
	}
}

void life_signal(const struct node_set *set, int number, struct outcomes *ret_outcomes)
{
	static const struct {
		int number;
		const char *did, *text;
		unsigned shows;
	} kinds[] = {
		{SIGKILL, "killed", "killed, was", 0},
		{SIGSTOP, "paused", "paused,", 1u << CONTROL_PAUSED | 1u << CONTROL_DOWN},
		{SIGCONT, "resumed", "resumed,", 1u << CONTROL_RUNNING | 1u << CONTROL_DOWN},
	};
	struct signalling s;
	size_t k = 0;

	while (kinds[k].number != number)
		k++;
	signal_all(set, number, ret_outcomes, &s);
	for (uint32_t i = 0; i < set->n; i++) {
		struct outcome *o = &ret_outcomes->items[i];
		if (!s.sent[i])
			continue;
		bool shown = number == SIGKILL ? control_wait_gone(o->node, o->pid, 5000)
					       : control_wait(o->node, kinds[k].shows, 5000);
		if (shown)
			outcome_conclude(o, EXIT_DONE, kinds[k].did, "%s pid %d", kinds[k].text,
					 (int)o->pid);
		else
			outcome_conclude(o, EXIT_TIMED_OUT, "failed",
					 "was signalled, pid %d, but has not reacted after 5 s; it "
					 "may be blocked on disk I/O",
					 (int)o->pid);
	}
}

static bool in_set(const struct node_set *set, const struct conf_node *node)
{
	for (uint32_t i = 0; i < set->n; i++) {
		if (set->nodes[i] == node)
			return true;
	}
	return false;
}

bool life_loses_quorum(const struct cluster_conf *conf, const struct node_set *set)
{
	unsigned now = 0, then = 0, majority = cluster_majority(conf);
	const struct conf_node *nodes[CONF_NODES_MAX];
	struct control_look looks[CONF_NODES_MAX];

	for (uint32_t i = 0; i < conf->nodes_n; i++)
		nodes[i] = &conf->nodes[i];
	control_look_all(nodes, conf->nodes_n, looks);
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct conf_node *node = &conf->nodes[i];
		if (node->role != CONF_VOTER)
			continue;
		/* Nodes whose state is unknown are assumed to run. */
		bool runs = looks[i].state == CONTROL_RUNNING || looks[i].state == CONTROL_UNKNOWN;
		now += runs;
		then += runs && !in_set(set, node);
	}
	return now >= majority && then < majority;
}

void life_names(const struct node_set *set, char *ret_text, size_t size)
{
	struct text t = text_in(ret_text, size);

	for (uint32_t i = 0; i < set->n; i++)
		text_put(&t, "%s%s", i ? ", " : "", set->nodes[i]->name);
}

/* Looks only at local processes, which takes no time. */
static bool may_respond(const struct cluster_conf *conf)
{
	for (const struct conf_node *node = conf->nodes; node < conf->nodes + conf->nodes_n;
	     node++) {
		struct control_look look;
		if (node->control != CONF_CONTROL_LOCAL)
			return true;
		control_of(node)->look(node, &look);
		if (look.state == CONTROL_RUNNING)
			return true;
	}
	return false;
}

void life_record(struct cli *cli, const struct node_set *set, const char *verb)
{
	char names[400];

	life_names(set, names, sizeof names);
	if (may_respond(cli->conf))
		event_record(cli, "asked to %s %s", verb, names);
}

/* Returns {members: [...]}, or NULL if no node responds. */
static json_t *fetch_members(struct cli *cli)
{
	struct buf request, response;
	json_t *list = NULL;
	struct err e = {.text = "no valid response"};

	if (!may_respond(cli->conf) || !cli_connect_any(cli))
		return NULL;
	buf_init(&request, MEMBER_REQUEST_BYTES_MAX);
	buf_init(&response, 4u << 20);
	member_request_encode(&request, &(struct member_request){.op = MEMBER_LIST});
	for (uint32_t i = 0; i < cli->conf->nodes_n && !list; i++) {
		struct rpc_conn *conn = client_conn(cli->client, cli->conf->nodes[i].id);
		buf_clear(&response);
		if (conn && rpc_conn_is_up(conn) &&
		    rpc_wait(conn, RPC_MEMBER, buf_slice(&request), MEMBERS_MS, &response, &e) == 0)
			list = json_loads(buf_str(&response), 0, NULL);
	}
	if (!list)
		fprintf(stderr,
			"drover %s: warning: cannot list the members, so any that cluster.ini "
			"lacks are left out: %s\n",
			cli->command->name, e.text);
	buf_done(&request);
	buf_done(&response);
	return list;
}

int life_learn_members(struct cli *cli, struct err *e)
{
	json_t *list = fetch_members(cli);
	bool more;
	int rc = members_learn(cli, json_object_get(list, "members"), &more, e);

	json_decref(list);
	return rc;
}

static bool is_omitted(const json_t *member, const struct node_set *set)
{
	for (uint32_t i = 0; i < set->n; i++) {
		if (set->nodes[i]->id == json_field_int(member, "id"))
			return false;
	}
	return strcmp(json_field_text(member, "role"), "removed") != 0;
}

static bool is_up(struct cli *cli, uint32_t id)
{
	json_t *list = NULL;
	struct err e;
	bool up = members_list(cli, &list, &e) == 0 &&
		  json_is_true(json_object_get(members_find(list, id), "up"));

	json_decref(list);
	return up;
}

static int report_omitted(struct cli *cli, const struct node_set *set, bool only_down)
{
	bool all = cli->argc == 0 || cluster_words_have(cli->argc, cli->argv, "all");
	json_t *list = all ? fetch_members(cli) : NULL;
	const json_t *members = json_object_get(list, "members");
	int code = EXIT_DONE;

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *m = json_array_get(members, i);
		uint32_t id = (uint32_t)json_field_int(m, "id");
		if (!is_omitted(m, set) || (only_down && is_up(cli, id)))
			continue;
		fprintf(stderr,
			"drover %s: the member %s is left out, because cluster.ini does not list "
			"it; do this on its host, or add a section [node %u] "
			"(drover-membership(7), 'With a join token')\n",
			cli->command->name, json_field_text(m, "name"), id);
		code = EXIT_DEGRADED;
	}
	json_decref(list);
	return code;
}

int life_report_omitted(struct cli *cli, const struct node_set *set)
{
	return report_omitted(cli, set, false);
}

int life_report_omitted_down(struct cli *cli, const struct node_set *set)
{
	return report_omitted(cli, set, true);
}

int life_run(struct cli *cli, int (*act)(struct cli *cli, struct node_set *set))
{
	struct node_set set;
	struct err e = {0};

	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	int omitted = life_report_omitted(cli, &set);
	int code = act(cli, &set);
	return code ? code : omitted;
}

bool life_consent(struct cli *cli, const struct node_set *set, const char *verb, int *ret_code)
{
	bool loses = life_loses_quorum(cli->conf, set);
	char names[400];

	life_names(set, names, sizeof names);
	*ret_code = EXIT_DONE;
	if (cli->dry_run) {
		printf("would %s %s%s\n", verb, names,
		       loses ? "; the cluster would lose its quorum: nothing could be written"
			     : "");
		*ret_code = loses ? EXIT_NO_QUORUM : EXIT_DONE;
		return false;
	}
	if (!loses || cli_confirm(cli,
				  "If you %s %s, the cluster loses its quorum: nothing can be "
				  "written until a majority of the voters is running again.",
				  verb, names))
		return true;
	*ret_code = EXIT_REFUSED;
	return false;
}

/* Records the commit index of each group's leader; 0 if there is none. */
static void note_commits(const struct cluster_view *view, uint64_t *commits)
{
	for (unsigned group = 0; group <= view->conf->shards; group++) {
		const struct cluster_node *leader = cluster_leader(view, group);
		if (leader && !commits[group])
			commits[group] = node_group(leader, group)->committed;
	}
}

static bool has_caught_up(const struct cluster_view *view, const uint64_t *commits)
{
	for (unsigned group = 0; group <= view->conf->shards; group++) {
		for (uint32_t i = 0; i < view->n; i++) {
			const struct group_status *at = node_group(&view->nodes[i], group);
			if (!at || at->applied < commits[group])
				return false;
		}
	}
	return true;
}

int life_wait_healthy(struct cli *cli, uint64_t timeout_ms, struct cluster_view *ret_view,
		      struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	uint64_t commits[64] = {0};

	for (;;) {
		int rc = cluster_ask(cli, 1000, ret_view, e);
		if (rc)
			return rc;
		note_commits(ret_view, commits);
		if (ret_view->serves_well && has_caught_up(ret_view, commits))
			return 0;
		if (cli_interrupted() || clock_mono_ms() >= deadline_ms)
			return err_set(e, ERR_TIMEOUT,
				       "the cluster is not healthy within %.0f s: %s",
				       (double)timeout_ms / 1000, ret_view->verdict);
		cluster_view_done(ret_view);
		cli_sleep_ms(50);
	}
}
