/* Kafka as a source, against the cluster that librdkafka has for tests. That one does not notice
 * when a message is sent twice, as real ones do: here the client must not do it.
 * Needs: librdkafka */
#include "console/testing/load/drivers/kafka.h"
#include "common/library.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#define ROWS 20000
#define BATCH 100
#define PATIENCE_MS 30000 /* more than a busy machine keeps anyone waiting */
#define OUTAGE_MS 600	  /* what is longer is an outage, in the test of one */

static struct {
	void *(*conf_new)(void);
	int (*conf_set)(void *conf, const char *name, const char *value, char *ret_text,
			size_t size);
	void *(*create)(int type, void *conf, char *ret_text, size_t size);
	void *(*cluster_new)(void *rk, int brokers);
	const char *(*bootstraps)(void *cluster);
	int (*set_down)(void *cluster, int32_t broker);
	int (*set_up)(void *cluster, int32_t broker);
	void (*push_errors)(void *cluster, int16_t request, size_t n, const int *errors);
} rd;

static const struct library_symbol symbols[] = {
	{"rd_kafka_conf_new", &rd.conf_new},
	{"rd_kafka_conf_set", &rd.conf_set},
	{"rd_kafka_new", &rd.create},
	{"rd_kafka_mock_cluster_new", &rd.cluster_new},
	{"rd_kafka_mock_cluster_bootstraps", &rd.bootstraps},
	{"rd_kafka_mock_broker_set_down", &rd.set_down},
	{"rd_kafka_mock_broker_set_up", &rd.set_up},
	{"rd_kafka_mock_push_request_errors_array", &rd.push_errors},
	{0},
};

static struct library library = {
	.text = "Kafka's client library",
	.file = "librdkafka.so.1",
	.package = "librdkafka1",
	.symbols = symbols,
};

static void *cluster;
static char address[100];
static struct data_schema *schema;
static struct rows *rows;

static const char schema_text[] = "tables:\n"
				  "  - name: users\n"
				  "    columns:\n"
				  "      - {name: id, data_type: integer, primary_key: true}\n"
				  "      - {name: name, data_type: name}\n";

static int set_up(void **state)
{
	struct err e = {0};
	char text[256];

	(void)state;
	if (library_load(&library, &e) < 0 ||
	    schema_parse(&schema, slice_str(schema_text), "test", &e) < 0 ||
	    rows_new(&rows, &(struct rows_options){schema, 42, ROWS}, 0, &e) < 0) {
		fprintf(stderr, "%s\n", e.text);
		return -1;
	}
	void *conf = rd.conf_new();
	rd.conf_set(conf, "socket.nagle.disable", "true", text, sizeof(text));
	rd.conf_set(conf, "log_level", "2", text, sizeof(text));
	cluster = rd.cluster_new(rd.create(0, conf, text, sizeof(text)), 1);
	snprintf(address, sizeof(address), "kafka://%s", rd.bootstraps(cluster));
	return cluster ? 0 : -1;
}

static int tear_down(void **state)
{
	(void)state;
	rows_free(rows);
	schema_free(schema);
	return 0;
}

static struct source *open_source(uint32_t timeout_ms)
{
	struct connect_options o = {.address = address, .timeout_ms = timeout_ms, .worker = 1};
	struct source *s = NULL;
	struct err e = {0};

	for (int tries = 0; source_kafka.open(&s, &o, &e) < 0; tries++) {
		if (tries == 100)
			fail_msg("%s", e.text);
		usleep(50000);
	}
	return s;
}

static int count(void *ctx, const struct cell *cells)
{
	uint8_t *seen = ctx;
	uint64_t row;

	assert_true(rows_find(rows, &cells[0], &row));
	seen[row]++;
	return 0;
}

static void assert_each_once(struct source *s, const struct data_table *t, uint64_t n)
{
	uint8_t *seen = calloc(1, ROWS);
	struct err e = {0};

	assert_non_null(seen);
	if (source_kafka.scan(s, t, count, seen, &e) < 0)
		fail_msg("%s", e.text);
	for (uint64_t i = 0; i < n; i++) {
		if (seen[i] != 1)
			fail_msg("row %llu is there %u times", (unsigned long long)i, seen[i]);
	}
	free(seen);
}

