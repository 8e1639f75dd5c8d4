/* A table's unique and foreign keys, and the lock names of their values.
 *
 * Values that SQLite or MySQL takes for equal get the same name, and a foreign key's value gets the
 * name of its parent's key. Unequal values may share a name, which only causes a needless wait.
 * SQLite's hook does not report generated columns, so they are left out of a key.
 *
 * Kept with the schema's table and freed with it. Tables are identified by table_hash(), which
 * ignores case as SQLite does.
 *
 * Threads: as the schema's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_RELATIONS_H
#define DROVER_AGENT_STORE_SCHEMA_RELATIONS_H

#include "agent/store/base/table_hash.h"
#include "agent/store/schema/schema.h"
#include "common/proto/record.h"

#define RELATIONS_ROWID (-1) /* in place of a column's number: the INTEGER PRIMARY KEY */
#define RELATIONS_NO_COLUMN (-2)

#define RELATIONS_WEIGHTS_MAX 32 /* columns in a key of a MySQL table */

struct relation_part {
	int column; /* of schema_table.columns, or RELATIONS_ROWID */
	/* Hash of the column's name; in a foreign key, of the name of the parent's column. */
	uint64_t seed;
};

struct relation_key {
	uint64_t table; /* its own, or a foreign key's parent */
	bool foreign, primary;
	bool folds;				/* texts compare without case */
	uint8_t weights[RELATIONS_WEIGHTS_MAX]; /* enum weights, by column of the index */
	bool incomplete;			/* it has generated columns */
	struct relation_part *parts;
	uint32_t parts_n;
	sqlite3_stmt *compute; /* of a partial or expression index: its entry, given the parts */
};

struct relations {
	uint64_t table;	   /* the table's own hash */
	bool shadow;	   /* it belongs to a virtual table */
	bool referenced;   /* by foreign keys */
	bool secondary;	   /* it has unique keys besides the primary key */
	bool hidden_rowid; /* it has a rowid that is not one of its columns */
	bool rowid_seen;   /* an INSERT trigger may use the rowid, or a client sets huge ones */
	uint32_t triggers; /* 1 << SQLITE_INSERT etc. for each operation that has triggers */
	struct relation_key *keys;
	uint32_t keys_n;
	/* For reserve.c: the largest rowid that open transactions have inserted (valid while
	 * `reserved_age` equals capture.age), the largest that was deleted, and the statements that
	 * insert the placeholder row and delete it. */
	int64_t reserved, deleted;
	uint64_t reserved_age;
	bool reserve_refused;
	sqlite3_stmt *place, *remove;
	/* In this request, rowids from shift_from on are recorded shift_by higher. */
	uint64_t shift_request;
	int64_t shift_from, shift_by;
};

/* The row before or after the change that SQLite's preupdate hook is reporting, or a stored row. */
struct hook_row {
	sqlite3 *db;
	const struct schema_table *table;
	int op;
	bool after;
	int64_t rowid;
	sqlite3_stmt *stmt; /* not NULL: it has just read the row, as row_image_reader() does */
	bool failed;	    /* a value could not be read */
};

/* Fills t->relations if it is not loaded. */
int relations_load(struct schema *s, struct schema_table *t, struct err *e);
void relations_free(struct relations *r);
int relations_column(const struct record_table *def, const char *name);
/* NULL: the table has no primary key besides its rowid. */
const struct relation_key *relations_primary(const struct relations *r);

/* Mixes a value into a lock name, which is a hash. A row's name is its table's with the rowid, or
 * with the columns of the primary key if there is no rowid. */
uint64_t relations_hash_value(const struct value *v, uint64_t name);
struct value relations_value(struct hook_row *row, int column);
/* The name of the row's value of a key. 0: the key does not constrain it, as with NULL. */
uint64_t relations_key_name(const struct relation_key *key, struct hook_row *row);
/* Whether an UPDATE leaves the key's columns as they are. */
bool relations_key_stays(const struct relation_key *key, struct hook_row *before,
			 struct hook_row *after);

#endif
