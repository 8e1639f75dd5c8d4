/* Clients and their requests: five workloads, each in a namespace of its own. Their histories are
 * checked for consistency at the end. */
#include "tests/sim/agent_session.h"

#include "console/testing/history/verdict.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLIENTS_MAX 12
#define ACCOUNTS 5
#define REGISTERS 3
#define MICROS_MAX 4
#define LIST_MAX 2048
#define ASK_US 6000000

struct client {
	struct session s;
	uint32_t number;
	enum history_kind kind;
	struct history_call call;
	struct history_micro micros[MICROS_MAX];
	int64_t made; /* number of values written so far */
	uint64_t successes;
};

struct clients {
	struct world *w;
	struct history *histories[HISTORY_KINDS];
	unsigned n;
	struct client row[CLIENTS_MAX];
	struct session setup;
	unsigned setup_at;
	bool ready, stopped;
	unsigned finals; /* final reads that have not finished */
};

static const char *const spaces[HISTORY_KINDS] = {
	[HISTORY_REGISTER] = "main", [HISTORY_APPEND] = "lists",   [HISTORY_BANK] = "bank",
	[HISTORY_SET] = "sets",	     [HISTORY_COUNTER] = "counts",
};

static const struct {
	const char *space, *text;
} setup_steps[] = {
	{"main", "CREATE NAMESPACE IF NOT EXISTS lists"},
	{"main", "CREATE NAMESPACE IF NOT EXISTS bank"},
	{"main", "CREATE NAMESPACE IF NOT EXISTS sets"},
	{"main", "CREATE NAMESPACE IF NOT EXISTS counts"},
	{"main", "CREATE TABLE IF NOT EXISTS reg(k INTEGER PRIMARY KEY, v INTEGER)"},
	{"lists", "CREATE TABLE IF NOT EXISTS app(id INTEGER PRIMARY KEY AUTOINCREMENT,"
		  " k INTEGER, v INTEGER)"},
	{"lists", "CREATE INDEX IF NOT EXISTS by_k ON app(k)"},
	/* One request, so that a stale node shows either no bank or a complete one. */
	{"bank", "CREATE TABLE IF NOT EXISTS accounts(id INTEGER PRIMARY KEY, balance INTEGER); "
		 "INSERT OR IGNORE INTO accounts VALUES(0,100),(1,100),(2,100),(3,100),(4,100)"},
	{"sets", "CREATE TABLE IF NOT EXISTS s(v INTEGER PRIMARY KEY)"},
	{"counts", "CREATE TABLE IF NOT EXISTS c(id INTEGER PRIMARY KEY, n INTEGER)"},
	{"counts", "INSERT OR IGNORE INTO c VALUES(0,0)"},
	/* Some transfers need several log entries, and have their two halves in different ones. */
	{"bank",
	 "CREATE TABLE IF NOT EXISTS ledger(id INTEGER PRIMARY KEY, line); "
	 "CREATE TRIGGER IF NOT EXISTS note AFTER UPDATE ON accounts "
	 "WHEN (new.balance - old.balance) % 4 = 0 BEGIN REPLACE INTO ledger "
	 "SELECT a.id * 5 + b.id, printf('%400d', new.balance) FROM accounts a, accounts b; END"},
};

/* The last one needs a feature. */
static unsigned setup_steps_n(const struct world *w)
{
	return sizeof setup_steps / sizeof setup_steps[0] - (w->seed % 4 == 0);
}

static enum sql_level sql_level(enum history_level level)
{
	return level == HISTORY_LINEARIZABLE ? SQL_LINEARIZABLE
	       : level == HISTORY_SESSION    ? SQL_SESSION
					     : SQL_STALE;
}

static void must(struct world *w, int rc, const struct err *e)
{
	if (rc < 0)
		world_fail(w, "the history cannot be kept: %s", e->text);
}

/* --- answers --- */

