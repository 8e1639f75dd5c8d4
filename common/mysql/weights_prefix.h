/* Prefixes and abbreviated keys for the collations of weights.h. Threads: pure. */
#ifndef DROVER_COMMON_MYSQL_WEIGHTS_PREFIX_H
#define DROVER_COMMON_MYSQL_WEIGHTS_PREFIX_H

#include "common/mysql/weights.h"

/* The string's first four weights. If the prefixes of two strings differ, they have the order that
 * weights_compare() gives the strings. */
uint64_t weights_prefix(enum weights w, struct slice text);

/* Do the text's weights begin with those of the prefix, at each level? Nothing is padded. */
bool weights_begin_with(enum weights w, struct slice text, struct slice prefix);

#define WEIGHTS_DIGEST_START 8

/* Strings that are equal without padding have the same digest. */
struct weights_digest {
	uint64_t hash;
	uint16_t start[WEIGHTS_DIGEST_START]; /* the first `n` weights, followed by zeros */
	uint8_t n;
	bool complete; /* `start` has all of its weights in full */
};

struct weights_digest weights_digest(enum weights w, struct slice text);

#endif
