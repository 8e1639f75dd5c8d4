/* Values as PostgreSQL writes and reads them.
 *
 * Lines of COPY hold fields in its text format, which was as fast as the binary one in batches of
 * 5,000 rows and faster in those of 1,000: in binary batches the server prepares more memory.
 *
 * Geometry values are stored in PostgreSQL's built-in types, which need no extension. A polygon
 * therefore has only one ring.
 *
 * Threads: pure.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_TEXT_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_TEXT_H

#include "console/testing/load/datagen/cell.h"

/* Appends a value that is not null, as a parameter of a statement. */
void postgresql_put(struct buf *b, const struct data_type *type, const struct cell *c);
/* Appends a field of COPY, also a null. Clears `scratch` and uses it. */
void postgresql_put_field(struct buf *b, struct buf *scratch, const struct data_type *type,
			  const struct cell *c);

/* Undoes the escapes of a field in place. Returns its new length. */
size_t postgresql_unescape(char *field, size_t n);
/* The same as cell_parse, for what PostgreSQL answers; p NULL: a null. */
int postgresql_parse(const struct data_type *type, struct slice text, struct pool *space,
		     struct cell *ret_cell, struct err *e);

#endif
