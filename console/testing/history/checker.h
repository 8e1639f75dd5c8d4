/* What the checkers of verdict.h share: their input and limits, and how they report results. There
 * is one checker for each kind of history, each in its own file.
 *
 * A checker ends with exactly one call of checker_holds, checker_violated or checker_undecided.
 * After a violation it adds details with checker_say and checker_tell. Text that exceeds its limit
 * is dropped.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_CHECKER_H
#define DROVER_CONSOLE_TESTING_HISTORY_CHECKER_H

#include "console/testing/history/operation.h"
#include "console/testing/history/verdict.h"

struct checker {
	const struct history *h;
	uint64_t steps_left;
	uint64_t memory_bytes;
	struct judgement *judgement;
	struct buf text;
};

/* Return 0 if there is a verdict. ERR_NOMEM, ERR_INVALID: as history_judge. */
int check_register(struct checker *c, struct err *e);
int check_append(struct checker *c, struct err *e);
int check_sums(struct checker *c, struct err *e); /* bank and counter */
int check_set(struct checker *c, struct err *e);

void checker_holds(struct checker *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void checker_undecided(struct checker *c, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Reports an anomaly with its short name and a description in one line. */
void checker_violated(struct checker *c, const char *anomaly, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

void checker_say(struct checker *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Adds a line about an operation: its place in the file, its process, the request and the
 * outcome. */
void checker_tell(struct checker *c, const struct operation *o);

/* Returns a symbol as text for a summary; long text is cut. */
#define CHECKER_NAME_MAX 64
struct checker_name {
	char text[CHECKER_NAME_MAX];
};
struct checker_name checker_name(const struct checker *c, uint32_t symbol);

/* Sorts positions of operations by key, and those of one key in their original order. */
void checker_sort_by_key(const struct history *h, uint32_t *order, size_t n);

/* The line of an event in the file. */
static inline unsigned line_of(uint32_t event)
{
	return event + 1;
}

#endif
