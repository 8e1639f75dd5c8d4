/* Completion for the shell. The script never changes: it asks this program for the words, which
 * come from the command table, for nodes from the cluster file, and for paths of `drover fs` from
 * the cluster. */
#include "console/cli/complete.h"
#include "console/fs/commands/fs_complete.h"
#include "console/cli/cli.h"

#include <string.h>

static const char bash_script[] =
	"# Completion of drover for bash. The words come from the program itself.\n"
	"_drover()\n"
	"{\n"
	"\tlocal IFS=$'\\n'\n"
	"\t# shellcheck disable=SC2207\n"
	"\tCOMPREPLY=($(\"${COMP_WORDS[0]}\" completion words -- \"${COMP_WORDS[@]:1:COMP_CWORD}\" "
	"2>/dev/null))\n"
	"\t# No space after a directory.\n"
	"\t[[ ${COMPREPLY-} != *[:/] ]] || compopt -o nospace\n"
	"}\n"
	"complete -o default -F _drover drover\n";

/* words: the words after "drover"; the last one is still being typed. */
static int complete(struct cli *cli, int n, char **words)
{
	const char *const *line = (const char *const *)words;
	struct complete c;

	for (int i = 0; i + 2 < n; i++) {
		if (strcmp(words[i], "-c") == 0 || strcmp(words[i], "--config") == 0)
			cli->config = words[i + 1];
	}
	if (complete_find(&c, commands, n, line) && cli_load(cli, NULL) == 0) {
		for (uint32_t i = 0; i < cli->conf->nodes_n; i++)
			complete_add(&c, cli->conf->nodes[i].name);
	}
	const struct command *command = complete_command(commands, n, line);
	if (command && command->arguments && strstr(command->arguments, "PROXY") &&
	    (cli->conf || cli_load(cli, NULL) == 0)) {
		for (uint32_t i = 0; i < cli->conf->proxies_n; i++)
			complete_add(&c, cli->conf->proxies[i].host.name);
	}
	for (size_t i = 0; i < c.n; i++)
		printf("%s\n", c.words[i]);
	if (n > 2 && strcmp(words[0], "fs") == 0 && words[n - 1][0] != '-' &&
	    (cli->conf || cli_load(cli, NULL) == 0))
		fs_complete(cli, n, words);
	return EXIT_DONE;
}

static int run_completion(struct cli *cli)
{
	if (strcmp(cli->argv[0], "bash") == 0 && cli->argc == 1) {
		fputs(bash_script, stdout);
		return EXIT_DONE;
	}
	if (strcmp(cli->argv[0], "words") == 0)
		return complete(cli, cli->argc - 1, cli->argv + 1);
	return cli_usage(cli, "only bash is supported, not '%s'", cli->argv[0]);
}

const struct command command_completion = {
	.name = "completion",
	.arguments = "bash",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_READS,
	.help = "print the completion script for a shell",
	.details = "In ~/.bashrc: eval \"$(drover completion bash)\"",
	.run = run_completion,
};
