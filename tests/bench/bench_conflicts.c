/* Measures what the conflicts of offline writes cost: in a merge, and in a query for one of them.
 * The cluster is one voter and one replica. */
#include "tests/bench/mariadb.h"
#include "tests/bench/mysql_client.h"
#include "tests/bench/node_figures.h"

#define LEADER 1
#define REPLICA 2
#define SALES 600
#define LOOKUPS 5000
#define PATIENCE_MS 120000

#define SHOP(key)                                                                                 \
	{                                                                                         \
		"CREATE TABLE items(id " key                                                      \
		", name VARCHAR(40), price DECIMAL(8,2), stock INT CHECK "                        \
		"(stock >= 0))",                                                                  \
			"CREATE TABLE customers(id " key ", name VARCHAR(40), note VARCHAR(40))", \
			"CREATE TABLE sales(id " key                                              \
			", receipt INT UNIQUE, item BIGINT, n INT, FOREIGN "                      \
			"KEY(item) REFERENCES items(id))"                                         \
	}
#define NUMBERS "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x + 1 FROM c WHERE x < %u) "

struct trial {
	struct bench *b;
	MYSQL *mysql;
	int leader_pid;
	int rc; /* after a failure, all steps do nothing */
};

/* Returns the result's first value. */
__attribute__((format(printf, 2, 3))) static double sql(struct trial *t, const char *format, ...)
{
	char text[400];
	double value = 0;
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof text, format, ap);
	va_end(ap);
	t->rc = t->rc ? t->rc : ask(t->mysql, text, &value, &t->b->err);
	return value;
}

static void use(struct trial *t, uint32_t node)
{
	if (t->rc)
		return;
	mysql_close(t->mysql);
	t->rc = connect_to(ntohs(node_address(t->b, node, PORT_MYSQL).sin_port), &t->mysql,
			   &t->b->err);
}

static struct trial trial_begin(struct bench *b, bool in_mysql)
{
	static const char *const tables[][3] = {SHOP("INTEGER PRIMARY KEY"),
						SHOP("BIGINT PRIMARY KEY AUTO_INCREMENT")};
	struct trial t = {.b = b, .rc = bench_open_with(b, 1, 1, NULL)};

	t.rc = t.rc ? t.rc : testbed_features(b->testbed, &b->err);
	use(&t, LEADER);
	sql(&t, "ALTER NAMESPACE main WITH (CONFLICTS = 'MERGE')");
	for (size_t i = 0; i < 3 && !t.rc; i++)
		t.rc = in_mysql ? ask(t.mysql, tables[1][i], NULL, &b->err)
				: testbed_sql(b->testbed, tables[0][i], PATIENCE_MS, &b->err);
	sql(&t, "ALTER TABLE items ALTER COLUMN stock SET (CONFLICTS = 'ADD')");
	sql(&t, "INSERT INTO items " NUMBERS "SELECT x, 'tea', 3.5, 9 FROM c", SALES);
	sql(&t, "INSERT INTO customers " NUMBERS "SELECT x, 'Ann', '' FROM c", SALES);
	if (in_mysql)
		sql(&t,
		    "ALTER TABLE items ADD updated_at TIMESTAMP NULL ON UPDATE CURRENT_TIMESTAMP");
	return t;
}

static int trial_end(struct trial *t)
{
	mysql_close(t->mysql);
	bench_close(t->b);
	return t->rc;
}

static void go_offline(struct trial *t)
{
	struct testbed *bed = t->b->testbed;
	struct err *e = &t->b->err;

	use(t, REPLICA);
	t->rc = t->rc ? t->rc : testbed_settle(bed, testbed_all(bed), PATIENCE_MS, NULL, e);
	t->rc = t->rc ? t->rc : testbed_stop(bed, 1u << LEADER, e);
	cli_sleep_ms(1500);
}

/* Ends the queue with a row that merge() waits for. Afterwards only the leader runs. */
static void go_to_leader(struct trial *t)
{
	struct testbed *bed = t->b->testbed;
	struct err *e = &t->b->err;

	sql(t, "INSERT INTO customers VALUES(-1, 'last', '')");
	t->rc = t->rc ? t->rc : testbed_stop(bed, 1u << REPLICA, e);
	t->rc = t->rc ? t->rc : testbed_start(bed, 1u << LEADER, e);
	t->rc = t->rc ? t->rc : testbed_leader(bed, PATIENCE_MS, NULL, e);
	t->rc = t->rc ? t->rc : agent_pid(t->b, LEADER, &t->leader_pid);
	use(t, LEADER);
}

static double leader_ms(const struct trial *t)
{
	struct timespec used = {0};
	clockid_t clock;

	if (!t->rc && clock_getcpuclockid(t->leader_pid, &clock) == 0)
		clock_gettime(clock, &used);
	return (double)used.tv_sec * 1e3 + (double)used.tv_nsec / 1e6;
}

/* Returns the leader's processor time. */
static double merge(struct trial *t, unsigned conflicts)
{
	static const char merged[] = "SELECT count(*) FROM customers WHERE id = -1";
	uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;

	sql(t, merged);
	cli_sleep_ms(500);
	double before_ms = leader_ms(t);
	t->rc = t->rc ? t->rc : testbed_start(t->b->testbed, 1u << REPLICA, &t->b->err);
	while (sql(t, merged) == 0 && !t->rc) {
		cli_sleep_ms(100);
		if (clock_mono_ms() > until_ms)
			t->rc = err_set(&t->b->err, ERR_TIMEOUT, "the queue was not merged");
	}
	double used_ms = leader_ms(t) - before_ms;
	double listed = sql(t, "SELECT count(DISTINCT id) FROM system.conflicts");
	if (!t->rc && listed != conflicts)
		t->rc = err_set(&t->b->err, ERR_CORRUPT, "expected %u conflicts, found %.0f",
				conflicts, listed);
	return used_ms;
}

