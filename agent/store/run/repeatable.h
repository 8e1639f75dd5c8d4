/* Checks that a statement on rows does the same on every node (define.h). It looks at the program
 * that SQLite has made of it, which also shows the functions of defaults and of triggers.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_RUN_REPEATABLE_H
#define DROVER_AGENT_STORE_RUN_REPEATABLE_H

#include "agent/store/run/run.h"

int repeatable_check(struct run *run, const struct statement *st, struct err *e);

#endif
