#include "console/cluster/cluster.h"
#include "console/sql/query.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

static const struct column columns[] = {
	{"node", "NODE", ALIGN_LEFT},
	{"id", "ID", ALIGN_RIGHT},
	{"protocol", "PROTOCOL", ALIGN_LEFT},
	{"user", "USER", ALIGN_LEFT},
	{"host", "HOST", ALIGN_LEFT},
	{"seconds", "SECONDS", ALIGN_RIGHT},
	{"running_ms", "RUNNING MS", ALIGN_RIGHT},
	{"statement", "STATEMENT", ALIGN_LEFT},
};

static void put_row(struct table *t, const json_t *s)
{
	bool runs = json_is_integer(json_object_get(s, "running_ms"));

	table_cell(t, TINT_PLAIN, "%s", json_field_text(s, "node"));
	table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(s, "id"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(s, "protocol"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(s, "user"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(s, "host"));
	table_cell(t, TINT_PLAIN, "%.1f", json_number_value(json_object_get(s, "seconds")));
	if (runs)
		table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(s, "running_ms"));
	else
		table_cell(t, TINT_DIM, "-");
	table_cell(t, TINT_PLAIN, "%s", runs ? json_field_text(s, "statement") : "");
}

/* Lists the sessions of every node that answers. */
static int list(struct cli *cli)
{
	json_t *all = json_array();
	struct err e = {0};
	int rc = 0;

	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		const struct conf_node *node = &cli->conf->nodes[i];
		const struct query q = {.node = node->id,
					.sql = "SELECT * FROM system.sessions ORDER BY id"};
		json_t *rows = NULL;
		int failed = query_run(cli, &q, &rows, &e);
		if (failed) {
			fprintf(stderr, "drover sessions: %s: %s\n", node->name, e.text);
			rc = failed;
		}
		for (size_t k = 0; k < json_array_size(rows); k++)
			json_object_set_new(json_array_get(rows, k), "node",
					    json_string(node->name));
		if (rows)
			json_array_extend(all, rows);
		json_decref(rows);
	}
	if (cli->output == OUTPUT_JSON) {
		output_json(stdout, all);
		return rc ? EXIT_UNREACHABLE : EXIT_DONE;
	}
	struct table *t = table_new(columns, sizeof columns / sizeof columns[0]);
	for (size_t i = 0; t && i < json_array_size(all); i++)
		put_row(t, json_array_get(all, i));
	if (t)
		table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
	json_decref(all);
	return rc ? EXIT_UNREACHABLE : EXIT_DONE;
}

static int end_one(struct cli *cli)
{
	struct node_set set;
	struct err e = {0};
	char sql[64], *end;
	unsigned long long id = strtoull(cli->argv[2], &end, 10);

	if (*end || end == cli->argv[2])
		return cli_usage(cli, "'%s' is not a session id", cli->argv[2]);
	if (cluster_words_need_view(1, &cli->argv[1]))
		return cli_usage(cli, "give the node's name or id");
	if (cluster_resolve(cli->conf, NULL, 1, &cli->argv[1], 0, &set, &e))
		return cli_fail(cli, &e);
	if (set.n != 1)
		return cli_usage(cli, "name exactly one node");
	if (!cli_confirm(cli, "End session %llu of %s?", id, set.nodes[0]->name))
		return EXIT_REFUSED;
	snprintf(sql, sizeof sql, "KILL SESSION %llu", id);
	if (query_run(cli, &(struct query){.node = set.nodes[0]->id, .sql = sql}, NULL, &e))
		return cli_fail(cli, &e);
	printf("session %llu of %s was ended\n", id, set.nodes[0]->name);
	return EXIT_DONE;
}

static int run_sessions(struct cli *cli)
{
	if (cli->argc == 0)
		return list(cli);
	if (strcmp(cli->argv[0], "kill") != 0 || cli->argc != 3)
		return cli_usage(cli, "usage: sessions, or sessions kill NODE ID");
	if (cli->dry_run)
		return cli_usage(cli, "kill has no dry run");
	return end_one(cli);
}

const struct command command_sessions = {
	.name = "sessions",
	.arguments = "[kill NODE ID]",
	.arguments_max = 3,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "list HTTP and MySQL sessions and their running statements",
	.details = "Shows user, connection time and current statement for every node. 'kill' "
		   "closes a connection and cancels its work on that node.",
	.run = run_sessions,
};
