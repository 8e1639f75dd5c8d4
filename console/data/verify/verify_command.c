/* drover verify */
#include "console/cluster/members.h"
#include "console/cluster/reach.h"
#include "console/cli/cli.h"
#include "console/cluster/control/control.h"
#include "console/data/verify/digest.h"
#include "console/text/output.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct verdict {
	bool differs;
	bool missing; /* some node did not report */
	json_t *groups;
};

static json_t *group_json(const struct digest_group *g)
{
	json_t *digests = json_object(), *namespaces = json_object();

	for (uint32_t i = 0; i < g->n; i++) {
		const struct digest_node *row = &g->nodes[i];
		char id[16];
		snprintf(id, sizeof id, "%u", row->node->id);
		json_object_set_new(digests, id,
				    row->namespaces && !row->part ? json_string(row->hex)
								  : json_null());
		json_object_set(namespaces, id, row->namespaces ? row->namespaces : json_null());
	}
	return json_pack("{s:i,s:I,s:o,s:O,s:o}", "group", (int)g->group, "index",
			 (json_int_t)g->index, "digests", digests, "different", g->different,
			 "namespaces", namespaces);
}

/* Returns the last column: the result, or why there is no digest. */
static const char *found(const struct digest_node *row)
{
	if (!row->namespaces)
		return row->why;
	if (row->part)
		return row->differs ? "its part DIFFERS" : "its part is the same";
	return row->differs ? "DIFFERS" : "same";
}

static void add_rows(struct output_table *t, const struct digest_group *g)
{
	for (uint32_t i = 0; i < g->n; i++) {
		const struct digest_node *row = &g->nodes[i];
		enum tint tint = !row->namespaces ? TINT_WARN : row->differs ? TINT_BAD : TINT_GOOD;
		table_cell(t, TINT_PLAIN, "%u", g->group);
		table_cell(t, TINT_PLAIN, "%" PRIu64, g->index);
		table_cell(t, tint_of_node(row->node->id), "%s", row->node->name);
		table_cell(t, tint, "%s", row->namespaces && !row->part ? row->hex : "-");
		table_cell(t, tint, "%s", found(row));
	}
}

/* Prints " (tables t1, t2)", if they are known. */
static void tell_tables(const struct digest_group *g, const char *namespace)
{
	json_t *tables = digest_tables_differing(g, namespace);
	size_t n = json_array_size(tables);

	for (size_t i = 0; i < n; i++)
		fprintf(stderr, "%s%s%s",
			i	? ", "
			: n > 1 ? " (tables "
				: " (table ",
			json_string_value(json_array_get(tables, i)), i + 1 < n ? "" : ")");
	json_decref(tables);
}

/* Explains a difference that is only in generated columns. Returns false for any other
 * difference. */
static bool tell_generated(const struct digest_group *g, const char *namespace)
{
	json_t *tables = digest_generated_differing(g, namespace), *own = NULL;
	size_t n = json_array_size(tables);
	json_t *others = digest_tables_differing(g, namespace);
	bool only = n > 0 && json_array_size(others) == 0;

	for (uint32_t k = 0; k < g->n; k++) {
		json_t *hex = json_object_get(g->nodes[k].namespaces, namespace);
		if (!hex || g->nodes[k].part)
			continue;
		only &= !own || json_equal(own, hex);
		own = hex;
	}
	if (only) {
		fprintf(stderr, " in the stored generated columns of");
		for (size_t i = 0; i < n; i++)
			fprintf(stderr, "%s %s", i ? "," : "",
				json_string_value(json_array_get(tables, i)));
		fprintf(stderr, "; give all nodes the same version of SQLite\n");
	}
	json_decref(tables);
	json_decref(others);
	return only;
}

/* Prints the namespaces that differ, with each node's digest. */
static void tell_differences(const struct digest_group *g)
{
	for (size_t i = 0; i < json_array_size(g->different); i++) {
		const char *name = json_string_value(json_array_get(g->different, i));
		fprintf(stderr, "drover verify: group %u, namespace %s differs at index %" PRIu64,
			g->group, name, g->index);
		if (tell_generated(g, name))
			continue;
		tell_tables(g, name);
		fputc(':', stderr);
		for (uint32_t k = 0; k < g->n; k++) {
			const struct digest_node *row = &g->nodes[k];
			const char *hex = json_string_value(json_object_get(row->namespaces, name));
			if (row->namespaces)
				fprintf(stderr, " %s %.8s", row->node->name, hex ? hex : "(none)");
		}
		fputs("\n", stderr);
	}
}