/* Extracts the integers from the rows of one ROWS result. */
static size_t ints_of(const struct sql_result *r, struct history_value *ret_values, size_t max)
{
	struct rd rd = r->values;
	size_t n = r->rows_n * r->columns_n;

	assert(n <= max);
	for (size_t i = 0; i < n; i++) {
		struct value v = value_get(&rd);
		ret_values[i] = v.type == VALUE_INT ? history_int(v.i) : (struct history_value){0};
	}
	return n;
}

static void result_of(struct client *c, const struct sql_answer *a, struct history_result *r,
		      struct history_value *values, struct history_micro *micros,
		      struct history_balance *balances, bool *ret_sound)
{
	struct sql_result_cursor cursor;
	struct sql_result one;
	size_t used = 0;
	unsigned i = 0;

	sql_result_cursor_init(&cursor, a);
	*ret_sound = true;
	for (; sql_result_next(&cursor, &one) == 1; i++) {
		size_t n = one.kind == SQL_ROWS ? ints_of(&one, values + used, LIST_MAX - used) : 0;
		if (c->kind == HISTORY_APPEND && i < c->call.micros_n) {
			micros[i] = c->call.micros[i];
			if (!micros[i].append && one.kind != SQL_ROWS)
				*ret_sound = false;
			micros[i].list = micros[i].append ? NULL : values + used;
			micros[i].list_n = n;
		} else if (c->call.op == HISTORY_READ && one.kind == SQL_ROWS) {
			r->value = n > 0 ? values[0] : (struct history_value){0};
			r->count = n > 0 ? values[0].i : 0;
			r->list = values;
			r->list_n = n;
			for (size_t b = 0; c->kind == HISTORY_BANK && b < n / 2; b++)
				balances[b] = (struct history_balance){values[2 * b],
								       values[2 * b + 1].i};
			r->balances = balances;
			r->balances_n = n / 2;
		} else if (c->call.op == HISTORY_CAS || c->call.op == HISTORY_TRANSFER) {
			r->not_done = one.changes == 0;
		}
		used += n;
	}
	if (c->kind == HISTORY_APPEND) {
		r->micros = micros;
		r->micros_n = c->call.micros_n;
		*ret_sound &= i == c->call.micros_n;
	} else {
		*ret_sound &= i == 1;
	}
	/* Keep only the fields that this kind of history uses. */
	if (c->kind != HISTORY_SET)
		r->list = NULL, r->list_n = 0;
	if (c->kind != HISTORY_BANK)
		r->balances = NULL, r->balances_n = 0;
	if (c->kind != HISTORY_REGISTER || c->call.op != HISTORY_READ)
		r->value = (struct history_value){0};
	if (c->kind != HISTORY_COUNTER)
		r->count = 0;
}

static void next_in(struct client *c, uint64_t us);

/* A stale node may not have the table yet, and may say so to a client that has seen nothing
 * newer. */
static bool may_lack_table(const struct client *c, int status, const struct sql_answer *a)
{
	return status == ERR_SQL && !c->s.write && c->call.level != HISTORY_LINEARIZABLE &&
	       (c->call.level == HISTORY_STALE || c->s.min_index == 0) &&
	       strncmp((const char *)a->message.p, "no such table", 13) == 0;
}

static void completed(struct session *s, int status, const struct sql_answer *a)
{
	static struct history_value values[LIST_MAX];
	struct client *c = (struct client *)s;
	struct clients *all = s->w->clients;
	struct history_micro micros[MICROS_MAX];
	struct history_balance balances[ACCOUNTS + 1];
	struct history_result r = {0};
	enum history_outcome outcome = HISTORY_OK;
	bool sound = true;
	struct err e;

	if (status == 0)
		result_of(c, a, &r, values, micros, balances, &sound);
	if (status == ERR_UNKNOWN_OUTCOME || !sound)
		outcome = HISTORY_UNKNOWN;
	else if (status != 0)
		outcome = HISTORY_FAIL;
	if (status != 0 && status != ERR_UNKNOWN_OUTCOME && status != ERR_TIMEOUT &&
	    !may_lack_table(c, status, a))
		world_fail(s->w, "client %u: unexpected answer %s: %.*s", c->number,
			   err_name(status), a ? (int)a->message.n : 0,
			   a ? (const char *)a->message.p : "");
	world_trace(s->w, "client %u: %s %s%s", c->number, history_op_name(c->call.op),
		    outcome == HISTORY_OK     ? "ok"
		    : outcome == HISTORY_FAIL ? "failed"
					      : "unknown",
		    r.not_done ? " (not done)" : "");
	must(s->w,
	     history_complete(all->histories[c->kind], c->number, outcome,
			      outcome == HISTORY_OK ? &r : NULL, &e),
	     &e);
	world_note(s->w, c->number, 700 + (unsigned)outcome);
	agent_counters[outcome != HISTORY_OK ? COUNT_UNKNOWN
		       : s->write	     ? COUNT_WRITES
					     : COUNT_READS]++;
	c->successes += outcome == HISTORY_OK && s->write;
	next_in(c, world_delay(s->w, 15000));
}

