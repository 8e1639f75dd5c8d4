/* drover load aggregate: the workers' results as one, from their files or from a running test. */
#include "console/cli/cli.h"
#include "console/cli/running_load.h"
#include "console/testing/load/report/aggregate_print.h"
#include "console/testing/load/run/watch.h"

#include <string.h>
#include <sys/stat.h>

static bool goes_on(void *ctx)
{
	(void)ctx;
	return !cli_interrupted();
}

/* Brings the workers together and waits until all have ended. */
static int gather(struct cli *cli, const struct limits *l, uint32_t workers_n,
		  struct aggregate **ret_aggregate, struct err *e)
{
	const char *dir = cli_text(cli, "results-dir");
	struct coordinator_options o = {
		.listen = cli_text(cli, "listen"),
		.workers_n = workers_n,
		.missing_after_ms = (uint32_t)cli_duration_ms(cli, "missing-after"),
		.limits = l,
		.results_dir = dir,
	};
	struct coordinator *c;
	int rc;

	if (workers_n == 0)
		return err_set(e, ERR_INVALID,
			       "--listen requires --workers N, the number of workers to wait for");
	mkdir(dir, 0777); /* a failure is reported when the first result is written */
	cli_catch_end();
	rc = coordinator_new(&c, &o, e);
	if (rc)
		return rc;
	const char *address = coordinator_address(c);
	bool everywhere = strncmp(address, "0.0.0.0:", 8) == 0;
	fprintf(stderr, "Waiting for %u workers; the report is at http://%s%s/\n", workers_n,
		everywhere ? "localhost" : "", address + (everywhere ? 7 : 0));
	int announcement = running_load_begin(coordinator_address(c));
	watch(&(struct watch_options){
		.coordinator = c,
		.interval_ms = (uint32_t)cli_duration_ms(cli, "report-interval"),
		.goes_on = goes_on,
	});
	running_load_end(announcement);
	*ret_aggregate = coordinator_look(c);
	coordinator_free(c);
	return *ret_aggregate ? 0 : err_set(e, ERR_NOMEM, "out of memory for the results");
}

static int check_operations(const struct limits *l, const struct aggregate *a, struct err *e)
{
	const char *names[RESULT_KINDS_MAX];

	for (size_t i = 0; i < a->mixed.kinds_n; i++)
		names[i] = a->mixed.kinds[i].name;
	return limits_check_operations(l, names, a->mixed.kinds_n, e);
}

static int run_aggregate(struct cli *cli)
{
	int64_t workers = cli_number(cli, "workers");
	struct aggregate *a = NULL;
	enum aggregate_form form;
	struct limits l = {0};
	struct err e = {0};
	const char *limit;
	size_t at = 0;
	int rc = aggregate_form(cli_text(cli, "output-format"), cli->output, &form, &e);

	while (!rc && (limit = cli_next(cli, "fail-if", &at)))
		rc = limits_add(&l, limit, &e);
	limits_warn(&l, stderr);
	if (!rc && (workers < 0 || workers > AGGREGATE_WORKERS_MAX))
		rc = err_set(&e, ERR_INVALID, "--workers must be 1 to %d", AGGREGATE_WORKERS_MAX);
	if (!rc && cli_duration_ms(cli, "report-interval") < 100)
		rc = err_set(&e, ERR_INVALID, "--report-interval must be at least 100ms");
	if (!rc && cli_text(cli, "listen"))
		rc = gather(cli, &l, (uint32_t)workers, &a, &e);
	else if (!rc)
		rc = aggregate_read(&a, cli_text(cli, "results-dir"), (uint32_t)workers, &e);
	if (!rc && !cli_text(cli, "listen"))
		rc = check_operations(&l, a, &e);
	if (rc) {
		aggregate_free(a);
		return cli_fail(cli, &e);
	}
	aggregate_print(stdout, a, &l, form);
	bool well = limits_passed(&l, a);
	aggregate_free(a);
	return cli_interrupted() ? EXIT_INTERRUPTED : well ? EXIT_DONE : EXIT_FAILED;
}

static const struct flag aggregate_flags[] = {
	{"results-dir", 0, FLAG_TEXT, "DIR", "results", "directory with the workers' results"},
	{"output-format", 0, FLAG_TEXT, "FORM", NULL, "table, json, tsv, markdown or html"},
	{"workers", 0, FLAG_NUMBER, "N", "0", "expected workers; 0: read from run.json"},
	{"fail-if", 0, FLAG_TEXT, "LIMIT", NULL, "exit 1 if, say, 'p99>20ms'; repeatable"},
	{"listen", 0, FLAG_TEXT, "HOST:PORT", NULL, "accept workers and wait for them to finish"},
	{"missing-after", 0, FLAG_DURATION, "TIME", "60s",
	 "with --listen: silence after which a worker counts as missing"},
	{"report-interval", 0, FLAG_DURATION, "TIME", "1s", "with --listen: progress interval"},
	{0},
};

const struct command command_load_aggregate = {
	.name = "load aggregate",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_OUTPUT | COMMAND_READS,
	.help = "combine the results of all workers",
	.details = "Latencies are merged as histograms, so the percentiles cover all requests. "
		   "Elapsed time and throughput are based on the slowest worker.\n\n"
		   "The exit code is 1 if a worker failed or is missing, or if a limit is crossed. "
		   "Limits are p50, p90, p99, p99.9, max, mean (times such as 20ms), errors (a "
		   "count, or a share such as 1%), rows/s, ops/s and limit (the rate that "
		   "--find-limit found), with > or <. 'mixed:p99>5ms' applies to one phase, and "
		   "'read:p99>5ms' to one kind of operation.\n\n"
		   "With --listen it coordinates a test that runs elsewhere, such as in "
		   "containers: the workers start together, and a browser shows their progress at "
		   "the same address. There is no authentication, so choose an address that only "
		   "the test can reach.",
	.flags = aggregate_flags,
	.run = run_aggregate,
};
