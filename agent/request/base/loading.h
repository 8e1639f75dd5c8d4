/* Keeps clients from reading a namespace with ACCESS = 'LOADING'. The client's own node decides
 * that. For writes, see agent/store/run/read_only.h.
 *
 * Threads: the job's.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_LOADING_H
#define DROVER_AGENT_REQUEST_BASE_LOADING_H

#include "agent/request/base/service.h"

bool loading_bars(const struct job *job, const struct namespace_list_row *row);
/* Fails the job, unless the option turns out to be outdated; then it is routed again. */
void loading_refuse(struct job *take_job, const struct namespace_list_row *row);

#endif