/* --- requests --- */

static struct history_value new_value(struct client *c)
{
	return history_int((int64_t)c->number * 1000000 + ++c->made);
}

/* Lists stay short: after some time all clients move on to new ones. */
static struct history_value a_list(struct client *c)
{
	struct world *w = c->s.w;

	return history_int((int64_t)(w->now_us / 4000000 * 3 + world_random(w, 3)));
}

static void choose(struct client *c, bool read)
{
	struct world *w = c->s.w;
	struct history_call *k = &c->call;
	uint64_t level = world_random(w, 10);

	*k = (struct history_call){.op = HISTORY_READ};
	k->level = level < 4 ? HISTORY_LINEARIZABLE : level < 8 ? HISTORY_SESSION : HISTORY_STALE;
	if (c->kind == HISTORY_REGISTER)
		k->key = history_int((int64_t)world_random(w, REGISTERS));
	if (c->kind == HISTORY_APPEND) {
		k->op = HISTORY_TXN;
		k->micros = c->micros;
		k->micros_n = 1 + world_random(w, MICROS_MAX);
		for (size_t i = 0; i < k->micros_n; i++) {
			bool append = !read && (i == 0 || world_chance(w, 500));
			c->micros[i] = (struct history_micro){.append = append, .key = a_list(c)};
			if (append)
				c->micros[i].value = new_value(c);
		}
	}
	if (read)
		return;
	k->level = HISTORY_LINEARIZABLE;
	switch (c->kind) {
	case HISTORY_REGISTER:
		k->op = world_chance(w, 500) ? HISTORY_WRITE : HISTORY_CAS;
		k->value = new_value(c);
		if (k->op == HISTORY_CAS)
			k->expected =
				history_int((int64_t)(1 + world_random(w, CLIENTS_MAX)) * 1000000 +
					    (int64_t)world_random(w, (uint64_t)c->made + 2));
		break;
	case HISTORY_BANK:
		k->op = HISTORY_TRANSFER;
		k->from = history_int((int64_t)world_random(w, ACCOUNTS));
		k->to = history_int((k->from.i + 1 + (int64_t)world_random(w, ACCOUNTS - 1)) %
				    ACCOUNTS);
		k->amount = 1 + (int64_t)world_random(w, 60);
		break;
	case HISTORY_SET:
		k->op = HISTORY_ADD;
		k->value = new_value(c);
		break;
	case HISTORY_COUNTER:
		k->op = HISTORY_ADD;
		k->amount = 1 + (int64_t)world_random(w, 5);
		break;
	default:
		break;
	}
}

