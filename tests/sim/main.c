/* The simulator's command line: see sim.h and drover-testing(7). */
#include "tests/sim/driver.h"
#include "tests/sim/marks.h"

#include <err.h>
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SEED_TIMEOUT_S 120
#define KNOWN_MAX 512

/* If all layers run, each gets this share of the seeds: a run of whole agents takes as long as
 * dozens of consensus runs. The drill is only for driver.t. */
static const struct {
	const struct sim_layer *layer;
	unsigned per_mille;
} layers[] = {
	{&sim_consensus, 1000},
	{&sim_agents, 30},
	{&sim_drill, 0},
};
#define LAYERS_N (sizeof layers / sizeof layers[0])

struct command {
	const char *program;
	const char *layer; /* NULL: all */
	struct driver_options run;
	bool one; /* --seed */
	uint64_t seed;
	bool trace;
	bool tap;
	bool marks;
	const char *known;
	unsigned test; /* number of the TAP test */
	bool bad;
};

/* A seed that once failed. */
struct known {
	char layer[32];
	uint64_t seed;
	char why[200];
};

static const char help[] =
	"usage: sim [LAYER] [--seeds N] [--from SEED] [--jobs N] [--first] [--marks]\n"
	"       sim LAYER --seed SEED [--trace]\n"
	"       sim LAYER --tap [--seeds N] [--known FILE]\n"
	"\n"
	"Runs simulated clusters, each from one seed. LAYER: consensus, agents; none: both.\n"
	"\n"
	"  --seeds N         how many seeds (1000)\n"
	"  --from SEED       the first (1)\n"
	"  --jobs N          processes (one a core)\n"
	"  --first           end at the first failing seed\n"
	"  --marks           say how often each rare branch was reached\n"
	"  --timeout S       a seed that takes longer has failed (120)\n"
	"  --seed SEED       only this one, in this process\n"
	"  --trace           with --seed: print what happens\n"
	"  --tap             results as tests, some seeds twice\n"
	"  --known FILE      with --tap: also each seed that FILE lists (LAYER SEED why)\n"
	"\n"
	"Ends with 1 when a seed failed, or what must happen in so many seeds did not.\n"
	"See drover-testing(7).\n";

static uint64_t number(const char *option, const char *text, uint64_t least, uint64_t most)
{
	char *end;
	uint64_t n;

	errno = 0;
	n = strtoull(text, &end, 10);
	if (errno || *end || end == text || *text == '-' || n < least || n > most)
		errx(2, "--%s: \"%s\" is not a number from %" PRIu64 " to %" PRIu64, option, text,
		     least, most);
	return n;
}

/* many: an option was given that makes no sense for a single seed; NULL: none. */
static void check_options(const struct command *c, const char *many)
{
	if ((c->one || c->tap) && !c->layer)
		errx(2, "--seed and --tap need a layer");
	if (c->one && many)
		errx(2, "--seed runs one seed: --%s does not go with it", many);
	if (c->tap && c->marks)
		errx(2, "--marks does not go with --tap");
	if (c->trace && !c->one)
		errx(2, "--trace goes with --seed");
	if (c->known && !c->tap)
		errx(2, "--known goes with --tap");
}

static void parse(struct command *c, int argc, char **argv)
{
	static const struct option options[] = {
		{"seeds", required_argument, NULL, 'n'}, {"from", required_argument, NULL, 'f'},
		{"jobs", required_argument, NULL, 'j'},	 {"first", no_argument, NULL, '1'},
		{"marks", no_argument, NULL, 'm'},	 {"timeout", required_argument, NULL, 't'},
		{"seed", required_argument, NULL, 's'},	 {"trace", no_argument, NULL, 'v'},
		{"tap", no_argument, NULL, 'p'},	 {"known", required_argument, NULL, 'k'},
		{"help", no_argument, NULL, 'h'},	 {NULL, 0, NULL, 0},
	};
	const char *many = NULL;
	int opt, which = 0;

	while ((opt = getopt_long(argc, argv, "h", options, &which)) != -1) {
		const char *name = opt != '?' ? options[which].name : "";

		if (strchr("nfjt1mpk", opt))
			many = name;
		switch (opt) {
		case 'n':
			c->run.seeds = number(name, optarg, 1, UINT64_MAX / 2);
			break;
		case 'f':
			c->run.from = number(name, optarg, 0, UINT64_MAX / 2);
			break;
		case 'j':
			c->run.jobs = (unsigned)number(name, optarg, 1, DRIVER_JOBS_MAX);
			break;
		case 't':
			c->run.seed_timeout_s = (unsigned)number(name, optarg, 1, 86400);
			break;
		case 's':
			c->seed = number(name, optarg, 0, UINT64_MAX);
			c->one = true;
			break;
		case '1':
			c->run.stop_at_first = true;
			break;
		case 'm':
			c->marks = true;
			break;
		case 'v':
			c->trace = true;
			break;
		case 'p':
			c->tap = true;
			break;
		case 'k':
			c->known = optarg;
			break;
		case 'h':
			fputs(help, stdout);
			exit(0);
		default:
			fputs("sim --help tells what there is\n", stderr);
			exit(2);
		}
	}
	if (optind < argc)
		c->layer = argv[optind++];
	if (optind < argc)
		errx(2, "one layer at most, not also \"%s\"", argv[optind]);
	check_options(c, many);
}

