/* Reads a whole table from a server that speaks MySQL's protocol, in bounded memory.
 *
 * MySQL sends it as one stream. drover's answers have a limited number of rows and bytes, so it is
 * asked for one page after the other, if the key is one column that compares as its text does.
 * Other tables need a release that streams large results. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MYSQL_MYSQL_SCAN_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MYSQL_MYSQL_SCAN_H

#include "console/client/mysql_link.h"
#include "console/testing/load/datagen/cell.h"
#include "console/testing/load/drivers/sql_text.h"

#include <jansson.h>

/* As scan in source.h. Afterwards only closing the link is possible. */
int mysql_scan(struct mysql_link *l, enum sql_dialect d, const struct data_table *t,
	       int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e);
/* The rows of a query, as `sql` in source.h returns them. */
int mysql_scan_texts(struct mysql_link *l, const char *query, json_t **ret_rows, struct err *e);

#endif
