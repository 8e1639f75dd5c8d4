/* CSV as RFC 4180 has it, with a header line. files.h tells which files.
 *
 * A null is an empty field, an empty text is "". Files of other programs may have their columns in
 * any order, more of them, and semicolons or tabs between them. Where they write an empty text
 * without quotes, a column that has no nulls still gets it back.
 *
 * A text or name that a spreadsheet would take for a formula gets an apostrophe before it, which
 * reading takes off. Numbers stay as they are.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_CSV_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_FILES_CSV_H

#include "console/testing/load/drivers/source.h"

extern const struct source_kind source_csv;

/* Puts quotes around the text from `at` to the end of b, if CSV needs them. */
void csv_quote(struct buf *b, size_t at);

#endif
