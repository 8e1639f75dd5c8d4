/* Values of rows as parameters of MySQL's prepared statements.
 *
 * They are kept column by column. MariaDB takes them like that, as arrays; for other servers each
 * value is a parameter of its own.
 *
 * Threads: one at a time. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MYSQL_MYSQL_BATCH_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MYSQL_MYSQL_BATCH_H

#include "console/client/libmariadb.h"
#include "console/testing/load/datagen/cell.h"

struct mysql_column;

struct mysql_batch {
	const struct data_table *table;
	struct mysql_column *columns;
	struct maria_bind *binds;
	size_t binds_n; /* capacity of `binds` */
	uint32_t rows_n, rows_max;
	size_t number_bytes; /* of one row's numbers */
	struct buf text;     /* the values that are not numbers */
};

/* ERR_NOMEM */
int mysql_batch_init(struct mysql_batch *b, const struct data_table *t, uint32_t rows_max,
		     struct err *e);
void mysql_batch_done(struct mysql_batch *b);
void mysql_batch_clear(struct mysql_batch *b);

/* Sets a value of the newest row, which mysql_batch_end_row then counts. */
void mysql_batch_set(struct mysql_batch *b, uint32_t column, const struct cell *c);
void mysql_batch_end_row(struct mysql_batch *b);
size_t mysql_batch_bytes(const struct mysql_batch *b);

/* The parameters, valid until the batch changes; NULL: no memory. As arrays, one for each column;
 * or all values of one row after the other; or those of row 0 in the order of `columns`. */
struct maria_bind *mysql_batch_arrays(struct mysql_batch *b);
struct maria_bind *mysql_batch_values(struct mysql_batch *b);
struct maria_bind *mysql_batch_row(struct mysql_batch *b, const uint32_t *columns, uint32_t n);

#endif
