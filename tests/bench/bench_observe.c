/* What the statement statistics and the history cost an agent. */
#include "agent/request/base/statement_stats.h"
#include "agent/request/base/status_history.h"
#include "tests/bench/bench.h"
#include "tests/bench/sysbench.h"
#include "tests/unit/kits/model_kit.h"

#include <malloc.h>

#define NODES 9
#define DATA_GROUPS 32

static int select_rate(struct bench *b, const struct sysbench *load, bool counting,
		       double *ret_per_s)
{
	const char *const set[] = {"config", "set", "statement_stats", counting ? "yes" : "no",
				   NULL};
	struct sysbench_counts counts = {0};
	unsigned port = 0;

	int rc = bench_drover_wait(b, set);
	if (!rc)
		rc = sysbench_leader(b, &port);
	if (!rc)
		rc = sysbench_call(load, port, "run", &counts, &b->err);
	*ret_per_s = counts.per_s;
	return rc;
}

static int throughput(struct bench *b)
{
	const struct sysbench load = {"oltp_point_select", 16, b->seconds};
	struct figure f = {
		.name = "statement_stats",
		.what = "sysbench point_select with statement statistics against without",
		.unit = "%",
		.goal = 97,
		.method = "16 clients at the leader of one cluster; pairs of runs in alternating "
			  "order"};
	unsigned port = 0;
	int rc = bench_open(b, 1);

	if (!rc)
		rc = sysbench_leader(b, &port);
	if (!rc)
		rc = sysbench_call(&load, port, "prepare", NULL, &b->err);
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		double per_s[2] = {0};
		for (unsigned k = i; !rc && k < i + 2; k++)
			rc = select_rate(b, &load, k % 2, &per_s[k % 2]);
		if (!rc)
			figure_add(&f, 100 * per_s[1] / per_s[0]);
	}

	if (!rc)
		bench_tell(&f);
	return rc;
}

static void add_status(void *history, const struct news *news)
{
	if (news->kind == NEWS_STATUS)
		status_history_add(history, news->of, news->at_us / 1000);
}

static double heap_mib(void)
{
	struct mallinfo2 heap = mallinfo2();

	return (double)(heap.arena + heap.hblkhd) / (1 << 20);
}

static void memory(void)
{
	static char text[STATEMENT_EXAMPLE_BYTES_MAX];
	static struct model_kit kit;
	struct figure f = {
		.name = "history_memory",
		.what = "an hour of history and the statement statistics",
		.unit = "MiB",
		.goal = 20,
		.at_most = true,
		.method = "growth of the heap in the agent's modules, for a generated hour of 9 "
			  "nodes with 33 groups and 5,000 statements of the largest size"};
	const struct execution x = {.protocol = "mysql",
				    .account = "root",
				    .namespace = slice_str("main"),
				    .text = slice_of(text, NORMALIZE_BYTES_MAX),
				    .request = slice_of(text, sizeof text)};
	double before = heap_mib();
	struct statement_stats *stats = statement_stats_new();

	kit = (struct model_kit){.put = add_status, .ctx = status_history_new()};
	for (unsigned i = 0; i < 5000; i++) {
		snprintf(text, sizeof text, "%u", i);
		statement_stats_add(stats, &x);
	}

	model_kit_begin(&kit, NULL, NODES, DATA_GROUPS);
	kit.step_ms = 1000;
	model_kit_run(&kit, 3600000);
	figure_add(&f, heap_mib() - before);
	bench_tell(&f);
	status_history_free(kit.ctx);
	statement_stats_free(stats);
}

static int run(struct bench *b)
{
	if (bench_wants(b, "history_memory"))
		memory();
	return bench_wants(b, "statement_stats") ? throughput(b) : 0;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_observe"}, .runs = 31, .seconds = 1};

	return bench_main(&b, argc, argv, run);
}
