/* The rows of each word, by its key (common/mysql/fulltext.h). Rows are only added; each takes a
 * byte or two. Zeroed at first. Without memory it is `failed`. One thread at a time. */
#ifndef DROVER_AGENT_STORE_HINTS_POSTINGS_H
#define DROVER_AGENT_STORE_HINTS_POSTINGS_H

#include "agent/store/hints/row_list.h"
#include "common/mysql/fulltext.h"

struct postings {
	struct posting *slots;
	size_t slots_n, n;
	size_t size_bytes;
	bool failed;
};

void postings_done(struct postings *p);
void postings_add(struct postings *p, struct fulltext_key key, int64_t rowid);
/* The bytes that hold the rows of a key that is no prefix: at least one for each. */
size_t postings_bytes(const struct postings *p, struct fulltext_key key);
/* Adds the rows of all words that have this key. */
void postings_find(const struct postings *p, struct fulltext_key key, struct row_list *ret);

#endif
