/* Restores rows from a SQLite file into a namespace that is in use: rows that are missing, and on
 * request also rows that differ. Other rows that were written since then stay.
 *
 * A row is identified by its table's primary key in the namespace, or else by a unique index
 * without NULL. In a table without either, whole rows are compared and counted: if a row is there
 * twice in the file and once in the namespace, one is missing.
 *
 * Rows are written by ordinary requests. If they fit (COPY_ROWS_ONE_BYTES), one request and so one
 * transaction writes them all, otherwise there are many. Each request skips rows that have been
 * written by others in the meantime, and rows that cannot be inserted because a row that they refer
 * to is missing or another row has their unique value. A copy can therefore be repeated safely,
 * and continued after an interruption. Triggers do not run for these rows unless the caller asks
 * for it: each request drops the triggers and creates them again, so other clients never see them
 * missing. Triggers that only maintain a full-text or other virtual table always run, and so do
 * those with which the leader checks a MySQL table's rows and computes its generated columns.
 *
 * Tables and columns are matched by their permanent ids, so they may have been renamed. Where the
 * file's ids mean nothing in the namespace, or a table was dropped and created again, they are
 * matched by name. A new column with a dropped one's name does not get its values.
 *
 * Values are converted by each change of their table since the file was made, as ALTER TABLE has
 * converted the stored ones. If those changes are not known, retype.h converts them.
 *
 * A table that was dropped is created again by the file's statements, with its indexes and
 * triggers. That is refused if a name in one of its foreign keys no longer means the same table or
 * column, unless the referenced table is missing too.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_COPY_ROWS_H
#define DROVER_CONSOLE_DATA_BACKUP_COPY_ROWS_H

#include "console/data/backup/content.h"
#include "console/data/backup/leader_conversion.h"
#include "console/data/backup/retype.h"

#include <jansson.h>

/* Size of the encoded rows. Writing them blocks all other writers, for about 0.4 s on two busy
 * cores. */
#define COPY_ROWS_ONE_BYTES (2u << 20)

struct texts {
	char **at;
	size_t n;
};

/* A foreign key. */
struct copy_rows_reference {
	struct texts from, to; /* columns; `to` are those of the referenced table */
	char *parent;
	bool cyclic; /* both tables are in one reference cycle, or are the same */
	/* The key is recreated, and a referenced column that is matched by name has moved. */
	bool is_uncertain;
};

struct copy_rows_table {
	char *name, *file_name;
	/* Its permanent id, if that is the same in the file and in the namespace. 0: its columns
	 * are matched by name. */
	int64_t id;
	bool is_gone;
	/* Columns are matched by name, and the file and the namespace list different ones. */
	bool is_uncertain;
	struct texts columns;	   /* columns that both sides have, without generated ones */
	struct texts file_columns; /* the same, as the file calls them */
	size_t *keys;		   /* positions in columns; none: whole rows are compared */
	size_t keys_n;
	struct texts added; /* only the namespace has them */
	/* Those of `added` to which ALTER TABLE gave one value in all rows, and these values,
	 * encoded. Inserted rows get them too, and the current default of the others. */
	struct texts filled;
	struct buf filled_values;
	struct texts dropped; /* columns that only the file has: their values are left out */
	/* The table's schema changes since the file was made, each encoded by wire_bytes(), and the
	 * conversion that repeats them on the file's rows. Its first columns (slots) are
	 * file_columns. */
	struct buf changes;
	struct leader_conversion conversion;
	bool has_unknown_changes;      /* it may have been altered in ways that `changes` lacks */
	struct retype *retype;	       /* only if its history is not known and a type has changed */
	struct copy_rows_rules *rules; /* NULL if is_gone was set */
	struct texts triggers, trigger_names; /* those that do not run by default */
	struct texts indexing; /* names of those that also write to a virtual table */
	struct texts makes;    /* if is_gone: statements that create the table and its indexes */
	struct copy_rows_reference *references;
	size_t references_n;
	/* Results of the last copy_rows_compare: */
	uint64_t rows; /* in the file */
	uint64_t missing, different;
	uint64_t bytes; /* of the rows to be written */
};

