/* Makes rows that were written in SQLite's dialect conform to the column types of a MySQL-defined
 * table of format 2.
 *
 * The planner converts the values of its own statements, and its queries rely on their form: 0.30
 * must not be stored as 0.1 + 0.2. SQLite stores what it is given, and its triggers cannot change a
 * row. So the preupdate hook notes each row that has a value in another form, and after the
 * statement an UPDATE converts these values, or fails with MySQL's error. That UPDATE is replicated
 * like the statement's own changes, and fires no MySQL trigger (agent/planner/rules/rules.h).
 *
 * The same UPDATE completes a row that was copied without its last columns (absent.h), since the
 * table's definition does not say that it has such rows (my_table.added_from).
 *
 * Invariant: when a statement has succeeded, each value that it wrote is in its stored form. Bound:
 * 1 GiB of noted rows.
 *
 * Threads: the writer's. */
#ifndef DROVER_AGENT_STORE_SCHEMA_CONFORM_H
#define DROVER_AGENT_STORE_SCHEMA_CONFORM_H

#include "agent/store/schema/schema.h"
#include "common/mysql/weights.h"

struct my_type;

/* The rows of one statement that need converting. */
struct conform {
	struct buf rows;
};

void conform_init(struct conform *c);
void conform_done(struct conform *c);
/* Call it in the preupdate hook, for INSERT and UPDATE. */
int conform_note(struct conform *c, struct schema *s, struct schema_table *t, int op, int64_t rowid,
		 struct err *e);
/* Converts the noted rows. The hook must capture, but note no more. */
int conform_run(struct conform *c, struct connection *connection, struct err *e);
/* Whether the table's rules set the column: it is generated, or has ON UPDATE CURRENT_TIMESTAMP. */
int conform_is_computed(struct schema *s, struct schema_table *t, struct slice column, bool *ret_is,
			struct err *e);
/* *ret_type is NULL if SQLite's rules apply. */
int conform_type(struct schema *s, const char *table, struct slice column,
		 const struct my_type **ret_type, struct err *e);
/* After either call above: the column's type, also in format 1; NULL in a SQLite table. */
const struct my_type *conform_declared(const struct schema_table *t, uint32_t column);
/* Where MySQL compares a column in another way than byte by byte. All is zero unless the table has
 * format 2. */
struct conform_comparison {
	enum weights weights; /* of a string, if SQLite has no such collation */
	bool pads;	      /* a string's trailing spaces are ignored */
	bool spills;	      /* a decimal is indexed by an expression: my_type_spills() */
};

/* The table and the column need not exist. */
int conform_compares(struct schema *s, const char *table, const char *column,
		     struct conform_comparison *ret_how, struct err *e);
void conform_types_free(struct conform_types *types);

#endif
