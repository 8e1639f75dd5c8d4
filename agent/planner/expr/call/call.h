/* Calls of MySQL's built-in functions, which become calls of drover's SQLite functions
 * (agent/store/functions/functions.h). Those that only change their name are in a table in call.c.
 * A function here that returns bool handles one family of calls, and returns false for others. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CALL_CALL_H
#define DROVER_AGENT_PLANNER_EXPR_CALL_CALL_H

#include "agent/planner/expr/resolve.h"

struct typed call_resolve(struct emit *m, const struct ast *x);
/* Is it a call of one of these functions, separated by spaces? */
bool call_is(const struct ast *x, const char *names);
void call_wrong_count(struct emit *m, const struct ast *x);
/* All arguments, with commas. */
const struct term *call_arguments(struct emit *m, const struct ast *x, resolver *how);
/* A function that SQLite has and MySQL lacks, or has with other arguments. */
bool call_of_sqlite(struct emit *m, const struct ast *x, struct typed *ret);

/* --- call_group.c --- */
bool group_call(struct emit *m, const struct ast *x, struct typed *ret);
/* MIN or MAX. `over` is the OVER clause, or NULL. */
struct typed group_extreme(struct emit *m, const struct ast *x, const struct term *over);

/* --- call_length.c --- */
/* Do its arguments make the result a binary string? */
bool call_makes_bytes(const struct ast *x, struct operands arguments);
/* Gives a string result its length. One that is made of bytes becomes bytes. */
struct typed call_length(struct emit *m, const struct ast *x, struct operands arguments,
			 struct typed result);

/* --- call_many.c --- */
/* The arguments of a function that knows agent/store/functions/many.h. */
const struct term *call_many(struct emit *m, struct operands arguments);
/* FIELD of an integer column and many integers as a CASE, which is far faster; or NULL. */
const struct term *call_many_field(struct emit *m, struct operands arguments);
/* Merges many nested REPLACE calls into one with all their pairs; NULL if not such a chain. */
const struct ast *call_many_replaces(struct emit *m, const struct ast *x);

/* --- call_match.c --- */
struct typed match_resolve(struct emit *m, const struct ast *x);
/* Only whether the row matches, which needs no other rows. */
struct typed match_condition(struct emit *m, const struct ast *x);
/* The ORDER BY that the search implies, or NULL. */
const struct term *match_order(struct emit *m, const struct ast *x);

/* --- call_rare.c --- */
bool call_rare(struct emit *m, const struct ast *x, struct typed *ret);
/* Rejects, by name, a function that MariaDB has and drover lacks. */
bool call_lacks(struct emit *m, const struct ast *x);

/* --- call_session.c --- */
struct typed session_id(struct emit *m); /* LAST_INSERT_ID(), before the statement */
bool call_session(struct emit *m, const struct ast *x, struct typed *ret);
uint64_t session_number(const struct emit *m, const char *setting);

/* --- call_spatial.c --- */
bool call_spatial(struct emit *m, const struct ast *x, struct typed *ret);

/* --- call_syntax.c --- */
bool call_special(struct emit *m, const struct ast *x, struct typed *ret);

/* --- call_window.c --- */
/* What follows OVER, or AS in the clause WINDOW: "(PARTITION BY …)". */
const struct term *window_definition(struct emit *m, const struct ast *window);
struct typed window_resolve(struct emit *m, const struct ast *x);

/* Makes the statement fail if an argument of a JSON function is invalid. The first letter of `role`
 * says what it must be: d a document, m 'one' or 'all', p a path, 1 a path to one value, r a path
 * to a member, i a path to an array's element, - anything. */
struct typed call_json_sure(struct emit *m, struct typed t, const char *role);
struct typed call_json_argument(struct emit *m, const struct ast *x, unsigned place,
				struct typed t);
/* Of the collation in which JSON_SEARCH matches this pattern. WEIGHTS_NONE: the document's. */
enum weights call_json_search_weights(const struct emit *m, struct typed pattern);

#endif
