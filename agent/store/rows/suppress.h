/* Keeps triggers and foreign keys from acting while the leader applies records between its clients'
 * statements. The records have their effects already.
 *
 * SQLite has a switch for each, but using one expires every prepared statement of the connection.
 * The switches are only the fallback. Once they have cost as many compilations as the steps below
 * would, the applier's statements are compiled so that they need no switch:
 *
 *   - The connection loads its schema with one more condition in each trigger, which is false while
 *     records are applied. The changed text is rolled back, so only the parsed schema has it.
 *     Unlike TEMP copies, these triggers keep their order and need no care in schema changes.
 *   - Foreign keys are off during the compilation. PRAGMA foreign_keys takes effect when it is
 *     prepared, and expires statements only when it is run. It works only between transactions.
 *
 * Invariant: while `ready` is set, no statement of the applier was compiled in any other way.
 * SQLite may reload the schema or expire a statement at any time, so the authorizer refuses to
 * compile one again. That, a new statement, or any failure leads back to the switches.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_ROWS_SUPPRESS_H
#define DROVER_AGENT_STORE_ROWS_SUPPRESS_H

#include "agent/store/sqlite/connection.h"

enum suppress_rule { SUPPRESS_TRIGGERS = 1, SUPPRESS_FOREIGN_KEYS = 2 };

struct suppression {
	struct connection *connection;
	bool ready;
	bool active;	   /* between suppress_begin() and suppress_end() */
	unsigned needed;   /* enum suppress_rule: what must not act meanwhile */
	unsigned switched; /* … and what is switched off for that */
	uint64_t waste;	   /* cost of using the fallback so far, in statement compilations */
};

void suppress_begin(struct suppression *q, unsigned needed);
void suppress_end(struct suppression *q);
/* For other statements than the applier's: uses the switches until suppress_end(). */
void suppress_switch(struct suppression *q, unsigned rules);

/* The applier calls this before it compiles a statement or changes the schema. */
void suppress_fall_back(struct suppression *q);
/* sqlite3_step() for the applier's statements. */
int suppress_step(struct suppression *q, sqlite3_stmt *stmt);

/* Whether suppress_prepare() is worth compiling so many statements and definitions. */
bool suppress_is_due(const struct suppression *q, uint64_t compilations);
/* Call it outside of a transaction, when the connection may write. compile() replaces all of the
 * applier's statements. After an error, the caller must roll back or close the connection. */
int suppress_prepare(struct suppression *q, void (*compile)(void *ctx), void *ctx, struct err *e);

#endif
