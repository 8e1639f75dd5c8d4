/* Decides which statements clients may run, and of what kind each is, using SQLite's authorizer and
 * the text's keywords.
 *
 * Anything that is not known to be captured correctly or to be harmless is refused:
 *   - ATTACH, DETACH, TEMP objects (they belong to a connection, not to the data), VACUUM (but see
 *     online/request.h), extensions, tokenizer pointers, and virtual table modules other than
 * full-text and R-tree;
 *   - pragmas outside a list of harmless ones, since many take effect while SQLite merely prepares
 *     them;
 *   - access to tables whose names start with drover_, and writes to SQLite's statistics;
 *   - OR ROLLBACK, ON CONFLICT ROLLBACK, RAISE(ROLLBACK): they would undo other clients' work in
 *     the same SQLite transaction. The authorizer does not report these, so the text's keywords are
 *     checked.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_CLASSIFY_H
#define DROVER_AGENT_STORE_SQLITE_CLASSIFY_H

#include "agent/store/sqlite/statement.h"

#define CLASSIFY_FIRES "drover_fires" /* the function in the conditions of rows/suppress.h */

/* What the authorizer reported while one statement was prepared. */
struct classify {
	bool schema, create_table, select, drop_table, alter, always, stats;
	bool sequence, numbers, sets_counters; /* as in struct statement */
	bool setting, defer, reads_rows, writes_permanent, writes_migration;
	bool calls;    /* it calls a stored program that may write (interpreter.h) */
	char *inserts; /* the first table that rows are inserted into; freed as `object` is */
	struct statement_tables changes, counters;
	bool more;	 /* it does more than insert into `inserts`, or reads that table */
	int transaction; /* a STATEMENT_* of transaction control, or -1 */
	char *object;	 /* freed by whichever code takes it */
};
void classify_init(struct classify *k);
void classify_done(struct classify *k);

/* sqlite3_set_authorizer's callback; ctx is the connection. */
int classify_authorize(void *ctx, int action, const char *a, const char *b, const char *db,
		       const char *within);

/* Fills kind and flags of a statement that was just prepared from `text` (n bytes of it), or
 * refuses it. */
int classify_statement(struct classify *k, struct statement *st, const char *text, size_t n,
		       struct err *e);

/* Whether the text's first keyword is VACUUM. Call it before preparing the text. */
bool classify_is_vacuum(const char *text, size_t n);

/* Whether a name starts with drover_, in any case. */
bool classify_reserved(const char *name);

#endif
