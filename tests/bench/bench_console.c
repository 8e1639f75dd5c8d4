/* The full-screen console: its processor time, how fast it starts and responds, and whether it
 * slows down the agents. It runs in a pseudo-terminal, whose output is read as a terminal would. */
#include "tests/bench/bench.h"

#include "console/watch/model/recording.h"
#include "tests/unit/kits/model_kit.h"
#include "console/cli/cli.h"

#include <pty.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <time.h>

#define CALLERS 64
#define CONNECTIONS 4
#define KEYS 100000
#define VALUE_BYTES 100
#define REPLAYED_NODES 50
#define REPLAYED_DATA_GROUPS 32
#define REPLAYED_MS 40000u
#define QUIET_US 30000u /* after this time without output the screen is complete */
#define ANSWER_US 5000000u
#define PRESSES 20 /* per run */
#define SLICE_MS 1000
#define SETTLE_MS 300
#define WARM_MS 3000
#define PAIRS 8 /* pairs of slices per run */

struct console {
	pid_t pid;
	int terminal;
	pthread_t reader;
	uint64_t begun_us;
	_Atomic uint64_t output_us; /* time of the newest output */
};

static void *read_output(void *arg)
{
	struct console *c = arg;
	char bytes[65536];

	while (read(c->terminal, bytes, sizeof bytes) > 0)
		c->output_us = clock_mono_us();
	return NULL;
}

/* Runs `drover WORD ARGUMENT` in a terminal of 120 columns. */
static int console_open(struct bench *b, const char *const *argv, struct console *c)
{
	struct winsize size = {.ws_row = 40, .ws_col = 120};
	const char *program = getenv("DROVER_COMMAND");

	*c = (struct console){.begun_us = clock_mono_us()};
	c->pid = forkpty(&c->terminal, NULL, NULL, &size);
	if (c->pid == 0) {
		setenv("TERM", "xterm-256color", 1);
		setenv("LC_ALL", "C.UTF-8", 1);
		/* Do not use the settings and history of the person who runs this. */
		setenv("XDG_CONFIG_HOME", "/nonexistent", 1);
		setenv("XDG_STATE_HOME", "/nonexistent", 1);
		execv(program ? program : "build/release/drover", (char *const *)argv);
		_exit(127);
	}
	if (c->pid < 0)
		return err_sys(&b->err, ERR_IO, errno, "no terminal for the console");
	if (pthread_create(&c->reader, NULL, read_output, c) != 0)
		return err_set(&b->err, ERR_NOMEM, "no thread to read the console's output");
	return 0;
}

static void console_close(struct console *c)
{
	kill(c->pid, SIGTERM);
	waitpid(c->pid, NULL, 0);
	pthread_join(c->reader, NULL);
	close(c->terminal);
}

static int console_on_cluster(struct bench *b, struct console *c)
{
	const char *argv[] = {"drover",	   "-c", b->testbed->cli.conf->path, "console", "--view",
			      "dashboard", NULL};

	return console_open(b, argv, c);
}

/* Returns how long the screen took to complete after since_us; 0 if there was no output. */
static uint64_t shown_after_us(const struct console *c, uint64_t since_us)
{
	while (c->output_us < since_us) {
		if (clock_mono_us() > since_us + ANSWER_US)
			return 0;
		usleep(200);
	}
	while (clock_mono_us() < c->output_us + QUIET_US)
		usleep(1000);
	return c->output_us - since_us;
}

static double cpu_seconds(const struct console *c)
{
	struct timespec used = {0};
	clockid_t clock;

	if (clock_getcpuclockid(c->pid, &clock) == 0)
		clock_gettime(clock, &used);
	return (double)used.tv_sec + (double)used.tv_nsec / 1e9;
}

static double cpu_percent(const struct console *c, unsigned seconds)
{
	double before = cpu_seconds(c);
	uint64_t begin_us = clock_mono_us();

	cli_sleep_ms(seconds * 1000);
	return (cpu_seconds(c) - before) * 1e8 / (double)(clock_mono_us() - begin_us);
}

/* --- with a cluster of three nodes --- */

