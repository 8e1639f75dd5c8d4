/* RPC_CERT and RPC_CERT_SET: certificates that this node signs, or receives for itself (trust.h).
 *
 * Threads: a worker of the pool.
 */
#ifndef DROVER_AGENT_REQUEST_REPORT_CERTIFICATES_H
#define DROVER_AGENT_REQUEST_REPORT_CERTIFICATES_H

#include "agent/executor/job.h"

#include <jansson.h>

void certificates_answer(struct job *take_job);
/* Any thread: trust_json, with "https_until_s" and "mysql_until_s", which may be null. */
json_t *certificates_json(struct service *svc);

#endif
