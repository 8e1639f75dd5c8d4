/* Measures leader placement: how soon leaders are spread after a rolling restart, and how long a
 * write waits while leadership moves on purpose. */
#include "tests/bench/visitors.h"

#include <mariadb/mysql.h>
#include <pthread.h>

#define GROUPS 6
#define SPREAD_RUNS 3
#define PATIENCE_MS 120000
#define INSERT "INSERT INTO visits(who, what) VALUES(7, 'a row')"

enum protocol { NATIVE, HTTP, MYSQL_PROTOCOL };

/* A client that writes one row after another. */
struct writer {
	enum protocol protocol;
	struct caller *caller;
	struct visitor visitor;
	MYSQL *mysql;
	pthread_t thread;
	atomic_bool stop;
	atomic_uint_fast64_t longest_us;
	struct err err; /* of the write that has ended it */
};

/* ret_leaders: GROUPS ids, 0 for a group without a leader. */
static int ask_leaders(struct bench *b, uint32_t node, uint32_t *ret_leaders)
{
	struct buf body;

	buf_init(&body, 1u << 20);
	int rc = client_rpc(b->client, node, RPC_GROUPS, slice_str(""), 5000, &body, &b->err);
	json_t *groups = rc ? NULL : json_loadb((const char *)body.data, body.len, 0, NULL);
	for (size_t g = 0; g < GROUPS; g++)
		ret_leaders[g] = json_field_count32(json_array_get(groups, g), "leader_id");
	json_decref(groups);
	buf_done(&body);
	return rc;
}

/* Waits until the node leads group 1; with node 0, until all lead equally many groups. */
static int await_leaders(struct bench *b, uint32_t node)
{
	for (uint64_t until_ms = clock_mono_ms() + PATIENCE_MS; clock_mono_ms() < until_ms;) {
		uint32_t leaders[GROUPS], led[BENCH_NODES + 1] = {0}, even = 0;
		if (cli_interrupted())
			return ERR_REFUSED;
		ask_leaders(b, 1, leaders); /* it may be restarting */
		for (size_t g = 0; g < GROUPS; g++)
			even += leaders[g] && ++led[leaders[g]] == GROUPS / BENCH_NODES;
		if (node ? leaders[1] == node : even == BENCH_NODES)
			return 0;
		cli_sleep_ms(20);
	}
	return err_set(&b->err, ERR_TIMEOUT, "the leaders have not moved");
}

static int open_cluster(struct bench *b, const char *settings)
{
	struct testbed_options o = {.command = &b->command,
				    .nodes = BENCH_NODES,
				    .shards = GROUPS - 1,
				    .settings = settings};
	int rc = testbed_new(&b->testbed, &o, &b->err);

	if (!rc)
		rc = testbed_start(b->testbed, testbed_all(b->testbed), &b->err);
	if (!rc)
		rc = testbed_sql(b->testbed, VISITORS_TABLE, 30000, &b->err);
	if (!rc)
		rc = testbed_client(b->testbed, 1, &b->client, &b->err);
	return rc ? rc : await_leaders(b, 0);
}

static int spread(struct bench *b)
{
	struct figure f = {
		.name = "leaders_spread",
		.what = "from a rolling restart to 2 of 6 leaders on each node",
		.unit = "s",
		.goal = 30,
		.at_most = true,
		.worst_at_most = 30,
		.method = "`drover restart all --rolling` with the default settings; from its end",
	};

	if (!bench_wants(b, f.name))
		return 0;
	int rc = open_cluster(b, NULL);
	for (unsigned i = 0; !rc && i < b->runs && i < SPREAD_RUNS; i++) {
		rc = bench_drover_wait(b, (const char *[]){"restart", "all", "--rolling", NULL});
		uint64_t begun_ms = clock_mono_ms();
		rc = rc ? rc : await_leaders(b, 0);
		figure_add(&f, (double)(clock_mono_ms() - begun_ms) / 1000);
	}
	if (!rc)
		bench_tell(&f);
	bench_close(b);
	return rc;
}

static int write_native(struct caller *caller, struct err *e)
{
	const struct client_statement s = {.text = slice_str(INSERT)};
	const struct client_request r = {.mode = SQL_WRITE, .statements = &s, .statements_n = 1};
	struct sql_answer answer;
	struct buf body;

	buf_init(&body, 4096);
	int rc = client_wait(caller, &r, &body, &answer, e);
	buf_done(&body);
	return rc;
}

static int write_row(struct writer *w)
{
	if (w->protocol == NATIVE)
		return write_native(w->caller, &w->err);
	if (w->protocol == MYSQL_PROTOCOL)
		return mysql_query(w->mysql, INSERT)
			       ? err_set(&w->err, ERR_SQL, "%s", mysql_error(w->mysql))
			       : 0;
	int rc = visitor_ask(&w->visitor, &w->err);
	while (rc == 0)
		rc = visitor_take(&w->visitor, &w->err);
	return rc < 0 ? rc : 0;
}

static void *write_rows(void *writer)
{
	struct writer *w = writer;

	for (uint64_t begun_us = clock_mono_us(); !atomic_load(&w->stop) && write_row(w) == 0;) {
		uint64_t now_us = clock_mono_us();
		if (now_us - begun_us > atomic_load(&w->longest_us))
			atomic_store(&w->longest_us, now_us - begun_us);
		begun_us = now_us;
	}
	return NULL;
}

