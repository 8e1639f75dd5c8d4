/* Describes a table of an open SQLite connection: its columns, keys, indexes and foreign keys.
 *
 * Only the database "main" is searched, and names match in any case. The facts come from PRAGMA
 * statements, not from the table-valued functions, which a table of the same name would hide. The
 * connection's authorizer must allow them. Reading changes nothing, and is possible while another
 * statement runs, also in the preupdate hook.
 *
 * A description is a copy: it stays valid, but not current, after a schema change. The caller
 * chooses the parts to read, and those that it did not request may be incomplete.
 *
 * Threads: the connection's for reading; any for the result.
 */
#ifndef DROVER_COMMON_SQLITE_DESCRIBE_H
#define DROVER_COMMON_SQLITE_DESCRIBE_H

#include "common/sqlite/column.h"

#include <sqlite3.h>

enum describe_part {
	DESCRIBE_COLUMNS = 1,
	DESCRIBE_ROWID = 2 | DESCRIBE_COLUMNS,
	DESCRIBE_INDEXES = 4,
	DESCRIBE_FOREIGN_KEYS = 8,
	/* Also the names of the parents' columns, where a foreign key omits them. */
	DESCRIBE_PARENT_KEYS = 16 | DESCRIBE_FOREIGN_KEYS,
	DESCRIBE_KIND = 32, /* takes time for every table and view in the database */
};

enum column_storage {
	COLUMN_ORDINARY,
	COLUMN_HIDDEN,	/* of a virtual table */
	COLUMN_VIRTUAL, /* generated */
	COLUMN_STORED,	/* generated */
};

struct described_column {
	const char *name;
	const char *type;	 /* as declared; empty: none */
	const char *default_sql; /* NULL: none */
	enum affinity affinity;	 /* of `type`, as in a table that is not STRICT */
	enum column_storage storage;
	bool not_null;
	uint32_t key;	    /* position in the primary key from 1, not counting repetitions; or 0 */
	uint32_t stored_at; /* the number of columns before it that are not VIRTUAL */
};

enum { INDEXED_ROWID = -1, INDEXED_EXPRESSION = -2 };

struct indexed_column {
	int column;	  /* a position in the table's columns, or one of the above */
	const char *name; /* NULL unless it is a column */
	const char *collation;
	bool descending;
};

struct described_index {
	const char *name;
	bool unique, partial;
	bool primary;
	bool constraint; /* it comes from PRIMARY KEY or UNIQUE, not from CREATE INDEX */
	bool has_expression;
	/* The first keys_n are its key. The others identify the row, or hold it WITHOUT ROWID. */
	struct indexed_column *columns;
	uint32_t columns_n, keys_n;
};

enum foreign_action {
	FOREIGN_RESTRICT, /* or NO ACTION */
	FOREIGN_CASCADE,
	FOREIGN_SET_NULL,
	FOREIGN_SET_DEFAULT
};

struct foreign_column {
	const char *from;
	/* NULL: the key omits it. With DESCRIBE_PARENT_KEYS it is never NULL, but empty if the
	 * parent has no such column in its primary key. */
	const char *to;
};

struct described_foreign_key {
	const char *parent; /* as the key spells it; it need not exist */
	enum foreign_action on_delete, on_update;
	struct foreign_column *columns;
	uint32_t columns_n;
};

enum described_kind {
	DESCRIBED_NONE,
	DESCRIBED_TABLE,
	DESCRIBED_VIEW,
	DESCRIBED_VIRTUAL,
	DESCRIBED_SHADOW
};

struct table_description {
	/* DESCRIBE_COLUMNS. There are none if there is no such table or view. */
	struct described_column *columns;
	uint32_t columns_n;
	uint32_t keys_n;	/* columns of the primary key */
	const char *rowid_name; /* the first of rowid_names that no column has, or NULL */
	/* DESCRIBE_ROWID */
	bool without_rowid;
	const struct described_column
		*alias; /* the INTEGER PRIMARY KEY that is the rowid; or NULL */
	/* DESCRIBE_INDEXES. A table WITHOUT ROWID is also listed, as its own primary index. */
	struct described_index *indexes;
	uint32_t indexes_n;
	/* DESCRIBE_FOREIGN_KEYS. A key's position is its number in PRAGMA foreign_key_check. */
	struct described_foreign_key *foreign_keys;
	uint32_t foreign_keys_n;
	/* DESCRIBE_KIND */
	enum described_kind kind;
	bool strict;

	struct described_memory *memory;
};

/* `parts` is a set of enum describe_part. Returns SQLITE_OK, SQLITE_NOMEM, or the code of the
 * connection's last error. After a failure *d is empty. */
int describe_table(sqlite3 *db, const char *table, unsigned parts, struct table_description *d);
void describe_done(struct table_description *d);

/* These return NULL if there is none. */
const struct described_column *describe_column(const struct table_description *d, const char *name);
const struct described_index *describe_index(const struct table_description *d, const char *name);
const struct described_index *describe_primary_index(const struct table_description *d);

/* A column's declared collation, or BINARY; NULL if there is no such column. This runs no
 * statement, and the result is valid until the schema changes. */
const char *describe_collation(sqlite3 *db, const char *table, const char *column);

#endif
