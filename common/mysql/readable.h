/* Numbers of MySQL's columns that SQLite's have no room for, as clients of other protocols read
 * them: 18446744073709551615, not its eight bytes, and -2.50, not the text that sorts. Pure. */
#ifndef DROVER_COMMON_MYSQL_READABLE_H
#define DROVER_COMMON_MYSQL_READABLE_H

#include "common/mysql/decimal.h"
#include "common/proto/value.h"

/* The number as a text in *ret_room, of DECIMAL_TEXT_MAX bytes; any other value as it is.
 * `declared`: the column's type. */
struct value readable_number(struct slice declared, struct value v, char *ret_room);

#endif
