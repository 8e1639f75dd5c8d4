/* Answers RPC_OBSERVE, with which the console looks into a node. Request and response are JSON;
 * "what" selects:
 *
 *	history   {"node":2,"span_ms":…,"detail":…}: status_history.h
 *	log       common/log_search.h; for admins. "in_memory": the agent has no log file.
 *	          With "records":true, "records" has the result of log_search_records
 *	changes   change_search.h
 *	plan      {"id":…} -> ["SCAN t"]: the plan of a statement in statement_stats.h
 *	reset     clears the statement statistics; for admins
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_OBSERVE_H
#define DROVER_AGENT_REQUEST_REPORT_OBSERVE_H

#include "agent/request/report/system.h"

struct job;

void observe_answer(struct job *take_job, system_read *read, void *reader);

#endif
