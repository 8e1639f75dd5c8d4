/* A phase of a load test as JSON, in worker-N.json and between workers and their coordinator. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_RESULT_PHASE_JSON_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_RESULT_PHASE_JSON_H

#include "common/err.h"
#include "console/testing/load/result/result_phase.h"

#include <jansson.h>

/* Adds the keys of a phase to an object. */
void result_phase_put(json_t *object, const struct result_phase *p);
/* Reads them into an empty phase; call result_phase_done after a failure too. Only
 * metrics.rows_processed and metrics.duration_ms, which other tools write too, are required.
 * ERR_INVALID: the text names the key. */
int result_phase_read(const json_t *object, struct result_phase *p, struct err *e);

/* Parts of it. Lists are empty if there is nothing. */
json_t *result_kinds_json(const struct result_phase *p, bool histograms);
json_t *result_intervals_json(const struct result_phase *p);
json_t *result_events_json(const struct result_phase *p);
/* Adds "stages", and "limit" if there is a bound. */
void result_stages_put(json_t *object, const struct result_stages *s);
void result_stages_read(const json_t *object, struct result_stages *ret_stages);

/* Returns ERR_INVALID. */
int result_wrong_key(struct err *e, const char *key, const char *what);

#endif
