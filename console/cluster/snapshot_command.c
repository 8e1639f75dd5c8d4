/* drover snapshot */
#include "common/client_json.h"
#include "common/proto/wire.h"
#include "console/cluster/cluster.h"
#include "console/text/output.h"
#include "console/text/progress.h"
#include "console/cli/cli.h"
#include "console/cluster/lifecycle.h"

#include <inttypes.h>

struct snapshot_run {
	struct cli *cli;
	struct output_table *table;
	json_t *list;
	struct progress progress;
};

static void add(struct snapshot_run *run, const struct conf_node *node, json_t *one)
{
	json_int_t bytes = json_field_int(one, "bytes"), ms = json_field_int(one, "ms");

	table_cell(run->table, tint_of_node(node->id), "%s", node->name);
	table_cell(run->table, TINT_PLAIN, "%" PRId64, json_field_int(one, "group"));
	table_cell(run->table, TINT_PLAIN, "%s", json_field_text(one, "name"));
	table_cell(run->table, TINT_PLAIN, "%" PRId64, json_field_int(one, "index"));
	table_cell(run->table, TINT_PLAIN, "%" PRId64, (int64_t)bytes);
	table_cell(run->table, TINT_PLAIN, "%" PRId64, json_field_int(one, "files"));
	table_cell(run->table, TINT_PLAIN, "%" PRId64, (int64_t)ms);
	json_object_set_new(one, "node_id", json_integer(node->id));
	json_object_set_new(one, "node", json_string(node->name));
	json_array_append(run->list, one);
}

static int copy_group(struct snapshot_run *run, const struct conf_node *node, uint32_t group,
		      struct err *e)
{
	uint32_t timeout_ms = (uint32_t)cli_duration_ms(run->cli, "timeout");
	struct buf request;
	json_t *list;

	progress_step(&run->progress, "%s: copying group %u of 0 to %u ...", node->name, group,
		      run->cli->conf->shards);
	buf_init(&request, 16);
	wire_varint(&request, group);
	int rc = client_call_json(run->cli->client, node->id, RPC_SNAPSHOT, buf_slice(&request),
				  timeout_ms, &list, e);
	if (rc == 0 && !json_is_array(list))
		rc = err_set(e, ERR_PROTOCOL, "the response is not a JSON array");
	for (size_t i = 0; rc == 0 && i < json_array_size(list); i++)
		add(run, node, json_array_get(list, i));
	json_decref(list);
	buf_done(&request);
	progress_end(&run->progress);
	return rc < 0 ? err_wrap(e, "%s, group %u", node->name, group) : rc;
}

/* Continues after a node has failed. Returns the exit code of the first failure. */
static int copy_all(struct snapshot_run *run, const struct node_set *set)
{
	struct cli *cli = run->cli;
	int code = EXIT_DONE;

	for (uint32_t i = 0; i < set->n; i++) {
		struct err e = {0};
		int rc = 0;
		for (uint32_t g = 0; g <= cli->conf->shards && rc == 0 && !cli_interrupted(); g++) {
			if (!cli_given(cli, "group") || cli_number(cli, "group") == (int64_t)g)
				rc = copy_group(run, set->nodes[i], g, &e);
		}
		int failed = rc ? cli_fail(cli, &e) : EXIT_DONE;
		code = code ? code : failed;
	}
	return code;
}

static int run_snapshot(struct cli *cli)
{
	static const struct column columns[] = {
		{"node", "NODE", ALIGN_LEFT},	 {"group", "GROUP", ALIGN_RIGHT},
		{"name", "NAME", ALIGN_LEFT},	 {"index", "INDEX", ALIGN_RIGHT},
		{"bytes", "BYTES", ALIGN_RIGHT}, {"files", "FILES", ALIGN_RIGHT},
		{"ms", "MS", ALIGN_RIGHT},
	};
	struct snapshot_run run = {
		.cli = cli,
		.table = table_new(columns, sizeof columns / sizeof columns[0]),
		.list = json_array(),
	};
	struct node_set set;
	struct err e = {0};
	int rc = life_learn_members(cli, &e), code = EXIT_DONE;

	if (rc == 0)
		rc = cli_nodes(cli, cli->argc, cli->argv, &set, &e);
	progress_init(&run.progress);
	if (rc == 0 && cli_given(cli, "group") &&
	    (cli_number(cli, "group") < 0 || cli_number(cli, "group") > (int64_t)cli->conf->shards))
		rc = err_set(&e, ERR_INVALID,
			     "there is no group %" PRId64 ": the groups are 0 to %u",
			     cli_number(cli, "group"), cli->conf->shards);
	if (rc == 0 && cli_connect(cli)) {
		e = cli->err;
		rc = e.code;
	}
	if (rc == 0)
		code = copy_all(&run, &set);
	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_incref(run.list));
	else if (table_rows(run.table) > 0 || cli->output == OUTPUT_TSV)
		table_print(run.table, stdout, cli->output, cli->color, "\n");
	table_free(run.table);
	json_decref(run.list);
	if (rc)
		return cli_fail(cli, &e);
	return cli_interrupted() ? EXIT_INTERRUPTED : code;
}

static const struct flag snapshot_flags[] = {
	{"group", 'g', FLAG_NUMBER, "N", NULL, "only this group; 0 is meta (default: all)"},
	{"timeout", 't', FLAG_DURATION, "TIME", "10m", "time limit for each group"},
	{0},
};

const struct command command_snapshot = {
	.name = "snapshot",
	.arguments = "NODE...",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "take a snapshot of a node's data and compact its log",
	.details = "Copies each group's databases as of one log index into the node's data "
		   "directory, without blocking writes. Lagging nodes, replicas and backups use "
		   "the snapshot; it is kept for ten minutes after its last use. The log is then "
		   "compacted as far as the settings keep_entries and keep_mb allow. Nodes do this "
		   "automatically when needed. Requires the admin role.",
	.flags = snapshot_flags,
	.run = run_snapshot,
};
