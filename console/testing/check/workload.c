#include "console/testing/check/workload.h"

#include "common/clock.h"
#include "console/client/sql_connection.h"
#include "console/testing/check/txn_client.h"
#include "console/testing/check/workload_op.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PROCESSES 6
#define KEYS 12
#define ACCOUNTS 8
#define NAMESPACES 3
#define TIMEOUT_MS 5000
#define PAUSE_MS 20
#define OPERATIONS_MAX 1000000
#define SETUP_MS 60000
#define SLICE_MS 20	   /* maximum delay before a pausing process notices workloads_stop */
#define FAILED_PAUSE_MS 10 /* after a request that failed at once */
#define HTTP_MS 15000	   /* by then a node has reported the outcome of a request */

struct workload;

struct process {
	struct workload *workload;
	uint32_t number;
	struct sql_connection native;
	struct sql_connection http; /* if it is open, it adds the values of a set */
	struct txn_client *txn;	    /* with an isolation level, instead of those two */
	struct workload_memory memory;
	pthread_t thread;
	bool running;
	/* The request in progress: */
	struct workload_op op;
	struct workload_result result;
};

struct workload {
	struct workloads *all;
	const char *name;
	enum history_kind kind;
	struct txn_workload txn;
	struct history *history;
	FILE *file;
	char path[1100];
	struct process *processes; /* the last one does the final reads */
	uint32_t processes_n;
	_Atomic uint64_t ok, failed, unknown, open, last_ok_us;
	/* Protected by the lock of all workloads: */
	struct err error; /* the history could not be written */
	struct err odd;	  /* an impossible answer */
};

struct workloads {
	struct workload_options o;
	struct workload_shape shape;
	struct workload each[WORKLOADS];
	uint32_t n;
	struct client *const *clients;
	size_t clients_n;
	atomic_bool stopping;
	pthread_mutex_t lock;
};

/* --- one request --- */

static void note(struct workload *w, struct err *place, const struct err *e)
{
	pthread_mutex_lock(&w->all->lock);
	if (!place->code)
		*place = *e;
	pthread_mutex_unlock(&w->all->lock);
}

/* Whether it is certain that nothing was done and nothing will be. */
static bool is_certain(int status)
{
	switch (status) {
	case ERR_SQL:
	case ERR_CONFLICT:
	case ERR_NOT_LEADER:
	case ERR_BUSY:
	case ERR_NO_QUORUM:
	case ERR_UNREACHABLE:
	case ERR_TIMEOUT:
	case ERR_STALE:
	case ERR_DISK_FULL:
	case ERR_REFUSED:
	case ERR_NOT_FOUND:
	case ERR_AUTH:
	case ERR_INVALID:
		return true;
	default:
		return false;
	}
}

static enum history_outcome outcome_of(struct process *p, int status, const struct sql_answer *a)
{
	struct workload *w = p->workload;
	bool read = p->op.mode == SQL_READ;
	struct err e = {0};

	if (status)
		return read || is_certain(status) ? HISTORY_FAIL : HISTORY_UNKNOWN;
	int rc = workload_answer(w->kind, &w->all->shape, &p->op, a, &p->memory, &p->result, &e);
	if (rc == 0)
		return HISTORY_OK;
	if (rc == ERR_PROTOCOL)
		note(w, &w->odd, &e);
	return read ? HISTORY_FAIL : HISTORY_UNKNOWN;
}

static void count(struct workload *w, enum history_outcome outcome)
{
	atomic_fetch_sub(&w->open, 1);
	if (outcome == HISTORY_OK)
		atomic_store(&w->last_ok_us, clock_mono_us());
	atomic_fetch_add(outcome == HISTORY_OK	   ? &w->ok
			 : outcome == HISTORY_FAIL ? &w->failed
						   : &w->unknown,
			 1);
}

/* Adds a value to a set over HTTP. */
static enum history_outcome add_over_http(struct process *p)
{
	const struct value *v = p->op.values[0];
	char sql[200];

	snprintf(sql, sizeof sql, "INSERT INTO %s.members(k, v) VALUES(%" PRId64 ", %" PRId64 ")",
		 p->op.namespace, v[0].i, v[1].i);
	const struct client_statement statement = {.text = slice_str(sql)};
	const struct client_request r = {
		.timeout_ms = HTTP_MS, .statements = &statement, .statements_n = 1};
	p->result.result = (struct history_result){0};
	int status = sql_connection_run(&p->http, &r, &(struct sql_answer){0}, &(struct err){0});
	return status == 0		       ? HISTORY_OK
	       : status == ERR_UNKNOWN_OUTCOME ? HISTORY_UNKNOWN
					       : HISTORY_FAIL;
}

