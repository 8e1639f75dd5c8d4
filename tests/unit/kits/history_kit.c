#include "tests/unit/kits/history_kit.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define PROCESSES_MAX 80
#define KEYS_MAX 400
#define LIST_MAX 128
#define STEPS_MAX 4

uint64_t kit_next(uint64_t *random)
{
	uint64_t z = *random += UINT64_C(0x9e3779b97f4a7c15);

	z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
	return z ^ z >> 31;
}

uint64_t kit_below(uint64_t *random, uint64_t n)
{
	return kit_next(random) % n;
}

struct history *kit_history(const char *text)
{
	struct history *h = NULL;
	struct err e = {0};
	size_t n = 0;
	char *file = NULL;
	FILE *f = open_memstream(&file, &n);

	if (text[0] == '(') {
		const char *end = strchr(text, ')');
		fprintf(f, "{\"history\":\"%.*s\",\"version\":1}", (int)(end - text - 1), text + 1);
		text = end + 1;
	}
	for (; *text; text++)
		fputc(*text == '\'' ? '"' : *text, f);
	fclose(f);
	f = fmemopen(file, n, "r");
	int rc = history_read(&h, f, "text", &e);
	fclose(f);
	if (rc)
		fail_msg("%s", e.text);
	free(file);
	return h;
}

void kit_judge(struct history *take_history, enum verdict verdict, const char *anomaly,
	       const char *what, uint64_t seed)
{
	struct judgement j;
	struct err e = {0};
	int rc = history_judge(take_history, NULL, &j, &e);

	if (rc)
		fail_msg("%s: %s (seed %" PRIu64 ")", what, e.text, seed);
	if (j.verdict != verdict || (anomaly && strcmp(j.anomaly, anomaly) != 0)) {
		if (getenv("HISTORY_KEEP"))
			history_write(take_history, stderr, NULL);
		fail_msg("%s: %s (%s), not %s (%s): %s\n%s(seed %" PRIu64 ")", what,
			 verdict_name(j.verdict), j.anomaly, verdict_name(verdict),
			 anomaly ? anomaly : "", j.summary, j.explanation ? j.explanation : "",
			 seed);
	}
	assert_true(strlen(j.summary) > 0);
	assert_int_equal(j.explanation != NULL, verdict != VERDICT_HOLDS);
	judgement_done(&j);
	history_free(take_history);
}

void kit_expect(const char *text, enum verdict verdict, const char *anomaly)
{
	kit_judge(kit_history(text), verdict, anomaly, text, 0);
}

/* --- the database --- */

struct list {
	int64_t values[LIST_MAX];
	uint32_t n;
};

struct op {
	enum history_op op;
	enum history_level level;
	uint32_t key, to; /* to: the other account */
	int64_t value, expected;
	uint32_t steps_n;
	struct {
		bool append;
		uint32_t key;
		int64_t value;
		struct list got;
	} steps[STEPS_MAX];
	/* Set when it has been executed: */
	bool not_done;
	int64_t got;
	struct list list;
	int64_t balances[KEYS_MAX];
};

enum state { IDLE, CALLED, DONE };

struct world {
	struct kit_options o;
	uint64_t random;
	struct history *h;
	int64_t last_value;
	int64_t registers[KEYS_MAX], counters[KEYS_MAX], balances[KEYS_MAX];
	struct list lists[KEYS_MAX];
	uint32_t names[KEYS_MAX]; /* for lists and sets: the current name of each key */
	uint32_t names_n;
	struct op ops[PROCESSES_MAX];
	enum state states[PROCESSES_MAX];
	/* An operation that is executed long after its caller has given up. */
	struct op late;
	bool has_late;
};

static int64_t new_value(struct world *w)
{
	return w->o.values ? (int64_t)kit_below(&w->random, w->o.values) : ++w->last_value;
}

static bool chance(struct world *w, uint32_t percent)
{
	return kit_below(&w->random, 100) < percent;
}

static uint32_t list_of(struct world *w, uint32_t name)
{
	for (uint32_t k = 0; k < w->o.keys; k++) {
		if (w->names[k] == name)
			return k;
	}
	return UINT32_MAX;
}

static void draw_steps(struct world *w, struct op *op)
{
	op->steps_n = 1 + (uint32_t)kit_below(&w->random, STEPS_MAX);
	for (uint32_t i = 0; i < op->steps_n; i++) {
		op->steps[i].append = op->level == HISTORY_LINEARIZABLE && chance(w, 50);
		op->steps[i].key = w->names[kit_below(&w->random, w->o.keys)];
		op->steps[i].value = ++w->last_value;
	}
}

