/* Counts writes that were reported as "not done" although they were done. Writers on every node and
 * over every protocol, each with one write in progress, lose their leader, its majority, the
 * network, or their own connection. Afterwards the reported outcomes are compared with the data. */
#include "tests/bench/bench.h"

#include "console/cli/cli.h"
#include "console/client/libmariadb.h"
#include "console/client/sql_connection.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/socket.h>

#define PER_NODE 21 /* number of writers */
#define WRITERS (PER_NODE * BENCH_NODES)
#define CASES 1000
#define WRITES_MAX 2000000
#define PAGE 50000
#define REQUEST_MS 2000 /* of the agents and the clients */
#define ANSWER_MS 15000 /* clients of MySQL and HTTP wait for the node's answer */
#define CALM_MS 300	/* time without faults before each cut */

enum way { BY_RPC, BY_HTTP, BY_MYSQL, BY_COMMIT, WAYS };
static const char *const way_names[] = {"native", "HTTP", "MySQL", "MySQL's COMMIT"};

enum told { NOTHING, DONE, NOT_DONE, UNKNOWN };

static const char *const cuts[][2][8] = {
	{{"partition", "isolate", "all", "--for", "60s", "--yes"}, {"heal"}},
	{{"kill", "leader", "--yes"}, {"start", "all"}},
	{{"pause", "followers", "--yes"}, {"resume", "all"}},
	{{"kill", "followers", "--yes"}, {"start", "all"}},
	{{"pause", "leader", "--yes"}, {"resume", "all"}},
	{{"partition", "isolate", "leader", "--for", "60s", "--yes"}, {"heal"}},
};
#define CUTS (sizeof cuts / sizeof cuts[0])

static uint8_t told[WRITES_MAX], told_to[WRITES_MAX]; /* indexed by row id; enum told, enum way */
static atomic_uint last_id;
static atomic_bool cut;

struct writer {
	enum way way;
	struct sql_connection connection; /* native or HTTP */
	struct mysql_address address;
	struct mysql_link mysql;
	struct client *client;
	unsigned chance;
	pthread_t thread;
};

static int write_request(struct writer *w, const char *sql, uint32_t timeout_ms)
{
	struct client_statement statement = {.text = slice_str(sql)};
	struct client_request r = {.mode = SQL_WRITE,
				   .timeout_ms = timeout_ms,
				   .statements = &statement,
				   .statements_n = 1};
	struct sql_answer answer;

	return sql_connection_run(&w->connection, &r, &answer, &(struct err){0});
}

/* The library's timeouts are whole seconds, so this waits for the response itself. */
static int write_mysql(struct writer *w, const char *sql, uint32_t wait_ms)
{
	struct mysql_link *l = &w->mysql;

	if (!l->connection && (mysql_link_connect(l, &w->address, ANSWER_MS, NULL) ||
			       mysql_choose(l, "main", NULL))) {
		mysql_link_close(l);
		return ERR_UNREACHABLE;
	}
	struct pollfd p = {.fd = maria.socket(l->connection), .events = POLLIN};
	if (maria.send_query(l->connection, sql, strlen(sql)) == 0 &&
	    poll(&p, 1, (int)wait_ms) > 0) {
		if (!maria.read_response(l->connection))
			return 0;
		/* 1105 is also used for errors without a number of their own, whose outcome is
		 * uncertain too. The library's own numbers are those from 2000 to 2999. */
		unsigned number = maria.number(l->connection);
		if (number / 1000 != 2)
			return number == 1105 ? ERR_UNKNOWN_OUTCOME : ERR_REFUSED;
	}
	/* Like a client that dies, it sends no COM_QUIT. */
	if (maria.socket(l->connection) == p.fd)
		shutdown(p.fd, SHUT_RDWR);
	mysql_link_close(l);
	return ERR_UNKNOWN_OUTCOME;
}

