/* The indexes of FULLTEXT and multi-valued keys: for each word, the rows that may contain it. The
 * words of a multi-valued key are the members of a JSON array (members.h).
 *
 * An index is derived from its table and kept in the memory of each node that searches it. It is in
 * no file, log entry, digest or backup, so nothing that writes a table needs to know of it. The
 * first search builds it, for at most WORD_INDEX_BUILD_MS; later ones go on until it is complete.
 *
 * Invariant: an index has every word of every row in each state of the file in which it was
 * complete, and may have more. The writer logs the rowids that it writes or vacates (row_log.h). A
 * search in a newer state first adds the words of those rows. One in an older state, as in a
 * transaction, takes as further candidates the rows that were written since the last complete state
 * before it. If the log does not reach that far, the index is built again, or not used. The
 * condition is evaluated on all candidates, so surplus ones are harmless.
 *
 * The totals for the relevance are exact, so that all nodes rank alike. A word's rows are counted
 * in the index, except those for which it may be wrong (indexed_rows.h), which are read.
 *
 * Bounds: WORD_INDEXES_MAX indexes with WORD_INDEX_BYTES_MAX together; the least recently used go.
 * A search that finds no usable index reads the whole table. So does one on a connection that can
 * have uncommitted rows.
 *
 * Threads: searches on any, each with its connection; a word_watch belongs to its writer.
 */
#ifndef DROVER_AGENT_STORE_HINTS_WORD_INDEX_H
#define DROVER_AGENT_STORE_HINTS_WORD_INDEX_H

#include "agent/store/sqlite/connection.h"
#include "common/mysql/fulltext_query.h"

#define WORD_INDEXES_MAX 64
#define WORD_INDEX_BYTES_MAX (256u << 20)
#define WORD_INDEX_BUILD_MS 1000
#define WORD_INDEX_IDLE_MS (24 * 3600 * 1000)

/* Appends a JSON array with at least the rowids for which MATCH is not 0. `columns`: their quoted
 * names. false: all rows have to be tried. */
bool word_index_search(struct connection *c, const char *table, struct slice columns,
		       const struct fulltext_query *q, struct buf *ret_rowids);
/* The same for the members at `path` in one column. If `limit` is not 0, the query has another way
 * to stop after that many rows, and the result is false unless the index finds few enough. */
bool word_index_members(struct connection *c, const char *table, struct slice column,
			const char *path, const struct fulltext_search *s, int64_t limit,
			struct buf *ret_rowids);
/* false: all rows have to be counted. */
bool word_index_count(struct connection *c, const char *table, struct slice columns,
		      const struct fulltext_query *q, struct fulltext_totals *ret);
/* Frees the indexes that nobody has searched for WORD_INDEX_IDLE_MS. */
void word_index_expire(void);

/* The indexes that a writer's transaction reports to. Zeroed at first. */
struct word_watch {
	struct word_index **indexes;
	unsigned n;
};

/* `state`: the applied index that the file has. */
void word_watch_begin(struct word_watch *w, sqlite3 *db, uint64_t state);
void word_watch_row(struct word_watch *w, uint64_t table, int64_t rowid); /* table_hash() */
/* Call it before SQLite's commit. */
void word_watch_commit(struct word_watch *w, uint64_t state, bool redefined);
void word_watch_end(struct word_watch *w);

#endif
