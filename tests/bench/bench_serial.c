/* Measures the leader's serial time per point select: the part that more processors cannot speed
 * up.
 *
 * It is the processor time of all threads except event loops and readers, plus the time that those
 * spend in strands or under shared mutexes (tests/e2e/agents/serial.c). These parts are added,
 * although they can overlap. The projected ceiling is one second divided by the sum. It ignores the
 * kernel's and the allocator's locks, and that contention makes a lock slower.
 *
 * One round of heartbeats confirms all waiting reads, and only one runs at a time. So its share
 * falls as the rate rises, and a small machine projects too low a ceiling for such reads. */
#include "common/file.h"
#include "tests/bench/contenders.h"
#include "tests/bench/serial_time.h"

#include <dirent.h>

#define SETTINGS BENCH_MYSQL_DEFAULTS "[limits]\nmysql_loops = 4\n"
#define METHOD                                                                                   \
	"sysbench oltp_point_select, not prepared, mysql_defaults, 4 event loops; the leader's " \
	"other threads, strands on the loops, and shared mutexes"

static const struct variant {
	const char *name, *reads, *consistency;
	unsigned clients;
	bool leased; /* it stays on, so only for the last one */
} variants[] = {
	{"select_serial", "linearizable, 256 clients", "linearizable", 256, false},
	{"select_serial_16", "linearizable, 16 clients", "linearizable", 16, false},
	{"select_serial_session", "session, 16 clients", "session", 16, false},
	{"select_serial_lease", "leader lease, 16 clients", "linearizable", 16, true},
};

enum part { STRANDS, LOCKS, OTHER_THREADS, PARTS };

static uint64_t other_threads_ns(int pid)
{
	char path[PATH_MAX], text[128];
	uint64_t sum_ns = 0;

	snprintf(path, sizeof path, "/proc/%d/task", pid);
	DIR *tasks = opendir(path);
	if (!tasks)
		return 0;
	for (const struct dirent *t; (t = readdir(tasks));) {
		snprintf(path, sizeof path, "/proc/%d/task/%s/comm", pid, t->d_name);
		file_read_text(path, text, sizeof text);
		if (t->d_name[0] == '.' || strcmp(text, "mysql\n") == 0 ||
		    strcmp(text, "reader\n") == 0)
			continue;
		snprintf(path, sizeof path, "/proc/%d/task/%s/schedstat", pid, t->d_name);
		file_read_text(path, text, sizeof text);
		sum_ns += strtoull(text, NULL, 10);
	}
	closedir(tasks);
	return sum_ns;
}

static int read_parts(const struct contender *c, uint64_t *ret_ns)
{
	struct serial_time t;
	int rc = serial_time_read(c->pids[c->first], &t, &c->bench->err);

	if (rc)
		return rc;
	ret_ns[STRANDS] = t.strands_ns;
	ret_ns[LOCKS] = t.locks_ns;
	ret_ns[OTHER_THREADS] = other_threads_ns(c->pids[c->first]);
	if (!ret_ns[OTHER_THREADS])
		return err_set(&c->bench->err, ERR_IO, "cannot read the agent's schedstat");
	return 0;
}

static int run_once(struct contender *c, const struct variant *v, double *ret_us)
{
	const struct sysbench load = {SYSBENCH_TEXT "oltp_point_select", v->clients,
				      c->bench->seconds};
	uint64_t before_ns[PARTS], after_ns[PARTS];
	struct sysbench_counts counts = {0};
	char set[64];
	int rc;

	snprintf(set, sizeof set, "SET GLOBAL drover_read_consistency = %s", v->consistency);
	if ((rc = contender_enter(c)) || (rc = contender_sql(c, set)) ||
	    (rc = read_parts(c, before_ns)) ||
	    (rc = sysbench_call(&load, c->port, "run", &counts, &c->bench->err)) ||
	    (rc = read_parts(c, after_ns)))
		return rc;
	for (int i = 0; i < PARTS; i++)
		ret_us[i] = (double)(after_ns[i] - before_ns[i]) / 1000 / counts.statements;
	return 0;
}

static int measure(struct contender *c, const struct variant *v)
{
	char what[96], name[64];
	struct figure serial = {.name = v->name,
				.what = what,
				.unit = "us",
				.goal = 3,
				.at_most = true,
				.method = METHOD};
	struct figure ceiling = {.name = name,
				 .what = "projected ceiling with enough processors",
				 .unit = "/s",
				 .no_goal = true,
				 .method = "one second divided by the serial time; not measured"};

	snprintf(what, sizeof what, "serial time per point select, %s", v->reads);
	snprintf(name, sizeof name, "%s_ceiling", v->name);
	for (unsigned run = 0; run < c->bench->runs; run++) {
		double us[PARTS] = {0};
		int rc = run_once(c, v, us);
		if (rc)
			return rc;
		fprintf(stderr,
			"    other threads %.2f us, strands on loops %.2f us, mutexes %.2f us\n",
			us[OTHER_THREADS], us[STRANDS], us[LOCKS]);
		double sum_us = us[OTHER_THREADS] + us[STRANDS] + us[LOCKS];
		figure_add(&serial, sum_us);
		figure_add(&ceiling, 1e6 / sum_us);
	}
	bench_tell(&serial);
	bench_tell(&ceiling);
	return 0;
}

static int prepare(struct contender *c)
{
	const struct sysbench table = {"oltp_point_select", 1, 0};
	struct bench *b = c->bench;
	int rc = serial_time_enable(&b->err);

	if (rc || (rc = bench_open_with(b, 1, 0, SETTINGS)) || (rc = contender_enter(c)) ||
	    (rc = sysbench_call(&table, c->port, "prepare", NULL, &b->err)))
		return rc;
	agents_rest(b, AGENTS_CHECKPOINT_MS);
	return 0;
}

static int enable_lease(struct bench *b)
{
	static const char *const set[] = {"config", "set", "lease_ms=150", NULL};
	int rc = bench_drover_wait(b, set);

	cli_sleep_ms(1000); /* until the voters have granted it */
	return rc;
}

static int run(struct bench *b)
{
	struct contender c = {DROVER, .bench = b};
	int rc = 0;

	for (size_t i = 0; i < sizeof variants / sizeof variants[0] && !rc; i++) {
		if (!bench_wants(b, variants[i].name))
			continue;
		rc = b->testbed ? 0 : prepare(&c);
		if (!rc && variants[i].leased)
			rc = enable_lease(b);
		if (!rc)
			rc = measure(&c, &variants[i]);
	}
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_serial"}, .runs = 3, .seconds = 10};

	return bench_main(&b, argc, argv, run);
}
