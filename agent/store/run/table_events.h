/* The leader's part of common/proto/table_event.h: finds out what a request has done to the tables,
 * and from feature level 5 logs it and gives the new tables and columns their ids.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_RUN_TABLE_EVENTS_H
#define DROVER_AGENT_STORE_RUN_TABLE_EVENTS_H

#include "agent/store/run/run.h"

/* Call it after the transaction's last statement. Fills *events with the encoded events. */
int table_events_log(struct run *run, struct buf *events, struct err *e);

#endif
