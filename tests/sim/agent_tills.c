/* Offline writes: tills sell at replicas whose lines go down, while an office writes at the voters.
 *
 * Every transaction adds one row with a token of its own to a journal. After healing:
 *   - A token that was acknowledged is in the journal once or, if it was only queued, listed as a
 *     conflict instead. One that was refused is in neither.
 *   - The stock is what the journal adds up to, and constraints hold.
 *   - A seat has been given away at most once.
 *   - A price was overwritten only by somebody who had seen it, or it is listed.
 *   - Keys generated offline have not collided.
 *   - No write at a replica has overtaken its queue.
 * The digests at the end of a run show that all nodes have the same rows.
 *
 * A replica whose disk is emptied loses its queue, so those writes may be missing.
 */
#include "tests/sim/agent_session.h"

#include "agent/request/base/service.h"
#include "common/proto/merge.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define SPACE "shop"
#define CONFLICTS "\"" MERGE_CONFLICTS "\""
#define ASK_US 3000000
#define PAUSE_US 60000
#define TILLS_MAX 6
#define TOKENS_MAX 4096
#define STATEMENTS 3

enum outcome { PERHAPS, REFUSED, QUEUED, REPLICATED };

struct token {
	enum outcome outcome;
	uint32_t node;	/* where it was queued */
	uint64_t wipes; /* … and how often that disk had been emptied */
	bool overtaken; /* a later write of its till was replicated without it */
	unsigned applied, listed, in_doubt;
	bool executed; /* according to its conflict */
};

struct till {
	struct session s;
	uint32_t home;
	unsigned token, last_queued;
	uint64_t line_us; /* when its replica is cut off next */
};

struct tills {
	struct till row[TILLS_MAX];
	unsigned n, step;
	bool stopped, judged;
	struct token tokens[TOKENS_MAX];
	unsigned tokens_n;
};

static const struct {
	const char *space, *text;
} setup[] = {
	{"main", "CREATE NAMESPACE IF NOT EXISTS " SPACE},
	{"main", "ALTER NAMESPACE " SPACE " WITH (CONFLICTS = 'MERGE')"},
	{SPACE, "CREATE TABLE IF NOT EXISTS stock(id INTEGER PRIMARY KEY, n INT CHECK(n >= 0))"},
	{SPACE, "CREATE TABLE IF NOT EXISTS price(id INTEGER PRIMARY KEY, token)"},
	{SPACE, "CREATE TABLE IF NOT EXISTS seat(id PRIMARY KEY, token) WITHOUT ROWID"},
	{SPACE, "CREATE TABLE IF NOT EXISTS customer(id INTEGER PRIMARY KEY, code UNIQUE)"},
	{SPACE, "CREATE TABLE IF NOT EXISTS card(id INTEGER PRIMARY KEY, customer REFERENCES "
		"customer ON DELETE CASCADE)"},
	{SPACE, "INSERT OR IGNORE INTO stock VALUES(0, 0), (1, 0), (2, 0)"},
	{SPACE, "INSERT OR IGNORE INTO price VALUES(0, 0), (1, 0), (2, 0)"},
	{SPACE, "INSERT OR IGNORE INTO seat WITH RECURSIVE s(i) AS (VALUES(0) UNION ALL SELECT "
		"i + 1 FROM s WHERE i < 99) SELECT i, NULL FROM s"},
	{SPACE, "ALTER TABLE stock ALTER COLUMN n SET (CONFLICTS = 'ADD')"},
	{SPACE, "ALTER TABLE seat SET (CONFLICTS = 'REJECT')"},
	/* Last, so that a replica that has only a part of the shop sells nothing. */
	{SPACE, "CREATE TABLE IF NOT EXISTS journal(id INTEGER PRIMARY KEY, token, kind, item, "
		"value, note)"},
};
#define SETUP_STEPS (sizeof setup / sizeof setup[0])

