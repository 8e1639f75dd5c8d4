#include "console/testing/history/history.h"

#include "common/array.h"
#include "console/testing/history/operation.h"

#include <stdlib.h>
#include <string.h>

static const char *const kind_names[] = {"register", "append", "bank", "set", "counter"};
static const char *const op_names[] = {"read", "write", "cas", "txn", "transfer", "add"};

const char *history_kind_name(enum history_kind kind)
{
	return (unsigned)kind < HISTORY_KINDS ? kind_names[kind] : "?";
}

const char *history_op_name(enum history_op op)
{
	return (unsigned)op < HISTORY_OPS ? op_names[op] : "?";
}

const char *history_read_mode_name(enum history_read_mode mode)
{
	static const char *const names[] = {"r", "r+", "r-lock"};

	return names[mode];
}

const char *history_isolation_name(enum history_isolation isolation)
{
	static const char *const names[] = {NULL, "read-committed", "repeatable-read",
					    "serializable"};

	return names[isolation];
}

enum history_isolation history_isolation_find(const char *name)
{
	for (unsigned i = HISTORY_READ_COMMITTED; name && i <= HISTORY_SERIALIZABLE; i++) {
		if (strcmp(name, history_isolation_name(i)) == 0)
			return i;
	}
	return HISTORY_NO_ISOLATION;
}

struct history_value history_int(int64_t i)
{
	return (struct history_value){.type = HISTORY_INT, .i = i};
}

struct history_value history_text(const char *text)
{
	return (struct history_value){.type = HISTORY_TEXT, .text = text, .text_n = strlen(text)};
}

int history_reserve(void *array_pointer, size_t *room, size_t n, size_t size, struct err *e)
{
	if (!array_reserve(array_pointer, room, n, size))
		return err_set(e, ERR_NOMEM, "no memory for %zu elements of a history", n);
	return 0;
}

uint32_t history_account(const struct history *h, uint32_t symbol)
{
	for (uint32_t i = 0; i < h->accounts_n; i++) {
		if (h->accounts[i] == symbol)
			return i;
	}
	return UINT32_MAX;
}

static int take_accounts(struct history *h, const struct history_options *o, struct err *e)
{
	if (o->accounts_n == 0 || o->accounts_n > HISTORY_ACCOUNTS_MAX)
		return err_set(e, ERR_INVALID, "a bank must have 1 to %u accounts, not %zu",
			       HISTORY_ACCOUNTS_MAX, o->accounts_n);
	h->accounts = calloc(o->accounts_n, sizeof *h->accounts);
	h->opening = calloc(o->accounts_n, sizeof *h->opening);
	if (!h->accounts || !h->opening)
		return err_set(e, ERR_NOMEM, "no memory for %zu accounts", o->accounts_n);
	for (size_t i = 0; i < o->accounts_n; i++) {
		uint32_t symbol;
		int64_t balance = o->accounts[i].balance;
		int rc = symbols_put(&h->symbols, &o->accounts[i].account, &symbol, e);
		if (rc)
			return rc;
		if (symbol == SYMBOL_NULL || history_account(h, symbol) != UINT32_MAX)
			return err_set(e, ERR_INVALID, "account names must be unique");
		if (balance > HISTORY_AMOUNT_MAX || balance < -HISTORY_AMOUNT_MAX)
			return err_set(e, ERR_INVALID,
				       "a balance is limited to %lld, positive or negative",
				       (long long)HISTORY_AMOUNT_MAX);
		h->accounts[i] = symbol;
		h->opening[i] = balance;
		h->accounts_n++;
	}
	return 0;
}

