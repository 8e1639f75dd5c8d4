/* Speeds up schema statements by running them on a temporarily emptied table.
 *
 * swap_begin() moves the B-trees of the table and its indexes to hidden tables, so the statements
 * that follow find an empty table. swap_end() gives the resulting table the B-trees of a draft, or
 * back its own where the draft has none. Both happen in the caller's transaction, so nobody sees
 * the empty table, and a rollback undoes everything.
 *
 * Afterwards the caller forgets what it knows of the schema, and has the hidden tables removed.
 *
 * Threads: the connection's. */
#ifndef DROVER_AGENT_STORE_ONLINE_SWAP_H
#define DROVER_AGENT_STORE_ONLINE_SWAP_H

#include "agent/store/online/draft.h"

/* Call trees_done(old) in any case. */
int swap_begin(struct connection *c, const char *table, struct trees *old, struct err *e);
int swap_end(struct connection *c, const struct trees *old, const struct draft *d, struct err *e);

/* Whether a table or index has this many rows, or as many bytes as such rows usually take. */
int swap_is_large(struct connection *c, const char *table, uint32_t rows, bool *ret_large,
		  struct err *e);
/* Call it before a statement. If that drops or empties a large table, or drops its index, moves the
 * contents away, and returns 1. */
int swap_before_drop(struct connection *c, struct slice text, uint32_t large_rows, struct err *e);

#endif
