/* Decides which responses mean that an administrative action was done (base/events.h). */
#ifndef DROVER_AGENT_REQUEST_ADMIN_JOB_EVENTS_H
#define DROVER_AGENT_REQUEST_ADMIN_JOB_EVENTS_H

#include "agent/executor/job.h"

/* Records what a transfer or an administrative statement did, given its response. */
void job_events_record(const struct job *job, struct slice body);

#endif
