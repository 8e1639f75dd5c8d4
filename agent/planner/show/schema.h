/* information_schema's tables, which SHOW lists, too.
 *
 * Their rows are written into the statement, as a subquery with VALUES (…), (…): from the
 * databases' definitions (catalog.h) and from the session. Only the columns that the query names
 * are written, and only the rows whose names its conditions can match (schema_wish.c). */
#ifndef DROVER_AGENT_PLANNER_SHOW_SCHEMA_H
#define DROVER_AGENT_PLANNER_SHOW_SCHEMA_H

#include "agent/planner/expr/scope.h"

#include <jansson.h>

#define SCHEMA_COLUMNS_MAX 64
#define SCHEMA_VALUES_MAX 128
#define DATABASES_MAX 48 /* fewer than there are catalogs (catalogs.h) */

struct schema_rows;

struct schema_source {
	const char *name;
	/* "NAME:v64 …": varchar(64); t longtext, b blob, j json, n int, w int unsigned, i bigint, u
	 * bigint unsigned, d datetime, s timestamp, z always NULL, m decimal, f double. ?: may be
	 * NULL; !: not in SELECT *. */
	const char *columns;
	/* Writes the rows of one table or view, */
	void (*of_table)(struct schema_rows *r, const struct catalog_table *t);
	/* or of one procedure or function, */
	void (*of_routine)(struct schema_rows *r, const struct definition *d);
	/* or all rows, which belong to none. Without any of these it is always empty. */
	void (*all)(struct schema_rows *r);
	/* Optional, to pass over tables quickly. false: of_table() would write no row. */
	bool (*has_rows)(const struct schema_rows *r, const struct catalog_table *t);
};

/* The columns that a session sees. Those that the source lacks are NULL. */
struct schema_form {
	const char *name;
	bool is_view; /* in MySQL, so results spell the columns' names as it does */
	const char *columns;
};

/* A test of a name. In its place, NULL admits every name. */
struct schema_test {
	enum {
		SCHEMA_SAME,	/* as `text`, but for the case of ASCII letters */
		SCHEMA_SIMILAR, /* equal to `text` in some collation */
		SCHEMA_LIKE,
		SCHEMA_ANY, /* of the tests from `first` on */
		SCHEMA_ALL,
	} kind;
	bool escapes; /* LIKE's backslash does */
	struct slice text;
	struct schema_test *first, *next;
};

/* The rows that a query can match. */
struct schema_wish {
	const struct schema_test *database, *table;
	/* For other names, by their place in the scope; `tested` has a bit for each. */
	const struct schema_test *columns[SCHEMA_COLUMNS_MAX];
	uint64_t tested;
	bool chooses_database;	  /* WHERE names it, so the statement may run there */
	const char *one_database; /* SHOW's; NULL without */
	struct slice one_table;	  /* .p NULL without */
	enum word routine;	  /* SHOW's: PROCEDURE, FUNCTION; 0 without */
};

struct schema_rows {
	struct emit *m;
	const struct schema_wish *wish;
	const struct schema_source *source;
	const struct scope_table *scope; /* with its columns */
	uint64_t wanted;		 /* a bit for each column */
	const struct catalog *catalog;	 /* of the table whose rows are written */
	struct slice database;
	uint32_t at, rows_n;
	/* The source's next column, and the place of each in the scope, from 1; 0: it has none. */
	uint8_t source_at, places[SCHEMA_COLUMNS_MAX];
	bool has_places;
	bool open, first; /* a row is begun, and nothing is in it yet */
	size_t row_at;	  /* where it begins in the output */
	uint64_t passed;  /* its columns that have passed their tests */
	/* schema_values(): the values of one column so far; NULL once they are given up. */
	bool lists_values;
	uint32_t listed_place;
	struct schema_test *values;
	json_t *sizes; /* schema_sizes.c: those known, and the names of the others */
	struct buf unsized;
	json_t *event_states;
};

static inline bool schema_is_compat(const struct emit *m)
{
	return m->c->session->variables->defaults.compat;
}

/* --- schema_mysql.c --- */
struct schema_form schema_form_of(const struct emit *m, const struct schema_source *t);

/* --- schema_columns.c --- */
const struct schema_source *schema_source_named(struct slice name);
/* The rows of TABLES or COLUMNS for "information_schema" or "mysql". */
void schema_own_tables(struct schema_rows *r, const char *database);
/* The table with its columns; NULL: no memory. */
struct scope_table *schema_scope(struct emit *m, const struct schema_source *t, struct slice alias);

/* --- schema_rows.c: a row's values, in the order of the columns; missing ones are NULL --- */
void schema_row(struct schema_rows *r); /* begins the next one */
void schema_end(struct schema_rows *r); /* takes the row back if it fails a test */
/* Moves on to the next column. false: the query does not use it. */
bool schema_next(struct schema_rows *r);
void schema_skip(struct schema_rows *r, unsigned columns);  /* they are NULL */
void schema_text(struct schema_rows *r, struct slice text); /* .p NULL: NULL */
void schema_word(struct schema_rows *r, const char *text);
void schema_number(struct schema_rows *r, uint64_t number);

/* --- schema_wish.c --- */
/* Narrows *wish by the conditions of m->select. `name` is the table's string in that tree. */
void schema_wish_of_query(const struct schema_rows *r, struct slice name, struct schema_wish *wish);
/* The same by the WHERE of a SHOW with these columns. */
void schema_wish_of_show(struct emit *m, const struct scope_table *shown, const struct ast *where,
			 struct schema_wish *wish);
