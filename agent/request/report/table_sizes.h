/* system.table_sizes: the rows and bytes of each table and index, counted from their pages.
 *
 * It is a view over a virtual table, so that only the tables which a query selects are read. A
 * query counts for TABLE_SIZES_MS. What is left then is extrapolated from the pages read so far, at
 * least a megabyte of each, and has exact = 0. In a namespace with very many tables, those that are
 * not reached in half of statement_ms have NULL.
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_TABLE_SIZES_H
#define DROVER_AGENT_REQUEST_REPORT_TABLE_SIZES_H

#include "agent/request/report/system.h"

#include <sqlite3.h>

#define TABLE_SIZES_MS 2000

struct job;

/* Makes the sizes include the client's own writes. true: the job was taken, and returns to the pool
 * when readers see more. */
bool table_sizes_wait(struct job *job);

/* Adds the view to a database that has system.namespaces. `who` must outlive it. Returns SQLite's
 * result code. */
int table_sizes_define(sqlite3 *db, struct service *svc, const struct system_asker *who);

#endif