/* The published port of a disconnected container only yields a misleading error. */
static void explain_missing(struct digest_node *row)
{
	struct control_look look;

	if (row->namespaces || row->node->control != CONF_CONTROL_CONTAINER)
		return;
	control_of(row->node)->look(row->node, &look);
	if (look.lacks == CONTROL_LACKS_NETWORK)
		snprintf(row->why, sizeof row->why,
			 "its container is disconnected or has the wrong address; run 'drover heal "
			 "%s'",
			 row->node->name);
}

static int verify_group(struct cli *cli, uint32_t group, struct output_table *t, struct verdict *v,
			struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX];
	struct digest_group *g = calloc(1, sizeof *g);
	uint32_t n = 0;
	int rc;

	if (!g)
		return err_set(e, ERR_NOMEM, "out of memory for the digests");
	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		if (!cli->conf->nodes[i].removed)
			nodes[n++] = &cli->conf->nodes[i];
	}
	rc = digest_ask(cli->client, nodes, n, group, (uint32_t)cli_duration_ms(cli, "timeout"),
			cli_interrupted, g, e);
	if (rc == 0) {
		v->differs |= g->differs;
		for (uint32_t i = 0; i < g->n; i++) {
			v->missing |= g->nodes[i].namespaces == NULL;
			explain_missing(&g->nodes[i]);
		}
		json_array_append_new(v->groups, group_json(g));
		add_rows(t, g);
		tell_differences(g);
		digest_group_done(g);
	}
	free(g);
	return rc;
}

static void print_verdict(struct cli *cli, const struct verdict *v, const struct output_table *t)
{
	if (cli->output == OUTPUT_JSON) {
		output_json(stdout, json_pack("{s:b,s:O}", "ok", !v->differs, "groups", v->groups));
		return;
	}
	table_print(t, stdout, cli->output, cli->color, "\n");
	if (cli->output != OUTPUT_TABLE)
		return;
	if (v->differs)
		printf("The nodes' data DIFFERS.\n"
		       "'drover status' says whether it is being repaired; see 'Nodes have "
		       "different data' in drover-troubleshooting(7).\n");
	else if (v->missing)
		printf("No difference was found, but not every node could be compared.\n");
	else
		printf("All nodes hold the same data.\n");
}

static int run_verify(struct cli *cli)
{
	static const struct column columns[] = {
		{"group", "GROUP", ALIGN_RIGHT}, {"index", "INDEX", ALIGN_RIGHT},
		{"node", "NODE", ALIGN_LEFT},	 {"digest", "DIGEST", ALIGN_LEFT},
		{"result", "", ALIGN_LEFT},
	};
	struct verdict v = {.groups = json_array()};
	json_t *list;
	struct output_table *t = table_new(columns, 5);
	struct err e = {0};
	int rc = 0;

	if (!t || !v.groups)
		rc = err_set(&e, ERR_NOMEM, "out of memory for the result");
	/* Uses the current members, even if cluster.ini is outdated. */
	if (!rc && members_list(cli, &list, &e) == 0)
		json_decref(list);
	else if (!rc)
		rc = reach_check_key(cli, &e);
	if (!rc && cli_connect(cli)) {
		e = cli->err;
		rc = e.code;
	}
	for (uint32_t group = 0; !rc && group <= cli->conf->shards; group++)
		rc = verify_group(cli, group, t, &v, &e);
	if (!rc)
		print_verdict(cli, &v, t);
	table_free(t);
	json_decref(v.groups);
	if (rc)
		return cli_fail(cli, &e);
	return v.differs ? EXIT_VIOLATION : v.missing ? EXIT_DEGRADED : EXIT_DONE;
}

static const struct flag verify_flags[] = {
	{"timeout", 't', FLAG_DURATION, "TIME", "30s", "time limit for each group"},
	{0},
};

const struct command command_verify = {
	.name = "verify",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "compare all nodes' data at the same log entry",
	.details = "Appends a marker to each group's log; each node reports a digest of its data "
		   "at that entry, without blocking writes. Replicas with filters are compared on "
		   "the tables that they hold. Exit codes: 7 the data differs (the namespaces are "
		   "listed), 3 it matches but some nodes did not respond.",
	.flags = verify_flags,
	.run = run_verify,
};
