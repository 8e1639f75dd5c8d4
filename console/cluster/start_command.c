/* start, stop, restart, kill, pause, resume. */
#include "console/cluster/lifecycle.h"
#include "console/cluster/restart_nodes.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"

#include <signal.h>
#include <string.h>

static const struct flag wait_flags[] = {
	{"timeout", 't', FLAG_DURATION, "TIME", "30s", "time limit for each step"},
	{0},
};

static const struct flag restart_flags[] = {
	{"rolling", 'r', FLAG_BOOL, NULL, NULL,
	 "one node at a time, waiting until the cluster is healthy and has caught up"},
	{"timeout", 't', FLAG_DURATION, "TIME", "30s", "time limit for each step"},
	{0},
};

static int report_started(struct cli *cli, const struct node_set *set, const struct outcomes *o)
{
	outcomes_print(cli, o);
	return outcomes_code(o) ? outcomes_code(o) : life_report_omitted_down(cli, set);
}

static int run_start(struct cli *cli)
{
	struct node_set set;
	struct outcomes o;
	struct err e = {0};

	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e) ||
	    life_start(cli, &set, cli_duration_ms(cli, "timeout"), &o, &e))
		return cli_fail(cli, &e);
	return report_started(cli, &set, &o);
}

static int run_resume(struct cli *cli)
{
	struct node_set set;
	struct outcomes o;
	struct err e = {0};

	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	life_signal(&set, SIGCONT, &o);
	return report_started(cli, &set, &o);
}

static int take_down(struct cli *cli, struct node_set *set)
{
	const char *verb = cli->command->name;
	struct outcomes o;
	int code;

	if (!life_consent(cli, set, verb, &code))
		return code;
	life_record(cli, set, verb);
	if (strcmp(verb, "stop") == 0)
		life_stop(set, cli_duration_ms(cli, "timeout"), &o);
	else
		life_signal(set, strcmp(verb, "kill") == 0 ? SIGKILL : SIGSTOP, &o);
	outcomes_print(cli, &o);
	return outcomes_code(&o);
}

static int run_take_down(struct cli *cli)
{
	return life_run(cli, take_down);
}

static int restart(struct cli *cli, struct node_set *set)
{
	return restart_nodes(cli, set, "restart", false);
}

static int run_restart(struct cli *cli)
{
	return life_run(cli, restart);
}

const struct command command_start = {
	.name = "start",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "start nodes and wait until they respond",
	.details = "Running nodes are skipped. If an agent exits right after starting, the last "
		   "lines of its log are shown.",
	.flags = wait_flags,
	.run = run_start,
};

const struct command command_stop = {
	.name = "stop",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "stop nodes cleanly, handing over leadership first",
	.details = "Asks for confirmation if the quorum would be lost. Stopped nodes are skipped.",
	.flags = wait_flags,
	.run = run_take_down,
};

const struct command command_restart = {
	.name = "restart",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "stop and start nodes; --rolling: one at a time, without downtime",
	.flags = restart_flags,
	.run = run_restart,
};

const struct command command_kill = {
	.name = "kill",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "kill nodes with SIGKILL to simulate a crash",
	.details =
		"No acknowledged write is lost. Asks for confirmation if the quorum would be lost.",
	.run = run_take_down,
};

const struct command command_pause = {
	.name = "pause",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "freeze nodes with SIGSTOP to simulate a hung machine",
	.run = run_take_down,
};

const struct command command_resume = {
	.name = "resume",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "resume paused nodes (SIGCONT)",
	.run = run_resume,
};
