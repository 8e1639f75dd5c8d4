/* A row that was read back from a source which holds texts or JSON: turns its values into cells, as
 * the `each` of a scan takes them. A value that is not of its column's type becomes CELL_TEXT.
 *
 * Everything is copied. The cells are valid until parsed_row_clear.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_PARSED_ROW_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_PARSED_ROW_H

#include "console/testing/load/datagen/cell.h"
#include "console/testing/load/datagen/pool.h"

#include <jansson.h>

#define PARSED_VALUE_MAX (64u << 20) /* bytes of one value as JSON */

struct parsed_row {
	const struct data_table *table;
	struct cell *cells; /* as many as the table has columns */
	struct pool pool;   /* what they point to */
	struct buf buf;	    /* for a text on its way to parsed_row_text */
};

int parsed_row_init(struct parsed_row *r, const struct data_table *t, struct err *e);
void parsed_row_done(struct parsed_row *r); /* also of one that is all zero */

/* Makes all cells null, for the next row. */
void parsed_row_clear(struct parsed_row *r);

/* In any form that cell_parse reads. */
void parsed_row_text(struct parsed_row *r, uint32_t column, struct slice text);
void parsed_row_json(struct parsed_row *r, uint32_t column, const json_t *value);
/* All columns from an object with their names; what else it holds is ignored. */
void parsed_row_object(struct parsed_row *r, const json_t *object);

#endif
