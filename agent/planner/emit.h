/* The state of a statement that is being planned, and the functions that write its SQL and errors.
 *
 * The first error stays in rc and *e; all later calls do nothing. What is not covered (yet) calls
 * emit_uncovered, and the whole statement is then taken as SQLite's own (translate/fallback.h).
 *
 * A row's number is written as _rowid_, since tables do have columns that are called rowid.
 */
#ifndef DROVER_AGENT_PLANNER_EMIT_H
#define DROVER_AGENT_PLANNER_EMIT_H

#include "agent/planner/planner.h"

#define EMIT_BOOKMARKS 4

struct plan_columns {
	struct plan_column *columns;
	uint32_t n;
	struct select *select; /* the SELECT with these columns; NULL if not a single SELECT */
	struct select *parts;  /* the list of SELECTs, if it is a plain UNION ALL of them */
};

/* Which functions expressions may be written with (portable.c). */
enum function_limit {
	FUNCTION_LIMIT_NONE,	 /* ours, as functions.h has them */
	FUNCTION_LIMIT_SQLITE,	 /* SQLite's own only: for what is stored */
	FUNCTION_LIMIT_RELEASED, /* also those of 0.1.0, which some nodes still run */
};

struct emit {
	const struct plan_context *c;
	struct slice sql; /* MySQL's text */
	const struct ast *statement;
	struct plan *d;
	struct buf *out;
	struct authorization *authorization; /* authorize.h */
	struct ast_memory *memory;	     /* d->memory: as long as the statement */
	const struct scope *scope;
	const struct scope_cte *ctes; /* the queries of WITH that can be named */
	struct err *e;
	int rc;
	bool uncovered;
	const struct ast *cause;       /* the table or function that is not covered, or NULL */
	struct slice missing;	       /* a table that this node does not know, and so uncovered */
	bool waits;		       /* waiting for the catalog of d->database */
	unsigned modes;		       /* enum parse_mode, by sql_mode */
	unsigned names;		       /* the number of names that were generated so far */
	unsigned views;		       /* current nesting depth of views */
	unsigned views_n;	       /* written so far */
	struct view_names *view_names; /* while the query of a new view is resolved */
	bool types_only;	       /* of a view's columns: its SQL is not used */
	unsigned guarded;	       /* enclosing ANDs and ORs, which may short-circuit this */
	unsigned presorted;	       /* queries so far that sort before they assign variables */
	bool older;		       /* a table with SQLite's rules has been named */
	bool beside; /* the scope's aggregates are in a subquery: query/select_outer.c */
	/* The SELECT whose FROM is being written (select_resolve sets it, and puts the outer one
	 * back): information_schema's tables hold only what its WHERE can match. */
	const struct ast *select;
	const struct view_rows *view_rows; /* of the next FROM: dml/view_change.h */
	const struct view_base *checked;   /* the changed rows must keep its WITH CHECK OPTION */
	bool confined;			   /* to the tables that the session has locked */
	bool lax;    /* values that do not fit into a column are cut, not refused */
	bool strict; /* a write that rejects non-numeric strings as numbers: 1292 */
	bool alone;  /* a single-row INSERT, which rejects NULLs even if lax */
	/* A value that does not fit fails only for a matched row, so without rows there is no
	 * error. */
	bool by_row;
	bool warns;	       /* its functions may raise warnings */
	bool inexact_decimals; /* a DECIMAL column that is not my_type.corrected has been named */
	bool in_rule;	       /* in a generated column or check */
	bool uncorrected;      /* in_rule, and the table is not my_table.corrected */
	bool unrevised;	       /* in a generated column or check from before feature level 4 */
	enum function_limit function_limit;
	/* In a trigger: the columns of NEW and OLD may be named. */
	const struct my_table *row;
	/* In a BEFORE INSERT trigger that runs after its row was written: queries of the table must
	 * not see that row. */
	bool unborn;
	/* rules/rules.h */
	bool stored;   /* the output goes into a trigger or a default, which all sessions share */
	bool each_row; /* the statement has become a script: dml/each_row.h */
	struct sql_descriptor next;    /* of the statement that is being written */
	unsigned tables_n;	       /* how often a table or view has been named */
	bool undescribed;	       /* it has a part that access.h cannot describe */
	bool has_hidden;	       /* a table with a key on an expression has been named */
	uint16_t collation;	       /* of literals; 0: the session's */
	struct scope_table *locals;    /* a trigger's variables, NEW and OLD */
	struct compiling *compiling;   /* routine/compile.h */
	struct slice missing_function; /* a function that a trigger calls but that does not exist */
	struct slice guard;	       /* a trigger's write happens only if this is true */
	const struct catalog *fires; /* the statement writes to this database, which has triggers */
	const struct catalog *defined; /* the database as the statement will leave it, or NULL */
	struct slice planned_insert,
		planned_update; /* the table whose rules the statement applies */
	/* In ON DUPLICATE KEY UPDATE: the row that was to be inserted. */
	const struct scope_table *inserted;
	const struct ast *wanted;  /* a function that the session has to call first: function.c */
	unsigned inlined;	   /* current nesting depth of inlined functions */
	struct assigned *assigned; /* the user variables that the statement assigns:
				      expr/variable_assigned.c */
	uint32_t assigned_n;
	/* Counts what the optimizer must neither copy nor move: warnings, random values and the
	 * like. */
	unsigned unrepeatable;
	unsigned collated_n; /* comparisons whose collation need not be that of their column */
	struct {
		const struct ast *statement; /* without EXPLAIN */
		bool on, writes, may_add_subqueries;
		unsigned tables_n;
		unsigned merged_n; /* the tables that merging queries of WITH has added */
		unsigned height;   /* of the statement and the views being resolved, together */
	} optimizer;		   /* optimizer/optimizer.h */
	/* For ddl/restate.h. */
	struct {
		struct slice sql; /* instead of the client's text */
		const char *definer;
		uint64_t time_us;
	} origin;
	/* Where scope_in_aggregate() last found something in long lists of the tree. */
	struct {
		const struct ast *parent, *child;
	} bookmarks[EMIT_BOOKMARKS];
};

