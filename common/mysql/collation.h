/* MySQL's character sets and collations, by name and number.
 *
 * Texts are kept as UTF-8 whatever the character set: it decides only how clients see them and how
 * long they may be. Pure.
 */
#ifndef DROVER_COMMON_MYSQL_COLLATION_H
#define DROVER_COMMON_MYSQL_COLLATION_H

#include "common/mysql/letters.h"
#include "common/mysql/weights.h"

#include <stdint.h>

#define COLLATION_BINARY 63	 /* of BLOB, and of numbers and dates in results */
#define COLLATION_GENERAL_CI 45	 /* utf8mb4_general_ci */
#define COLLATION_UTF8MB4_BIN 46 /* drover's default */

/* A flag in a type's collation id: its strings are compared by tailored weights, the exact ones of
 * that language or character set (weights.h). Without it they are compared by a similar collation,
 * the substitute, by which the indexes of tables from earlier releases are sorted. */
#define COLLATION_TAILORED 0x4000

/* The rules from which a collation is derived, as far as any code depends on them. */
enum collation_family {
	FAMILY_OTHER,
	FAMILY_GENERAL,
	FAMILY_SWEDISH, /* only latin1's */
	FAMILY_TURKISH,
	FAMILY_CROATIAN,
	FAMILY_UNICODE, /* the root order of Unicode 4.0 or 5.2 */
	FAMILY_900,	/* Unicode 9.0, in any language; only MySQL 8 has these */
	FAMILY_1400,	/* Unicode 14.0; only MariaDB has these */
};

/* Which differences count. They are named after MySQL's suffixes. */
enum collation_strength {
	STRENGTH_CI, /* ignores case; the name does not say whether accents count */
	STRENGTH_AI_CI,
	STRENGTH_AS_CI,
	STRENGTH_CS,
	STRENGTH_BIN,
	STRENGTH_BYTES, /* COLLATION_BINARY */
};

struct my_collation {
	uint16_t id;
	const char *name, *charset;
	uint8_t bytes_max; /* of a character, in the character set */
	bool is_default;   /* of its character set */
	bool folds;	   /* texts are equal regardless of case and accents */
	bool pads;	   /* … and of blanks at their end */
	enum collation_family family;
	enum collation_strength strength;
	enum weights weights; /* without COLLATION_TAILORED; WEIGHTS_NONE: it needs a substitute */
};

/* Names of columns, keys and collations match regardless of the case of ASCII's letters. */
bool my_name_eq(struct slice a, struct slice b);

/* Without regard to case; NULL: there is none. */
const struct my_collation *collation_named(struct slice name);
const struct my_collation *collation_of(uint16_t id);
/* The default one of a character set, or with `binary` its _bin. NULL: there is no such set. */
const struct my_collation *collation_of_charset(struct slice charset, bool binary);
/* Is its character set an encoding of Unicode? */
bool collation_is_unicode(const struct my_collation *c);
/* The id with COLLATION_TAILORED, if there are such weights. */
uint16_t collation_tailor(uint16_t id);
/* Is its name unknown to release 0.3.0? */
bool collation_is_new(uint16_t id);
/* The collation's weights, or the nearest ones; WEIGHTS_NONE for an unknown id. */
enum weights collation_weights(uint16_t id);
/* The name of the collation whose weights are used without COLLATION_TAILORED; NULL: its own. */
const char *collation_substitute(const struct my_collation *c);
/* The collation itself, or the nearest one if only MariaDB has it. */
const struct my_collation *collation_for_mysql(const struct my_collation *c);
/* The order of a collation that `folds`, in tables of format 1. */
enum letters_order collation_order(const struct my_collation *c);
/* The i-th, for lists; NULL after the last. */
const struct my_collation *collation_at(size_t i);

#endif