/* ?1 is the token, ?2 a random number. */
#define JOURNAL "INSERT INTO journal(token, kind, item, value) "
static const char *const sales[][2] = {
	{JOURNAL "VALUES(?1, 'stock', ?2 % 3, -1 - ?2 % 5)",
	 "UPDATE stock SET n = n - 1 - ?2 % 5 WHERE id = ?2 % 3"},
	{JOURNAL "VALUES(?1, 'stock', ?2 % 3, 1 + ?2 % 5)",
	 "UPDATE stock SET n = n + 1 + ?2 % 5 WHERE id = ?2 % 3"},
	{JOURNAL "SELECT ?1, 'price', id, token FROM price WHERE id = ?2 % 3",
	 "UPDATE price SET token = ?1 WHERE id = ?2 % 3"},
	{JOURNAL "SELECT ?1, 'seat', min(id), ?2 FROM seat WHERE token IS NULL",
	 "UPDATE seat SET token = ?1 WHERE id = (SELECT min(id) FROM seat WHERE token IS NULL) "
	 "AND ?2 >= 0"},
	{JOURNAL "VALUES(?1, 'customer', ?2 % 7, 0)",
	 "INSERT OR IGNORE INTO customer(code) VALUES(?2 % 7)"},
	{JOURNAL "VALUES(?1, 'card', ?2 % 7, 0)",
	 "INSERT INTO card(customer) SELECT id FROM customer WHERE code >= ?2 % 7"},
	{JOURNAL "VALUES(?1, 'gone', ?2 % 7, 0)", "DELETE FROM customer WHERE code = ?2 % 7"},
	{JOURNAL "VALUES(?1, 'note', 0, ?2)",
	 "UPDATE journal SET note = randomblob(?2 * 10) WHERE id = last_insert_rowid()"},
};

/* Each returns the rows that break a rule. */
static const struct {
	const char *rule, *query;
} rules[] = {
	{"the stock does not add up",
	 "SELECT id FROM stock WHERE n < 0 OR n <> (SELECT total(value) FROM journal WHERE kind = "
	 "'stock' AND item = stock.id)"},
	{"a card has no customer",
	 "SELECT id FROM card WHERE customer NOT IN (SELECT id FROM customer)"},
	{"a seat was given away twice",
	 "SELECT j.token FROM journal j JOIN seat ON seat.id = item WHERE kind = 'seat' AND "
	 "j.token IS NOT seat.token"},
	{"a price has disappeared silently",
	 "SELECT token FROM journal WHERE kind = 'price' EXCEPT SELECT token FROM price EXCEPT "
	 "SELECT value FROM journal WHERE kind = 'price' EXCEPT SELECT cluster ->> 'token' "
	 "FROM " CONFLICTS " WHERE loser = 'cluster' AND table_name = 'price'"},
	{"generated keys have collided",
	 "SELECT id FROM " CONFLICTS " WHERE operation = 'insert' AND cluster ->> 'id' = offline "
	 "->> 'id' AND reason NOT IN ('unknown', 'executed') AND NOT ?1"},
};
#define RULES (sizeof rules / sizeof rules[0])

/* Returns the token, and 0 for the journal, 1 for a conflict, 2 for a conflict whose write may have
 * been executed on another way, or 3 if it was. */
#define WHEREABOUTS                                                                            \
	"SELECT token, 0 FROM journal UNION ALL SELECT offline ->> 'token', CASE reason WHEN " \
	"'unknown' THEN 2 WHEN 'executed' THEN 3 ELSE 1 END FROM " CONFLICTS                   \
	" WHERE table_name = 'journal' AND operation = 'insert'"

static bool result_at(const struct sql_answer *a, unsigned at, struct sql_result *ret)
{
	struct sql_result_cursor cursor;

	sql_result_cursor_init(&cursor, a);
	for (unsigned i = 0; i <= at; i++)
		if (sql_result_next(&cursor, ret) != 1)
			return false;
	return ret->kind == SQL_ROWS;
}

/* --- selling --- */

static void fire_sale(struct world *w, struct event *ev);

static void sell_later(struct till *t)
{
	struct world *w = t->s.w;
	/* A busy office would always be the last writer. */
	uint64_t pause_us = t->home <= w->nodes_n && w->seed % 3 ? 10 * PAUSE_US : PAUSE_US;
	if (w->calm && t->s.local_only)
		pause_us /= 10; /* a merge takes only milliseconds */
	struct event *ev = event_new(w, fire_sale, world_delay(w, pause_us));

	ev->p = t;
	event_push(w, ev);
}

static bool has_lost_queue(const struct world *w, const struct token *k)
{
	return k->outcome == QUEUED && w->nodes[k->node - 1].wipes != k->wipes;
}

