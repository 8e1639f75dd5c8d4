/* Arguments and results of our SQL functions, converted by MySQL's rules: 1.0 is the text "1", the
 * text "12abc" the number 12, and 2.5 the integer 3.
 *
 * SQLite has no decimals: they are stored as integers or reals while those are exact (up to 15
 * digits), else as strings of digits. A real is seen as the decimal that it was written as. The
 * scale that MySQL would display is passed between functions as the value's subtype. Integers from
 * 2^63 on are eight bytes (number_read_large).
 *
 * Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_ARGUMENT_H
#define DROVER_AGENT_STORE_FUNCTIONS_ARGUMENT_H

#include "common/buf.h"
#include "common/err.h"
#include "common/mysql/decimal.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"
#include "common/proto/value.h"

#include <sqlite3.h>

/* Subtypes. SQLite's own JSON functions use the letter, too. */
#define SUBTYPE_JSON 'J'
#define SUBTYPE_DOUBLE 'E'
#define SUBTYPE_ZERO_WARNS 'W' /* from my_divisor: a division by it gives a warning, */
#define SUBTYPE_ZERO_FAILS 'F' /* or an error */
#define SUBTYPE_SCALE 0x80     /* plus the number of digits */

bool argument_null(sqlite3_value *v);
bool argument_any_null(int n, sqlite3_value **values);
/* For variadic functions: sets the error if the client passed too few arguments. */
bool argument_missing(sqlite3_context *c, int n, int least);

/* The text of a number is written to ret_room, of NUMBER_TEXT_MAX bytes. */
struct slice argument_text(sqlite3_value *v, char *ret_room);
bool argument_is_binary(sqlite3_value *v);
int64_t argument_int(sqlite3_value *v);
double argument_double(sqlite3_value *v);
/* Whether it is a decimal stored as a string because it has too many digits for a real. */
bool argument_is_exact(sqlite3_value *v);
/* Whether it is an integer of 2^63 or more. */
bool argument_large(sqlite3_value *v, uint64_t *ret);
/* The bits of a signed or unsigned integer. */
uint64_t argument_bits(sqlite3_value *v);
/* false: the value is a string that is not a date, or a real with too many digits; use
 * argument_double instead. */
bool argument_decimal(sqlite3_value *v, struct decimal *ret);
/* The value's scale according to its subtype, or else the scale of `d`. */
unsigned argument_scale(sqlite3_value *v, const struct decimal *d);

/* false: no such date or time, or NULL. */
bool argument_date(sqlite3_value *v, struct moment *ret); /* has a date */
bool argument_time(sqlite3_value *v, struct moment *ret); /* has none */
bool argument_any(sqlite3_value *v, struct moment *ret);

/* Initializes a result buffer, bounded by the connection's maximum value length. */
void result_init(sqlite3_context *c, struct buf *b);
/* Returns the string to SQLite and releases the buffer; an error if it does not fit. */
void result_text(sqlite3_context *c, struct buf *b);
void result_blob(sqlite3_context *c, struct buf *b);
void result_slice(sqlite3_context *c, struct slice text, bool binary);
void result_value(sqlite3_context *c, const struct value *v);
void result_moment(sqlite3_context *c, const struct moment *m);
/* Returns a number if SQLite can represent all its digits, else a string; the subtype holds the
 * scale. result_exact always returns a string. */
void result_decimal(sqlite3_context *c, const struct decimal *d, unsigned scale);
void result_exact(sqlite3_context *c, const struct decimal *d, unsigned scale);
void result_unsigned(sqlite3_context *c, uint64_t v);
/* An error if it is not finite. */
void result_double(sqlite3_context *c, double v);

/* Fails the function with one of MySQL's errors. */
void result_error(sqlite3_context *c, unsigned number, const char *state, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* The same with a reason. */
void result_fail(sqlite3_context *c, enum reason reason, const char *text);
void result_wrong_arguments(sqlite3_context *c, const char *function);

#endif
