/* The result of a schema change, computed apart from the table and then kept up to date.
 *
 * 1. draft_build() copies the table from one snapshot to a temporary database, and runs the script
 *    there. So SQLite itself converts the rows, builds the indexes and checks the constraints. A
 *    script that only adds indexes leaves out the simple ones (index_key.h), which enforce nothing.
 * 2. draft_next_tree() finds the entries of each resulting B-tree, and sorts them if it was left
 *    out. draft_store() appends them to a hidden table of the namespace's file (tree.h), so each
 *    page is written about once.
 * 3. draft_remove() and draft_add() bring rows up to date that have changed since the snapshot.
 * They run the script on a database in memory that has only those rows, and apply the difference to
 *    the temporary database, which enforces uniqueness, and to the hidden tables.
 *
 * draft_store() and step 3 write to the file: the caller runs them in a transaction of `file`.
 * After any failure the draft can only be freed. Its hidden tables stay in the file.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_DRAFT_H
#define DROVER_AGENT_STORE_ONLINE_DRAFT_H

#include "agent/store/online/sorter.h"
#include "agent/store/online/table_shape.h"
#include "agent/store/online/tree.h"

struct draft {
	const struct script *script;
	struct connection *file;
	const char *vfs; /* for temporary files */
	struct table_shape source, result;
	/* Of the result: the table and all its indexes, or only the new indexes. */
	struct trees trees;
	uint64_t rows;	       /* of the source table, as far as it has been read */
	uint64_t stored;       /* entries of all trees that draft_store() has copied */
	size_t storing;	       /* the tree being copied */
	sqlite3_stmt *cursor;  /* its entries */
	struct sorter *sorter; /* NULL: the cursor has them in order */
	struct index_key key;
	struct connection scratch, converter, indexer;
};

/* Reads the table's definition, and tries the script on an empty table. A failure means that the
 * change cannot be prepared. The arguments are borrowed. Call draft_done() in any case. */
int draft_init(struct draft *d, const struct script *script, struct connection *file,
	       const char *vfs, struct err *e);
void draft_done(struct draft *d);

/* `stop` is called every few microseconds. The source is read in the caller's read transaction, and
 * has_read() is called when that may end. ERR_TIMEOUT: it was stopped. */
struct draft_watch {
	int (*stop)(void *ctx);
	void (*has_read)(void *ctx);
	void *ctx;
};
int draft_build(struct draft *d, const struct draft_watch *watch, struct err *e);
/* Returns 1 if there is another tree to store. It may take long, and calls only `stop`. */
int draft_next_tree(struct draft *d, const struct draft_watch *watch, struct err *e);
/* Continues until the monotonic time until_us. Returns 1 when the tree is stored. */
int draft_store(struct draft *d, uint64_t until_us, struct err *e);

int draft_remove(struct draft *d, const int64_t *rowids, size_t n, struct err *e);
/* Adds the current rows, which the draft must not have. Remove all outdated rows first, or a value
 * that has moved to another row would count as a duplicate. */
int draft_add(struct draft *d, const int64_t *rowids, size_t n, struct err *e);

#endif