/* Writes the call as SQL statements. */
static unsigned statements_of(const struct client *c, struct session_statement *st, struct value *v)
{
	const struct history_call *k = &c->call;

	for (size_t i = 0; c->kind == HISTORY_APPEND && i < k->micros_n; i++) {
		const struct history_micro *m = &k->micros[i];
		v[2 * i] = value_int(m->key.i);
		v[2 * i + 1] = value_int(m->value.i);
		st[i] = (struct session_statement){
			m->append ? "INSERT INTO app(k, v) VALUES(?1, ?2)"
				  : "SELECT v FROM app WHERE k = ?1 ORDER BY id",
			v + 2 * i, m->append ? 2 : 1};
	}
	if (c->kind == HISTORY_APPEND)
		return (unsigned)k->micros_n;
	st->params = v;
	v[0] = value_int(k->key.i);
	v[1] = value_int(k->value.i);
	v[2] = value_int(k->expected.i);
	st->params_n = 0;
	if (k->op == HISTORY_READ) {
		static const char *const reads[HISTORY_KINDS] = {
			[HISTORY_REGISTER] = "SELECT v FROM reg WHERE k = ?1",
			[HISTORY_BANK] = "SELECT id, balance FROM accounts ORDER BY id",
			[HISTORY_SET] = "SELECT v FROM s ORDER BY v",
			[HISTORY_COUNTER] = "SELECT n FROM c WHERE id = 0",
		};
		st->text = reads[c->kind];
		st->params_n = c->kind == HISTORY_REGISTER;
	} else if (k->op == HISTORY_WRITE) {
		st->text = "INSERT INTO reg(k, v) VALUES(?1, ?2)"
			   " ON CONFLICT(k) DO UPDATE SET v = excluded.v";
		st->params_n = 2;
	} else if (k->op == HISTORY_CAS) {
		st->text = "UPDATE reg SET v = ?2 WHERE k = ?1 AND v = ?3";
		st->params_n = 3;
	} else if (k->op == HISTORY_TRANSFER) {
		st->text = "UPDATE accounts SET balance = balance + CASE id WHEN ?1 THEN -?3 ELSE "
			   "?3 END FROM (SELECT balance AS had FROM accounts WHERE id = ?1) WHERE "
			   "id IN (?1, ?2) AND had >= ?3";
		v[0] = value_int(k->from.i);
		v[1] = value_int(k->to.i);
		v[2] = value_int(k->amount);
		st->params_n = 3;
	} else if (c->kind == HISTORY_SET) {
		st->text = "INSERT INTO s VALUES(?1)";
		v[0] = value_int(k->value.i);
		st->params_n = 1;
	} else {
		st->text = "UPDATE c SET n = n + ?1 WHERE id = 0";
		v[0] = value_int(k->amount);
		st->params_n = 1;
	}
	return 1;
}

static void ask(struct client *c)
{
	struct world *w = c->s.w;
	struct session_statement st[MICROS_MAX];
	struct value values[2 * MICROS_MAX];
	unsigned n = statements_of(c, st, values);
	bool read = c->call.op == HISTORY_READ;
	struct err e;

	if (c->kind == HISTORY_APPEND) {
		read = true;
		for (size_t i = 0; i < c->call.micros_n; i++)
			read &= !c->micros[i].append;
	}
	must(w, history_invoke(w->clients->histories[c->kind], c->number, &c->call, &e), &e);
	/* Reads go to any node; a write goes to the node where the last one succeeded. */
	if (read && world_chance(w, 700))
		c->s.node = 1 + (uint32_t)world_random(w, w->all_n);
	session_ask(&c->s, spaces[c->kind],
		    read		   ? SQL_READ
		    : world_chance(w, 700) ? SQL_WRITE
					   : SQL_AUTO,
		    sql_level(c->call.level), st, n, ASK_US, completed);
}

static void fire_next(struct world *w, struct event *ev)
{
	struct client *c = ev->p;

	event_free(ev);
	if (w->clients->stopped)
		return;
	choose(c, world_chance(w, 400));
	ask(c);
}

static void next_in(struct client *c, uint64_t us)
{
	struct event *ev = event_new(c->s.w, fire_next, us);

	ev->p = c;
	event_push(c->s.w, ev);
}

/* --- beginning and end --- */

/* Besides the workloads, an administrator creates and drops namespaces and tables, and sends
 * statements that fail. */
static void admin_next(struct session *s, int status, const struct sql_answer *a);

