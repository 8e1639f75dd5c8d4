/* A TAP test: kills nodes with kill -9 at random moments under load.
 *
 *   torture [--rounds N] [--seed SEED]
 *
 * A campaign is a new cluster (one or three nodes, one to three data groups, small segments, random
 * settings) that is killed in several rounds. In each round clients write ordered rows, the same
 * keys again and again with counters in two namespaces, and the statements of restless.h. At a
 * random moment one node, some, or all are killed, and some again while they restart, up to three
 * times. The files of each killed node are checked (files.h). Then all nodes run again and writing
 * must continue. At the end every acknowledged write must be there, in order and once, and all
 * nodes must have equal logs and data. Finally all nodes are killed at once and their files are
 * checked.
 *
 * The seed decides everything except the timing. After a failure the cluster's directory is kept
 * and the seed of its campaign is printed; with --seed it becomes the first campaign.
 */
#include "common/clock.h"
#include "console/testing/check/audit.h"
#include "console/cluster/control/cleanup.h"
#include "console/cluster/testbed.h"
#include "console/cluster/control/control.h"
#include "console/data/verify/digest.h"
#include "console/testing/stress/load.h"
#include "tests/torture/files.h"
#include "tests/torture/restless.h"
#include "tests/unit/kits/seed.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define ROUNDS 20
#define ROUNDS_EACH 5 /* rounds per cluster: each check replays its whole log */
#define LOADS 2
#define PATIENCE_MS 60000
#define SEGMENT_MB 1

struct campaign {
	uint64_t prng;
	uint32_t nodes, shards;
	struct testbed *testbed;
	struct client *client;
	struct feeder *feeder;
	struct load *loads[LOADS];
	struct restless *restless;
	uint32_t running;
	uint32_t looks;
	struct files_seen seen;
	char plan[120];
};

static const struct command command = {.name = "torture"};

static uint64_t roll(struct campaign *c)
{
	uint64_t z = c->prng += 0x9e3779b97f4a7c15u;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
	z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
	return z ^ (z >> 31);
}

static uint32_t between(struct campaign *c, uint32_t low, uint32_t high)
{
	return low + (uint32_t)(roll(c) % (high - low + 1));
}

static void wait_us(uint64_t us)
{
	nanosleep(&(struct timespec){.tv_sec = (time_t)(us / 1000000),
				     .tv_nsec = (long)(us % 1000000) * 1000},
		  NULL);
}

