/* The diagnostics of a session's last statement: SHOW WARNINGS, SHOW ERRORS.
 *
 * They remain until a statement uses tables or raises its own. Bounds: WARNINGS_MAX of them,
 * WARNINGS_BYTES_MAX of text; further ones are only counted.
 *
 * Threads: the session's.
 */
#ifndef DROVER_AGENT_MYSQL_WARNINGS_H
#define DROVER_AGENT_MYSQL_WARNINGS_H

#include "common/buf.h"
#include "common/proto/sql.h"

#define WARNINGS_MAX 64
#define WARNINGS_BYTES_MAX 32768

enum warning_level { WARNING_NOTE, WARNING_WARNING, WARNING_ERROR };

struct warnings {
	struct buf kept;
	uint32_t n, errors_n;
	char error_state[6];  /* the SQLSTATE of the last error */
	bool old;	      /* from an earlier statement: the next one added replaces them */
	uint64_t rows_before; /* LOAD DATA: "at row 1" means the row after these */
};

void warnings_init(struct warnings *w);
void warnings_done(struct warnings *w);
void warnings_clear(struct warnings *w);
void warnings_add(struct warnings *w, enum warning_level level, unsigned number, struct slice text);

/* How many the current statement has. */
static inline uint16_t warnings_current(const struct warnings *w)
{
	return w->old ? 0 : (uint16_t)w->n;
}

/* Adds the warnings that SQL functions have raised in the store. */
void warnings_take(struct warnings *w, const struct sql_effects *x);

/* The first that is not a note; false: there is none. The text is valid until the next change. */
bool warnings_first(const struct warnings *w, unsigned *ret_number, struct slice *ret_text);

const char *warnings_state_of(unsigned number); /* the SQLSTATE of a warning */

/* The warning at a 0-based index; false: not stored. *ret_state lives as long as the text. */
bool warnings_at(const struct warnings *w, uint64_t place, unsigned *ret_number,
		 const char **ret_state, struct slice *ret_text);

/* Writes SQLite's SELECT of Level, Code and Message. */
void warnings_select(const struct warnings *w, bool only_errors, uint64_t offset, uint64_t limit,
		     struct buf *ret_sql);

#endif
