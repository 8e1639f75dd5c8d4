/* Computes how many columns a text takes on a terminal, and writes it so that it cannot move the
 * cursor, change colours or break a table's lines.
 *
 * Control characters, bytes that are not UTF-8, and characters that change the writing direction
 * are shown as \n, \t, \r, \xNN or \uNNNN. Everything else is written as it is. Widths are those of
 * wcwidth in a UTF-8 locale, whatever the user's own locale is.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TEXT_DISPLAY_H
#define DROVER_CONSOLE_TEXT_DISPLAY_H

#include "common/utf8.h"

#include <stdio.h>

/* Returns the columns that display_put needs without a limit. */
size_t display_width(struct slice s);

/* Writes at most columns_max columns and returns how many. If the text is longer, it is cut and
 * ends with "…". */
size_t display_put(FILE *f, struct slice s, size_t columns_max);

/* Whether this character is shown as it is, without an escape. */
bool display_is_plain(uint32_t c);

#endif
