/* Texts made from a pattern, such as "user_{index}@test.com".
 *
 *   {index}              the number of the row, from 0
 *   {uuid}               a UUID of its own for each row
 *   {rand:N}             N digits, the first not 0
 *   {letters:N} {hex:N}  N capital letters; N hexadecimal digits
 *   {byte}               a number from 0 to 255
 *   {sentence} {text}    some words; some sentences
 *   {city} ...           a word of the list of that name (words.h)
 *
 * Braces around anything else than small letters stand for themselves.
 *
 * Threads: a pattern that was read does not change.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_PATTERN_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_PATTERN_H

#include "common/buf.h"
#include "common/err.h"
#include "console/testing/load/datagen/pool.h"

#define PATTERN_BYTES_MAX 65536 /* of a text that it makes */
#define PATTERN_SLACK 32	/* pattern_put may write so much more than the text */

struct pattern;

/* What the text of one row is made from. */
struct pattern_draw {
	uint64_t row;
	uint64_t uuid_seed;
	uint64_t random; /* of this value */
	uint64_t shared; /* seed for the whole row, so that its columns use the same names */
};

/* ERR_INVALID: the text says what is wrong, without a file name or line. */
int pattern_parse(struct pattern **ret_pattern, struct pool *pool, const char *text, struct err *e);

/* Whether it holds {index} or {uuid}: then each row has a text of its own. */
bool pattern_tells_row(const struct pattern *p);
/* Most bytes of a text, for rows below rows_n. */
size_t pattern_most(const struct pattern *p, uint64_t rows_n);

/* Writes the text, returns what follows it. */
char *pattern_put(const struct pattern *p, char *to, const struct pattern_draw *d);

/* Calls `has` with rows that the text may belong to, until it returns true, which is the result.
 * There are few of them, as only numbers where {index} or {uuid} can be are tried. */
bool pattern_find(const struct pattern *p, struct slice text, uint64_t uuid_seed,
		  bool (*has)(void *ctx, uint64_t row), void *ctx);

#endif
