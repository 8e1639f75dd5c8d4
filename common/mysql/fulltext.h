/* Finds words in the strings of a row, by InnoDB's rules: words of fewer than 3 or more than 84
 * letters and its stop words are ignored. Others are compared by a collation's unpadded weights.
 * fulltext_query.h builds searches on this. Pure.
 *
 * An ignored word can equal one that is not, as "the" does "thé". The index lacks a row's ignored
 * words, so these match only ignored words of a phrase. */
#ifndef DROVER_COMMON_MYSQL_FULLTEXT_H
#define DROVER_COMMON_MYSQL_FULLTEXT_H

#include "common/mysql/weights_prefix.h"

#define FULLTEXT_COLUMNS_MAX 16 /* MySQL's bound for an index */

struct fulltext_row {
	struct slice texts[FULLTEXT_COLUMNS_MAX];
	size_t n;
};

struct fulltext_word {
	struct slice text;
	bool prefix;
	enum weights weights;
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
/* Unless `whole` is set, ignored words at the beginning of the phrase are skipped. */
bool fulltext_has_phrase(const struct fulltext_row *row, struct slice phrase, enum weights weights,
			 bool whole);
/* Are all words of the phrase among `distance` consecutive ones? The columns count as one text. */
bool fulltext_has_near(const struct fulltext_row *row, struct slice phrase, int64_t distance,
		       enum weights weights);

/* A key for searching an index, whose words all use the same weights. A word matches the entries
 * with its hash. A prefix can match only entries that begin with digest.start, and matches all of
 * them if digest.complete. */
struct fulltext_key {
	struct weights_digest digest;
	bool prefix;
};

struct fulltext_key fulltext_key(struct fulltext_word w);

#endif
