/* Numbers as text: fast, exact and the same on every machine. Pure. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_NUMBER_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_NUMBER_H

#include "common/buf.h"

#define NUMBER_TEXT_MAX 48 /* of every number that is written here */
#define NUMBER_SCALE_MAX 18

/* 10^n, n from 0 to 19 */
extern const uint64_t number_powers[20];

/* These return what follows the text; they add no NUL. */
char *number_put(char *to, int64_t n);
char *number_put_count(char *to, uint64_t n);
/* n times 10^-scale, with all digits behind the point: 1230 of scale 2 is "12.30". */
char *number_put_decimal(char *to, int64_t n, uint32_t scale);
/* The shortest text that strtod reads as the same number; "NaN", "Infinity", "-Infinity". */
char *number_put_real(char *to, double r);
/* The same for a number of 32 bits, which needs fewer digits. */
char *number_put_float(char *to, float r);

/* Reads "-12.5e3" as a multiple of 10^-scale. What is behind the last digit is cut off, and
 * *ret_cut tells the direction: 1 if the number is greater than the result, -1 if it is less, 0 if
 * it is the same. Returns false if it is no number or does not fit. */
bool number_read(struct slice text, uint32_t scale, int64_t *ret_number, int *ret_cut);
bool number_read_real(struct slice text, double *ret_number);

#endif