static int on_cluster(struct bench *b)
{
	struct figure start = {
		.name = "console_start",
		.what = "the console's first screen after its start",
		.unit = "ms",
		.goal = 200,
		.at_most = true,
		.method = "from fork to the last byte of the first screen, three agents running",
	};
	struct figure cpu = {
		.name = "console_cpu",
		.what = "the console's CPU, three agents, 10 updates/s",
		.unit = "% of a core",
		.goal = 3,
		.at_most = true,
		.method = "the dashboard at 120x40; processor time of the process",
	};
	struct console c;
	int rc = bench_open(b, 1);

	for (unsigned i = 0; !rc && i < b->runs; i++) {
		rc = console_on_cluster(b, &c);
		if (rc)
			break;
		figure_add(&start, (double)shown_after_us(&c, c.begun_us) / 1000);
		if (bench_wants(b, cpu.name)) {
			cli_sleep_ms(2000);
			figure_add(&cpu, cpu_percent(&c, b->seconds));
		}
		console_close(&c);
	}
	bench_close(b);
	if (!rc && bench_wants(b, start.name))
		bench_tell(&start);
	if (!rc && bench_wants(b, cpu.name))
		bench_tell(&cpu);
	return rc;
}

/* --- with a recording of a large cluster --- */

static void put(void *ctx, const struct news *r)
{
	struct err e;

	recorder_put(ctx, r, &e);
}

static int make_recording(struct bench *b, const char *path)
{
	static struct model_kit kit;
	struct recorder *recorder;
	int rc = recorder_new(&recorder, path, &b->err);

	if (rc)
		return rc;
	kit = (struct model_kit){.put = put, .ctx = recorder, .writes_per_s = 2000};
	model_kit_begin(&kit, NULL, REPLAYED_NODES, REPLAYED_DATA_GROUPS);
	model_kit_run(&kit, REPLAYED_MS);
	return recorder_end(recorder, &b->err);
}

static int press(struct bench *b, const struct console *c, char key, uint64_t *ret_us)
{
	uint64_t since_us = clock_mono_us();

	if (write(c->terminal, &key, 1) != 1)
		return err_sys(&b->err, ERR_IO, errno, "the console's terminal takes no key");
	*ret_us = shown_after_us(c, since_us);
	return *ret_us ? 0 : err_set(&b->err, ERR_TIMEOUT, "the console does not answer a key");
}

static int replay(struct bench *b, const char *path, struct figure *start, struct figure *cpu,
		  struct figure *key)
{
	const char *argv[] = {"drover", "replay", path, "--view", "dashboard", NULL};
	struct console c;
	uint64_t us;
	int rc = console_open(b, argv, &c);

	if (rc)
		return rc;
	figure_add(start, (double)shown_after_us(&c, c.begun_us) / 1000);
	/* Wait until the recording has been read, then go back so that it is still playing. */
	for (int s = 0; s < 60 && cpu_percent(&c, 1) > 50;)
		s++;
	press(b, &c, '{', &us);
	figure_add(cpu, cpu_percent(&c, b->seconds));
	/* Pause the replay, so that all output is the response to a key. */
	rc = press(b, &c, '|', &us);
	for (unsigned i = 0; !rc && i < PRESSES; i++) {
		rc = press(b, &c, (char)('1' + i % 4), &us);
		if (!rc)
			figure_add(key, (double)us / 1000);
	}
	console_close(&c);
	return rc;
}

static int on_recording(struct bench *b)
{
	struct figure cpu = {
		.name = "console_replay_cpu",
		.what = "the console's CPU, a recording of 50 nodes and 33 groups",
		.unit = "% of a core",
		.goal = 3,
		.at_most = true,
		.method = "the dashboard at 120x40, ten updates a second of each node; processor "
			  "time of the process",
	};
	struct figure key = {
		.name = "console_key",
		.what = "from a key to the whole new view",
		.unit = "ms",
		.goal = 30,
		.at_most = true,
		.method = "nodes, dashboard, raft and latency of that recording; from the "
			  "key to the last byte of the screen",
	};
	struct figure start = {.name = "console_replay_start",
			       .what = "the first screen of that recording",
			       .unit = "ms",
			       .goal = 200,
			       .at_most = true,
			       .method = "from fork to the last byte of the first screen"};
	char directory[] = "/tmp/drover-bench-XXXXXX", path[64];
	int rc = 0;

	if (!mkdtemp(directory))
		return err_sys(&b->err, ERR_IO, errno, "no directory for a recording");
	snprintf(path, sizeof path, "%s/recording", directory);
	rc = make_recording(b, path);
	for (unsigned i = 0; !rc && i < b->runs; i++)
		rc = replay(b, path, &start, &cpu, &key);
	unlink(path);
	rmdir(directory);
	if (!rc)
		bench_tell(&start);
	if (!rc && bench_wants(b, cpu.name))
		bench_tell(&cpu);
	if (!rc && bench_wants(b, key.name))
		bench_tell(&key);
	return rc;
}

