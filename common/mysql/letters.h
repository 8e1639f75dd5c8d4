/* Upper and lower case, and the orders of texts that ignore case and accents, for the characters up
 * to U+FFFF. Bytes that are no UTF-8 stay as they are. Pure. */
#ifndef DROVER_COMMON_MYSQL_LETTERS_H
#define DROVER_COMMON_MYSQL_LETTERS_H

#include "common/buf.h"

enum letters_order {
	LETTERS_GENERAL, /* utf8mb4_general_ci, and all that are not named here */
	LETTERS_UNICODE, /* utf8mb4_unicode_ci and later ones: ß is ss, and _ comes before letters
			  */
	LETTERS_SWEDISH, /* latin1_swedish_ci: å, ä and ö are letters of their own */
	LETTERS_NO_PAD = 4, /* added to one of them: blanks at the end count */
};

void letters_upper(struct slice text, struct buf *b);
void letters_lower(struct slice text, struct buf *b);
/* Do they differ in nothing but case? */
bool letters_alike(struct slice a, struct slice b);

/* The character that stands for all that are equal to it: E for é. In LETTERS_GENERAL. */
uint32_t letters_fold(uint32_t c);
void letters_fold_all(struct slice text, struct buf *b);
/* Replaces characters by their ASCII equivalents, if they have any: "CAFE" for "café". */
void letters_fold_plain(enum letters_order order, struct slice text, struct buf *b);
/* Returns less than 0, 0 or more. */
int letters_compare(struct slice a, struct slice b); /* in LETTERS_GENERAL */
int letters_compare_by(enum letters_order order, struct slice a, struct slice b);
/* A string, or a range bound that sorts before or after all strings with this prefix. */
struct letters_place {
	struct slice text;
	enum { LETTERS_BEFORE = -1, LETTERS_AT, LETTERS_BEHIND } side;
};
int letters_compare_places(enum letters_order order, struct letters_place a,
			   struct letters_place b);
/* What SQLite calls the order; NULL: it is none. */
const char *letters_collation(unsigned order);

#endif