static int write_row(struct writer *w, unsigned id, uint32_t wait_ms)
{
	char sql[80];

	snprintf(sql, sizeof sql, "INSERT INTO told VALUES(%u)", id);
	if (w->way == BY_RPC)
		return write_request(w, sql, REQUEST_MS);
	if (w->way == BY_HTTP)
		return write_request(w, sql, wait_ms);
	if (w->way == BY_MYSQL)
		return write_mysql(w, sql, wait_ms);
	/* Nothing can have been committed before COMMIT is sent. */
	if (write_mysql(w, "BEGIN", ANSWER_MS) || write_mysql(w, sql, ANSWER_MS))
		return ERR_CONFLICT;
	return write_mysql(w, "COMMIT", wait_ms);
}

/* Writes until one write has ended that overlapped with the cut. */
static void *run_writer(void *arg)
{
	struct writer *w = arg;
	bool over = false;

	while (!over) {
		unsigned id = atomic_fetch_add(&last_id, 1) + 1;
		if (id >= WRITES_MAX)
			break;
		/* Sometimes the writer disconnects while it waits. */
		bool hasty = rand_r(&w->chance) % 16 == 0;
		int rc = write_row(w, id, hasty ? (uint32_t)rand_r(&w->chance) % 20 : ANSWER_MS);
		told_to[id] = w->way;
		told[id] = rc == 0 ? DONE : rc == ERR_UNKNOWN_OUTCOME ? UNKNOWN : NOT_DONE;
		over = atomic_load(&cut) && !(hasty && rc == 0);
	}
	return NULL;
}

static int make_writers(struct bench *b, struct writer *writers)
{
	int rc = maria_load(&b->err);
	char url[80];

	for (unsigned i = 0; i < WRITERS && !rc; i++) {
		struct writer *w = &writers[i];
		const struct conf_node *n = testbed_node(b->testbed, 1 + i % BENCH_NODES);
		const struct client_node node = {n->id, n->rpc};
		struct client_options o = {
			.hub = b->testbed->cli.hub, .nodes = &node, .nodes_n = 1};
		/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
		unsigned port = conf_address_port(n->peer);
		w->way = i / BENCH_NODES % WAYS;
		w->chance = i + 1;
		sql_connection_init(&w->connection, &(struct sql_connection_options){0});
		if (w->way == BY_HTTP)
			sql_connection_open_loopback(&w->connection, (uint16_t)(port + 2));
		snprintf(url, sizeof url, "mysql://root@127.0.0.1:%u?ssl-mode=DISABLED", port + 3);
		rc = mysql_address_parse(&w->address, &(struct connect_options){.address = url},
					 &b->err);
		if (w->way == BY_RPC && !rc)
			rc = client_new(&w->client, &o, &b->err);
		if (w->way == BY_RPC && !rc)
			rc = sql_connection_open_native(&w->connection, w->client, &b->err);
	}
	return rc;
}

static void free_writers(struct writer *writers)
{
	for (unsigned i = 0; i < WRITERS; i++) {
		sql_connection_done(&writers[i].connection);
		mysql_link_close(&writers[i].mysql);
		client_free(writers[i].client);
	}
}

static int one_cut(struct bench *b, struct writer *writers, unsigned round)
{
	const char *const(*now)[8] = cuts[round % CUTS];
	unsigned begun = 0;
	int rc = testbed_leader(b->testbed, 60000, NULL, &b->err);

	if (!rc)
		rc = testbed_settle(b->testbed, testbed_all(b->testbed), 60000, NULL, &b->err);
	atomic_store(&cut, false);
	for (; begun < WRITERS && !rc; begun++) {
		errno = pthread_create(&writers[begun].thread, NULL, run_writer, &writers[begun]);
		if (errno)
			return err_sys(&b->err, ERR_IO, errno, "cannot start a thread");
	}
	cli_sleep_ms(CALM_MS);
	if (!rc)
		rc = bench_drover_wait(b, now[0]);
	atomic_store(&cut, true);
	while (begun > 0)
		pthread_join(writers[--begun].thread, NULL);
	return rc ? rc : bench_drover_wait(b, now[1]);
}

