/* fault */
#include "console/testing/faults/fault_host.h"
#include "console/testing/faults/fault_os.h"
#include "console/testing/faults/fault_tell.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

#define ASK_MS 1000
#define TELL_MS 3000

/* --- add --- */

struct adding {
	struct cli *cli;
	struct cluster_view *view;
	struct fault_spec spec;
	struct fault_spec_options options;
	bool loses; /* there is a quorum now, but the fault may break it */
	bool by_os;
};

static int consider(struct adding *a, struct err *e)
{
	struct cli *cli = a->cli;
	const struct cluster_conf *conf = cli->conf;
	uint64_t voters = 0, running = 0;
	int rc = cluster_ask(cli, ASK_MS, a->view, e);

	if (rc)
		return rc;
	rc = fault_spec_parse(&a->spec, conf, a->view, cli->argc - 1, cli->argv + 1, &a->options,
			      e);
	if (rc)
		return rc;
	for (uint32_t i = 0; i < a->spec.faults_n && a->by_os && rc == 0; i++)
		rc = fault_os_check(&a->spec.faults[i], e);
	if (rc)
		return rc;
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		voters |= (uint64_t)(conf->nodes[i].role == CONF_VOTER) << i;
	for (uint32_t i = 0; i < a->view->n; i++)
		running |= (uint64_t)(a->view->nodes[i].state == NODE_UP)
			   << (a->view->nodes[i].conf - conf->nodes);
	a->loses = a->view->health != HEALTH_NO_QUORUM &&
		   fault_spec_can_lead(&a->spec, voters, running) == 0;
	return 0;
}

static int dry_run(const struct adding *a)
{
	const struct cluster_conf *conf = a->cli->conf;
	json_t *nodes = json_array();
	char text[OUTCOME_TEXT_MAX];

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		fault_spec_describe_node(&a->spec, i, text, sizeof text);
		if (!text[0])
			continue;
		if (a->cli->output != OUTPUT_JSON)
			printf("would inject: %s: %s\n", conf->nodes[i].name, text);
		json_array_append_new(nodes,
				      json_pack("{s:i,s:s,s:s}", "id", (int)conf->nodes[i].id,
						"name", conf->nodes[i].name, "text", text));
	}
	if (a->cli->output == OUTPUT_JSON)
		output_json(stdout,
			    json_pack("{s:b,s:O}", "loses_quorum", a->loses, "nodes", nodes));
	json_decref(nodes);
	return EXIT_DONE;
}

static int carry_out(struct adding *a)
{
	struct cli *cli = a->cli;
	struct outcomes *o = calloc(1, sizeof *o);
	struct err e = {0};
	int code = EXIT_FAILED;

	if (o && (a->by_os ? fault_tell_add_os(&a->spec, o, &e)
			   : fault_tell_add(cli, &a->spec, TELL_MS, o, &e))) {
		code = cli_fail(cli, &e);
	} else if (o) {
		outcomes_print(cli, o);
		code = outcomes_code(o);
	}
	free(o);
	return code;
}

static int add(struct adding *a)
{
	struct cli *cli = a->cli;
	struct err e = {0};
	char text[600];

	if (consider(a, &e))
		return cli_fail(cli, &e);
	if (cli->dry_run)
		return dry_run(a);
	fault_spec_describe(&a->spec, text, sizeof text);
	if (a->loses &&
	    !cli_confirm(cli,
			 "With '%s', possibly no node can reach a majority of the voters: writes "
			 "could fail for %.3g s, or until 'drover fault clear'.",
			 text, (double)a->options.for_ms / 1000))
		return EXIT_REFUSED;
	return carry_out(a);
}

