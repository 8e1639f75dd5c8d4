/* Adds events to a history (history.h), from a recorder or from the reader of a file. */
#include "console/testing/history/operation.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static bool has_op(enum history_kind kind, enum history_op op)
{
	static const unsigned ops[] = {
		[HISTORY_REGISTER] = 1 << HISTORY_READ | 1 << HISTORY_WRITE | 1 << HISTORY_CAS,
		[HISTORY_APPEND] = 1 << HISTORY_TXN,
		[HISTORY_BANK] = 1 << HISTORY_READ | 1 << HISTORY_TRANSFER,
		[HISTORY_SET] = 1 << HISTORY_READ | 1 << HISTORY_ADD,
		[HISTORY_COUNTER] = 1 << HISTORY_READ | 1 << HISTORY_ADD,
	};

	return (unsigned)op < HISTORY_OPS && (ops[kind] >> op & 1);
}

/* --- open operations --- */

static uint32_t process_slot(const struct history *h, uint32_t process)
{
	uint32_t at = (process * UINT32_C(2654435769)) & (h->processes_slots - 1);

	while (h->processes[at] && h->processes[at] != (uint64_t)process + 1)
		at = (at + 1) & (h->processes_slots - 1);
	return at;
}

static int grow_processes(struct history *h, struct err *e)
{
	struct history larger = *h;

	larger.processes_slots *= 2;
	larger.processes = calloc(larger.processes_slots, sizeof *larger.processes);
	larger.open = calloc(larger.processes_slots, sizeof *larger.open);
	if (!larger.processes || !larger.open) {
		free(larger.processes);
		free(larger.open);
		return err_set(e, ERR_NOMEM, "no memory for %u processes", h->processes_n);
	}
	for (uint32_t i = 0; i < h->processes_slots; i++) {
		if (!h->processes[i])
			continue;
		uint32_t at = process_slot(&larger, (uint32_t)(h->processes[i] - 1));
		larger.processes[at] = h->processes[i];
		larger.open[at] = h->open[i];
	}
	free(h->processes);
	free(h->open);
	h->processes = larger.processes;
	h->open = larger.open;
	h->processes_slots = larger.processes_slots;
	return 0;
}

static int find_process(struct history *h, uint32_t process, uint32_t *ret_at, struct err *e)
{
	if (h->processes_n * 2 >= h->processes_slots) {
		int rc = grow_processes(h, e);
		if (rc)
			return rc;
	}
	*ret_at = process_slot(h, process);
	return 0;
}

const struct operation *history_open(const struct history *h, uint32_t process)
{
	uint32_t at = process_slot(h, process);

	return h->open[at] ? &h->operations[h->open[at] - 1] : NULL;
}

/* --- the sink --- */

static int write_line(struct history *h, struct err *e)
{
	if (h->sink_failed)
		return err_set(e, ERR_IO, "an earlier write to the history file failed");
	if (!buf_ok(&h->line))
		return err_set(e, ERR_LIMIT, "an event's line is longer than %u bytes",
			       HISTORY_LINE_MAX);
	errno = 0;
	if (fwrite(h->line.data, 1, h->line.len, h->sink) == h->line.len && fflush(h->sink) == 0)
		return 0;
	h->sink_failed = true;
	return err_sys(e, ERR_IO, errno ? errno : EIO, "cannot write the history file");
}

/* Counts the event, after all of its data have been stored. */
static int add_event(struct history *h, uint32_t operation, bool completion, struct err *e)
{
	int rc = history_reserve(&h->events.p, &h->events.room, h->events.n + 1,
				 sizeof *h->events.p, e);

	if (!rc && h->events.n >= h->events_max)
		rc = err_set(e, ERR_LIMIT, "the history has reached the limit of %u events",
			     h->events_max);
	if (!rc && h->sink)
		rc = write_line(h, e);
	if (!rc)
		h->events.p[h->events.n++] = operation * 2 + completion;
	return rc;
}

/* --- invocations --- */

static int take_amount(int64_t amount, int64_t least, int64_t *ret_amount, struct err *e)
{
	if (amount < least || amount > HISTORY_AMOUNT_MAX)
		return err_set(e, ERR_INVALID, "the amount %lld is not between %lld and %lld",
			       (long long)amount, (long long)least, (long long)HISTORY_AMOUNT_MAX);
	*ret_amount = amount;
	return 0;
}

static int take_account(struct history *h, const struct history_value *v, uint32_t *ret_account,
			struct err *e)
{
	uint32_t symbol;
	int rc = symbols_put(&h->symbols, v, &symbol, e);

	if (rc)
		return rc;
	*ret_account = history_account(h, symbol);
	if (*ret_account == UINT32_MAX)
		return err_set(e, ERR_INVALID, "an account is not listed in the header");
	return 0;
}

static int take_micros(struct history *h, const struct history_call *call, struct operation *o,
		       struct err *e)
{
	int rc = history_reserve(&h->micros, &h->micros_room, h->micros_n + HISTORY_MICROS_MAX,
				 sizeof *h->micros, e);

