/* Prepares an online schema change: runs its statements (script.h) on a copy of the table, and so
 * builds the new table and indexes, the draft (draft.h).
 *
 * Threads: the worker's. */
#ifndef DROVER_AGENT_STORE_ONLINE_PREPARE_H
#define DROVER_AGENT_STORE_ONLINE_PREPARE_H

#include "agent/store/online/worker.h"

/* Builds the draft of w->change, and keeps it up to date until the change has ended. */
int prepare_draft(struct worker *w, struct err *e);

#endif
