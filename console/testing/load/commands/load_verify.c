/* drover load verify */
#include "console/client/address.h"
#include "console/testing/load/run/target.h"
#include "console/testing/load/run/verify.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static void print_json(const struct result_verification *v)
{
	struct result *r = calloc(1, sizeof *r);
	json_t *all;

	if (!r)
		return;
	r->verification = *v;
	all = result_json(r);
	output_json(stdout, json_incref(json_object_get(all, "verification_report")));
	json_decref(all);
	result_free(r);
}

static void print_text(const struct result_verification *v)
{
	printf("Expected:   %" PRIu64 "\nFound:      %" PRIu64 "\nMissing:    %" PRIu64
	       "\nDiffering:  %" PRIu64 "\nAdditional: %" PRIu64 "\n",
	       v->expected, v->found, v->missing, v->differing, v->additional);
	for (uint32_t i = 0; i < v->examples_n; i++)
		printf("  %s\n", v->examples[i]);
	if (verify_is_right(v))
		printf("Verified:   yes: every row exists once and holds its last write\n");
	else
		printf("Verified:   NO: the data is not what was written\n");
}

/* Names the causes of differences that are not the database's fault. */
static void explain(const struct result *last, const struct load_target *t)
{
	const char *loaded = result_setting(last, "connection-string");
	char address[sizeof last->settings[0].value];

	address_redact(t->source.address, address, sizeof address);
	if (result_setting(last, "workload"))
		fprintf(stderr, "drover load verify: the last run had --workload, whose changes to "
				"the rows count as differences\n");
	else if (loaded && last->mixed.present && strcmp(loaded, address) != 0)
		fprintf(stderr,
			"drover load verify: the expected updates are those of a run against %s; "
			"if "
			"that is another database, use the --results-dir of this one's run\n",
			loaded);
	if (result_setting(last, "append"))
		fprintf(stderr, "drover load verify: the last run had --append; the rows that it "
				"kept differ if they were generated with another schema or --seed, "
				"or refer to a table with another --row-count\n");
}

/* Puts the outcome into the first worker's result, so that it is in the report too. There is none
 * if the results are elsewhere. */
static void note(const char *dir, const struct load_target *t, const struct result_verification *v)
{
	char path[4096];
	struct result *r;
	struct err e = {0};

	if (snprintf(path, sizeof path, "%s/worker-1.json", dir) >= (int)sizeof path ||
	    result_read(&r, path, &e))
		return;
	if (!verify_is_right(v))
		explain(r, t);
	r->verification = *v;
	if (strcmp(r->source, t->kind->name) == 0 && result_write(r, path, &e))
		fprintf(stderr, "drover load verify: the report will not show this: %s\n", e.text);
	result_free(r);
}

static int run_verify(struct cli *cli)
{
	struct load_target *t = calloc(1, sizeof *t);
	struct result_verification v = {0};
	struct err e = {0};
	int rc = t ? target_read(cli, t, &e) : err_set(&e, ERR_NOMEM, "out of memory");

	if (!rc) {
		struct verify_options o = {
			.schema = t->schema,
			.tables = t->tables,
			.tables_n = t->tables_n,
			.rows_n = t->rows_n,
			.seed = t->seed,
			.kind = t->kind,
			.source = t->source,
			.results_dir = cli_text(cli, "results-dir"),
			.log = stderr,
			.stopped = cli_interrupted,
		};
		rc = verify_run(&o, &v, &e);
		if (!rc)
			note(o.results_dir, t, &v);
	}
	if (t)
		target_done(t);
	free(t);
	if (rc)
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_JSON)
		print_json(&v);
	else
		print_text(&v);
	return verify_is_right(&v) ? EXIT_DONE : EXIT_VIOLATION;
}

static const struct flag verify_flags[] = {
	TARGET_FLAGS,
	{"results-dir", 0, FLAG_TEXT, "DIR", "results",
	 "directory where the workers recorded their updates; also gets the result"},
	{0},
};

const struct command command_load_verify = {
	.name = "load verify",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_OUTPUT | COMMAND_READS,
	.help = "compare a database with what the workers wrote",
	.details = "Pass the --schema, --row-count and --seed that filled the tables: the rows are "
		   "generated again and compared with the database. Missing, different and "
		   "unexpected rows are counted, with examples. After a mixed phase, each row must "
		   "hold its last acknowledged update. The exit code is 7 for any mismatch.",
	.flags = verify_flags,
	.run = run_verify,
};
