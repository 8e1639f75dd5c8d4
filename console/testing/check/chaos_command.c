/* chaos */
#include "console/cluster/control/cleanup.h"
#include "console/cluster/testbed.h"
#include "console/testing/faults/play.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

#define START_MS 30000

struct chaos {
	struct cli *cli;
	struct schedule *schedule;
	struct testbed *testbed; /* NULL: an existing cluster is used */
	json_t *steps;
};

static void tell(void *ctx, const struct play_result *r)
{
	struct chaos *c = ctx;
	const struct schedule_step *step = r->step;
	bool ok = r->code == EXIT_DONE, color = c->cli->color;
	const char *verb = schedule_verb_name(step->verb);

	if (c->cli->output == OUTPUT_TSV)
		printf("%llu\t%d\t%s\t%s\t%s\t%llu\t%s\n", (unsigned long long)r->at_ms, step->line,
		       verb, step->text, ok ? "ok" : "failed", (unsigned long long)r->took_ms,
		       r->detail);
	if (c->cli->output == OUTPUT_TABLE)
		printf("%7.2f s  %s%s%s  %-6s  %s  (%.2f s)%s%s\n", (double)r->at_ms / 1000,
		       tint_on(color, ok ? TINT_GOOD : TINT_BAD), ok ? "ok    " : "FAILED",
		       tint_off(color, TINT_GOOD), verb, step->text, (double)r->took_ms / 1000,
		       ok ? "" : "\n           ", ok ? "" : r->detail);
	fflush(stdout);
	json_array_append_new(c->steps, json_pack("{s:f,s:i,s:s,s:s,s:b,s:I,s:s}", "at_s",
						  (double)r->at_ms / 1000, "line", step->line,
						  "verb", verb, "text", step->text, "ok", ok, "ms",
						  (json_int_t)r->took_ms, "detail", r->detail));
}

static int show(const struct chaos *c)
{
	const struct schedule *s = c->schedule;

	for (uint32_t i = 0; i < s->n; i++) {
		const struct schedule_step *step = &s->steps[i];
		if (c->cli->output == OUTPUT_TABLE)
			printf("%7.2f s  %-6s  %s\n", (double)step->at_ms / 1000,
			       schedule_verb_name(step->verb), step->text);
		else if (c->cli->output == OUTPUT_TSV)
			printf("%llu\t%d\t%s\t%s\n", (unsigned long long)step->at_ms, step->line,
			       schedule_verb_name(step->verb), step->text);
		json_array_append_new(
			c->steps, json_pack("{s:f,s:i,s:s,s:s}", "at_s", (double)step->at_ms / 1000,
					    "line", step->line, "verb",
					    schedule_verb_name(step->verb), "text", step->text));
	}
	if (c->cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:s,s:O}", "title", s->title, "steps", c->steps));
	return EXIT_DONE;
}

static int make_testbed(struct chaos *c, struct err *e)
{
	struct testbed_options o = {.command = c->cli->command,
				    .nodes = (uint32_t)cli_number(c->cli, "nodes"),
				    .shards = 1};
	int rc = cleanup_start(e);

	if (!rc)
		rc = testbed_new(&c->testbed, &o, e);
	if (!rc)
		rc = testbed_start(c->testbed, testbed_all(c->testbed), e);
	if (!rc)
		rc = testbed_leader(c->testbed, START_MS, NULL, e);
	return rc;
}

static int conclude(struct chaos *c, int code)
{
	struct cli *cli = c->cli;

	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:s,s:O,s:b}", "title", c->schedule->title, "steps",
					      c->steps, "ok", code == EXIT_DONE));
	else if (cli->output == OUTPUT_TABLE && code == EXIT_DONE)
		printf(c->schedule->n == 1 ? "%u step passed.\n" : "All %u steps passed.\n",
		       c->schedule->n);
	return code;
}

static int play(struct chaos *c)
{
	struct cli *cli = c->cli;
	struct err e = {0};

	if (cli_given(cli, "nodes") ? make_testbed(c, &e) : cli_load(cli, &e))
		return cli_fail(cli, &e);
	if (!c->testbed && !cli_confirm(cli,
					"'%s' disrupts the cluster %s in %u steps and then repairs "
					"it; --nodes 3 uses a temporary cluster instead.",
					c->schedule->title, cli->conf->id, c->schedule->n))
		return EXIT_REFUSED;
	if (cli->output == OUTPUT_TABLE && c->schedule->title[0])
		printf("%s\n", c->schedule->title);
	cli_catch_end();
	int code = play_schedule(c->testbed ? &c->testbed->cli : cli, c->schedule, tell, c);
	if (!c->testbed && !play_put_right(cli)) {
		fprintf(stderr, "drover chaos: the cluster could not be fully repaired; see "
				"'drover status'\n");
		code = code ? code : EXIT_DEGRADED;
	}
	return conclude(c, code);
}

static int run_chaos(struct cli *cli)
{
	struct chaos c = {.cli = cli};
	int64_t nodes = cli_given(cli, "nodes") ? cli_number(cli, "nodes") : 3;
	struct err e = {0};

	if (strcmp(cli->argv[0], "run") != 0)
		return cli_usage(cli, "unknown subcommand '%s'; use run FILE", cli->argv[0]);
	if (nodes < 1 || nodes > 9)
		return cli_usage(cli, "--nodes must be 1 to 9");
	if (schedule_load(&c.schedule, cli->argv[1], &e))
		return cli_fail(cli, &e);
	c.steps = json_array();
	int code = cli->dry_run ? show(&c) : play(&c);
	bool keep = c.testbed && cli_flag(cli, "keep");
	if (keep)
		fprintf(stderr, "drover chaos: the cluster's files are kept in %s\n",
			c.testbed->dir);
	testbed_free(c.testbed, keep);
	json_decref(c.steps);
	schedule_free(c.schedule);
	return code;
}

static const struct flag flags[] = {
	{"nodes", 0, FLAG_NUMBER, "N", NULL,
	 "run on a temporary cluster of N nodes instead of the current one"},
	{"keep", 0, FLAG_BOOL, NULL, NULL, "keep the temporary cluster's files"},
	{0},
};

const struct command command_chaos = {
	.name = "chaos",
	.arguments = "run FILE",
	.arguments_min = 2,
	.arguments_max = 2,
	.traits = COMMAND_DESTRUCTIVE | COMMAND_OUTPUT,
	.help = "run a schedule of faults and check its expectations",
	.details = "FILE lists commands (kill, partition, fault …), when to run them and what to "
		   "expect; see drover-fault-injection(7). The run stops at the first failed step. "
		   "Afterwards all faults are cleared and all nodes are started. Exit codes: 0 all "
		   "steps passed, 1 a step failed, 7 the nodes' data differs.",
	.flags = flags,
	.run = run_chaos,
};
