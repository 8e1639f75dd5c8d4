/* Transactions over several requests, in about half of the worlds: clients transfer money between
 * accounts. They read, compute new balances from what they have read, and write them.
 *
 *   - Atomicity and durability: no transaction is half done, and no acknowledged one is lost or
 *     undone. The bank's history (console/testing/history) checks transfers and reads.
 *   - No dirty reads: the first read of each transaction sees the correct sum of all balances.
 *     After its own writes, a transaction sees the sum changed by these alone.
 *   - One snapshot until the first write, then the newest state with the transaction's own writes.
 *   - No lost updates: clients write balances that they have computed, so one computed from a
 *     stale balance would change the total permanently.
 *
 * Some clients disappear in the middle of a transaction or roll back.
 */
#include "tests/sim/agent_session.h"

#include "console/testing/history/verdict.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define ACCOUNTS 5
#define EACH INT64_C(100)
#define CLIENTS_MAX 4
#define ASK_US 6000000
#define TRIES 4 /* for a step that is blocked by others' locks */

enum stage {
	LOOK,
	LOOK_AGAIN,
	TAKE,
	SAVEPOINT,
	SPOIL,
	BACK,
	CHECK,
	GIVE,
	CHECK_ALL,
	COMMIT,
	TURN_BACK,
	READ, /* a request outside a transaction */
};

struct teller {
	struct session s;
	uint32_t number;
	struct history_call call;
	enum stage stage;
	bool locks, blind, savepoint;
	unsigned tries;
	int64_t had[ACCOUNTS]; /* balances as the first read returned them */
};

struct tellers {
	struct history *history;
	unsigned n;
	struct teller row[CLIENTS_MAX];
	struct session setup;
	unsigned setup_at;
	bool ready, stopped;
	unsigned finals;
	uint64_t successes;
};

static const struct {
	const char *space, *text;
} setup_steps[] = {
	{"main", "CREATE NAMESPACE IF NOT EXISTS open"},
	{"open", "CREATE TABLE IF NOT EXISTS accounts(id INTEGER PRIMARY KEY, balance INTEGER)"},
	{"open", "INSERT OR IGNORE INTO accounts VALUES(0,100),(1,100),(2,100),(3,100),(4,100)"},
};
#define SETUP_STEPS (sizeof setup_steps / sizeof setup_steps[0])

static void next_in(struct teller *t, uint64_t us);
static void answered(struct session *s, int status, const struct sql_answer *a);

static void must(struct world *w, int rc, const struct err *e)
{
	if (rc < 0)
		world_fail(w, "the history cannot be kept: %s", e->text);
}

static void send(struct teller *t, enum stage stage, const char *text, int64_t a, int64_t b)
{
	struct value params[] = {value_int(a), value_int(b)};
	unsigned n = strstr(text, "?2") ? 2 : strstr(text, "?1") ? 1 : 0;
	struct session_statement st = {text, params, n};

	world_trace(t->s.w, "teller %u: %s, ?1 = %" PRId64 ", ?2 = %" PRId64, t->number,
		    stage == COMMIT	 ? "COMMIT"
		    : stage == TURN_BACK ? "ROLLBACK"
					 : text,
		    a, b);
	t->stage = stage;
	t->s.step = stage == COMMIT		 ? SQL_STEP_COMMIT
		    : stage == TURN_BACK	 ? SQL_STEP_ROLLBACK
		    : t->s.step == SQL_STEP_NONE ? SQL_STEP_FIRST
						 : SQL_STEP_NEXT;
	t->s.flags = stage == LOOK && t->locks ? SQL_LOCK : 0;
	session_ask(&t->s, "open", SQL_AUTO, SQL_SESSION, &st, stage < COMMIT, ASK_US, answered);
}

/* Sends the request for this stage of the transaction. */
static void enter(struct teller *t, enum stage stage)
{
	int64_t from = t->call.from.i, to = t->call.to.i, amount = t->call.amount;

	switch (stage) {
	case LOOK:
	case LOOK_AGAIN:
		send(t, stage, "SELECT balance FROM accounts ORDER BY id", 0, 0);
		break;
	case TAKE:
		if (t->blind)
			send(t, stage,
			     "UPDATE accounts SET balance = balance - ?2 WHERE id = ?1 AND balance "
			     ">= ?2",
			     from, amount);
		else
			send(t, stage, "UPDATE accounts SET balance = ?2 WHERE id = ?1", from,
			     t->had[from] - amount);
		break;
	case SAVEPOINT:
		send(t, stage, "SAVEPOINT s", 0, 0);
		break;
	case SPOIL:
		send(t, stage, "UPDATE accounts SET balance = balance + 1000 WHERE id = ?1", from,
		     0);
		break;
	case BACK:
		send(t, stage, "ROLLBACK TO s", 0, 0);
		break;
	case CHECK:
	case CHECK_ALL:
		send(t, stage,
		     "SELECT sum(balance), sum(balance) FILTER (WHERE id = ?1) FROM accounts", from,
		     0);
		break;
	case GIVE:
		if (t->blind)
			send(t, stage, "UPDATE accounts SET balance = balance + ?2 WHERE id = ?1",
			     to, amount);
		else
			send(t, stage, "UPDATE accounts SET balance = ?2 WHERE id = ?1", to,
			     t->had[to] + amount);
		break;
	case COMMIT:
	case TURN_BACK:
		send(t, stage, "", 0, 0);
		break;
	case READ:
		break;
	}
}