static void sold(struct session *s, int status, const struct sql_answer *a)
{
	struct till *t = (struct till *)s;
	struct token *tokens = s->w->tills->tokens, *k = &tokens[t->token];
	struct sql_result previous;

	k->outcome = status == ERR_UNKNOWN_OUTCOME ? PERHAPS
		     : status			   ? REFUSED
		     : a && a->queued		   ? QUEUED
						   : REPLICATED;
	world_trace(s->w, "token %u at node %u: %s%s %.*s", t->token, s->node, err_name(status),
		    k->outcome == QUEUED ? ", queued" : "", a ? (int)a->message.n : 0,
		    a ? (const char *)a->message.p : "");
	if (k->outcome == REPLICATED && s->local_only && t->last_queued &&
	    !has_lost_queue(s->w, &tokens[t->last_queued]) && result_at(a, 2, &previous))
		tokens[t->last_queued].overtaken |= previous.rows_n == 0;
	if (k->outcome == QUEUED) {
		agent_counters[COUNT_QUEUED]++;
		/* The disk may have been emptied while the answer was on its way. */
		k->wipes = s->node == t->home ? k->wipes : UINT64_MAX;
		t->last_queued = t->token;
	}
	sell_later(t);
}

static void fire_line(struct world *w, struct event *ev)
{
	struct till *t = ev->p;
	struct process *p = &w->nodes[t->home - 1];

	if (!w->calm)
		faults_set_line(p, !p->line_down);
	if (w->calm || !p->line_down) {
		t->line_us = w->now_us + world_between(w, 100000, 3000000);
		event_free(ev);
		return;
	}
	ev->at_us = w->now_us + world_between(w, 2500000, 8000000);
	event_push(w, ev);
}

/* The line goes down while a write is on its way, so that its outcome may be unknown. */
static void endanger(struct world *w, struct till *t)
{
	if (w->now_us < t->line_us)
		return;
	struct event *ev = event_new(w, fire_line, world_delay(w, 500));
	t->line_us = NEVER;
	ev->p = t;
	event_push(w, ev);
}

static void fire_sale(struct world *w, struct event *ev)
{
	struct tills *all = w->tills;
	struct till *t = ev->p;

	event_free(ev);
	if (all->stopped || all->tokens_n + 1 == TOKENS_MAX)
		return;
	t->token = ++all->tokens_n;
	all->tokens[t->token] =
		(struct token){.node = t->home, .wipes = w->nodes[t->home - 1].wipes};

	const char *const *sale = sales[world_random(w, sizeof sales / sizeof sales[0])];
	const struct value params[] = {value_int(t->token),
				       value_int((int64_t)world_random(w, 1000)),
				       value_int(t->last_queued)};
	const struct session_statement st[STATEMENTS] = {
		{sale[0], params, 2},
		{sale[1], params, 2},
		{"SELECT 1 FROM journal WHERE token = ?3", params, 3}};
	t->s.node = t->home;
	endanger(w, t);
	session_ask(&t->s, SPACE, SQL_WRITE, SQL_SESSION, st, STATEMENTS, ASK_US, sold);
}

static void open_shop(struct world *w)
{
	for (unsigned i = 0; i < w->tills->n; i++) {
		struct till *t = &w->tills->row[i];
		t->line_us = t->s.local_only ? w->now_us + world_random(w, 1500000) : NEVER;
		sell_later(t);
	}
}

static void set_up(struct session *s, int status, const struct sql_answer *a)
{
	struct tills *all = s->w->tills;

	if (status != 0 && status != ERR_UNKNOWN_OUTCOME && status != ERR_TIMEOUT)
		world_fail(s->w, "the shop: %s: %.*s", err_name(status), a ? (int)a->message.n : 0,
			   a ? (const char *)a->message.p : "");
	all->step += status == 0 && a;
	s->min_index = 0;
	if (all->step == SETUP_STEPS) {
		open_shop(s->w);
		return;
	}
	const struct session_statement st = {.text = setup[all->step].text};
	session_ask(s, setup[all->step].space, SQL_WRITE, SQL_SESSION, &st, 1, ASK_US, set_up);
}

void tills_init(struct world *w)
{
	w->tills = calloc(1, sizeof *w->tills);
	assert(w->tills);
}

static void add_till(struct world *w, uint32_t home, bool local_only)
{
	struct till *t = &w->tills->row[w->tills->n++];

	session_init(&t->s, w, 0x7111 + w->tills->n);
	t->home = home;
	t->s.local_only = local_only;
	t->s.flags = local_only ? 0 : SQL_OFFLINE;
}

/* At each replica, one till stays there, as clients of HTTP do, and one also tries other nodes. */
void tills_begin(struct world *w)
{
	if (!w->tills)
		return;
	add_till(w, 1, false);
	for (uint32_t id = w->nodes_n + 1; id <= w->all_n; id++) {
		if (replica_is_filtered(&w->nodes[id - 1]))
			continue;
		add_till(w, id, true);
		add_till(w, id, false);
	}
	if (w->tills->n > 1) {
		set_up(&w->tills->row[0].s, 0, NULL);
		return;
	}
	tills_done(w);
}

