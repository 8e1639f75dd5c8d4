/* A unique key on the beginnings of values, UNIQUE (a(10)), has two of SQLite's indexes. The one on
 * whole values serves searches and finds the duplicates among short ones. The other one,
 * table.key.prefix, has the beginnings of the values that reach the length, and so is mostly empty.
 */
#ifndef DROVER_COMMON_MYSQL_PREFIX_H
#define DROVER_COMMON_MYSQL_PREFIX_H

#define PREFIX_SUFFIX ".prefix"

#endif