static void fire_admin(struct world *w, struct event *ev)
{
	static const char *const texts[] = {
		"CREATE TABLE t%llu(a INTEGER PRIMARY KEY, b TEXT UNIQUE)",
		"INSERT INTO t%llu VALUES(1, 'x'), (2, 'y')",
		"INSERT INTO t%llu VALUES(3, 'z'), (1, 'again')", /* fails */
		"UPDATE t%llu SET b = b || hex(randomblob(300)) WHERE a > 0",
		"ALTER TABLE t%llu ADD COLUMN c DEFAULT 7",
		"CREATE INDEX i%llu ON t1(a)",
		"INSERT INTO t%llu(b) SELECT hex(randomblob(1000)) FROM t1",
		"DELETE FROM t%llu WHERE a %% 2",
		"DROP TABLE t%llu",
	};
	struct clients *all = w->clients;
	struct session_statement st = {0};
	char text[128], space[32];
	unsigned long long n = 1 + world_random(w, 3);

	event_free(ev);
	if (all->stopped)
		return;
	snprintf(space, sizeof space, "extra%llu", 1 + (unsigned long long)world_random(w, 3));
	if (world_chance(w, 250))
		snprintf(text, sizeof text, "DROP NAMESPACE %s", space);
	else if (world_chance(w, 400))
		snprintf(text, sizeof text, "CREATE NAMESPACE %s", space);
	else
		snprintf(text, sizeof text, texts[world_random(w, sizeof texts / sizeof texts[0])],
			 n);
	st.text = text;
	session_ask(&all->setup, strstr(text, "NAMESPACE") ? "main" : space,
		    world_chance(w, 500) ? SQL_WRITE : SQL_AUTO, SQL_SESSION, &st, 1, ASK_US,
		    admin_next);
}

static void admin_next(struct session *s, int status, const struct sql_answer *a)
{
	struct world *w = s->w;

	/* An index belongs to one group, and the next namespace may be in another. */
	s->min_index = 0;
	if (status != 0 && status != ERR_UNKNOWN_OUTCOME && status != ERR_TIMEOUT &&
	    status != ERR_SQL && status != ERR_NOT_FOUND && status != ERR_EXISTS)
		world_fail(w, "admin: %s: %.*s", err_name(status), a ? (int)a->message.n : 0,
			   a ? (const char *)a->message.p : "");
	event_push(w, event_new(w, fire_admin, world_delay(w, 60000)));
}

static void setup_next(struct session *s, int status, const struct sql_answer *a)
{
	struct clients *all = s->w->clients;

	if (status == 0)
		all->setup_at++;
	else if (status != ERR_UNKNOWN_OUTCOME && status != ERR_TIMEOUT)
		world_fail(s->w, "setting up: %s: %.*s", err_name(status),
			   a ? (int)a->message.n : 0, a ? (const char *)a->message.p : "");
	if (all->setup_at == setup_steps_n(all->w)) {
		all->ready = true;
		for (unsigned i = 0; i < all->n; i++)
			next_in(&all->row[i], world_random(s->w, 20000));
		if (world_chance(s->w, 500))
			event_push(s->w, event_new(s->w, fire_admin, 50000));
		tellers_begin(s->w);
		isolated_begin(s->w);
		scribes_begin(s->w);
		definer_begin(s->w);
		placer_begin(s->w);
		tills_begin(s->w);
		return;
	}
	struct session_statement st = {.text = setup_steps[all->setup_at].text};
	session_ask(s, setup_steps[all->setup_at].space, SQL_WRITE, SQL_SESSION, &st, 1, ASK_US,
		    setup_next);
}

static void fire_setup(struct world *w, struct event *ev)
{
	event_free(ev);
	setup_next(&w->clients->setup, ERR_TIMEOUT, NULL);
}

