/* Records the writes of a load run, and checks the data against them.
 *
 * Every key belongs to one worker. A worker numbers its writes 1, 2, 3 … and sends them one at a
 * time. It is therefore enough to remember the number of the last acknowledged write for each key:
 * the data must contain that number at the end, or that of a later write with an unknown outcome.
 * Hot keys belong to all workers. They are counters, whose final value must lie between the number
 * of acknowledged additions and that number plus the unknown ones.
 *
 * This finds acknowledged writes that are missing or were overwritten by an older one, writes that
 * took effect although they had failed or were never sent, counters that counted an addition twice
 * or not at all, and transactions that took effect only in part.
 *
 * Memory: 4 bytes for each key and 24 for each row of unknown outcome, of which there can be at
 * most LEDGER_UNKNOWN_MAX.
 *
 * Threads: different workers may record writes at the same time. One thread checks, after the end.
 */
#ifndef DROVER_CONSOLE_TESTING_STRESS_LEDGER_H
#define DROVER_CONSOLE_TESTING_STRESS_LEDGER_H

#include "common/buf.h"
#include "common/err.h"

#define LEDGER_KEYS_MAX 1000000000
#define LEDGER_UNKNOWN_MAX 1000000 /* rows */

/* The contradictions that were found, the first ones with a description. */
#define VIOLATIONS_SHOWN 20
struct violations {
	uint64_t count;
	char texts[VIOLATIONS_SHOWN][256];
};
void violations_add(struct violations *v, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

struct ledger;

int ledger_new(struct ledger **ret_ledger, uint64_t keys, uint32_t hot_keys, struct err *e);
void ledger_free(struct ledger *l);

/* One write: the n-th transaction of worker `worker`. It sets these keys to n and, if hot >= 0,
 * adds one to that hot key. */
struct ledger_write {
	uint32_t worker;
	uint32_t n;
	int64_t hot;
	const uint64_t *keys;
	uint32_t keys_n;
};
void ledger_sent(struct ledger *l, const struct ledger_write *w); /* call it before sending */
void ledger_acknowledged(struct ledger *l, const struct ledger_write *w);
/* ERR_LIMIT: too many outcomes are unknown, so the data can no longer be checked. */
int ledger_unknown(struct ledger *l, const struct ledger_write *w, struct err *e);

/* The minimum that a read must return if it starts now. */
uint32_t ledger_key(const struct ledger *l, uint64_t key);
uint64_t ledger_hot(const struct ledger *l, uint32_t hot);
/* The maximum that a read may return if it ends now. */
uint64_t ledger_hot_sent(const struct ledger *l, uint32_t hot);

/* The check: begin, each row in ascending order of key, each counter, end. */
int ledger_check_begin(struct ledger *l, struct violations *v, struct err *e);
/* For data that a write of unknown outcome may still change while it is read in pages. Such a write
 * would be missing from one page and present in a later one. So all rows are read once more, before
 * the first ledger_check_row, and passed here. A write then counts as applied in part only if this
 * earlier pass has seen it. */
void ledger_check_earlier_row(struct ledger *l, uint64_t key, uint32_t n);
void ledger_check_earlier_end(struct ledger *l);
bool ledger_has_unknown_batch(const struct ledger *l); /* otherwise that pass is not needed */
void ledger_check_row(struct ledger *l, uint64_t key, uint32_t n);
void ledger_check_hot(struct ledger *l, uint64_t hot, uint64_t count);
void ledger_check_end(struct ledger *l);

#endif
