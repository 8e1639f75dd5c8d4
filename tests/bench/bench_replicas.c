/* Read replicas: their lag, how fast they catch up, the cost of ten of them, and the bytes per row
 * on the wire. */
#include "tests/bench/bench.h"
#include "console/testing/check/feeder.h"
#include "console/cli/cli.h"

#define CALLERS 256
#define CONNECTIONS 8
#define KEYS 1000000
#define VALUE_BYTES 100
#define REPLICA 4 /* the first replica's id */
#define PROBE_US 10000
#define PROBES_MAX 20000
#define TEN 10
#define CATCH_UP_ROWS 2000000
#define CATCH_UP_BATCH 8000
#define ORDERS 200000
#define ORDERS_BATCH 500

static int by_value(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static int rate_of(struct bench *b, struct load *l, unsigned seconds, double *ret_rate)
{
	struct load_mix mix = {.batch = 1, .duration_ms = seconds * 1000ull};
	struct load_counts c;
	int rc = bench_run_load(b, l, &mix, &c);

	*ret_rate = (double)c.ok * 1e6 / (double)c.elapsed_us;
	return rc;
}

/* Writes, then reads from the replica, which must return the new value. *ret_ms is the time between
 * the two answers. */
static int probe(struct bench *b, struct caller *k, uint32_t replica, uint64_t n, double *ret_ms)
{
	struct value param = value_int((int64_t)n);
	struct client_statement put = {
		.text = slice_str("UPDATE probe SET n = ?"), .params = &param, .params_n = 1};
	struct client_statement get = {.text = slice_str("SELECT n FROM probe")};
	struct client_request write = {
		.mode = SQL_WRITE, .statements = &put, .statements_n = 1, .timeout_ms = 10000};
	struct client_request read = {.mode = SQL_READ,
				      .level = SQL_SESSION,
				      .node = replica,
				      .statements = &get,
				      .statements_n = 1,
				      .timeout_ms = 10000};
	struct sql_answer answer;
	struct buf body;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = client_wait(k, &write, &body, &answer, &b->err);
	uint64_t acknowledged_us = clock_mono_us();
	buf_clear(&body);
	if (!rc)
		rc = client_wait(k, &read, &body, &answer, &b->err);
	*ret_ms = (double)(clock_mono_us() - acknowledged_us) / 1000;
	buf_done(&body);
	return rc;
}

static int lag_run(struct bench *b, struct load *l, struct caller *k, double rate, double *ret_p99)
{
	static double lags[PROBES_MAX];
	struct load_mix mix = {.batch = 1, .rate = rate / 2, .duration_ms = b->seconds * 1000ull};
	struct load_counts c;
	size_t n = 0;
	int rc = load_start(l, &mix, &b->err);

	while (!rc && !load_wait(l, 0) && n < PROBES_MAX) {
		uint64_t next_us = clock_mono_us() + PROBE_US;
		rc = probe(b, k, REPLICA, n, &lags[n]);
		n++;
		if (cli_interrupted())
			rc = err_set(&b->err, ERR_REFUSED, "interrupted");
		if (clock_mono_us() < next_us)
			usleep((unsigned)(next_us - clock_mono_us()));
	}
	bench_stop_load(l, &c);
	if (!rc && n == 0)
		rc = err_set(&b->err, ERR_IO, "nothing was measured");
	if (rc)
		return rc;
	qsort(lags, n, sizeof lags[0], by_value);
	*ret_p99 = lags[n * 99 / 100];
	fprintf(stderr, "    %zu probes at %.0f writes/s: p50 %.2f, p99 %.2f, worst %.2f ms\n", n,
		(double)c.ok * 1e6 / (double)c.elapsed_us, lags[n / 2], *ret_p99, lags[n - 1]);
	return 0;
}

static int lag(struct bench *b)
{
	struct figure f = {
		.name = "replica_lag",
		.what = "p99 lag of a replica at half of the maximal write load",
		.unit = "ms",
		.goal = 10,
		.at_most = true,
		.reference = "a stated target of the field, there never measured",
		.method =
			"one replica; the maximal rate of 256 callers is measured, then half of "
			"it; every 10 ms a row is written and read back from the replica (session "
			"read): the time from the write's answer to the read's",
	};
	struct load *l = NULL;
	struct caller *k = NULL;
	double rate, p99;
	int rc = bench_open_with(b, CONNECTIONS, 1, NULL);

	if (!rc)
		rc = bench_fill(b, CALLERS, KEYS, VALUE_BYTES, &l);
	if (!rc)
		rc = testbed_sql(b->testbed,
				 "CREATE TABLE probe(n INTEGER); INSERT INTO probe VALUES(0)",
				 10000, &b->err);
	if (!rc)
		rc = caller_new(&k, b->client, &b->err);
	if (!rc)
		rc = rate_of(b, l, b->seconds, &rate);
	for (unsigned i = 0; !rc && i <= b->runs; i++) {
		rc = lag_run(b, l, k, rate, &p99);
		if (!rc && i > 0)
			figure_add(&f, p99);
	}
	caller_free(k);
	load_free(l);
	bench_close(b);
	if (!rc)
		bench_tell(&f);
	return rc;
}

static int64_t replica_field(struct bench *b, uint32_t id, const char *key)
{
	struct cluster_view *view = malloc(sizeof *view);
	int64_t value = -1;

	if (view && cluster_ask(&b->testbed->cli, 2000, view, &b->err) == 0) {
		const json_t *r = json_object_get(view->nodes[id - 1].status, "replication");
		value = json_field_int(r, key);
		cluster_view_done(view);
	}
	free(view);
	return value;
}

static int catch_up(struct bench *b)
{
	struct figure f = {
		.name = "replica_catch_up",
		.what = "rows/s at which a replica catches up from the log",
		.unit = "rows/s",
		.goal = 100000,
		.reference = "the same source's target is 1,000 operations a second",
		.method = "the replica is stopped, 2 M rows are written in batches of 8,000; from "
			  "its start until it has applied them all",
	};
	struct feeder *feeder = NULL;
	uint32_t replica = 1u << REPLICA;
	int rc = bench_open_with(b, 1, 1, "[wal]\nkeep_mb = 4096\nkeep_entries = 1000000\n");

	if (!rc)
		rc = testbed_sql(b->testbed, FEEDER_SCHEMA, 10000, &b->err);
	if (!rc)
		rc = feeder_new(&feeder, b->client, 1, CATCH_UP_BATCH, 30000, &b->err);
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		rc = testbed_settle(b->testbed, testbed_all(b->testbed), 60000, NULL, &b->err);
		if (!rc)
			rc = testbed_stop(b->testbed, replica, &b->err);
		if (!rc)
			rc = feeder_start(feeder, CATCH_UP_ROWS, &b->err);
		if (!rc)
			rc = feeder_join(feeder, &b->err);
		if (!rc)
			rc = testbed_settle(b->testbed, testbed_all(b->testbed) & ~replica, 60000,
					    NULL, &b->err);
		uint64_t begun_us = clock_mono_us();
		if (!rc)
			rc = testbed_start(b->testbed, replica, &b->err);
		if (!rc)
			rc = testbed_settle(b->testbed, testbed_all(b->testbed), 120000, NULL,
					    &b->err);
		figure_add(&f, CATCH_UP_ROWS * 1e6 / (double)(clock_mono_us() - begun_us));
	}
	feeder_free(feeder);
	bench_close(b);
	if (!rc)
		bench_tell(&f);
	return rc;
}

