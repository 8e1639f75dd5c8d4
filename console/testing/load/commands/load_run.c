/* drover load run */
#include "console/testing/load/commands/load_containers.h"
#include "console/testing/load/deploy/databases.h"
#include "console/testing/load/deploy/plan_flags.h"
#include "console/testing/load/report/aggregate_print.h"
#include "console/testing/load/run/mix.h"
#include "console/testing/load/run/mix_flags.h"
#include "console/testing/load/run/prepare.h"
#include "console/testing/load/run/run.h"
#include "console/testing/load/run/target.h"
#include "console/testing/load/drivers/source.h"
#include "console/testing/load/workload/sql_workload.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

struct load_run {
	struct cli *cli;
	struct plan_options plan;
	struct limits limits;
	enum aggregate_form form;
	uint64_t rows; /* of all tables */
	/* What every worker gets: "--source=mysql" … */
	const char *arguments[RUN_ARGUMENTS_MAX + 1];
	size_t arguments_n;
};

static int add(struct load_run *r, char *take_text, struct err *e)
{
	if (!take_text || r->arguments_n == RUN_ARGUMENTS_MAX) {
		free(take_text);
		return err_set(e, ERR_NOMEM, "out of memory for the workers' arguments");
	}
	r->arguments[r->arguments_n++] = take_text;
	return 0;
}

static int pass(struct load_run *r, const char *name, const char *value, struct err *e)
{
	char *text;

	if (!value)
		return 0;
	return add(r, asprintf(&text, "--%s=%s", name, value) < 0 ? NULL : text, e);
}

static int pass_number(struct load_run *r, const char *name, uint64_t n, struct err *e)
{
	char text[24];

	snprintf(text, sizeof text, "%llu", (unsigned long long)n);
	return pass(r, name, text, e);
}

/* Adds the flags that are passed on unchanged to the workers' arguments. */
static int pass_all(struct load_run *r, struct err *e)
{
	static const char *const same[] = {
		"source",  "schema",	 "connection-string", "password-file", "tables",
		"seed",	   "timeout",	 "report-interval",   "concurrency",   "duration",
		"warm-up", "rate",	 "read-ratio",	      "hot-keys",      "workload",
		"stages",  "find-limit",
	};
	int rc = r->plan.schema ? pass_number(r, "row-count", r->plan.rows, e) : 0;

	if (!rc && r->plan.schema)
		rc = pass_number(r, "batch-size", r->plan.batch, e);
	for (size_t i = 0; i < sizeof same / sizeof same[0] && !rc; i++)
		rc = pass(r, same[i], cli_text(r->cli, same[i]), e);
	if (!rc && cli_flag(r->cli, "replace"))
		rc = add(r, strdup("--replace"), e);
	if (!rc && cli_flag(r->cli, "append"))
		rc = add(r, strdup("--append"), e);
	if (!rc && cli_flag(r->cli, "update-existing"))
		rc = add(r, strdup("--update-existing"), e);
	return rc;
}

/* Sets a flag's value, unless the user has given the flag. */
static void complete(struct cli *cli, const char *name, const char *text)
{
	for (size_t i = 0; cli->command->flags[i].name; i++) {
		if (strcmp(cli->command->flags[i].name, name) == 0 && !cli->values[i].given)
			cli->values[i].text = text;
	}
}

/* Reads the workload file, if there is one, and checks that the limits name its operations. */
static int check_operations(struct load_run *r, const struct data_schema *schema,
			    const struct source_kind *kind, const char *address, struct err *e)
{
	const char *names[SQL_WORKLOAD_OPERATIONS_MAX] = {MIX_READ, MIX_UPDATE};
	struct sql_workload *w = NULL;
	uint32_t n = r->plan.duration ? 2 : 0;
	int rc = r->plan.workload
			 ? sql_workload_read(&w, r->plan.workload, schema, kind, address, e)
			 : 0;

	if (w)
		n = sql_workload_operations(w);
	for (uint32_t i = 0; w && i < n; i++)
		names[i] = sql_workload_name(w, i);
	if (!rc)
		rc = limits_check_operations(&r->limits, names, n, e);
	sql_workload_free(w);
	return rc;
}