/* --- tests --- */

static void *take_down(void *arg)
{
	(void)arg;
	usleep(20000);
	rd.set_down(cluster, 1);
	return NULL;
}

static void long_outage_costs_no_row(void **state)
{
	const struct data_table *t = rows_table(rows);
	struct source *s = open_source(OUTAGE_MS);
	struct err e = {0};
	uint64_t bytes = 0;
	unsigned lost = 0;
	pthread_t thread;

	(void)state;
	assert_int_equal(source_kafka.create(s, t, &e), 0);
	assert_int_equal(pthread_create(&thread, NULL, take_down, NULL), 0);
	for (uint64_t first = 0; first < ROWS; first += BATCH) {
		struct source_batch b = {rows, first, BATCH, false};
		int rc;
		while ((rc = source_kafka.write(s, &b, &bytes, &e)) < 0) {
			if (rc != ERR_UNKNOWN_OUTCOME && rc != ERR_UNREACHABLE && rc != ERR_TIMEOUT)
				fail_msg("%s: %s", err_name(rc), e.text);
			b.again |= rc == ERR_UNKNOWN_OUTCOME;
			source_kafka.close(s);
			rd.set_up(cluster, 1);
			/* A busy machine can make a pause that looks like an outage. */
			assert_true(++lost < 10);
			s = open_source(OUTAGE_MS << lost);
		}
	}
	pthread_join(thread, NULL);
	assert_true(lost > 0);
	source_kafka.close(s);
	rd.set_up(cluster, 1);
	s = open_source(PATIENCE_MS);
	assert_each_once(s, t, ROWS);
	source_kafka.close(s);
}

/* Errors after which the library sends a batch again by itself. */
static void passing_errors_are_not_seen(void **state)
{
	static const int errors[] = {19, 7, 6}; /* not enough replicas, timed out, not the leader */
	struct data_table other = *rows_table(rows);
	struct source *s = open_source(PATIENCE_MS);
	struct source_batch b = {rows, 0, BATCH, true};
	struct err e = {0};
	uint64_t bytes = 0;

	(void)state;
	rd.push_errors(cluster, 0, 3, errors);
	/* All are there: nothing is sent, so no error is met. */
	assert_int_equal(source_kafka.write(s, &b, &bytes, &e), 0);
	assert_int_equal(bytes, 0);
	strcpy(other.name, "nothing");
	assert_int_equal(source_kafka.scan(s, &other, count, NULL, &e), ERR_NOT_FOUND);
	b.again = false;
	if (source_kafka.write(s, &b, &bytes, &e) < 0)
		fail_msg("%s", e.text);
	struct source_found found;
	assert_int_equal(source_kafka.look(s, rows_table(rows), &found, &e), 0);
	assert_int_equal(found.rows, ROWS + BATCH);
	source_kafka.close(s);
}

static void refused_messages_are_told_with_their_row(void **state)
{
	static const int errors[] = {29, 29, 29, 29}; /* not authorised for the topic */
	struct source *s = open_source(PATIENCE_MS);
	struct source_batch b = {rows, 300, BATCH, false};
	struct err e = {0};
	uint64_t bytes = 0;

	(void)state;
	rd.push_errors(cluster, 0, 4, errors);
	assert_int_equal(source_kafka.write(s, &b, &bytes, &e), ERR_REFUSED);
	assert_non_null(strstr(e.text, "table users, row 3"));
	assert_non_null(strstr(e.text, "Topic authorization failed"));
	source_kafka.close(s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(long_outage_costs_no_row),
		cmocka_unit_test(passing_errors_are_not_seen),
		cmocka_unit_test(refused_messages_are_told_with_their_row),
	};

#ifdef __SANITIZE_THREAD__
	/* librdkafka starts its threads with C11's thrd_create, which the sanitizer does not know.
	 */
	printf("1..0 # SKIP the thread sanitizer crashes in librdkafka's threads\n");
	(void)tests;
	return 0;
#endif
	return cmocka_run_group_tests(tests, set_up, tear_down);
}
