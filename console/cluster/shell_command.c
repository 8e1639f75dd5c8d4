#include "console/cluster/control/control.h"
#include "console/cluster/shell_many.h"
#include "console/cli/cli.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/cluster.h"

#include <stdlib.h>
#include <string.h>

/* Finds the nodes; "1,2" names two. */
static int find_nodes(struct cli *cli, int n, char *const *words, struct node_set *ret_set,
		      struct err *e)
{
	char *all[CONF_NODES_MAX], text[4096] = "", *rest = NULL;
	size_t at = 0;
	int count = 0;

	for (int i = 0; i < n; i++)
		at += (size_t)snprintf(text + at, at < sizeof text ? sizeof text - at : 0, "%s,",
				       words[i]);
	if (at >= sizeof text)
		return err_set(e, ERR_INVALID, "too many nodes");
	for (char *word = strtok_r(text, ",", &rest); word; word = strtok_r(NULL, ",", &rest)) {
		if (count == CONF_NODES_MAX)
			return err_set(e, ERR_INVALID, "too many nodes");
		all[count++] = word;
	}
	return cli_nodes(cli, count, all, ret_set, e);
}

/* A single word with special characters is a line for the shell, as with ssh: 'cd data; ls'. */
static bool is_line(char *const *command)
{
	return command[0] && !command[1] && strpbrk(command[0], " \t\n;&|<>()$`\\\"'*?[]#~={}!");
}

static int run_shell(struct cli *cli)
{
	/* If there is a program with exactly this name, it is run instead. */
	char sh[] = "/bin/sh", flag[] = "-c",
	     script[] = "if command -v \"$0\" >/dev/null 2>&1; then \"$0\"; else eval \"$0\"; fi";
	int before = cli->argc - cli->behind_dashes;
	int nodes_n = cli->behind_dashes < 0 || before == 0 ? 1 : before;
	char *const *command = cli->argv + nodes_n;
	char *const line[] = {sh, flag, script, cli->argv[nodes_n], NULL};
	struct node_set set;
	struct err e = {0};
	int code;

	if (find_nodes(cli, nodes_n, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	if (set.n != 1 && !command[0])
		return cli_usage(cli, "several nodes need a command, as in: all -- CMD");
	setenv("DROVER_CONFIG", cli->conf->path, 1);
	/* The exit code belongs to the command, so this is only a warning. */
	if (cluster_words_have(nodes_n, cli->argv, "all"))
		life_report_omitted(cli, &set);
	if (set.n != 1)
		return shell_many(cli, &set, command);
	const struct conf_node *node = set.nodes[0];
	setenv("DROVER_NODE", node->name, 1);
	if (control_of(node)->shell(node, is_line(command) ? line : command, &code, &e))
		return cli_fail(cli, &e);
	return code;
}

const struct command command_shell = {
	.name = "shell",
	.arguments = "NODE... [-- CMD...]",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_TERMINAL,
	.help = "run a shell or a command in nodes' directories on their hosts",
	.details = "Exits with the command's exit code. DROVER_NODE and DROVER_CONFIG are set. On "
		   "several nodes the command runs in parallel, and each line is prefixed with the "
		   "node's name.",
	.run = run_shell,
};
