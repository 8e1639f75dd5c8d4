/* Restores a SQLite value, with its storage class, from its string in a MySQL dump.
 *
 * SQLite can hold numbers, text and blobs in one column. A dump writes all values of such a column
 * as strings, and blobs look like text even in a column of their own. So the dump records which
 * storage classes each column has, and one rule restores the values from that. The node that writes
 * the dump applies the same rule to find the values that would not come back.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_DUMP_VALUE_H
#define DROVER_COMMON_DUMP_VALUE_H

#include "common/proto/value.h"

/* Dumps contain sums of these, so they never change. */
enum dump_class { DUMP_NUMBERS = 1, DUMP_TEXT = 2, DUMP_BLOBS = 4 };

/* Returns the value that a string stands for in a column of these classes. It may point into the
 * string. */
struct value dump_value_restore(struct slice string, unsigned classes);
/* Would the value be restored as it is, if it were dumped as a string? */
bool dump_value_survives(const struct value *v, unsigned classes);

#endif
