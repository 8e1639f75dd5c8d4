/* Compares writes and transactions with those of another version, whose drover and droverd are in
 * the directory DROVER_BASELINE: a cluster each, measured in turns. */
#include "tests/bench/agents.h"
#include "tests/bench/comparison.h"
#include "tests/bench/sysbench.h"

#define CALLERS 256
#define CLIENTS 16
#define CONNECTIONS 8
#define KEYS 1000000
#define VALUE_BYTES 100

/* A cluster of one version. */
struct version {
	struct bench bench;
	struct load *load;
};

/* What a pair of runs has shown of one version. */
struct cost {
	double writes, per_s;
	double cpu_us; /* of all agents, for one write */
};

/* What both do in turns: upserts of the load's, or one of sysbench's workloads. */
struct work {
	unsigned callers;
	const char *sysbench; /* NULL: none of them */
};

enum { WORK_MANY, WORK_ONE, WORK_INSERT, WORK_UPDATE, WORK_READ_WRITE, WORK_WRITE_ONLY, WORKS };
static const struct work works[WORKS] = {
	[WORK_MANY] = {CALLERS, NULL},
	[WORK_ONE] = {1, NULL},
	[WORK_INSERT] = {CLIENTS, "--db-ps-mode=disable oltp_insert"},
	[WORK_UPDATE] = {CLIENTS, "--db-ps-mode=disable oltp_update_non_index"},
	[WORK_READ_WRITE] = {CLIENTS, "oltp_read_write"},
	[WORK_WRITE_ONLY] = {CLIENTS, "oltp_write_only"},
};

/* A figure is this version's value divided by the other's. */
struct ratio {
	const char *name, *what, *unit, *method;
	double goal;
	unsigned work;
	bool of_cpu; /* not of writes/s */
};

#define METHOD                                                                                    \
	"two clusters of three nodes, 1 M keys each, one per version; upserts of single rows on " \
	"one and the other in turns"
#define METHOD_MYSQL                                                                              \
	"two clusters of three nodes, one per version; 16 clients of sysbench write single rows " \
	"of 200,000 on one and the other in turns, not prepared"
#define METHOD_TRANSACTIONS                                                                      \
	"two clusters of three nodes, one per version; 200,000 rows, 16 clients at the leader, " \
	"alternating runs"
#define OF_CPU                                                                                \
	"; user and system time of the three agents, also in the background while the other " \
	"version has its turn, without the callers'"

static const struct ratio ratios[] = {
	{"writes_ratio", "writes of 256 callers", "writes/s", METHOD, 1, WORK_MANY, false},
	{"one_caller_ratio", "writes of one caller", "writes/s", METHOD, 1, WORK_ONE, false},
	{"write_cpu_many", "processor time per write, 256 callers", "us", METHOD OF_CPU, 0.5,
	 WORK_MANY, true},
	{"write_cpu_one", "processor time per write, one caller", "us", METHOD OF_CPU, 0.5,
	 WORK_ONE, true},
	{"mysql_insert_cpu", "processor time per MySQL insert", "us", METHOD_MYSQL OF_CPU, 1,
	 WORK_INSERT, true},
	{"mysql_update_cpu", "processor time per MySQL update", "us", METHOD_MYSQL OF_CPU, 1,
	 WORK_UPDATE, true},
	{"read_write_ratio", "sysbench read_write", "transactions/s", METHOD_TRANSACTIONS, 0.95,
	 WORK_READ_WRITE, false},
	{"write_only_ratio", "sysbench write_only", "transactions/s", METHOD_TRANSACTIONS, 0.95,
	 WORK_WRITE_ONLY, false},
};
#define RATIOS (sizeof ratios / sizeof ratios[0])

/* Selects the agent for clusters that are started from now on. */
static int use_agent(const char *directory, struct err *e)
{
	char path[CONF_PATH_MAX];

	snprintf(path, sizeof path, "%s/droverd", directory);
	if (access(path, X_OK) < 0)
		return err_sys(e, ERR_NOT_FOUND, errno, "%s (DROVER_BASELINE)", path);
	setenv("DROVER_AGENT", path, 1);
	return 0;
}

static int version_open(struct version *v)
{
	int rc = bench_open(&v->bench, CONNECTIONS);

	return rc ? rc : bench_fill(&v->bench, CALLERS, bench_scaled(KEYS), VALUE_BYTES, &v->load);
}

static void version_close(struct version *v)
{
	load_free(v->load);
	bench_close(&v->bench);
}

static int version_run_sysbench(struct version *v, const struct work *w, struct cost *ret)
{
	const struct sysbench load = {w->sysbench, w->callers, v->bench.seconds};
	struct sysbench_counts counts = {0};
	unsigned port = 0;
	int rc = sysbench_leader(&v->bench, &port);

	if (!rc)
		rc = sysbench_call(&load, port, "run", &counts, &v->bench.err);
	agents_rest(&v->bench, 0);
	ret->writes = counts.transactions;
	ret->per_s = counts.per_s;
	return rc;
}

