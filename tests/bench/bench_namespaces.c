/* Measures clusters of many namespaces, each a database file of its own: 10, 100 and 1,000 of them,
 * one after the other in the same cluster; or as many as NAMESPACES says. */
#include "tests/bench/node_figures.h"
#include "tests/bench/spread.h"
#include "console/cli/cli.h"

#define ROWS 100 /* of each */
#define LOAD_MS 4000
#define METHOD                                                                                     \
	"three nodes; each namespace has a table of 100 rows; 32 callers, each with one row read " \
	"or updated in a random namespace"

struct stage {
	struct bench *b;
	struct caller *caller;
	unsigned n; /* namespaces beside "main" */
};

static void tell(const struct stage *s, const char *name, const char *what, const char *unit,
		 double value)
{
	char full[64], text[128];

	snprintf(full, sizeof full, "namespaces_%u_%s", s->n, name);
	snprintf(text, sizeof text, "%u namespaces: %s", s->n, what);
	tell_value(full, text, unit, value, METHOD);
}

static int ask(struct stage *s, const char *namespace, const char *sql)
{
	struct client_statement st = {.text = slice_str(sql)};
	struct client_request r = {
		.namespace = namespace, .statements = &st, .statements_n = 1, .timeout_ms = 60000};
	struct sql_answer answer;
	struct buf body;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = client_wait(s->caller, &r, &body, &answer, &s->b->err);
	buf_done(&body);
	return rc;
}

static int make_one(struct stage *s, unsigned number)
{
	char name[SQL_NAMESPACE_MAX], sql[128];

	snprintf(name, sizeof name, "ns%u", number);
	snprintf(sql, sizeof sql, "CREATE NAMESPACE %s", name);
	int rc = ask(s, "main", sql);
	if (!rc)
		rc = ask(s, name, "CREATE TABLE rows(id INTEGER PRIMARY KEY, n INT, v TEXT)");
	if (!rc)
		rc = ask(s, name,
			 "WITH RECURSIVE i(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM i WHERE "
			 "id < 100) INSERT INTO rows SELECT id, 0, printf('%0100d', id) FROM i");
	if (!rc && cli_interrupted())
		rc = err_set(&s->b->err, ERR_REFUSED, "interrupted");
	return rc;
}

static int grow(struct stage *s, unsigned n)
{
	uint64_t begun_us = clock_mono_us();
	unsigned before = s->n;
	int rc = 0;

	while (!rc && s->n < n)
		rc = make_one(s, ++s->n);
	if (!rc)
		tell(s, "create", "a new one with its table and rows", "ms",
		     (double)(clock_mono_us() - begun_us) / 1000 / (s->n - before));
	return rc;
}

static int load(struct stage *s, bool writes, const char *when)
{
	static struct spread spread;
	struct spread_result r;
	char name[64], what[96];

	spread.namespaces = s->n;
	spread.rows = ROWS;
	spread.writes = writes;
	int rc = spread_run(s->b, &spread, LOAD_MS, &r);
	if (rc)
		return rc;
	const char *kind = writes ? "writes" : "reads";
	snprintf(name, sizeof name, "%s%s", kind, when[0] ? "_after" : "");
	snprintf(what, sizeof what, "%s%s", kind, when);
	tell(s, name, what, "/s", r.per_s);
	snprintf(name, sizeof name, "%s%s_p50", kind, when[0] ? "_after" : "");
	snprintf(what, sizeof what, "%s%s, p50", kind, when);
	tell(s, name, what, "ms", r.p50_ms);
	snprintf(name, sizeof name, "%s%s_p99", kind, when[0] ? "_after" : "");
	snprintf(what, sizeof what, "%s%s, p99 (worst %.0f ms)", kind, when, r.worst_ms);
	tell(s, name, what, "ms", r.p99_ms);
	return 0;
}

