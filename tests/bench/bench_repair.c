/* Measures the time from reading a damaged page of a 1 GiB database until the copy is replaced. */
#include "common/client_json.h"
#include "tests/bench/bench.h"

#include <limits.h>

#define WRITES_PER_S 200
#define PAGE_BYTES 4096
#define DAMAGED_PAGE 1000
#define READ_ALL "SELECT max(substr(value, -1)) > '' FROM bench_keys"
#define PATIENCE_MS 120000
#define METHOD "a page of the leader's file is zeroed; 200 writes of 8 KiB per second meanwhile"

static int zero_page(struct bench *b, uint32_t node, unsigned number)
{
	static const char zeros[PAGE_BYTES];
	const char *cluster = b->testbed->cli.conf->path;
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%.*s/node%u/data/group-1/ns-1.db",
		 (int)(strrchr(cluster, '/') - cluster), cluster, node);
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	bool written = fd >= 0 && pwrite(fd, zeros, PAGE_BYTES, (off_t)number * PAGE_BYTES) > 0;
	int rc = written ? 0 : err_sys(&b->err, ERR_IO, errno, "cannot write to %s", path);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* Returns the number of the node's damaged copies, or an error. */
static int count_damaged(struct bench *b, uint32_t node)
{
	json_t *names;
	int rc = client_call_json(b->client, node, RPC_REPAIR, slice_str("{\"verb\":\"list\"}"),
				  PATIENCE_MS, &names, &b->err);
	int n = (int)json_array_size(names);

	json_decref(names);
	return rc ? rc : n;
}

static int read_and_await_repair(struct bench *b, struct load *l, uint32_t node, struct figure *f)
{
	char name[16];
	const char *const read[] = {"sql", "--statement-time", "1m", "-e", READ_ALL, name, NULL};
	uint64_t began_ms = clock_mono_ms();
	bool found = false;
	pid_t pid;

	snprintf(name, sizeof name, "n%u", node);
	int rc = bench_drover(b, read, &pid), damaged = 0;

	while (!rc && (damaged = count_damaged(b, node)) >= 0 && (damaged || !found)) {
		found |= damaged > 0;
		load_wait(l, 20);
		if (cli_interrupted() || clock_mono_ms() > began_ms + PATIENCE_MS)
			rc = err_set(&b->err, ERR_TIMEOUT, "the copy was not repaired");
	}
	figure_add(f, (double)(clock_mono_ms() - began_ms) / 1000);
	if (rc || damaged < 0)
		return b->err.code;
	while ((rc = bench_over(b, pid)) == 0)
		load_wait(l, 20);
	return rc < 0 ? rc : 0;
}

static int once(struct bench *b, struct load *l, unsigned number, struct figure *figures)
{
	const struct load_mix mix = {.batch = 1, .rate = WRITES_PER_S};
	struct load_counts counts;
	uint32_t leader;

	if (testbed_leader(b->testbed, 30000, &leader, &b->err) ||
	    zero_page(b, leader, DAMAGED_PAGE + number) || load_start(l, &mix, &b->err))
		return b->err.code;
	int rc = read_and_await_repair(b, l, leader, &figures[0]);
	bench_stop_load(l, &counts);
	figure_add(&figures[1], bench_latency_ms(l, 100));
	if (!rc)
		rc = bench_all_done(b, &counts);
	return rc ? rc : bench_drover_wait(b, (const char *[]){"verify", "-t", "10m", NULL});
}

static int run(struct bench *b)
{
	struct figure figures[] = {
		{.name = "repair",
		 .what = "from reading a damaged page of 1 GiB to three intact copies",
		 .unit = "s",
		 .goal = 60,
		 .at_most = true,
		 .worst_at_most = 60,
		 .method = METHOD},
		{.name = "repair_wait",
		 .what = "  the longest write meanwhile",
		 .unit = "ms",
		 .no_goal = true,
		 .at_most = true,
		 .method = METHOD},
	};
	struct load *l = NULL;

	if (!bench_wants(b, "repair"))
		return 0;
	int rc = bench_open_with(b, 1, 0, "[store]\nscrub_mb = 0\n");
	if (!rc)
		rc = testbed_features(b->testbed, &b->err);
	if (!rc)
		rc = bench_fill_gib(b, &l);
	for (unsigned i = 0; !rc && i < b->runs; i++)
		rc = once(b, l, i, figures);
	if (!rc)
		rc = bench_verify(b, l);
	for (size_t i = 0; !rc && i < sizeof figures / sizeof *figures; i++)
		bench_tell(&figures[i]);
	load_free(l);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_repair"}, .runs = 5};

	return bench_main(&b, argc, argv, run);
}
