/* Shared by footprint.c, footprint_program.c (bytecode) and footprint_text.c (finders). */
#ifndef DROVER_AGENT_STORE_FOOTPRINT_FOOTPRINT_STATE_H
#define DROVER_AGENT_STORE_FOOTPRINT_FOOTPRINT_STATE_H

#include "agent/store/footprint/footprint.h"
#include "common/sql_token.h"

struct program {
	bool scans, aggregates, uses_index;
};

/* Reads the bytecode of a statement. Adds its tables to `f`, unless that is NULL. */
int footprint_explain(struct schema *s, sqlite3_stmt *stmt, struct footprint *f,
		      struct program *ret_program, struct err *e);
/* Fills the finders, or sets f->opaque. */
int footprint_rewrite(struct schema *s, sqlite3_stmt *stmt, struct footprint *f, struct err *e);

/* Whether a function's value depends on the clock, or may differ with each call. */
enum volatility { VOLATILE_NOT, VOLATILE_TIME, VOLATILE_ALWAYS };
enum volatility footprint_volatility(struct token name);

#endif
