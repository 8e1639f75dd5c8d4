/* The foreign keys that a table takes part in, and the statements that follow them by collation.
 *
 * A column of a MySQL table is declared with the nearest of SQLite's own collations, so that
 * sqlite3 can read it, and SQLite's foreign keys compare by that. A reference is `collated` if its
 * parent has such a column. Its statements compare by the parent's MySQL collation, and so use the
 * collated indexes that both tables have (agent/planner/ddl/define_key.c). Tables of format 1 and
 * of SQLite's dialect have no collations but SQLite's.
 *
 * References are kept with the schema's table and freed with it. Any function may be called in the
 * preupdate hook.
 *
 * Threads: as the schema's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_REFERENCES_H
#define DROVER_AGENT_STORE_SCHEMA_REFERENCES_H

#include "agent/store/schema/conform.h"
#include "agent/store/schema/schema.h"

/* Parameters are numbered in this order, and a statement need not use all of them: a key, the new
 * key, and the identity of a child row. An identity is the rowid, or else the primary key. */
enum reference_query {
	REFERENCE_ORPHAN,	  /* has a row if children have the key and no parent does */
	REFERENCE_ANY_ORPHAN,	  /* has a row if any child lacks its parent */
	REFERENCE_CHILDREN,	  /* the identities of the key's children */
	REFERENCE_OVERLOOKED,	  /* those children that SQLite's own check misses */
	REFERENCE_ANY_OVERLOOKED, /* has a row if any parent has such a child */
	REFERENCE_ON_DELETE, /* the action on a child that still has the key; RESTRICT returns a row
			      */
	REFERENCE_ON_UPDATE,
	REFERENCE_QUERIES_N
};

struct reference_part {
	char *from, *to; /* the child's column and the parent's */
	char *declared;	 /* SQLite's collation of the parent's column */
	struct conform_comparison how;
	const char *collation;
	int column; /* in the table that owns the reference, as in relations.h */
};

struct reference {
	struct reference *next;
	char *child, *parent;
	int number;  /* among the child's foreign keys */
	uint64_t id; /* the same on both sides */
	bool collated;
	bool incomplete; /* the hook does not report a column, or the parent lacks it */
	enum foreign_action on_delete, on_update;
	struct reference_part *parts;
	uint32_t parts_n;
	sqlite3_stmt *queries[REFERENCE_QUERIES_N];
};

struct references {
	struct reference *to_parents, *from_children; /* a key within one table is in both lists */
};

/* Fills t->references if it is not loaded. */
int references_load(struct schema *s, struct schema_table *t, struct err *e);
void references_free(struct references *all);
/* The statement belongs to the reference. Reset it after use. */
int references_query(struct schema *s, struct reference *ref, enum reference_query which,
		     sqlite3_stmt **ret_stmt, struct err *e);
/* Runs a statement with the parameters that are bound, and resets it. 1: it has a row. */
int references_run(struct connection *c, sqlite3_stmt *stmt, struct err *e);

/* 1: a row of the table lacks a parent. Use it in place of PRAGMA foreign_key_check. */
int references_have_orphan(struct schema *s, const char *table, struct err *e);
/* 1: a row of another table refers to this one, and SQLite does not know it. */
int references_have_overlooked(struct schema *s, const char *table, struct err *e);

#endif