static void show_failure(void *ctx, const struct driver_failure *f)
{
	const struct command *c = ctx;
	const char *lead = c->tap ? "# " : "", *layer = c->run.layer->name;

	printf("%sFAILED %s seed %" PRIu64 ": %s\n", lead, layer, f->seed, f->text);
	printf("%s  repeat it: %s %s --seed %" PRIu64 " --trace\n", lead, c->program, layer,
	       f->seed);
	fflush(stdout);
}

/* Runs one seed in this process. */
static bool run_one(struct command *c, const struct sim_layer *layer)
{
	struct sim_result *r = calloc(1, sizeof *r);
	bool held;

	if (!r)
		err(1, "no memory");
	alarm(c->run.seed_timeout_s);
	setvbuf(stdout, NULL, _IOLBF, 0);
	layer->run(c->seed, c->trace, r);
	alarm(0);
	held = !r->failure[0];
	printf("%s seed %" PRIu64 ": %s, %" PRIu64 " events, %" PRIu64
	       " ms simulated, hash %016" PRIx64 "\n",
	       layer->name, c->seed, held ? "held" : "FAILED", r->events, r->now_ms, r->hash);
	if (!held)
		printf("%s\n", r->failure);
	free(r);
	return held;
}

/* Reports the marks that the layer promises to reach but did not, and returns their number. */
static unsigned marks_missing(const struct command *c, const struct sim_layer *layer,
			      const struct driver_sum *sum)
{
	unsigned missing = 0;

	for (size_t i = 0; i < marks_n(); i++) {
		const struct mark *m = marks_at(i);

		if (!mark_is_under(m, layer->marks) || sum->marks[i] > 0)
			continue;
		missing++;
		printf("%smark %s (%s) was never reached in %" PRIu64 " seeds\n",
		       c->tap ? "# " : "", m->name, m->file, sum->seeds);
	}
	return missing;
}

static unsigned counters_short(const struct command *c, const struct sim_layer *layer,
			       const struct driver_sum *sum)
{
	unsigned few = 0;

	for (size_t i = 0; layer->counters_least && i < driver_counters_n(layer); i++) {
		uint64_t least = layer->counters_least[i] * sum->seeds / 1000;

		if (sum->counters[i] >= least)
			continue;
		few++;
		printf("%stoo little happened: %s %" PRIu64 ", at least %" PRIu64
		       " were expected in %" PRIu64 " seeds\n",
		       c->tap ? "# " : "", layer->counter_names[i], sum->counters[i], least,
		       sum->seeds);
	}
	return few;
}

static void show_sum(const struct command *c, const struct sim_layer *layer,
		     const struct driver_result *r)
{
	const char *lead = c->tap ? "# " : "";
	const struct driver_sum *sum = &r->sum;
	double s = (double)r->real_ms / 1000;

	printf("%s%s: %" PRIu64 " seeds in %.1f s (%.0f/s, %u processes), %" PRIu64
	       " events, %" PRIu64 " s simulated%s\n",
	       lead, layer->name, sum->seeds, s, s > 0 ? (double)sum->seeds / s : 0.0, c->run.jobs,
	       sum->events, sum->now_ms / 1000, r->interrupted ? ", interrupted" : "");
	for (size_t i = 0; i < driver_counters_n(layer); i++)
		printf("%s  %-28s %14" PRIu64 "\n", lead, layer->counter_names[i],
		       sum->counters[i]);
	for (size_t i = 0; c->marks && i < marks_n(); i++)
		if (mark_is_under(marks_at(i), layer->marks) || sum->marks[i] > 0)
			printf("%s  mark %-40s %14" PRIu64 "  %s\n", lead, marks_at(i)->name,
			       sum->marks[i], marks_at(i)->file);
}

static bool run_many(struct command *c, const struct sim_layer *layer, uint64_t seeds)
{
	struct driver_result *r;
	bool ok;

	c->run.layer = layer;
	c->run.seeds = seeds;
	r = driver_run(&c->run);
	show_sum(c, layer, r);
	ok = r->failures_n == 0;
	for (size_t i = 0; i < r->failures_n; i++)
		printf("%s%" PRIu64 "%s", i == 0 ? "  failed seeds: " : ", ", r->failures[i].seed,
		       i + 1 == r->failures_n ? "\n" : "");
	if (r->sum.seeds >= layer->marks_seeds) {
		ok &= marks_missing(c, layer, &r->sum) == 0;
		ok &= counters_short(c, layer, &r->sum) == 0;
	}
	printf("%s: %s\n", layer->name, ok ? "all held" : "NOT all held");
	free(r);
	return ok;
}

static void __attribute__((format(printf, 3, 4)))
tap(struct command *c, bool ok, const char *fmt, ...)
{
	va_list ap;

	printf("%s %u - ", ok ? "ok" : "not ok", ++c->test);
	va_start(ap, fmt);
	vprintf(fmt, ap);
	va_end(ap);
	putchar('\n');
	fflush(stdout);
	c->bad |= !ok;
}

