/* Converts between numbers and strings as MySQL does: a string's value is its leading number. Pure;
 * the locale does not matter. */
#ifndef DROVER_COMMON_MYSQL_NUMBER_H
#define DROVER_COMMON_MYSQL_NUMBER_H

#include "common/buf.h"

/* The length of the number that the text begins with, without blanks before it: 3 in "1e3x". */
size_t number_length(struct slice text);
/* "12abc" is 12, "abc" 0, "1e400" the largest number. */
double number_of_text(struct slice text);
/* Whether the string's leading number is within the range of a double. */
bool number_is_finite(struct slice text);
/* Only digits count: "12.7" is 12, "1e3" 1. Values out of range are clamped: negative ones to
 * INT64_MIN, others to UINT64_MAX, which is returned cast to int64_t. */
int64_t number_read_int(struct slice text);

#define NUMBER_TEXT_MAX 40 /* the longest has 14 zeros and 17 digits after its point */
/* The shortest text that reads back as the same number: 1, 0.1, 1e15. Returns its length. */
size_t number_text(double v, char *ret_text);

/* Rounds to an integer, halves away from zero. Values out of range are clamped. */
int64_t number_round(double v);

/* Writes a whole number in a base from 2 to 36 (0-9A-Z). Returns the length. */
#define NUMBER_DIGITS_MAX 66
size_t number_in_base(uint64_t v, unsigned base, char *ret_text);
/* Reads digits of that base, after a sign; *ret_negative tells of it. Too many give UINT64_MAX. */
uint64_t number_from_base(struct slice text, unsigned base, bool *ret_negative);

/* Integers from 2^63 on do not fit SQLite's, and are stored as big-endian blobs of eight bytes. So
 * SQLite sorts them after all other numbers, and they cannot be mistaken for a string of digits. */
#define NUMBER_LARGE_BYTES 8
bool number_read_large(struct slice bytes, uint64_t *ret); /* false: these are other bytes */
void number_write_large(uint64_t v, uint8_t *ret_bytes);

/* Writes a key that sorts in numeric order, for NUL-terminated output of number_text or
 * decimal_text. Equal numbers get equal keys. Returns the key's length. */
#define NUMBER_ORDER_MAX 128
size_t number_order(struct slice text, uint8_t *ret_key);

#endif