	if (!rc && (call->micros_n == 0 || call->micros_n > HISTORY_MICROS_MAX))
		rc = err_set(e, ERR_INVALID, "a txn must have 1 to %u steps, not %zu",
			     HISTORY_MICROS_MAX, call->micros_n);
	o->first = h->micros_n;
	o->count = (uint32_t)call->micros_n;
	for (uint32_t i = 0; i < call->micros_n && !rc; i++) {
		const struct history_micro *from = &call->micros[i];
		struct micro *m = &h->micros[o->first + i];
		*m = (struct micro){.append = from->append, .mode = (uint8_t)from->mode};
		rc = symbols_put(&h->symbols, &from->key, &m->key, e);
		if (!rc && m->key == SYMBOL_NULL)
			rc = err_set(e, ERR_INVALID, "step %u of a txn has no key", i + 1);
		if (!rc && m->append)
			rc = symbols_put(&h->symbols, &from->value, &m->value, e);
		if (!rc && m->append && o->level != HISTORY_LINEARIZABLE)
			rc = err_set(e, ERR_INVALID, "a txn that appends cannot have a level");
	}
	return rc;
}

static int take_call(struct history *h, const struct history_call *call, struct operation *o,
		     struct err *e)
{
	struct symbols *s = &h->symbols;
	int rc = 0;

	if (h->kind != HISTORY_APPEND && h->kind != HISTORY_BANK)
		rc = symbols_put(s, &call->key, &o->key, e);
	if (!rc && h->kind == HISTORY_REGISTER && o->key == SYMBOL_NULL)
		rc = err_set(e, ERR_INVALID, "a register operation has no key");
	if (!rc && (o->op == HISTORY_WRITE || o->op == HISTORY_CAS ||
		    (o->op == HISTORY_ADD && h->kind == HISTORY_SET)))
		rc = symbols_put(s, &call->value, &o->value, e);
	if (!rc && o->op == HISTORY_CAS)
		rc = symbols_put(s, &call->expected, &o->expected, e);
	if (!rc && o->op == HISTORY_ADD && h->kind == HISTORY_COUNTER)
		rc = take_amount(call->amount, -HISTORY_AMOUNT_MAX, &o->amount, e);
	if (rc || o->op != HISTORY_TRANSFER)
		return rc ? rc : o->op == HISTORY_TXN ? take_micros(h, call, o, e) : 0;
	rc = take_account(h, &call->from, &o->from, e);
	if (!rc)
		rc = take_account(h, &call->to, &o->to, e);
	return rc ? rc : take_amount(call->amount, 0, &o->amount, e);
}

static int invoke(struct history *h, uint32_t process, const struct history_call *call,
		  struct err *e)
{
	struct operation o = {.process = process, .op = call->op, .level = call->level};
	uint32_t at;
	int rc = find_process(h, process, &at, e);

	if (!rc && !has_op(h->kind, call->op))
		rc = err_set(e, ERR_INVALID, "a history of kind %s has no operation %s",
			     history_kind_name(h->kind), history_op_name(call->op));
	if (!rc && o.level != HISTORY_LINEARIZABLE && o.op != HISTORY_READ && o.op != HISTORY_TXN)
		rc = err_set(e, ERR_INVALID, "only reads have a level");
	if (!rc && h->open[at])
		rc = err_set(e, ERR_INVALID,
			     "process %u already has an open operation, since line %u", process,
			     h->operations[h->open[at] - 1].invoked + 1);
	if (!rc)
		rc = take_call(h, call, &o, e);
	if (!rc)
		rc = history_reserve(&h->operations, &h->operations_room,
				     (size_t)h->operations_n + 1, sizeof *h->operations, e);
	if (rc)
		return rc;
	o.invoked = (uint32_t)h->events.n + 1;
	if (h->sink) {
		buf_clear(&h->line);
		history_print_invoke(&h->line, h, &o);
	}
	rc = add_event(h, h->operations_n, false, e);
	if (rc)
		return rc;
	h->processes_n += h->processes[at] == 0;
	h->processes[at] = (uint64_t)process + 1;
	h->operations[h->operations_n++] = o;
	h->open[at] = h->operations_n;
	if (o.op == HISTORY_TXN)
		h->micros_n += o.count;
	return 0;
}

int history_invoke(struct history *h, uint32_t process, const struct history_call *call,
		   struct err *e)
{
	pthread_mutex_lock(&h->lock);
	int rc = invoke(h, process, call, e);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

/* --- completions --- */

/* Appends the list after the elements that are in use. */
static int take_list(struct history *h, size_t first, const struct history_value *list, size_t n,
		     struct err *e)
{
	int rc = 0;

