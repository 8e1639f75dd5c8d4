/* What a request has changed, wants to lock and depends on, as 64-bit names (relations.h).
 *
 * The capture's hook adds the changes; transaction/claims.h adds the rest. Rows whose change the
 * request itself undoes (ROLLBACK TO a savepoint) stay in the set. Above WRITE_SET_MAX rows, or
 * without memory, the request counts as one that changes everything. A transaction's step with so
 * many rows lists their tables instead.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_LOCK_WRITE_SET_H
#define DROVER_AGENT_STORE_LOCK_WRITE_SET_H

#include "agent/store/lock/sketch.h"

#define WRITE_SET_MAX (1u << 20)
#define WRITE_SET_FAILED_MAX 65536
#define WRITE_SET_ALONE_MAX 16384 /* replaces WRITE_SET_MAX while no transaction is open */

enum write_set_kind {
	WRITE_SET_ROW,	     /* a row was changed or deleted */
	WRITE_SET_NEW_ROW,   /* a row was inserted */
	WRITE_SET_SAME_ROW,  /* a row was updated with the values that it had */
	WRITE_SET_LOCKS_ROW, /* FOR UPDATE */
	WRITE_SET_SHARES_ROW,
	WRITE_SET_KEY, /* a value of a unique key was added or removed */
	/* FOR UPDATE on a parent row, which blocks new children: write_set_children_of(). */
	WRITE_SET_LOCKS_KEY,
	WRITE_SET_PARENT, /* this value of the table's key must not be added or removed */
	/* The others concern a whole table. */
	WRITE_SET_REMOVES_KEYS, /* some values of its unique keys were removed */
	WRITE_SET_KEEPS_KEYS,	/* no value of its unique keys may be removed */
	WRITE_SET_USES,		/* its AUTOINCREMENT counter has changed */
	WRITE_SET_WRITES_TABLE, /* rows were changed, and the set does not list which */
	WRITE_SET_LOCKS_TABLE,
	WRITE_SET_SHARES_TABLE,
	WRITE_SET_DEFINES, /* its definition has changed, and perhaps every row */
	WRITE_SET_READS,   /* the result depends on rows of it that the set does not list */
	WRITE_SET_GUARDS,  /* the same, but guards check these rows */
};

struct write_set_item {
	uint64_t table, name;
	enum write_set_kind kind;
};

struct write_set {
	struct write_set_item *items;
	size_t n, cap;
	size_t rows_n;	/* items that are rows */
	size_t reads_n; /* items that lock nothing */
	/* Set by the owner. */
	bool alone; /* nobody holds locks, so the keys of inserted rows are left out */
	/* The request is a step of an open transaction, where a schema change locks everything. */
	bool step;

	bool all;	      /* it counts as changing everything */
	bool overflowed;      /* … because items are missing */
	bool by_table;	      /* write_set_by_table() */
	bool defines;	      /* the schema has changed */
	bool virtual;	      /* some rows belong to a full-text or R-tree table */
	bool fires;	      /* triggers may have run */
	bool removes_parents; /* keys were removed that rows may refer to */
	/* The tables of the changed rows, of the KEY items and of the PARENT items, each as a mask
	 * of table_bit(). */
	uint64_t changed_tables, keyed_tables, parent_tables;
	struct sketch sketch; /* of a step's new and updated rows */
	int failed;
	struct err err;
};

void write_set_clear(struct write_set *t);
void write_set_done(struct write_set *t);
/* Whether there is nothing to lock. */
bool write_set_only_reads(const struct write_set *t);

/* Called by SQLite's preupdate hook, with the table's relations loaded. `same`: an UPDATE that
 * changes nothing. A failure is stored in t->failed. */
void write_set_change(struct write_set *t, struct hook_row *before, struct hook_row *after,
		      bool same);
void write_set_add(struct write_set *t, enum write_set_kind kind, uint64_t table, uint64_t name);
void write_set_table(struct write_set *t, enum write_set_kind kind, uint64_t table);
/* Replaces its rows and keys with their tables, and also those that are added later. */
void write_set_by_table(struct write_set *t);

/* Call it when the request has failed. Keeps only the locks on what may have caused that: the rows
 * that it has found, the parent keys that it has used, and the keys of parents that it could not
 * remove. Those keys also keep the children in place, because removing a reference needs a shared
 * lock on its key. Above WRITE_SET_FAILED_MAX rows, tables are locked in place of rows. */
void write_set_fail(struct write_set *t);

/* Must triggers and foreign keys be off when the same changes are made again, row by row? That is
 * so if they act on other rows, or if a row may come before the one that it refers to. `late`:
 * foreign keys are not checked after each statement. */
bool write_set_relates(const struct write_set *t, bool late);

/* Whether the item stands for rows that a statement has written. */
static inline bool write_set_writes(const struct write_set_item *item)
{
	return item->kind <= WRITE_SET_SAME_ROW || item->kind == WRITE_SET_WRITES_TABLE;
}

/* The name that stands for all values of a table's unique keys. */
static inline uint64_t write_set_keys_of(uint64_t table)
{
	return table + 1;
}

/* The name that stands for all unique key values of one row, in a table with secondary unique keys.
 * A write that removes one of these values locks this name. */
static inline uint64_t write_set_keys_of_row(uint64_t row)
{
	return row + 2;
}

/* The name that stands for new references to a key value (transaction/parents.h). */
static inline uint64_t write_set_children_of(uint64_t key)
{
	return key + 3;
}

/* Checks that no other client has locked the tables of its rows (schema/held.h). */
int write_set_check_held(const struct write_set *t, const struct schema *s, uint64_t client,
			 struct err *e);

#endif
