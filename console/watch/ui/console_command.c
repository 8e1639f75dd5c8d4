/* The full-screen console, on the cluster or on a recording of it. */
#include "console/cli/cli.h"
#include "console/watch/model/recording.h"
#include "console/watch/ui/app.h"

static const struct flag console_flags[] = {
	{"view", 0, FLAG_TEXT, CONF_VIEWS, NULL, "initial view (default: the last one used)"},
	{"record", 0, FLAG_TEXT, "FILE", NULL,
	 "record the session in a new file for 'drover replay'"},
	{"read-only", 0, FLAG_BOOL, NULL, NULL, "refuse every command that changes the cluster"},
	{"theme", 0, FLAG_TEXT, "dark|light|contrast|mono", NULL, "colours"},
	{"ascii", 0, FLAG_BOOL, NULL, NULL, "draw with ASCII characters only"},
	{0},
};

static int run_console(struct cli *cli)
{
	const struct app_options o = {
		.view = cli_text(cli, "view"),
		.theme = cli_text(cli, "theme"),
		.record = cli_text(cli, "record"),
		.read_only = cli_flag(cli, "read-only"),
		.ascii = cli_flag(cli, "ascii"),
	};

	return app_run(cli, &o);
}

const struct command command_console = {
	.name = "console",
	.arguments_max = 0,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_READS | COMMAND_TERMINAL,
	.help = "monitor and control the cluster in full screen; the default command",
	.details = "Press ? for the keys and q to quit; the cluster keeps running.",
	.flags = console_flags,
	.run = run_console,
};

static const struct flag replay_flags[] = {
	{"script", 0, FLAG_BOOL, NULL, NULL, "print the recorded commands as a shell script"},
	{"view", 0, FLAG_TEXT, CONF_VIEWS, NULL, "initial view (default: the last one used)"},
	{"theme", 0, FLAG_TEXT, "dark|light|contrast|mono", NULL, "colours"},
	{"ascii", 0, FLAG_BOOL, NULL, NULL, "draw with ASCII characters only"},
	{0},
};

static int run_replay(struct cli *cli)
{
	const struct app_options o = {
		.view = cli_text(cli, "view"),
		.theme = cli_text(cli, "theme"),
		.replay = cli->argv[0],
		.ascii = cli_flag(cli, "ascii"),
	};

	if (!cli_flag(cli, "script"))
		return app_run(cli, &o);
	return recording_script(cli->argv[0], stdout, &cli->err) ? cli_fail(cli, &cli->err)
								 : EXIT_DONE;
}

const struct command command_replay = {
	.name = "replay",
	.arguments = "FILE",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_READS | COMMAND_TERMINAL,
	.help = "replay a session recorded with 'drover --record FILE'",
	.details = "[ and ] move back and forward, | pauses, < and > change the speed. Needs no "
		   "cluster.",
	.flags = replay_flags,
	.run = run_replay,
};
