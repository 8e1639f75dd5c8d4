/* Makes the rows of a table.
 *
 * A row depends only on the seed, its table and its number (and on its version, see below): not on
 * who makes it or in which order. Only references and composite keys depend on how many rows the
 * tables have. Workers can therefore share a table,
 * and everything can be made again later and compared. Making a row takes the same time whatever
 * its number.
 *
 * Version 0 is what a table is filled with. Updates write later versions, in which the columns have
 * other values with the same distribution. The columns of keys and unique indexes keep theirs,
 * and a column in which one value is very frequent may have it again.
 *
 * Every key leads back to its row: rows_find computes the number from the key's value. That takes
 * no memory, so that tables of any size can be verified.
 *
 * Threads: one at a time for each struct rows; make one for each thread.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_ROWS_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_ROWS_H

#include "console/testing/load/datagen/cell.h"

#define ROWS_MAX (UINT64_C(1) << 40)

struct rows;

struct rows_options {
	const struct data_schema *schema; /* must outlive the rows */
	uint64_t seed;
	uint64_t rows_n; /* row count of tables that set none; references point to these rows */
};

int rows_new(struct rows **ret_rows, const struct rows_options *o, uint32_t table, struct err *e);
void rows_free(struct rows *r);

const struct data_table *rows_table(const struct rows *r);
uint64_t rows_count(const struct rows *r); /* of this table */

/* Makes row number `row`, counted from 0. Returns as many cells as the table has columns. They, and
 * what they point to, are valid until the next call for the same struct rows. */
const struct cell *rows_make(struct rows *r, uint64_t row, uint32_t version);
/* Makes only one column. Valid just as long. */
const struct cell *rows_cell(struct rows *r, uint64_t row, uint32_t version, uint32_t column);
/* Makes only the key: one cell for each of data_table.primary, in that order. Valid just as long.
 */
const struct cell *rows_key(struct rows *r, uint64_t row);

/* Finds the row that has this key, given as rows_key returns it. Returns false for a key that no
 * row from 0 to rows_count - 1 has. Invalidates the cells of rows_make. */
bool rows_find(struct rows *r, const struct cell *key, uint64_t *ret_row);

#endif
