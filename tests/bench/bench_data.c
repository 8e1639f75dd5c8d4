/* Measures a cluster with much data: 100 million rows, after a hundredth and a tenth. ROWS, if set,
 * is another number.
 *
 * All three nodes hold all rows, and there may be two copies for snapshots, so five times the data
 * must fit on the disk. The program does not begin if they do not, and ends when others have taken
 * the space meanwhile. */
#include "tests/bench/node_figures.h"
#include "tests/bench/spread.h"
#include "console/cli/cli.h"

#include <sys/statvfs.h>

#define ROWS UINT64_C(100000000)
#define ROW_BYTES 100 /* on disk, at most */
#define COPIES 5
#define LOG_BYTES (UINT64_C(3) << 30)  /* logs of three nodes, and SQLite's */
#define KEEP_BYTES (UINT64_C(8) << 30) /* stays free for others */
#define FILLERS 4		       /* requests under way */
#define BATCH 10000		       /* rows in one */
#define LOAD_MS 10000
#define LONG_MS 3600000
#define METHOD                                                                              \
	"three nodes with the default settings; rows of an integer key, an integer and 80 " \
	"characters at random; 32 callers, each with one row read or updated at a random place"

struct data {
	struct bench *b;
	uint64_t rows, wanted;
	double writes_per_s; /* in the last run */
	/* The filling: */
	atomic_uint_fast64_t next;
	atomic_uint running;
	atomic_int failed;
	char failure[200];
};

static uint64_t free_bytes(struct bench *b)
{
	const char *tmp = getenv("TMPDIR");
	struct statvfs s;

	if (statvfs(b->testbed ? b->testbed->dir : tmp && tmp[0] == '/' ? tmp : "/tmp", &s) < 0)
		return 0;
	return (uint64_t)s.f_bavail * s.f_frsize;
}

static double gib(uint64_t bytes)
{
	return (double)bytes / (1 << 30);
}

static int check_space(struct bench *b, uint64_t rows)
{
	uint64_t there = free_bytes(b);
	uint64_t needed = COPIES * rows * ROW_BYTES + LOG_BYTES + KEEP_BYTES;

	if (there >= needed)
		return 0;
	return err_set(&b->err, ERR_LIMIT,
		       "%.0f million rows need %.1f GiB of free disk, and there are %.1f: %.1f GiB "
		       "are missing (ROWS=... takes fewer, TMPDIR=... another disk)",
		       (double)rows / 1e6, gib(needed), gib(there), gib(needed - there));
}

/* Call it all the time: never fills the disk. */
static int go_on(struct data *d)
{
	uint64_t there = free_bytes(d->b);

	if (cli_interrupted())
		return err_set(&d->b->err, ERR_REFUSED, "interrupted");
	if (there < KEEP_BYTES)
		return err_set(&d->b->err, ERR_LIMIT,
			       "only %.1f GiB of the disk are free: ended before it is full",
			       gib(there));
	return 0;
}

static void tell(const struct data *d, const char *name, const char *what, const char *unit,
		 double value)
{
	char full[64], text[128];

	snprintf(full, sizeof full, "data_%llum_%s", (unsigned long long)d->rows / 1000000, name);
	snprintf(text, sizeof text, "%g million rows: %s", (double)d->rows / 1e6, what);
	tell_value(full, text, unit, value, METHOD);
}

/* --- filling --- */

static void filled(void *data, const struct sql_answer *answer);

struct filler {
	struct data *data;
	struct caller *caller;
};

static void fill_more(struct filler *f)
{
	struct data *d = f->data;
	uint64_t from = atomic_fetch_add(&d->next, BATCH);
	struct value params[] = {
		value_int((int64_t)from + 1),
		value_int((int64_t)(from + BATCH < d->wanted ? from + BATCH : d->wanted))};
	struct client_statement st = {
		.text = slice_str("WITH RECURSIVE i(id) AS (SELECT ?1 UNION ALL SELECT id + 1 FROM "
				  "i WHERE id < ?2) INSERT INTO rows SELECT id, 0, "
				  "hex(randomblob(40)) FROM i"),
		.params = params,
		.params_n = 2,
	};
	struct client_request r = {
		.mode = SQL_WRITE, .statements = &st, .statements_n = 1, .timeout_ms = 60000};
	struct err e = {0};

	if (from < d->wanted && !atomic_load(&d->failed)) {
		if (client_start(f->caller, &r, filled, f, &e) == 0)
			return;
		atomic_store(&d->failed, e.code);
	}
	atomic_fetch_sub(&d->running, 1);
}

static void filled(void *filler, const struct sql_answer *answer)
{
	struct filler *f = filler;
	int none = 0;

	if (answer->status &&
	    atomic_compare_exchange_strong(&f->data->failed, &none, answer->status))
		snprintf(f->data->failure, sizeof f->data->failure, "%.*s", (int)answer->message.n,
			 (const char *)answer->message.p);
	fill_more(f);
}

