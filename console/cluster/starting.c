#include "console/cluster/starting.h"

#include "common/clock.h"
#include "console/cluster/abandoned_nodes.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/log_error_line.h"
#include "console/cluster/standing.h"
#include "console/cluster/control/engine.h"
#include "console/cli/cli.h"
#include "console/text/text.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TAIL_LINES 12
#define EXIT_WAIT_MS 30000

static int check_agent_file(const struct conf_node *node, struct agent_conf *scratch, struct err *e)
{
	char path[CONF_PATH_MAX + 32];

	if (!conf_is_here(node))
		return 0;
	control_path(node, CONTROL_INI_FILE, path, sizeof path);
	int rc = agent_conf_load(path, scratch, e);
	if (rc)
		return rc;
	if (scratch->id != node->id)
		return err_set(e, ERR_CONFIG,
			       "%s belongs to node %u, but cluster.ini assigns it to node %u", path,
			       scratch->id, node->id);
	return 0;
}

/* Finds the last error in the agent's log, if there is one. */
static bool last_error(const char *text, char *ret_text, size_t size)
{
	const char *found = NULL;

	for (const char *line = text; line; line = strchr(line, '\n')) {
		line += *line == '\n';
		const char *error = log_error_line(line).error;
		if (error)
			found = error;
	}
	if (!found)
		return false;
	snprintf(ret_text, size, " %.*s", (int)strcspn(found, "\n"), found);
	return true;
}

/* Returns the last error since the agent was started, or else the last lines of its log, each on an
 * indented line. */
static void log_tail(const struct conf_node *node, const struct control_started *started,
		     char *ret_text, size_t size)
{
	const struct control_log wanted = {.from = started->log_from, .lines = TAIL_LINES};
	char text[OUTCOME_TEXT_MAX / 2];
	int fd;

	ret_text[0] = 0;
	if (control_of(node)->open_log(node, &wanted, &fd, NULL))
		return;
	off_t from = lseek(fd, 0, SEEK_CUR), end = lseek(fd, 0, SEEK_END);
	if (started->log_to && end > from + started->log_to - started->log_from)
		end = from + started->log_to - started->log_from;
	if (end - from > (off_t)sizeof text - 1)
		from = end - (off_t)sizeof text + 1;
	ssize_t n = pread(fd, text, (size_t)(end - from), from);
	close(fd);
	if (n <= 0)
		return;
	text[n] = 0;
	if (last_error(text, ret_text, size))
		return;
	char *start = text + n;
	for (int lines = 0; start > text; start--) {
		if (start[-1] == '\n' && start < text + n && ++lines == TAIL_LINES)
			break;
	}
	struct text t = text_in(ret_text, size);
	for (char *line = strtok(start, "\n"); line; line = strtok(NULL, "\n"))
		text_put(&t, "\n    %s", line);
}

/* A killed agent keeps its files and ports until its last write to the disk has returned. */
static bool is_exiting(const struct conf_node *node, const struct control_look *look)
{
	return node->control == CONF_CONTROL_LOCAL && look->state == CONTROL_RUNNING && !look->pid;
}

/* Starts one node, or sets its outcome if it cannot be started. Returns true if it is starting. */
static bool launch(struct outcome *o, struct control_started *ret_started)
{
	const struct control_ops *ops = control_of(o->node);
	struct control_look look;
	struct err e = {0};
	uint64_t until_ms = clock_mono_ms() + EXIT_WAIT_MS;

	for (ops->look(o->node, &look); is_exiting(o->node, &look); ops->look(o->node, &look)) {
		if (clock_mono_ms() > until_ms || cli_interrupted()) {
			outcome_conclude(o, EXIT_FAILED, "failed",
					 "its previous process is still exiting; try again");
			return false;
		}
		usleep(10000);
	}
	o->pid = look.pid;
	if (look.state == CONTROL_RUNNING) {
		outcome_conclude(o, EXIT_DONE, "already_running", "already running, pid %d",
				 (int)look.pid);
		return false;
	}
	if (look.state == CONTROL_PAUSED) {
		outcome_conclude(o, EXIT_FAILED, "failed",
				 "is running but paused, pid %d; use 'drover resume %s'",
				 (int)look.pid, o->node->name);
		return false;
	}
	if (ops->start(o->node, ret_started, &e)) {
		outcome_conclude(o, cli_exit_code(e.code), "failed", "%s", e.text);
		return false;
	}
	o->pid = ret_started->pid;
	return true;
}

/* The same for an agent that may run: stops and starts it in one step. */
static bool relaunch(struct outcome *o, const struct control_restart *how,
		     struct control_started *ret_started)
{
	char tail[OUTCOME_TEXT_MAX - 500] = "";
	struct err e = {0};
	int rc = control_of(o->node)->restart(o->node, how, ret_started, &e);

