/* The marks in the code under test (common/mark.h), as collected by the linker.
 *
 * A mark's position is the same in every process of one binary, so the counts of several processes
 * can be added by position. Counts belong to one process and only increase.
 *
 * Threads: only the driver's.
 */
#ifndef DROVER_TESTS_SIM_MARKS_H
#define DROVER_TESTS_SIM_MARKS_H

#include "common/mark.h"

#include <stddef.h>

size_t marks_n(void);
const struct mark *marks_at(size_t i);
/* Is the mark's source file in one of these directories? NULL means no directory. */
bool mark_is_under(const struct mark *m, const char *const *dirs);

#endif