/* In characters: an ENUM's longest value, or all of a SET's with their commas. */
uint32_t emit_values_length(struct my_type t);

static inline bool emit_has_mode(const struct emit *m, enum my_mode mode)
{
	return m->c->session->variables->modes & mode;
}

/* May the statement run on a node of release 0.2.0, which lacks the newer functions and collations?
 */
static inline bool emit_is_legacy(const struct emit *m)
{
	return !m->c->session->format_2 || m->function_limit;
}

/* May results be corrected that release 0.3.0 got wrong? Its SQL functions never change, because
 * every node repeats an ALTER TABLE with them. A correction therefore writes other SQL. */
static inline bool emit_is_revised(const struct emit *m)
{
	return m->c->session->applications && !m->unrevised && !emit_is_legacy(m);
}

/* The same for results that release 0.4.0 got wrong. Its generated columns and checks keep them, or
 * their stored rows would no longer agree with new ones. */
static inline bool emit_may_correct(const struct emit *m)
{
	return emit_is_revised(m) && !m->uncorrected;
}

/* And may the correction use the SQL functions of feature level 5? */
static inline bool emit_is_corrected(const struct emit *m)
{
	return m->c->session->variables->defaults.corrected && emit_may_correct(m);
}

/* Should the result be MySQL's, in a case where release 0.4.0 gave a more obvious one that
 * applications may depend on? Only with mysql_compat, and on an upgraded cluster only once
 * mysql_checks = reject. Until then it returns false and adds a warning with the text `what`,
 * unless that is NULL. */
bool emit_follows_quirk(struct emit *m, const char *what);

/* Is the client a dump tool? They read definitions with character_set_results = binary. */
bool emit_is_dump(const struct emit *m);
/* Are definitions shown with all attributes, rather than as release 0.3.0 did? */
static inline bool emit_shows_all(const struct emit *m)
{
	return m->c->session->variables->defaults.compat || emit_is_dump(m);
}

