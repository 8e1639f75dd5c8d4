#include "console/testing/check/txn_client.h"

#include "console/client/libmariadb.h"
#include "console/client/sql_connection.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>

#define GROUP_ROWS 3
#define WINDOW_GROUPS 3
#define APPENDS_PER_MOVE 60
#define PREDICATE_APPENDS_PER_MOVE 4
#define LIST_MAX (WINDOW_GROUPS * APPENDS_PER_MOVE)
#define STATEMENTS_MAX 4
#define STEPS_MAX (STATEMENTS_MAX * (GROUP_ROWS + 1))
#define RECONNECT_PERCENT 2
#define ER_PARSE_ERROR 1064
#define ER_UNKNOWN_OUTCOME 1105
#define ER_LOCK_WAIT 1205
#define ER_NO_QUORUM 1290
#define ER_TIMEOUT 3024

enum statement_kind { SELECT, UPSERT, INSERT_IF_EMPTY };

struct txn_statement {
	enum statement_kind kind;
	uint32_t first, end; /* its steps; those of a SELECT have consecutive keys */
	char sql[200];
};

struct txn_client {
	struct txn_workload *workload;
	struct prng *random;
	struct sql_connection connection;
	uint32_t number, next_node;
	bool autocommit;     /* the generated transaction is one statement, without BEGIN */
	uint32_t must_see;   /* if that is a read: an acknowledged value of its list, or 0 */
	bool must_roll_back; /* through a proxy: the last transaction may still be open */
	struct txn_statement statements[STATEMENTS_MAX];
	uint32_t statements_n;
	struct history_micro steps[STEPS_MAX];
	uint32_t steps_n;
	struct history_value lists[STEPS_MAX][LIST_MAX];
};

const char *txn_client_kind_name(enum txn_kind kind)
{
	static const char *const names[] = {"append", "predicate", "autocommit"};

	return names[kind];
}

static bool is_session_reader(const struct txn_client *c)
{
	return c->workload->kind == TXN_AUTOCOMMIT && c->number >= TXN_WRITERS && c->number % 2;
}

/* `main` is in group 1. A session reader selects another database than the one that it reads, so
 * that the proxy may serve it from another node than the writers. */
static const char *database(const struct txn_client *c)
{
	if (c->workload->kind == TXN_AUTOCOMMIT && !is_session_reader(c))
		return "main";
	return c->workload->kind == TXN_PREDICATE ? "check_predicate" : "check_append";
}

int txn_client_new(struct txn_client **ret_client, struct txn_workload *w, uint32_t number,
		   struct prng *random, struct err *e)
{
	int rc = maria_load(e);

	if (rc)
		return rc;
	struct txn_client *c = calloc(1, sizeof *c);
	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a MySQL client");
	c->workload = w;
	c->random = random;
	c->number = c->next_node = number;
	sql_connection_init(&c->connection,
			    &(struct sql_connection_options){.timeout_ms = w->options->timeout_ms,
							     .database = database(c)});
	*ret_client = c;
	return 0;
}

void txn_client_free(struct txn_client *c)
{
	if (c)
		sql_connection_done(&c->connection);
	free(c);
}

/* --- generating transactions --- */

/* Adds the statement for the steps that were added since the previous one. */
__attribute__((format(printf, 3, 4))) static void
add_statement(struct txn_client *c, enum statement_kind kind, const char *fmt, ...)
{
	uint32_t first = c->statements_n ? c->statements[c->statements_n - 1].end : 0;
	struct txn_statement *s = &c->statements[c->statements_n++];
	va_list ap;

	*s = (struct txn_statement){.kind = kind, .first = first, .end = c->steps_n};
	va_start(ap, fmt);
	vsnprintf(s->sql, sizeof s->sql, fmt, ap);
	va_end(ap);
}

static void add_reads(struct txn_client *c, uint32_t key, uint32_t n, bool locking)
{
	for (uint32_t i = 0; i < n; i++) {
		enum history_read_mode plain = i ? HISTORY_CONTINUED : HISTORY_NONLOCKING;
		c->steps[c->steps_n++] = (struct history_micro){
			.key = history_int(key + i), .mode = locking ? HISTORY_LOCKING : plain};
	}
}

/* Finds the rows through the secondary index or through the primary key. */
static void select_group(struct txn_client *c, uint32_t group, const char *lock)
{
	uint32_t key = group * GROUP_ROWS;

	add_reads(c, key, GROUP_ROWS, lock[0]);
	if (prng_chance(c->random, 50))
		add_statement(c, SELECT, "SELECT k, v FROM lists WHERE g = %u%s", group, lock);
	else
		add_statement(c, SELECT, "SELECT k, v FROM lists WHERE k BETWEEN %u AND %u%s", key,
			      key + GROUP_ROWS - 1, lock);
}

