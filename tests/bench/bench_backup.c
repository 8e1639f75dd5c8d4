/* Measures continuous backup to a directory: its lag, its cost in write rate and memory, and the
 * time of a restore. The environment sets the sizes:
 *
 *   BENCH_RESTORE_MIB      data for backup_restore (1024)
 *   BENCH_RESTORE_RUNNING  1: also restore into a running cluster
 *   BENCH_MEMORY_MIB       a list of sizes for backup_memory ("1024 10240")
 *   BENCH_KEYS             rows for backup_writes (1000000)
 */
#include "console/cluster/control/engine.h"
#include "tests/bench/agents.h"

#include <sys/mman.h>

#define PATH_SIZE (CONF_PATH_MAX + 32)
#define WAIT_MS 600000
#define WARM_UP_RUNS 7
#define SHORT_LOG "[wal]\nsegment_mb = 16\nkeep_mb = 16\n"
#define ARGS(...) ((const char *const[]){__VA_ARGS__, NULL})

static char repository[PATH_SIZE], key[PATH_SIZE];

static uint64_t setting(const char *name, uint64_t otherwise)
{
	const char *text = getenv(name);

	return text && text[0] ? strtoull(text, NULL, 10) : otherwise;
}

static double seconds_since(uint64_t begun_us)
{
	return (double)(clock_mono_us() - begun_us) / 1e6;
}

/* Runs drover on a cluster and waits for it. ret_json, if not NULL, gets its parsed output. */
static int drover(struct bench *b, const struct testbed *t, const char *const *args,
		  json_t **ret_json)
{
	const char *argv[16] = {"-c", t->cli.conf->path}, *program = getenv("DROVER_COMMAND");
	int out = memfd_create("out", MFD_CLOEXEC), errors = memfd_create("err", MFD_CLOEXEC);
	char text[400] = "";
	pid_t pid;
	int rc = 0;

	for (size_t i = 0; args[i]; i++)
		argv[i + 2] = args[i];
	if (!program || out < 0 || errors < 0 || engine_spawn(program, argv, out, errors, &pid))
		rc = err_set(&b->err, ERR_IO, "cannot start drover (DROVER_COMMAND)");
	else if (engine_wait(pid) != 0)
		rc = err_set(&b->err, ERR_IO, "drover %s %s failed: %s", args[0], args[1],
			     pread(errors, text, sizeof text - 1, 0) > 0 ? text : "no message");
	else if (cli_interrupted())
		rc = err_set(&b->err, ERR_REFUSED, "interrupted");
	else if (ret_json && (lseek(out, 0, SEEK_SET) || !(*ret_json = json_loadfd(out, 0, NULL))))
		rc = err_set(&b->err, ERR_PROTOCOL, "drover %s printed no JSON", args[0]);
	close(out);
	close(errors);
	return rc;
}

static int backup(struct bench *b, const char *verb)
{
	return drover(b, b->testbed, ARGS("backup", verb), NULL);
}

/* Enables backup to a new repository and waits for the base copy. max_lag NULL: the default. */
static int enable(struct bench *b, const char *max_lag)
{
	static unsigned n;

	snprintf(repository, sizeof repository, "%s/repository-%u", b->testbed->dir, ++n);
	snprintf(key, sizeof key, "%s/backup-%u.key", b->testbed->dir, n);
	int rc = drover(b, b->testbed,
			ARGS("backup", "enable", repository, "--key-file", key,
			     max_lag ? "--max-lag" : NULL, max_lag),
			NULL);
	return rc ? rc : backup(b, "now");
}

static int fill_mib(struct bench *b, uint64_t mib, struct load **ret_load)
{
	return bench_fill(b, 32, (mib << 20) / BENCH_GIB_VALUE, BENCH_GIB_VALUE, ret_load);
}

/* --- lag --- */

/* Writes are acknowledged all the time, so the oldest missing one follows the restorable range. */
static int lag_once(struct bench *b, struct load *l, const char *max_lag, uint32_t rate,
		    struct figure *f)
{
	const struct load_mix mix = {.batch = 1, .rate = rate};
	struct load_counts c;
	double worst_s = 0;
	int rc = load_start(l, &mix, &b->err);

	if (!rc)
		rc = enable(b, max_lag);
	for (uint64_t begun = clock_mono_us(); !rc && seconds_since(begun) < 4 + 1.5 * f->goal;) {
		json_t *list = NULL;
		rc = drover(b, b->testbed,
			    ARGS("backup", "list", repository, "--key-file", key, "-o", "json"),
			    &list);
		const json_t *ranges = json_object_get(list, "ranges");
		double until_us =
			json_number_value(json_object_get(json_array_get(ranges, 0), "until_us"));
		double age_s = ((double)clock_wall_us() - until_us) / 1e6;
		if (!rc && json_array_size(ranges) != 1)
			rc = err_set(&b->err, ERR_CORRUPT,
				     "the backup is not one continuous range");
		json_decref(list);
		worst_s = age_s > worst_s ? age_s : worst_s;
		cli_sleep_ms(50);
	}
	bench_stop_load(l, &c);
	figure_add(f, worst_s);
	if (!rc)
		rc = bench_all_done(b, &c);
	return rc ? rc : backup(b, "disable");
}