static enum history_outcome ask(struct process *p)
{
	struct workload *w = p->workload;
	struct client_request r = {.namespace = p->op.namespace,
				   .mode = p->op.mode,
				   .level = p->op.level,
				   .timeout_ms = w->all->o.timeout_ms,
				   .statements = p->op.statements,
				   .statements_n = p->op.statements_n,
				   .max_rows = WORKLOAD_ROWS_MAX};
	struct sql_answer answer;
	int status = sql_connection_run(&p->native, &r, &answer, &(struct err){0});

	return outcome_of(p, status, &answer);
}

static enum history_outcome transact(struct process *p)
{
	struct workload *w = p->workload;
	struct err e = {0};
	int rc = txn_client_run(p->txn, w->history, &p->result.result, &e);

	if (rc == ERR_PROTOCOL)
		note(w, &w->odd, &e);
	if (rc == ERR_UNSUPPORTED) {
		note(w, &w->error, &e);
		return HISTORY_UNKNOWN;
	}
	return rc == 0 ? HISTORY_OK : rc == ERR_UNKNOWN_OUTCOME ? HISTORY_UNKNOWN : HISTORY_FAIL;
}

/* Sends p->op and records it. Returns only errors of the history. */
static int do_op(struct process *p, enum history_outcome *ret_outcome, struct err *e)
{
	struct workload *w = p->workload;

	/* The caller's session does not know what was added over HTTP. */
	if (p->http.is_open && p->op.level == SQL_SESSION) {
		p->op.level = SQL_LINEARIZABLE;
		p->op.call.level = HISTORY_LINEARIZABLE;
	}
	int rc = history_invoke(w->history, p->number, &p->op.call, e);
	if (rc)
		return rc;
	atomic_fetch_add(&w->open, 1);
	if (p->txn)
		*ret_outcome = transact(p);
	else if (p->http.is_open && p->op.call.op == HISTORY_ADD)
		*ret_outcome = add_over_http(p);
	else
		*ret_outcome = ask(p);
	rc = history_complete(w->history, p->number, *ret_outcome,
			      *ret_outcome == HISTORY_OK ? &p->result.result : NULL, e);
	count(w, *ret_outcome);
	return rc;
}

/* --- processes --- */

static bool is_over(const struct workload *w)
{
	return atomic_load(&w->all->stopping);
}

static void pause_ms(const struct workload *w, uint64_t ms)
{
	while (ms > 0 && !is_over(w)) {
		uint64_t slice = ms < SLICE_MS ? ms : SLICE_MS;
		nanosleep(&(struct timespec){.tv_nsec = (long)slice * 1000000}, NULL);
		ms -= slice;
	}
}

static void *run_process(void *arg)
{
	struct process *p = arg;
	struct workload *w = p->workload;
	const struct workload_options *o = &w->all->o;
	struct history_counts counts;
	struct err e = {0};

	for (;;) {
		uint64_t start_ms = clock_mono_ms(), pause;
		enum history_outcome outcome;
		history_counts(w->history, &counts);
		if (is_over(w) || counts.operations >= o->operations_max)
			break;
		if (p->txn)
			txn_client_draw(p->txn, &p->op.call);
		else
			workload_draw(w->kind, &w->all->shape, &p->memory, &p->op);
		pause = p->memory.random.state >> 11;
		if (do_op(p, &outcome, &e)) {
			note(w, &w->error, &e);
			break;
		}
		/* A request that fails at once must not be repeated in a tight loop. */
		if (outcome != HISTORY_OK && clock_mono_ms() < start_ms + FAILED_PAUSE_MS)
			pause_ms(w, FAILED_PAUSE_MS);
		pause_ms(w, pause % (2 * (uint64_t)o->pause_ms + 1));
	}
	return NULL;
}

/* --- making them --- */

static void take_defaults(struct workload_options *o)
{
	o->processes = o->processes ? o->processes : PROCESSES;
	o->keys = o->keys ? o->keys : KEYS;
	o->accounts = o->accounts ? o->accounts : ACCOUNTS;
	o->namespaces = o->namespaces ? o->namespaces : NAMESPACES;
	o->timeout_ms = o->timeout_ms ? o->timeout_ms : TIMEOUT_MS;
	o->pause_ms = o->pause_ms ? o->pause_ms : PAUSE_MS;
	o->operations_max = o->operations_max ? o->operations_max : OPERATIONS_MAX;
}

