/* Shows the result of all workers: as tables for people, as Markdown, TSV and JSON. The page of
 * HTML is in aggregate_page.h.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_AGGREGATE_SHOW_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_AGGREGATE_SHOW_H

#include "console/testing/load/result/limits.h"

#include <stdio.h>

void aggregate_table(FILE *f, const struct aggregate *a, const struct limits *l);
void aggregate_markdown(FILE *f, const struct aggregate *a, const struct limits *l);
/* One line for each worker. */
void aggregate_tsv(FILE *f, const struct aggregate *a);
/* Sums, limits, and the whole result of each worker, so that aggregate_read can read it again.
 * NULL: no memory. */
json_t *aggregate_json(const struct aggregate *a, const struct limits *l);

/* "done", "missing" … */
const char *aggregate_state_name(enum aggregate_state state);
/* Names of a worker's tables: "users, orders"; "" without a result. */
void aggregate_tables(const struct aggregate_worker *w, char *ret_text, size_t size);

#endif
