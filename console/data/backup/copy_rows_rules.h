/* The rules of a MySQL-defined table that the leader enforces only for MySQL clients. A copy writes
 * through the native protocol, so it must observe them itself:
 *
 *   - a default that SQLite cannot express;
 *   - in a table of format 1, a CHECK that calls a function which SQLite lacks, and a unique key in
 *     a collation that ignores accents and case, for which SQLite has only NOCASE.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_COPY_ROWS_RULES_H
#define DROVER_CONSOLE_DATA_BACKUP_COPY_ROWS_RULES_H

#include "common/mysql/schema/table.h"
#include "console/data/backup/copy_rows.h"

struct copy_rows_rules {
	struct ast_memory memory;
	struct my_table old, now; /* in the file and in the namespace; empty: not MySQL's */
	/* Describes a rule that is newer than the file and that the copy cannot enforce; empty:
	 * none. */
	char obstacle[200];
	char lacking[200]; /* why a new column gets no value in an inserted row; empty: all do */
	/* Rows are overwritten without the trigger for ON UPDATE CURRENT_TIMESTAMP, which is also
	 * the one that computes an updated row's generated columns. */
	bool keeps_timestamps;
};

/* copy_rows_rules.c. old_sql and new_sql are the table's CREATE TABLE in the file and in the
 * namespace. Removes those generated columns from t whose values in the file may be outdated. */
int copy_rows_rules_new(struct copy_rows_rules **ret_rules, const struct copy_rows_options *o,
			struct copy_rows_table *t, const char *old_sql, const char *new_sql,
			struct err *e);
/* Call it once t->filled is set. without_default: the columns to which SQLite gives no default. */
void copy_rows_rules_check_defaults(const struct copy_rows_table *t,
				    const struct texts *without_default);
/* Notes that the value of this new column would have to be computed by the planner. */
void copy_rows_rules_lack_default(struct copy_rows_rules *r, struct slice column);
/* The same for one that was a generated column for a while. */
void copy_rows_rules_lack_generated(struct copy_rows_rules *r, struct slice column);
void copy_rows_rules_free(struct copy_rows_rules *r);
/* The position of a MySQL name in a list of columns, or t->n. */
size_t copy_rows_rules_find(const struct texts *t, struct slice name);

/* copy_rows_rules_unique.c: the values that a table's rows have in unique keys that ignore accents
 * and case, in a temporary file. Rows that others write afterwards are not seen. */
struct unique_values;

/* *ret_values is NULL if the table has no such key. */
int unique_values_new(struct unique_values **ret_values, const struct copy_rows *m,
		      const struct copy_rows_table *t, struct err *e);
void unique_values_free(struct unique_values *u);
/* `row` has the encoded values of t->columns. Returns 1 if they are now reserved for it, 0 if
 * another row has one of them, or an error. Accepts NULL. */
int unique_values_claim(struct unique_values *u, struct slice row, struct err *e);

#endif
