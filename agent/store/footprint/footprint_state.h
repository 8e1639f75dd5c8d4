/* Shared by the files of the module: footprint_program.c reads bytecode, footprint_planned.c takes
 * the finder from a descriptor, and footprint_text.c derives finders from the text. */
#ifndef DROVER_AGENT_STORE_FOOTPRINT_FOOTPRINT_STATE_H
#define DROVER_AGENT_STORE_FOOTPRINT_FOOTPRINT_STATE_H

#include "agent/store/footprint/footprint.h"
#include "common/sql_token.h"

struct footprint_program {
	bool scans, aggregates, uses_index;
};

/* Reads the bytecode of a statement. Adds its tables to `f`, unless that is NULL. */
int footprint_explain(struct schema *s, sqlite3_stmt *stmt, struct footprint *f,
		      struct footprint_program *ret_program, struct err *e);
/* Sets f->stmt, unless SQLite rejects the query, or it `limits` its rows but aggregates them. */
int footprint_prepare_finder(struct schema *s, const char *sql, bool limits, struct finder *f,
			     struct err *e);
/* Returns 1 if the descriptor has filled the finders, 0 if it is not usable, or an error. */
int footprint_read_access(struct schema *s, const struct sql_descriptor *d, struct footprint *f,
			  struct err *e);
/* Fills the finders, or sets f->opaque. */
int footprint_rewrite(struct schema *s, sqlite3_stmt *stmt, struct footprint *f, struct err *e);

/* Whether a function's value depends on the clock, or may differ with each call. */
enum volatility { VOLATILE_NOT, VOLATILE_TIME, VOLATILE_ALWAYS };
enum volatility footprint_volatility(struct token name);

#endif