struct verdict {
	unsigned false_not_done, lost, twice, unknown;
};

static void judge(unsigned id, unsigned times, struct verdict *v)
{
	v->unknown += told[id] == UNKNOWN;
	v->twice += times > 1;
	v->lost += told[id] == DONE && times == 0;
	if (told[id] != NOT_DONE || times == 0)
		return;
	if (v->false_not_done++ < 5)
		fprintf(stderr, "    %s: row %u was not done, and is there\n",
			way_names[told_to[id]], id);
}

/* Reads all rows, page by page, and compares them with the reported outcomes. */
static int compare(struct bench *b, struct verdict *v)
{
	unsigned n = atomic_load(&last_id);
	uint8_t *times = calloc(n + 1, 1);
	struct caller *k = NULL;
	struct buf body;
	int rc = times ? caller_new(&k, b->client, &b->err)
		       : err_set(&b->err, ERR_NOMEM, "no memory");

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	for (unsigned from = 0; from <= n && !rc; from += PAGE) {
		struct value range[] = {value_int(from), value_int(from + PAGE)};
		struct client_statement st = {
			slice_str("SELECT id FROM told WHERE id >= ?1 AND id < ?2"), range, 2};
		struct client_request r = {.mode = SQL_READ,
					   .level = SQL_LINEARIZABLE,
					   .timeout_ms = 60000,
					   .statements = &st,
					   .statements_n = 1};
		struct sql_result_cursor cursor;
		struct sql_result result = {0};
		struct sql_answer answer;
		buf_clear(&body);
		rc = client_wait(k, &r, &body, &answer, &b->err);
		if (rc)
			break;
		sql_result_cursor_init(&cursor, &answer);
		sql_result_next(&cursor, &result);
		for (uint64_t i = 0; i < result.rows_n; i++)
			times[value_get(&result.values).i]++;
	}
	for (unsigned id = 1; id <= n && !rc; id++)
		judge(id, times[id], v);
	buf_done(&body);
	caller_free(k);
	free(times);
	return rc;
}

static int run(struct bench *b)
{
	static struct writer writers[WRITERS];
	struct figure f = {
		.name = "outcomes",
		.what = "\"not done\" that was done, of 1,000 writes cut off",
		.unit = "writes",
		.goal = 0,
		.at_most = true,
		.method = "63 writers at three nodes, by RPC, HTTP and MySQL, each with a write "
			  "under "
			  "way when a leader or its followers are killed, paused or isolated, or "
			  "when "
			  "it hangs up itself; what was told is compared with what is there",
	};
	struct verdict v = {0};
	char settings[64];
	int rc = 0;

	if (!bench_wants(b, f.name))
		return 0;
	snprintf(settings, sizeof settings, "[limits]\nrequest_ms = %d\n", REQUEST_MS);
	rc = bench_open_with(b, 1, 0, settings);
	if (!rc)
		rc = testbed_sql(b->testbed, "CREATE TABLE told(id INTEGER)", 10000, &b->err);
	if (!rc)
		rc = make_writers(b, writers);
	for (unsigned i = 0; i < (CASES + WRITERS - 1) / WRITERS && !rc && !cli_interrupted(); i++)
		rc = one_cut(b, writers, i);
	if (!rc)
		rc = testbed_leader(b->testbed, 60000, NULL, &b->err);
	if (!rc)
		rc = compare(b, &v);
	free_writers(writers);
	if (rc)
		return rc;
	figure_add(&f, v.false_not_done);
	bench_tell(&f);
	fprintf(stderr, "    %u writes in all, %u with unknown outcome\n", atomic_load(&last_id),
		v.unknown);
	if (v.lost || v.twice)
		return err_set(&b->err, ERR_CORRUPT, "%u writes were lost, %u done twice", v.lost,
			       v.twice);
	return 0;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_outcomes"}, .runs = 1};

	return bench_main(&b, argc, argv, run);
}
