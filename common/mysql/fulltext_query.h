/* The search of MATCH ... AGAINST, and a row's relevance for it.
 *
 * Boolean mode: +must -must_not word* "words in a row" "words nearby" @5 (a group) ~less >more
 * <less. Misplaced operators are ignored.
 *
 * In InnoDB, each word that a row matches adds times * log10(rows / rows with the word)^2. The
 * operators > < ~ add or subtract 1, but at most 1 together, so a match can have a negative
 * relevance. MyISAM's boolean mode counts the matching terms, and needs no figures of the table.
 *
 * Threads: one at a time for each query. */
#ifndef DROVER_COMMON_MYSQL_FULLTEXT_QUERY_H
#define DROVER_COMMON_MYSQL_FULLTEXT_QUERY_H

#include "common/mysql/fulltext.h"

#define FULLTEXT_BYTES_MAX 65000 /* so that 16 bits can count the terms */
#define FULLTEXT_DEPTH_MAX 32
#define FULLTEXT_KEYS_MAX 64

/* The mode argument of the SQL functions: this letter, optionally followed by an enum weights
 * (FEATURE_APPLICATIONS). The default is WEIGHTS_GENERAL, or WEIGHTS_CODE_POINTS if the letter is
 * in upper case. */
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

/* Figures of a whole table. */
struct fulltext_totals {
	uint64_t rows;
	uint64_t words[]; /* for each word of the query, the sum of fulltext_count.words */
};

struct fulltext_query {
	enum fulltext_mode mode;
	enum weights weights;
	bool over_limit; /* too long or too deeply nested: the caller must reject it */
	uint16_t words_n, mentions_n, terms_n;
	struct fulltext_totals *totals; /* zeros, for the caller to fill */
	struct fulltext_word *words;	/* all different */
	uint16_t *mentions;		/* indexes of `words` */
	/* Scratch space for the relevance: one entry per mention, and one flag per word. */
	uint16_t *matched;
	bool *counted;
	struct fulltext_term terms[]; /* the first is the whole search */
};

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
struct fulltext_query *fulltext_query_new(struct slice mode, struct slice text);
/* false: there are too many words. */
bool fulltext_query_keys(const struct fulltext_query *q, struct fulltext_search *ret);
/* Returns the row's relevance; 0: it does not match. If `totals` is NULL and the mode is not
 * FULLTEXT_MYISAM, returns the number of matching words instead. */
double fulltext_query_relevance(const struct fulltext_query *q, const struct fulltext_row *row,
				const struct fulltext_totals *totals);

#endif