static void complete(struct teller *t, enum history_outcome outcome, const struct history_result *r)
{
	struct world *w = t->s.w;
	struct err e;

	world_trace(w, "teller %u: %s %s", t->number, history_op_name(t->call.op),
		    outcome == HISTORY_OK     ? "ok"
		    : outcome == HISTORY_FAIL ? "failed"
					      : "unknown");
	must(w, history_complete(w->tellers->history, t->number, outcome, r, &e), &e);
	world_note(w, t->number, 800 + (unsigned)outcome);
	if (t->call.op == HISTORY_TRANSFER && outcome == HISTORY_OK) {
		w->tellers->successes++;
		agent_counters[COUNT_TRANSACTIONS]++;
	}
	t->s.step = SQL_STEP_NONE;
	t->s.flags = 0;
	next_in(t, world_delay(w, 10000));
}

static size_t ints_of(const struct sql_answer *a, int64_t ret_values[2 * ACCOUNTS])
{
	struct sql_result_cursor cursor;
	struct sql_result r;
	size_t n = 0;

	sql_result_cursor_init(&cursor, a);
	if (sql_result_next(&cursor, &r) != 1 || r.kind != SQL_ROWS)
		return 0;
	for (; n < r.rows_n * r.columns_n && n < 2 * ACCOUNTS; n++)
		ret_values[n] = value_get(&r.values).i;
	return n;
}

static int64_t changes_of(const struct sql_answer *a)
{
	struct sql_result_cursor cursor;
	struct sql_result r;

	sql_result_cursor_init(&cursor, a);
	return sql_result_next(&cursor, &r) == 1 ? r.changes : 0;
}

/* --- checks of the answers --- */

static void check_look(struct teller *t, const struct sql_answer *a)
{
	int64_t now[2 * ACCOUNTS], sum = 0;

	if (ints_of(a, now) != ACCOUNTS) {
		world_fail(t->s.w, "teller %u: not all accounts are there", t->number);
		return;
	}
	for (unsigned i = 0; i < ACCOUNTS; i++)
		sum += now[i];
	if (sum != ACCOUNTS * EACH)
		world_fail(t->s.w, "teller %u: a transaction sees %" PRId64 " in all accounts",
			   t->number, sum);
	if (t->stage == LOOK_AGAIN && memcmp(t->had, now, sizeof t->had) != 0)
		world_fail(t->s.w,
			   "teller %u: the same question has another answer before any write",
			   t->number);
	memcpy(t->had, now, sizeof t->had);
}

static void check_sums(struct teller *t, const struct sql_answer *a)
{
	int64_t now[2 * ACCOUNTS] = {0};
	int64_t amount = t->call.amount, taken = t->stage == CHECK ? amount : 0;

	if (ints_of(a, now) != 2 || now[0] != ACCOUNTS * EACH - taken)
		world_fail(t->s.w,
			   "teller %u: with %" PRId64 " taken by itself a transaction sees %" PRId64
			   " in all accounts",
			   t->number, taken, now[0]);
	if (!t->blind && now[1] != t->had[t->call.from.i] - amount)
		world_fail(t->s.w,
			   "teller %u: a transaction has written %" PRId64 " and reads %" PRId64,
			   t->number, t->had[t->call.from.i] - amount, now[1]);
}

static void go_on(struct teller *t, const struct sql_answer *a)
{
	struct world *w = t->s.w;

	if (t->stage == LOOK || t->stage == LOOK_AGAIN)
		check_look(t, a);
	if (t->stage == CHECK || t->stage == CHECK_ALL)
		check_sums(t, a);
	bool refused = t->stage == LOOK	  ? t->had[t->call.from.i] < t->call.amount
		       : t->stage == TAKE ? changes_of(a) != 1
					  : false;
	/* Sometimes a client gives up and is never heard of again. */
	if (!w->calm && world_chance(w, 15)) {
		complete(t, HISTORY_FAIL, NULL);
		return;
	}
	enum stage next = t->stage + 1;
	if (refused || (next < COMMIT && world_chance(w, 15)))
		next = TURN_BACK;
	else if (next == LOOK_AGAIN && (t->locks || world_chance(w, 500)))
		next = TAKE;
	else if (next == SAVEPOINT && !t->savepoint)
		next = CHECK;
	t->tries = 0;
	enter(t, next);
}