/* Runs the first seeds again, in other processes and in reverse order. */
static void tap_twice(struct command *c, const struct driver_result *first)
{
	struct driver_options again = c->run;
	struct driver_result *r;
	unsigned same = 0, other = 0;

	again.seeds = c->run.seeds < DRIVER_HASHES_MAX ? c->run.seeds : DRIVER_HASHES_MAX;
	again.backwards = true;
	again.failed = NULL; /* already reported */
	r = driver_run(&again);
	for (uint64_t i = 0; i < again.seeds; i++) {
		if (r->hashes[i] != 0 && r->hashes[i] == first->hashes[i]) {
			same++;
			continue;
		}
		other++;
		printf("# seed %" PRIu64 ": hash %016" PRIx64 ", then %016" PRIx64 "\n",
		       c->run.from + i, first->hashes[i], r->hashes[i]);
	}
	tap(c, other == 0 && same > 0, "%s: the same seed gives the same run (%u seeds twice)",
	    c->run.layer->name, same);
	free(r);
}

static void tap_known(struct command *c, const struct known *k)
{
	struct driver_options one = c->run;
	struct driver_result *r;

	one.from = k->seed;
	one.seeds = 1;
	one.jobs = 1;
	r = driver_run(&one);
	tap(c, r->failures_n == 0 && r->sum.seeds == 1, "%s seed %" PRIu64 ": %s", k->layer,
	    k->seed, k->why);
	free(r);
}

/* Reads the seeds of one layer from a file with lines "LAYER SEED why". # begins a comment. */
static size_t read_known(const char *path, const char *layer, struct known *ret_known)
{
	FILE *f = fopen(path, "r");
	char line[512];
	size_t n = 0;

	if (!f)
		err(2, "cannot open %s", path);
	for (unsigned at = 1; fgets(line, sizeof line, f); at++) {
		struct known k = {0};

		line[strcspn(line, "#\n")] = '\0';
		if (line[strspn(line, " \t")] == '\0')
			continue;
		if (sscanf(line, "%31s %" SCNu64 " %199[^\n]", k.layer, &k.seed, k.why) != 3)
			errx(2, "%s:%u: not LAYER SEED why", path, at);
		if (strcmp(k.layer, layer) != 0)
			continue;
		if (n == KNOWN_MAX)
			errx(2, "%s:%u: more than %d seeds", path, at, KNOWN_MAX);
		ret_known[n++] = k;
	}
	fclose(f);
	return n;
}

static void run_tap(struct command *c, const struct sim_layer *layer)
{
	static struct known known[KNOWN_MAX];
	size_t known_n = c->known ? read_known(c->known, layer->name, known) : 0;
	bool enough = c->run.seeds >= layer->marks_seeds;
	struct driver_result *r;

	printf("1..%zu\n", (enough ? 4 : 2) + known_n);
	c->run.layer = layer;
	r = driver_run(&c->run);
	show_sum(c, layer, r);
	tap(c, r->failures_n == 0 && r->sum.seeds == c->run.seeds,
	    "%s: everything holds in %" PRIu64 " seeds from %" PRIu64, layer->name, c->run.seeds,
	    c->run.from);
	if (enough) {
		tap(c, marks_missing(c, layer, &r->sum) == 0, "%s: every mark is reached",
		    layer->name);
		tap(c, counters_short(c, layer, &r->sum) == 0, "%s: enough of everything happens",
		    layer->name);
	}
	tap_twice(c, r);
	free(r);
	for (size_t i = 0; i < known_n; i++)
		tap_known(c, &known[i]);
}

int main(int argc, char **argv)
{
	struct command c = {
		.program = argv[0],
		.run = {.seeds = 1000, .from = 1, .seed_timeout_s = SEED_TIMEOUT_S},
	};
	long cores = sysconf(_SC_NPROCESSORS_ONLN);
	uint64_t seeds;
	bool found = false;

	c.run.jobs = cores < 1 ? 1 : cores > DRIVER_JOBS_MAX ? DRIVER_JOBS_MAX : (unsigned)cores;
	parse(&c, argc, argv);
	c.run.failed = show_failure;
	c.run.ctx = &c;
	c.run.progress = !c.tap && isatty(STDERR_FILENO);
	seeds = c.run.seeds;
	for (size_t i = 0; i < LAYERS_N; i++) {
		const struct sim_layer *layer = layers[i].layer;

		if (!layer ||
		    (c.layer ? strcmp(c.layer, layer->name) != 0 : layers[i].per_mille == 0))
			continue;
		found = true;
		if (c.one)
			c.bad |= !run_one(&c, layer);
		else if (c.tap)
			run_tap(&c, layer);
		else
			c.bad |= !run_many(&c, layer,
					   c.layer ? seeds
						   : (seeds * layers[i].per_mille + 999) / 1000);
	}
	if (!found)
		errx(2, "there is no layer \"%s\": consensus, agents", c.layer);
	return c.bad;
}
