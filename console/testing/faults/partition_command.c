/* partition, heal */
#include "common/proto/fault.h"
#include "console/testing/faults/reconnect.h"
#include "console/testing/faults/fault_tell.h"
#include "console/text/output.h"
#include "console/cli/cli.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/cluster.h"

#include <stdlib.h>

#define ASK_MS 1000
#define TELL_MS 3000

struct cutting {
	struct cli *cli;
	struct cluster_view *view;
	struct partition partition;
	uint64_t for_ms;
	uint64_t can_lead; /* nodes by position that can lead during the partition */
	bool loses;	   /* there is a quorum now, but will be none then */
	bool by_os;
};

static uint64_t voters_of(const struct cluster_conf *conf)
{
	uint64_t voters = 0;

	for (uint32_t i = 0; i < conf->nodes_n; i++)
		voters |= (uint64_t)(conf->nodes[i].role == CONF_VOTER) << i;
	return voters;
}

static uint64_t running_of(const struct cluster_view *view)
{
	uint64_t running = 0;

	for (uint32_t i = 0; i < view->n; i++)
		running |= (uint64_t)(view->nodes[i].state == NODE_UP)
			   << (view->nodes[i].conf - view->conf->nodes);
	return running;
}

/* Parses the words and determines the effect on the current cluster. */
static int consider(struct cutting *c, struct err *e)
{
	struct cli *cli = c->cli;
	int rc = cluster_ask(cli, ASK_MS, c->view, e);

	if (rc)
		return rc;
	rc = partition_parse(&c->partition, cli->conf, c->view, cli->argc, cli->argv,
			     cli_text(cli, "one-way"), cluster_seed(), e);
	if (rc)
		return rc;
	struct partition none = {.n = cli->conf->nodes_n}, now;
	uint64_t voters = voters_of(cli->conf), running = running_of(c->view), left_ms;
	bool is_cut = partition_of_view(c->view, &now, &left_ms);
	c->can_lead = partition_can_lead(&c->partition, voters, running);
	c->loses =
		c->can_lead == 0 && partition_can_lead(is_cut ? &now : &none, voters, running) != 0;
	return 0;
}

static void describe_quorum(const struct cutting *c, char *ret_text, size_t size)
{
	const struct cluster_conf *conf = c->cli->conf;
	uint64_t without = partition_all(conf->nodes_n) & ~c->can_lead;
	char with_names[400], without_names[400];

	partition_names(c->can_lead, conf, with_names, sizeof with_names);
	partition_names(without, conf, without_names, sizeof without_names);
	if (!c->can_lead)
		snprintf(ret_text, size, "no quorum: no node can reach a majority, so writes fail");
	else if (!without)
		snprintf(ret_text, size, "each node can reach a majority");
	else
		snprintf(ret_text, size, "quorum: with %s; without: %s", with_names, without_names);
}

static const char *group_name(const struct cluster_node *node, unsigned group)
{
	return json_field_text(cluster_group(node, group), "name");
}

static bool keeps_leader(const struct cutting *c, const struct cluster_node *leader)
{
	return c->can_lead >> (leader - c->view->nodes) & 1;
}

/* Lists the groups that lose their leader. */
static void print_leaders(const struct cutting *c, FILE *f)
{
	for (unsigned group = 0; group <= c->view->conf->shards; group++) {
		const struct cluster_node *leader = cluster_leader(c->view, group);
		if (!leader || keeps_leader(c, leader))
			continue;
		fprintf(f, "  group %u (%s): %s loses leadership; %s\n", group,
			group_name(leader, group), leader->conf->name,
			c->can_lead ? "another node takes over" : "no node can take over");
	}
}

/* Printed before the cut. In the other output forms it goes to stderr, so that stdout contains only
 * rows. */
static void print_plan(const struct cutting *c)
{
	FILE *f = c->cli->output == OUTPUT_TABLE ? stdout : stderr;
	char shape[600], quorum[900];

	partition_describe(&c->partition, c->cli->conf, shape, sizeof shape);
	describe_quorum(c, quorum, sizeof quorum);
	fprintf(f, "%s%s for %.3g s\n  %s\n", c->cli->dry_run ? "would cut: " : "cut: ", shape,
		(double)c->for_ms / 1000, quorum);
	print_leaders(c, f);
}

static json_t *cuts_json(const struct cutting *c)
{
	const struct partition *p = &c->partition;
	json_t *cuts = json_array();

	for (uint32_t i = 0; i < p->n; i++) {
		for (uint32_t j = 0; j < p->n; j++) {
			if (partition_loses(p, i, j))
				json_array_append_new(
					cuts, json_pack("{s:i,s:i}", "from",
							(int)c->cli->conf->nodes[i].id, "to",
							(int)c->cli->conf->nodes[j].id));
		}
	}
	return cuts;
}

static json_t *groups_json(const struct cutting *c)
{
	json_t *groups = json_array();

	for (unsigned group = 0; group <= c->view->conf->shards; group++) {
		const struct cluster_node *leader = cluster_leader(c->view, group);
		json_array_append_new(
			groups, json_pack("{s:i,s:o,s:b}", "group", (int)group, "leader_id",
					  leader ? json_integer(leader->conf->id) : json_null(),
					  "keeps_leader", leader && keeps_leader(c, leader)));
	}
	return groups;
}

static json_t *plan_json(const struct cutting *c)
{
	const struct cluster_conf *conf = c->cli->conf;
	json_t *with = json_array();
	char shape[600];

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (c->can_lead >> i & 1)
			json_array_append_new(with, json_integer(conf->nodes[i].id));
	}
	partition_describe(&c->partition, conf, shape, sizeof shape);
	return json_pack("{s:s,s:I,s:b,s:o,s:o,s:o}", "partition", shape, "for_ms",
			 (json_int_t)c->for_ms, "quorum", c->can_lead != 0, "quorum_with", with,
			 "cuts", cuts_json(c), "groups", groups_json(c));
}

