/* A large table `big`, and two callers that write single rows: one to it, one to a small table. */
#ifndef DROVER_TESTS_BENCH_TABLE_H
#define DROVER_TESTS_BENCH_TABLE_H

#include "tests/bench/sysbench.h"

#include <inttypes.h>
#include <pthread.h>

#define TABLE_BATCH 50000
#define TABLE_PAUSE_US 5000
#define TABLE_METHOD                                                                    \
	"three nodes; rows of an integer key, an indexed random integer and 40 random " \
	"characters; "                                                                  \
	"two callers update one row every 5 ms, one in that table and one in another"

/* `sql` has no double quotes. */
static inline int table_mysql(unsigned port, const char *sql, char *ret_text, size_t size,
			      struct err *e)
{
	char line[1024];

	snprintf(line, sizeof line,
		 "mariadb --no-defaults -h 127.0.0.1 -P %u -u root -N main -e \"%s\" 2>&1", port,
		 sql);
	return galera_shell(line, ret_text, size, e);
}

/* The time is taken by the server's clock, so it does not include starting the client. */
static inline int table_timed(unsigned port, const char *sql, double *ret_ms, struct err *e)
{
	char timed[512], text[512];

	snprintf(timed, sizeof timed,
		 "SET @t = NOW(6); %s; SELECT '=', TIMESTAMPDIFF(MICROSECOND, @t, NOW(6))", sql);
	int rc = table_mysql(port, timed, text, sizeof text, e);
	const char *us = strrchr(text, '=');
	*ret_ms = us ? atof(us + 1) / 1000 : 0;
	return rc;
}

/* The index comes last, which is quicker. */
static inline int table_fill(struct bench *b, uint64_t rows)
{
	char sql[400];
	unsigned port = 0;
	double ms;
	int rc = sysbench_leader(b, &port);

	if (!rc)
		rc = table_timed(
			port,
			"CREATE TABLE big(id INT PRIMARY KEY, k INT, s VARCHAR(60), n INT); "
			"CREATE TABLE small(id INT PRIMARY KEY, n INT); INSERT INTO small "
			"VALUES (1, 0)",
			&ms, &b->err);
	for (uint64_t done = 0; done < rows && !rc; done += TABLE_BATCH) {
		snprintf(sql, sizeof sql,
			 "WITH RECURSIVE n(i) AS (SELECT %" PRIu64 " UNION ALL SELECT i + 1 FROM n "
			 "WHERE i < %" PRIu64 ") INSERT INTO big SELECT i, random() %% 1000000000, "
			 "hex(randomblob(20)), 0 FROM n",
			 done + 1, done + TABLE_BATCH < rows ? done + TABLE_BATCH : rows);
		rc = testbed_sql(b->testbed, sql, 60000, &b->err);
	}
	if (!rc)
		rc = sysbench_leader(b, &port);
	return rc ? rc : table_timed(port, "CREATE INDEX by_number ON big(k)", &ms, &b->err);
}

struct table_writer {
	struct caller *caller;
	const char *table;
	uint64_t rows, longest_us;
	atomic_bool stop;
	pthread_t thread;
	int rc;
	struct err err;
};

struct table_writers {
	struct bench *b;
	struct table_writer of[2];
};

static inline void *table_write(void *writer)
{
	struct table_writer *w = writer;
	struct sql_answer answer;
	struct buf body;
	char sql[100];

	buf_init(&body, 65536);
	while (!w->rc && !atomic_load(&w->stop)) {
		snprintf(sql, sizeof sql, "UPDATE %s SET n = n + 1 WHERE id = %" PRIu64, w->table,
			 (uint64_t)random() % w->rows + 1);
		struct client_statement s = {.text = slice_str(sql)};
		struct client_request r = {.mode = SQL_WRITE,
					   .timeout_ms = 600000,
					   .statements = &s,
					   .statements_n = 1};
		uint64_t began_us = clock_mono_us();
		w->rc = client_wait(w->caller, &r, &body, &answer, &w->err);
		uint64_t took_us = clock_mono_us() - began_us;
		w->longest_us = took_us > w->longest_us ? took_us : w->longest_us;
		usleep(TABLE_PAUSE_US);
	}
	buf_done(&body);
	return NULL;
}

static inline int table_writers_start(struct table_writers *w, struct bench *b, uint64_t rows)
{
	*w = (struct table_writers){
		b, {{.table = "big", .rows = rows}, {.table = "small", .rows = 1}}};
	for (int i = 0; i < 2; i++) {
		if (caller_new(&w->of[i].caller, b->client, &b->err) ||
		    pthread_create(&w->of[i].thread, NULL, table_write, &w->of[i]))
			abort();
	}
	return 0;
}

/* Unless `rc` is an error, adds the longest wait to the figure. */
static inline int table_writers_stop(struct table_writers *w, int rc, struct figure *wait)
{
	uint64_t longest_us = 0;

	for (struct table_writer *one = w->of; one < w->of + 2; one++) {
		atomic_store(&one->stop, true);
		pthread_join(one->thread, NULL);
		caller_free(one->caller);
		longest_us = one->longest_us > longest_us ? one->longest_us : longest_us;
		if (!rc && (rc = one->rc))
			w->b->err = one->err;
	}
	if (!rc)
		figure_add(wait, (double)longest_us / 1000);
	return rc;
}

#endif
