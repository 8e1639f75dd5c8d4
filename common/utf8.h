/* UTF-8, character by character. Pure. */
#ifndef DROVER_COMMON_UTF8_H
#define DROVER_COMMON_UTF8_H

#include "common/buf.h"

/* The length of the UTF-8 character at the start of s (its code point in *ret_char), or 0 if it is
 * invalid. Surrogates and overlong forms are invalid. */
size_t utf8_next(struct slice s, uint32_t *ret_char);

/* The length of the valid UTF-8 at the start of s; s.n if all is valid. */
size_t utf8_sound(struct slice s);

/* Appends a character. */
void utf8_put(struct buf *b, uint32_t c);

/* Appends s, with every invalid byte replaced by U+FFFD. */
void utf8_repair(struct buf *b, struct slice s);

#endif