static int run_add(struct cli *cli)
{
	struct adding a = {.cli = cli};
	int code;

	a.options = (struct fault_spec_options){
		.for_ms = cli_duration_ms(cli, "for"),
		.seed = cli_given(cli, "seed") ? (uint64_t)cli_number(cli, "seed") : cluster_seed(),
		.follow = cli_flag(cli, "follow")};
	if (a.options.for_ms < 1 || a.options.for_ms > FAULT_LEASE_MAX_MS)
		return cli_usage(cli, "--for must be 1ms to %uh, not %s",
				 FAULT_LEASE_MAX_MS / 3600000, cli_text(cli, "for"));
	if (!fault_tell_how(cli_text(cli, "how"), &a.by_os))
		return cli_usage(cli, "--how must be agents or os, not '%s'", cli_text(cli, "how"));
	if (a.by_os && (a.options.follow || cli_given(cli, "seed")))
		return cli_usage(cli, "--how os cannot be used with --%s: the kernel %s",
				 a.options.follow ? "follow" : "seed",
				 a.options.follow ? "does not know the leader"
						  : "draws its own random numbers");
	a.view = calloc(1, sizeof *a.view);
	if (!a.view)
		return EXIT_FAILED;
	code = add(&a);
	cluster_view_done(a.view);
	free(a.view);
	return code;
}

/* --- list --- */

static void put_where(struct output_table *t, const struct cluster_view *view, const json_t *fault)
{
	const char *ways = json_field_text(fault, "direction");
	const char *arrow = strcmp(ways, "in") == 0    ? "from "
			    : strcmp(ways, "out") == 0 ? "to "
						       : "";
	int64_t peer = json_field_int(fault, "peer_id");

	if (peer)
		table_cell(t, TINT_PLAIN, "%s%s", arrow, cluster_node_name(view, peer));
	else
		table_cell(t, TINT_DIM, "here");
}

/* Faults of the kernel have no count. */
static void put_count(struct output_table *t, const json_t *count)
{
	if (json_is_integer(count))
		table_cell(t, TINT_PLAIN, "%lld", (long long)json_integer_value(count));
	else
		table_cell(t, TINT_DIM, "-");
}

static void list_row(struct output_table *t, const struct cluster_view *view, const char *node,
		     const json_t *fault)
{
	const char *text = json_field_text(fault, "text");
	bool waits = json_is_false(json_object_get(fault, "active"));

	table_cell(t, TINT_PLAIN, "%s", node);
	table_cell(t, waits ? TINT_DIM : TINT_WARN, "%s",
		   text[0] ? text : json_field_text(fault, "kind"));
	put_where(t, view, fault);
	table_cell(t, TINT_PLAIN, "%.1f", (double)json_field_int(fault, "left_ms") / 1000);
	put_count(t, json_object_get(fault, "count"));
	put_count(t, json_object_get(fault, "lost"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(fault, "by"));
}

static json_t *list_json(const struct cluster_node *node, json_t *fault)
{
	json_t *row =
		json_pack("{s:i,s:s}", "node_id", (int)node->conf->id, "node", node->conf->name);

	json_object_update(row, fault);
	return row;
}

static void print_list(struct cli *cli, const struct cluster_view *view, json_t *by_hosts)
{
	static const struct column columns[] = {
		{"node", "NODE", ALIGN_LEFT},	  {"fault", "FAULT", ALIGN_LEFT},
		{"link", "LINK", ALIGN_LEFT},	  {"left_s", "LEFT s", ALIGN_RIGHT},
		{"count", "STRUCK", ALIGN_RIGHT}, {"lost", "LOST", ALIGN_RIGHT},
		{"by", "BY", ALIGN_LEFT},
	};
	struct output_table *t = table_new(columns, sizeof columns / sizeof columns[0]);
	json_t *list = json_array();

	for (uint32_t i = 0; i < view->n; i++) {
		json_t *faults = json_object_get(view->nodes[i].status, "faults");
		for (size_t k = 0; k < json_array_size(faults); k++) {
			json_t *fault = json_array_get(faults, k);
			list_row(t, view, view->nodes[i].conf->name, fault);
			json_array_append_new(list, list_json(&view->nodes[i], fault));
		}
	}
	for (size_t k = 0; k < json_array_size(by_hosts); k++) {
		const json_t *fault = json_array_get(by_hosts, k);
		list_row(t, view, json_field_text(fault, "node"), fault);
	}
	json_array_extend(list, by_hosts);
	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_incref(list));
	else if (cli->output == OUTPUT_TABLE && table_rows(t) == 0)
		printf("no faults are injected\n");
	else
		table_print(t, stdout, cli->output, cli->color, "\n");
	json_decref(list);
	table_free(t);
}

