/* Full-text search in texts at hand, by InnoDB's rules: words have at least three letters.
 *
 * Boolean mode: +must -must_not word* "words in a row" "words nearby" @5 (a group) ~less >more
 * <less. The score counts how often the words are there; InnoDB's own also weighs how rare they are
 * in the table. Groups nest FULLTEXT_DEPTH_MAX deep; what is deeper does not count. Pure. */
#ifndef DROVER_COMMON_MYSQL_FULLTEXT_H
#define DROVER_COMMON_MYSQL_FULLTEXT_H

#include "common/buf.h"

#define FULLTEXT_DEPTH_MAX 8

/* 0: they do not match. `folds`: case and accents do not matter. */
double fulltext_score(struct slice words, bool boolean, bool folds, const struct slice *texts,
		      size_t texts_n);

/* For an index. The key of a word is made of its first eight letters, so that words have the same
 * key if they are equal, with or without case and accents. It is never 0. */
struct fulltext_key {
	uint64_t key;
	uint64_t mask; /* the bits that count, of a word's beginning */
};

#define FULLTEXT_KEYS_MAX 64

/* Texts match only if they have a word with one of these keys, or with each one. */
struct fulltext_search {
	struct fulltext_key keys[FULLTEXT_KEYS_MAX];
	unsigned n;
	bool all;
};

/* Takes the next word of *text that a search may find; 0: there is none. */
uint64_t fulltext_next_key(struct slice *text);
/* false: there are too many words. */
bool fulltext_search(struct slice words, bool boolean, struct fulltext_search *ret);

#endif
