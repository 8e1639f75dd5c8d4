/* A summary of sqlite_schema in memory, so that the store need not search that table, which has no
 * index and holds the text of every definition.
 *
 * The owner reports each change with listing_outdate(), and calls listing_update() before it uses
 * the rows again. After CREATE only the new rows are read, and after DROP only rowids. Any other
 * change, and any rollback, makes it compare all rows by their hashes, which costs much less than
 * the reload that SQLite does in those cases.
 *
 * It also collects the names of the tables whose rows have changed, for journal.h.
 *
 * Ownership: rows and names are valid until the next update. After a failure the listing is empty.
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_LISTING_H
#define DROVER_AGENT_STORE_SCHEMA_LISTING_H

#include "common/buf.h"
#include "common/err.h"

#define LISTING_CHANGED_MAX 256 /* tables; beyond that, the changes are not known */

struct connection;

/* What may have happened to sqlite_schema. These can be combined. */
enum listing_change {
	LISTING_ADDED = 1,
	LISTING_REMOVED = 2,
	LISTING_ANY = LISTING_ADDED | LISTING_REMOVED,
};

enum listed_flag {
	LISTED_TABLE = 1 << 0,
	LISTED_VIEW = 1 << 1,
	LISTED_INDEX = 1 << 2,
	LISTED_TRIGGER = 1 << 3,
	LISTED_VIRTUAL = 1 << 4, /* with LISTED_TABLE */
	/* By the name: */
	LISTED_CLIENTS = 1 << 5,  /* it begins neither with sqlite_ nor with drover_ */
	LISTED_RESERVED = 1 << 6, /* drover_…, other than a temporary or hidden table */
	LISTED_LOCKS = 1 << 7,	  /* a table of held.h */
	LISTED_PER_USER = 1 << 8, /* the definition of a per-user table, `name@` */
	/* By the text. A word may also be in a comment or a name, which only costs some speed. */
	LISTED_AUTOINCREMENT = 1 << 9,
	LISTED_FAIL = 1 << 10,
	LISTED_DEFER = 1 << 11,
	LISTED_REFERENCES = 1 << 12,
	LISTED_REPLACE = 1 << 13,
	LISTED_FTS4 = 1 << 14,	    /* or FTS3 */
	LISTED_FILES = 1 << 15,	    /* FSDB_VIEW */
	LISTED_SUSPENDED = 1 << 16, /* derived/derived.h */
	LISTED_JSON = 1 << 17,	    /* "json" or "->" */
	LISTED_IGNORE = 1 << 18,    /* a table with CONFLICT and IGNORE */
	LISTED_COLLATE = 1 << 19,
};

#define TREE_PREFIX "drover_tree_" /* of the hidden tables of online/tree.h */

struct listed {
	int64_t rowid;
	uint32_t flags;
	uint32_t parents_n;
	uint64_t name_hash, table_hash; /* table_hash() */
	uint64_t content;		/* hash of the row without its root page */
	char *name;
	const char *table; /* a table's or view's own name; else that of what it belongs to */
	uint64_t *parents; /* of its foreign keys; NULL: not read yet */
};

struct listing {
	struct listed *rows; /* by rowid */
	size_t n, cap;
	uint32_t flags; /* of all rows */
	bool loaded;
	unsigned outdated; /* enum listing_change */
	/* The tables and views, of clients, that may differ since listing_watch(), in themselves or
	 * in their indexes and triggers. */
	bool changes_known;
	char **changed;
	uint32_t changed_n;
};

/* A zeroed listing is valid, and not loaded. */
void listing_done(struct listing *l);

/* What one statement can do, whether it succeeds or fails. */
enum listing_change listing_change_of(struct slice sql);
void listing_outdate(struct listing *l, unsigned change);
int listing_update(struct listing *l, struct connection *c, struct err *e);

/* Empties `changed`. `on`: collects changes from now on; the listing must be up to date. */
void listing_watch(struct listing *l, bool on);

/* The row of this name, regardless of case, that has one of the flags; or NULL. */
const struct listed *listing_find(const struct listing *l, uint32_t flags, const char *name);
size_t listing_count(const struct listing *l, uint32_t flag);
bool listing_has_trigger(const struct listing *l, const char *table);
/* Finds the next table after *child that has a foreign key to this one. *child begins as NULL, and
 * is NULL again after the last. */
int listing_next_child(struct listing *l, struct connection *c, const char *table,
		       const struct listed **child, struct err *e);

#endif