	o->pid = ret_started->pid;
	if (rc == 0)
		return true;
	if (o->pid)
		log_tail(o->node, ret_started, tail, sizeof tail);
	outcome_conclude(o, cli_interrupted() ? EXIT_INTERRUPTED : cli_exit_code(rc), "failed",
			 "%s%s%s", e.text, tail[0] ? "; its output:" : "", tail);
	return false;
}

struct starting {
	struct outcome *outcome;
	const struct control_restart *restart; /* not NULL: stop the agent first if it runs */
	struct control_started started;
	bool is_on_its_way;
	bool has_ended;
	char how[64];
	uint64_t look_ms; /* time of the next check whether it lives */
};

static void launch_one(void *ctx, size_t i)
{
	struct starting *s = (struct starting *)ctx + i;

	if (s->restart && control_of(s->outcome->node)->restart)
		s->is_on_its_way = relaunch(s->outcome, s->restart, &s->started);
	else
		s->is_on_its_way = launch(s->outcome, &s->started);
	/* Most agents serve before the first check. */
	s->look_ms = clock_mono_ms() + 4 * control_of(s->outcome->node)->look_every_ms;
}

static void look_for_end(void *ctx, size_t i)
{
	struct starting *s = (struct starting *)ctx + i;
	const struct control_ops *ops = control_of(s->outcome->node);

	if (clock_mono_ms() < s->look_ms)
		return;
	s->has_ended = ops->ended(s->outcome->node, &s->started, s->how, sizeof s->how);
	s->look_ms = clock_mono_ms() + ops->look_every_ms;
}

/* Calls `act` for each node, in parallel where that saves time. */
static void each_starting(struct starting *all, size_t n, void (*act)(void *ctx, size_t i))
{
	const struct conf_node *nodes[CONF_NODES_MAX];

	for (size_t i = 0; i < n; i++)
		nodes[i] = all[i].outcome->node;
	control_each(nodes, n, act, all);
}

/* Removes nodes whose process has ended. The others stay in order. */
static size_t drop_dead(struct starting *pending, size_t n)
{
	size_t left = 0;

	each_starting(pending, n, look_for_end);
	for (size_t i = 0; i < n; i++) {
		struct outcome *o = pending[i].outcome;
		const char *how = pending[i].how;
		char tail[OUTCOME_TEXT_MAX - 200];
		if (!pending[i].has_ended) {
			pending[left++] = pending[i];
			continue;
		}
		log_tail(o->node, &pending[i].started, tail, sizeof tail);
		bool silent = !tail[0];
		if (silent && o->node->control == CONF_CONTROL_SSH)
			snprintf(tail, sizeof tail,
				 "; if systemd runs it, see 'journalctl -u droverd@%s-%s' on its "
				 "host",
				 o->node->network, o->node->name);
		outcome_conclude(o, EXIT_FAILED, "failed",
				 "exited immediately after starting (%s)%s%s", how,
				 silent ? " with no output" : "; its output:", tail);
		o->pid = 0;
	}
	return left;
}

/* Whether the agent serves. The answer must come from this process, because another one may still
 * hold the port, in which case ours will fail soon. An agent answers before its other ports are
 * open, and one of those may be in use; `serving` reports that, but not in older agents. */
static bool serves(const json_t *status, pid_t pid)
{
	return status && json_field_int(status, "pid") == pid &&
	       !json_is_false(json_object_get(status, "serving"));
}

/* Asks the pending nodes and removes those that serve. */
static int drop_answering(struct cli *cli, struct starting *pending, size_t *n, uint64_t begun_ms,
			  uint32_t timeout_ms, struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX] = {0};
	json_t *status[CONF_NODES_MAX];
	char why[CONF_NODES_MAX][160];
	size_t left = 0;

	for (size_t i = 0; i < *n; i++)
		nodes[i] = pending[i].outcome->node;
	int rc = cluster_ask_nodes(cli, nodes, *n, timeout_ms, status, why, e);
	if (rc)
		return rc;
	for (size_t i = 0; i < *n; i++) {
		struct outcome *o = pending[i].outcome;
		if (serves(status[i], o->pid)) {
			o->ms = clock_mono_ms() - begun_ms;
			outcome_conclude(o, EXIT_DONE, "started", "started, pid %d", (int)o->pid);
		} else {
			pending[left++] = pending[i];
		}
		json_decref(status[i]);
	}
	*n = left;
	return 0;
}

static void say_waiting(struct starting *pending, size_t n)
{
	fprintf(stderr, "waiting for");
	for (size_t i = 0; i < n; i++)
		fprintf(stderr, "%s %s", i ? "," : "", pending[i].outcome->node->name);
	fprintf(stderr, " to respond ...\n");
}

static int await_starting(struct cli *cli, struct starting *pending, size_t n, uint64_t timeout_ms,
			  struct err *e)
{
	uint64_t begun_ms = clock_mono_ms(), now_ms = begun_ms;
	bool printed = false;

