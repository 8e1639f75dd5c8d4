/* Converts texts to UTF-8, for files that other programs have saved.
 *
 * A byte order mark determines the encoding and is removed. Without one the text is UTF-8, unless
 * the caller specifies an encoding. Invalid text is refused with its line and byte: nothing is
 * guessed or replaced.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_ENCODING_H
#define DROVER_COMMON_ENCODING_H

#include "common/buf.h"
#include "common/err.h"

/* The encoding that the byte order mark at the text's start stands for ("UTF-8", "UTF-16LE" …) and
 * the mark's length; NULL: there is none. */
const char *encoding_mark(struct slice text, size_t *ret_mark_bytes);

/* The text without a UTF-8 byte order mark, and without white space at its ends. */
struct slice encoding_trim(struct slice text);

/* Converts *text to UTF-8 without a byte order mark. encoding: a name that iconv(1) knows, or NULL;
 * a mark takes precedence. `name` is the file's, for messages. On failure *text is unchanged.
 * ERR_INVALID: the text is invalid in this encoding or contains a NUL character, or the encoding is
 * unknown. ERR_LIMIT: the result does not fit. */
int encoding_to_utf8(struct buf *text, const char *encoding, const char *name, struct err *e);

#endif
