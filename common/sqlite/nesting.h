/* Estimates whether a definition is nested too deeply for SQLite before 3.46, whose parser has a
 * stack of 100 entries. Later versions cannot be asked how many they have used.
 *
 * The estimate counts what SQLite's grammar keeps on the stack for open parentheses, clauses and
 * operators. It errs on the high side, by up to a third.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQLITE_NESTING_H
#define DROVER_COMMON_SQLITE_NESTING_H

#include "common/buf.h"

bool nesting_is_deep(struct slice sql);

#endif
