/* Warnings raised by MySQL's functions, such as a non-numeric string or a truncated value. They
 * become part of the statement's effects (common/proto/effects.h). Below feature level 5, a request
 * ends with `SELECT my_warned()` instead, which returns their count as a u32 and the same list, or
 * NULL if there are none.
 *
 * They are kept by the thread that runs the request. Bounds: WARNED_MAX, WARNED_BYTES_MAX. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_WARNED_H
#define DROVER_AGENT_STORE_FUNCTIONS_WARNED_H

#include "agent/store/functions/functions.h"
#include "common/err.h"

#include <sqlite3.h>
#include <stddef.h>
#include <stdint.h>

#define WARNED_MAX 64
#define WARNED_BYTES_MAX 16384

/* Clears the warnings at the start of a request. */
void warned_forget(void);
/* Drops warnings while the store repeats a statement for its own purposes. */
void warned_mute(bool muted);
bool warned_is_muted(void);
/* To take back the warnings of a statement that is undone and run again. */
struct warned_mark {
	uint32_t n;
	size_t bytes_n;
};
struct warned_mark warned_mark(void);
void warned_cut(struct warned_mark mark);
/* Returns the number of warnings after the mark. *ret_list is as sql_effects.warnings, and valid
 * until the next change. */
uint32_t warned_list(struct warned_mark mark, struct slice *ret_list);
/* The first warning after the mark, not counting notes. false: there is none. */
bool warned_since(struct warned_mark mark, struct err *ret);
void warned_add(unsigned number, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Like warned_add(), but with the level Note, which does not indicate a problem. */
void warned_note(unsigned number, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* The row counts of the last write statement. my_tally(0), (1) and (2) return these, for
 * requests below feature level 5. */
void warned_tally(int64_t inserted, int64_t changed, int64_t same);

extern const struct function_row warned_functions[];

#endif
