/* Random transactions of several clients, in batches as a leader runs them, against a model that
 * knows what each of them must see: no dirty read, no lost update, one snapshot until the first
 * write, and a follower that comes to the same. DROVER_SEED repeats a run. */
#include "agent/store/transaction/transaction.h"
#include "common/clock.h"
#include "tests/unit/kits/store_rig.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLIENTS 6
#define ROWS 12
#define ROUNDS 6000
#define AIR_MAX 3 /* entries without consensus */

enum action { READ, WRITE, DELETE, COMMIT, ROLLBACK, ALONE };

struct client {
	uint64_t id, number, sequence;
	bool open, wrote, dated;
	int64_t snapshot[ROWS]; /* 0: no such row */
	uint64_t since;
	bool own[ROWS];
	int64_t values[ROWS]; /* … of own rows */
	/* The request at hand. */
	enum action action;
	int row;
	int64_t value;
	struct buf message;
	struct sql_request sql;
	struct store_request request;
};

struct world {
	struct rig g;
	uint64_t random, version, next_value;
	int64_t rows[ROWS];	/* as the newest entry leaves them */
	uint64_t changed[ROWS]; /* version */
	struct client clients[CLIENTS];
	uint64_t committed; /* entries */
	unsigned commits, conflicts, locked;
};

static unsigned below(struct world *w, unsigned n)
{
	w->random ^= w->random << 13;
	w->random ^= w->random >> 7;
	w->random ^= w->random << 17;
	return (unsigned)((w->random >> 11) % n);
}

static void settle(struct world *w)
{
	struct err e;

	store_committed(w->g.leader, w->g.log_n);
	while (w->committed < w->g.log_n) {
		w->committed++;
		rig_replay(&w->g, w->g.follower, w->committed, w->committed);
	}
	assert_int_equal(store_flush(w->g.leader, 0, &e), 0);
}

static void prepare(struct world *w, struct client *c)
{
	char text[128] = "";
	struct sql_writer writer;
	enum sql_step step = !c->open		     ? SQL_STEP_FIRST
			     : c->action == COMMIT   ? SQL_STEP_COMMIT
			     : c->action == ROLLBACK ? SQL_STEP_ROLLBACK
						     : SQL_STEP_NEXT;

	if (c->action == ALONE)
		step = SQL_STEP_NONE;
	else if (!c->open)
		c->number++;
	struct sql_request head = {.client = c->id, .step = step, .transaction = c->number};
	if (c->action == COMMIT || c->action == ALONE)
		head.sequence = ++c->sequence;
	if (c->action == READ)
		snprintf(text, sizeof text, "SELECT v FROM t WHERE id=%d", c->row);
	else if (c->action == DELETE)
		snprintf(text, sizeof text, "DELETE FROM t WHERE id=%d", c->row);
	else
		snprintf(text, sizeof text, "REPLACE INTO t(id, v) VALUES(%d, %" PRId64 ")", c->row,
			 c->value);
	bool empty = c->action == COMMIT || c->action == ROLLBACK;
	buf_clear(&c->message);
	sql_request_begin(&writer, &c->message, &head, !empty);
	if (!empty)
		sql_request_add(&writer, slice_str(text), NULL, 0);
	assert_true(sql_request_decode(buf_slice(&c->message), &c->sql));
	c->request.sql = &c->sql;
	(void)w;
}

static void choose(struct world *w, struct client *c)
{
	unsigned prng = below(w, 100);

	c->row = (int)below(w, ROWS);
	c->value = (int64_t)++w->next_value;
	c->action = prng < 35	? READ
		    : prng < 70 ? WRITE
		    : prng < 80 ? DELETE
		    : prng < 95 ? COMMIT
				: ROLLBACK;
	if (!c->open && (c->action == COMMIT || c->action == ROLLBACK))
		c->action = ALONE;
	prepare(w, c);
}

static void forget(struct client *c)
{
	c->open = c->wrote = c->dated = false;
	memset(c->own, 0, sizeof c->own);
}

static const struct client *holder(const struct world *w, const struct client *c, int row)
{
	for (unsigned i = 0; i < CLIENTS; i++)
		if (&w->clients[i] != c && w->clients[i].open && w->clients[i].own[row])
			return &w->clients[i];
	return NULL;
}

static void date(struct world *w, struct client *c)
{
	if (c->dated)
		return;
	c->dated = true;
	c->since = w->version;
	memcpy(c->snapshot, w->rows, sizeof w->rows);
}

static int64_t answer(const struct client *c)
{
	struct sql_answer a = {.results_n = c->request.results_n,
			       .results = buf_slice(&c->request.results)};
	struct sql_result_cursor cursor;
	struct sql_result result;

	sql_result_cursor_init(&cursor, &a);
	assert_int_equal(sql_result_next(&cursor, &result), 1);
	return result.rows_n ? value_get(&result.values).i : 0;
}

static void change(struct world *w, int row, int64_t value)
{
	w->rows[row] = value;
	w->changed[row] = w->version;
}

/* Has this request been served before the batch's writes, in its entry, or behind it? */
static int place(const struct client *c)
{
	if (c->action == ALONE || c->action == COMMIT)
		return 1;
	return c->action == ROLLBACK || (c->action == READ && !c->wrote) ? 0 : 2;
}

