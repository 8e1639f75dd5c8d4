/* Tables and indexes as bare B-trees, which can be filled and emptied in key order, and exchanged.
 *
 * SQLite builds or drops an index only as a whole. But an index is stored exactly like a table
 * WITHOUT ROWID whose key has all its columns (https://sqlite.org/fileformat2.html#index_btree),
 * and sqlite_schema can give a B-tree to another name. So a B-tree that is being filled or emptied
 * is kept under a hidden table, drover_tree_*, and exchanged for the B-tree of a real table or
 * index. Keys may be NULL, which a table forbids; so indexes are accessed through imposter tables
 * (https://sqlite.org/imposter.html), as in SQLite's RBU extension.
 *
 * Hidden tables are not replicated. Digests and backups ignore them, and any of them may be dropped
 * when the file is opened.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_TREE_H
#define DROVER_AGENT_STORE_ONLINE_TREE_H

#include "agent/store/online/append.h"
#include "agent/store/schema/listing.h"
#include "agent/store/sqlite/connection.h"

#define TREE_NAME_SIZE (sizeof TREE_PREFIX + 16)

struct tree {
	char *name;   /* of the table or index */
	char *layout; /* what follows the name in the definition of its hidden table */
	bool index;
	uint32_t values_n;	     /* of an entry; a row's first value is its rowid */
	char hidden[TREE_NAME_SIZE]; /* "": it has no hidden table */
};

struct trees {
	struct tree *of;
	size_t n;
};

/* Lists a table with rowids, and then its indexes. Call trees_done() also after a failure. */
int trees_of_table(struct connection *c, const char *table, struct trees *t, struct err *e);
/* Lists the hidden tables. */
int trees_hidden(struct connection *c, struct trees *t, struct err *e);
void trees_done(struct trees *t);
struct tree *trees_find(const struct trees *t, const char *name);

/* Creates an empty hidden table with the tree's layout. */
int tree_add_hidden(struct connection *c, struct tree *t, struct err *e);
/* Exchanges the contents of the tree and its hidden table. Call tree_reload() before either is
 * used. */
int tree_exchange(struct connection *c, const struct tree *t, struct err *e);
int tree_reload(struct connection *c, struct err *e);

enum tree_access { TREE_SELECT, TREE_INSERT, TREE_DELETE };
/* Prepares a statement on `name`, which is the tree's index or its hidden table. SELECT returns all
 * entries in order. The others have an entry's values as parameters; DELETE needs only a row's
 * rowid. The statement is valid until the schema changes. */
int tree_prepare(struct connection *c, const struct tree *t, const char *name,
		 enum tree_access access, sqlite3_stmt **ret_stmt, struct err *e);

/* Inserts entries into the hidden table, like append_rows(). */
int tree_append(struct connection *c, const struct tree *t, const struct row_source *entries,
		uint64_t until_us, uint64_t *count, struct err *e);

/* Executes `to` with the current row of `from` as its parameters. */
int tree_pass(sqlite3_stmt *from, struct connection *c, sqlite3_stmt *to, struct err *e);

/* Deletes entries of the hidden table until the monotonic time until_us, and drops it when it is
 * empty. Returns 1 when it is gone. */
int tree_shrink(struct connection *c, const struct tree *t, uint64_t until_us, struct err *e);

#endif
