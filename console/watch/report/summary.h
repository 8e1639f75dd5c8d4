/* The sentences of a report's summary, as plain text. Each function appends to `b`.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_WATCH_REPORT_SUMMARY_H
#define DROVER_CONSOLE_WATCH_REPORT_SUMMARY_H

#include "console/watch/report/incidents.h"
#include "console/watch/report/report.h"

/* When it began and how long it lasted. */
void summary_put_period(struct buf *b, const struct incident *in);
/* What happened, and its effect on writes. */
void summary_put_incident(struct buf *b, const struct incident *in);
/* What is wrong at the end of the report. */
void summary_put_open(struct buf *b, const struct cluster_view *now);
/* What data the report lacks. */
void summary_put_missing(struct buf *b, const struct incident_report *r);

#endif