	if (n > HISTORY_LISTED_MAX - first)
		return err_set(e, ERR_LIMIT, "all lists together have more than %u elements",
			       HISTORY_LISTED_MAX);
	rc = history_reserve(&h->listed.p, &h->listed.room, first + n, sizeof *h->listed.p, e);
	for (size_t i = 0; i < n && !rc; i++)
		rc = symbols_put(&h->symbols, &list[i], &h->listed.p[first + i], e);
	return rc;
}

static int take_lists_read(struct history *h, const struct history_result *r,
			   const struct operation *o, size_t *ret_listed_n, struct err *e)
{
	int rc = 0;

	if (r->micros_n != o->count)
		return err_set(e, ERR_INVALID, "the txn has %u steps, its result %zu", o->count,
			       r->micros_n);
	for (uint32_t i = 0; i < o->count && !rc; i++) {
		struct micro *m = &h->micros[o->first + i];
		const struct history_micro *from = &r->micros[i];
		uint32_t key, value = m->value;
		rc = symbols_put(&h->symbols, &from->key, &key, e);
		if (!rc && m->append)
			rc = symbols_put(&h->symbols, &from->value, &value, e);
		if (!rc && (from->append != m->append || from->mode != m->mode || key != m->key ||
			    value != m->value))
			rc = err_set(e, ERR_INVALID,
				     "step %u of the txn differs from its invocation", i + 1);
		if (!rc && from->sent_after > h->events.n)
			rc = err_set(
				e, ERR_INVALID,
				"step %u of the txn was sent after an event that has not happened",
				i + 1);
		m->sent_after = (uint32_t)from->sent_after;
		if (rc || m->append)
			continue;
		m->first = *ret_listed_n;
		m->count = (uint32_t)from->list_n;
		rc = take_list(h, m->first, from->list, from->list_n, e);
		*ret_listed_n += from->list_n;
	}
	return rc;
}

static int take_balances(struct history *h, const struct history_result *r, struct operation *o,
			 struct err *e)
{
	uint8_t seen[HISTORY_ACCOUNTS_MAX] = {0};
	int rc = history_reserve(&h->balances, &h->balances_room, h->balances_n + h->accounts_n,
				 sizeof *h->balances, e);

	if (!rc && r->balances_n != h->accounts_n)
		rc = err_set(e, ERR_INVALID, "the bank has %u accounts, the read got %zu",
			     h->accounts_n, r->balances_n);
	o->first = h->balances_n;
	o->count = h->accounts_n;
	for (size_t i = 0; i < h->accounts_n && !rc; i++) {
		uint32_t account;
		rc = take_account(h, &r->balances[i].account, &account, e);
		if (!rc && seen[account]++)
			rc = err_set(e, ERR_INVALID, "duplicate account");
		if (!rc)
			rc = take_amount(r->balances[i].balance, -HISTORY_AMOUNT_MAX,
					 &h->balances[o->first + account], e);
	}
	return rc;
}

static int take_result(struct history *h, const struct history_result *r, struct operation *o,
		       size_t *ret_listed_n, struct err *e)
{
	static const struct history_result nothing;
	int rc = 0;

	if (!r)
		r = &nothing;
	if (r->not_done && o->op != HISTORY_CAS && o->op != HISTORY_TRANSFER)
		return err_set(e, ERR_INVALID, "an ok %s must have \"done\": true",
			       history_op_name(o->op));
	o->not_done = r->not_done;
	if (o->op == HISTORY_TXN)
		return take_lists_read(h, r, o, ret_listed_n, e);
	if (o->op != HISTORY_READ)
		return 0;
	if (h->kind == HISTORY_BANK)
		return take_balances(h, r, o, e);
	if (h->kind == HISTORY_COUNTER)
		return take_amount(r->count, -HISTORY_AMOUNT_MAX, &o->amount, e);
	if (h->kind == HISTORY_REGISTER)
		return symbols_put(&h->symbols, &r->value, &o->got, e);
	o->first = *ret_listed_n;
	o->count = (uint32_t)r->list_n;
	rc = take_list(h, o->first, r->list, r->list_n, e);
	*ret_listed_n += r->list_n;
	return rc;
}

static int complete(struct history *h, uint32_t process, enum history_outcome outcome,
		    const struct history_result *r, struct err *e)
{
	size_t listed_n = h->listed.n;
	uint32_t at;
	int rc = find_process(h, process, &at, e);

	if (!rc && !h->open[at])
		rc = err_set(e, ERR_INVALID, "process %u has no open operation", process);
	if (rc)
		return rc;
	uint32_t number = h->open[at] - 1;
	struct operation o = h->operations[number];
	o.outcome = (uint8_t)outcome;
	o.completed = (uint32_t)h->events.n + 1;
	if (outcome == HISTORY_OK)
		rc = take_result(h, r, &o, &listed_n, e);
	if (!rc && h->sink) {
		buf_clear(&h->line);
		history_print_completion(&h->line, h, &o);
	}
	if (!rc)
		rc = add_event(h, number, true, e);
	if (rc)
		return rc;
	h->operations[number] = o;
	h->open[at] = 0;
	h->listed.n = listed_n;
	h->ok += outcome == HISTORY_OK;
	h->failed += outcome == HISTORY_FAIL;
	if (h->kind == HISTORY_BANK && o.op == HISTORY_READ && outcome == HISTORY_OK)
		h->balances_n += o.count;
	return 0;
}

int history_complete(struct history *h, uint32_t process, enum history_outcome outcome,
		     const struct history_result *r, struct err *e)
{
	pthread_mutex_lock(&h->lock);
	int rc = complete(h, process, outcome, r, e);
	pthread_mutex_unlock(&h->lock);
	return rc;
}
