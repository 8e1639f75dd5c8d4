/* Finds words in the strings of a row, by InnoDB's rules: words of fewer than three letters and its
 * stop words are ignored. fulltext_query.h builds searches on this. Pure. */
#ifndef DROVER_COMMON_MYSQL_FULLTEXT_H
#define DROVER_COMMON_MYSQL_FULLTEXT_H

#include "common/buf.h"

#define FULLTEXT_COLUMNS_MAX 16 /* MySQL's bound for an index */

struct fulltext_row {
	struct slice texts[FULLTEXT_COLUMNS_MAX];
	size_t n;
};

struct fulltext_word {
	struct slice text;
	bool prefix;
	bool folds; /* case and accents do not matter */
};

struct fulltext_count {
	uint32_t words; /* the different ones that match; more than 1 only for a prefix */
	uint32_t times; /* how often the alphabetically first of them occurs */
};

/* Takes the next word of *text; false: there is none. */
bool fulltext_next_word(struct slice *text, struct slice *ret);
bool fulltext_is_ignored(struct slice word);
bool fulltext_is_same(struct fulltext_word a, struct fulltext_word b);

bool fulltext_has(const struct fulltext_row *row, struct fulltext_word w);
/* Without memory, it ends the statement's allowance (common/allowance.h). */
struct fulltext_count fulltext_count(const struct fulltext_row *row, struct fulltext_word w);
/* Ignored words at its beginning count only with `whole`. */
bool fulltext_has_phrase(const struct fulltext_row *row, struct slice phrase, bool folds,
			 bool whole);
/* Are all words of the phrase among `distance` consecutive ones? */
bool fulltext_has_near(const struct fulltext_row *row, struct slice phrase, int64_t distance,
		       bool folds);

/* For an index, whose words all have the same `folds`. Equal words have the same key. */
struct fulltext_key {
	uint64_t start; /* made of the first eight letters, without case and accents; never 0 */
	uint64_t hash;	/* of the whole word */
	uint64_t mask;	/* of a prefix: the bits of `start` that count; else 0 */
	bool exact;	/* all words that have this key match */
};

struct fulltext_key fulltext_key(struct fulltext_word w);

#endif
