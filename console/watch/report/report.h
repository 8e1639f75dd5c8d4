/* Writes an incident report as one HTML page, with no scripts and no references to other files.
 *
 * All text from the cluster is escaped. The graphs are inline SVG; time without data is grey.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_WATCH_REPORT_REPORT_H
#define DROVER_CONSOLE_WATCH_REPORT_REPORT_H

#include "console/watch/model/model.h"

#include <stdio.h>

#define REPORT_LINES_MAX 2000 /* of `warnings` and of `lines` */

struct incident_report {
	const struct cluster_view *now;
	const struct model *model;
	uint64_t from_us, to_us;
	const json_t *warnings, *lines; /* results of search_logs */
	const json_t *statements;	/* NULL: unknown */
	struct err statements_error;	/* why they are unknown */
};

void incident_report_write(const struct incident_report *r, FILE *f);

#endif