bool emit_ok(const struct emit *m); /* no error, and covered */
/* Counts work against the statement's allowance (common/allowance.h), and fails when that has
 * ended. Writing and allocating do so themselves; loops that do neither call it. */
void emit_spend(struct emit *m, size_t steps);
void emit_uncovered(struct emit *m);
/* The same, and the warning or error names `x`. */
void emit_uncovered_at(struct emit *m, const struct ast *x);
/* An error of MySQL's: emit_fail(m, 1054, "42S22", "Unknown column '%.*s' …", …). */
void emit_fail(struct emit *m, unsigned number, const char *state, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* For a check that release 0.4.0 lacked, of a statement that it ran correctly or permitted. Fails
 * as emit_fail, but only warns on an upgraded cluster until mysql_checks is set to reject. Do not
 * call it for a stored definition, which must always load. */
void emit_reject(struct emit *m, unsigned number, const char *state, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Error 1235, for what translate/fallback.h may still run as SQLite's SQL. `what` is in quotes. */
void emit_unsupported(struct emit *m, enum reason reason, const char *what, ...)
	__attribute__((format(printf, 3, 4)));
/* Writes the argument with which my_fail() or RAISE() raises *e. */
void emit_condition(struct emit *m, const struct err *e);

/* Adds a note for SHOW WARNINGS, as when IF EXISTS finds nothing. */
void emit_note(struct emit *m, unsigned number, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Adds a warning for SHOW WARNINGS: a truncated value or a missing default. */
void emit_warning(struct emit *m, unsigned number, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
void emit_put(struct emit *m, const char *text);
void emit_printf(struct emit *m, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void emit_slice(struct emit *m, struct slice text);
void emit_name(struct emit *m, struct slice name);  /* `quoted` */
void emit_text(struct emit *m, struct slice text);  /* 'quoted' */
void emit_blob(struct emit *m, struct slice bytes); /* x'00' */
/* Writes `form`, in which $n stands for a quoted name, $t for a string and $s for SQL. */
#define EMIT(m, form, ...) emit_form(m, form, (const struct slice[]){__VA_ARGS__})
void emit_form(struct emit *m, const char *form, const struct slice *parts);
void emit_insert(struct emit *m, size_t at, const char *text); /* before what follows `at` */
void emit_wrap(struct emit *m, size_t at, const char *before, const char *after);
/* Swaps two parts of the output: from `at` to `middle`, and from `middle` to the end. */
void emit_turn(struct emit *m, size_t at, size_t middle);
/* The statement in the output is complete; another one follows. */
void emit_end_statement(struct emit *m);
/* Allocates zeroed memory for the statement. On failure, sets rc and returns NULL. */
void *emit_memory(struct emit *m, size_t size_bytes);
struct slice emit_keep(struct emit *m, struct slice text); /* a copy there */
/* Moves the output from `at` on into the statement's memory. */
struct slice emit_take(struct emit *m, size_t at);

/* The tables of the database that a name is in; NULL: an error, uncovered, or not loaded yet. It
 * sets the statement's database. */
const struct catalog *emit_catalog(struct emit *m, const struct ast *name);

/* For a stand-in: a statement that is sent instead of the client's, to be planned again if there
 * are newer definitions, and else to fail with *e. Writes a name that no table or view can have. */
void emit_stand_in(struct emit *m, const struct err *e);
/* The same with the error for a missing table. */
void emit_no_table(struct emit *m, struct slice name);

/* A TABLE node's table; NULL: an error, or uncovered. It sets the statement's database. */
const struct catalog_table *emit_table(struct emit *m, const struct ast *table);
/* The same for the only table that a statement writes. */
const struct catalog_table *emit_target(struct emit *m, const struct ast *table);

/* How many parameters the tree has, by its highest one. */
uint32_t plan_params(const struct ast *x);

#endif
