/* Maps the keys and values of a history to small numbers. Each different one is stored once.
 *
 * Symbol 0 is always null. Symbols are numbered in the order in which they were added; they are
 * never removed or renumbered.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_SYMBOLS_H
#define DROVER_CONSOLE_TESTING_HISTORY_SYMBOLS_H

#include "common/buf.h"
#include "console/testing/history/history.h"

#define SYMBOL_NULL 0u

struct symbol_entry {
	bool text;
	uint32_t text_n;
	int64_t i; /* the number, or the text's offset in texts */
};

struct symbols {
	struct symbol_entry *entries;
	uint32_t n, room;
	uint32_t *slots; /* symbols by hash; 0: free */
	uint32_t slots_n;
	struct buf texts;
};

int symbols_init(struct symbols *s, struct err *e);
void symbols_done(struct symbols *s);

/* Returns the value's symbol, and adds it if it is new. ERR_LIMIT, ERR_NOMEM; ERR_INVALID: the text
 * is too long. */
int symbols_put(struct symbols *s, const struct history_value *v, uint32_t *ret_symbol,
		struct err *e);

/* A text points into s, until the next put. */
struct history_value symbols_get(const struct symbols *s, uint32_t symbol);

/* Prints the value as JSON: null, 17, "text". */
void symbols_print(struct buf *b, const struct symbols *s, uint32_t symbol);
void symbols_print_value(struct buf *b, const struct history_value *v);

#endif
