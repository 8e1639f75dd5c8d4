/* Writes metrics in the text format of Prometheus, version 0.0.4.
 *
 * Threads: no state.
 */
#ifndef DROVER_COMMON_METRICS_TEXT_H
#define DROVER_COMMON_METRICS_TEXT_H

#include "common/buf.h"

/* Writes HELP and TYPE; the samples follow. type: "counter", "gauge" or "histogram". */
void metrics_family(struct buf *b, const char *name, const char *type, const char *help);
/* labels: "" or `group="meta"`; values must not contain quotes, backslashes or newlines. */
void metrics_sample(struct buf *b, const char *name, const char *labels, double value);
/* Writes a family with one sample. */
void metrics_one(struct buf *b, const char *name, const char *type, const char *help, double value);

#endif