static int lag(struct bench *b)
{
	struct figure usual = {
		.name = "backup_lag",
		.what = "age of the oldest acknowledged write that is not in the repository",
		.unit = "s",
		.goal = 10,
		.worst_at_most = 10,
		.at_most = true,
		.method = "5,000 upserts a second; `drover backup list` with pauses of 50 ms; the "
			  "longest time from the end of the restorable range to the command's exit",
	};
	struct figure low = usual, busy = usual;
	struct load *l = NULL;
	int rc = bench_open(b, 8);

	low.name = "backup_lag_1s";
	low.what = "the same with --max-lag 1s";
	busy.name = "backup_lag_busy";
	busy.what = "the same with the default, while 64 clients write as fast as they can";
	low.goal = low.worst_at_most = 1;
	if (!rc)
		rc = bench_fill(b, 64, 100000, 100, &l);
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		rc = lag_once(b, l, NULL, 5000, &usual);
		if (!rc)
			rc = lag_once(b, l, "1s", 5000, &low);
		if (!rc)
			rc = lag_once(b, l, NULL, 0, &busy);
	}
	load_free(l);
	bench_close(b);
	if (!rc) {
		bench_tell(&usual);
		bench_tell(&low);
		bench_tell(&busy);
	}
	return rc;
}

static int lag_bulk(struct bench *b)
{
	struct figure f = {
		.name = "backup_lag_bulk",
		.what = "the backup's lag while 32 clients write rows of 8 KiB as fast as they can",
		.unit = "s",
		.goal = 10,
		.worst_at_most = 10,
		.at_most = true,
		.method = "as backup_lag",
	};
	struct load *l = NULL;
	int rc = bench_open(b, 8);

	if (!rc)
		rc = fill_mib(b, 64, &l);
	for (unsigned i = 0; !rc && i < b->runs; i++)
		rc = lag_once(b, l, NULL, 0, &f);
	load_free(l);
	bench_close(b);
	if (!rc)
		bench_tell(&f);
	return rc;
}

/* --- write rate --- */

static struct figure detail(const char *name, const char *what, const char *unit, bool at_most)
{
	return (struct figure){.name = name,
			       .what = what,
			       .unit = unit,
			       .at_most = at_most,
			       .no_goal = true,
			       .method = "as above"};
}

static int writes_once(struct bench *b, struct load *l, bool with_backup, struct figure *f,
		       struct figure *rest)
{
	const struct load_mix mix = {.batch = 1, .duration_ms = b->seconds * 1000ull};
	struct load_counts c = {0};
	/* A base copy flushes the store and warms the caches, so both runs begin with one. */
	int rc = enable(b, NULL);

	if (!rc && !with_backup)
		rc = backup(b, "disable");
	agents_rest(b, 0);
	if (!rc)
		rc = bench_run_load(b, l, &mix, &c);
	if (!rc)
		rc = bench_all_done(b, &c);
	if (!rc)
		figure_add(f, (double)c.ok * 1e6 / (double)c.elapsed_us);
	if (rc || !with_backup)
		return rc;
	uint64_t begun_us = clock_mono_us();
	rc = backup(b, "now");
	figure_add(rest, seconds_since(begun_us));
	return rc ? rc : backup(b, "disable");
}

static int writes(struct bench *b)
{
	struct figure f = {
		.name = "backup_writes",
		.what = "write rate with continuous backup to a directory, against without",
		.unit = "%",
		.goal = 90,
		.method = "the load of random_writes, in alternating runs on one cluster, after "
			  "the base copy",
	};
	struct figure rates[] = {
		detail("backup_writes_without", "the rate without backup", "writes/s", false),
		detail("backup_writes_with", "the rate with backup", "writes/s", false),
	};
	struct figure rest =
		detail("backup_writes_rest", "shipping the rest after the load", "s", true);
	struct load_counts warm_up;
	struct load *l = NULL;
	int rc = bench_open(b, 8);

	if (!rc)
		rc = bench_fill(b, 256, setting("BENCH_KEYS", 1000000), 100, &l);
	if (!rc)
		rc = bench_run_load(b, l, &(struct load_mix){.batch = 1, .duration_ms = 3000},
				    &warm_up);
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		for (unsigned k = i; !rc && k < i + 2; k++)
			rc = writes_once(b, l, k % 2, &rates[k % 2], &rest);
		if (!rc)
			figure_add(&f, 100 * rates[1].runs[i] / rates[0].runs[i]);
	}
	if (!rc)
		rc = bench_verify(b, l);
	load_free(l);
	bench_close(b);
	if (!rc) {
		bench_tell(&f);
		bench_tell(&rates[1]);
		bench_tell(&rates[0]);
		bench_tell(&rest);
	}
	return rc;
}