/* Returns the greatest current lag of all replicas; -1 if one is not in sync with its source. */
static double worst_lag_ms(struct bench *b)
{
	struct cluster_view *view = malloc(sizeof *view);
	double worst = 0;

	if (!view || cluster_ask(&b->testbed->cli, 2000, view, &b->err)) {
		free(view);
		return -1;
	}
	for (uint32_t i = BENCH_NODES; i < view->n; i++) {
		const json_t *group = cluster_group(&view->nodes[i], 1);
		double ms = group ? json_field_real(group, "lag_ms") : -1;
		if (!group ||
		    strcmp(json_field_text(view->nodes[i].status, "sync_state"), "synced") != 0)
			fprintf(stderr, "    %s is %s\n", view->nodes[i].conf->name,
				json_field_text(view->nodes[i].status, "sync_state"));
		if (ms < 0)
			worst = -1;
		else if (worst >= 0 && ms > worst)
			worst = ms;
	}
	cluster_view_done(view);
	free(view);
	return worst;
}

static int ten_run(struct bench *b, struct load *l, double *ret_rate, double *ret_lag_ms)
{
	struct load_mix mix = {.batch = 1, .duration_ms = b->seconds * 1000ull};
	struct load_counts c;
	int rc = load_start(l, &mix, &b->err);

	*ret_lag_ms = 0;
	while (!rc && !load_wait(l, 1000)) {
		double ms = worst_lag_ms(b);
		if (ms < 0)
			rc = err_set(&b->err, ERR_UNREACHABLE, "a replica does not follow");
		else if (ms > *ret_lag_ms)
			*ret_lag_ms = ms;
	}
	bench_stop_load(l, &c);
	*ret_rate = (double)c.ok * 1e6 / (double)c.elapsed_us;
	return rc;
}

