/* Measures how adding a node to a loaded cluster with 1 GiB of data affects clients. */
#include "tests/bench/bench.h"
#include "console/cli/cli.h"

#define RATE 1000 /* writes per second, each of one row of 8 KiB */
#define BEFORE_MS 10000
#define JOIN_MS 300000

static int before(struct bench *b, struct load *l, double *ret_p99_ms)
{
	struct load_mix mix = {.batch = 1, .rate = RATE, .duration_ms = BEFORE_MS};
	struct load_counts c;
	int rc = bench_run_load(b, l, &mix, &c);

	*ret_p99_ms = bench_latency_ms(l, 99);
	return rc;
}

/* The command ends when the node is a voter of every group. */
static int during(struct bench *b, struct load *l, double *ret_p99_ms, double *ret_seconds)
{
	static const char *const add[] = {"member", "add", "n4", "--yes", NULL};
	struct load_mix mix = {.batch = 1, .rate = RATE};
	struct load_counts c;
	uint64_t begun_us = clock_mono_us();
	pid_t pid;
	int over = 0, rc = load_start(l, &mix, &b->err);

	if (!rc)
		rc = bench_drover(b, add, &pid);
	while (!rc && !over && clock_mono_us() < begun_us + JOIN_MS * 1000ull) {
		load_wait(l, 20);
		over = bench_over(b, pid);
		if (cli_interrupted())
			rc = err_set(&b->err, ERR_REFUSED, "interrupted");
	}
	*ret_seconds = (double)(clock_mono_us() - begun_us) / 1e6;
	bench_stop_load(l, &c);
	*ret_p99_ms = bench_latency_ms(l, 99);
	if (!rc && over != 1)
		rc = over < 0 ? over : err_set(&b->err, ERR_TIMEOUT, "the node did not join");
	return rc ? rc : bench_all_done(b, &c);
}

static int run(struct bench *b)
{
	struct figure f = {
		.name = "member_add",
		.what = "write p99 while a node joins 1 GiB under load, against before",
		.unit = "times",
		.goal = 3,
		.at_most = true,
		.method = "1 GiB in rows of 8 KiB, the log cut to 64 MiB, so that the node needs a "
			  "snapshot; 1,000 upserts of such a row a second; p99 of 10 s before, and "
			  "from `drover member add` until it is a voter of every group; a fresh "
			  "cluster for each run",
	};
	struct figure took = {
		.name = "member_add_time",
		.what = "the same: from the command until it is promoted",
		.unit = "s",
		.at_most = true,
		.no_goal = true,
		.method = "as above",
	};
	double p99_before = 0, p99 = 0, seconds = 0;
	int rc = 0;

	if (!bench_wants(b, f.name))
		return 0;
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		struct load *l = NULL;
		rc = bench_open_with(b, 8, 0, "[wal]\nkeep_mb = 64\n");
		if (!rc)
			rc = bench_fill_gib(b, &l);
		if (!rc)
			rc = before(b, l, &p99_before);
		if (!rc)
			rc = during(b, l, &p99, &seconds);
		if (!rc)
			rc = bench_verify(b, l);
		if (!rc)
			fprintf(stderr,
				"    p99 %.2f ms before, %.2f ms during, joined in %.1f s\n",
				p99_before, p99, seconds);
		load_free(l);
		bench_close(b);
		if (rc || p99_before <= 0)
			break;
		figure_add(&f, p99 / p99_before);
		figure_add(&took, seconds);
	}
	if (!rc) {
		bench_tell(&f);
		bench_tell(&took);
	}
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_member"}, .runs = 3};

	return bench_main(&b, argc, argv, run);
}
