/* Continuous backup to an object store with 100 ms of latency: how fast the log is shipped, and
 * what an idle cluster costs. tests/bench/bucket.sh takes the measurements. */
#include "tests/bench/bench.h"

#define FIGURES_N 3

static struct figure shipping[FIGURES_N] = {
	{.name = "bucket_shipping",
	 .what = "a backlog shipped at 100 ms per request",
	 .unit = "MiB/s",
	 .no_goal = true,
	 .method = "32 clients write rows of 8 KiB as fast as they can; MinIO and a proxy share "
		   "the machine; the backlog is 8 s of that load"},
	{.name = "bucket_shipping_written",
	 .what = "  log written while it is shipped",
	 .unit = "MiB/s",
	 .no_goal = true},
	{.name = "bucket_shipping_lag",
	 .what = "  the longest lag meanwhile",
	 .unit = "s",
	 .goal = 10,
	 .at_most = true},
};

static struct figure idle[FIGURES_N] = {
	{.name = "bucket_idle",
	 .what = "objects that an idle cluster writes or deletes",
	 .unit = "/day",
	 .goal = 999,
	 .at_most = true,
	 .method = "three data groups, a mounted file system and a scheduled event; ten minutes "
		   "times 144, one base copy with its expiry, one comparison, and 96 for hourly "
		   "probes"},
	{.name = "bucket_idle_reads",
	 .what = "  its read requests",
	 .unit = "/day",
	 .no_goal = true,
	 .at_most = true},
	{.name = "bucket_idle_lag",
	 .what = "  its longest lag",
	 .unit = "s",
	 .goal = 10,
	 .at_most = true},
};

static int measure(struct bench *b, struct figure *figures)
{
	char line[1000], name[64];
	double value;

	if (!bench_wants(b, figures[0].name))
		return 0;
	snprintf(line, sizeof line, "DROVER=$DROVER_COMMAND exec tests/bench/bucket.sh %s %u %u",
		 figures[0].name, b->runs, b->seconds);
	FILE *f = popen(line, "re");
	if (!f)
		return err_sys(&b->err, ERR_IO, errno, "tests/bench/bucket.sh");
	while (fgets(line, sizeof line, f)) {
		if (sscanf(line, "figure: %63s %lf", name, &value) != 2) {
			fputs(line, stderr);
			continue;
		}
		for (size_t i = 0; i < FIGURES_N; i++) {
			if (strcmp(name, figures[i].name) == 0)
				figure_add(&figures[i], value);
		}
	}
	if (pclose(f) != 0 || !figures[0].n)
		return err_set(&b->err, ERR_IO, "%s: the measurement failed", figures[0].name);
	for (size_t i = 0; i < FIGURES_N; i++) {
		figures[i].method = figures[0].method;
		bench_tell(&figures[i]);
	}
	return 0;
}

static int run(struct bench *b)
{
	int rc = measure(b, shipping);

	return rc ? rc : measure(b, idle);
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_bucket"}, .runs = 3, .seconds = 30};

	return bench_main(&b, argc, argv, run);
}
