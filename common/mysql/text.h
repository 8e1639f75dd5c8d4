/* MySQL's functions of texts. Positions count characters from 1, or bytes where `bytes` is true, as
 * for binary values. Results that are part of an argument point into it; the others are appended to
 * a buffer, whose limit bounds them. Pure. */
#ifndef DROVER_COMMON_MYSQL_TEXT_H
#define DROVER_COMMON_MYSQL_TEXT_H

#include "common/buf.h"
#include "common/mysql/weights.h"

int64_t text_length(struct slice text, bool bytes);
/* SUBSTRING: a negative position counts from the end; 0 and those outside give an empty text. */
struct slice text_part(struct slice text, int64_t from, int64_t length, bool bytes);
struct slice text_left(struct slice text, int64_t length, bool bytes);
struct slice text_right(struct slice text, int64_t length, bool bytes);

/* LOCATE: the position of `what`, at or after `from`; 0: not found. */
int64_t text_find(struct slice text, struct slice what, int64_t from, bool bytes);
/* SUBSTRING_INDEX: the text before the count-th separator. A negative count counts from the end,
 * and returns the text after the separator. */
struct slice text_before(struct slice text, struct slice separator, int64_t count);
/* The same for a negative count, but of overlapping separators the last one counts. */
struct slice text_after(struct slice text, struct slice separator, int64_t count);
struct slice text_trim(struct slice text, struct slice what, bool left, bool right);

void text_replace(struct slice text, struct slice what, struct slice with, struct buf *b);
/* INSERT: replaces `length` characters at `from`. */
void text_insert(struct slice text, int64_t from, int64_t length, struct slice with, bool bytes,
		 struct buf *b);
void text_reverse(struct slice text, bool bytes, struct buf *b);
/* false: there is nothing to fill up with. `length` is not negative. */
bool text_pad(struct slice text, int64_t length, struct slice with, bool left, bool bytes,
	      struct buf *b);
void text_soundex(struct slice text, struct buf *b);
void text_quote(struct slice text, struct buf *b);
/* NATURAL_SORT_KEY: each number gets its length in front, so that a9 comes before a10. */
void text_natural_key(struct slice text, struct buf *b);

/* By their bytes, the shorter one filled up with blanks, as the _bin collations do: -1, 0, 1. */
int text_compare(struct slice a, struct slice b);

/* FIND_IN_SET: the place of `what` in a list with commas; 0: it is not there. */
int64_t text_in_list(struct slice what, struct slice list);

/* LIKE. escape 0: none. With WEIGHTS_NONE, letters are folded (letters.h). Returns 1 or
 * 0; -1: it would take too long. */
int text_like(struct slice text, struct slice pattern, uint32_t escape, enum weights w);

#endif
