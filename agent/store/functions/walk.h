/* Iterates over a table's rows in the order of a collation that ignores case and accents, by an
 * index that has another order: SQLite's NOCASE (agent/planner/query/spelling.h explains why).
 *
 * In both orders, strings with the same prefix are adjacent. So the index is treated as a tree
 * whose branches are prefixes: "m", "mu", "mü". No string in a branch sorts before its prefix. A
 * heap holds branches and single rows in the collation's order; when a branch is next, it is split
 * by the character that follows. That takes a few searches for each character that occurs there,
 * however many rows have it. Branches outside of the bounds are never read.
 *
 * The searches are statements of their own on the connection, which end with the walk. Errors are
 * SQLite's codes. Bounds: the heap has each row once at most, as sorting them would.
 *
 * Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_WALK_H
#define DROVER_AGENT_STORE_FUNCTIONS_WALK_H

#include "common/mysql/letters.h"

#include <sqlite3.h>

enum walk_way {
	WALK_UP,   /* NULLs first, unless there is a `least` */
	WALK_DOWN, /* the reverse order */
	WALK_REST, /* in no order, without NULLs, and mostly without the rows in walk_span */
};

struct walk_options {
	const char *table, *column;
	enum letters_order order;
	enum walk_way way;
	/* The lowest and highest string prefix, inclusive. .p NULL: no bound. Blobs, which SQLite
	 * sorts after all strings, are always included. */
	struct slice least, most;
};

struct walk_row {
	int64_t rowid;
	int type; /* SQLITE_NULL, SQLITE_TEXT or SQLITE_BLOB */
	struct slice value;
};

struct index_walk;

int walk_new(struct index_walk **ret_walk, sqlite3 *db, const struct walk_options *o);
void walk_free(struct index_walk *w);
/* SQLITE_ROW, with a row that is valid until the next call; SQLITE_DONE; or an error. */
int walk_next(struct index_walk *w, struct walk_row *ret_row);

/* The approximate index range of the ASCII strings between two bounds: its first string, or with
 * `most` the first one after it. SQLite reads that range faster by itself. */
void walk_span(enum letters_order order, struct slice bound, bool most, struct buf *b);

#endif
