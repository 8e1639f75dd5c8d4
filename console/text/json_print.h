/* Prints JSON in which every real number is exact and has no needless digits, as in `drover sql`.
 *
 * jansson uses one precision for all numbers: 17 digits turn 344.6 into 344.60000000000002, and
 * fewer digits change other numbers.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TEXT_JSON_PRINT_H
#define DROVER_CONSOLE_TEXT_JSON_PRINT_H

#include <jansson.h>

/* As json_dumps: the caller frees the result. NULL: no memory, or `json` is NULL. */
char *json_print(const json_t *json, size_t flags);

#endif