static int look_at_plan(struct load_run *r, struct err *e)
{
	const struct source_kind *kind = source_kind_find(r->plan.source);
	const struct database *database = database_find(r->plan.source);
	struct data_schema *schema = NULL;

	/* An invalid source or schema is reported later, when the plan is made. */
	if (!kind || !database || !r->plan.schema || schema_read(&schema, r->plan.schema, NULL))
		return 0;
	int rc = check_operations(r, schema, kind, database->address, e);
	schema_free(schema);
	return rc;
}

/* Connects once to report problems here: the workers would wait for a server that is still
 * starting, and give the reason only in their logs. */
static int try_server(const struct load_target *t, bool replaces, struct err *e)
{
	struct source *s;
	int rc = t->kind->open(&s, &t->source, e);

	if (rc == 0 && replaces)
		prepare_announce(s, t->schema, t->tables, t->tables_n, stderr);
	if (rc == 0)
		t->kind->close(s);
	if (rc != ERR_UNREACHABLE || source_is_untrusted(e))
		return rc;
	fprintf(stderr, "Waiting for %s: %s\n", t->kind->text, e->text);
	return 0;
}

/* Finds what is wrong before the first process starts. */
static int look_at_target(struct load_run *r, struct err *e)
{
	struct cli *cli = r->cli;
	struct load_target *t = calloc(1, sizeof *t);
	char rows[24];
	int rc;

	if (!t)
		return err_set(e, ERR_NOMEM, "out of memory for the tables");
	snprintf(rows, sizeof rows, "%llu", (unsigned long long)r->plan.rows);
	complete(cli, "row-count", rows);
	t->schema_optional = r->plan.workload != NULL;
	rc = target_read(cli, t, e);
	for (uint32_t i = 0; i < t->tables_n && !rc; i++) {
		const struct data_table *table = &t->schema->tables[t->tables[i]];
		r->rows += schema_rows(table, r->plan.rows);
		rc = source_check(t->kind, table, r->plan.batch, e);
	}
	if (!rc)
		rc = check_operations(r, t->schema, t->kind, t->source.address, e);
	if (!rc && r->plan.duration)
		rc = source_kind_check_mixed(t->kind, e);
	bool appends = cli_flag(cli, "append");
	bool must_be_empty = appends ? r->plan.duration && !cli_flag(cli, "update-existing")
				     : !cli_flag(cli, "replace");
	if (!rc && must_be_empty)
		rc = prepare_look(t->kind, &t->source, t->schema, t->tables, t->tables_n, appends,
				  e);
	else if (!rc && !(t->kind->traits & SOURCE_FILES))
		rc = try_server(t, cli_flag(cli, "replace"), e);
	if (rc == ERR_EXISTS)
		rc = e->code = ERR_REFUSED;
	complete(cli, "row-count", NULL);
	target_done(t);
	free(t);
	return rc;
}

static int read_options(struct load_run *r, struct err *e)
{
	struct cli *cli = r->cli;
	struct worker_mix mix;
	const char *limit;
	size_t at = 0;
	int rc = aggregate_form(cli_text(cli, "output-format"), cli->output, &r->form, e);

	/* The connection string may imply --source. */
	const struct source_kind *kind = target_kind(cli_text(cli, "connection-string"));
	if (kind)
		complete(cli, "source", kind->name);
	if (!rc)
		rc = plan_flags_read(cli, &r->plan, e);
	if (!rc)
		rc = mix_flags_read(cli, &mix, e);
	while (!rc && (limit = cli_next(cli, "fail-if", &at)))
		rc = limits_add(&r->limits, limit, e);
	limits_warn(&r->limits, stderr);
	if (!rc && cli_duration_ms(cli, "report-interval") < 100)
		rc = err_set(e, ERR_INVALID, "--report-interval must be at least 100ms");
	if (!rc && cli_flag(cli, "replace") && cli_flag(cli, "append"))
		rc = err_set(e, ERR_INVALID, "--replace and --append cannot be combined");
	if (!rc && cli_flag(cli, "update-existing") &&
	    !(cli_flag(cli, "append") && r->plan.duration))
		rc = err_set(e, ERR_INVALID, "--update-existing needs --append and --duration");
	return rc;
}