/* --- effect on the agents --- */

/* Returns the writes per second during one slice of a running load. */
static double slice(struct load *l)
{
	struct load_counts before, after;

	load_counts(l, &before);
	cli_sleep_ms(SLICE_MS);
	load_counts(l, &after);
	return (double)(after.ok - before.ok) * 1e6 /
	       (double)(after.elapsed_us - before.elapsed_us);
}

static int slice_with_console(struct bench *b, struct load *l, double *ret_rate)
{
	struct console c;
	int rc = console_on_cluster(b, &c);

	if (rc)
		return rc;
	/* Its start is measured by another figure. */
	cli_sleep_ms(SETTLE_MS);
	*ret_rate = slice(l);
	console_close(&c);
	cli_sleep_ms(SETTLE_MS);
	return 0;
}

/* Compares each slice with the console to the slices without it just before and after. This cancels
 * out slow changes: growing data, truncated files, other work on the machine. */
static int slices(struct bench *b, struct load *l, struct figure *f)
{
	double before = slice(l), with;

	for (unsigned i = 0; i < b->runs * PAIRS; i++) {
		int rc = slice_with_console(b, l, &with);
		if (!rc && cli_interrupted())
			rc = err_set(&b->err, ERR_REFUSED, "interrupted");
		if (rc)
			return rc;
		double after = slice(l);
		figure_add(f, 100 * with / ((before + after) / 2));
		before = after;
	}
	return 0;
}

static int by_value(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

/* Shows how much the slices vary, and so how reliable their median is. */
static void tell_scatter(const struct figure *f)
{
	struct figure sorted = *f;

	qsort(sorted.runs, sorted.n, sizeof sorted.runs[0], by_value);
	fprintf(stderr, "    %u slices, half of them between %.0f and %.0f %%\n", sorted.n,
		sorted.runs[sorted.n / 4], sorted.runs[sorted.n * 3 / 4]);
}

static int throughput(struct bench *b)
{
	struct figure f = {
		.name = "console_throughput",
		.what = "writes/s with a console attached against without",
		.unit = "%",
		.goal = 97,
		.method = "64 callers, one upsert each under way, without a pause; a console comes "
			  "and goes; slices of a second, each with it against the mean of the one "
			  "before and the one after it; the median of 8 a run",
	};
	struct load_mix mix = {.batch = 1};
	struct load_counts c;
	struct load *l = NULL;
	int rc = bench_open(b, CONNECTIONS);

	if (!rc)
		rc = bench_fill(b, CALLERS, KEYS, VALUE_BYTES, &l);
	if (!rc)
		rc = load_start(l, &mix, &b->err);
	if (!rc) {
		cli_sleep_ms(WARM_MS);
		rc = slices(b, l, &f);
		bench_stop_load(l, &c);
	}
	if (!rc)
		rc = bench_all_done(b, &c);
	load_free(l);
	bench_close(b);
	if (!rc) {
		tell_scatter(&f);
		bench_tell(&f);
	}
	return rc;
}

static int run(struct bench *b)
{
	int rc = 0;

	if (bench_wants(b, "console_start") || bench_wants(b, "console_cpu"))
		rc = on_cluster(b);
	if (!rc && (bench_wants(b, "console_replay_cpu") || bench_wants(b, "console_key")))
		rc = on_recording(b);
	if (!rc && bench_wants(b, "console_throughput"))
		rc = throughput(b);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_console"}, .runs = 5, .seconds = 5};

	return bench_main(&b, argc, argv, run);
}