static int run_list(struct cli *cli)
{
	struct err e = {0};
	struct cluster_view *view = cluster_look(cli, ASK_MS, &e);
	uint64_t silent;
	int code = EXIT_DONE;

	if (!view)
		return cli_fail(cli, &e);
	json_t *by_hosts = fault_host_list(cli->conf, &silent);
	print_list(cli, view, by_hosts);
	json_decref(by_hosts);
	for (uint32_t i = 0; i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		if (node->state != NODE_PAUSED && node->state != NODE_UNREACHABLE)
			continue;
		fprintf(stderr, "drover fault: %s does not respond and may also have faults\n",
			node->conf->name);
		code = EXIT_UNREACHABLE;
	}
	if (silent) {
		char names[400];
		partition_names(silent, cli->conf, names, sizeof names);
		fprintf(stderr,
			"drover fault: the hosts of %s do not respond and may also have kernel "
			"faults\n",
			names);
		code = EXIT_UNREACHABLE;
	}
	cluster_view_free(view);
	return code;
}

/* --- the command --- */

extern const struct command command_heal;

static int run_fault(struct cli *cli)
{
	const char *what = cli->argv[0];

	if (strcmp(what, "add") == 0)
		return run_add(cli);
	if (strcmp(what, "list") == 0 && cli->argc == 1)
		return run_list(cli);
	if (strcmp(what, "list") == 0)
		return cli_usage(cli, "list takes no arguments, but was given '%s'", cli->argv[1]);
	if (strcmp(what, "clear") != 0)
		return cli_usage(cli, "unknown subcommand '%s'; use add, list or clear", what);
	if (cli->dry_run)
		return cli_usage(cli, "clear" CLI_NO_DRY_RUN "; use 'drover fault list'");
	cli->argc--;
	cli->argv++;
	return command_heal.run(cli);
}

static const struct flag flags[] = {
	{"for", 0, FLAG_DURATION, "TIME", "60s",
	 "add: the fault expires after this time, at most 1h"},
	{"how", 0, FLAG_TEXT, "agents|os", "agents",
	 "add: inject it in the agents or in their hosts' kernels"},
	{"seed", 0, FLAG_NUMBER, "N", NULL,
	 "add: seed that selects the affected messages or pages"},
	{"follow", 0, FLAG_BOOL, NULL, NULL, "add: move the fault when the leader changes"},
	{0},
};

const struct command command_fault = {
	.name = "fault",
	.arguments = "add TARGET... FAULT... | list | clear [NODE...]",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_DESTRUCTIVE | COMMAND_OUTPUT | COMMAND_NUMBERS,
	.help = "inject temporary network, disk and clock faults",
	.details =
		"TARGET is a link (n1:n2 in both directions, leader>followers in one) or a node, "
		"which for a link fault means all its links.\n\n"
		"Link faults: cut, delay 100ms or 100±20ms, loss 5%, duplicate 5%, reorder 5%, "
		"replay 1% (resends old messages), rate 64k (bytes per second), stall 500ms (holds "
		"messages, then releases them together), flap 2s (alternately cut and open); types "
		"append,heartbeat,ack,vote,read,transfer,snapshot,terms,ping,stream restricts a "
		"fault to those messages.\n"
		"Node faults: disk-full, disk-hang, disk-slow 10ms, fsync-stall 200ms, fsync-error "
		"(the agent exits), clock -500ms, drift 200ppm.\n"
		"Damage, if the node's agent.ini has damage_faults = yes: lose-write 1, flip-byte "
		"1, "
		"zero-page 1, misplace-page 1. The last three change that many random pages of its "
		"databases at once, or with 'in log' of its log. clear does not undo them.\n\n"
		"list shows each fault, who set it, its remaining time and how often it took "
		"effect. clear, like heal, removes all faults or those of the given nodes. Asks "
		"for confirmation if the quorum may be lost.",
	.flags = flags,
	.reads = "list",
	.run = run_fault,
};
