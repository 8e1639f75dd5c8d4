/* Checks that a DML statement has the same effect on every node (define.h). It inspects the
 * statement's bytecode, which also shows the functions of defaults and of triggers.
 *
 * Threads: the store's. */
#ifndef DROVER_AGENT_STORE_RUN_REPEATABLE_H
#define DROVER_AGENT_STORE_RUN_REPEATABLE_H

#include "agent/store/run/run.h"

int repeatable_check(struct run *run, const struct statement *st, struct err *e);

#endif
