/* The user's own workload for a SQL target: weighted operations, each one statement or one
 * transaction, with generated parameters. The file format is in drover-load-workloads(7).
 *
 * This module chooses and executes operations. Pacing, retries and counting are the worker's
 * (console/testing/load/run/), which calls, for each connection:
 *
 *   sql_workload_choose      once per operation
 *   sql_workload_attempt     until it succeeds, with the same parameters each time
 *
 * Threads: a workload does not change after it was read. A caller belongs to one thread at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_WORKLOAD_H
#define DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_WORKLOAD_H

#include "console/testing/load/drivers/source.h"

#define SQL_WORKLOAD_OPERATIONS_MAX 32
#define SQL_WORKLOAD_NAME_MAX 64 /* of an operation, with its NUL */

struct sql_workload;

/* Reads a workload file for a target. The address is not contacted; for drover it selects the
 * protocol and with it the SQL dialect. The schema must outlive the workload; it has no tables if
 * the workload runs on existing data. ERR_INVALID, ERR_NOT_FOUND: the text is "PATH:LINE: what is
 * wrong", or says that the target has no SQL. */
int sql_workload_read(struct sql_workload **ret_workload, const char *path,
		      const struct data_schema *s, const struct source_kind *target,
		      const char *address, struct err *e);
void sql_workload_free(struct sql_workload *w);

uint32_t sql_workload_operations(const struct sql_workload *w);
const char *sql_workload_name(const struct sql_workload *w, uint32_t operation);
/* As in the file. It may be 0, but not for all operations. */
double sql_workload_weight(const struct sql_workload *w, uint32_t operation);
/* Whether the operation may change data. */
bool sql_workload_writes(const struct sql_workload *w, uint32_t operation);
/* Opens and closes the connections that sql_workload_attempt takes. It has no table functions. */
const struct source_kind *sql_workload_source(const struct sql_workload *w);

struct sql_caller_options {
	struct rows_options rows;
	uint32_t caller;  /* from 0, among the connections of all workers */
	uint32_t callers; /* of all workers */
};

struct sql_caller;

int sql_caller_new(struct sql_caller **ret_caller, const struct sql_workload *w,
		   const struct sql_caller_options *o, struct err *e);
void sql_caller_free(struct sql_caller *c);
/* Before the caller's first operation: has the server check every statement, and reads where new
 * keys start. Other callers may already be running. Errors are those of source.h. */
int sql_caller_prepare(struct sql_caller *c, struct source *s, struct err *e);

/* Chooses the next operation by weight, and the seed of its parameters. */
uint32_t sql_workload_choose(struct sql_caller *c);
/* Executes the chosen operation; `s` may be a new connection. After a failure no transaction is
 * open. *ret_rows: rows changed. Errors are those of source.h, except that after
 * ERR_UNKNOWN_OUTCOME the operation must not be repeated: it may have been committed.
 * ERR_NOT_FOUND, ERR_INVALID: a statement had fewer or more rows than the file expects. */
int sql_workload_attempt(struct sql_caller *c, struct source *s, uint64_t *ret_rows, struct err *e);

#endif
