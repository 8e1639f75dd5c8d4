/* Creates the tables of a load, and compares them with the ledger at the end. */
#include "common/clock.h"
#include "console/testing/stress/load.h"
#include "console/testing/stress/worker.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define SCAN_BYTES (1u << 20) /* approximate size of one answer */
#define SETUP_MS 5000	      /* each request is also retried for its whole timeout */
#define PAUSE_MS 50

/* Repeats a request until it is acknowledged or has certainly failed, at most until deadline_ms.
 * The request must be safe to run twice. */
static int insist(struct stress_worker *w, const struct client_request *r, uint64_t deadline_ms,
		  struct buf *body, struct sql_answer *ret_answer, struct err *e)
{
	for (;;) {
		buf_clear(body);
		int rc = worker_wait(w, r, body, ret_answer, e);
		if (rc == 0 || rc == ERR_SQL || rc == ERR_AUTH || rc == ERR_INVALID ||
		    rc == ERR_UNSUPPORTED || rc == ERR_PROTOCOL)
			return rc;
		if (clock_mono_ms() >= deadline_ms)
			return rc;
		nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000}, NULL);
	}
}

static int insist_text(struct load *l, const char *namespace, const char *text, struct err *e)
{
	struct client_statement st = {.text = slice_str(text)};
	struct client_request r = {.namespace = namespace,
				   .timeout_ms = l->o.timeout_ms,
				   .statements = &st,
				   .statements_n = 1};
	struct sql_answer answer;
	struct buf body;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = insist(l->workers, &r, clock_mono_ms() + SETUP_MS, &body, &answer, e);
	buf_done(&body);
	return rc;
}

/* Connects every worker, so that no latency includes that, and checks that its node has the
 * tables. */
static int connect_workers(struct load *l, struct err *e)
{
	const struct value key = value_int(0);
	struct client_statement st = {
		.text = slice_str(l->sql_read_hot), .params = &key, .params_n = 1};
	struct client_request r = {.namespace = l->namespace,
				   .mode = SQL_READ,
				   .level = SQL_LINEARIZABLE,
				   .statements = &st,
				   .statements_n = 1};
	struct sql_answer answer;
	struct buf body;
	int rc = 0;

	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	for (uint32_t i = 0; !rc && i < l->o.workers; i++) {
		rc = insist(&l->workers[i], &r, clock_mono_ms() + SETUP_MS, &body, &answer, e);
		if (rc)
			err_wrap(e,
				 "worker %u of %u cannot read the new tables (check that all hosts "
				 "belong to one cluster and accept this many connections)",
				 i + 1, l->o.workers);
		l->workers[i].settled = true;
	}
	buf_done(&body);
	return rc;
}

static int create_tables(struct load *l, struct err *e)
{
	bool mysql = l->o.channels && l->o.channels->protocol == CHANNEL_MYSQL;
	const char *integer = mysql ? "BIGINT" : "INTEGER", *key = mysql ? "`key`" : "key";
	char text[400];

	snprintf(text, sizeof text,
		 "CREATE TABLE IF NOT EXISTS %s_keys(%s %s PRIMARY KEY, worker %s NOT NULL, "
		 "n %s NOT NULL, value %s NOT NULL)",
		 l->prefix, key, integer, integer, integer, mysql ? "MEDIUMTEXT" : "TEXT");
	int rc = insist_text(l, l->namespace, text, e);
	if (rc)
		return rc;
	snprintf(text, sizeof text,
		 "CREATE TABLE IF NOT EXISTS %s_hot(%s %s PRIMARY KEY, count %s NOT NULL)",
		 l->prefix, key, integer, integer);
	rc = insist_text(l, l->namespace, text, e);
	if (rc || l->o.hot_keys == 0)
		return rc;
	snprintf(text, sizeof text,
		 "INSERT %s INTO %s_hot WITH RECURSIVE k(i) AS (SELECT 0 UNION ALL SELECT i + 1 "
		 "FROM k WHERE i + 1 < %u) SELECT i, 0 FROM k",
		 mysql ? "IGNORE" : "OR IGNORE", l->prefix, l->o.hot_keys);
	return insist_text(l, l->namespace, text, e);
}

int load_setup(struct load *l, struct err *e)
{
	char text[200];
	int rc = 0;

	snprintf(text, sizeof text, "CREATE NAMESPACE IF NOT EXISTS `%s`", l->namespace);
	if (strcmp(l->namespace, "main") != 0)
		rc = insist_text(l, NULL, text, e);
	/* A user who may not create namespaces may still have a grant in this one. */
	if (rc == 0 || rc == ERR_AUTH)
		rc = create_tables(l, e);
	if (rc == 0 && l->o.channels && (rc = connect_workers(l, e)))
		load_drop_tables(l, &(struct err){0});
	return rc;
}

int load_drop_tables(struct load *l, struct err *e)
{
	char text[200];

	snprintf(text, sizeof text, "DROP TABLE IF EXISTS %s_keys", l->prefix);
	int rc = insist_text(l, l->namespace, text, e);
	if (rc)
		return rc;
	snprintf(text, sizeof text, "DROP TABLE IF EXISTS %s_hot", l->prefix);
	return insist_text(l, l->namespace, text, e);
}

/* A worker's write of unknown outcome might still take effect. After a later write of the same
 * worker has been done, this is impossible, because older sequence numbers of a client are no
 * longer executed. */
