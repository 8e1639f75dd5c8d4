/* Arguments and results of our SQL functions, converted by MySQL's rules: 1.0 is the text "1", the
 * text "12abc" the number 12, and 2.5 the integer 3.
 *
 * SQLite has no decimals: they are its integers and reals, where these are exact, which is up to 15
 * digits, and texts of digits beyond. A real is seen as the decimal that it was written as. How
 * many digits MySQL would show behind the point goes from function to function as the value's
 * subtype. Whole numbers from 2^63 on are eight bytes (number_read_large).
 *
 * Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_ARGUMENT_H
#define DROVER_AGENT_STORE_FUNCTIONS_ARGUMENT_H

#include "common/buf.h"
#include "common/err.h"
#include "common/mysql/decimal.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"

#include <sqlite3.h>

/* Subtypes. SQLite's own JSON functions use the letter, too. */
#define SUBTYPE_JSON 'J'
#define SUBTYPE_DOUBLE 'E'
#define SUBTYPE_ZERO_WARNS 'W' /* from my_divisor: a division by it gives a warning, */
#define SUBTYPE_ZERO_FAILS 'F' /* or an error */
#define SUBTYPE_SCALE 0x80     /* and the number of digits */

bool argument_null(sqlite3_value *v);
bool argument_any_null(int n, sqlite3_value **values);
/* For functions of any number of arguments, which a client may call with too few: sets the error.
 */
bool argument_missing(sqlite3_context *c, int n, int least);

/* The text of a number is written to ret_room, of NUMBER_TEXT_MAX bytes. */
struct slice argument_text(sqlite3_value *v, char *ret_room);
bool argument_is_binary(sqlite3_value *v);
int64_t argument_int(sqlite3_value *v);
double argument_double(sqlite3_value *v);
/* Is it a decimal as text, since it has more digits than a real? */
bool argument_is_exact(sqlite3_value *v);
/* Is it a whole number from 2^63 on? */
bool argument_large(sqlite3_value *v, uint64_t *ret);
/* The bits of a whole number, with a sign or without. */
uint64_t argument_bits(sqlite3_value *v);
/* false: it is a text that is no date, or a real with too many digits; calculate with
 * argument_double. */
bool argument_decimal(sqlite3_value *v, struct decimal *ret);
/* Digits behind the point that the value has by its subtype, else those of `d`. */
unsigned argument_scale(sqlite3_value *v, const struct decimal *d);

/* false: no such date or time, or NULL. */
bool argument_date(sqlite3_value *v, struct moment *ret); /* has a date */
bool argument_time(sqlite3_value *v, struct moment *ret); /* has none */
bool argument_any(sqlite3_value *v, struct moment *ret);

/* A buffer for a result: its bound is the connection's for a value. */
void result_init(sqlite3_context *c, struct buf *b);
/* Hands the text over and ends the buffer; an error if it does not fit. */
void result_text(sqlite3_context *c, struct buf *b);
void result_blob(sqlite3_context *c, struct buf *b);
void result_slice(sqlite3_context *c, struct slice text, bool binary);
void result_moment(sqlite3_context *c, const struct moment *m);
/* As a number, if SQLite's have all its digits, else as text; the scale is its subtype.
 * result_exact gives the text in any case. */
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
