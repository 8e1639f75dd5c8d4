/* Statements with parameters, for servers that speak MySQL's protocol.
 *
 * Geometry values are sent to MySQL and read from it as GeoJSON; drover keeps them as text.
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MYSQL_MYSQL_TEXT_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_MYSQL_MYSQL_TEXT_H

#include "console/testing/load/drivers/sql_text.h"

/* What an INSERT does with a row that is there already. */
enum mysql_duplicate {
	MYSQL_DUPLICATE_FAILS,
	MYSQL_DUPLICATE_STAYS,	 /* by an update that changes nothing, but runs UPDATE triggers */
	MYSQL_DUPLICATE_IGNORED, /* by INSERT IGNORE, which also turns other errors into warnings */
};

/* All columns of rows_n rows. */
void mysql_put_insert(struct buf *b, enum sql_dialect d, const struct data_table *t,
		      uint32_t rows_n, enum mysql_duplicate duplicate);
/* All columns, of the row with a key or of the whole table. */
void mysql_put_select(struct buf *b, enum sql_dialect d, const struct data_table *t, bool one);
/* The parameters are those of sql_updated_columns, then the key. */
void mysql_put_update(struct buf *b, enum sql_dialect d, const struct data_table *t);

#endif
