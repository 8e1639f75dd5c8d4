/* How soon and how often a webhook hears of a dead leader. tests/bench/alerts.py measures it. */
#include "tests/bench/bench.h"

#define METHOD "default settings; a new cluster for each run, whose failing node leads all groups"

static int measure(struct bench *b, const char *verbs, struct figure *delay, struct figure *count)
{
	double seconds, messages;
	char line[1000];

	snprintf(line, sizeof line, "DROVER=$DROVER_COMMAND tests/bench/alerts.sh %s", verbs);
	FILE *f = popen(line, "re");
	if (!f)
		return err_sys(&b->err, ERR_IO, errno, "tests/bench/alerts.sh");
	while (fgets(line, sizeof line, f)) {
		if (sscanf(line, "figures: %lf %lf", &seconds, &messages) == 2) {
			figure_add(delay, seconds);
			figure_add(count, messages);
		} else {
			fputs(line, stderr);
		}
	}
	return pclose(f) ? err_set(&b->err, ERR_IO, "the measurement failed") : 0;
}

static struct figure at_most(const char *name, const char *what, const char *unit, double goal)
{
	return (struct figure){.name = name,
			       .what = what,
			       .unit = unit,
			       .goal = goal,
			       .at_most = true,
			       .worst_at_most = goal,
			       .method = METHOD};
}

static int run(struct bench *b)
{
	struct figure killed =
		at_most("alerts_kill", "from killing the leader to the webhook", "s", 30);
	struct figure frozen = at_most("alerts_pause", "from freezing it to the webhook", "s", 30);
	struct figure count =
		at_most("alerts_messages", "messages for its failure and return", "", 2);

	if (!bench_wants(b, "alerts"))
		return 0;
	for (unsigned i = 0; i < b->runs; i++) {
		if (measure(b, "kill start", &killed, &count) ||
		    measure(b, "pause resume", &frozen, &count))
			return b->err.code;
	}
	bench_tell(&killed);
	bench_tell(&frozen);
	bench_tell(&count);
	return 0;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_alerts"}, .runs = 3};

	return bench_main(&b, argc, argv, run);
}
