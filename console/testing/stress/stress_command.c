/* drover stress */
#include "console/cli/cli.h"
#include "console/testing/stress/report.h"
#include "console/testing/stress/target.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

struct stress {
	struct cli *cli;
	FILE *progress; /* for the interval lines; with -o json not stdout */
	uint64_t interval_ms;
	uint32_t timeout_ms;
	struct stress_target target;
	struct load *load;
	struct load_mix mix;
	struct report report;
	struct hist all_latency, recent_latency; /* for the interval lines */
};

static int share(struct cli *cli, const char *name, double *ret_share, struct err *e)
{
	double r = cli_real(cli, name);

	if (r < 0 || r > 1)
		return err_set(e, ERR_INVALID, "--%s must be 0 to 1", name);
	*ret_share = r;
	return 0;
}

static int read_level(struct cli *cli, enum sql_level *ret_level, struct err *e)
{
	static const char *const names[] = {"session", "stale", "linearizable"};

	for (int i = 0; i < 3; i++) {
		if (strcmp(cli_text(cli, "read"), names[i]) == 0) {
			*ret_level = (enum sql_level)i;
			return 0;
		}
	}
	return err_set(e, ERR_INVALID, "--read takes stale, session or linearizable, not '%s'",
		       cli_text(cli, "read"));
}

static int read_mix(struct stress *s, struct err *e)
{
	struct cli *cli = s->cli;
	struct load_mix *m = &s->mix;
	int64_t batch = 0;
	int rc = read_level(cli, &m->level, e);

	if (!rc)
		rc = share(cli, "read-ratio", &m->read_ratio, e);
	if (!rc)
		rc = share(cli, "hot-ratio", &m->hot_ratio, e);
	if (!rc)
		rc = cli_number_within(cli, "batch", 1, LOAD_BATCH_MAX, &batch, e);
	m->batch = (uint32_t)batch;
	m->rate = cli_real(cli, "rate");
	m->duration_ms = cli_duration_ms(cli, "duration");
	s->interval_ms = cli_duration_ms(cli, "report-interval");
	s->timeout_ms = (uint32_t)cli_duration_ms(cli, "timeout");
	if (!rc && (m->duration_ms == 0 || s->interval_ms < 10 || s->timeout_ms == 0))
		rc = err_set(e, ERR_INVALID,
			     "--duration, --timeout and --report-interval must be positive");
	if (!rc && m->rate < 0)
		rc = err_set(e, ERR_INVALID,
			     "--rate must be requests per second, or 0 for no limit");
	return rc;
}

static int make_load(struct stress *s, struct err *e)
{
	struct cli *cli = s->cli;
	int64_t workers = 0, keys = 0, hot = 0, bytes = 0;
	uint64_t seed = (uint64_t)cli_number(cli, "seed");
	uint32_t run;
	char prefix[32];
	int rc = cli_number_within(cli, "concurrency", 1, LOAD_WORKERS_MAX, &workers, e);

	if (!rc)
		rc = cli_number_within(cli, "keys", 1, 100000000, &keys, e);
	if (!rc)
		rc = cli_number_within(cli, "hot-keys", 0, 100000, &hot, e);
	if (!rc)
		rc = cli_number_within(cli, "value-bytes", 0, LOAD_VALUE_BYTES_MAX, &bytes, e);
	if (rc)
		return rc;
	if (getrandom(&run, sizeof run, 0) != sizeof run)
		return err_sys(e, ERR_IO, errno, "cannot get a random number to name the tables");
	snprintf(prefix, sizeof prefix, "stress_%06x", run & 0xffffff);
	struct load_options o = {
		.namespace = cli_text(cli, "namespace"),
		.prefix = prefix,
		.workers = (uint32_t)workers,
		.keys = (uint64_t)keys,
		.hot_keys = (uint32_t)hot,
		.value_bytes = (uint32_t)bytes,
		.timeout_ms = s->timeout_ms,
		.seed = cli_given(cli, "seed") ? seed : run,
	};
	rc = stress_target_open(&s->target, cli, &o, e);
	if (!rc)
		rc = load_new(&s->load, &o, e);
	if (rc)
		return rc;
	s->report.protocol = s->target.protocol;
	s->report.workers = o.workers;
	s->report.keys = load_keys(s->load);
	s->report.hot_keys = o.hot_keys;
	fprintf(s->progress,
		"Tables %s_keys and %s_hot in namespace %s; seed %llu; %u workers for %.1f s\n",
		prefix, prefix, o.namespace, (unsigned long long)o.seed, o.workers,
		(double)s->mix.duration_ms / 1000);
	for (size_t i = 0; o.channels && i < o.channels->hosts_n; i++)
		fprintf(s->progress, "Host %s, %s %s TLS\n", o.channels->hosts[i].address,
			s->target.protocol, o.channels->hosts[i].tls ? "with" : "without");
	return 0;
}

