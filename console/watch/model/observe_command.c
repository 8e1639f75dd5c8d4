/* drover observe: work that the console leaves to another process, because it may wait for ssh. */
#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"
#include "console/watch/model/past.h"

#include <stdlib.h>

#define SPAN_MS (7 * 86400000u)
#define REMOTE_LINES 200

static void print_news(void *ctx, const struct news *news)
{
	char *line = news_print(news);

	(void)ctx;
	if (line)
		puts(line);
	fflush(stdout);
	free(line);
}

static void look_at(void *ctx, size_t i)
{
	const struct conf_node *node = ((const struct node_set *)ctx)->nodes[i];
	struct news news = {.at_us = clock_steady_us(), .node = node->id, .kind = NEWS_LOOK};
	struct control_look look;

	control_look_all(&node, 1, &look);
	news.of = json_pack("{s:i,s:i,s:i}", "state", (int)look.state, "pid", (int)look.pid,
			    "lacks", (int)look.lacks);
	print_news(NULL, &news);
	news_done(&news);
}

static int run_observe(struct cli *cli)
{
	const struct past_options o = {
		.span_ms = SPAN_MS, .remote_lines = REMOTE_LINES, .take = print_news};
	struct node_set set;
	struct err e = {0};

	if (cli->argc == 0)
		return past_fetch(cli, &o, &e) ? cli_fail(cli, &e) : EXIT_DONE;
	if (cli_nodes(cli, cli->argc, cli->argv, &set, &e))
		return cli_fail(cli, &e);
	control_each(set.nodes, set.n, look_at, &set);
	return EXIT_DONE;
}

const struct command command_observe = {
	.name = "observe",
	.arguments = "[NODE...]",
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_READS | COMMAND_INTERNAL,
	.help = "for the console: print the cluster's history, or the state of nodes",
	.run = run_observe,
};
