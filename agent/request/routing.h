/* Routes SQL requests. One goes to the pool at once if everything it must see is visible here, to
 * the loop if leadership must be confirmed first, and to its executor if it writes or must wait.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ROUTING_H
#define DROVER_AGENT_REQUEST_ROUTING_H

#include "agent/request/base/service.h"

/* Decodes the request of a new SQL job and routes it. */
void service_sql(struct job *take_job);
/* Finds the namespace of a job's SQL and routes the job. */
void service_route(struct job *take_job);
void service_route_to(struct job *take_job, const struct namespace_list_row *row);
/* Routes a job whose namespace is known. */
void service_write(struct job *take_job);
/* Takes the loop's result for waiting reads (core_ports): answers them, or routes them on. */
void service_reads(struct core_read *list, uint64_t index);
/* Continues a job whose index is now applied and visible. */
void service_ready(struct job *take_job);

#endif
