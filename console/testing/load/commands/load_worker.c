/* drover load worker */
#include "common/file.h"
#include "console/client/address.h"
#include "console/testing/load/run/mix_flags.h"
#include "console/testing/load/run/target.h"
#include "console/testing/load/run/worker.h"
#include "console/testing/load/workload/sql_workload.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PATIENCE_MS 120000 /* a database may take so long to start again */

struct worker_command {
	struct cli *cli;
	struct load_target target;
	struct worker_options options;
	struct sql_workload *workload;
	struct result_setting settings[RESULT_SETTINGS_MAX];
	char metrics[4096];
};

/* "3", or "worker-3" as in the results. */
static int read_id(struct worker_command *w, struct err *e)
{
	const char *id = cli_text(w->cli, "worker-id"), *digits = id;
	int64_t workers = 0;
	char *end;
	int rc = cli_number_within(w->cli, "workers", 1, DEAL_WORKERS_MAX, &workers, e);

	if (rc)
		return rc;
	if (strncmp(id, "worker-", 7) == 0)
		digits += 7;
	long n = strtol(digits, &end, 10);
	if (*end || end == digits || n < 1 || n > workers)
		return err_set(e, ERR_INVALID,
			       "--worker-id must be 1 to %" PRId64 ", the number of --workers, not "
			       "'%.40s'",
			       workers, id);
	w->options.workers = (uint32_t)workers;
	w->options.worker = (uint32_t)n;
	return 0;
}

static int read_sizes(struct worker_command *w, struct err *e)
{
	struct cli *cli = w->cli;
	struct worker_options *o = &w->options;
	int64_t batch = 0, concurrency = 0;
	int rc = cli_number_within(cli, "batch-size", 1, SOURCE_BATCH_MAX, &batch, e);

	if (!rc)
		rc = cli_number_within(cli, "concurrency", 1, WORKER_CONCURRENCY_MAX, &concurrency,
				       e);
	o->batch = (uint32_t)batch;
	o->concurrency = (uint32_t)concurrency;
	o->interval_ms = cli_duration_ms(cli, "report-interval");
	if (!rc && o->interval_ms < 10)
		rc = err_set(e, ERR_INVALID, "--report-interval must be at least 10ms");
	if (!rc && cli_flag(cli, "replace") && cli_flag(cli, "append"))
		rc = err_set(e, ERR_INVALID, "--replace and --append cannot be combined");
	o->update_existing = cli_flag(cli, "update-existing");
	if (!rc && o->update_existing && !(cli_flag(cli, "append") && o->mix.duration_ms))
		rc = err_set(e, ERR_INVALID, "--update-existing needs --append and --duration");
	o->existing = cli_flag(cli, "replace")	? TABLES_REPLACE
		      : cli_flag(cli, "append") ? TABLES_APPEND
						: TABLES_NEW;
	return rc;
}

/* Sets the result's path, and creates its directory now rather than fail after hours of work. */
static int read_paths(struct worker_command *w, struct err *e)
{
	const char *metrics = cli_text(w->cli, "metrics-output");
	int n = metrics ? snprintf(w->metrics, sizeof w->metrics, "%s", metrics)
			: snprintf(w->metrics, sizeof w->metrics, "results/worker-%u.json",
				   w->options.worker);

	if (n >= (int)sizeof w->metrics || n == 0)
		return err_set(e, ERR_INVALID, "--metrics-output must be a file path");
	w->options.metrics = w->metrics;
	int sys = file_make_parents(w->metrics, 0777);
	return sys ? err_sys(e, ERR_IO, sys, "cannot create directory %s", dirname(w->metrics)) : 0;
}

static int read_mix(struct worker_command *w, struct err *e)
{
	const char *workload = cli_text(w->cli, "workload");
	struct worker_options *o = &w->options;
	int rc = mix_flags_read(w->cli, &o->mix, e);

	if (!rc && stages_planned(&o->mix.stages) && o->workers > 1 &&
	    !cli_text(w->cli, "coordinator"))
		rc = err_set(e, ERR_INVALID,
			     "several workers need --coordinator to run stages together");
	if (!rc && workload)
		rc = sql_workload_read(&w->workload, workload, w->target.schema, w->target.kind,
				       w->target.source.address, e);
	o->mix.workload = w->workload;
	return rc;
}