static int fill(struct data *d, uint64_t rows)
{
	struct filler fillers[FILLERS] = {0};
	uint64_t begun_us = clock_mono_us(), before = d->rows;
	int rc = 0;

	d->wanted = rows;
	atomic_store(&d->next, d->rows);
	for (int i = 0; i < FILLERS && !rc; i++) {
		fillers[i].data = d;
		rc = caller_new(&fillers[i].caller, d->b->client, &d->b->err);
		if (rc)
			break;
		atomic_fetch_add(&d->running, 1);
		fill_more(&fillers[i]);
	}
	while (atomic_load(&d->running) > 0) {
		cli_sleep_ms(20);
		if (!rc)
			rc = go_on(d);
		if (rc)
			atomic_store(&d->failed, rc);
	}
	for (int i = 0; i < FILLERS; i++)
		caller_free(fillers[i].caller);
	if (!rc && atomic_load(&d->failed))
		rc = err_set(&d->b->err, atomic_load(&d->failed), "%s", d->failure);
	double seconds = (double)(clock_mono_us() - begun_us) / 1e6;
	d->rows = rows;
	if (!rc)
		tell(d, "fill", "rows/s while they are filled in", "/s",
		     (double)(rows - before) / seconds);
	return rc;
}

/* --- figures --- */

static int load(struct data *d, bool writes)
{
	static struct spread spread;
	struct spread_result r;

	spread.rows = d->rows;
	spread.writes = writes;
	int rc = spread_run(d->b, &spread, LOAD_MS, &r);
	if (rc)
		return rc;
	if (writes)
		d->writes_per_s = r.per_s;
	tell(d, writes ? "writes" : "reads", writes ? "writes" : "reads", "/s", r.per_s);
	tell(d, writes ? "writes_p50" : "reads_p50", writes ? "writes, p50" : "reads, p50", "ms",
	     r.p50_ms);
	tell(d, writes ? "writes_p99" : "reads_p99", writes ? "writes, p99" : "reads, p99", "ms",
	     r.p99_ms);
	return 0;
}

static int memory(struct data *d)
{
	struct node_figures f;
	double most = 0;
	int rc = 0;

	for (uint32_t id = 1; id <= BENCH_NODES && !rc; id++) {
		rc = node_figures(d->b, id, &f);
		most = f.resident_mib > most ? f.resident_mib : most;
	}
	if (!rc)
		tell(d, "rss", "the largest node's memory", "MiB", most);
	return rc;
}

static int settle(struct data *d)
{
	uint64_t end_ms = clock_mono_ms() + LONG_MS;
	int rc;

	do {
		rc = testbed_settle(d->b->testbed, testbed_all(d->b->testbed), 500, NULL,
				    &d->b->err);
		int stop = go_on(d);
		if (stop)
			return stop;
	} while (rc && clock_mono_ms() < end_ms);
	return rc;
}

static int snapshot(struct data *d)
{
	static const char *const make[] = {"snapshot", "leader", NULL};
	uint64_t begun_us = clock_mono_us();
	pid_t pid;
	int over = 0, rc = bench_drover(d->b, make, &pid);

	while (!rc && over == 0) {
		cli_sleep_ms(10);
		rc = go_on(d);
		over = bench_over(d->b, pid);
	}
	if (!rc && over < 0)
		rc = over;
	if (!rc)
		tell(d, "snapshot", "drover snapshot leader", "s",
		     (double)(clock_mono_us() - begun_us) / 1e6);
	return rc;
}

/* Kills a follower and starts it again, with its data or without. */
static int restart(struct data *d, bool emptied)
{
	struct testbed *t = d->b->testbed;
	struct err *e = &d->b->err;
	uint32_t leader = 0;
	int rc = testbed_leader(t, 30000, &leader, e);
	uint32_t other = leader == 1 ? 2 : 1;

	if (!rc)
		rc = testbed_kill(t, 1u << other, e);
	if (!rc && emptied)
		rc = testbed_empty(t, other, e);
	uint64_t begun_us = clock_mono_us();
	if (!rc)
		rc = testbed_start(t, 1u << other, e);
	if (!rc)
		rc = settle(d);
	if (!rc)
		tell(d, emptied ? "refill" : "restart",
		     emptied ? "an emptied node is whole again after"
			     : "a node killed with -9 has started and has all after",
		     "s", (double)(clock_mono_us() - begun_us) / 1e6);
	return rc;
}

static int measure(struct data *d, uint64_t rows)
{
	int rc = fill(d, rows);

	if (!rc)
		rc = load(d, true);
	if (!rc)
		rc = load(d, false);
	if (!rc)
		rc = memory(d);
	if (!rc)
		rc = snapshot(d);
	if (!rc)
		rc = settle(d);
	if (!rc)
		rc = restart(d, false);
	if (!rc)
		rc = restart(d, true);
	if (!rc)
		rc = memory(d);
	return rc;
}

static int run(struct bench *b)
{
	const char *set = getenv("ROWS");
	uint64_t rows = set ? strtoull(set, NULL, 10) : ROWS;
	static struct data d;

	if (!bench_wants(b, "data"))
		return 0;
	d.b = b;
	int rc = check_space(b, rows);
	if (!rc)
		rc = bench_open(b, 4);
	if (!rc)
		rc = testbed_sql(b->testbed,
				 "CREATE TABLE rows(id INTEGER PRIMARY KEY, n INT, v TEXT)", 30000,
				 &b->err);
	if (!rc)
		rc = fill(&d, rows / 100);
	if (!rc)
		rc = load(&d, true);
	double few_per_s = d.writes_per_s;
	if (!rc)
		rc = measure(&d, rows / 10);
	if (!rc)
		rc = measure(&d, rows);
	if (rc)
		return rc;
	struct figure ratio = {.name = "data_writes_ratio",
			       .what = "writes/s with all rows, against a hundredth of them",
			       .unit = "x",
			       .goal = 0.5,
			       .method = METHOD};
	figure_add(&ratio, d.writes_per_s / few_per_s);
	bench_tell(&ratio);
	return 0;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_data"}};

	return bench_main(&b, argc, argv, run);
}