static int ten(struct bench *b)
{
	struct figure f = {
		.name = "replicas_ten",
		.what = "share of the write rate lost by streaming to ten replicas",
		.unit = "%",
		.goal = 25,
		.at_most = true,
		.reference = "the field's target: 10 replicas and more",
		.method = "256 callers, single rows; ten replicas that only acknowledge, since ten "
			  "that apply would share these cores; runs without and with them in turns",
	};
	struct figure behind = {
		.name = "replicas_ten_lag",
		.what = "greatest lag of any of the ten meanwhile",
		.unit = "ms",
		.goal = 1000,
		.at_most = true,
		.method = "as above; asked once a second",
	};
	struct load *l = NULL;
	uint32_t replicas = ((1u << TEN) - 1) << REPLICA;
	double with, without, lag_ms;
	int rc = bench_open_with(b, CONNECTIONS, TEN, "[replica]\nack_only = yes\n");

	if (!rc)
		rc = bench_fill(b, CALLERS, KEYS, VALUE_BYTES, &l);
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		rc = testbed_stop(b->testbed, replicas, &b->err);
		if (!rc)
			rc = rate_of(b, l, b->seconds, &without);
		if (!rc)
			rc = testbed_start(b->testbed, replicas, &b->err);
		cli_sleep_ms(5000);
		if (!rc)
			rc = ten_run(b, l, &with, &lag_ms);
		if (rc)
			break;
		fprintf(stderr, "    %.0f writes/s without, %.0f with ten, lag at most %.0f ms\n",
			without, with, lag_ms);
		figure_add(&f, 100 * (1 - with / without));
		figure_add(&behind, lag_ms);
	}
	load_free(l);
	bench_close(b);
	if (!rc) {
		bench_tell(&f);
		bench_tell(&behind);
	}
	return rc;
}

/* Typical rows of a shop: names, addresses, a state, an amount, a note. */
static const char orders_schema[] =
	"CREATE TABLE orders(id INTEGER PRIMARY KEY, customer TEXT, email TEXT, street TEXT, city "
	"TEXT, state TEXT, amount REAL, placed TEXT, note TEXT)";
static const char orders_insert[] =
	"WITH RECURSIVE c(i) AS (SELECT ?1 UNION ALL SELECT i + 1 FROM c WHERE i + 1 < ?1 + ?2), "
	"r(i, a, b) AS (SELECT i, abs(random()), abs(random()) FROM c) "
	"INSERT INTO orders SELECT i, "
	"substr('Anna Boris Clara David Elena Felix Greta Henri Irina Jonas ', 6 * (a % 10) + 1, "
	"5) "
	"|| ' ' || substr('Schmidt Svenson Kowalsk Tanaka  Okafor  Moreau  Rossi   Nguyen  ', "
	"8 * (a / 10 % 8) + 1, 7), "
	"'user' || (a % 100000) || '@example.org', (b % 900 + 1) || ' Harbour Road', "
	"substr('Hamburg Lisbon  Krakow  Bergen  Trieste Odessa  Bilbao  Galway  ', "
	"8 * (b / 900 % 8) + 1, 7), "
	"substr('open   paid   shipped', 7 * (b / 7 % 3) + 1, 7), (a % 1000000) / 100.0, "
	"datetime(1760000000 + i * 7, 'unixepoch'), "
	"'please deliver to the back door, reference ' || hex(randomblob(6)) FROM r";