static int check_options(const struct workload_options *o, size_t clients_n, struct err *e)
{
	if (o->processes > WORKLOAD_PROCESSES_MAX || o->keys > WORKLOAD_KEYS_MAX ||
	    o->namespaces > WORKLOAD_NAMESPACES_MAX || o->accounts > HISTORY_ACCOUNTS_MAX ||
	    o->accounts < 2 || (o->isolation ? o->mysql_n : clients_n) == 0 ||
	    o->session_percent > 100 || o->stale_percent > 100 - o->session_percent ||
	    o->operations_max > HISTORY_EVENTS_MAX / 2)
		return err_set(e, ERR_INVALID, "the workload options are out of range");
	return 0;
}

static uint64_t wall_us(void *ctx)
{
	(void)ctx;
	return clock_wall_us();
}

static int open_history(struct workloads *ws, struct workload *w, struct err *e)
{
	struct history_balance accounts[HISTORY_ACCOUNTS_MAX];
	struct history_options o = {
		.kind = w->kind,
		.isolation = w->txn.kind == TXN_AUTOCOMMIT ? HISTORY_NO_ISOLATION : ws->o.isolation,
		.now_us = wall_us,
		.accounts = accounts,
		.no_overdraft = true};

	if (w->kind == HISTORY_BANK)
		o.accounts_n = ws->o.accounts;
	for (uint32_t i = 0; i < o.accounts_n; i++)
		accounts[i] = (struct history_balance){history_int(i), WORKLOAD_OPENING};
	snprintf(w->path, sizeof w->path, "%.1024s/%s.jsonl", ws->o.dir, w->name);
	w->file = fopen(w->path, "we");
	if (!w->file)
		return err_sys(e, ERR_IO, errno, "cannot write the history %s", w->path);
	o.sink = w->file;
	return history_new(&w->history, &o, e);
}

static int make_processes(struct workloads *ws, unsigned index, struct err *e)
{
	struct workload *w = &ws->each[index];
	int rc = 0;

	w->all = ws;
	w->kind = ws->o.isolation ? HISTORY_APPEND : index;
	w->txn.options = &ws->o;
	w->txn.kind = ws->o.isolation ? index : TXN_APPEND;
	w->name = ws->o.isolation ? txn_client_kind_name(w->txn.kind) : history_kind_name(w->kind);
	uint32_t n = w->txn.kind == TXN_AUTOCOMMIT ? TXN_WRITERS + TXN_READERS : ws->o.processes;
	w->processes = calloc(n + 1, sizeof *w->processes);
	if (!w->processes)
		return err_set(e, ERR_NOMEM, "no memory for workloads");
	for (uint32_t i = 0; i <= n && !rc; i++) {
		struct process *p = &w->processes[i];
		p->workload = w;
		p->number = i;
		p->memory.random.state =
			ws->o.seed * UINT64_C(0x9e3779b97f4a7c15) + (uint64_t)index * 1000003 + i;
		sql_connection_init(&p->native, &(struct sql_connection_options){0});
		sql_connection_init(&p->http, &(struct sql_connection_options){0});
		w->processes_n++;
		if (ws->o.isolation)
			rc = txn_client_new(&p->txn, &w->txn, i, &p->memory.random, e);
		else
			rc = sql_connection_open_native(&p->native, ws->clients[i % ws->clients_n],
							e);
		if (w->kind == HISTORY_SET && ws->o.http_n)
			sql_connection_open_loopback(&p->http, ws->o.http[i % ws->o.http_n]);
	}
	return rc;
}

/* Repeats a statement until it succeeds. It must be safe to run twice. */
static int insist(struct sql_connection *c, const char *namespace, const char *sql,
		  uint64_t deadline_ms, struct err *e)
{
	struct client_statement st = {.text = slice_str(sql)};
	struct client_request r = {.namespace = namespace,
				   .timeout_ms = TIMEOUT_MS,
				   .statements = &st,
				   .statements_n = 1};
	struct sql_answer answer;
	int rc;

	while ((rc = sql_connection_run(c, &r, &answer, e)) && clock_mono_ms() < deadline_ms)
		nanosleep(&(struct timespec){.tv_nsec = SLICE_MS * 1000000}, NULL);
	return rc ? err_wrap(e, "the workloads' tables in %s", namespace) : 0;
}

