/* Transactions over several requests on a cluster of three nodes whose leader is killed: what two
 * clients see of each other, and transfers between accounts by several at once. One line a fact, in
 * TAP; tests/e2e/store/transactions.t runs it. transactions SECONDS. */
#include "common/clock.h"
#include "common/link.h"
#include "console/cluster/control/cleanup.h"
#include "console/cluster/testbed.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_MS 60000
#define THREADS 8
#define ACCOUNTS 10
#define TOTAL 1000

static struct testbed *testbed;
static struct client *client;
static unsigned facts, failed;

static void fact(bool ok, const char *fmt, ...)
{
	va_list ap;

	printf("%sok %u - ", ok ? "" : "not ", ++facts);
	va_start(ap, fmt);
	vprintf(fmt, ap);
	va_end(ap);
	putchar('\n');
	failed += !ok;
}

/* One who sends requests, and the answer to the last. */
struct user {
	struct caller *caller;
	struct buf body;
	int64_t value; /* the first of the first row */
	int64_t changes;
	struct err e;
};

static void user_open(struct user *u)
{
	*u = (struct user){0};
	buf_init(&u->body, SQL_ANSWER_BYTES_MAX);
	if (caller_new(&u->caller, client, &u->e))
		abort();
}

static void user_close(struct user *u)
{
	caller_free(u->caller);
	buf_done(&u->body);
}