/* The cluster writes the same rows in both cases. */
static int merge_sales(struct bench *b, bool in_mysql, bool conflicts, double *ret_ms)
{
	struct trial t = trial_begin(b, in_mysql);

	go_offline(&t);
	for (unsigned i = 1; i <= SALES; i++) {
		sql(&t, "BEGIN");
		sql(&t, "INSERT INTO sales(receipt, item, n) VALUES(%u, %u, 1)", i, i);
		sql(&t, "UPDATE items SET stock = stock - 1 WHERE id = %u", i);
		sql(&t, "UPDATE customers SET note = 'bought tea' WHERE id = %u", i);
		sql(&t, "COMMIT");
	}
	go_to_leader(&t);
	sql(&t, "UPDATE items SET stock = %d WHERE id %% 12 = 0", !conflicts);
	sql(&t, "INSERT INTO sales(receipt) SELECT id + %d FROM items WHERE id %% 12 = 4",
	    conflicts ? 0 : SALES);
	sql(&t, "UPDATE customers SET %s = 'new' WHERE id %% 12 = 8", conflicts ? "note" : "name");
	*ret_ms = merge(&t, conflicts ? SALES / 4 : 0);
	return trial_end(&t);
}

static int compare_merges(struct bench *b, const char *name, bool in_mysql)
{
	struct figure f = {
		.name = name,
		.what = in_mysql ? "… with tables that were defined in MySQL's dialect"
				 : "merging 600 transactions of which 150 conflict, against none",
		.unit = "x",
		.goal = 2,
		.at_most = true,
		.method = "the leader's processor time from the replica's start; sales of three "
			  "rows; every fourth loses to a check, a unique key or a later write"};

	if (!bench_wants(b, "offline") && !bench_wants(b, name))
		return 0;
	for (unsigned i = 0; i < b->runs; i++) {
		double none_ms, some_ms;
		if (merge_sales(b, in_mysql, false, &none_ms) ||
		    merge_sales(b, in_mysql, true, &some_ms))
			return b->err.code;
		fprintf(stderr, "    %.1f ms against %.1f ms\n", some_ms, none_ms);
		figure_add(&f, some_ms / none_ms);
	}
	bench_tell(&f);
	return 0;
}

/* Each offline insert loses to a unique key. */
static int look_up(struct bench *b, unsigned conflicts, double *ret_ms, double *ret_mib)
{
	struct trial t = trial_begin(b, false);

	go_offline(&t);
	for (unsigned i = 1; i <= conflicts; i++)
		sql(&t, "INSERT INTO sales(receipt) VALUES(%u)", i);
	go_to_leader(&t);
	for (unsigned i = 0; i < conflicts; i += SALES)
		sql(&t, "INSERT INTO sales(receipt) SELECT id + %u FROM items", i);
	merge(&t, conflicts);

	t.rc = t.rc ? t.rc : reset_peak(t.leader_pid, &b->err);
	double before_mib = memory_mib(t.leader_pid, "VmRSS:");
	double before_ms = leader_ms(&t);
	for (unsigned i = 0; i < LOOKUPS && !t.rc; i++) {
		unsigned id = 1 + i * conflicts / LOOKUPS;
		if (sql(&t, "SELECT id, c.* FROM system.conflicts c WHERE id = %u", id) != id &&
		    !t.rc)
			t.rc = err_set(&b->err, ERR_CORRUPT, "conflict %u is missing", id);
	}
	*ret_ms = (leader_ms(&t) - before_ms) / LOOKUPS;
	*ret_mib = memory_mib(t.leader_pid, "VmHWM:") - before_mib;
	return trial_end(&t);
}

static int compare_lookups(struct bench *b)
{
	struct figure time = {
		.name = "offline_lookup",
		.what = "a query for one conflict among 60,000, against 100",
		.unit = "x",
		.goal = 1.2,
		.at_most = true,
		.method = "the node's processor time for 5,000 queries by id, over MySQL"};
	struct figure memory = {.name = "offline_lookup_memory",
				.what = "… its additional memory",
				.unit = "MiB",
				.goal = 4,
				.at_most = true,
				.method =
					"the difference in how far the node's resident size rises"};

	if (!bench_wants(b, "offline") && !bench_wants(b, time.name))
		return 0;
	for (unsigned i = 0; i < b->runs; i++) {
		double ms[2], mib[2];
		if (look_up(b, 100, &ms[0], &mib[0]) || look_up(b, 60000, &ms[1], &mib[1]))
			return b->err.code;
		fprintf(stderr, "    %.2f ms and %.1f MiB against %.2f ms and %.1f MiB\n", ms[1],
			mib[1], ms[0], mib[0]);
		figure_add(&time, ms[1] / ms[0]);
		figure_add(&memory, mib[1] - mib[0]);
	}
	bench_tell(&time);
	bench_tell(&memory);
	return 0;
}

static int run(struct bench *b)
{
	int rc = compare_merges(b, "offline_conflicts", false);

	rc = rc ? rc : compare_merges(b, "offline_conflicts_mysql", true);
	return rc ? rc : compare_lookups(b);
}

int main(int argc, char **argv)
{
	static struct bench b = {
		.command = {.name = "bench_conflicts"}, .runs = 5, .single_node = true};

	return bench_main(&b, argc, argv, run);
}
