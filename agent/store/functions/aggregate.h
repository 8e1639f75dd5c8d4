/* MySQL's aggregate functions, which also work over windows. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_AGGREGATE_H
#define DROVER_AGENT_STORE_FUNCTIONS_AGGREGATE_H

#include "agent/store/functions/functions.h"

int functions_register_aggregate(sqlite3 *db, struct err *e);
int functions_register_group(sqlite3 *db, struct err *e);
int functions_register_percentile(sqlite3 *db, struct err *e);

#endif