static int version_run(struct version *v, const struct work *w, struct cost *ret)
{
	struct load_mix mix = {
		.batch = 1, .active = w->callers, .duration_ms = v->bench.seconds * UINT64_C(1000)};
	struct load_counts c;

	if (w->sysbench)
		return version_run_sysbench(v, w, ret);
	int rc = bench_run_load(&v->bench, v->load, &mix, &c);

	agents_rest(&v->bench, 0);
	ret->writes = (double)c.ok;
	ret->per_s = (double)c.ok * 1e6 / (double)c.elapsed_us;
	return rc;
}

/* Both versions' processor time is that of the whole pair. So each has one of its checkpoints in
 * it, which come every 10 s and cost as much as many writes. */
static int run_pair(struct version versions[2], const struct work *w, unsigned first,
		    struct cost ret[2], struct err *e)
{
	double before_s[2] = {agents_s(&versions[0].bench), agents_s(&versions[1].bench)};

	for (unsigned j = 0; j < 2; j++) {
		unsigned which = (first + j) % 2;
		if (version_run(&versions[which], w, &ret[which])) {
			*e = versions[which].bench.err;
			return e->code;
		}
	}
	for (unsigned k = 0; k < 2; k++)
		ret[k].cpu_us = (agents_s(&versions[k].bench) - before_s[k]) * 1e6 / ret[k].writes;
	return 0;
}

static void tell(const struct ratio *r, unsigned runs, struct cost costs[][2])
{
	static const struct side sides[] = {{"now", "this version"}, {"then", "the baseline"}};
	struct comparison c = {r->name, r->what, r->unit, r->method, r->goal, .at_most = r->of_cpu};

	for (unsigned i = 0; i < runs; i++)
		for (unsigned k = 0; k < 2; k++)
			comparison_add(&c, k, &sides[k],
				       r->of_cpu ? costs[i][k].cpu_us : costs[i][k].per_s);
	comparison_print(&c);
}

/* sysbench's table on both. */
static int prepare(struct bench *b, struct version versions[2], const struct work *w)
{
	const struct sysbench load = {w->sysbench, w->callers, b->seconds};
	int rc = 0;

	for (int i = 0; i < 2 && !rc; i++) {
		struct bench *one = &versions[i].bench;
		unsigned port = 0;
		rc = sysbench_leader(one, &port);
		if (!rc)
			rc = sysbench_call(&load, port, "cleanup", NULL, &one->err);
		if (!rc)
			rc = sysbench_call(&load, port, "prepare", NULL, &one->err);
		if (rc)
			b->err = one->err;
	}
	return rc;
}

/* Measures all wanted figures of this work in the same runs. */
static int compare(struct bench *b, struct version versions[2], unsigned work)
{
	static struct cost costs[FIGURE_RUNS_MAX + 1][2];
	bool any = false;
	int rc = 0;

	for (size_t i = 0; i < RATIOS; i++)
		any |= ratios[i].work == work && bench_wants(b, ratios[i].name);
	if (any && works[work].sysbench)
		rc = prepare(b, versions, &works[work]);
	/* The first pair only warms the caches. */
	for (unsigned i = 0; any && !rc && i <= b->runs; i++)
		rc = run_pair(versions, &works[work], i % 2, costs[i], &b->err);
	for (size_t i = 0; any && !rc && i < RATIOS; i++) {
		if (ratios[i].work == work && bench_wants(b, ratios[i].name))
			tell(&ratios[i], b->runs, costs + 1);
	}
	return rc;
}

static int measure(struct bench *b, const char *baseline)
{
	struct version versions[2] = {
		{.bench = {.command = b->command, .seconds = b->seconds}},
		{.bench = {.command = b->command, .seconds = b->seconds}},
	};
	int rc = version_open(&versions[0]);

	if (rc)
		b->err = versions[0].bench.err;
	if (!rc)
		rc = use_agent(baseline, &b->err);
	if (!rc && (rc = version_open(&versions[1])))
		b->err = versions[1].bench.err;
	for (unsigned work = 0; work < WORKS && !rc; work++)
		rc = compare(b, versions, work);
	if (!rc && (rc = bench_verify(&versions[0].bench, versions[0].load)))
		b->err = versions[0].bench.err;
	version_close(&versions[1]);
	version_close(&versions[0]);
	return rc;
}

static int run(struct bench *b)
{
	const char *baseline = getenv("DROVER_BASELINE");
	bool any = false;

	for (size_t i = 0; i < RATIOS; i++)
		any |= bench_wants(b, ratios[i].name);
	if (!any)
		return 0;
	if (!baseline || !*baseline) {
		fprintf(stderr,
			"%s: nothing to compare with: DROVER_BASELINE names a directory with "
			"another version's drover and droverd\n",
			b->command.name);
		return 0;
	}
	return measure(b, baseline);
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_versions"}, .runs = 5, .seconds = 5};

	return bench_main(&b, argc, argv, run);
}