static int make_tables(struct workloads *ws, struct err *e)
{
	struct sql_connection *c = &ws->each[0].processes[0].native;
	uint64_t deadline_ms = clock_mono_ms() + SETUP_MS;
	char name[SQL_NAMESPACE_MAX], text[512];
	const char *sql;
	int rc = 0;

	for (uint32_t i = 0; i < ws->o.namespaces && !rc; i++) {
		workload_namespace(i, name, sizeof name);
		snprintf(text, sizeof text, "CREATE NAMESPACE IF NOT EXISTS %s", name);
		rc = insist(c, "main", text, deadline_ms, e);
		for (uint32_t n = 0; !rc; n++) {
			sql = workload_setup(&ws->shape, n, text, sizeof text);
			if (!sql)
				break;
			rc = insist(c, name, sql, deadline_ms, e);
		}
	}
	return rc;
}

/* All processes connect now, so that they can work before the first fault. */
static int set_up_mysql(struct workloads *ws, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + SETUP_MS;

	for (struct workload *w = ws->each; w < ws->each + ws->n; w++) {
		for (uint32_t i = 0; i + 1 < w->processes_n;) {
			if (txn_client_setup(w->processes[i].txn, e) == 0)
				i++;
			else if (clock_mono_ms() < deadline_ms)
				pause_ms(w, SLICE_MS);
			else
				return err_wrap(e, "the table of the %s workload", w->name);
		}
	}
	return 0;
}

int workloads_new(struct workloads **ret_workloads, const struct workload_options *o,
		  struct client *const *clients, size_t clients_n, struct err *e)
{
	struct workloads *ws = calloc(1, sizeof *ws);
	int rc;

	if (!ws)
		return err_set(e, ERR_NOMEM, "no memory for workloads");
	pthread_mutex_init(&ws->lock, NULL);
	ws->o = *o;
	ws->n = o->proxy ? TXN_KINDS : o->isolation ? TXN_AUTOCOMMIT : WORKLOADS;
	take_defaults(&ws->o);
	ws->clients = clients;
	ws->clients_n = clients_n;
	ws->shape.keys = ws->o.keys;
	ws->shape.accounts = ws->o.accounts;
	ws->shape.namespaces = ws->o.namespaces;
	ws->shape.session_percent = ws->o.session_percent;
	ws->shape.stale_percent = ws->o.stale_percent;
	rc = check_options(&ws->o, clients_n, e);
	for (unsigned kind = 0; kind < ws->n && !rc; kind++) {
		if (!o->isolation && (kind == HISTORY_APPEND || kind == HISTORY_SET)) {
			ws->shape.used[kind] = calloc((size_t)ws->o.keys * ws->o.namespaces,
						      sizeof *ws->shape.used[kind]);
			if (!ws->shape.used[kind])
				rc = err_set(e, ERR_NOMEM, "no memory for workloads");
		}
		if (!rc)
			rc = make_processes(ws, kind, e);
		if (!rc)
			rc = open_history(ws, &ws->each[kind], e);
	}
	if (!rc)
		rc = o->isolation ? set_up_mysql(ws, e) : make_tables(ws, e);
	if (rc) {
		workloads_free(ws);
		return rc;
	}
	*ret_workloads = ws;
	return 0;
}

static void join(struct workloads *ws)
{
	atomic_store(&ws->stopping, true);
	for (unsigned kind = 0; kind < ws->n; kind++) {
		struct workload *w = &ws->each[kind];
		for (uint32_t i = 0; i < w->processes_n; i++) {
			if (w->processes[i].running)
				pthread_join(w->processes[i].thread, NULL);
			w->processes[i].running = false;
		}
	}
}

void workloads_free(struct workloads *ws)
{
	if (!ws)
		return;
	join(ws);
	for (unsigned kind = 0; kind < ws->n; kind++) {
		struct workload *w = &ws->each[kind];
		for (uint32_t i = 0; i < w->processes_n; i++) {
			sql_connection_done(&w->processes[i].native);
			sql_connection_done(&w->processes[i].http);
			txn_client_free(w->processes[i].txn);
		}
		free(w->processes);
		history_free(w->history);
		if (w->file)
			fclose(w->file);
		free((void *)ws->shape.used[kind]);
	}
	pthread_mutex_destroy(&ws->lock);
	free(ws);
}