	while ((n = drop_dead(pending, n)) > 0 && !cli_interrupted()) {
		uint64_t left_ms = begun_ms + timeout_ms - now_ms;
		/* Each attempt connects anew, so its timeout grows, to allow for a slow host or
		 * link. */
		uint64_t attempt_ms = 300 + (now_ms - begun_ms) / 2;
		int rc = drop_answering(cli, pending, &n, begun_ms,
					(uint32_t)(left_ms < attempt_ms ? left_ms + 1 : attempt_ms),
					e);
		if (rc)
			return rc;
		now_ms = clock_mono_ms();
		if (n == 0 || now_ms - begun_ms >= timeout_ms)
			break;
		if (!printed && !cli->quiet && now_ms - begun_ms > 2000) {
			say_waiting(pending, n);
			printed = true;
		}
		cli_sleep_ms(20);
	}
	for (size_t i = 0; i < n; i++) {
		struct outcome *o = pending[i].outcome;
		if (cli_interrupted())
			outcome_conclude(o, EXIT_INTERRUPTED, "failed",
					 "started, pid %d; wait interrupted", (int)o->pid);
		else
			outcome_conclude(o, EXIT_TIMED_OUT, "failed",
					 "started, pid %d, but did not respond at %s within %.0f "
					 "s; see 'drover logs %s'",
					 (int)o->pid, o->node->rpc, (double)timeout_ms / 1000,
					 o->node->name);
	}
	return 0;
}

static void refuse_abandoned(struct outcome *o, const struct conf_node *by)
{
	outcome_conclude(o, EXIT_REFUSED, "refused",
			 "not started: %s was recovered without it (droverd recover "
			 "--force-new-cluster), and the old nodes would form a second cluster; "
			 "'drover member remove %s' removes it from cluster.ini",
			 by->name, o->node->name);
}

static int start_all(struct cli *cli, const struct node_set *set,
		     const struct control_restart *restart, uint64_t timeout_ms,
		     struct outcomes *ret_outcomes, struct err *e)
{
	struct starting pending[CONF_NODES_MAX] = {0};
	struct agent_conf *scratch = malloc(sizeof *scratch);
	struct abandoned_nodes abandoned_nodes;
	const char *engine;
	size_t n = 0;
	int rc = scratch ? 0 : err_set(e, ERR_NOMEM, "no memory to read agent.ini");

	for (uint32_t i = 0; rc == 0 && i < set->n; i++)
		rc = check_agent_file(set->nodes[i], scratch, e);
	/* A missing container engine is reported once here, not for each node. */
	for (uint32_t i = 0; rc == 0 && i < set->n; i++)
		rc = set->nodes[i]->control == CONF_CONTROL_CONTAINER ? engine_choose(&engine, e)
								      : 0;
	free(scratch);
	if (rc == 0)
		rc = abandoned_nodes_read(cli->conf, &abandoned_nodes, e);
	/* Without a key, nobody could find out whether the nodes answer, so this fails before they
	 * are started. */
	if (rc == 0 && cli_connect(cli))
		rc = err_set(e, cli->err.code, "%s", cli->err.text);
	if (rc)
		return rc;
	outcomes_begin(ret_outcomes, set);
	for (uint32_t i = 0; i < set->n; i++) {
		struct outcome *o = &ret_outcomes->items[i];
		const struct conf_node *by = abandoned_nodes_by(&abandoned_nodes, o->node->id);
		if (by)
			refuse_abandoned(o, by);
		else
			pending[n++] = (struct starting){.outcome = o, .restart = restart};
	}
	each_starting(pending, n, launch_one);
	size_t launched = n;
	n = 0;
	for (size_t i = 0; i < launched; i++) {
		if (pending[i].is_on_its_way)
			pending[n++] = pending[i];
	}
	rc = await_starting(cli, pending, n, timeout_ms, e);
	if (rc == 0 && !cli_interrupted())
		standing_settle(cli, ret_outcomes);
	return rc;
}

int life_start(struct cli *cli, const struct node_set *set, uint64_t timeout_ms,
	       struct outcomes *ret_outcomes, struct err *e)
{
	return start_all(cli, set, NULL, timeout_ms, ret_outcomes, e);
}

/* If stopping a node fails, the restart ends with that outcome; otherwise only the start is
 * reported. */
int life_restart(struct cli *cli, const struct node_set *set, const struct control_restart *how,
		 struct outcomes *ret_outcomes, struct err *e)
{
	struct node_set from_here = {0};

	for (uint32_t i = 0; i < set->n; i++) {
		if (!control_of(set->nodes[i])->restart)
			from_here.nodes[from_here.n++] = set->nodes[i];
	}
	life_stop(&from_here, how->timeout_ms, ret_outcomes);
	if (outcomes_code(ret_outcomes) || cli_interrupted())
		return 0;
	return start_all(cli, set, how, how->timeout_ms, ret_outcomes, e);
}
