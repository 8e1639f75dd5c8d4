/* Moving from MariaDB with drover import. tests/bench/migrate.sh takes the measurements. */
#include "tests/bench/bench.h"

#define COPY "four sysbench tables, into new clusters of three nodes, in alternating runs"
#define LAG "from a heartbeat's commit until the leader returns it, under sysbench write_only"
#define CUTOVER "from the end of that load, which follows a --verify, to the cluster's first write"
#define MEMORY "peak resident memory of --follow --verify, with a cluster of one node"
#define KILLS "tests/e2e/migrate/migrate_kills.t, in both directions"

/* clang-format off */
#define ROW(n, w, u, m, ...) {.name = "migrate_" n, .what = w, .unit = u, .method = m, __VA_ARGS__}
#define AT_MOST(limit) .at_most = true, .goal = (limit), .worst_at_most = (limit)
#define NO_GOAL .no_goal = true

/* A figure's name begins with that of its part. */
static struct figure figures[] = {
	ROW("copy", "copying, relative to mariadb-dump piped into drover", "times", COPY, .goal = 1.5),
	ROW("copy_import", "  drover import", "s", COPY, NO_GOAL),
	ROW("copy_dump", "  the dump", "s", COPY, NO_GOAL),
	ROW("copy_size", "  the data", "MiB", COPY, NO_GOAL),
	ROW("lag_commands", "commands to a verified, following copy", "", "--follow --verify", AT_MOST(1)),
	ROW("lag", "lag behind the source, p99", "ms", LAG, AT_MOST(1000)),
	ROW("lag_rate", "  the source's transactions", "/s", LAG, NO_GOAL),
	ROW("lag_maximum", "  their maximum, without a follower", "/s", LAG, NO_GOAL),
	ROW("cutover", "writes unavailable, if --cutover is already waiting", "s", CUTOVER, AT_MOST(5)),
	ROW("cutover_late", "  if it starts after the application has stopped", "s", CUTOVER, AT_MOST(5)),
	ROW("memory", "memory of the command", "MiB", MEMORY, AT_MOST(256)),
	ROW("memory_size", "  the data", "MiB", MEMORY, NO_GOAL),
	ROW("large", "memory of the command with more data", "MiB", MEMORY, AT_MOST(256)),
	ROW("large_size", "  the data", "MiB", MEMORY, NO_GOAL),
	ROW("kills", "rows lost, doubled or changed through kills", "", KILLS, AT_MOST(0)),
	ROW("kills_count", "  kills of the command, the server or the leader", "", KILLS, NO_GOAL),
};
/* clang-format on */

#define FIGURES (sizeof figures / sizeof figures[0])

static int measure(struct bench *b, const char *part)
{
	char line[1000], name[64];
	double value;

	snprintf(line, sizeof line, "DROVER=$DROVER_COMMAND tests/bench/migrate.sh %s %u %u", part,
		 b->runs, b->seconds);
	FILE *f = popen(line, "re");
	if (!f)
		return err_sys(&b->err, ERR_IO, errno, "tests/bench/migrate.sh");
	while (fgets(line, sizeof line, f)) {
		if (sscanf(line, "figure: %63s %lf", name, &value) != 2) {
			fputs(line, stderr);
			continue;
		}
		for (size_t i = 0; i < FIGURES; i++) {
			if (strcmp(name, figures[i].name) == 0)
				figure_add(&figures[i], value);
		}
	}
	if (pclose(f) != 0)
		return err_set(&b->err, ERR_IO, "%s: the measurement failed", part);
	for (size_t i = 0; i < FIGURES; i++) {
		if (slice_begins(slice_str(figures[i].name), part))
			bench_tell(&figures[i]);
	}
	return 0;
}

static int run(struct bench *b)
{
	static const char *const parts[] = {"migrate_copy",   "migrate_lag",   "migrate_cutover",
					    "migrate_memory", "migrate_large", "migrate_kills"};
	int rc = 0;

	for (size_t i = 0; i < sizeof parts / sizeof parts[0] && !cli_interrupted(); i++) {
		if ((bench_wants(b, "migrate") || bench_wants(b, parts[i])) && measure(b, parts[i]))
			rc = b->err.code;
	}
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_migrate"}, .runs = 1, .seconds = 30};

	return bench_main(&b, argc, argv, run);
}