static void draw(struct world *w, struct op *op)
{
	*op = (struct op){.key = (uint32_t)kit_below(&w->random, w->o.keys)};
	op->op = chance(w, 50) ? HISTORY_READ : HISTORY_ADD;
	op->value = new_value(w);
	if (w->o.kind == HISTORY_APPEND)
		op->op = HISTORY_TXN;
	if (w->o.kind == HISTORY_SET)
		op->key = w->names[op->key];
	if (w->o.kind == HISTORY_COUNTER)
		op->value = 1 + (int64_t)kit_below(&w->random, 5);
	if (w->o.kind == HISTORY_BANK && op->op == HISTORY_ADD) {
		op->op = HISTORY_TRANSFER;
		op->to = (uint32_t)kit_below(&w->random, w->o.keys);
		op->value = 1 + (int64_t)kit_below(&w->random, 30);
	}
	if (w->o.kind == HISTORY_REGISTER && op->op == HISTORY_ADD) {
		op->op = chance(w, 50) ? HISTORY_CAS : HISTORY_WRITE;
		op->expected = chance(w, 70) ? w->registers[op->key] : new_value(w);
	}
	if ((op->op == HISTORY_READ || op->op == HISTORY_TXN) && chance(w, w->o.loose_percent))
		op->level = chance(w, 50) ? HISTORY_SESSION : HISTORY_STALE;
	if (op->op == HISTORY_TXN)
		draw_steps(w, op);
}

static void push(struct world *w, uint32_t name, int64_t value)
{
	uint32_t k = list_of(w, name);

	if (k == UINT32_MAX)
		return;
	w->lists[k].values[w->lists[k].n++] = value;
}

/* Replaces each list that is long enough by an empty one with a new name. */
static void give_up_lists(struct world *w)
{
	for (uint32_t k = 0; k < w->o.keys; k++) {
		if (w->lists[k].n < w->o.list_max)
			continue;
		bool used = w->has_late;
		for (uint32_t p = 0; p < w->o.processes; p++)
			used = used || w->states[p] == CALLED;
		if (used && w->lists[k].n < LIST_MAX - 2 * STEPS_MAX)
			continue;
		w->lists[k].n = 0;
		w->names[k] = ++w->names_n;
	}
}

static void get(struct world *w, uint32_t name, struct list *ret_list)
{
	uint32_t k = list_of(w, name);

	/* Operations on abandoned lists were excluded by the caller. */
	assert_true(k != UINT32_MAX);
	*ret_list = w->lists[k];
}

/* Do all its lists still exist? */
static bool is_possible(struct world *w, const struct op *op)
{
	for (uint32_t i = 0; i < op->steps_n; i++) {
		uint32_t k = list_of(w, op->steps[i].key);
		if (k == UINT32_MAX || w->lists[k].n + STEPS_MAX >= LIST_MAX)
			return false;
	}
	if (w->o.kind != HISTORY_SET)
		return true;
	uint32_t k = list_of(w, op->key);
	return k != UINT32_MAX && w->lists[k].n + STEPS_MAX < LIST_MAX;
}

static void do_it(struct world *w, struct op *op)
{
	switch (w->o.kind) {
	case HISTORY_REGISTER:
		op->not_done = op->op == HISTORY_CAS && w->registers[op->key] != op->expected;
		op->got = w->registers[op->key];
		if (op->op != HISTORY_READ && !op->not_done)
			w->registers[op->key] = op->value;
		return;
	case HISTORY_COUNTER:
		op->got = w->counters[op->key];
		if (op->op == HISTORY_ADD)
			w->counters[op->key] += op->value;
		return;
	case HISTORY_BANK:
		memcpy(op->balances, w->balances, sizeof op->balances);
		op->not_done = op->op == HISTORY_TRANSFER && w->balances[op->key] < op->value;
		if (op->op != HISTORY_TRANSFER || op->not_done)
			return;
		w->balances[op->key] -= op->value;
		w->balances[op->to] += op->value;
		return;
	case HISTORY_SET:
		if (op->op == HISTORY_ADD)
			push(w, op->key, op->value);
		else
			get(w, op->key, &op->list);
		return;
	default:
		for (uint32_t i = 0; i < op->steps_n; i++) {
			if (op->steps[i].append)
				push(w, op->steps[i].key, op->steps[i].value);
			else
				get(w, op->steps[i].key, &op->steps[i].got);
		}
	}
}

/* --- recording the history --- */