static int settle(struct stress_worker *w, uint64_t deadline_ms, struct err *e)
{
	int rc = 0;

	while (w->last_unknown) {
		struct client_request r;
		struct sql_answer answer;
		struct buf body;

		buf_init(&body, SQL_ANSWER_BYTES_MAX);
		w->reading = false;
		worker_request(w, worker_compose(w, 1, -1), SQL_WRITE, &r);
		rc = client_wait(w->caller, &r, &body, &answer, e);
		buf_done(&body);
		worker_settle_write(w, rc);
		if (w->last_unknown && clock_mono_ms() >= deadline_ms) {
			struct err why = *e;
			return err_set(
				e, rc ? rc : ERR_TIMEOUT,
				"worker %u cannot determine the outcome of its last write: %.300s",
				w->id, why.text);
		}
		if (w->last_unknown)
			nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000}, NULL);
	}
	return 0;
}

static int check_row(struct load *l, bool earlier, struct rd *values, int64_t *ret_key,
		     struct err *e)
{
	struct value key = value_get(values), worker = value_get(values), n = value_get(values),
		     value = value_get(values);

	if (!rd_ok(values) || key.type != VALUE_INT || key.i <= *ret_key)
		return err_set(e, ERR_PROTOCOL, "cannot decode the rows of %s_keys", l->prefix);
	*ret_key = key.i;
	if (earlier) {
		if (n.type == VALUE_INT)
			ledger_check_earlier_row(l->ledger, (uint64_t)key.i, (uint32_t)n.i);
		return 0;
	}
	if (n.type != VALUE_INT || n.i < 0 || n.i > UINT32_MAX) {
		violations_add(&l->violations, "key %" PRId64 " holds no write number", key.i);
		return 0;
	}
	ledger_check_row(l->ledger, (uint64_t)key.i, (uint32_t)n.i);
	if (worker.type != VALUE_INT || (uint64_t)worker.i != (uint64_t)key.i % l->o.workers)
		violations_add(&l->violations,
			       "key %" PRId64 " holds the name of a worker that "
			       "never writes it",
			       key.i);
	if (value.type != VALUE_TEXT ||
	    !load_value_holds((uint64_t)key.i, (uint32_t)n.i, value.s, l->o.value_bytes))
		violations_add(&l->violations,
			       "key %" PRId64
			       " holds a different value from the one in write %" PRId64,
			       key.i, n.i);
	return 0;
}

/* A linearizable read of all rows of a query. *ret_result points into *body. */
static int read_rows(struct load *l, const struct client_statement *query, uint32_t columns,
		     uint64_t deadline_ms, struct buf *body, struct sql_result *ret_result,
		     struct err *e)
{
	const struct client_request r = {.namespace = l->namespace,
					 .mode = SQL_READ,
					 .level = SQL_LINEARIZABLE,
					 .max_rows = SQL_ALL_ROWS,
					 .timeout_ms = l->o.timeout_ms,
					 .statements = query,
					 .statements_n = 1};
	struct sql_answer answer;
	int rc = insist(l->workers, &r, deadline_ms, body, &answer, e);

	if (!rc && (!sql_first_rows(&answer, ret_result) || ret_result->columns_n != columns))
		rc = err_set(e, ERR_PROTOCOL, "the result has unexpected columns");
	return rc;
}

static int scan_keys(struct load *l, bool earlier, uint64_t deadline_ms, struct buf *body,
		     struct err *e)
{
	int64_t limit = SCAN_BYTES / (l->o.value_bytes + 20) + 1, key = -1;
	struct value params[2];
	struct client_statement st = {
		.text = slice_str(l->sql_scan), .params = params, .params_n = 2};
	struct sql_result result;

	if (limit > 10000)
		limit = 10000;
	/* Keys below 0 were never written. The first page must find them if they exist. */
	key = INT64_MIN;
	do {
		params[0] = value_int(key);
		params[1] = value_int(limit);
		int rc = read_rows(l, &st, 4, deadline_ms, body, &result, e);
		for (uint64_t i = 0; !rc && i < result.rows_n; i++)
			rc = check_row(l, earlier, &result.values, &key, e);
		if (rc)
			return rc;
	} while (result.rows_n > 0);
	return 0;
}

static int scan_hot(struct load *l, uint64_t deadline_ms, struct buf *body, struct err *e)
{
	struct client_statement st = {.text = slice_str(l->sql_scan_hot)};
	struct sql_result result = {0};

	int rc = read_rows(l, &st, 2, deadline_ms, body, &result, e);
	if (!rc && result.truncated)
		rc = err_set(e, ERR_LIMIT, "--hot-keys is larger than the nodes' setting rows");
	for (uint64_t i = 0; !rc && i < result.rows_n; i++) {
		struct value key = value_get(&result.values), count = value_get(&result.values);
		if (key.type != VALUE_INT || count.type != VALUE_INT || key.i < 0 || count.i < 0)
			violations_add(&l->violations, "%s_hot holds something other than counters",
				       l->prefix);
		else
			ledger_check_hot(l->ledger, (uint64_t)key.i, (uint64_t)count.i);
	}
	return rc;
}

int load_verify(struct load *l, uint32_t timeout_ms, struct violations *ret_violations,
		struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	struct buf body;
	int rc = 0;

	assert(l->active == 0);
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	for (uint32_t i = 0; !rc && !l->o.channels && i < l->o.workers; i++)
		rc = settle(&l->workers[i], deadline_ms, e);
	if (!rc)
		rc = ledger_check_begin(l->ledger, &l->violations, e);
	/* Over MySQL and HTTP, nothing rules out that a late write arrives during the check. */
	if (!rc && l->o.channels && ledger_has_unknown_batch(l->ledger)) {
		rc = scan_keys(l, true, deadline_ms, &body, e);
		ledger_check_earlier_end(l->ledger);
	}
	if (!rc)
		rc = scan_keys(l, false, deadline_ms, &body, e);
	if (!rc)
		rc = scan_hot(l, deadline_ms, &body, e);
	if (!rc) {
		ledger_check_end(l->ledger);
		*ret_violations = l->violations;
	}
	buf_done(&body);
	return rc;
}
