/* Measures the longest wait of a write while a snapshot of 1 GiB is made. */
#include "tests/bench/bench.h"
#include "console/cli/cli.h"

#define CALLERS_RATE 2000 /* writes per second, each of one row of 8 KiB: 16 MB/s */
#define AROUND_MS 1000	  /* load before and after the snapshot */

/* Runs the load once: with a snapshot of the leader in the middle, or for the same time without
 * one. */
static int loaded(struct bench *b, struct load *l, bool snapshot, uint64_t ms, uint64_t *ret_ms,
		  double *ret_worst_ms)
{
	static const char *const make[] = {"snapshot", "leader", NULL};
	struct load_mix mix = {.batch = 1, .rate = CALLERS_RATE};
	struct load_counts c;
	uint64_t begun_ms = clock_mono_ms(), until_ms = begun_ms + AROUND_MS + ms;
	pid_t pid = 0;
	int over = 0, rc = load_start(l, &mix, &b->err);

	while (!rc && !over && clock_mono_ms() < until_ms) {
		load_wait(l, 20);
		if (cli_interrupted())
			rc = err_set(&b->err, ERR_REFUSED, "interrupted");
		if (!rc && snapshot && !pid && clock_mono_ms() >= begun_ms + AROUND_MS)
			rc = bench_drover(b, make, &pid);
		if (!rc && pid)
			over = bench_over(b, pid);
	}
	*ret_ms = clock_mono_ms() - begun_ms - AROUND_MS;
	if (!rc && snapshot && over != 1)
		rc = over < 0 ? over : err_set(&b->err, ERR_TIMEOUT, "the snapshot takes too long");
	for (uint64_t end = clock_mono_ms() + AROUND_MS; !rc && clock_mono_ms() < end;)
		load_wait(l, 20);
	bench_stop_load(l, &c);
	*ret_worst_ms = bench_latency_ms(l, 100);
	return rc ? rc : bench_all_done(b, &c);
}

static int run(struct bench *b)
{
	struct figure f = {
		.name = "snapshot_stall",
		.what = "longest wait of a write while 1 GiB is copied for a snapshot",
		.unit = "ms",
		.goal = 250,
		.at_most = true,
		.method = "1 GiB in rows of 8 KiB; 2,000 upserts of such a row a second from 32 "
			  "callers; `drover snapshot leader`; the worst latency from a second "
			  "before it to a second after",
	};
	struct figure before = {
		.name = "snapshot_stall_without",
		.what = "the same load for as long without a snapshot",
		.unit = "ms",
		.at_most = true,
		.no_goal = true,
		.method = "as above, before each snapshot",
	};
	struct load *l = NULL;
	uint64_t took_ms = 5000;
	double worst;
	int rc;

	if (!bench_wants(b, f.name))
		return 0;
	rc = bench_open(b, 8);
	if (!rc)
		rc = bench_fill_gib(b, &l);
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		uint64_t ms;
		rc = loaded(b, l, false, took_ms, &ms, &worst);
		if (!rc)
			figure_add(&before, worst);
		if (!rc)
			rc = loaded(b, l, true, 120000, &took_ms, &worst);
		if (!rc)
			figure_add(&f, worst);
		if (!rc)
			fprintf(stderr, "    snapshot in %.1f s, worst wait %.0f ms\n",
				(double)took_ms / 1000, worst);
	}
	if (!rc)
		rc = bench_verify(b, l);
	load_free(l);
	if (!rc) {
		bench_tell(&f);
		bench_tell(&before);
	}
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_snapshot"}, .runs = 3};

	return bench_main(&b, argc, argv, run);
}
