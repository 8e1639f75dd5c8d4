/* Compares UTF-8 strings by the weights of MySQL's collations.
 *
 * Indexes of tables are sorted by these rules, so the numbers, names and weights are part of the
 * storage format. A correction needs a new name. Nothing here depends on the host.
 *
 * Invalid bytes sort after all characters, except for 0xFE, which sorts before them. So all strings
 * that begin with a prefix lie between the prefix followed by 0xFE and by 0xFF, unless several
 * characters count as one: see weights_stable_prefix().
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_WEIGHTS_H
#define DROVER_COMMON_MYSQL_WEIGHTS_H

#include "common/buf.h"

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
	/* From here on, those of languages, of other character sets and of Unicode 14, which need
	   FEATURE_APPLICATIONS. They have the bit WEIGHTS_PAD too. */
	WEIGHTS_TAILORED = 32,
	WEIGHTS_END = 256,
};

static inline enum weights weights_unpadded(enum weights w)
{
	return w & ~(unsigned)WEIGHTS_PAD;
}

/* The name of the SQLite collation, or NULL if there is no such number. */
const char *weights_name(unsigned weights);
/* " COLLATE name" */
const char *weights_clause(enum weights w);
/* WEIGHTS_NONE if the name is another one. */
enum weights weights_named(const char *name);

/* Those of a collation such as "swedish_ci" or "latin1_general_ci"; or WEIGHTS_NONE. */
enum weights weights_tailored(const char *name);
/* Do tailored weights tell strings apart that differ only in the case of ASCII letters? Turkish
 * does with I and i, and Czech with cH and ch. */
bool weights_splits_case(enum weights w);
/* The start of a prefix of LIKE, up to the first character that may count as one with the next. */
struct slice weights_stable_prefix(enum weights w, struct slice prefix);

/* Returns -1, 0 or 1. */
int weights_compare(enum weights w, struct slice a, struct slice b);
/* Appends bytes that memcmp() orders in the same way. */
void weights_key(enum weights w, struct slice text, struct buf *key);
/* Whether two characters are equal, as LIKE compares them. */
bool weights_match(enum weights w, uint32_t a, uint32_t b);

#endif