static uint32_t window_start(const struct txn_workload *w, uint32_t appends)
{
	return appends / (w->kind == TXN_PREDICATE ? PREDICATE_APPENDS_PER_MOVE : APPENDS_PER_MOVE);
}

static uint32_t draw_key(struct txn_client *c, uint32_t appends)
{
	return window_start(c->workload, appends) * GROUP_ROWS +
	       prng_below(c->random, WINDOW_GROUPS * GROUP_ROWS);
}

static void draw_read(struct txn_client *c)
{
	static const char *const locks[] = {" FOR UPDATE", " LOCK IN SHARE MODE"};
	const char *lock = prng_chance(c->random, 20) ? locks[prng_below(c->random, 2)] : "";
	uint32_t key = draw_key(c, atomic_load(&c->workload->appends));

	if (c->workload->kind == TXN_PREDICATE) {
		select_group(c, key / GROUP_ROWS, lock);
		return;
	}
	add_reads(c, key, 1, lock[0]);
	add_statement(c, SELECT, "SELECT k, v FROM lists WHERE k = %u%s", key, lock);
}

static void draw_append(struct txn_client *c)
{
	uint32_t value = atomic_fetch_add(&c->workload->appends, 1) + 1;
	uint32_t key = draw_key(c, value), group = key / GROUP_ROWS;
	bool if_empty = c->workload->kind == TXN_PREDICATE && prng_chance(c->random, 25);

	/* A successful conditional insert implies a locking read that found the group empty. */
	if (if_empty)
		add_reads(c, group * GROUP_ROWS, GROUP_ROWS, true);
	c->steps[c->steps_n++] = (struct history_micro){
		.append = true, .key = history_int(key), .value = history_int(value)};
	if (if_empty)
		add_statement(c, INSERT_IF_EMPTY,
			      "INSERT INTO lists SELECT %u, %u, '%u' FROM DUAL "
			      "WHERE NOT EXISTS (SELECT 1 FROM lists WHERE g = %u)",
			      key, group, value, group);
	else
		add_statement(c, UPSERT,
			      "INSERT INTO lists VALUES (%u, %u, '%u') "
			      "ON DUPLICATE KEY UPDATE v = CONCAT(v, ' %u')",
			      key, group, value, value);
}

static struct history_call call_of(const struct txn_client *c)
{
	return (struct history_call){.op = HISTORY_TXN, .micros = c->steps, .micros_n = c->steps_n};
}

static void draw_autocommit(struct txn_client *c, struct history_call *ret_call)
{
	uint64_t latest = atomic_load(&c->workload->acknowledged);
	uint32_t key = (uint32_t)(latest >> 32);

	if (c->number < TXN_WRITERS) {
		draw_append(c);
	} else {
		c->must_see = (uint32_t)latest;
		add_reads(c, key, 1, false);
		add_statement(c, SELECT, "SELECT k, v FROM main.lists WHERE k = %u", key);
	}
	*ret_call = call_of(c);
	ret_call->level = is_session_reader(c) ? HISTORY_SESSION : HISTORY_LINEARIZABLE;
}

void txn_client_draw(struct txn_client *c, struct history_call *ret_call)
{
	c->statements_n = c->steps_n = 0;
	c->autocommit = c->workload->kind == TXN_AUTOCOMMIT;
	if (c->autocommit) {
		draw_autocommit(c, ret_call);
		return;
	}
	for (uint32_t n = prng_between(c->random, 2, STATEMENTS_MAX); n > 0; n--) {
		if (prng_chance(c->random, 35))
			draw_append(c);
		else
			draw_read(c);
	}
	*ret_call = call_of(c);
}

bool txn_client_last(struct txn_client *c, uint32_t n, struct history_call *ret_call)
{
	uint32_t appends = atomic_load(&c->workload->appends);

	if (n * STATEMENTS_MAX >= window_start(c->workload, appends) + WINDOW_GROUPS)
		return false;
	c->statements_n = c->steps_n = 0;
	for (uint32_t i = 0; i < STATEMENTS_MAX; i++)
		select_group(c, n * STATEMENTS_MAX + i, "");
	*ret_call = call_of(c);
	return true;
}

/* --- running them --- */

/* Sends BEGIN, COMMIT or ROLLBACK. */
static int run_step(struct txn_client *c, enum sql_step step, struct err *e)
{
	const struct client_request r = {.step = step, .timeout_ms = UINT32_MAX};

	return sql_connection_run(&c->connection, &r, &(struct sql_answer){0}, e);
}

