/* Prints the result of all workers in one of its forms.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_REPORT_AGGREGATE_PRINT_H
#define DROVER_CONSOLE_TESTING_LOAD_REPORT_AGGREGATE_PRINT_H

#include "console/testing/load/result/limits.h"
#include "console/text/output.h"

enum aggregate_form {
	AGGREGATE_TABLE,
	AGGREGATE_JSON,
	AGGREGATE_TSV,
	AGGREGATE_MARKDOWN,
	AGGREGATE_HTML,
};

/* `name` is that of --output-format; NULL: as -o says. ERR_INVALID. */
int aggregate_form(const char *name, enum output output, enum aggregate_form *ret_form,
		   struct err *e);
void aggregate_print(FILE *f, const struct aggregate *a, const struct limits *l,
		     enum aggregate_form form);
/* Writes the page to a file, whole or not at all. */
int aggregate_write_page(const char *path, const struct aggregate *a, const struct limits *l,
			 struct err *e);

#endif
