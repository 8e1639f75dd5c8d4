/* What the planner knows of the statement behind an EXPLAIN: its tables, their keys, and the
 * conditions on their columns. The session combines this with SQLite's plan, which has only the
 * names of aliases and indexes (agent/mysql/session/explain.h).
 *
 * Unless the format is EXPLAIN_RELEASED, the plan's statements are: EXPLAIN QUERY PLAN; if
 * `estimates_n` is not 0, a query with TRAIT_ESTIMATES; with `analyzes`, the query itself with
 * TRAIT_MEASURES.
 *
 * Everything is in the plan's memory, since the definitions may be gone when the result arrives.
 */
#ifndef DROVER_AGENT_PLANNER_EXPLANATION_H
#define DROVER_AGENT_PLANNER_EXPLANATION_H

#include "agent/planner/emit.h"

enum explain_format {
	EXPLAIN_RELEASED, /* as up to release 0.4.0: a row for each of SQLite's steps */
	EXPLAIN_TRADITIONAL,
	EXPLAIN_JSON,
	EXPLAIN_TREE,
};

struct explained_part {
	struct slice column;
	uint32_t bytes; /* its share of MySQL's key_len; 0: not known */
};

struct explained_key {
	struct slice name;
	struct explained_part *parts;
	uint32_t parts_n;
	bool unique, fulltext;
};

/* A condition of WHERE or ON, as it concerns one column. */
struct explained_condition {
	struct explained_condition *next;
	struct slice column;
	enum explained_test {
		EXPLAINED_EQUAL,
		EXPLAINED_NULL, /* IS NULL */
		EXPLAINED_LIST,
		EXPLAINED_SUBQUERY, /* IN (SELECT …) */
		EXPLAINED_RANGE,
		EXPLAINED_MATCH,
		EXPLAINED_OTHER, /* no key can serve it */
	} test;
	bool alternative; /* it is an operand of OR */
	bool constant;	  /* the column is compared with constants */
	/* Or with this column; `other` is NULL for an expression. */
	const struct explained_table *other;
	struct slice other_column;
};

/* A table in FROM. Several may have the same alias, in different subqueries. */
struct explained_table {
	struct explained_table *next;
	struct slice alias; /* in SQLite */
	struct slice name;  /* as the client wrote it */
	struct slice database;
	struct slice stored; /* SQLite's name of the table; empty for a view or query */
	uint32_t estimate;   /* its number in the estimates; UINT32_MAX: it has none */
	struct explained_key *keys;
	uint32_t keys_n;
	/* The key that is SQLite's rowid, and the one of sqlite_autoindex_*; or NULL. */
	const struct explained_key *rowid, *unnamed;
	struct explained_condition *conditions;
	/* Valid only during planning. A query may be resolved several times; `scope` is from the
	 * last. */
	const struct ast *from;
	const struct scope_table *scope;
	unsigned source; /* plan_source() */
};

struct explanation {
	enum explain_format format;
	bool analyzes;
	const char *verb;    /* "INSERT", "UPDATE" and so on; NULL for a query */
	struct slice target; /* the table of an INSERT or REPLACE */
	struct explained_table *tables;
	uint32_t estimates_n;
	const struct ast *statement; /* valid only during planning */
};

typedef void explanation_planner(struct emit *m, const struct ast *x);

/* Plans the EXPLAIN `x` of `statement`, which `plan` plans. For a write, it shows the first SQLite
 * statement that this becomes. */
void explanation_plan(struct emit *m, const struct ast *x, const struct ast *statement,
		      explanation_planner *plan);
/* Is the statement only explained, and not executed? */
bool explanation_is_all(const struct emit *m);

struct scope;
/* Call it when the tables of a FROM are in the scope. Without an EXPLAIN it does nothing. */
void explanation_note(struct emit *m, const struct ast *from, const struct scope *scope);
/* The name by which the client knows a table that the planner calls `name`. */
struct slice explanation_name(struct emit *m, struct slice name);

#endif
