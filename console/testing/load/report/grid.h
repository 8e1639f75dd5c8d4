/* A small table of a report, printed with rules between its parts, as Markdown, TSV or HTML.
 *
 * The texts may come from anywhere: on a terminal control characters are shown as \xNN, and in
 * Markdown and HTML nothing in a cell is taken as markup.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_GRID_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_GRID_H

#include "common/buf.h"
#include "console/text/output.h"

#define GRID_COLUMNS_MAX 12

enum grid_form { GRID_RULED, GRID_MARKDOWN, GRID_TSV };

struct report_grid;

/* The columns must outlive the grid. NULL: no memory; all functions accept it and do nothing. */
struct report_grid *grid_new(const struct column *columns, size_t n);
void grid_free(struct report_grid *g);
void grid_cell(struct report_grid *g, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Separates the rows so far from the next ones. */
void grid_rule(struct report_grid *g);
void grid_print(const struct report_grid *g, FILE *f, enum grid_form form);
/* Appends it as an HTML table, with the CSS classes of the report's page: "wide" around the table,
 * and "n" for numbers. */
void grid_html(const struct report_grid *g, struct buf *b);
size_t grid_rows(const struct report_grid *g); /* g must not be NULL */

#endif