static int ask(struct user *u, enum sql_step step, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
static int ask(struct user *u, enum sql_step step, const char *fmt, ...)
{
	char text[300];
	struct client_statement statement;
	struct client_request r = {
		.step = step, .level = SQL_LINEARIZABLE, .timeout_ms = PATIENCE_MS};
	struct sql_answer answer;
	struct sql_result_cursor cursor;
	struct sql_result result;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	statement = (struct client_statement){.text = slice_str(text)};
	r.statements = &statement;
	r.statements_n = step < SQL_STEP_COMMIT;
	buf_clear(&u->body);
	int rc = client_wait(u->caller, &r, &u->body, &answer, &u->e);
	if (rc)
		return rc;
	sql_result_cursor_init(&cursor, &answer);
	while (sql_result_next(&cursor, &result) == 1) {
		u->changes = result.changes;
		if (result.kind == SQL_ROWS && result.rows_n > 0)
			u->value = value_get(&result.values).i;
	}
	return 0;
}

#define END ";" /* goes with no statement */

/* A false descriptor would let a statement go without its locks. */
static void client_sends_descriptor(void)
{
	struct sql_statement s = {.text = slice_str("SELECT 1"),
				  .descriptor.kind = SQL_KIND_SQLITE};
	struct sql_request q = {.namespace = slice_str("main")};
	struct client_request r = {.passed_on = &q, .timeout_ms = PATIENCE_MS};
	struct sql_answer answer;
	struct sql_writer w;
	struct buf request;
	struct user u;

	user_open(&u);
	buf_init(&request, SQL_REQUEST_BYTES_MAX);
	sql_request_begin(&w, &request, &q, 1);
	sql_request_put(&request, &s, s.text);
	int rc = sql_request_decode(buf_slice(&request), &q)
			 ? client_wait(u.caller, &r, &u.body, &answer, &u.e)
			 : ERR_INVALID;
	fact(rc == ERR_AUTH, "a client may not send a descriptor: %s", u.e.text);
	buf_done(&request);
	user_close(&u);
}

static void two_clients(void)
{
	struct user a, b, c;

	user_open(&a);
	user_open(&b);
	user_open(&c);
	ask(&c, SQL_STEP_NONE, "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
	int rc = ask(&c, SQL_STEP_NONE, "INSERT INTO t VALUES(1, 10), (2, 20)");
	fact(!rc, "a table is made: %s", a.e.text);
	fact(!ask(&a, SQL_STEP_FIRST, "SELECT v FROM t WHERE id = 1") && a.value == 10,
	     "one transaction reads: %s", a.e.text);
	fact(!ask(&b, SQL_STEP_FIRST, "UPDATE t SET v = 21 WHERE id = 2"), "another one writes: %s",
	     b.e.text);
	fact(!ask(&a, SQL_STEP_NEXT, "UPDATE t SET v = %d WHERE id = 1", (int)a.value + 1),
	     "the first one writes what it makes of it: %s", a.e.text);
	fact(!ask(&c, SQL_STEP_NONE, "SELECT sum(v) FROM t") && c.value == 30,
	     "others see nothing of them");
	fact(!ask(&a, SQL_STEP_COMMIT, END) && !ask(&b, SQL_STEP_COMMIT, END), "both commit: %s %s",
	     a.e.text, b.e.text);
	fact(!ask(&c, SQL_STEP_NONE, "SELECT sum(v) FROM t") && c.value == 32,
	     "and now others see both");

	ask(&a, SQL_STEP_FIRST, "SELECT v FROM t WHERE id = 1");
	ask(&c, SQL_STEP_NONE, "UPDATE t SET v = 0 WHERE id = 1");
	fact(ask(&a, SQL_STEP_NEXT, "UPDATE t SET v = 12 WHERE id = 1") == ERR_CONFLICT,
	     "what was changed since it was read cannot be written: %s", a.e.text);

	ask(&a, SQL_STEP_FIRST, "UPDATE t SET v = 5 WHERE id = 1");
	fact(ask(&b, SQL_STEP_FIRST, "UPDATE t SET v = 6 WHERE id = 1") == ERR_LOCKED,
	     "a row that is held is waited for, but not for ever: %s", b.e.text);
	fact(!ask(&b, SQL_STEP_NEXT, "UPDATE t SET v = 6 WHERE id = 2"),
	     "the one that waited goes on with another");
	uint32_t leader = 0;
	rc = testbed_leader(testbed, PATIENCE_MS, &leader, &c.e);
	if (!rc)
		rc = testbed_kill(testbed, 1u << leader, &c.e);
	fact(!rc, "the leader is killed: %s", rc ? c.e.text : "");
	fact(ask(&a, SQL_STEP_NEXT, "SELECT 1") == ERR_CONFLICT, "a transaction is over then: %s",
	     a.e.text);
	fact(ask(&b, SQL_STEP_COMMIT, END) == ERR_CONFLICT, "also one that only has to commit: %s",
	     b.e.text);
	fact(!ask(&c, SQL_STEP_NONE, "SELECT sum(v) FROM t") && c.value == 21,
	     "nothing of them was done");
	rc = testbed_start(testbed, 1u << leader, &c.e);
	fact(!rc, "it is started again: %s", rc ? c.e.text : "");
	user_close(&a);
	user_close(&b);
	user_close(&c);
}

struct worker {
	pthread_t thread;
	unsigned seed;
	uint64_t done, conflicts, locked, unknown, other;
	struct err e;
};
static atomic_bool stop;

/* Reads, thinks, writes: a transfer, and one more on a counter that all share. */
static int transfer(struct worker *w, struct user *u)
{
	int from = rand_r(&w->seed) % ACCOUNTS, to = (from + 1 + rand_r(&w->seed) % 9) % ACCOUNTS;
	int64_t had, got, n;
	int rc = ask(u, SQL_STEP_FIRST, "SELECT v FROM account WHERE id = %d", from);

	had = u->value;
	if (!rc)
		rc = ask(u, SQL_STEP_NEXT, "SELECT v FROM account WHERE id = %d", to);
	got = u->value;
	if (!rc)
		rc = ask(u, SQL_STEP_NEXT, "SELECT n FROM counter WHERE id = %d", from);
	n = u->value;
	if (!rc)
		rc = ask(u, SQL_STEP_NEXT, "UPDATE account SET v = %" PRId64 " WHERE id = %d",
			 had - 1, from);
	if (!rc)
		rc = ask(u, SQL_STEP_NEXT, "UPDATE counter SET n = %" PRId64 " WHERE id = %d",
			 n + 1, from);
	if (!rc)
		rc = ask(u, SQL_STEP_NEXT, "UPDATE account SET v = %" PRId64 " WHERE id = %d",
			 got + 1, to);
	if (!rc)
		return ask(u, SQL_STEP_COMMIT, END);
	if (caller_in_transaction(u->caller))
		ask(u, SQL_STEP_ROLLBACK, END);
	return rc;
}

static void *work(void *arg)
{
	struct worker *w = arg;
	struct user u;

	user_open(&u);
	while (!atomic_load(&stop)) {
		int rc = transfer(w, &u);
		w->done += rc == 0;
		w->conflicts += rc == ERR_CONFLICT;
		w->locked += rc == ERR_LOCKED;
		w->unknown += rc == ERR_UNKNOWN_OUTCOME;
		if (rc && rc != ERR_CONFLICT && rc != ERR_LOCKED && rc != ERR_UNKNOWN_OUTCOME) {
			w->other++;
			w->e = u.e;
		}
	}
	user_close(&u);
	return NULL;
}

static void bank(unsigned seconds)
{
	struct worker workers[THREADS] = {0}, sum = {0};
	struct user u;
	uint32_t leader = 0;
	int rc;
	uint64_t end_ms = clock_mono_ms() + seconds * 1000;

	user_open(&u);
	ask(&u, SQL_STEP_NONE, "CREATE TABLE account(id INTEGER PRIMARY KEY, v INTEGER)");
	ask(&u, SQL_STEP_NONE, "CREATE TABLE counter(id INTEGER PRIMARY KEY, n INTEGER)");
	for (int i = 0; i < ACCOUNTS; i++) {
		ask(&u, SQL_STEP_NONE, "INSERT INTO account VALUES(%d, %d)", i, TOTAL / ACCOUNTS);
		ask(&u, SQL_STEP_NONE, "INSERT INTO counter VALUES(%d, 0)", i);
	}
	for (unsigned i = 0; i < THREADS; i++) {
		workers[i].seed = i + 1;
		pthread_create(&workers[i].thread, NULL, work, &workers[i]);
	}
	do {
		cli_sleep_ms(500);
		rc = testbed_leader(testbed, PATIENCE_MS, &leader, &u.e);
		if (!rc)
			rc = testbed_kill(testbed, 1u << leader, &u.e);
		cli_sleep_ms(500);
		if (!rc)
			rc = testbed_start(testbed, 1u << leader, &u.e);
		if (rc)
			fact(false, "a node is killed and started: %s", u.e.text);
	} while (clock_mono_ms() < end_ms);
	atomic_store(&stop, true);
	for (unsigned i = 0; i < THREADS; i++) {
		pthread_join(workers[i].thread, NULL);
		sum.done += workers[i].done;
		sum.conflicts += workers[i].conflicts;
		sum.locked += workers[i].locked;
		sum.unknown += workers[i].unknown;
		sum.other += workers[i].other;
		if (workers[i].other)
			sum.e = workers[i].e;
	}
	printf("# %" PRIu64 " committed, %" PRIu64 " conflicts, %" PRIu64 " locked, %" PRIu64
	       " unknown, %" PRIu64 " others: %s\n",
	       sum.done, sum.conflicts, sum.locked, sum.unknown, sum.other, sum.e.text);
	fact(sum.done > 0, "transfers were committed");
	rc = ask(&u, SQL_STEP_NONE, "SELECT sum(v) FROM account");
	fact(!rc && u.value == TOTAL, "no money came or went: %" PRId64, u.value);
	rc = ask(&u, SQL_STEP_NONE, "SELECT sum(n) FROM counter");
	fact(!rc && (uint64_t)u.value >= sum.done && (uint64_t)u.value <= sum.done + sum.unknown,
	     "no update was lost: %" PRId64 " counted", u.value);
	user_close(&u);
}

int main(int argc, char **argv)
{
	static const struct command command = {.name = "transactions"};
	struct testbed_options bed = {.command = &command,
				      .nodes = 3,
				      .shards = 1,
				      .settings = "[transactions]\nlock_wait_ms = 500\n"};
	struct err e = {0};
	int rc = cleanup_start(&e);

	if (!rc)
		rc = testbed_new(&testbed, &bed, &e);
	if (!rc)
		rc = testbed_start(testbed, testbed_all(testbed), &e);
	if (!rc)
		rc = testbed_client(testbed, 2, &client, &e);
	if (!rc) {
		client_sends_descriptor();
		two_clients();
		bank(argc > 1 ? (unsigned)atoi(argv[1]) : 3);
	} else {
		fact(false, "a cluster runs: %s", e.text);
	}
	printf("1..%u\n", facts);
	client_free(client);
	testbed_free(testbed, false);
	fflush(stdout);
	link_exit(failed ? 1 : 0);
}