/* --- the run --- */

uint32_t workloads_n(const struct workloads *ws)
{
	return ws->n;
}

int workloads_start(struct workloads *ws, struct err *e)
{
	for (unsigned kind = 0; kind < ws->n; kind++) {
		struct workload *w = &ws->each[kind];
		for (uint32_t i = 0; i + 1 < w->processes_n; i++) {
			struct process *p = &w->processes[i];
			if (pthread_create(&p->thread, NULL, run_process, p)) {
				join(ws);
				return err_set(e, ERR_NOMEM, "cannot start a thread");
			}
			p->running = true;
		}
	}
	return 0;
}

void workloads_counts(struct workloads *ws, struct workload_counts ret_counts[WORKLOADS])
{
	for (unsigned kind = 0; kind < WORKLOADS; kind++) {
		struct workload *w = &ws->each[kind];
		ret_counts[kind] =
			(struct workload_counts){.name = w->name,
						 .ok = atomic_load(&w->ok),
						 .failed = atomic_load(&w->failed),
						 .unknown = atomic_load(&w->unknown),
						 .open = atomic_load(&w->open),
						 .last_ok_us = atomic_load(&w->last_ok_us)};
	}
}

int workloads_error(struct workloads *ws, struct err *e)
{
	int rc = 0;

	pthread_mutex_lock(&ws->lock);
	for (unsigned kind = 0; kind < ws->n && !rc; kind++) {
		rc = ws->each[kind].error.code;
		if (rc && e)
			*e = ws->each[kind].error;
	}
	pthread_mutex_unlock(&ws->lock);
	return rc;
}

/* The last process reads everything and repeats each read until it is answered. */
static int read_all(struct workload *w, uint64_t deadline_ms, struct err *e)
{
	struct process *p = &w->processes[w->processes_n - 1];
	uint32_t n = 0;

	while (p->txn ? txn_client_last(p->txn, n, &p->op.call)
		      : workload_last(w->kind, &w->all->shape, n, &p->op)) {
		enum history_outcome outcome;
		int rc = do_op(p, &outcome, e);
		if (rc)
			return rc;
		if (outcome == HISTORY_OK) {
			n++;
			continue;
		}
		if (w->error.code)
			return workloads_error(w->all, e);
		if (w->odd.code || clock_mono_ms() >= deadline_ms)
			return err_set(e, ERR_TIMEOUT,
				       "the final reads of the %s workload got no response",
				       w->name);
		nanosleep(&(struct timespec){.tv_nsec = SLICE_MS * 1000000}, NULL);
	}
	return 0;
}

int workloads_stop(struct workloads *ws, uint32_t patience_ms, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + patience_ms;
	int rc;

	join(ws);
	rc = workloads_error(ws, e);
	for (unsigned kind = 0; patience_ms && kind < ws->n; kind++) {
		struct err own = {0};
		int failed = ws->each[kind].error.code
				     ? 0
				     : read_all(&ws->each[kind], deadline_ms, &own);
		if (failed && !rc) {
			rc = failed;
			if (e)
				*e = own;
		}
	}
	return rc;
}

/* Adds an impossible answer as a violation. */
static void add_odd(const struct workload *w, struct judgement *j)
{
	if (!w->odd.code || j->verdict == VERDICT_VIOLATED)
		return;
	j->verdict = VERDICT_VIOLATED;
	snprintf(j->anomaly, sizeof j->anomaly, "impossible answer");
	snprintf(j->summary, sizeof j->summary, "%.400s", w->odd.text);
}

int workloads_judge(struct workloads *ws, struct workload_verdict ret_verdicts[WORKLOADS],
		    struct err *e)
{
	int rc = 0;

	for (unsigned kind = 0; kind < ws->n; kind++) {
		struct workload *w = &ws->each[kind];
		struct workload_verdict *v = &ret_verdicts[kind];
		struct err own = {0};
		*v = (struct workload_verdict){.name = w->name, .path = w->path};
		int failed = history_judge(w->history, NULL, &v->judgement, &own);
		if (failed) {
			v->judgement.verdict = VERDICT_UNDECIDED;
			snprintf(v->judgement.summary, sizeof v->judgement.summary, "%.500s",
				 own.text);
			if (!rc) {
				rc = failed;
				err_set(e, failed, "%.200s: %.300s", w->path, own.text);
			}
		}
		add_odd(w, &v->judgement);
	}
	return rc;
}