static int take_head(struct history *h, const struct history_options *o, struct err *e)
{
	if (o->kind == HISTORY_COUNTER && o->initial.type != HISTORY_NULL) {
		if (o->initial.type != HISTORY_INT || o->initial.i > HISTORY_AMOUNT_MAX ||
		    o->initial.i < -HISTORY_AMOUNT_MAX)
			return err_set(e, ERR_INVALID,
				       "a counter must start at an integer of at most %lld",
				       (long long)HISTORY_AMOUNT_MAX);
		h->initial_count = o->initial.i;
	}
	if (o->kind == HISTORY_BANK)
		return take_accounts(h, o, e);
	if (o->kind == HISTORY_REGISTER)
		return symbols_put(&h->symbols, &o->initial, &h->initial, e);
	return 0;
}

int history_new(struct history **ret_history, const struct history_options *o, struct err *e)
{
	struct history *h = calloc(1, sizeof *h);
	int rc;

	if (!h)
		return err_set(e, ERR_NOMEM, "no memory for a history");
	h->kind = o->kind;
	h->isolation = o->isolation;
	h->no_overdraft = o->no_overdraft;
	h->events_max = o->events_max ? o->events_max : HISTORY_EVENTS_MAX;
	h->sink = o->sink;
	h->now_us = o->now_us;
	h->ctx = o->ctx;
	buf_init(&h->line, HISTORY_LINE_MAX);
	pthread_mutex_init(&h->lock, NULL);
	h->processes_slots = 64;
	h->processes = calloc(h->processes_slots, sizeof *h->processes);
	h->open = calloc(h->processes_slots, sizeof *h->open);
	rc = symbols_init(&h->symbols, e);
	if (!rc && (!h->processes || !h->open))
		rc = err_set(e, ERR_NOMEM, "no memory for a history");
	/* Gives an empty list an address too. */
	if (!rc)
		rc = history_reserve(&h->listed.p, &h->listed.room, 1, sizeof *h->listed.p, e);
	if (!rc)
		rc = history_reserve(&h->micros, &h->micros_room, 1, sizeof *h->micros, e);
	if (!rc)
		rc = take_head(h, o, e);
	if (!rc && h->sink) {
		history_print_head(&h->line, h);
		if (fwrite(h->line.data, 1, h->line.len, h->sink) != h->line.len ||
		    fflush(h->sink) != 0)
			rc = err_set(e, ERR_IO, "cannot write the history file");
	}
	if (rc) {
		history_free(h);
		return rc;
	}
	*ret_history = h;
	return 0;
}

void history_free(struct history *h)
{
	if (!h)
		return;
	symbols_done(&h->symbols);
	free(h->accounts);
	free(h->opening);
	free(h->operations);
	free(h->events.p);
	free(h->listed.p);
	free(h->micros);
	free(h->balances);
	free(h->processes);
	free(h->open);
	buf_done(&h->line);
	pthread_mutex_destroy(&h->lock);
	free(h);
}

enum history_kind history_kind(const struct history *h)
{
	return h->kind;
}

void history_counts(struct history *h, struct history_counts *ret_counts)
{
	pthread_mutex_lock(&h->lock);
	*ret_counts = (struct history_counts){
		.events = h->events.n,
		.operations = h->operations_n,
		.ok = h->ok,
		.failed = h->failed,
		.unknown = h->operations_n - h->ok - h->failed,
	};
	pthread_mutex_unlock(&h->lock);
}

int history_write(const struct history *h, FILE *f, struct err *e)
{
	struct buf line;
	size_t done = 0;

	buf_init(&line, HISTORY_LINE_MAX);
	history_print_head(&line, h);
	for (size_t i = 0; i <= h->events.n; i++) {
		if (i > 0) {
			const struct operation *o = &h->operations[h->events.p[i - 1] / 2];
			buf_clear(&line);
			if (h->events.p[i - 1] & 1)
				history_print_completion(&line, h, o);
			else
				history_print_invoke(&line, h, o);
		}
		if (!buf_ok(&line) || fwrite(line.data, 1, line.len, f) != line.len)
			break;
		done++;
	}
	buf_done(&line);
	if (done != h->events.n + 1 || fflush(f) != 0)
		return err_set(e, ERR_IO, "cannot write the history file");
	return 0;
}
