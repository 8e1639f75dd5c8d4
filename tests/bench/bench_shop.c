/* Compares the processor time of everyday queries on a shop's tables with MariaDB's, and their
 * results. tests/bench/shop.sh starts the servers; run it by hand to see each query's figures. */
#include "tests/bench/bench.h"

#define METHOD                                                                                    \
	"the queries of tests/bench/shop on 320,000 rows times SHOP_SCALE, after ANALYZE TABLE; " \
	"one node; each server's processor time, in alternating rounds; equal results"

enum { MEDIAN, SLOW, WORST, FIGURES_N };

static int measure(struct bench *b, const char *name, const char *what, const char *flags)
{
	char command[200], line[1000], last[400] = "", names[2][64];
	struct figure figures[FIGURES_N] = {
		{.name = name, .what = what, .unit = "times", .goal = 0.7},
		{.name = names[0], .what = "  queries over 3 times", .unit = "%", .goal = 4.9},
		{.name = names[1], .what = "  the worst query", .unit = "times", .goal = 10},
	};
	double v[FIGURES_N];

	snprintf(names[0], sizeof names[0], "%s_slow", name);
	snprintf(names[1], sizeof names[1], "%s_worst", name);
	snprintf(command, sizeof command, "exec tests/bench/shop.sh %u %s 2>&1", b->runs, flags);
	FILE *f = popen(command, "re");
	if (!f)
		return err_sys(&b->err, ERR_IO, errno, "tests/bench/shop.sh");
	while (fgets(line, sizeof line, f)) {
		if (sscanf(line, "shop: %lf %lf %lf", &v[MEDIAN], &v[SLOW], &v[WORST]) == FIGURES_N)
			for (int i = 0; i < FIGURES_N; i++)
				figure_add(&figures[i], v[i]);
		else if (!last[0] && (strstr(line, "different results") || strstr(line, "not ok")))
			snprintf(last, sizeof last, "%.300s", line);
	}
	pclose(f);
	if (figures[MEDIAN].n < b->runs)
		return err_set(&b->err, ERR_IO, "%s: no figure: %s", name, last);
	for (int i = 0; i < FIGURES_N; i++) {
		figures[i].at_most = true;
		figures[i].reference = "MariaDB 10.11, in the same run";
		figures[i].method = METHOD;
		bench_tell(&figures[i]);
	}
	return 0;
}

static int run(struct bench *b)
{
	int rc = 0;

	if (bench_wants(b, "shop"))
		rc = measure(b, "shop", "everyday queries, median of MariaDB's times", "");
	if (!rc && bench_wants(b, "shop_defaults"))
		rc = measure(b, "shop_defaults", "the same with MySQL's defaults",
			     "--mysql-defaults");
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_shop"}, .runs = 3};

	return bench_main(&b, argc, argv, run);
}
