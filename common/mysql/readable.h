/* Decodes MySQL numbers that do not fit SQLite's numeric types, for clients of other protocols:
 * they get 18446744073709551615 instead of an 8-byte blob, and -2.50 instead of its sort key.
 * Pure. */
#ifndef DROVER_COMMON_MYSQL_READABLE_H
#define DROVER_COMMON_MYSQL_READABLE_H

#include "common/mysql/decimal.h"
#include "common/proto/value.h"

/* The number as a text in *ret_room, of DECIMAL_TEXT_MAX bytes; any other value as it is.
 * `declared`: the column's type. */
struct value readable_number(struct slice declared, struct value v, char *ret_room);

#endif