static void fire_try(struct world *w, struct event *ev)
{
	struct teller *t = ev->p;

	(void)w;
	event_free(ev);
	enter(t, t->stage);
}

static void answered(struct session *s, int status, const struct sql_answer *a)
{
	struct teller *t = (struct teller *)s;
	struct world *w = s->w;

	world_trace(w, "teller %u: %s %.*s", t->number, err_name(status), a ? (int)a->message.n : 0,
		    a ? (const char *)a->message.p : "");
	if (t->stage == COMMIT) {
		complete(t,
			 status == 0					   ? HISTORY_OK
			 : status == ERR_CONFLICT || status == ERR_TIMEOUT ? HISTORY_FAIL
									   : HISTORY_UNKNOWN,
			 NULL);
		return;
	}
	if (t->stage == TURN_BACK || status == ERR_CONFLICT) {
		complete(t, HISTORY_FAIL, NULL);
		return;
	}
	if (status == 0) {
		go_on(t, a);
	} else if (status == ERR_LOCKED && ++t->tries < TRIES) {
		struct event *ev = event_new(w, fire_try, world_delay(w, 3000));
		ev->p = t;
		event_push(w, ev);
	} else if (status == ERR_LOCKED || status == ERR_LIMIT) {
		enter(t, TURN_BACK);
	} else {
		world_fail(w, "teller %u: unexpected answer %s: %.*s", t->number, err_name(status),
			   a ? (int)a->message.n : 0, a ? (const char *)a->message.p : "");
	}
}

/* --- reads outside transactions --- */

static void read_done(struct session *s, int status, const struct sql_answer *a)
{
	struct teller *t = (struct teller *)s;
	struct history_balance balances[ACCOUNTS];
	struct history_result r = {.balances = balances};
	int64_t now[2 * ACCOUNTS];

	if (status != 0 && status != ERR_TIMEOUT)
		world_fail(s->w, "teller %u: a read ends with %s", t->number, err_name(status));
	for (size_t n = status == 0 ? ints_of(a, now) : 0; r.balances_n < n; r.balances_n++)
		balances[r.balances_n] = (struct history_balance){
			history_int((int64_t)r.balances_n), now[r.balances_n]};
	complete(t, status == 0 ? HISTORY_OK : HISTORY_FAIL, status == 0 ? &r : NULL);
}

static void read_all(struct teller *t, bool linearizable)
{
	struct session_statement st = {.text = "SELECT balance FROM accounts ORDER BY id"};
	struct world *w = t->s.w;
	struct err e;

	t->stage = READ;
	t->call = (struct history_call){
		.op = HISTORY_READ, .level = linearizable ? HISTORY_LINEARIZABLE : HISTORY_SESSION};
	must(w, history_invoke(w->tellers->history, t->number, &t->call, &e), &e);
	session_ask(&t->s, "open", SQL_READ, linearizable ? SQL_LINEARIZABLE : SQL_SESSION, &st, 1,
		    ASK_US, read_done);
}

static void fire_next(struct world *w, struct event *ev)
{
	struct teller *t = ev->p;
	struct err e;

	event_free(ev);
	if (w->tellers->stopped)
		return;
	if (world_chance(w, 300)) {
		t->s.node = 1 + (uint32_t)world_random(w, w->all_n);
		read_all(t, world_chance(w, 500));
		return;
	}
	int64_t from = (int64_t)world_random(w, ACCOUNTS);
	int64_t to = (from + 1 + (int64_t)world_random(w, ACCOUNTS - 1)) % ACCOUNTS;
	t->call = (struct history_call){.op = HISTORY_TRANSFER,
					.from = history_int(from),
					.to = history_int(to),
					.amount = 1 + (int64_t)world_random(w, 60)};
	t->blind = world_chance(w, 300);
	t->locks = !t->blind && world_chance(w, 300);
	t->savepoint = world_chance(w, 200);
	t->tries = 0;
	t->s.transaction++;
	must(w, history_invoke(w->tellers->history, t->number, &t->call, &e), &e);
	enter(t, t->blind ? TAKE : LOOK);
}

static void next_in(struct teller *t, uint64_t us)
{
	struct event *ev = event_new(t->s.w, fire_next, us);

	ev->p = t;
	event_push(t->s.w, ev);
}

