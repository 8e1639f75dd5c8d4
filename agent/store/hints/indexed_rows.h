/* The rows that a full-text index has read. Its postings (the rowids listed for each word) are
 * never removed, so this says for which rows they are still exact. Zeroed at first. Without memory
 * it is `failed`. One thread at a time. */
#ifndef DROVER_AGENT_STORE_HINTS_INDEXED_ROWS_H
#define DROVER_AGENT_STORE_HINTS_INDEXED_ROWS_H

#include <stddef.h>
#include <stdint.h>

struct indexed_row {
	int64_t rowid;
	uint64_t hash : 62; /* of its latest text */
	bool exists : 1;
	bool edited : 1; /* the postings also have the words of an earlier text */
};

struct indexed_rows {
	struct indexed_row *of; /* by rowid */
	size_t n, cap;
	uint64_t existing;
	bool failed;
};

void indexed_rows_done(struct indexed_rows *r);
/* Records that the row exists. Returns whether its words must be added to the postings. */
bool indexed_rows_put(struct indexed_rows *r, int64_t rowid, uint64_t hash);
void indexed_rows_remove(struct indexed_rows *r, int64_t rowid);
/* Zeroed if it has never existed. */
struct indexed_row indexed_rows_get(const struct indexed_rows *r, int64_t rowid);

#endif
