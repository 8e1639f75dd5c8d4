/* drover demo */
#include "console/cluster/testbed.h"
#include "console/cluster/control/cleanup.h"
#include "console/watch/ui/app.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <unistd.h>

#define LEADER_MS 30000

/* Runs `drover sql` on the cluster: a prompt, or what is on standard input. */
static int run_sql(struct testbed *t)
{
	char name[] = "sql", *argv[] = {name, NULL};
	struct err e = {0};

	if (cli_parse(&t->cli, command_find(name), 1, argv, &e))
		return cli_fail(&t->cli, &e);
	return t->cli.command->run(&t->cli);
}

static int run_console(struct testbed *t)
{
	char intro[CONF_PATH_MAX + 200];
	const struct app_options o = {.view = "dashboard", .intro = intro};

	snprintf(intro, sizeof intro,
		 "Type :stress and Enter to put load on these nodes; q stops them.\n"
		 "From another terminal:\n"
		 "drover -c %s",
		 t->cli.conf->path);
	return app_run(&t->cli, &o);
}

static int start(struct cli *cli, struct testbed **ret_testbed, struct err *e)
{
	const struct testbed_options o = {
		.command = cli->command, .nodes = (uint32_t)cli_number(cli, "nodes"), .shards = 1};
	int rc = testbed_new(ret_testbed, &o, e);

	if (!rc)
		rc = testbed_start(*ret_testbed, testbed_all(*ret_testbed), e);
	if (!rc)
		rc = testbed_leader(*ret_testbed, LEADER_MS, NULL, e);
	return rc;
}

static int run_demo(struct cli *cli)
{
	bool sql = cli_flag(cli, "sql");
	int64_t nodes = cli_number(cli, "nodes");
	struct testbed *t = NULL;
	char dir[CONF_PATH_MAX];
	struct err e = {0};
	int code;

	if (nodes < 1 || nodes > CONF_VOTERS_MAX)
		return cli_usage(cli, "--nodes must be 1 to %d", CONF_VOTERS_MAX);
	if (!sql && (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))) {
		fprintf(stderr, "drover demo: the console needs a terminal; with --sql it runs the "
				"SQL from standard input\n");
		return EXIT_REFUSED;
	}
	if (cleanup_start(&e))
		return cli_fail(cli, &e);
	cli_catch_end();
	if (start(cli, &t, &e)) {
		code = cli_fail(cli, &e);
		testbed_free(t, false);
		return code;
	}
	snprintf(dir, sizeof dir, "%s", t->dir);
	t->cli.own = cli->own;
	t->cli.output = cli->output;
	t->cli.color = cli->color;
	/* For the shells and commands that are started from here. */
	setenv("DROVER_CONFIG", t->cli.conf->path, 1);
	fprintf(stderr,
		"drover demo: created %u node%s in %s; from another terminal: drover -c %s\n",
		t->nodes, t->nodes > 1 ? "s" : "", dir, t->cli.conf->path);
	code = sql ? run_sql(t) : run_console(t);
	testbed_free(t, false);
	fflush(stdout);
	fprintf(stderr, "drover demo: stopped the nodes and removed %s\n", dir);
	return code;
}

static const struct flag demo_flags[] = {
	{"nodes", 0, FLAG_NUMBER, "N", "3", "number of nodes, 1 to 9"},
	{"sql", 0, FLAG_BOOL, NULL, NULL, "open an SQL prompt instead of the console"},
	{0},
};

const struct command command_demo = {
	.name = "demo",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_READS | COMMAND_TERMINAL,
	.help = "try drover on a temporary cluster that is removed on exit",
	.details =
		"Starts nodes on free ports, with their data in a temporary directory, and opens "
		"the console. On any exit the nodes are stopped and the directory is removed.\n\n"
		"Type ':stress' in the console to generate load. With --sql and no terminal, runs "
		"the SQL on standard input.",
	.flags = demo_flags,
	.run = run_demo,
};