/* How long `drover ARGUMENT...` takes. */
static int command(struct stage *s, const char *name, const char *what,
		   const char *const *arguments)
{
	uint64_t begun_us = clock_mono_us();
	pid_t pid;
	int over = 0, rc = bench_drover(s->b, arguments, &pid);

	while (!rc && over == 0) {
		cli_sleep_ms(1);
		over = bench_over(s->b, pid);
	}
	if (!rc && over < 0)
		rc = over;
	if (!rc)
		tell(s, name, what, "ms", (double)(clock_mono_us() - begun_us) / 1000);
	return rc;
}

static int look(struct stage *s)
{
	static const char *const status[] = {"status", NULL};
	static const char *const snapshot[] = {"snapshot", "leader", NULL};
	struct node_figures f, most = {0};
	uint64_t begun_us = clock_mono_us();
	int rc = ask(s, "main", "SHOW NAMESPACES");

	if (!rc)
		tell(s, "show", "SHOW NAMESPACES", "ms",
		     (double)(clock_mono_us() - begun_us) / 1000);
	if (!rc)
		rc = command(s, "status", "drover status", status);
	if (!rc)
		rc = command(s, "snapshot", "drover snapshot leader", snapshot);
	for (uint32_t id = 1; id <= BENCH_NODES && !rc; id++) {
		rc = node_figures(s->b, id, &f);
		if (!rc && f.resident_mib > most.resident_mib)
			most = f;
	}
	if (rc)
		return rc;
	tell(s, "metrics", "/metrics", "ms", most.took_ms);
	tell(s, "rss", "the largest node's memory", "MiB", most.resident_mib);
	tell(s, "files", "its open files", "", most.open_files);
	return 0;
}

/* Kills all nodes at once. */
static int restart(struct stage *s)
{
	int rc = testbed_kill(s->b->testbed, testbed_all(s->b->testbed), &s->b->err);
	uint64_t begun_us = clock_mono_us();

	if (!rc)
		rc = testbed_start(s->b->testbed, testbed_all(s->b->testbed), &s->b->err);
	if (!rc)
		rc = ask(s, "ns1", "UPDATE rows SET n = n + 1 WHERE id = 1");
	if (!rc)
		tell(s, "restart", "from the start after kill -9 of all to a write's answer", "ms",
		     (double)(clock_mono_us() - begun_us) / 1000);
	return rc;
}

/* A node that lost its data gets all of them from the others. */
static int refill(struct stage *s)
{
	struct bench *b = s->b;
	uint32_t leader = 0;
	int rc = testbed_leader(b->testbed, 30000, &leader, &b->err);
	uint32_t lost = leader == 1 ? 2 : 1;

	if (!rc)
		rc = testbed_kill(b->testbed, 1u << lost, &b->err);
	if (!rc)
		rc = testbed_empty(b->testbed, lost, &b->err);
	uint64_t begun_us = clock_mono_us();
	if (!rc)
		rc = testbed_start(b->testbed, 1u << lost, &b->err);
	if (!rc)
		rc = testbed_settle(b->testbed, testbed_all(b->testbed), 120000, NULL, &b->err);
	if (!rc)
		tell(s, "refill", "an emptied node is whole again after", "ms",
		     (double)(clock_mono_us() - begun_us) / 1000);
	return rc;
}

static int measure(struct stage *s, unsigned n)
{
	int rc = grow(s, n);

	if (!rc)
		rc = load(s, true, "");
	if (!rc)
		rc = load(s, false, "");
	if (!rc)
		rc = look(s);
	if (!rc)
		rc = restart(s);
	if (!rc)
		rc = load(s, true, " after the restart");
	if (!rc)
		rc = refill(s);
	return rc;
}

static int run(struct bench *b)
{
	const char *set = getenv("NAMESPACES");
	unsigned most = set ? (unsigned)strtoul(set, NULL, 10) : 1000;
	struct stage s = {.b = b};

	if (!bench_wants(b, "namespaces"))
		return 0;
	int rc = bench_open(b, 4);
	if (!rc)
		rc = caller_new(&s.caller, b->client, &b->err);
	for (unsigned n = set ? most : 10; !rc && n <= most; n *= 10)
		rc = measure(&s, n);
	caller_free(s.caller);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_namespaces"}};

	return bench_main(&b, argc, argv, run);
}
