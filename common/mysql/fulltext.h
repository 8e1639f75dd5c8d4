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

#endif
