#include "console/testing/history/symbols.h"

#include "common/json.h"

#include <stdlib.h>
#include <string.h>

#define TEXTS_MAX (UINT64_C(1) << 30)

int symbols_init(struct symbols *s, struct err *e)
{
	*s = (struct symbols){.n = 1, .room = 256, .slots_n = 512};
	s->entries = calloc(s->room, sizeof *s->entries);
	s->slots = calloc(s->slots_n, sizeof *s->slots);
	buf_init(&s->texts, TEXTS_MAX);
	if (s->entries && s->slots)
		return 0;
	symbols_done(s);
	return err_set(e, ERR_NOMEM, "no memory for a history");
}

void symbols_done(struct symbols *s)
{
	free(s->entries);
	free(s->slots);
	buf_done(&s->texts);
	s->entries = NULL;
	s->slots = NULL;
}

static uint64_t hash_of(const struct history_value *v)
{
	uint64_t h = UINT64_C(0xcbf29ce484222325);

	if (v->type == HISTORY_INT) {
		h ^= (uint64_t)v->i;
		h *= UINT64_C(0x9e3779b97f4a7c15);
		return h ^ h >> 32;
	}
	for (size_t i = 0; i < v->text_n; i++)
		h = (h ^ (uint8_t)v->text[i]) * UINT64_C(0x100000001b3);
	return h ^ h >> 32;
}

static bool is_entry(const struct symbols *s, const struct symbol_entry *entry,
		     const struct history_value *v)
{
	if (entry->text != (v->type == HISTORY_TEXT))
		return false;
	if (!entry->text)
		return entry->i == v->i;
	return entry->text_n == v->text_n &&
	       memcmp(s->texts.data + entry->i, v->text, v->text_n) == 0;
}

/* Returns the slot that contains v, or the free slot where it belongs. */
static uint32_t slot_of(const struct symbols *s, const struct history_value *v)
{
	uint32_t at = (uint32_t)hash_of(v) & (s->slots_n - 1);

	while (s->slots[at] && !is_entry(s, &s->entries[s->slots[at]], v))
		at = (at + 1) & (s->slots_n - 1);
	return at;
}

static int grow(struct symbols *s, struct err *e)
{
	uint32_t room = s->room * 2, slots_n = s->slots_n * 2;
	struct symbol_entry *entries = realloc(s->entries, room * sizeof *entries);
	uint32_t *slots = calloc(slots_n, sizeof *slots);

	if (entries)
		s->entries = entries;
	if (!entries || !slots) {
		free(slots);
		return err_set(e, ERR_NOMEM, "no memory for %u different keys and values", room);
	}
	free(s->slots);
	s->slots = slots;
	s->slots_n = slots_n;
	s->room = room;
	for (uint32_t i = 1; i < s->n; i++) {
		struct history_value v = symbols_get(s, i);
		s->slots[slot_of(s, &v)] = i;
	}
	return 0;
}

int symbols_put(struct symbols *s, const struct history_value *v, uint32_t *ret_symbol,
		struct err *e)
{
	struct symbol_entry entry = {.text = v->type == HISTORY_TEXT, .i = v->i};

	if (v->type == HISTORY_NULL) {
		*ret_symbol = SYMBOL_NULL;
		return 0;
	}
	if (entry.text && v->text_n > HISTORY_TEXT_MAX)
		return err_set(e, ERR_INVALID, "a key or value is limited to %u bytes, not %zu",
			       HISTORY_TEXT_MAX, v->text_n);
	uint32_t at = slot_of(s, v);
	if (s->slots[at]) {
		*ret_symbol = s->slots[at];
		return 0;
	}
	if (s->n >= HISTORY_SYMBOLS_MAX)
		return err_set(e, ERR_LIMIT, "more than %u different keys and values",
			       HISTORY_SYMBOLS_MAX);
	if (s->n == s->room) {
		int rc = grow(s, e);
		if (rc)
			return rc;
		at = slot_of(s, v);
	}
	if (entry.text) {
		entry.i = (int64_t)s->texts.len;
		entry.text_n = (uint32_t)v->text_n;
		buf_append(&s->texts, v->text, v->text_n);
		if (!buf_ok(&s->texts)) {
			s->texts.failed = false;
			return err_set(e, ERR_LIMIT, "the keys and values take more than 1 GiB");
		}
	}
	s->entries[s->n] = entry;
	s->slots[at] = s->n;
	*ret_symbol = s->n++;
	return 0;
}

struct history_value symbols_get(const struct symbols *s, uint32_t symbol)
{
	const struct symbol_entry *entry = &s->entries[symbol];

	if (symbol == SYMBOL_NULL)
		return (struct history_value){0};
	if (!entry->text)
		return history_int(entry->i);
	return (struct history_value){.type = HISTORY_TEXT,
				      .text = (const char *)s->texts.data + entry->i,
				      .text_n = entry->text_n};
}

void symbols_print_value(struct buf *b, const struct history_value *v)
{
	if (v->type == HISTORY_NULL) {
		buf_printf(b, "null");
		return;
	}
	if (v->type == HISTORY_INT) {
		buf_printf(b, "%lld", (long long)v->i);
		return;
	}
	json_put_text(b, slice_of(v->text, v->text_n));
}

void symbols_print(struct buf *b, const struct symbols *s, uint32_t symbol)
{
	struct history_value v = symbols_get(s, symbol);

	symbols_print_value(b, &v);
}
