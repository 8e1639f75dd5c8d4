/* MySQL connections, and a client that measures how long other work delays its small writes. */
#ifndef DROVER_TESTS_BENCH_MYSQL_CLIENT_H
#define DROVER_TESTS_BENCH_MYSQL_CLIENT_H

#include "tests/bench/bench.h"

#include <inttypes.h>
#include <mariadb/mysql.h>
#include <pthread.h>

#define WRITER_PAUSE_US 5000
#define ER_LOCK_DEADLOCK 1213

/* Close *ret_mysql also after a failure. */
static inline int connect_to(unsigned port, MYSQL **ret_mysql, struct err *e)
{
	*ret_mysql = mysql_init(NULL);
	if (*ret_mysql &&
	    mysql_real_connect(*ret_mysql, "127.0.0.1", "root", "", "main", port, NULL, 0) &&
	    !mysql_query(*ret_mysql,
			 "SET max_statement_time = 600, innodb_lock_wait_timeout = 600"))
		return 0;
	return err_set(e, ERR_IO, "cannot connect to port %u", port);
}

/* *ret_value, unless NULL, gets the first value of the result. */
static inline int ask(MYSQL *mysql, const char *sql, double *ret_value, struct err *e)
{
	if (cli_interrupted())
		return err_set(e, ERR_REFUSED, "interrupted");
	if (mysql_query(mysql, sql))
		return err_set(e, ERR_SQL, "%.60s: %s", sql, mysql_error(mysql));
	MYSQL_RES *result = mysql_store_result(mysql);
	MYSQL_ROW row = result ? mysql_fetch_row(result) : NULL;
	if (ret_value)
		*ret_value = row && row[0] ? atof(row[0]) : 0;
	mysql_free_result(result);
	return 0;
}

/* Increments the column n of random rows, whose ids are 1 to `rows`. */
struct writer {
	const char *table;
	uint64_t rows, longest_us;
	MYSQL *mysql;
	atomic_bool stop;
	pthread_t thread;
	int rc;
	struct err err;
};

static inline void *write_rows(void *writer)
{
	struct writer *w = writer;
	char sql[100];

	while (!w->rc && !atomic_load(&w->stop)) {
		snprintf(sql, sizeof sql, "UPDATE %s SET n = n + 1 WHERE id = %" PRIu64, w->table,
			 (uint64_t)random() % w->rows + 1);
		uint64_t began_us = clock_mono_us();
		do
			w->rc = ask(w->mysql, sql, NULL, &w->err);
		while (w->rc && mysql_errno(w->mysql) == ER_LOCK_DEADLOCK);
		uint64_t took_us = clock_mono_us() - began_us;
		w->longest_us = took_us > w->longest_us ? took_us : w->longest_us;
		usleep(WRITER_PAUSE_US);
	}
	return NULL;
}

static inline void writer_start(struct writer *w, unsigned port)
{
	w->rc = connect_to(port, &w->mysql, &w->err);
	if (pthread_create(&w->thread, NULL, write_rows, w))
		abort();
}

/* Returns `rc` if that is an error, and otherwise the writer's result. */
static inline int writer_stop(struct writer *w, int rc, struct err *e)
{
	atomic_store(&w->stop, true);
	pthread_join(w->thread, NULL);
	mysql_close(w->mysql);
	if (!rc && (rc = w->rc))
		*e = w->err;
	return rc;
}

#endif