/* --- restore --- */

/* The restart makes the leader discard the snapshot that it made for the previous run. */
static int catch_up(struct bench *b, struct figure *f)
{
	struct testbed *t = b->testbed;
	const uint32_t emptied = 1u << BENCH_NODES;
	char path[PATH_SIZE];
	int rc = testbed_stop(t, testbed_all(t), &b->err);

	for (uint32_t id = 1; !rc && id < BENCH_NODES; id++) {
		control_path(testbed_node(t, id), "data/snapshots", path, sizeof path);
		cleanup_remove(path);
	}
	if (!rc)
		rc = testbed_empty(t, BENCH_NODES, &b->err);
	if (!rc)
		rc = testbed_start(t, testbed_all(t) & ~emptied, &b->err);
	if (!rc)
		rc = testbed_leader(t, WAIT_MS, NULL, &b->err);
	sync();
	uint64_t begun_us = clock_mono_us();
	if (!rc)
		rc = testbed_start(t, emptied, &b->err);
	if (!rc)
		rc = testbed_settle(t, testbed_all(t), WAIT_MS, NULL, &b->err);
	figure_add(f, seconds_since(begun_us));
	/* An installed snapshot replaces this directory. */
	control_path(testbed_node(t, BENCH_NODES), "data/group-1", path, sizeof path);
	if (!rc && access(path, F_OK) == 0)
		rc = err_set(&b->err, ERR_INVALID, "the node needed no snapshot; use more data");
	return rc;
}

static int restore_once(struct bench *b, bool running, struct figure *f)
{
	const struct testbed_options o = {
		.command = &b->command, .nodes = BENCH_NODES, .shards = 1};
	const char *const *sum =
		ARGS("sql", "-o", "json", "-e",
		     "SELECT count(*), sum(n), sum(length(value)) FROM bench_keys");
	json_t *wanted = NULL, *got = NULL;
	struct testbed *t = NULL;
	int rc = testbed_new(&t, &o, &b->err);

	if (!rc && running)
		rc = testbed_start(t, testbed_all(t), &b->err);
	agents_rest(b, 0);
	uint64_t begun_us = clock_mono_us();
	if (!rc)
		rc = drover(b, t, ARGS("restore", repository, "--key-file", key), NULL);
	figure_add(f, seconds_since(begun_us));
	if (!rc)
		rc = drover(b, b->testbed, sum, &wanted);
	if (!rc)
		rc = drover(b, t, sum, &got);
	if (!rc && !json_equal(wanted, got))
		rc = err_set(&b->err, ERR_CORRUPT, "the restored rows differ");
	json_decref(wanted);
	json_decref(got);
	testbed_free(t, false);
	return rc;
}

static int restore(struct bench *b)
{
	unsigned long long mib = setting("BENCH_RESTORE_MIB", 1024);
	char what[100];
	struct figure f = {
		.name = "backup_restore",
		.what = what,
		.unit = "times",
		.goal = 3,
		.at_most = true,
		.method = "rows of 8 KiB; `drover restore URL` into a cluster that has never run, "
			  "until it is healthy, alternating with an emptied node from its start "
			  "until it has applied everything",
	};
	struct figure times[] = {
		detail("backup_restore_time", "the restore", "s", true),
		detail("backup_restore_catch_up", "the catch-up by snapshot", "s", true),
		detail("backup_restore_running", "a restore into a running cluster", "s", true),
	};
	struct load *l = NULL;
	int rc = bench_open_with(b, 8, 0, SHORT_LOG);

	snprintf(what, sizeof what,
		 "restoring %llu MiB into three nodes, against one node's catch-up", mib);
	if (!rc)
		rc = fill_mib(b, mib, &l);
	load_free(l);
	if (!rc)
		rc = enable(b, NULL);
	if (!rc)
		rc = backup(b, "disable");
	if (!rc)
		agents_rest(b, AGENTS_CHECKPOINT_MS);
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		rc = catch_up(b, &times[1]);
		if (!rc)
			rc = restore_once(b, false, &times[0]);
		if (!rc)
			figure_add(&f, times[0].runs[i] / times[1].runs[i]);
	}
	if (!rc && setting("BENCH_RESTORE_RUNNING", 0))
		rc = restore_once(b, true, &times[2]);
	bench_close(b);
	if (!rc)
		bench_tell(&f);
	for (size_t i = 0; !rc && i < 3 && times[i].n; i++)
		bench_tell(&times[i]);
	return rc;
}

