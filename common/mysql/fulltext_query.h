/* The search of MATCH ... AGAINST, and a row's relevance for it.
 *
 * Boolean mode: +must -must_not word* "words in a row" "words nearby" @5 (a group) ~less >more
 * <less. Any text is a valid search: misplaced operators are ignored, and so is what follows
 * FULLTEXT_BYTES_MAX bytes or nests deeper than FULLTEXT_DEPTH_MAX.
 *
 * In InnoDB, each word that a row matches adds times * log10(rows / rows with the word)^2. The
 * operators > < ~ add or subtract 1, but at most 1 together, so a match can have a negative
 * relevance. MyISAM's boolean mode counts the matching terms, and needs no figures of the table.
 *
 * Pure. */
#ifndef DROVER_COMMON_MYSQL_FULLTEXT_QUERY_H
#define DROVER_COMMON_MYSQL_FULLTEXT_QUERY_H

#include "common/mysql/fulltext.h"

#define FULLTEXT_BYTES_MAX 1024
#define FULLTEXT_WORDS_MAX (FULLTEXT_BYTES_MAX / 2)
#define FULLTEXT_DEPTH_MAX 8
#define FULLTEXT_KEYS_MAX 64

/* As SQL functions are given it. With a capital letter, case and accents matter. */
enum fulltext_mode { FULLTEXT_NATURAL = 'n', FULLTEXT_BOOLEAN = 'b', FULLTEXT_MYISAM = 'm' };

/* A word, a phrase, or a group, whose members follow it. */
struct fulltext_term {
	char sign; /* its operator, or 0 */
	bool is_group;
	uint16_t size;	   /* in terms, with its members */
	uint16_t from, to; /* its words, in `mentions` */
	struct slice phrase;
	int64_t distance; /* 0: the words of the phrase follow one another */
};

struct fulltext_query {
	enum fulltext_mode mode;
	bool folds;
	uint16_t words_n, mentions_n, terms_n;
	struct fulltext_word words[FULLTEXT_WORDS_MAX];	    /* all different, and none ignored */
	uint16_t mentions[FULLTEXT_WORDS_MAX];		    /* indexes of `words` */
	struct fulltext_term terms[FULLTEXT_BYTES_MAX + 1]; /* the first is the whole search */
	uint8_t text[FULLTEXT_BYTES_MAX];
};

/* Figures of a whole table. */
struct fulltext_totals {
	uint64_t rows;
	uint64_t words[FULLTEXT_WORDS_MAX]; /* for each of the query's, the sum of
					       fulltext_count.words */
};

/* The bytes at the beginning of the totals that this query uses. */
static inline size_t fulltext_totals_size(const struct fulltext_query *q)
{
	return (1 + (size_t)q->words_n) * sizeof(uint64_t);
}

/* Rows match only if they have a word with one of these keys, or with each one. */
struct fulltext_search {
	struct fulltext_key keys[FULLTEXT_KEYS_MAX];
	unsigned n;
	bool all;
};

/* NULL: no memory. One free() ends it. */
struct fulltext_query *fulltext_query_new(uint8_t mode, struct slice text);
/* false: there are too many words. */
bool fulltext_query_keys(const struct fulltext_query *q, struct fulltext_search *ret);
/* 0: the row does not match. If `totals` is NULL, InnoDB's is the number of matching words. */
double fulltext_query_relevance(const struct fulltext_query *q, const struct fulltext_row *row,
				const struct fulltext_totals *totals);

#endif