static void record_call(struct world *w, uint32_t process, const struct op *op)
{
	struct history_micro micros[STEPS_MAX] = {{0}};
	struct history_call call = {.op = op->op,
				    .level = op->level,
				    .key = history_int(op->key),
				    .value = history_int(op->value),
				    .expected = history_int(op->expected),
				    .from = history_int(op->key),
				    .to = history_int(op->to),
				    .amount = op->value,
				    .micros = micros,
				    .micros_n = op->steps_n};

	for (uint32_t i = 0; i < op->steps_n; i++)
		micros[i] = (struct history_micro){.append = op->steps[i].append,
						   .key = history_int(op->steps[i].key),
						   .value = history_int(op->steps[i].value)};
	assert_int_equal(history_invoke(w->h, process, &call, NULL), 0);
}

static void record_result(struct world *w, uint32_t process, const struct op *op)
{
	static struct history_value values[STEPS_MAX][LIST_MAX];
	static struct history_balance balances[KEYS_MAX];
	struct history_micro micros[STEPS_MAX] = {{0}};
	struct history_result r = {.not_done = op->not_done,
				   .value = history_int(op->got),
				   .count = op->got,
				   .micros = micros,
				   .micros_n = op->steps_n,
				   .list = values[0],
				   .list_n = op->list.n,
				   .balances = balances,
				   .balances_n = w->o.keys};

	for (uint32_t i = 0; i < op->list.n; i++)
		values[0][i] = history_int(op->list.values[i]);
	for (uint32_t i = 0; i < w->o.keys; i++)
		balances[i] = (struct history_balance){history_int(i), op->balances[i]};
	for (uint32_t i = 0; i < op->steps_n; i++) {
		micros[i] = (struct history_micro){.append = op->steps[i].append,
						   .key = history_int(op->steps[i].key),
						   .value = history_int(op->steps[i].value),
						   .list = values[i],
						   .list_n = op->steps[i].got.n};
		for (uint32_t k = 0; k < op->steps[i].got.n; k++)
			values[i][k] = history_int(op->steps[i].got.values[k]);
	}
	assert_int_equal(history_complete(w->h, process, HISTORY_OK, &r, NULL), 0);
}

static void end(struct world *w, uint32_t process, enum history_outcome outcome)
{
	assert_int_equal(history_complete(w->h, process, outcome, NULL, NULL), 0);
	w->states[process] = IDLE;
}

/* Performs the next step of one process. */
static void step(struct world *w, uint32_t process)
{
	struct op *op = &w->ops[process];

	if (w->states[process] == DONE) {
		if (chance(w, w->o.unknown_percent / 2)) {
			end(w, process, HISTORY_UNKNOWN);
		} else {
			record_result(w, process, op);
			w->states[process] = IDLE;
		}
	} else if (w->states[process] == IDLE) {
		give_up_lists(w);
		draw(w, op);
		record_call(w, process, op);
		w->states[process] = CALLED;
	} else if (!is_possible(w, op) || chance(w, w->o.fail_percent)) {
		end(w, process, HISTORY_FAIL);
	} else if (chance(w, w->o.unknown_percent / 2)) {
		if (!w->has_late && chance(w, 50)) {
			w->late = *op;
			w->has_late = true;
		}
		end(w, process, HISTORY_UNKNOWN);
	} else {
		do_it(w, op);
		w->states[process] = DONE;
	}
}

struct history *kit_random(const struct kit_options *o)
{
	struct world *w = calloc(1, sizeof *w);
	struct history_balance accounts[KEYS_MAX];
	struct history_options ho = {.kind = o->kind, .accounts = accounts, .no_overdraft = true};
	struct history *h;

	assert_true(w && o->processes <= PROCESSES_MAX && o->keys <= KEYS_MAX);
	w->o = *o;
	w->o.list_max = o->list_max ? o->list_max : 40;
	w->random = o->seed * 1000003;
	ho.accounts_n = o->kind == HISTORY_BANK ? o->keys : 0;
	if (o->kind == HISTORY_REGISTER)
		ho.initial = history_int(0);
	for (uint32_t k = 0; k < o->keys; k++) {
		accounts[k] = (struct history_balance){history_int(k), 100};
		w->balances[k] = 100;
		w->names[k] = ++w->names_n;
	}
	assert_int_equal(history_new(&w->h, &ho, NULL), 0);
	while (w->h->operations_n < o->operations) {
		step(w, (uint32_t)kit_below(&w->random, o->processes));
		if (w->has_late && chance(w, 5)) {
			if (is_possible(w, &w->late))
				do_it(w, &w->late);
			w->has_late = false;
		}
	}
	h = w->h;
	free(w);
	return h;
}
