/* Runs a write of a trigger's program inside the statement that has fired the trigger
 * (sqlite/interpreter.h).
 *
 * Its rows are captured and locked with those of that statement, but counted apart. If it fails,
 * SQLite undoes its rows and this removes their records, so that a handler can go on.
 *
 * Invariant: it runs only while the capture is on. Otherwise followers would lack its rows.
 *
 * Threads: the writer's.
 */
#ifndef DROVER_AGENT_STORE_RUN_NESTED_H
#define DROVER_AGENT_STORE_RUN_NESTED_H

#include "agent/store/sqlite/interpreter.h"

/* An interpreter_write, whose context is the namespace. */
int nested_run(void *namespace, struct statement *st, struct nested_write *ret, struct err *e);

#endif
