/* Runs a script once for each row of the queue (functions/queue.h). MySQL's writes need this where
 * one SQLite statement cannot keep the order of rows and triggers (agent/planner/rules/rules.h).
 *
 * The script's statements are queries and writes. Each takes its locks like any other, and is given
 * the request's parameters if it names any. But to the client they are one statement: they share
 * one time limit and their registers (functions/local.h), and have one result, which counts the
 * rows of those that call my_counted.
 *
 * An error ends the request, whose caller undoes all rows.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_RUN_EACH_ROW_H
#define DROVER_AGENT_STORE_RUN_EACH_ROW_H

#include "agent/store/run/run.h"

/* Adds the script's one result. A reader leaves it to the writer. */
int each_row_run(struct run *run, const struct sql_statement *q, struct err *e);

#endif