/* Runs a query, or without ret_rows a write. `namespace` is selected first, unless it is NULL. */
static int run(struct txn_client *c, const char *namespace, const char *sql,
	       struct sql_result *ret_rows, struct err *e)
{
	const struct client_statement statement = {.text = slice_str(sql)};
	const struct client_request r = {.namespace = namespace,
					 .mode = ret_rows ? SQL_READ : SQL_WRITE,
					 .step = c->autocommit ? SQL_STEP_NONE : SQL_STEP_NEXT,
					 .timeout_ms = UINT32_MAX,
					 .statements = &statement,
					 .statements_n = 1};
	struct sql_answer answer;
	int rc = sql_connection_run(&c->connection, &r, &answer, e);

	if (!rc && ret_rows && !sql_first_rows(&answer, ret_rows))
		rc = err_set(e, ERR_PROTOCOL, "%s returned no result", sql);
	return rc;
}

static int connect_next(struct txn_client *c, struct err *e)
{
	static const char *const levels[] = {
		[HISTORY_READ_COMMITTED] = "READ COMMITTED",
		[HISTORY_REPEATABLE_READ] = "REPEATABLE READ",
		[HISTORY_SERIALIZABLE] = "SERIALIZABLE",
	};
	const struct workload_options *o = c->workload->options;
	char isolation[100], reads[100];
	const char *setup[] = {isolation, "SET innodb_snapshot_isolation = ON",
			       o->proxy ? reads : NULL, NULL};

	snprintf(isolation, sizeof isolation, "SET SESSION TRANSACTION ISOLATION LEVEL %s",
		 levels[o->isolation]);
	snprintf(reads, sizeof reads,
		 "SET innodb_lock_wait_timeout = 2, drover_read_consistency = '%s'",
		 is_session_reader(c) ? "session" : "linearizable");
	return sql_connection_open_mysql(&c->connection, o->mysql[c->next_node++ % o->mysql_n],
					 setup, e);
}

int txn_client_setup(struct txn_client *c, struct err *e)
{
	static const char table[] = "CREATE TABLE IF NOT EXISTS lists "
				    "(k INT PRIMARY KEY, g INT NOT NULL, v TEXT NOT NULL, KEY (g))";
	char sql[80];
	int rc = connect_next(c, e);

	snprintf(sql, sizeof sql, "CREATE DATABASE IF NOT EXISTS %s", database(c));
	if (!rc)
		rc = run(c, NULL, sql, NULL, e);
	if (!rc)
		rc = run(c, database(c), table, NULL, e);
	if (rc)
		sql_connection_close(&c->connection);
	return rc;
}

/* Returns false if the next value is NULL or does not fit. */
static bool take_text(struct sql_result *rows, char *ret_text, size_t size)
{
	struct value v = value_get(&rows->values);

	if (v.type != VALUE_TEXT || v.s.n >= size)
		return false;
	snprintf(ret_text, size, "%.*s", (int)v.s.n, (const char *)v.s.p);
	return true;
}

/* Returns false if the row does not match the query, came before, or is not a list. */
static bool take_list(struct txn_client *c, const struct txn_statement *s, struct sql_result *rows)
{
	char key[24], list[LIST_MAX * 12], *at = list;

	if (!take_text(rows, key, sizeof key) || !take_text(rows, list, sizeof list))
		return false;
	int64_t step = s->first + atoll(key) - c->steps[s->first].key.i;
	if (step < s->first || step >= s->end || c->steps[step].list)
		return false;
	struct history_micro *m = &c->steps[step];
	m->list = c->lists[step];
	while (*at && m->list_n < LIST_MAX)
		c->lists[step][m->list_n++] = history_int(strtoll(at, &at, 10));
	return m->list_n > 0 && !*at;
}

/* ERR_EXISTS: a conditional insert did nothing, so the recorded steps must not commit. */
static int run_statement(struct txn_client *c, const struct txn_statement *s, struct err *e)
{
	struct sql_result rows;
	char count[24];
	int rc = run(c, NULL, s->sql, s->kind == SELECT ? &rows : NULL, e);

	if (rc || s->kind == UPSERT)
		return rc;
	if (s->kind == INSERT_IF_EMPTY) {
		rc = run(c, NULL, "SELECT ROW_COUNT()", &rows, e);
		if (!rc && (!take_text(&rows, count, sizeof count) || atoi(count) != 1))
			rc = err_set(e, ERR_EXISTS, "the group is not empty");
		return rc;
	}
	for (uint64_t i = 0; i < rows.rows_n; i++) {
		if (!take_list(c, s, &rows))
			return err_set(e, ERR_PROTOCOL, "%s returned an impossible row", s->sql);
	}
	return 0;
}

