/* How fast each worker of a running load test is: what the console's view of it is made of
 * (console/watch/model/news.h describes the fields).
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_LIVE_JSON_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_LIVE_JSON_H

#include "console/testing/load/result/aggregate.h"

/* now_ms: the wall clock. NULL: no memory. */
json_t *live_json(const struct aggregate *a, uint64_t now_ms);

#endif