/* --- beginning and end --- */

static void setup_next(struct session *s, int status, const struct sql_answer *a)
{
	struct tellers *all = s->w->tellers;

	if (status == 0)
		all->setup_at++;
	else if (status != ERR_UNKNOWN_OUTCOME && status != ERR_TIMEOUT)
		world_fail(s->w, "setting up: %s: %.*s", err_name(status),
			   a ? (int)a->message.n : 0, a ? (const char *)a->message.p : "");
	if (all->setup_at == SETUP_STEPS) {
		all->ready = true;
		for (unsigned i = 0; i < all->n; i++) {
			all->row[i].s.min_index = s->min_index;
			next_in(&all->row[i], world_random(s->w, 20000));
		}
		return;
	}
	/* An index belongs to one group, and the new namespace may be in another group than the
	 * namespace list. */
	if (all->setup_at <= 1)
		s->min_index = 0;
	struct session_statement st = {.text = setup_steps[all->setup_at].text};
	session_ask(s, setup_steps[all->setup_at].space, SQL_WRITE, SQL_SESSION, &st, 1, ASK_US,
		    setup_next);
}

void tellers_init(struct world *w)
{
	struct history_balance accounts[ACCOUNTS];
	struct history_options o = {.kind = HISTORY_BANK,
				    .accounts = accounts,
				    .accounts_n = ACCOUNTS,
				    .no_overdraft = true};
	struct tellers *all = calloc(1, sizeof *all);
	struct err e;

	assert(all);
	w->tellers = all;
	for (unsigned i = 0; i < ACCOUNTS; i++)
		accounts[i] = (struct history_balance){history_int(i), EACH};
	must(w, history_new(&all->history, &o, &e), &e);
	all->n = 2 + (unsigned)world_random(w, CLIENTS_MAX - 1);
	for (unsigned i = 0; i < all->n; i++) {
		session_init(&all->row[i].s, w, 300 + i);
		all->row[i].number = i + 1;
	}
	session_init(&all->setup, w, 299);
}

void tellers_begin(struct world *w)
{
	if (w->tellers)
		setup_next(&w->tellers->setup, ERR_TIMEOUT, NULL);
}

void tellers_done(struct world *w)
{
	struct tellers *all = w->tellers;

	if (!all)
		return;
	history_free(all->history);
	for (unsigned i = 0; i < all->n; i++)
		session_done(&all->row[i].s);
	session_done(&all->setup);
	free(all);
}

void tellers_stop(struct world *w)
{
	if (w->tellers)
		w->tellers->stopped = true;
}

/* Between two steps a transaction has no request in progress, so its step is checked too. */
bool tellers_idle(const struct world *w)
{
	bool busy = w->tellers && w->tellers->setup.busy;

	for (unsigned i = 0; w->tellers && i < w->tellers->n; i++)
		busy |= w->tellers->row[i].s.busy || w->tellers->row[i].s.step != SQL_STEP_NONE;
	return !busy;
}

uint64_t tellers_successes(const struct world *w)
{
	return w->tellers ? w->tellers->successes : UINT64_MAX;
}

void tellers_forget_successes(struct world *w)
{
	if (w->tellers)
		w->tellers->successes = 0;
}

static void last_read_done(struct session *s, int status, const struct sql_answer *a)
{
	if (status != 0)
		world_fail(s->w, "a last read failed with %s in a cluster without faults",
			   err_name(status));
	read_done(s, status, a);
	s->w->tellers->finals--;
}

void tellers_last_reads(struct world *w)
{
	for (unsigned i = 0; w->tellers && i < w->tellers->n; i++) {
		struct teller *t = &w->tellers->row[i];
		t->s.node = 1 + i % w->nodes_n;
		w->tellers->finals++;
		read_all(t, true);
		t->s.done = last_read_done;
	}
}

bool tellers_read_all(const struct world *w)
{
	return !w->tellers || w->tellers->finals == 0;
}

void tellers_judge(struct world *w)
{
	struct verdict_limits limits = {.steps = 20000000, .memory_bytes = 256u << 20};
	struct judgement j = {0};
	struct err e;

	if (!w->tellers || w->failure[0])
		return;
	if (history_judge(w->tellers->history, &limits, &j, &e) < 0)
		world_fail(w, "open transactions: %s", e.text);
	else if (j.verdict == VERDICT_VIOLATED)
		world_fail(w, "open transactions: %s: %.700s", j.summary,
			   j.explanation ? j.explanation : "");
	if (w->trace && w->failure[0])
		history_write(w->tellers->history, stdout, NULL);
	agent_counters[COUNT_UNDECIDED] += j.verdict == VERDICT_UNDECIDED;
	judgement_done(&j);
}