/* Whether a flag's value, given or default, is relevant to this run. */
static bool matters(const struct worker_command *w, const char *name)
{
	const struct worker_mix *m = &w->options.mix;

	if (strcmp(name, "read-ratio") == 0)
		return m->duration_ms && !m->workload;
	if (strcmp(name, "row-count") == 0 || strcmp(name, "batch-size") == 0)
		return w->target.tables_n > 0;
	return cli_given(w->cli, name) || strstr("workers concurrency seed timeout", name);
}

static void note_settings(struct worker_command *w)
{
	static const char *const names[] = {
		"connection-string", "schema",	   "tables",	      "row-count", "batch-size",
		"replace",	     "append",	   "update-existing", "workers",   "concurrency",
		"workload",	     "duration",   "warm-up",	      "rate",	   "stages",
		"find-limit",	     "read-ratio", "hot-keys",	      "seed",	   "timeout",
	};
	struct worker_options *o = &w->options;

	o->settings = w->settings;
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
		const char *value = cli_text(w->cli, names[i]);
		if (!matters(w, names[i]))
			continue;
		struct result_setting *s = &w->settings[o->settings_n++];
		snprintf(s->name, sizeof s->name, "%s", names[i]);
		if (strcmp(names[i], "connection-string") == 0)
			address_redact(value, s->value, sizeof s->value);
		else
			snprintf(s->value, sizeof s->value, "%s", value ? value : "");
	}
}

static int read_options(struct worker_command *w, struct err *e)
{
	struct worker_options *o = &w->options;
	int rc;

	w->target.schema_optional = cli_given(w->cli, "workload");
	rc = target_read(w->cli, &w->target, e);
	if (!rc)
		rc = read_id(w, e);
	if (!rc)
		rc = read_mix(w, e);
	if (!rc)
		rc = read_sizes(w, e);
	if (!rc)
		rc = read_paths(w, e);
	if (!rc)
		note_settings(w);
	o->schema = w->target.schema;
	o->kind = w->target.kind;
	o->source = w->target.source;
	o->source.worker = o->worker;
	o->tables = w->target.tables;
	o->tables_n = w->target.tables_n;
	o->rows_n = w->target.rows_n;
	o->seed = w->target.seed;
	o->coordinator = cli_text(w->cli, "coordinator");
	o->patience_ms = o->source.timeout_ms * 3ull > PATIENCE_MS ? o->source.timeout_ms * 3ull
								   : PATIENCE_MS;
	o->log = w->cli->output == OUTPUT_TABLE ? stdout : stderr;
	o->stopped = cli_interrupted;
	return rc;
}

static void print_phase(const char *what, const char *unit, uint64_t n,
			const struct result_phase *p)
{
	double seconds = (double)p->duration_ms / 1000;

	if (!p->present || !(n || p->latency.count))
		return;
	printf("%s %" PRIu64 " %s in %.1f s (%.1f/s); latency p50 %.2f, p99 %.2f, max %.2f ms",
	       what, n, unit, seconds, seconds > 0 ? (double)n / seconds : 0,
	       (double)hist_percentile(&p->latency, 50) / 1000,
	       (double)hist_percentile(&p->latency, 99) / 1000, (double)p->latency.max / 1000);
	if (p->counts.errors)
		printf("; %" PRIu64 " failed, %" PRIu64 " of them retried", p->counts.errors,
		       p->counts.retries);
	if (p->counts.not_started)
		printf("; %" PRIu64 " not started", p->counts.not_started);
	printf("\n");
}

static void print_result(const struct worker_command *w, const struct result *r)
{
	char conclusion[512];

	if (w->cli->output == OUTPUT_JSON) {
		json_t *json = result_json(r);
		json_dumpf(json, stdout, JSON_COMPACT | JSON_REAL_PRECISION(12));
		printf("\n");
		json_decref(json);
		return;
	}
	if (!r->populate.present && !r->mixed.latency.count && !r->success)
		return; /* the error says it all */
	print_phase("\nFilled:", "rows", r->populate.counts.rows, &r->populate);
	print_phase("Mixed: ", "operations", r->mixed.counts.ops, &r->mixed);
	stages_conclusion(&r->mixed.stages, conclusion, sizeof conclusion);
	if (conclusion[0])
		printf("%s\n", conclusion);
	for (size_t i = 0; i < r->errors_n; i++)
		printf("Error:  %" PRIu64 " x %s: %s\n", r->errors[i].count, r->errors[i].code,
		       r->errors[i].text);
	printf("Result: %s\n", w->metrics);
}