/* Appends to the line that says which nodes were killed and when. */
static void plan(struct campaign *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void plan(struct campaign *c, const char *fmt, ...)
{
	size_t n = strlen(c->plan);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(c->plan + n, sizeof c->plan - n, fmt, ap);
	va_end(ap);
}

static int make_loads(struct campaign *c, struct err *e)
{
	static const char *const namespaces[LOADS] = {"main", "second"};
	int rc = 0;

	for (int i = 0; i < LOADS && !rc; i++) {
		struct load_options o = {
			.client = c->client,
			.namespace = namespaces[i],
			.prefix = "load",
			.workers = between(c, 2, 6),
			.keys = 300,
			.hot_keys = 3,
			.value_bytes = between(c, 10, i ? 4000 : 400),
			.timeout_ms = 3000,
			.seed = roll(c),
		};
		rc = load_new(&c->loads[i], &o, e);
		if (!rc)
			rc = load_setup(c->loads[i], e);
	}
	return rc;
}

static int campaign_begin(struct campaign *c, struct err *e)
{
	static const uint32_t flush_ms[] = {1, 20, 200, 1000, 60000};
	static const uint32_t flush_rows[] = {1, 50, 1000, 200000};
	char settings[480];

	c->nodes = roll(c) % 3 ? 3 : 1;
	c->shards = between(c, 1, 3);
	uint32_t ms = flush_ms[roll(c) % 5], rows = flush_rows[roll(c) % 4];
	/* The files are compared with the whole log, so none of it may be deleted. A repair would
	 * hide a false report of damage. */
	snprintf(settings, sizeof settings,
		 "[raft]\nheartbeat_ms = 30\nelection_ms = 200\n[wal]\nsegment_mb = %d\n"
		 "tail_mb = 1\nkeep_entries = 1000000000\nkeep_mb = 1048576\n[store]\ncache_mb = "
		 "16\nflush_ms = %u\nflush_rows = %u\n"
		 "batches_inflight = %u\nauto_repair = no\n",
		 SEGMENT_MB, ms, rows, between(c, 1, 6));
	printf("# %u nodes, %u data groups, flush_ms %u, flush_rows %u\n", c->nodes, c->shards, ms,
	       rows);
	struct testbed_options o = {
		.command = &command, .nodes = c->nodes, .shards = c->shards, .settings = settings};
	int rc = testbed_new(&c->testbed, &o, e);
	if (!rc)
		rc = testbed_start(c->testbed, testbed_all(c->testbed), e);
	if (rc)
		return rc;
	c->running = testbed_all(c->testbed);
	rc = testbed_leader(c->testbed, PATIENCE_MS, NULL, e);
	if (!rc)
		rc = testbed_sql(c->testbed, FEEDER_SCHEMA, PATIENCE_MS, e);
	if (!rc)
		rc = testbed_client(c->testbed, 1, &c->client, e);
	if (!rc)
		rc = feeder_new(&c->feeder, c->client, between(c, 1, 4), between(c, 1, 12),
				PATIENCE_MS, e);
	return rc ? rc : make_loads(c, e);
}

static void campaign_end(struct campaign *c, bool keep)
{
	restless_stop(c->restless, NULL);
	for (int i = 0; i < LOADS; i++)
		load_free(c->loads[i]);
	feeder_free(c->feeder);
	client_free(c->client);
	if (c->testbed && keep)
		printf("# the cluster's files stay in %s\n", c->testbed->dir);
	testbed_free(c->testbed, keep);
}

static int start_writing(struct campaign *c, struct err *e)
{
	int rc = feeder_start(c->feeder, UINT32_MAX, e);

	for (int i = 0; i < LOADS && !rc; i++) {
		struct load_mix mix = {.read_ratio = 0.1,
				       .hot_ratio = 0.3,
				       .batch = between(c, 1, 8),
				       .level = SQL_LINEARIZABLE,
				       .rate = 200};
		rc = load_start(c->loads[i], &mix, e);
	}
	return rc ? rc : restless_start(&c->restless, c->client, roll(c), e);
}

/* Waits until this many more rows have been acknowledged. */
static int wait_for_rows(struct campaign *c, uint64_t rows, struct err *e)
{
	uint64_t goal = feeder_rows(c->feeder) + rows;
	uint64_t deadline_ms = clock_mono_ms() + PATIENCE_MS;

	while (feeder_rows(c->feeder) < goal) {
		if (cli_interrupted())
			return err_set(e, ERR_REFUSED, "interrupted");
		if (clock_mono_ms() > deadline_ms)
			return err_set(e, ERR_TIMEOUT, "no write was acknowledged for %d s",
				       PATIENCE_MS / 1000);
		wait_us(2000);
	}
	return 0;
}

static int stop_writing(struct campaign *c, struct err *e)
{
	feeder_stop(c->feeder);
	for (int i = 0; i < LOADS; i++)
		load_stop(c->loads[i]);
	int rc = restless_stop(c->restless, e);
	c->restless = NULL;
	if (!rc)
		rc = feeder_join(c->feeder, e);
	for (int i = 0; i < LOADS && !rc; i++)
		if (!load_wait(c->loads[i], PATIENCE_MS))
			rc = err_set(e, ERR_TIMEOUT, "a client's request never came to an end");
	return rc;
}

static int look_at(struct campaign *c, uint32_t mask, struct err *e)
{
	int rc = 0;

	for (uint32_t id = 1; id <= c->nodes && !rc; id++) {
		char data[PATH_MAX], scratch[PATH_MAX];
		if (!(mask >> id & 1))
			continue;
		snprintf(data, sizeof data, "%s/data", testbed_node(c->testbed, id)->dir);
		snprintf(scratch, sizeof scratch, "%s/look-%u", c->testbed->dir, ++c->looks);
		rc = files_compare(data, scratch, c->shards, SEGMENT_MB << 20, &c->seen, e);
		if (rc)
			err_wrap(e, "node %u", id);
	}
	return rc;
}

/* Starts a node and kills it before or shortly after it is up. */
static int kill_while_starting(struct campaign *c, uint32_t id, struct err *e)
{
	const struct conf_node *node = testbed_node(c->testbed, id);
	const struct control_ops *ops = control_of(node);
	struct control_started started;
	char how[100];
	uint64_t us = roll(c) % 4 ? roll(c) % 60000 : roll(c) % 400000;
	int rc = ops->start(node, &started, e);

	if (rc)
		return rc;
	wait_us(us);
	/* The node must not have ended by itself. */
	if (ops->ended(node, &started, how, sizeof how))
		return err_set(e, ERR_IO, "node %u ended by itself while starting: %s", id, how);
	kill(started.pid, SIGKILL);
	if (!control_wait_gone(node, started.pid, PATIENCE_MS))
		return err_set(e, ERR_TIMEOUT, "node %u does not die", id);
	while (!ops->ended(node, &started, how, sizeof how))
		wait_us(1000);
	plan(c, " again:%u@%" PRIu64 "ms", id, us / 1000);
	return 0;
}

static int kill_some(struct campaign *c, struct err *e)
{
	uint32_t all = testbed_all(c->testbed), mask = all;

	if (roll(c) % 3)
		mask = 1u << between(c, 1, c->nodes);
	else if (c->nodes > 1 && roll(c) % 3 == 0)
		mask = all & ~(1u << between(c, 1, c->nodes));
	uint64_t us = roll(c) % 3 ? roll(c) % 100000 : roll(c) % 1200000;
	wait_us(us);
	int rc = testbed_kill(c->testbed, mask, e);
	if (rc)
		return rc;
	plan(c, "kill:%s", mask == all ? "all" : "");
	for (uint32_t id = 1; id <= c->nodes; id++)
		if (mask != all && mask >> id & 1)
			plan(c, "%u", id);
	plan(c, "@%" PRIu64 "ms", us / 1000);
	rc = look_at(c, mask, e);
	for (uint32_t id = 1; id <= c->nodes && !rc; id++) {
		if (!(mask >> id & 1) || roll(c) % 2)
			continue;
		for (unsigned times = between(c, 1, 3); times > 0 && !rc; times--)
			rc = kill_while_starting(c, id, e);
		if (!rc)
			rc = look_at(c, 1u << id, e);
	}
	return rc ? rc : testbed_start(c->testbed, mask, e);
}

/* Compares every node's log with the acknowledged writes. */
static int audit_logs(struct campaign *c, uint64_t index, struct err *e)
{
	struct audit_result first = {0}, result;

	for (uint32_t id = 1; id <= c->nodes; id++) {
		int rc = audit_node(c->client, id, index, c->feeder, &result, e);
		if (rc)
			return rc;
		if (id > 1 && result.hash != first.hash)
			return err_set(e, ERR_CORRUPT, "the logs of nodes 1 and %u differ", id);
		first = result;
	}
	return 0;
}

static int compare_data(struct campaign *c, struct err *e)
{
	const struct conf_node *nodes[CONF_NODES_MAX];
	struct digest_group *g = calloc(1, sizeof *g);
	int rc = g ? 0 : err_set(e, ERR_NOMEM, "no memory for the digests");

	for (uint32_t id = 1; id <= c->nodes; id++)
		nodes[id - 1] = testbed_node(c->testbed, id);
	for (uint32_t group = 0; !rc && group <= c->shards; group++) {
		rc = digest_ask(c->client, nodes, c->nodes, group, PATIENCE_MS, cli_interrupted, g,
				e);
		if (rc)
			break;
		for (uint32_t i = 0; !rc && i < c->nodes; i++)
			if (!g->nodes[i].namespaces)
				rc = err_set(e, g->nodes[i].code, "%s tells no digest: %s",
					     nodes[i]->name, g->nodes[i].why);
		if (!rc && g->differs)
			rc = err_set(e, ERR_CORRUPT,
				     "the nodes' data of group %u differ at entry %" PRIu64, group,
				     g->index);
		digest_group_done(g);
	}
	free(g);
	return rc;
}

static int verify(struct campaign *c, struct err *e)
{
	static struct violations v;
	uint64_t index = 0;
	int rc = 0;

	for (int i = 0; i < LOADS && !rc; i++) {
		memset(&v, 0, sizeof v);
		rc = load_verify(c->loads[i], PATIENCE_MS, &v, e);
		if (!rc && v.count)
			rc = err_set(e, ERR_CORRUPT, "%s", v.texts[0]);
	}
	if (!rc)
		rc = testbed_settle(c->testbed, testbed_all(c->testbed), PATIENCE_MS, &index, e);
	if (!rc)
		rc = audit_logs(c, index, e);
	return rc ? rc : compare_data(c, e);
}

static int run_round(struct campaign *c, struct err *e)
{
	uint32_t all = testbed_all(c->testbed);
	int rc = c->running ? 0 : testbed_start(c->testbed, all, e);

	c->plan[0] = 0;
	c->running = all;
	if (!rc)
		rc = start_writing(c, e);
	if (!rc)
		rc = wait_for_rows(c, 1 + roll(c) % 20, e);
	if (!rc)
		rc = kill_some(c, e);
	if (!rc)
		rc = wait_for_rows(c, 10, e);
	if (!rc)
		rc = stop_writing(c, e);
	if (!rc)
		rc = verify(c, e);
	if (!rc)
		rc = testbed_kill(c->testbed, all, e);
	c->running = 0;
	return rc ? rc : look_at(c, all, e);
}

/* A new cluster adds checksums during its first seconds. Rounds before that do not count. */
static int run_round_with_checksums(struct campaign *c, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;
	int rc;

	while ((rc = run_round(c, e)) == 0 && !c->seen.with_checksums)
		if (clock_mono_ms() > until_ms)
			return err_set(e, ERR_UNSUPPORTED, "no database has checksums");
	return rc;
}

static uint64_t campaign_seed(uint64_t seed, unsigned i)
{
	struct campaign c = {.prng = seed + i};

	return i == 0 ? seed : roll(&c);
}

static int run(unsigned rounds, uint64_t seed, struct err *e)
{
	struct campaign c = {0};
	uint64_t own_seed = seed;
	int rc = 0;

	for (unsigned round = 0; round < rounds && !rc; round++) {
		uint64_t began_ms = clock_mono_ms();
		if (round % ROUNDS_EACH == 0) {
			campaign_end(&c, false);
			own_seed = campaign_seed(seed, round / ROUNDS_EACH);
			c = (struct campaign){.prng = own_seed};
			printf("# campaign of rounds %u to %u: --seed 0x%" PRIx64 "\n", round + 1,
			       round + ROUNDS_EACH, own_seed);
			rc = campaign_begin(&c, e);
		}
		if (!rc)
			rc = run_round_with_checksums(&c, e);
		if (rc)
			printf("# --seed 0x%" PRIx64 ", round %u of its campaign: %s\n", own_seed,
			       round % ROUNDS_EACH + 1, e->text);
		printf("%sok %u - %s; %" PRIu64 " rows, %" PRIu64 " entries read, files %" PRIu64
		       " behind, %" PRIu64 " bytes torn, %.1f s\n",
		       rc ? "not " : "", round + 1, c.plan[0] ? c.plan : "start",
		       c.feeder ? feeder_rows(c.feeder) : 0, c.seen.entries, c.seen.behind,
		       c.seen.torn_bytes, (double)(clock_mono_ms() - began_ms) / 1000);
		fflush(stdout);
		c.seen = (struct files_seen){0};
	}
	campaign_end(&c, rc != 0 && !cli_interrupted());
	return rc;
}

/* Uses the agent of this build unless DROVER_AGENT is set. */
static void find_agent(void)
{
	char path[PATH_MAX];
	ssize_t n = readlink("/proc/self/exe", path, sizeof path - 1);

	if (n <= 0)
		return;
	path[n] = 0;
	for (int up = 0; up < 2 && strrchr(path, '/'); up++)
		*strrchr(path, '/') = 0;
	strncat(path, "/droverd", sizeof path - strlen(path) - 1);
	setenv("DROVER_AGENT", path, 0);
}

int main(int argc, char **argv)
{
	const char *text = getenv("DROVER_SEED");
	uint64_t seed = text ? strtoull(text, NULL, 0) : default_seed();
	unsigned rounds = ROUNDS;
	struct err e = {0};

	for (int i = 1; i < argc; i += 2) {
		if (i + 1 < argc && strcmp(argv[i], "--rounds") == 0) {
			rounds = (unsigned)strtoul(argv[i + 1], NULL, 10);
		} else if (i + 1 < argc && strcmp(argv[i], "--seed") == 0) {
			seed = strtoull(argv[i + 1], NULL, 0);
		} else {
			fprintf(stderr, "usage: torture [--rounds N] [--seed SEED]\n");
			return 2;
		}
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	printf("1..%u\n# --seed 0x%" PRIx64 "\n", rounds, seed);
	cli_catch_interrupt();
	find_agent();
	int rc = cleanup_start(&e);
	if (rc)
		printf("# %s\n", e.text);
	else
		rc = run(rounds, seed, &e);
	fflush(NULL);
	_exit(rc ? 1 : 0);
}
