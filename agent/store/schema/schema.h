/* The table information that the writer needs to name rows and columns in records.
 *
 * It is read from SQLite, table by table at first use, and discarded when the schema
 * changes or a schema change is rolled back. Reading runs SQL on the connection; the preupdate hook
 * may ask for a table while a client's statement runs. What concerns the whole schema comes from
 * listing.h, which follows changes without reading every definition again.
 *
 * CREATE TABLE is refused for tables whose rows the hook cannot report correctly:
 *   - tables with a VIRTUAL column before the INTEGER PRIMARY KEY, because SQLite then reports the
 *     key in another column's place;
 *   - tables with columns named rowid, oid and _rowid_ and no INTEGER PRIMARY KEY, because no name
 *     is left for the rowid;
 *   - tables whose own name, or that of their INTEGER PRIMARY KEY, is empty.
 *
 * In a table without rowid, changing a row is refused if its key is an integer above 2^53 that the
 * hook reports as a real (see `mistyped`).
 *
 * SQLite 3.40 lets an UPDATE of a STRICT table put values of other types into generated columns
 * that are stored, and then refuses other changes of such a row. A follower would refuse them too.
 * So `typed` lists these columns, for the writer to check their types.
 *
 * Threads: as the connection's.
 */
#ifndef DROVER_AGENT_STORE_SCHEMA_SCHEMA_H
#define DROVER_AGENT_STORE_SCHEMA_SCHEMA_H

#include "agent/store/schema/listing.h"
#include "agent/store/sqlite/hook_columns.h"
#include "common/buf.h"
#include "common/err.h"
#include "common/sqlite/describe.h"

struct conform_types;
struct connection;

struct schema_column {
	uint16_t at[HOOK_IMAGES]; /* its number for the preupdate hook */
	bool has_default;	  /* rows from before ADD COLUMN are reported with NULL */
	bool mistyped; /* the hook may apply another column's type, REAL, to this one: integers
			  from before the change are reported as reals, which are inexact above
			  2^53 */
	bool real;     /* its affinity; the hook may report its values as integers */
	bool key;      /* of a table without rowid */
	/* For schema_value(): its type and default, until `absent` has been computed from them. */
	char *declaration;
	sqlite3_value *absent;
};

struct schema_typed {
	uint16_t update_at;
	char type; /* the first letter of INTEGER, REAL, TEXT, BLOB */
};

struct schema_table {
	char *name;
	uint64_t hash;
	struct schema_table *chain;
	struct table_description described; /* with DESCRIBE_ROWID */
	bool rowid;
	const char *hidden_rowid; /* a name of a rowid without alias; a constant, or NULL */
	bool aliased;		  /* an INTEGER PRIMARY KEY is its rowid */
	bool autoincrement;
	char *refusal;	      /* why its rows cannot be captured, or NULL */
	uint32_t columns_n;   /* those that records carry */
	uint32_t generated_n; /* stored generated ones, which follow them in `columns` */
	struct schema_column *columns;
	uint32_t keys_n;
	uint32_t *keys; /* columns, in key order */
	uint32_t typed_n;
	struct schema_typed *typed; /* stored generated columns of a STRICT table */
	struct buf definition;	    /* the table's definition, encoded as in record.h */
	/* The number and names of its stored generated columns, encoded likewise. */
	struct buf generated;
	sqlite3_stmt *reread;	       /* for row_image.c; NULL: not prepared yet */
	sqlite3_stmt *duplicates;      /* suspended_keys.h; NULL: no key is suspended */
	struct relations *relations;   /* relations.h; NULL: not loaded yet */
	struct conform_types *types;   /* conform.h; NULL: not loaded yet */
	struct gated *gated;	       /* gate_rows.h; NULL: not loaded yet */
	struct references *references; /* references.h; NULL: not loaded yet */
	/* For capture.c: the table's number in the payload being written. */
	uint64_t number_batch;
	uint8_t number;
	/* The largest rowid that the current request inserted, for sqlite_sequence. */
	uint64_t inserted_request;
	int64_t inserted_max;
};

/* A table, view or index. */
struct schema_object {
	char *name;	/* for an index, its table's */
	uint64_t table; /* table_hash() of `name` */
	int64_t root;	/* page; 0: a view or virtual table */
	bool index;
	bool shadow; /* it may hold the rows of a virtual table */
};

struct schema {
	struct connection *connection;
	bool loaded;
	bool virtual_tables; /* these keep writes in memory until a savepoint */
	bool keeps;	     /* the schema contains the word FAIL */
	bool deferrable;     /* … DEFERRABLE or DEFERRED */
	bool triggers;	     /* the schema has triggers */
	bool references;     /* the schema may have foreign keys */
	bool collates;	     /* the schema contains the word COLLATE */
	bool replaces;	     /* the schema has constraints with ON CONFLICT REPLACE */
	bool files;	     /* it is a file system (fs/fsdb.h) */
	struct listing listing;
	/* Names, borrowed from the listing: */
	const char **autoincrement;
	size_t autoincrement_n;
	const char **fts4; /* of the FTS3 and FTS4 tables */
	size_t fts4_n;
	/* Locked tables (held.h). They stay while the rest is forgotten, since a
	 * request that changes definitions is checked against them. */
	struct held *held;
	uint32_t held_n;
	struct schema_object *objects; /* NULL: not loaded */
	size_t objects_n;
	struct schema_table **slots;
	uint32_t slots_n, tables_n;
};

void schema_init(struct schema *s, struct connection *c);
void schema_done(struct schema *s);
/* Call it after any change or rollback. Pointers to tables become invalid. */
void schema_forget(struct schema *s);
/* The same with a cheaper reload, when only `change` (enum listing_change) has happened. */
void schema_changed(struct schema *s, unsigned change);
/* Reads the information about the whole schema, if it is not loaded. */
int schema_load(struct schema *s, struct err *e);
/* *ret_table is NULL when there is no such table. Not for views and virtual tables. */
int schema_table(struct schema *s, const char *name, struct schema_table **ret_table,
		 struct err *e);
/* The same without reading: NULL also if nobody has asked for it since the last change. */
struct schema_table *schema_table_in_use(const struct schema *s, const char *name);
/* A value from the hook, or the column's default if the stored row lacks the column. */
sqlite3_value *schema_value(struct schema_column *c, sqlite3_value *v);
bool schema_autoincrements(const struct schema *s, const char *table);
int schema_load_objects(struct schema *s, struct err *e);
void schema_forget_objects(struct schema *s);
/* Finds a table or view among the loaded objects; or NULL. */
const struct schema_object *schema_object(const struct schema *s, uint64_t table);

#endif