/* Runs everything but COMMIT. */
static int run_statements(struct txn_client *c, struct history *h, struct err *e)
{
	int rc = c->connection.is_open ? 0 : connect_next(c, e);

	if (!rc && !c->autocommit)
		rc = run_step(c, SQL_STEP_FIRST, e);
	for (uint32_t i = 0; i < c->statements_n && !rc; i++) {
		struct history_counts now;
		history_counts(h, &now);
		c->steps[c->statements[i].first].sent_after = now.events;
		rc = run_statement(c, &c->statements[i], e);
	}
	return rc;
}

static int run_at_node(struct txn_client *c, struct history *h, struct err *e)
{
	int rc = run_statements(c, h, e);

	if (rc && c->connection.mysql.link.number == ER_PARSE_ERROR)
		rc = e->code = ERR_UNSUPPORTED;
	if (!rc) {
		rc = run_step(c, SQL_STEP_COMMIT, e);
		if (rc && rc != ERR_CONFLICT)
			rc = e->code = ERR_UNKNOWN_OUTCOME;
	}
	/* A failed transaction must end here: the next BEGIN would commit it. */
	bool contention =
		rc == ERR_CONFLICT || rc == ERR_BUSY || rc == ERR_TIMEOUT || rc == ERR_EXISTS;
	bool ended = !rc || (contention && run_step(c, SQL_STEP_ROLLBACK, &(struct err){0}) == 0);
	if (!ended || prng_chance(c->random, RECONNECT_PERCENT))
		sql_connection_close(&c->connection);
	return rc;
}

/* Turns an error that a proxy must never return into ERR_UNSUPPORTED, which ends the run. */
static int classify(struct txn_client *c, int rc, bool commits, struct err *e)
{
	unsigned number = c->connection.mysql.link.number;

	if (!rc || !number || rc == ERR_CONFLICT || number == ER_LOCK_WAIT ||
	    number == ER_NO_QUORUM || number == ER_TIMEOUT)
		return rc;
	if (number == ER_UNKNOWN_OUTCOME)
		return commits ? ERR_UNKNOWN_OUTCOME : rc;
	e->code = ERR_UNSUPPORTED;
	return err_wrap(e, "an unexpected error through the proxy, in the %s workload",
			txn_client_kind_name(c->workload->kind));
}

/* The proxy promises that a read sees other clients' acknowledged writes, though not everything
 * that they have read. Histories have no level for that, so it is checked here. */
static int run_autocommit(struct txn_client *c, struct history *h, struct err *e)
{
	const struct history_micro *m = &c->steps[0];
	int rc = classify(c, run_statements(c, h, e), m->append, e);

	if (!rc && m->append)
		atomic_store(&c->workload->acknowledged, (uint64_t)(m->key.i << 32 | m->value.i));
	if (rc || !c->must_see)
		return rc;
	for (size_t i = 0; i < m->list_n; i++) {
		if (m->list[i].i == c->must_see)
			return 0;
	}
	return err_set(e, ERR_PROTOCOL,
		       "stale read: process %u missed the acknowledged value %u in %s", c->number,
		       c->must_see, c->statements[0].sql);
}

static int roll_back(struct txn_client *c, struct err *e)
{
	int rc = classify(c, run_step(c, SQL_STEP_ROLLBACK, e), false, e);

	c->must_roll_back = rc != 0;
	return rc;
}

static int run_at_proxy(struct txn_client *c, struct history *h, struct err *e)
{
	int rc = c->must_roll_back ? roll_back(c, e) : 0;

	if (!rc)
		rc = classify(c, run_statements(c, h, e), false, e);
	if (!rc)
		rc = classify(c, run_step(c, SQL_STEP_COMMIT, e), true, e);
	if (!rc || rc == ERR_PROTOCOL || rc == ERR_UNSUPPORTED) {
		c->must_roll_back = rc != 0;
		return rc;
	}
	return roll_back(c, e) == ERR_UNSUPPORTED ? ERR_UNSUPPORTED : rc;
}

int txn_client_run(struct txn_client *c, struct history *h, struct history_result *ret_result,
		   struct err *e)
{
	c->connection.mysql.link.number = 0;
	int rc = c->autocommit		       ? run_autocommit(c, h, e)
		 : c->workload->options->proxy ? run_at_proxy(c, h, e)
					       : run_at_node(c, h, e);

	if (!rc)
		*ret_result = (struct history_result){.micros = c->steps, .micros_n = c->steps_n};
	return rc;
}