void clients_init(struct world *w)
{
	struct clients *all = calloc(1, sizeof *all);
	struct history_balance accounts[ACCOUNTS];
	struct err e;

	assert(all);
	w->clients = all;
	all->w = w;
	for (unsigned i = 0; i < ACCOUNTS; i++)
		accounts[i] = (struct history_balance){history_int(i), 100};
	for (unsigned k = 0; k < HISTORY_KINDS; k++) {
		struct history_options o = {.kind = (enum history_kind)k};
		if (k == HISTORY_BANK) {
			o.accounts = accounts;
			o.accounts_n = ACCOUNTS;
			o.no_overdraft = true;
		}
		must(w, history_new(&all->histories[k], &o, &e), &e);
	}
	all->n = 5 + (unsigned)world_random(w, CLIENTS_MAX - 4);
	uint64_t shift = world_random(w, HISTORY_KINDS);
	for (unsigned i = 0; i < all->n; i++) {
		struct client *c = &all->row[i];
		session_init(&c->s, w, 100 + i);
		c->number = i + 1;
		c->kind = (enum history_kind)((i + shift) % HISTORY_KINDS);
	}
	session_init(&all->setup, w, 1);
	event_push(w, event_new(w, fire_setup, 100000));
}

void clients_done(struct world *w)
{
	struct clients *all = w->clients;

	for (unsigned k = 0; k < HISTORY_KINDS; k++)
		history_free(all->histories[k]);
	for (unsigned i = 0; i < all->n; i++)
		session_done(&all->row[i].s);
	session_done(&all->setup);
	free(all);
}

bool clients_ready(const struct world *w)
{
	return w->clients->ready;
}

void clients_stop(struct world *w)
{
	w->clients->stopped = true;
}

bool clients_idle(const struct world *w)
{
	bool busy = w->clients->setup.busy;

	for (unsigned i = 0; i < w->clients->n; i++)
		busy |= w->clients->row[i].s.busy;
	return !busy;
}

uint64_t clients_least_successes(const struct world *w)
{
	uint64_t least = UINT64_MAX;

	for (unsigned i = 0; i < w->clients->n; i++)
		if (w->clients->row[i].successes < least)
			least = w->clients->row[i].successes;
	return least;
}

void clients_forget_successes(struct world *w)
{
	for (unsigned i = 0; i < w->clients->n; i++)
		w->clients->row[i].successes = 0;
}

/* At the end every client reads its data once more, each from a different node. */
static void last_read_done(struct session *s, int status, const struct sql_answer *a)
{
	if (status != 0)
		world_fail(s->w, "a last read failed with %s in a cluster without faults",
			   err_name(status));
	completed(s, status, a);
	s->w->clients->finals--;
}

void clients_last_reads(struct world *w)
{
	struct clients *all = w->clients;

	for (unsigned i = 0; i < all->n; i++) {
		struct client *c = &all->row[i];
		struct session_statement st[MICROS_MAX];
		struct value values[2 * MICROS_MAX];
		struct err e;
		choose(c, true);
		c->call.level = HISTORY_LINEARIZABLE;
		c->s.node = 1 + i % w->nodes_n;
		must(w, history_invoke(all->histories[c->kind], c->number, &c->call, &e), &e);
		all->finals++;
		session_ask(&c->s, spaces[c->kind], SQL_READ, SQL_LINEARIZABLE, st,
			    statements_of(c, st, values), ASK_US, last_read_done);
	}
}

bool clients_read_all(const struct world *w)
{
	return w->clients->finals == 0;
}

void clients_judge(struct world *w)
{
	for (unsigned k = 0; k < HISTORY_KINDS && !w->failure[0]; k++) {
		struct judgement j = {0};
		struct verdict_limits limits = {.steps = 20000000, .memory_bytes = 256u << 20};
		struct err e;
		if (history_judge(w->clients->histories[k], &limits, &j, &e) < 0)
			world_fail(w, "%s: %s", history_kind_name((enum history_kind)k), e.text);
		else if (j.verdict == VERDICT_VIOLATED)
			world_fail(w, "%s: %s: %.700s", history_kind_name((enum history_kind)k),
				   j.summary, j.explanation ? j.explanation : "");
		if (w->trace && w->failure[0])
			history_write(w->clients->histories[k], stdout, NULL);
		agent_counters[COUNT_UNDECIDED] += j.verdict == VERDICT_UNDECIDED;
		judgement_done(&j);
	}
}
