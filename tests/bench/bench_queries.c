/* The queries that are slowest beside MySQL 8.4, of a fixed set and of generated ones.
 * tests/bench/queries.sh takes the measurements; run it by hand to see each query's figures. */
#include "tests/bench/script.h"

#define FIXED_N 8
#define GENERATED_N 3

static struct figure fixed[FIXED_N] = {
	{.name = "queries",
	 .what = "fixed queries, median of MySQL's times",
	 .unit = "times",
	 .goal = 1},
	{.name = "queries_released",
	 .what = "  in release 0.4.0",
	 .unit = "times",
	 .no_goal = true},
	{.name = "queries_count", .what = "  all queries", .unit = "", .no_goal = true},
	{.name = "queries_over_5", .what = "  over 5 times", .unit = "", .goal = 4},
	{.name = "queries_over_20", .what = "  over 20 times", .unit = "", .goal = 0},
	{.name = "queries_slower",
	 .what = "  over twice as slow as in 0.4.0",
	 .unit = "",
	 .goal = 0},
	{.name = "queries_planning",
	 .what = "  planning, with rewrites against without",
	 .unit = "times",
	 .goal = 1.2},
	{.name = "queries_planning_worst",
	 .what = "    the worst query",
	 .unit = "times",
	 .no_goal = true},
};

static struct figure generated[GENERATED_N] = {
	{.name = "queries_generated",
	 .what = "generated queries over 10 times MySQL's time",
	 .unit = "%",
	 .goal = 0.49},
	{.name = "queries_generated_median",
	 .what = "  their median",
	 .unit = "times",
	 .no_goal = true},
	{.name = "queries_generated_count", .what = "  all queries", .unit = "", .no_goal = true},
};

static int measure(struct bench *b, struct figure *figures, size_t n)
{
	if (!bench_wants(b, figures[0].name))
		return 0;
	for (size_t i = 0; i < n; i++) {
		figures[i].at_most = true;
		figures[i].reference = "MySQL 8.4, in the same run";
		figures[i].method = "one node, after ANALYZE TABLE; each server's processor time, "
				    "the best of alternating runs; equal results";
	}
	return script_run(b, "tests/bench/queries.sh", figures[0].name, figures, n);
}

static int run(struct bench *b)
{
	int rc = measure(b, fixed, FIXED_N);

	return rc ? rc : measure(b, generated, GENERATED_N);
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_queries"}, .runs = 5};

	return bench_main(&b, argc, argv, run);
}