/* Prints a line for each interval until the end. ^C ends the load early. */
static int watch(struct stress *s, struct err *e)
{
	struct load_counts before, now;
	struct report_intervals intervals;
	/* Over MySQL, the last statement of a request may begin just before the timeout. */
	uint64_t patience_us = (2ull * s->timeout_ms + 10000) * 1000;
	uint64_t give_up_us = s->mix.duration_ms * 1000 + patience_us;
	bool ended = false, stopped = false;
	int rc = load_start(s->load, &s->mix, e);

	report_intervals_init(&intervals, s->interval_ms);
	while (!rc && !ended) {
		ended = load_wait(s->load, s->interval_ms < 100 ? s->interval_ms : 100);
		load_counts(s->load, &now);
		if (cli_interrupted() && !stopped) {
			load_stop(s->load);
			stopped = true;
			give_up_us = now.elapsed_us + patience_us;
		}
		if (!ended && now.elapsed_us > give_up_us) {
			/* Callbacks may still arrive, so the load is not freed before the process
			 * ends. */
			s->load = NULL;
			return err_set(e, ERR_TIMEOUT,
				       "some requests were neither answered nor timed out");
		}
		if (report_interval_over(&intervals, &now, ended, &before)) {
			load_recent_latency(s->load, &s->all_latency, &s->recent_latency);
			report_interval(s->progress, &before, &now, &s->recent_latency);
		}
	}
	return rc;
}

static void verify(struct stress *s, struct err *e)
{
	uint32_t patience_ms = s->timeout_ms * 3 > 60000 ? s->timeout_ms * 3 : 60000;

	if (cli_flag(s->cli, "no-verify")) {
		snprintf(s->report.unchecked_why, sizeof s->report.unchecked_why,
			 "skipped (--no-verify)");
		return;
	}
	fprintf(s->progress, "Comparing the data with what was acknowledged\n");
	if (load_verify(s->load, patience_ms, &s->report.violations, e))
		snprintf(s->report.unchecked_why, sizeof s->report.unchecked_why, "%s", e->text);
	else
		s->report.checked = true;
}

/* Drops the tables, unless they are evidence of an error. Returns the exit code. */
static int clean_up(struct stress *s)
{
	struct err e = {0};

	if (cli_flag(s->cli, "keep"))
		return EXIT_DONE;
	if (s->report.violations.count > 0) {
		fprintf(stderr, "drover stress: the tables are kept as evidence\n");
	} else if (load_drop_tables(s->load, &e)) {
		err_wrap(&e, "the tables could not be dropped");
		return cli_fail(s->cli, &e);
	}
	return EXIT_DONE;
}

static int conclude(struct stress *s)
{
	struct report *r = &s->report;
	struct err e = {0};

	load_counts(s->load, &r->counts);
	load_latency(s->load, &r->latency);
	r->errors_n = load_errors(s->load, r->errors);
	verify(s, &e);
	if (s->cli->output == OUTPUT_JSON)
		report_json(stdout, r);
	else
		report_text(stdout, r);
	fflush(stdout);
	int code = clean_up(s);
	if (r->violations.count > 0)
		return EXIT_VIOLATION;
	if (cli_interrupted())
		return EXIT_INTERRUPTED;
	if (r->counts.ok == 0 && r->errors_n > 0) {
		err_set(&e, r->errors[0].code, "no request succeeded: %s", r->errors[0].text);
		return cli_fail(s->cli, &e);
	}
	if (!r->checked && !cli_flag(s->cli, "no-verify")) {
		err_wrap(&e, "the data could not be compared");
		return cli_fail(s->cli, &e);
	}
	return code;
}

