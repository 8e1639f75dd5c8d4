/* Prints the lines of a history's file (history.h). */
#include "console/testing/history/operation.h"

#include "common/version.h"

#include <inttypes.h>

static void put_symbol(struct buf *b, const struct history *h, const char *name, uint32_t symbol)
{
	buf_printf(b, ",\"%s\":", name);
	symbols_print(b, &h->symbols, symbol);
}

static void put_list(struct buf *b, const struct history *h, size_t first, uint32_t count)
{
	buf_printf(b, "[");
	for (uint32_t i = 0; i < count; i++) {
		if (i)
			buf_printf(b, ",");
		symbols_print(b, &h->symbols, h->listed.p[first + i]);
	}
	buf_printf(b, "]");
}

/* Account names are keys of JSON objects, so numbers are written as strings. */
static void put_account(struct buf *b, const struct history *h, uint32_t account)
{
	bool text = symbols_get(&h->symbols, h->accounts[account]).type == HISTORY_TEXT;

	buf_printf(b, text ? "" : "\"");
	symbols_print(b, &h->symbols, h->accounts[account]);
	buf_printf(b, text ? ":" : "\":");
}

static void put_balances(struct buf *b, const struct history *h, const int64_t *balances)
{
	buf_printf(b, "{");
	for (uint32_t i = 0; i < h->accounts_n; i++) {
		if (i)
			buf_printf(b, ",");
		put_account(b, h, i);
		buf_printf(b, "%" PRId64, balances[i]);
	}
	buf_printf(b, "}");
}

static void put_txn(struct buf *b, const struct history *h, const struct operation *o, bool done)
{
	buf_printf(b, ",\"value\":[");
	for (uint32_t i = 0; i < o->count; i++) {
		const struct micro *m = &h->micros[o->first + i];
		buf_printf(b, "%s[\"%s\",", i ? "," : "",
			   m->append ? "append" : history_read_mode_name(m->mode));
		symbols_print(b, &h->symbols, m->key);
		buf_printf(b, ",");
		if (m->append)
			symbols_print(b, &h->symbols, m->value);
		else if (done)
			put_list(b, h, m->first, m->count);
		else
			buf_printf(b, "null");
		if (done && m->sent_after)
			buf_printf(b, ",%u", m->sent_after);
		buf_printf(b, "]");
	}
	buf_printf(b, "]");
}

static void put_end(struct buf *b, const struct history *h)
{
	if (h->now_us)
		buf_printf(b, ",\"time_us\":%" PRIu64, h->now_us(h->ctx));
	buf_printf(b, "}\n");
}

void history_print_head(struct buf *b, const struct history *h)
{
	buf_printf(b, "{\"history\":\"%s\",\"version\":%d", history_kind_name(h->kind),
		   VERSION_HISTORY);
	if (h->isolation)
		buf_printf(b, ",\"isolation\":\"%s\"", history_isolation_name(h->isolation));
	if (h->kind == HISTORY_REGISTER)
		put_symbol(b, h, "initial", h->initial);
	if (h->kind == HISTORY_COUNTER)
		buf_printf(b, ",\"initial\":%" PRId64, h->initial_count);
	if (h->kind == HISTORY_BANK) {
		buf_printf(b, ",\"accounts\":");
		put_balances(b, h, h->opening);
		buf_printf(b, ",\"overdraft\":%s", h->no_overdraft ? "false" : "true");
	}
	buf_printf(b, "}\n");
}

void history_print_invoke(struct buf *b, const struct history *h, const struct operation *o)
{
	static const char *const levels[] = {"", "session", "stale"};

	buf_printf(b, "{\"type\":\"invoke\",\"process\":%u,\"op\":\"%s\"", o->process,
		   history_op_name(o->op));
	if (o->key != SYMBOL_NULL)
		put_symbol(b, h, "key", o->key);
	if (o->level != HISTORY_LINEARIZABLE)
		buf_printf(b, ",\"level\":\"%s\"", levels[o->level]);
	switch (o->op) {
	case HISTORY_CAS:
		put_symbol(b, h, "expected", o->expected);
		put_symbol(b, h, "value", o->value);
		break;
	case HISTORY_WRITE:
		put_symbol(b, h, "value", o->value);
		break;
	case HISTORY_TXN:
		put_txn(b, h, o, false);
		break;
	case HISTORY_TRANSFER:
		put_symbol(b, h, "from", h->accounts[o->from]);
		put_symbol(b, h, "to", h->accounts[o->to]);
		buf_printf(b, ",\"amount\":%" PRId64, o->amount);
		break;
	case HISTORY_ADD:
		if (h->kind == HISTORY_SET)
			put_symbol(b, h, "value", o->value);
		else
			buf_printf(b, ",\"amount\":%" PRId64, o->amount);
		break;
	default:
		break;
	}
	put_end(b, h);
}

static void put_read(struct buf *b, const struct history *h, const struct operation *o)
{
	if (h->kind == HISTORY_REGISTER) {
		put_symbol(b, h, "value", o->got);
	} else if (h->kind == HISTORY_COUNTER) {
		buf_printf(b, ",\"value\":%" PRId64, o->amount);
	} else if (h->kind == HISTORY_SET) {
		buf_printf(b, ",\"value\":");
		put_list(b, h, o->first, o->count);
	} else {
		buf_printf(b, ",\"value\":");
		put_balances(b, h, h->balances + o->first);
	}
}

void history_print_completion(struct buf *b, const struct history *h, const struct operation *o)
{
	static const char *const types[] = {"unknown", "ok", "fail"};

	buf_printf(b, "{\"type\":\"%s\",\"process\":%u", types[o->outcome], o->process);
	if (o->outcome == HISTORY_OK) {
		if (o->not_done)
			buf_printf(b, ",\"done\":false");
		if (o->op == HISTORY_READ)
			put_read(b, h, o);
		if (o->op == HISTORY_TXN)
			put_txn(b, h, o, true);
	}
	put_end(b, h);
}
