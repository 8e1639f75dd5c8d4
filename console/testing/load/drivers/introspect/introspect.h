/* The tables that exist in a SQL database, as its own catalog describes them.
 *
 * The description serves to write a schema file (introspect_write), and to treat the tables of an
 * application with care (introspect_plan, introspect_replace). Whatever a schema file cannot say
 * becomes a note of its table, so that nothing is left out in silence.
 *
 * Of PostgreSQL only the tables on the search path are read. The catalog is read by several
 * queries, so a table that changes meanwhile may be described in part.
 *
 * Errors are those of source.h. Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_INTROSPECT_INTROSPECT_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_INTROSPECT_INTROSPECT_H

#include "console/testing/load/drivers/source.h"

struct found_database;

/* The source must have `sql`. A database that does not exist has no tables. */
int introspect_read(struct found_database **ret_database, struct source *s, struct err *e);
void introspect_free(struct found_database *d);

/* Appends a schema file to `file`, and one line to `notes` for each thing that it leaves out or
 * changes. `only`: names with commas between them, to which the tables they refer to are added;
 * NULL: all. Call it once.
 *
 * ERR_NOT_FOUND: there is no such table, or none at all. ERR_UNSUPPORTED: the file is complete, but
 * cannot be used until it is edited; the text says where, and calls the file `path`. */
int introspect_write(struct found_database *d, const char *only, const char *path, struct buf *file,
		     struct buf *notes, struct err *e);

/* Some tables of a schema, parents first. */
struct data_table_list {
	const struct data_table *const *at;
	uint32_t n;
};

struct replace_plan {
	bool related; /* foreign keys lead to or from the tables: all must be replaced at once */
	bool keep;    /* they are an application's: their definitions stay, and their rows go */
	/* A table that drover load created, to which something was added; "" if none. */
	char extended[300];
};

/* Decides how to replace the tables of a run, and changes nothing. ERR_REFUSED: rows of another
 * table may refer to them. */
int introspect_plan(struct found_database *d, struct source *s, struct data_table_list tables,
		    struct replace_plan *ret_plan, struct err *e);
/* Drops or empties some or all of them, after introspect_plan. */
int introspect_replace(const struct found_database *d, struct source *s,
		       struct data_table_list tables, const struct replace_plan *plan,
		       struct err *e);
/* ERR_REFUSED: the table exists, but lacks a column of the schema, or requires one that the schema
 * lacks. */
int introspect_compare_columns(const struct found_database *d, const struct data_table *t,
			       struct err *e);
/* ERR_REFUSED: a table exists, but lacks an index or foreign key that the schema declares. */
int introspect_compare(const struct found_database *d, struct data_table_list tables,
		       struct err *e);

#endif
