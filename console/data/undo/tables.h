/* The tables that an undo deals with, as the cluster defines them now: those that the transaction
 * has changed, and those that they refer to.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_TABLES_H
#define DROVER_CONSOLE_DATA_UNDO_TABLES_H

#include "common/proto/undo.h"
#include "console/data/backup/leader_conversion.h"
#include "console/data/undo/history.h"

#define UNDO_NO_COLUMN UINT32_MAX

enum undo_column_kind {
	UNDO_COLUMN_ORDINARY,
	UNDO_COLUMN_TIMESTAMP, /* ON UPDATE CURRENT_TIMESTAMP */
	UNDO_COLUMN_COMPUTED,  /* generated in a MySQL table, and so in the log */
	UNDO_COLUMN_GENERATED, /* by SQLite; never read or written */
};

struct undo_column {
	char *name, *type;
	char *default_query; /* gives ?1, or the default for NULL. NULL: it has no default */
	enum undo_column_kind kind;
	bool not_null; /* known only for a MySQL table */
	bool is_new;   /* the log has no value for it in a row that the transaction has deleted */
};

struct undo_key {
	uint32_t *columns, n;
	/* Hash seed; the same on both sides of a foreign key. */
	uint64_t seed;
};

struct undo_table {
	const struct undo_tables *all;
	uint32_t number;
	char *name;
	bool exists, is_shadow;
	bool changed;	   /* by the transaction */
	char *logged_name; /* its name at the time of that transaction */
	bool has_namesake; /* another table has that name now */
	struct undo_column *columns;
	uint32_t declared_n;
	uint32_t width;		  /* number of columns, including a hidden rowid */
	struct undo_key identity; /* by which the log names a row */
	struct undo_key primary;  /* n 0: none is declared */
	struct undo_key content;  /* the columns that an insert stores as they are given */
	struct undo_key *foreign, *referenced;
	uint32_t foreign_n, referenced_n;
	struct buf timestamps; /* varints: the columns with ON UPDATE CURRENT_TIMESTAMP */
	/* From logged_rows_read(): what is known of the row before and after, and what was written;
	 * and as byte strings the columns with old values that have been dropped. */
	struct undo_cell *before, *after, *written;
	struct buf dropped;
	/* From undo_plan_cells(). */
	struct undo_cell *old, *new;
	struct undo_cell *scratch;
	/* For logged_rows.c: the table's definition as last read from the log, the first schema
	 * change after it, the conversion of rows from that definition to the current one, the
	 * current column for each slot of the conversion, and the cells of a row before and after a
	 * change. */
	struct buf definition;
	size_t first_event;
	struct leader_conversion conversion;
	uint32_t *places;
	struct conversion_cell *cells;
};

struct undo_tables {
	struct caller *caller;
	const char *namespace;
	struct undo_table **all;
	uint32_t n;
	uint64_t seeds;
};

void undo_tables_done(struct undo_tables *ts);
/* NULL: it is not among them. */
struct undo_table *undo_tables_find(const struct undo_tables *ts, struct slice name);
/* Adds a table that the transaction has changed, unless that was done. It need not exist. */
int undo_tables_add(struct undo_tables *ts, struct slice name, struct undo_table **ret_table,
		    struct err *e);
int undo_table_set_logged_name(struct undo_table *t, struct slice name, struct err *e);

uint32_t undo_table_column(const struct undo_table *t, struct slice name); /* or UNDO_NO_COLUMN */

/* Whether any of the key's cells is known; whether all are, and none is NULL. */
bool undo_key_overlaps(const struct undo_key *k, const struct undo_cell *row);
bool undo_key_is_complete(const struct undo_key *k, const struct undo_cell *row);
/* Replaces *b by the key's values. Here and in the following, 1.0 is the same as 1, since the log
 * may have either. */
struct slice undo_key_encode(const struct undo_key *k, const struct undo_cell *row, struct buf *b);
uint64_t undo_key_hash(const struct undo_key *k, const struct undo_cell *row);
/* false if either cell is unknown. */
bool undo_cells_equal(const struct undo_cell *a, const struct undo_cell *b);

#endif