static int run_worker(struct cli *cli)
{
	struct worker_command *w = calloc(1, sizeof *w);
	struct result *r = NULL;
	struct err e = {0};
	int rc, code;

	if (!w) {
		err_set(&e, ERR_NOMEM, "out of memory for the worker");
		return cli_fail(cli, &e);
	}
	w->cli = cli;
	rc = read_options(w, &e);
	if (!rc) {
		cli_catch_end();
		rc = worker_run(&w->options, &r, &e);
	}
	if (r && rc != ERR_EXISTS)
		print_result(w, r);
	fflush(stdout);
	code = rc ? cli_fail(cli, &e) : EXIT_DONE;
	if (rc == ERR_EXISTS)
		code = EXIT_REFUSED;
	/* Fail if --find-limit found no limit. With a coordinator, the coordinator gives that
	 * verdict: a worker's container that failed would be restarted. */
	if (!rc && !w->options.coordinator && r->mixed.stages.bound[0] &&
	    !(r->mixed.stages.finished && r->mixed.stages.limit > 0))
		code = EXIT_FAILED;
	sql_workload_free(w->workload);
	result_free(r);
	target_done(&w->target);
	free(w);
	return code;
}

static const struct flag worker_flags[] = {
	TARGET_FLAGS,
	{"worker-id", 0, FLAG_TEXT, "N", "1", "this worker's number, 1 to --workers"},
	{"workers", 'w', FLAG_NUMBER, "N", "1", "total number of workers"},
	{"batch-size", 0, FLAG_NUMBER, "N", "500", "rows per batch"},
	{"concurrency", 0, FLAG_NUMBER, "N", "8", "connections, each with one request in flight"},
	{"replace", 0, FLAG_BOOL, NULL, NULL,
	 "drop existing tables, or empty those that an application created"},
	{"append", 0, FLAG_BOOL, NULL, NULL, "keep existing rows and add the missing ones"},
	{"update-existing", 0, FLAG_BOOL, NULL, NULL,
	 "with --append: allow --duration to overwrite existing rows"},
	{"duration", 0, FLAG_DURATION, "TIME", "0", "how long to read and update after filling"},
	{"warm-up", 0, FLAG_DURATION, "TIME", "0", "unmeasured time before --duration"},
	{"rate", 0, FLAG_REAL, "N", "0", "operations per second for this worker; 0: unlimited"},
	{"read-ratio", 0, FLAG_REAL, "SHARE", "0.5", "fraction of operations that are reads"},
	{"hot-keys", 0, FLAG_NUMBER, "N", "0", "rows that get 80 % of the operations"},
	{"workload", 0, FLAG_TEXT, "FILE", NULL, "run this workload in place of reads and updates"},
	{"stages", 0, FLAG_TEXT, "LIST", NULL,
	 "rates of all workers together, each for --duration"},
	{"find-limit", 0, FLAG_TEXT, "LIMIT", NULL,
	 "search for the highest rate that keeps, say, 'p99<20ms'"},
	{"report-interval", 0, FLAG_DURATION, "TIME", "5s", "progress interval"},
	{"metrics-output", 0, FLAG_TEXT, "FILE", NULL,
	 "result file (default: results/worker-N.json)"},
	{"coordinator", 0, FLAG_TEXT, "HOST:PORT", NULL,
	 "start together with the other workers of this coordinator"},
	{0},
};

const struct command command_load_worker = {
	.name = "load worker",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_OUTPUT,
	.help = "fill one worker's part of the tables, then read and update rows",
	.details =
		"'drover load run' starts these workers automatically. Each derives its rows from "
		"--worker-id and --workers. Workers share a table if there are more workers than "
		"tables.\n\n"
		"Progress is recorded next to the result file. However a worker was stopped, the "
		"same command resumes it without repeating or skipping a row. Tables with rows "
		"from an earlier run are refused (exit code 8) unless --replace or --append is "
		"given. --append needs the same schema, --seed and --row-count as before.\n\n"
		"With --duration it then reads and updates single rows by key, which 'drover load "
		"verify' can check afterwards. ^C stops a worker cleanly; its result shows how far "
		"it got.",
	.flags = worker_flags,
	.run = run_worker,
};