static void judge_failure(struct world *w, struct client *c)
{
	int status = c->request.status;

	if (status == ERR_LOCKED) {
		w->locked++;
		assert_non_null(holder(w, c, c->row));
		if (c->action != ALONE)
			c->open = c->wrote = true;
		return;
	}
	if (status != ERR_CONFLICT)
		fail_msg("%s: %s", err_name(status), c->request.err.text);
	/* A ring of those that wait, or a row that was changed by others. */
	assert_true(c->action == WRITE || c->action == DELETE);
	assert_true(holder(w, c, c->row) || (c->dated && w->changed[c->row] > c->since));
	w->conflicts++;
	forget(c);
}

static void judge(struct world *w, struct client *c)
{
	if (c->request.status) {
		judge_failure(w, c);
		return;
	}
	switch (c->action) {
	case READ:
		date(w, c);
		c->open = true;
		assert_int_equal(answer(c), !c->wrote	     ? c->snapshot[c->row]
					    : c->own[c->row] ? c->values[c->row]
							     : w->rows[c->row]);
		break;
	case WRITE:
	case DELETE:
		date(w, c);
		c->open = c->wrote = true;
		/* A row that is not there, to its eyes, is no row to delete. */
		if (c->action == DELETE && !(c->own[c->row] ? c->values : w->rows)[c->row])
			break;
		assert_null(holder(w, c, c->row));
		assert_true(c->own[c->row] || w->changed[c->row] <= c->since);
		c->own[c->row] = true;
		c->values[c->row] = c->action == WRITE ? c->value : 0;
		break;
	case COMMIT:
		w->version++;
		for (int i = 0; i < ROWS; i++) {
			if (!c->own[i])
				continue;
			assert_int_equal(w->rows[i], c->snapshot[i]);
			change(w, i, c->values[i]);
		}
		w->commits++;
		forget(c);
		break;
	case ROLLBACK:
		forget(c);
		break;
	case ALONE:
		assert_null(holder(w, c, c->row));
		w->version++;
		change(w, c->row, c->value);
		break;
	}
}

static void put_into_log(struct world *w, const struct buf *payload)
{
	struct rig *g = &w->g;

	g->log = realloc(g->log, (g->log_n + 1) * sizeof *g->log);
	assert_non_null(g->log);
	struct rig_entry *entry = &g->log[g->log_n++];
	buf_init(&entry->payload, 64 << 20);
	buf_append(&entry->payload, payload->data, payload->len);
	entry->term = 1;
	store_proposed(g->leader, g->log_n, 1);
}

static void play_round(struct world *w)
{
	struct store_request *requests[CLIENTS];
	struct client *asked[CLIENTS];
	size_t n = 0;
	struct buf payload;
	struct err e;

	for (unsigned i = 0; i < CLIENTS; i++) {
		struct client *c = &w->clients[i];
		if (below(w, 3))
			continue;
		choose(w, c);
		asked[n] = c;
		requests[n++] = &c->request;
	}
	if (n == 0)
		return;
	buf_init(&payload, 64 << 20);
	w->g.now_us += 10;
	if (store_execute(w->g.leader, RIG_NS, requests, n, w->g.now_us, &payload, &e))
		fail_msg("execute: %s", e.text);
	if (payload.len)
		put_into_log(w, &payload);
	buf_done(&payload);
	for (int at = 0; at < 3; at++)
		for (size_t i = 0; i < n; i++)
			if (place(asked[i]) == at && asked[i]->request.status != ERR_BUSY) {
				judge(w, asked[i]);
				/* Judged once, though its place may be another now. */
				asked[i]->action = READ;
				asked[i]->request.status = ERR_BUSY;
			}
	if (w->g.log_n > w->committed + below(w, AIR_MAX + 1) || below(w, 10) == 0)
		settle(w);
}

static void compare(struct world *w)
{
	settle(w);
	for (int i = 0; i < ROWS; i++) {
		char sql[100];
		snprintf(sql, sizeof sql, "SELECT coalesce((SELECT v FROM t WHERE id=%d), 0)", i);
		assert_int_equal(rig_look(w->g.leader_dir, RIG_NS, sql), w->rows[i]);
	}
	rig_same(&w->g);
}

static void everybody_sees_what_the_model_says(void **state)
{
	static struct world w;
	const char *seed = getenv("DROVER_SEED");

	(void)state;
	w.random = seed ? strtoull(seed, NULL, 0) : default_seed();
	print_message("DROVER_SEED=%" PRIu64 "\n", w.random);
	rig_open(&w.g, NULL);
	rig_must(&w.g, "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)");
	w.committed = w.g.log_n;
	for (unsigned i = 0; i < CLIENTS; i++) {
		w.clients[i].id = 100 + i;
		buf_init(&w.clients[i].message, 4096);
		buf_init(&w.clients[i].request.results, 65536);
	}
	for (unsigned i = 1; i <= ROUNDS; i++) {
		play_round(&w);
		if (i % 1000 == 0)
			compare(&w);
	}
	print_message("%u commits, %u conflicts, %u locked\n", w.commits, w.conflicts, w.locked);
	assert_true(w.commits > 0 && w.conflicts > 0 && w.locked > 0);
	for (unsigned i = 0; i < CLIENTS; i++) {
		buf_done(&w.clients[i].message);
		buf_done(&w.clients[i].request.results);
	}
	rig_close(&w.g);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(everybody_sees_what_the_model_says),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
