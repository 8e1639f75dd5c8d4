/* What the planner needs in a unit test: session state, and an in-memory SQLite database with
 * drover's functions, from which the table definitions are read. */
#ifndef DROVER_TESTS_UNIT_KITS_PLAN_KIT_H
#define DROVER_TESTS_UNIT_KITS_PLAN_KIT_H

#include "agent/planner/planner.h"
#include "agent/store/functions/functions.h"

struct session {
	struct variables variables;
	struct plan_session context;
	struct catalog *catalog;
	bool known; /* the catalog is current; clear it to have it read again */
	sqlite3 *db;
};

/* cmocka's setup and teardown; *state is a struct session. */
int plan_kit_open(void **state);
int plan_kit_close(void **state);
/* For plan_context.catalog, with the session as `ctx`. */
const struct catalog *plan_kit_catalog(void *ctx, const char *database);
/* Appends the current row as "1,x;". */
void plan_kit_append_row(sqlite3_stmt *stmt, struct buf *ret_rows);

#endif