static int run_stress(struct cli *cli)
{
	struct stress *s = calloc(1, sizeof *s);
	struct err e = {0};
	int rc, code;

	if (!s) {
		err_set(&e, ERR_NOMEM, "out of memory for the load");
		return cli_fail(cli, &e);
	}
	s->cli = cli;
	s->progress = cli->output == OUTPUT_TABLE ? stdout : stderr;
	rc = read_mix(s, &e);
	if (!rc)
		rc = make_load(s, &e);
	if (!rc)
		rc = load_setup(s->load, &e);
	if (!rc && cli_flag(cli, "fill")) {
		fprintf(s->progress, "Writing all %llu keys once\n",
			(unsigned long long)s->report.keys);
		rc = load_fill(s->load, cli_interrupted, &e);
	}
	if (!rc)
		rc = watch(s, &e);
	if (rc == ERR_AUTH && s->target.channels.hosts_n && !s->target.secret[0])
		err_wrap(&e, "a login is needed (--user and --password-file)");
	code = rc ? cli_fail(cli, &e) : conclude(s);
	load_free(s->load);
	free(s);
	return code;
}

static const struct flag stress_flags[] = {
	{"protocol", 0, FLAG_TEXT, "NAME", "native", "native, mysql or http"},
	{"hosts", 0, FLAG_TEXT, "LIST", NULL,
	 "nodes to use: comma-separated host:port, ids or names"},
	{"duration", 0, FLAG_DURATION, "TIME", "30s", "how long to run"},
	{"concurrency", 0, FLAG_NUMBER, "N", "10", "workers, each with one request in flight"},
	{"connections", 0, FLAG_NUMBER, "N", "2", "native: connections to each node"},
	{"read-ratio", 0, FLAG_REAL, "SHARE", "0.2", "fraction of requests that are reads"},
	{"hot-keys", 0, FLAG_NUMBER, "N", "10", "counters shared by all workers; 0: none"},
	{"hot-ratio", 0, FLAG_REAL, "SHARE", "0.5", "fraction of requests that use a hot key"},
	{"batch", 0, FLAG_NUMBER, "N", "1", "rows per write transaction"},
	{"keys", 0, FLAG_NUMBER, "N", "100000", "number of keys"},
	{"value-bytes", 0, FLAG_NUMBER, "N", "100", "size of a value"},
	{"fill", 0, FLAG_BOOL, NULL, NULL, "write every key once before measuring"},
	{"read", 0, FLAG_TEXT, "LEVEL", "session", "consistency: stale, session or linearizable"},
	{"rate", 0, FLAG_REAL, "N", "0", "total requests per second; 0: unlimited"},
	{"report-interval", 0, FLAG_DURATION, "TIME", "5s", "progress interval"},
	{"timeout", 0, FLAG_DURATION, "TIME", "10s", "time limit for each request"},
	{"namespace", 'd', FLAG_TEXT, "NAMESPACE", "stress", "namespace; created if missing"},
	{"seed", 0, FLAG_NUMBER, "N", "0", "seed for the sequence of keys"},
	{"keep", 0, FLAG_BOOL, NULL, NULL, "keep the tables"},
	{"no-verify", 0, FLAG_BOOL, NULL, NULL, "skip the final verification"},
	{"user", 0, FLAG_TEXT, "NAME", NULL, "mysql, http: log in as this user"},
	{"password-file", 0, FLAG_TEXT, "FILE", NULL, "mysql, http: the user's password"},
	{"token-file", 0, FLAG_TEXT, "FILE", NULL, "http: an access token, instead of a user"},
	{"tls", 0, FLAG_TEXT, "MODE", "auto",
	 "mysql, http: yes, no, or auto for remote nodes of a TLS cluster"},
	{"tls-ca", 0, FLAG_TEXT, "FILE", NULL,
	 "mysql, http: use TLS and trust this authority, not the cluster's"},
	{0},
};

const struct command command_stress = {
	.name = "stress",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "put load on the cluster and verify the results",
	.details = "Workers write and read two tables created for this run. One line is printed "
		   "per interval. Failed counts every unacknowledged request, including conflicts "
		   "and unknown outcomes. With --rate, latency counts from each request's planned "
		   "start.\n\n"
		   "The nodes in --hosts must all be up at the start. Over the native protocol "
		   "they get the reads, and writes go to the leader. Over MySQL and HTTP they get "
		   "all requests: each worker connects to one of them, and moves to the next when "
		   "it fails. The default is all voters and learners.\n\n"
		   "Reads are checked as they arrive, and at the end all data is verified: each "
		   "key must hold its last acknowledged write or a later one of unknown outcome, "
		   "each hot counter its acknowledged increments plus at most the unknown ones, "
		   "each transaction must be atomic, and there must be no other data. After a "
		   "violation the exit code is 7 and the tables are kept; otherwise they are "
		   "dropped. ^C stops the load early.",
	.flags = stress_flags,
	.run = run_stress,
};
