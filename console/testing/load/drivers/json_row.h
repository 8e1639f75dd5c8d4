/* Writes rows as JSON objects: {"id":7,"name":"Ada"}. The names are made into JSON only once.
 *
 * Threads: one at a time for each struct json_row.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_JSON_ROW_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_JSON_ROW_H

#include "console/testing/load/datagen/cell.h"

struct json_row {
	const struct data_table *table;
	struct buf names; /* private: the text before each value: {"id":,"name": */
	uint32_t *ends;	  /* by column: where its text in `names` ends */
};

int json_row_init(struct json_row *r, const struct data_table *t, struct err *e);
void json_row_done(struct json_row *r); /* also of one that is all zero */

void json_row_put(const struct json_row *r, struct buf *b, const struct cell *cells);
/* The same, with values as `put` writes them. */
void json_row_put_as(const struct json_row *r, struct buf *b, const struct cell *cells,
		     void (*put)(struct buf *b, const struct data_table *t, uint32_t column,
				 const struct cell *c));

#endif
