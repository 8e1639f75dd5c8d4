/* Texts in other character sets than UTF-8. What a character set does not have becomes '?', as in
 * MySQL. Pure. */
#ifndef DROVER_COMMON_MYSQL_ENCODING_H
#define DROVER_COMMON_MYSQL_ENCODING_H

#include "common/buf.h"

/* The name by which iconv knows one of MySQL's character sets; NULL: it is UTF-8, or bytes. false:
 * there is no conversion. */
bool encoding_named(struct slice charset, const char **ret_encoding);
/* Appends the bytes as UTF-8, and the UTF-8 text as bytes of that encoding. */
void encoding_read(const char *encoding, struct slice bytes, struct buf *to);
void encoding_write(const char *encoding, struct slice text, struct buf *to);

#endif