void tills_done(struct world *w)
{
	for (unsigned i = 0; w->tills && i < w->tills->n; i++)
		session_done(&w->tills->row[i].s);
	free(w->tills);
	w->tills = NULL;
}

void tills_stop(struct world *w)
{
	if (w->tills)
		w->tills->stopped = true;
}

static bool has_queue(const struct process *p)
{
	struct namespace_list_row row;
	char path[64];
	uint64_t bytes;

	if (!p->node || p->opening ||
	    !namespace_list_find(p->node->service.namespace_list, slice_str(SPACE), &row))
		return true;
	snprintf(path, sizeof path, "d/offline/ns-%" PRIu64 ".queue", row.id);
	return faulty_size(p->faulty, path, &bytes);
}

bool tills_idle(const struct world *w)
{
	for (unsigned i = 0; w->tills && i < w->tills->n; i++)
		if (w->tills->row[i].s.busy)
			return false;
	return true;
}

bool tills_merged(const struct world *w)
{
	for (unsigned i = 1; w->tills && i < w->tills->n; i++)
		if (has_queue(&w->nodes[w->tills->row[i].home - 1]))
			return false;
	return true;
}

/* --- the checks --- */

static const char *fault_of(const struct world *w, const struct token *k)
{
	if (k->applied > 1)
		return "was applied twice";
	if (k->outcome == REFUSED && k->applied + k->listed + k->in_doubt)
		return "was refused, but has had an effect";
	if (k->applied && k->listed)
		return "is both applied and listed as a conflict";
	if (k->executed && !k->applied)
		return "is listed as executed, but is missing";
	if (k->outcome == REPLICATED && !k->applied)
		return "was reported as replicated, but is missing";
	if (k->outcome == QUEUED && !has_lost_queue(w, k) &&
	    !(k->applied + k->listed + k->in_doubt))
		return "was queued, but is neither applied nor listed as a conflict";
	return k->overtaken && k->applied + k->in_doubt
		       ? "was overtaken by a later write at its replica"
		       : NULL;
}

static void judge(struct session *s, int status, const struct sql_answer *a)
{
	struct world *w = s->w;
	struct tills *all = w->tills;
	struct sql_result r;

	if (status == ERR_TIMEOUT) {
		tills_last_reads(w);
		return;
	}
	if (status || !result_at(a, RULES, &r) || r.truncated) {
		world_fail(w, "the shop cannot be read: %s: %.*s", err_name(status),
			   a ? (int)a->message.n : 0, a ? (const char *)a->message.p : "");
		return;
	}
	for (uint64_t i = 0; i < r.rows_n; i++) {
		struct token *k = &all->tokens[value_get(&r.values).i];
		int64_t where = value_get(&r.values).i;
		++*(where == 0 ? &k->applied : where == 1 ? &k->listed : &k->in_doubt);
		k->executed |= where == 3;
		agent_counters[COUNT_CONFLICTS] += where > 0;
	}
	for (unsigned i = 1; i <= all->tokens_n; i++)
		if (fault_of(w, &all->tokens[i]))
			world_fail(w, "the write with token %u %s", i,
				   fault_of(w, &all->tokens[i]));
	for (unsigned i = 0; i < RULES && result_at(a, i, &r); i++)
		if (r.rows_n)
			world_fail(w, "%s (%" PRId64 ")", rules[i].rule, value_get(&r.values).i);
	all->judged = true;
}

void tills_last_reads(struct world *w)
{
	struct session_statement st[RULES + 1] = {[RULES] = {.text = WHEREABOUTS}};
	struct value wiped = value_int(0);

	if (!w->tills)
		return;
	/* An emptied replica starts its range of keys again, while its last batch may be in
	 * transit. */
	for (unsigned i = w->nodes_n; i < w->all_n; i++)
		wiped.i += (int64_t)w->nodes[i].wipes;
	for (unsigned i = 0; i < RULES; i++)
		st[i] = (struct session_statement){rules[i].query, &wiped, i == RULES - 1};
	session_ask(&w->tills->row[0].s, SPACE, SQL_READ, SQL_LINEARIZABLE, st, RULES + 1, ASK_US,
		    judge);
}

bool tills_read_all(const struct world *w)
{
	return !w->tills || w->tills->judged;
}