/* Reports for each node whether it was told. Returns the exit code. */
static int conclude(struct cli *cli, const struct outcomes *o, json_t *take_plan)
{
	int code = outcomes_code(o);

	if (cli->output != OUTPUT_JSON) {
		outcomes_print(cli, o);
		return code;
	}
	json_t *nodes = json_array();
	for (uint32_t i = 0; i < o->n; i++)
		json_array_append_new(nodes, json_pack("{s:i,s:s,s:b,s:s,s:s}", "id",
						       (int)o->items[i].node->id, "name",
						       o->items[i].node->name, "ok",
						       o->items[i].code == 0, "result",
						       o->items[i].did, "text", o->items[i].text));
	json_object_set_new(take_plan, "ok", json_boolean(code == 0));
	json_object_set_new(take_plan, "nodes", nodes);
	output_json(stdout, take_plan);
	return code;
}

static int carry_out(struct cutting *c)
{
	struct cli *cli = c->cli;
	struct outcomes *o = calloc(1, sizeof *o);
	struct err e = {0};
	json_t *plan = cli->output == OUTPUT_JSON ? plan_json(c) : NULL;
	int code;

	if (!o)
		return EXIT_FAILED;
	int rc = c->by_os ? fault_tell_partition_os(cli->conf, &c->partition, c->for_ms, o, &e)
			  : fault_tell_partition(cli, &c->partition, 0, c->for_ms, TELL_MS, o, &e);
	if (rc) {
		json_decref(plan);
		code = cli_fail(cli, &e);
	} else {
		code = conclude(cli, o, plan);
	}
	if (rc == 0 && code && fault_tell_unheld(&c->partition, o))
		fprintf(stderr, "drover partition: links with both ends unreachable were not cut; "
				"see 'drover status'\n");
	free(o);
	return code;
}

static int cut(struct cutting *c)
{
	struct cli *cli = c->cli;
	struct err e = {0};

	if (consider(c, &e))
		return cli_fail(cli, &e);
	if (cli->output != OUTPUT_JSON)
		print_plan(c);
	fflush(stdout);
	if (cli->dry_run) {
		if (cli->output == OUTPUT_JSON)
			output_json(stdout, plan_json(c));
		return c->loses ? EXIT_NO_QUORUM : EXIT_DONE;
	}
	if (c->loses && !cli_confirm(cli,
				     "No node will reach a majority of the voters: writes will "
				     "fail for %.3g s, or until 'drover heal'.",
				     (double)c->for_ms / 1000))
		return EXIT_REFUSED;
	return carry_out(c);
}

static int run_partition(struct cli *cli)
{
	struct cutting c = {.cli = cli, .for_ms = cli_duration_ms(cli, "for")};
	int code;

	if (c.for_ms < 1 || c.for_ms > FAULT_LEASE_MAX_MS)
		return cli_usage(cli, "--for must be 1ms to %uh, not %s",
				 FAULT_LEASE_MAX_MS / 3600000, cli_text(cli, "for"));
	if (!fault_tell_how(cli_text(cli, "how"), &c.by_os))
		return cli_usage(cli, "--how must be agents or os, not '%s'", cli_text(cli, "how"));
	c.view = calloc(1, sizeof *c.view);
	if (!c.view)
		return EXIT_FAILED;
	code = cut(&c);
	cluster_view_done(c.view);
	free(c.view);
	return code;
}

static int run_heal(struct cli *cli)
{
	struct outcomes *o = calloc(1, sizeof *o);
	struct node_set set = {0};
	struct err e = {0};
	int code;

	if (!o)
		return EXIT_FAILED;
	if (life_learn_members(cli, &e) ||
	    (cli->argc > 0 && cli_nodes(cli, cli->argc, cli->argv, &set, &e)) ||
	    reconnect_containers(cli, &set, &e) || fault_tell_heal(cli, &set, 0, TELL_MS, o, &e))
		code = cli_fail(cli, &e);
	else
		code = conclude(cli, o, json_object());
	free(o);
	return code;
}

static const struct flag partition_flags[] = {
	{"for", 0, FLAG_DURATION, "TIME", "60s",
	 "the partition expires after this time, at most 1h"},
	{"how", 0, FLAG_TEXT, "agents|os", "agents",
	 "drop the traffic in the agents or in their hosts' kernels"},
	{"one-way", 0, FLAG_TEXT, "A:B", NULL, "drop traffic from nodes A to nodes B only"},
	{0},
};

const struct command command_partition = {
	.name = "partition",
	.arguments = "[SIDES | ring | bridge NODE | isolate NODE...]",
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_DESTRUCTIVE | COMMAND_OUTPUT,
	.help = "cut the network between nodes temporarily",
	.details = "SIDES are comma-separated nodes, with slashes between the sides: 1,2/3. "
		   "Unnamed nodes form one more side. ring: each node reaches a different majority "
		   "(with three nodes none does, and there is no quorum). bridge: two halves, and "
		   "one node that reaches both. isolate: each of these nodes is alone. NODE is an "
		   "id, a name, leader, followers, minority or random. A partition replaces the "
		   "previous one. Only traffic between agents is dropped; drover and SQL clients "
		   "still reach all nodes. Asks for confirmation if the quorum would be lost.",
	.flags = partition_flags,
	.run = run_partition,
};

const struct command command_heal = {
	.name = "heal",
	.arguments = "[NODE...]",
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "clear partitions and other faults, on all nodes or on these",
	.details = "Clears faults before they expire and reconnects containers that were "
		   "disconnected from their network. It is safe to repeat.",
	.run = run_heal,
};
