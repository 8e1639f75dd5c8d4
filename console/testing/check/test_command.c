/* drover test */
#include "console/testing/check/consistency.h"
#include "console/testing/check/step_list.h"
#include "console/cluster/absent.h"
#include "console/cli/cli.h"

static int run_steps(struct consistency *c, struct step_list *steps, struct err *e)
{
	int rc = 0;

	for (const struct consistency_step *step = consistency_steps; !rc && step->name; step++) {
		c->detail[0] = 0;
		step_list_begin(steps, step->name);
		rc = step->run(c, e);
		if (!rc && cli_interrupted())
			rc = err_set(e, ERR_REFUSED, "interrupted");
		step_list_end(steps, rc == 0, rc ? e->text : c->detail);
	}
	return rc;
}

/* If the cluster did not respond, adds the verdict of `drover status` to the error. */
static void explain(struct cli *cli, struct err *e)
{
	int code = cli_exit_code(e->code);
	struct cluster_view *view = NULL;
	struct err why;

	if (code == EXIT_NO_QUORUM || code == EXIT_UNREACHABLE || code == EXIT_TIMED_OUT)
		view = cluster_look(cli, 1000, &why);
	if (view) {
		const char *longer = view->health == HEALTH_HEALTHY && code == EXIT_TIMED_OUT
					     ? "; try a longer --timeout"
					     : "";
		absent_print(view, stderr, "\n");
		snprintf(why.text, sizeof why.text, "%s", e->text);
		err_set(e, e->code, "%.200s. 'drover status' says: %.240s%s", why.text,
			view->verdict, longer);
	}
	cluster_view_free(view);
}

static void print_result(const struct step_list *steps, const json_t *left_out, bool ok)
{
	if (steps->cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:O,s:O,s:b}", "steps", steps->steps, "left_out",
					      left_out, "ok", ok));
	else if (ok)
		fprintf(steps->progress, "All %u steps passed%s.\n", steps->n,
			json_array_size(left_out) ? " on the nodes that took part" : "");
}

static int run_test(struct cli *cli)
{
	struct consistency c = {.cli = cli,
				.timeout_ms = (uint32_t)cli_duration_ms(cli, "timeout")};
	struct step_list steps;
	struct err e = {0};
	int code = EXIT_DONE;

	if (c.timeout_ms == 0)
		return cli_usage(cli, "--timeout must be positive");
	cli_catch_end();
	step_list_init(&steps, cli);
	int rc = consistency_begin(&c, &e);
	if (!rc) {
		rc = run_steps(&c, &steps, &e);
		print_result(&steps, c.left_out, rc == 0);
		if (rc && !cli_interrupted())
			explain(cli, &e);
	}
	if (rc)
		code = cli_interrupted() ? EXIT_INTERRUPTED : step_list_fail(&steps, &e);
	else if (json_array_size(c.left_out))
		code = EXIT_DEGRADED;
	consistency_end(&c);
	step_list_done(&steps);
	return code;
}

static const struct flag test_flags[] = {
	{"timeout", 't', FLAG_DURATION, "TIME", "30s", "time limit for each response"},
	{0},
};

const struct command command_test = {
	.name = "test",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "check safely on the running cluster that its nodes agree",
	.details =
		"Works in its own namespace, which it removes at the end: writes through one node "
		"and reads on all, commits, rolls back, provokes a conflict, follows the change "
		"feed and compares the nodes' data. Unreachable nodes are skipped.\n\n"
		"Exit codes: 0 passed, 3 passed but nodes were skipped, 4 no quorum, 5 "
		"unreachable, 6 timed out, 7 a node contradicts an acknowledged write.\n\n"
		"'drover check' goes further: it stops, wipes and kills nodes of its own clusters.",
	.flags = test_flags,
	.run = run_test,
};
