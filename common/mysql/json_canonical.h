/* The form and the order of MySQL's JSON type. Pure; without memory, t->failed is set. */
#ifndef DROVER_COMMON_MYSQL_JSON_CANONICAL_H
#define DROVER_COMMON_MYSQL_JSON_CANONICAL_H

#include "common/mysql/json_tree.h"

/* Sorts keys by length and then by bytes, keeps the last of equal ones, and escapes only what needs
 * it. With `numbers`, those that are not integers become doubles, as when MySQL parses a string. */
void json_canonical(struct json_tree *t, struct json_node *node, bool numbers);
/* Appends bytes that memcmp() orders as MySQL compares canonical values: null, numbers, strings,
 * objects, arrays, booleans. */
void json_sort_key(const struct json_node *node, struct buf *key);
/* Is the number an integer of 64 bits? */
bool json_number_is_integer(struct slice text);
/* A double, which always has a point or an exponent. */
struct slice json_double(struct json_tree *t, double v);

#endif
