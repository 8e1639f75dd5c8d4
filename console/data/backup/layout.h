/* Lists the contents of a SQLite file in the order in which they can be recreated elsewhere:
 * tables, their rows, indexes, views, triggers.
 *
 * Left out are the objects that SQLite makes itself (sqlite_*, automatic indexes), shadow tables of
 * virtual tables, and tables whose names start with drover_.
 *
 * Threads: one; the file is only read.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_LAYOUT_H
#define DROVER_CONSOLE_DATA_BACKUP_LAYOUT_H

#include "console/data/backup/db.h"

enum layout_kind { LAYOUT_INDEX, LAYOUT_VIEW, LAYOUT_TRIGGER };

struct layout_object {
	enum layout_kind kind;
	char *name;
	char *table; /* the table that it belongs to */
	char *sql;
};

struct layout_table {
	char *name;
	char *sql;
	bool is_virtual;
	bool fts5;
	bool contentless;  /* a full-text index whose rows cannot be read */
	bool filled;	   /* has rows of its own to copy */
	const char *rowid; /* a name for the rowid that no column has; NULL: none */
	char **columns;	   /* columns for INSERT, without generated ones */
	size_t columns_n;
	size_t *keys; /* positions in columns; none if the rowid is the key */
	size_t keys_n;
	size_t *parents; /* tables that its foreign keys refer to, without duplicates */
	size_t parents_n;
	size_t sorted; /* tables with the same number form one reference cycle */
	bool cyclic;
};

struct layout {
	struct layout_table *tables; /* in order of creation */
	size_t tables_n;
	size_t *order; /* positions in tables: referenced tables first, virtual tables last */
	struct layout_object *objects; /* in order of creation */
	size_t objects_n;
	int64_t user_version, application_id;
	bool analyzed;	/* has statistics */
	bool sequences; /* has sqlite_sequence */
};

/* ERR_UNSUPPORTED names the object that could not be copied completely. */
int layout_read(sqlite3 *db, struct layout *ret_layout, struct err *e);
void layout_done(struct layout *l);

/* Whether a trigger uses sqlite_sequence, as MySQL's `SET NEW.column` does. SQLite creates that
 * table only for an AUTOINCREMENT column; layout_make_counters are statements that have it do so.
 */
bool layout_needs_counters(const char *sql);
#define LAYOUT_MAKE_COUNTERS_N 2
extern const char *const layout_make_counters[LAYOUT_MAKE_COUNTERS_N];

/* Fills `order` and `cyclic` from `parents`. */
int layout_sort(struct layout *l, struct err *e);

/* "INSERT INTO t(…) VALUES(?,…)" and "SELECT … FROM t" with the same columns. The rowid comes first
 * if it is not one of the columns. */
void layout_insert(const struct layout_table *t, struct buf *b);
void layout_select(const struct layout_table *t, struct buf *b);
/* The number of columns in these statements. */
size_t layout_width(const struct layout_table *t);

#endif
