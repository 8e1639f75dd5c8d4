/* Compares UTF-8 strings by the weights of MySQL's collations.
 *
 * Indexes of tables are sorted by these rules, so the numbers, names and weights are part of the
 * storage format. A correction needs a new name. Nothing here depends on the host.
 *
 * Invalid bytes sort after all characters, except for 0xFE, which sorts before them. So all strings
 * that begin with a prefix lie between the prefix followed by 0xFE and by 0xFF.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_WEIGHTS_H
#define DROVER_COMMON_MYSQL_WEIGHTS_H

#include "common/buf.h"

#include <stdbool.h>
#include <stdint.h>

enum weights {
	WEIGHTS_NONE,
	WEIGHTS_CODE_POINTS,
	WEIGHTS_GENERAL,
	WEIGHTS_SWEDISH,
	WEIGHTS_400,
	WEIGHTS_520,
	WEIGHTS_900,
	WEIGHTS_900_AS_CI,
	WEIGHTS_900_AS_CS,
	WEIGHTS_PAD = 16, /* added to one of them: the shorter string is padded with spaces */
	WEIGHTS_END = 32,
};

/* The name of the SQLite collation, or NULL if there is no such number. */
const char *weights_name(unsigned weights);
/* " COLLATE name" */
const char *weights_clause(enum weights w);
/* WEIGHTS_NONE if the name is another one. */
enum weights weights_named(const char *name);

/* Returns -1, 0 or 1. */
int weights_compare(enum weights w, struct slice a, struct slice b);
/* Appends bytes that memcmp() orders in the same way. */
void weights_key(enum weights w, struct slice text, struct buf *key);
/* Whether two characters are equal, as LIKE compares them. */
bool weights_match(enum weights w, uint32_t a, uint32_t b);

#endif
