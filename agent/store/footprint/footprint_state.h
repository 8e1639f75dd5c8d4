/* Shared by footprint.c, footprint_program.c (bytecode) and footprint_text.c (finders). */
#ifndef DROVER_AGENT_STORE_FOOTPRINT_FOOTPRINT_STATE_H
#define DROVER_AGENT_STORE_FOOTPRINT_FOOTPRINT_STATE_H

#include "agent/store/footprint/footprint.h"

struct program {
	bool scans, aggregates, uses_index;
};

/* Reads the bytecode of a statement. Adds its tables to `f`, unless that is NULL. */
int footprint_explain(struct schema *s, sqlite3_stmt *stmt, struct footprint *f,
		      struct program *ret_program, struct err *e);
/* Fills the finders, or sets f->opaque. */
int footprint_rewrite(struct schema *s, sqlite3_stmt *stmt, struct footprint *f, struct err *e);

#endif
