/* Calls of MySQL's built-in functions, which become calls of drover's SQLite functions
 * (agent/store/functions/functions.h). Those that only change their name are in a table in call.c.
 * A function here that returns bool handles one family of calls, and returns false for others. */
#ifndef DROVER_AGENT_PLANNER_EXPR_CALL_H
#define DROVER_AGENT_PLANNER_EXPR_CALL_H

#include "agent/planner/expr/expression.h"

struct typed call_write(struct emit *m, const struct ast *x);
/* Is it a call of one of these functions, divided by blanks? */
bool call_is(const struct ast *x, const char *names);
void call_wrong_count(struct emit *m, const struct ast *x);
/* Writes a call of a function that SQLite has and MySQL lacks, or has with other arguments. false:
 * SQLite has none, either. */
bool call_of_sqlite(struct emit *m, const struct ast *x);
/* An argument that a function of ours takes as a number or as it is, or in JSON. As a text:
 * emit_shown. */
struct typed call_put_value(struct emit *m, const struct ast *x);
/* For calculating with it. */
struct typed call_put_number(struct emit *m, const struct ast *x);
struct typed call_put_json(struct emit *m, const struct ast *x);

/* --- call_group.c --- */
bool group_write(struct emit *m, const struct ast *x, struct typed *ret);

/* --- call_length.c --- */
/* Of a call's arguments, as texts. Begins as {0}. */
struct call_lengths {
	uint32_t of[4], n;
	uint64_t sum;
	/* How firmly the firmest one holds to being bytes, and to being letters; 0: none is. */
	uint8_t bytes, letters;
};
void call_length_add(struct call_lengths *l, struct typed t);
/* Gives the result its length, if it is a text; one that is made of bytes becomes bytes. The call
 * has been written from `at` on. */
void call_length(struct emit *m, size_t at, const struct ast *x, const struct call_lengths *l,
		 struct typed *result);

/* --- call_many.c --- */
/* Write what stands before the argument at `place`, and behind the last of n. With n = 0 the
 * function does not know agent/store/functions/many.h, and gets commas only. */
void call_many_before(struct emit *m, unsigned place, unsigned n);
void call_many_end(struct emit *m, unsigned n);
/* Many REPLACEs inside of each other as one, with all their pairs; NULL: it is no such chain. */
const struct ast *call_many_replaces(struct emit *m, const struct ast *x);

/* --- call_match.c --- */
struct typed match_write(struct emit *m, const struct ast *x);

/* --- call_rare.c --- */
bool call_rare(struct emit *m, const struct ast *x, struct typed *ret);
/* Rejects, by name, a function that MariaDB has and drover lacks. */
bool call_lacks(struct emit *m, const struct ast *x);

/* --- call_session.c --- */
struct typed session_id(struct emit *m); /* LAST_INSERT_ID(), before the statement */
bool session_write(struct emit *m, const struct ast *x, struct typed *ret);
uint64_t session_number(const struct emit *m, const char *setting);

/* --- call_syntax.c --- */
bool call_special(struct emit *m, const struct ast *x, struct typed *ret);

/* --- call_window.c --- */
/* What stands behind OVER, or behind AS in the clause WINDOW: "(PARTITION BY …)". */
void emit_window(struct emit *m, const struct ast *window);
struct typed window_write(struct emit *m, const struct ast *x);

#endif