/* The test for the LIKE clause of a SHOW, which may be NULL. */
const struct schema_test *schema_like(struct emit *m, const struct ast *like);

/* --- schema_filter.c --- */
bool schema_passes(const struct schema_test *t, struct slice name);
/* Can the query match this database? */
bool schema_admits(const struct schema_rows *r, const char *database);
/* The same for a table or variable. */
bool schema_admits_name(const struct schema_rows *r, struct slice name);
/* The first such table from c->tables[at] on, or c->tables_n. It skips others by binary search. */
uint32_t schema_next_table(const struct schema_rows *r, const struct catalog *c, uint32_t at);

/* --- schema.c --- */
/* Returns a test that admits the values which the rows have in one column, and writes nothing.
 * NULL: they are unknown, or there are more than SCHEMA_VALUES_MAX rows. */
struct schema_test *schema_values(struct schema_rows *r, uint32_t place);
/* Writes the table's rows in parentheses. */
void schema_write(struct schema_rows *r);
/* May the planner have the session query a table of `system` first? Not for a view or trigger,
 * which would store the rows, nor for a statement that is only described. */
bool schema_may_query(const struct schema_rows *r);
/* The database's default collation for tables; NULL: it is not loaded yet. */
const struct my_collation *schema_collation(struct emit *m, const char *database);
/* Does the statement run in the database of r->catalog? If the plan has no database yet and the
 * query asks for that one, this may choose it. */
bool schema_runs_there(struct schema_rows *r);

/* --- the tables' rows: schema_tables.c, schema_keys.c, schema_server.c --- */
/* The columns TABLE_ROWS to DATA_FREE. Call schema_sizes_end after the last table. */
void schema_sizes(struct schema_rows *r, const struct catalog_table *t);
void schema_sizes_end(struct schema_rows *r);
/* About how many rows the table has. */
void schema_count_rows(struct schema_rows *r, const struct catalog_table *t);
void schema_tables(struct schema_rows *r, const struct catalog_table *t);
void schema_innodb_tables(struct schema_rows *r, const struct catalog_table *t);
void schema_columns(struct schema_rows *r, const struct catalog_table *t);
void schema_geometry_columns(struct schema_rows *r, const struct catalog_table *t);
void schema_expression(struct schema_rows *r, struct slice expression); /* .p NULL: NULL */
/* A type's lengths, precision and names, as COLUMNS has them after DATA_TYPE. */
void schema_type(struct schema_rows *r, struct my_type t);
void schema_views(struct schema_rows *r, const struct catalog_table *t);
void schema_triggers(struct schema_rows *r, const struct catalog_table *t);
void schema_partitions(struct schema_rows *r, const struct catalog_table *t);
void schema_statistics(struct schema_rows *r, const struct catalog_table *t);
void schema_key_columns(struct schema_rows *r, const struct catalog_table *t);
void schema_constraints(struct schema_rows *r, const struct catalog_table *t);
void schema_referential(struct schema_rows *r, const struct catalog_table *t);
bool schema_has_referential(const struct schema_rows *r, const struct catalog_table *t);
void schema_checks(struct schema_rows *r, const struct catalog_table *t);
void schema_routine(struct schema_rows *r, const struct definition *d);
void schema_parameters(struct schema_rows *r, const struct definition *d);
void schema_event(struct schema_rows *r, const struct definition *d);
void schema_show_event(struct emit *m, const struct ast *name); /* SHOW CREATE EVENT */
void schema_schemata(struct schema_rows *r);
void schema_character_sets(struct schema_rows *r);
void schema_collations(struct schema_rows *r);
void schema_collation_sets(struct schema_rows *r);
void schema_keywords(struct schema_rows *r);
void schema_zones(struct schema_rows *r);
void schema_engines(struct schema_rows *r);
void schema_plugins(struct schema_rows *r);
void schema_variables(struct schema_rows *r);
void schema_status(struct schema_rows *r);
void schema_processes(struct schema_rows *r);
void schema_locks(struct schema_rows *r);

/* --- schema_grants.c --- */
void schema_user_grants(struct schema_rows *r);
void schema_database_grants(struct schema_rows *r);
void schema_table_grants(struct schema_rows *r);
void schema_column_privileges(struct schema_rows *r, struct slice table); /* "select,insert" */
void schema_show_privileges(struct emit *m);

/* --- schema_objects.c, schema_routines.c --- */
void schema_show_trigger(struct emit *m, const struct ast *name);
void schema_show_routine(struct emit *m, enum word word, const struct ast *name);
/* The sql_mode of a stored object. With mysql_compat and in a dump it lacks NO_AUTO_CREATE_USER,
 * which MySQL rejects. */
struct slice schema_modes(struct emit *m, unsigned modes);
/* Its character_set_client. A dump has the text in UTF-8, so this is utf8mb4 if the creator's
 * character set would read it differently. */
const char *schema_client_charset(const struct attributes *a, struct slice text);

/* Writes information_schema.NAME as a table in FROM, `(SELECT …) AS alias`; an empty alias is its
 * name. false: there is no such table, and nothing was written. */
bool plan_schema_table(struct emit *m, struct slice name, struct slice alias,
		       struct scope_table **ret_table);

#endif
