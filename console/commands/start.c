/* start, stop, restart, kill, pause, resume. */
#include "console/cluster/lifecycle.h"
#include "console/commands/restart_nodes.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"

#include <signal.h>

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

static int run_start(struct cli *cli)
{
	struct node_set set;
	struct outcomes o;
	struct err e = {0};

	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e) ||
	    life_start(cli, &set, cli_duration_ms(cli, "timeout"), &o, &e))
		return cli_fail(cli, &e);
	outcomes_print(cli, &o);
	return outcomes_code(&o);
}

static int run_stop(struct cli *cli)
{
	struct node_set set;
	struct outcomes o;
	struct err e = {0};
	int code;

	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	int omitted = life_report_omitted(cli, &set);
	if (!life_consent(cli, &set, "stop", &code))
		return code ? code : omitted;
	life_record(cli, &set, "stop");
	life_stop(&set, cli_duration_ms(cli, "timeout"), &o);
	outcomes_print(cli, &o);
	code = outcomes_code(&o);
	return code ? code : omitted;
}

static int take_away(struct cli *cli, const char *verb, int number)
{
	struct node_set set;
	struct outcomes o;
	struct err e = {0};
	int code;

	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	if (!life_consent(cli, &set, verb, &code))
		return code;
	life_record(cli, &set, verb);
	life_signal(&set, number, &o);
	outcomes_print(cli, &o);
	return outcomes_code(&o);
}

static int run_kill(struct cli *cli)
{
	return take_away(cli, "kill", SIGKILL);
}

static int run_pause(struct cli *cli)
{
	return take_away(cli, "pause", SIGSTOP);
}

static int run_resume(struct cli *cli)
{
	struct node_set set;
	struct outcomes o;
	struct err e = {0};

	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	life_signal(&set, SIGCONT, &o);
	outcomes_print(cli, &o);
	return outcomes_code(&o);
}

static int run_restart(struct cli *cli)
{
	struct node_set set;
	struct err e = {0};

	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	int omitted = life_report_omitted(cli, &set);
	int code = restart_nodes(cli, &set, "restart", false);
	return code ? code : omitted;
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
	.run = run_stop,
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
	.run = run_kill,
};

const struct command command_pause = {
	.name = "pause",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "freeze nodes with SIGSTOP to simulate a hung machine",
	.run = run_pause,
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