struct copy_rows_options {
	struct client *client;
	const char *namespace;
	sqlite3 *db;		  /* the file; only read */
	const char *const *names; /* names of tables; none: all */
	size_t names_n;
	bool overwrite; /* rows that differ get the file's values */
	bool run_triggers;
	/* Changes of tables were replayed on the file, so its ids and versions are outdated. */
	bool is_altered;
	bool (*interrupted)(void);
	/* Reports the current step for the user; may be NULL. */
	void (*on_progress)(void *ctx, const char *what, const char *name, uint64_t rows);
	void *ctx;
};

struct copy_rows {
	struct copy_rows_options o;	/* borrowed */
	struct copy_rows_table *tables; /* referenced tables first */
	size_t tables_n;
	/* If no table is named: what else the file has. */
	struct texts virtual_tables; /* they are not compared */
	struct texts lost_views;     /* views and routines that the namespace lacks */
	struct texts live_tables, live_virtual_tables;
	json_t *file_ids, *live_ids;
	/* The permanent ids of the file and of the namespace can be compared. */
	bool has_ids;
	struct caller *caller;
	struct buf body;
};

/* Compares the definitions. ERR_NOT_FOUND: the file has no such table. ERR_REFUSED: a table cannot
 * be restored this way; the text says what to do instead. */
int copy_rows_open(struct copy_rows *m, const struct copy_rows_options *o, struct err *e);
void copy_rows_done(struct copy_rows *m);

/* Counts the missing and different rows. ERR_REFUSED: one that is to be written has a value that
 * cannot be converted to the current type of its column, or the table has a new rule that a copy
 * cannot observe. */
int copy_rows_compare(struct copy_rows *m, struct err *e);
/* Writes the rows that the last copy_rows_compare found. Call copy_rows_compare again to see what
 * is still missing or different. *ret_once: all were written in one transaction. */
int copy_rows_write(struct copy_rows *m, bool *ret_once, struct err *e);

/* Private: passes on each missing or different row of a table, encoded (common/proto/value.h). */
enum copy_rows_state { COPY_ROWS_MISSING, COPY_ROWS_DIFFERENT, COPY_ROWS_SAME };
typedef int copy_rows_take(void *ctx, struct copy_rows_table *t, enum copy_rows_state state,
			   struct slice row, struct err *e);
int copy_rows_look(struct copy_rows *m, struct copy_rows_table *t, copy_rows_take *take, void *ctx,
		   struct err *e);
/* Private: passes on t->columns of each row in the namespace. */
int copy_rows_each_live(const struct copy_rows *m, const struct copy_rows_table *t,
			content_take *take, void *ctx, struct err *e);
/* Private: copy_rows_names.c. `file` and `live` list each side's tables, or the table's columns.
 * The second function sets t->name and t->id. The third returns NULL if the column is gone. */
int copy_rows_read_ids(struct copy_rows *m, struct err *e);
int copy_rows_find_table(const struct copy_rows *m, const struct texts *file,
			 struct copy_rows_table *t, struct err *e);
const char *copy_rows_find_column(const struct copy_rows *m, const struct copy_rows_table *t,
				  const struct texts *live, const char *name);
/* Private: for a foreign key of a dropped table. The columns are those of the tables that each
 * side calls r->parent. Sets r->is_uncertain. ERR_REFUSED: a name has lost its meaning. */
int copy_rows_check_parent(const struct copy_rows *m, const struct texts *file,
			   const struct copy_rows_table *t, struct copy_rows_reference *r,
			   const struct texts *file_columns, const struct texts *live_columns,
			   struct err *e);
/* Private: plans t->conversion and sets t->filled. Returns 1, or 0 if the table's history is not
 * known. */
int copy_rows_read_history(struct copy_rows *m, struct copy_rows_table *t, struct err *e);

int texts_add(struct texts *t, const char *text, size_t n, struct err *e);
void texts_remove(struct texts *t, size_t i); /* nothing if i is t->n */
void texts_done(struct texts *t);
/* Ignores case, as SQL does for names. Returns t->n if there is no match. */
size_t texts_find(const struct texts *t, const char *text);

#endif