/* Returns the exit code for the first error of the first worker that has one. */
static int failure_code(const struct aggregate *a)
{
	for (size_t i = 0; i < a->workers_n; i++) {
		const struct result *w = a->workers[i].result;
		for (int code = 1; w && w->errors_n && code < ERR_COUNT_; code++) {
			if (strcmp(err_name(-code), w->errors[0].code) != 0)
				continue;
			return -code == ERR_EXISTS ? EXIT_REFUSED : cli_exit_code(-code);
		}
	}
	return EXIT_FAILED;
}

/* Reports a test in which no request succeeded. If it had begun, tables may have changed, so the
 * exit code must not be EXIT_REFUSED, which promises that nothing did. */
static int fail_early(const struct load_run *r, const struct aggregate *a)
{
	bool begun = a->populate.counts.errors || a->populate.intervals_n || a->mixed.present;
	char troubles[2 * ERR_TEXT_MAX];
	int code = failure_code(a);

	aggregate_troubles(a, troubles, sizeof troubles);
	if (begun && cli_flag(r->cli, "replace"))
		fprintf(stderr, "drover load run: --replace has already emptied the tables\n");
	fprintf(stderr, "drover load run: %s: %s\n",
		begun ? "no request succeeded" : "the test did not start", troubles);
	return begun && code == EXIT_REFUSED ? EXIT_FAILED : code;
}

static int conclude(struct load_run *r, struct aggregate *a)
{
	const char *dir = cli_text(r->cli, "results-dir");
	char path[4096];
	struct err e = {0};

	/* The usual first mistakes: a wrong address, tables that are there already. */
	if (aggregate_is_empty(a) && !aggregate_succeeded(a) && r->form == AGGREGATE_TABLE)
		return fail_early(r, a);
	aggregate_print(stdout, a, &r->limits, r->form);
	snprintf(path, sizeof path, "%s/report.html", dir);
	if (aggregate_write_page(path, a, &r->limits, &e)) {
		fprintf(stderr, "drover load run: %s\n", e.text);
		return EXIT_FAILED;
	}
	fprintf(stderr, "\nReport with graphs: %s\n", path);
	return limits_passed(&r->limits, a) ? EXIT_DONE : EXIT_FAILED;
}

static int run_here(struct load_run *r, struct err *e)
{
	struct cli *cli = r->cli;
	struct aggregate *a = NULL;
	struct run_options o = {
		.arguments = r->arguments,
		.appends = cli_flag(cli, "append"),
		.workers_n = r->plan.workers,
		.source = r->plan.source,
		.results_dir = cli_text(cli, "results-dir"),
		.listen = cli_text(cli, "listen"),
		.interval_ms = (uint32_t)cli_duration_ms(cli, "report-interval"),
		.limits = &r->limits,
		.stopped = cli_interrupted,
		.go_on = cli_go_on,
	};
	bool contained = !cli_flag(cli, "local") && !cli_text(cli, "connection-string");
	int rc = 0;

	if (!contained && !cli_text(cli, "connection-string"))
		rc = err_set(e, ERR_INVALID,
			     "--connection-string is missing: name the database to fill, or a "
			     "directory for files");
	if (!rc && !contained)
		rc = load_reject_container_flags(cli, e);
	if (!rc)
		rc = contained ? look_at_plan(r, e) : look_at_target(r, e);
	if (!rc)
		rc = pass_all(r, e);
	o.rows = r->rows;
	cli_catch_end();
	bool interrupted = false;
	if (!rc)
		rc = contained ? load_in_containers(cli, &r->plan, &a, &interrupted, e)
			       : run_local(&o, &a, &interrupted, e);
	if (rc)
		return cli_fail(cli, e);
	int code = conclude(r, a);
	aggregate_free(a);
	return interrupted ? EXIT_INTERRUPTED : code;
}