static int write_orders(struct bench *b, uint64_t from)
{
	struct caller *k = NULL;
	struct sql_answer answer;
	struct buf body;
	int rc = caller_new(&k, b->client, &b->err);

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	for (uint64_t i = 0; !rc && i < ORDERS; i += ORDERS_BATCH) {
		struct value params[] = {value_int((int64_t)(from + i)), value_int(ORDERS_BATCH)};
		struct client_statement st = {
			.text = slice_str(orders_insert), .params = params, .params_n = 2};
		struct client_request r = {.mode = SQL_WRITE,
					   .statements = &st,
					   .statements_n = 1,
					   .timeout_ms = 30000};
		buf_clear(&body);
		rc = client_wait(k, &r, &body, &answer, &b->err);
	}
	buf_done(&body);
	caller_free(k);
	return rc;
}

/* Size of the rows' content: the length of each text, and 8 bytes per number. */
static int orders_bytes(struct bench *b, double *ret_bytes)
{
	struct client_statement st = {
		.text = slice_str(
			"SELECT sum(16 + length(customer) + length(email) + "
			"length(street) + length(city) + length(state) + length(placed) + "
			"length(note)) FROM orders")};
	struct client_request r = {.mode = SQL_READ,
				   .level = SQL_LINEARIZABLE,
				   .statements = &st,
				   .statements_n = 1,
				   .timeout_ms = 60000};
	struct sql_result_cursor cursor;
	struct sql_result result;
	struct sql_answer answer;
	struct caller *k = NULL;
	struct value v = {0};
	struct buf body;
	int rc = caller_new(&k, b->client, &b->err);

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	if (!rc)
		rc = client_wait(k, &r, &body, &answer, &b->err);
	if (!rc) {
		sql_result_cursor_init(&cursor, &answer);
		if (sql_result_next(&cursor, &result) == 1)
			v = value_get(&result.values);
		if (v.type != VALUE_INT)
			rc = err_set(&b->err, ERR_PROTOCOL, "no sum in the answer");
	}
	*ret_bytes = (double)v.i;
	buf_done(&body);
	caller_free(k);
	return rc;
}

static int wire(struct bench *b, struct figure *f, const char *settings)
{
	double rows_bytes = 0, before;
	int rc = bench_open_with(b, 1, 1, settings);

	if (!rc)
		rc = testbed_sql(b->testbed, orders_schema, 10000, &b->err);
	for (unsigned i = 0; !rc && i < b->runs; i++) {
		before = rows_bytes;
		rc = testbed_settle(b->testbed, testbed_all(b->testbed), 60000, NULL, &b->err);
		int64_t received = replica_field(b, REPLICA, "bytes_received");
		if (!rc)
			rc = write_orders(b, (uint64_t)i * ORDERS);
		if (!rc)
			rc = testbed_settle(b->testbed, testbed_all(b->testbed), 60000, NULL,
					    &b->err);
		if (!rc)
			rc = orders_bytes(b, &rows_bytes);
		received = replica_field(b, REPLICA, "bytes_received") - received;
		figure_add(f, (double)received / (rows_bytes - before));
	}
	bench_close(b);
	if (!rc)
		bench_tell(f);
	return rc;
}

#define WIRE_METHOD                                                                            \
	"200,000 orders (names, addresses, an amount, a note with a random reference) in "     \
	"transactions of 500 rows; all bytes that the replica received, heartbeats included, " \
	"to the bytes of the rows' columns"

static int run(struct bench *b)
{
	struct figure with = {
		.name = "wire_zstd",
		.what = "bytes on the wire for a byte of row data, zstd",
		.unit = "",
		.goal = 0.6,
		.at_most = true,
		.reference = "the field's target: less than 2",
		.method = WIRE_METHOD,
	};
	struct figure without = {
		.name = "wire_plain",
		.what = "bytes on the wire for a byte of row data, not compressed",
		.unit = "",
		.goal = 1.2,
		.at_most = true,
		.reference = "the field's target: less than 2",
		.method = WIRE_METHOD,
	};
	int rc = 0;

	if (bench_wants(b, "replica_lag"))
		rc = lag(b);
	if (!rc && bench_wants(b, "replica_catch_up"))
		rc = catch_up(b);
	if (!rc && bench_wants(b, "replicas_ten"))
		rc = ten(b);
	if (!rc && bench_wants(b, "wire_zstd"))
		rc = wire(b, &with, NULL);
	if (!rc && bench_wants(b, "wire_plain"))
		rc = wire(b, &without, "[replica]\ncompress = no\n");
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_replicas"}, .runs = 5, .seconds = 5};

	return bench_main(&b, argc, argv, run);
}