static int writer_start(struct bench *b, struct writer *w, uint32_t node)
{
	/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
	unsigned port = conf_address_port(testbed_node(b->testbed, node)->peer);
	int rc = 0;

	if (w->protocol == NATIVE)
		rc = caller_new(&w->caller, b->client, &b->err);
	else if (w->protocol == HTTP)
		rc = visitor_dial(&w->visitor, port + 2, &b->err);
	else if (!(w->mysql = mysql_init(NULL)) ||
		 !mysql_real_connect(w->mysql, "127.0.0.1", "root", "", "main", port + 3, NULL, 0))
		rc = err_set(&b->err, ERR_UNREACHABLE, "cannot connect to port %u", port + 3);
	if (!rc && write_row(w))
		rc = err_set(&b->err, w->err.code, "%s", w->err.text);
	if (!rc && pthread_create(&w->thread, NULL, write_rows, w))
		rc = err_set(&b->err, ERR_IO, "cannot start a thread");
	return rc;
}

/* A single failed write fails the measurement. */
static int writer_stop(struct bench *b, struct writer *w)
{
	atomic_store(&w->stop, true);
	pthread_join(w->thread, NULL);
	caller_free(w->caller);
	if (w->mysql)
		mysql_close(w->mysql);
	if (w->visitor.fd > 0)
		close(w->visitor.fd);
	return w->err.code ? err_set(&b->err, w->err.code, "a write failed: %s", w->err.text) : 0;
}

static double take_longest_ms(struct writer *writers)
{
	uint64_t longest_us = 0;

	for (int i = 0; i < BENCH_NODES; i++) {
		uint64_t us = atomic_exchange(&writers[i].longest_us, 0);
		longest_us = us > longest_us ? us : longest_us;
	}
	return (double)longest_us / 1000;
}

/* Moves group 1 to the next node: by a pin, which the balancer follows, or by a transfer. */
static int move(struct bench *b, bool automatic, struct writer *writers, struct figure *f)
{
	uint32_t leaders[GROUPS];
	char sql[64];
	int rc = testbed_sql(b->testbed, "CLUSTER UNPIN ALL", 10000, &b->err);

	rc = rc ? rc : await_leaders(b, 0);
	rc = rc ? rc : ask_leaders(b, 1, leaders);
	if (rc)
		return rc;
	uint32_t to = leaders[1] % BENCH_NODES + 1;
	snprintf(sql, sizeof sql, "CLUSTER %s %u", automatic ? "PIN GROUP 1 TO" : "TRANSFER LEADER",
		 to);
	take_longest_ms(writers);
	rc = testbed_sql(b->testbed, sql, 10000, &b->err);
	rc = rc ? rc : await_leaders(b, to);
	cli_sleep_ms(200);
	figure_add(f, take_longest_ms(writers));
	return rc;
}

static int stop_leader(struct bench *b, struct writer *writers, struct figure *f)
{
	uint32_t leaders[GROUPS];
	int rc = await_leaders(b, 0);

	rc = rc ? rc : ask_leaders(b, 1, leaders);
	if (rc)
		return rc;
	take_longest_ms(writers);
	rc = testbed_stop(b->testbed, 1u << leaders[1], &b->err);
	cli_sleep_ms(200);
	figure_add(f, take_longest_ms(writers));
	return rc ? rc : testbed_start(b->testbed, 1u << leaders[1], &b->err);
}

/* For comparison: about as long as a move is watched. */
static void stay(struct writer *writers, struct figure *f)
{
	take_longest_ms(writers);
	cli_sleep_ms(400);
	figure_add(f, take_longest_ms(writers));
}

static int wait_of(struct bench *b, enum protocol protocol, bool stops, const char *name,
		   const char *what)
{
	struct figure f = {
		.name = name,
		.what = what,
		.unit = "ms",
		.goal = 20,
		.at_most = true,
		.method = stops ? "3 clients insert single rows; their leader is stopped; the "
				  "longest "
				  "write of each stop"
				: "3 clients, one at each node, insert single rows; their group is "
				  "moved, "
				  "by the balancer and by a transfer in turns; the longest write "
				  "of each "
				  "move",
	};
	struct figure still = {.name = "move_wait_none",
			       .what = "longest native write while it does not",
			       .unit = "ms",
			       .at_most = true,
			       .no_goal = true,
			       .method = "the same clients, for 400 ms after each move"};
	struct writer writers[BENCH_NODES] = {0};
	uint32_t started = 0;

	if (!bench_wants(b, name))
		return 0;
	int rc = open_cluster(b, "[raft]\nbalance_settle_ms = 300\n");
	while (!rc && started < BENCH_NODES) {
		writers[started].protocol = protocol;
		rc = writer_start(b, &writers[started], started + 1);
		started += rc == 0;
	}
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		rc = stops ? stop_leader(b, writers, &f) : move(b, i % 2, writers, &f);
		if (protocol == NATIVE && !stops)
			stay(writers, &still);
	}
	while (started > 0)
		rc = writer_stop(b, &writers[--started]) ? b->err.code : rc;
	if (!rc)
		bench_tell(&f);
	if (!rc && still.n)
		bench_tell(&still);
	bench_close(b);
	return rc;
}

static int run(struct bench *b)
{
	int rc = spread(b);

	if (!rc)
		rc = wait_of(b, NATIVE, false, "move_wait_native",
			     "longest native write while leadership moves");
	if (!rc)
		rc = wait_of(b, HTTP, false, "move_wait_http",
			     "longest HTTP write while leadership moves");
	if (!rc)
		rc = wait_of(b, MYSQL_PROTOCOL, false, "move_wait_mysql",
			     "longest MySQL write while leadership moves");
	if (!rc)
		rc = wait_of(b, NATIVE, true, "move_wait_stop",
			     "longest native write while its leader stops");
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_placement"}, .runs = 20};

	return bench_main(&b, argc, argv, run);
}