static int run_load(struct cli *cli)
{
	struct load_run r = {.cli = cli};
	struct err e = {0};
	int code;

	if (read_options(&r, &e))
		code = cli_fail(cli, &e);
	else
		code = run_here(&r, &e);
	for (size_t i = 0; i < r.arguments_n; i++)
		free((char *)r.arguments[i]);
	return code;
}

static const struct flag run_flags[] = {
	PLAN_FLAGS,
	{"local", 0, FLAG_BOOL, NULL, NULL, "run the workers as local processes"},
	{"connection-string", 0, FLAG_TEXT, "URL", NULL, "the database to fill; implies --local"},
	{"password-file", 0, FLAG_TEXT, "FILE", NULL, "read the password from FILE, not the URL"},
	LOAD_CONTAINER_FLAGS,
	{"tables", 0, FLAG_TEXT, "LIST", NULL, "only these tables, comma-separated"},
	{"replace", 0, FLAG_BOOL, NULL, NULL,
	 "drop existing tables, or empty those that an application created"},
	{"append", 0, FLAG_BOOL, NULL, NULL, "keep existing rows and add the missing ones"},
	{"update-existing", 0, FLAG_BOOL, NULL, NULL,
	 "with --append: allow --duration to overwrite existing rows"},
	{"timeout", 0, FLAG_DURATION, "TIME", "30s", "time limit per batch or operation"},
	{"warm-up", 0, FLAG_DURATION, "TIME", NULL, "unmeasured time before --duration"},
	{"concurrency", 0, FLAG_NUMBER, "N", NULL, "connections per worker"},
	{"results-dir", 0, FLAG_TEXT, "DIR", "results", "directory for the results"},
	{"output-format", 0, FLAG_TEXT, "FORM", NULL, "table, json, tsv, markdown or html"},
	{"fail-if", 0, FLAG_TEXT, "LIMIT", NULL, "exit 1 if, say, 'p99>20ms'; repeatable"},
	{"report-interval", 0, FLAG_DURATION, "TIME", "1s", "progress interval"},
	{"listen", 0, FLAG_TEXT, "HOST:PORT", NULL, "address of the live report for a browser"},
	{0},
};

const struct command command_load_run = {
	.name = "load run",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_OUTPUT,
	.help = "fill tables from several workers and measure the performance",
	.details =
		"The workers start together. Progress is printed at each interval, and a browser "
		"shows graphs at the printed address. The final result is that of 'drover load "
		"aggregate' and is also saved as a web page in the results directory. Earlier "
		"results are moved to a subdirectory for 'drover load compare'.\n\n"
		"With --duration a mixed phase follows the filling: reads and updates by key, or "
		"the operations of --workload (drover-load-workloads(7)). --stages runs it at "
		"several rates, such as 1000,2000,5000 or 1000:5000:1000, and --find-limit "
		"searches for the highest rate that keeps a bound. Each stage lasts --duration. "
		"Unlike --rate, these rates are those of all workers together.\n\n"
		"^C stops the workers cleanly and shows the results so far. A killed worker is "
		"restarted and resumes.\n\n"
		"The exit code is 1 if a worker failed, a limit is crossed, or no rate keeps the "
		"bound of --find-limit; 'drover load aggregate --help' lists the limits for "
		"--fail-if.",
	.flags = run_flags,
	.run = run_load,
};