/* --- memory --- */

static FILE *open_proc(struct bench *b, const char *name, const char *mode)
{
	const struct conf_node *node = testbed_node(b->testbed, 1);
	struct control_look look;
	char path[64];

	control_of(node)->look(node, &look);
	snprintf(path, sizeof path, "/proc/%d/%s", (int)look.pid, name);
	return fopen(path, mode);
}

/* The agent's peak resident size since the previous call. */
static int take_peak(struct bench *b, double *ret_mib)
{
	FILE *status = open_proc(b, "status", "re"), *reset = open_proc(b, "clear_refs", "we");
	char line[256];
	double kib = 0;

	while (status && fgets(line, sizeof line, status) && sscanf(line, "VmHWM: %lf", &kib) != 1)
		;
	if (status)
		fclose(status);
	if (reset)
		fputs("5", reset);
	*ret_mib = kib / 1024;
	if (!reset || fclose(reset) || kib <= 0)
		return err_set(&b->err, ERR_IO, "cannot read and reset the agent's peak memory");
	return 0;
}

static int peak_once(struct bench *b, struct load *l, bool with_backup, double *ret_mib)
{
	struct load_counts c;
	int rc = load_start(l, &(struct load_mix){.batch = 1, .rate = 1000}, &b->err);

	if (!rc && with_backup)
		rc = enable(b, NULL);
	if (!rc)
		cli_sleep_ms(b->seconds * 1000ull);
	bench_stop_load(l, &c);
	if (!rc)
		rc = bench_all_done(b, &c);
	if (!rc && with_backup)
		rc = backup(b, "now");
	return rc ? rc : take_peak(b, ret_mib);
}

static int memory_at(struct bench *b, unsigned long mib)
{
	const struct testbed_options o = {.command = &b->command, .nodes = 1, .shards = 1};
	char name[64], base_name[80] = "", what[100];
	struct figure base = detail(base_name, "its peak without backup", "MiB", true);
	struct figure f = {
		.name = name,
		.what = what,
		.unit = "MiB",
		.goal = 64,
		.at_most = true,
		.method = "one node with rows of 8 KiB and 1,000 upserts a second; its peak "
			  "resident size during a base copy and the shipping after it, less its "
			  "peak just before",
	};
	struct load *l = NULL;
	double without = 0, with = 0;
	int rc = testbed_new(&b->testbed, &o, &b->err);

	snprintf(name, sizeof name, "backup_memory_%lu", mib);
	snprintf(base_name, sizeof base_name, "%s_without", name);
	snprintf(what, sizeof what, "extra peak memory of an agent that backs up %lu MiB", mib);
	if (!rc)
		rc = testbed_start(b->testbed, testbed_all(b->testbed), &b->err);
	if (!rc)
		rc = testbed_client(b->testbed, 8, &b->client, &b->err);
	if (!rc)
		rc = fill_mib(b, mib, &l);
	/* Memory that the fill has freed would hide what the backup takes. */
	if (!rc)
		rc = testbed_stop(b->testbed, testbed_all(b->testbed), &b->err);
	if (!rc)
		rc = testbed_start(b->testbed, testbed_all(b->testbed), &b->err);
	/* SQLite's page cache takes a minute to fill. */
	for (unsigned i = 0; !rc && i < WARM_UP_RUNS; i++)
		rc = peak_once(b, l, false, &without);
	if (!rc)
		rc = peak_once(b, l, true, &with);
	load_free(l);
	bench_close(b);
	if (!rc) {
		figure_add(&f, with - without);
		figure_add(&base, without);
		bench_tell(&f);
		bench_tell(&base);
	}
	return rc;
}

static int memory(struct bench *b)
{
	const char *sizes = getenv("BENCH_MEMORY_MIB");
	char *end;
	int rc = 0;

	for (const char *at = sizes && sizes[0] ? sizes : "1024 10240"; !rc && *at; at = end) {
		unsigned long mib = strtoul(at, &end, 10);
		rc = mib ? memory_at(b, mib)
			 : err_set(&b->err, ERR_INVALID, "BENCH_MEMORY_MIB is not a list of sizes");
	}
	return rc;
}

static int run(struct bench *b)
{
	static const struct {
		const char *name;
		int (*measure)(struct bench *b);
	} parts[] = {{"backup_lag", lag},
		     {"backup_lag", lag_bulk},
		     {"backup_writes", writes},
		     {"backup_restore", restore},
		     {"backup_memory", memory}};
	int rc = 0;

	for (size_t i = 0; !rc && i < sizeof parts / sizeof *parts; i++) {
		if (bench_wants(b, "backup") || bench_wants(b, parts[i].name))
			rc = parts[i].measure(b);
	}
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_backup"}, .runs = 3, .seconds = 10};

	return bench_main(&b, argc, argv, run);
}
