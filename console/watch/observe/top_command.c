/* drover top */
#include "common/json.h"
#include "console/cli/event.h"
#include "console/text/display.h"
#include "console/text/text.h"
#include "console/watch/observe/observe.h"

#include <string.h>

static int list(struct cli *cli)
{
	int code = EXIT_DONE;
	struct err e = {0};
	int64_t most;
	json_t *rows;

	if (cli_number_within(cli, "number", 1, 100000, &most, &e) ||
	    observe_statements(cli, &rows, &e))
		return cli_fail(cli, &e);
	for (const json_t *row; row = json_array_get(rows, 0), json_field_text(row, "error")[0];
	     json_array_remove(rows, 0)) {
		fprintf(stderr, "drover top: the statements of %s are missing: %s\n",
			json_field_text(row, "node"), json_field_text(row, "error"));
		code = EXIT_DEGRADED;
	}

	for (size_t i = json_array_size(rows); i-- > 0;) {
		json_object_del(json_array_get(rows, i), "node");
		json_object_del(json_array_get(rows, i), "error");
		if (i >= (size_t)most)
			json_array_remove(rows, i);
	}

	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_incref(rows));
	else
		fields_print(stdout, observe_statement_fields, rows, cli->output, cli->color);
	json_decref(rows);
	return code;
}

/* Only the nodes whose clients ran the statement know it. */
static int show_plan(struct cli *cli, const struct node_set *up)
{
	json_t *request = json_pack("{s:s,s:I}", "what", "plan", "id",
				    (json_int_t)cli_number(cli, "plan")),
	       *steps = NULL;
	struct err e;
	const char *step;

	int rc = err_set(&e, ERR_UNREACHABLE, "no node responds; see 'drover status'");
	for (uint32_t i = 0; i < up->n && rc && rc != ERR_SQL; i++)
		rc = observe_call(cli, up->nodes[i]->id, request, &steps, &e);
	json_decref(request);
	if (rc)
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_JSON) {
		output_json(stdout, steps);
		return EXIT_DONE;
	}

	if (json_array_size(steps) == 0)
		puts("The statement searches no table.");
	for (size_t i = 0; (step = json_string_value(json_array_get(steps, i))); i++) {
		display_put(stdout, slice_str(step), SIZE_MAX);
		putchar('\n');
	}

	json_decref(steps);
	return EXIT_DONE;
}

static int reset(struct cli *cli, const struct node_set *up, const struct node_set *silent)
{
	json_t *request = json_pack("{s:s}", "what", "reset"), *response;
	uint32_t done = 0;
	struct err e;

	for (uint32_t i = 0; i < silent->n; i++)
		fprintf(stderr, "drover top: %s does not respond\n", silent->nodes[i]->name);
	for (uint32_t i = 0; i < up->n; i++) {
		if (observe_call(cli, up->nodes[i]->id, request, &response, &e)) {
			fprintf(stderr, "drover top: %s: %s\n", up->nodes[i]->name, e.text);
			continue;
		}

		json_decref(response);
		done++;
	}

	json_decref(request);
	if (done == 0)
		return EXIT_FAILED;
	event_record(cli, "reset the statement statistics");
	fprintf(cli->output == OUTPUT_TABLE ? stdout : stderr,
		"reset the statistics on %u of %u node%s\n", done, up->n + silent->n,
		text_plural(up->n + silent->n));
	return done == up->n + silent->n ? EXIT_DONE : EXIT_DEGRADED;
}

static int run_top(struct cli *cli)
{
	struct node_set up, silent;
	struct err e = {0};

	if (cli->argc && (strcmp(cli->argv[0], "reset") != 0 || cli_given(cli, "plan")))
		return cli_usage(cli, "usage: top [reset | --plan ID]");
	if (cli->argc == 0 && !cli_given(cli, "plan"))
		return list(cli);
	if (observe_nodes(cli, &up, &silent, &e))
		return cli_fail(cli, &e);
	return cli->argc ? reset(cli, &up, &silent) : show_plan(cli, &up);
}

static const struct flag flags[] = {
	{"number", 'n', FLAG_NUMBER, "N", "20", "number of statements"},
	{"plan", 0, FLAG_NUMBER, "ID", NULL, "show this statement's query plan"},
	{0},
};

const struct command command_top = {
	.name = "top",
	.arguments = "[reset]",
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "rank statements by their total time",
	.details = "Shows the statements of all nodes and protocols, without literals, since the "
		   "nodes started or 'top reset' was run. EXAM/ROW is the number of rows examined "
		   "for each row that a MySQL client's statement returned or changed; a high one "
		   "suggests a missing index. ERR counts errors, and LOCK is the time "
		   "spent waiting for locks. The same data is in system.statements. Exit code 3: "
		   "some nodes are missing.",
	.flags = flags,
	.reads = "",
	.run = run_top,
};
