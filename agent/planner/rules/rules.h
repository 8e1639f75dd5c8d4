/* The rules of a table of format 2: CHECK constraints, generated columns, ON UPDATE
 * CURRENT_TIMESTAMP and BEFORE triggers.
 *
 * Only the leader evaluates them, with the planner's expressions. To SQLite, generated columns are
 * ordinary ones, so they are replicated, digested and backed up like any other. A table's own text
 * needs none of drover's functions to be read.
 *
 * There are three ways, built from the same parts (steps.h):
 *   - A MySQL statement passes each row through the rules before it writes it (rules_inline.c), so
 *     keys, IGNORE, upserts and RETURNING see the final row.
 *   - If one SQLite statement cannot keep MySQL's order of rows and triggers, the rows are queued,
 *     and a script with the rules and the write runs for each (rules_script.c, dml/each_row.h).
 *   - For all other writes, stored triggers check the row and then correct it (rules_stored.c).
 *     They serve other protocols and writes by triggers.
 *
 * Invariant: each rule runs in exactly one way. A statement that takes one of the first two says so
 * in its settings (common/mysql/session_notes.h), and the stored triggers then do nothing.
 * Generated columns may be computed twice.
 */
#ifndef DROVER_AGENT_PLANNER_RULES_RULES_H
#define DROVER_AGENT_PLANNER_RULES_RULES_H

#include "agent/planner/rules/program.h"

struct insert;

/* --- rules.c --- */

/* Parses one of the table's expressions and writes it for the program's row: as `column` stores it,
 * or as a condition if that is NULL. */
void rules_put(struct rule_program *p, struct slice text, const struct my_column *column);
/* The table's enforced checks, one after another. *at begins as 0. Returns false after the last. */
bool rules_next_check(const struct my_table *t, uint32_t *at, struct my_check *ret);
/* SQLite's message for a check that fails, as a string. */
void rules_put_failure(struct emit *m, const struct my_check *check);
/* From now on, the program's generated columns stand for their expressions. */
void rules_expand(struct rule_program *p);
/* Puts the session's settings into the descriptor of a statement that may fire triggers. */
void rules_put_settings(struct emit *m);

/* --- rules_fired.c --- */

/* What the triggers that MySQL clients have created for an event do. */
struct fired {
	bool any, after;
	bool fixed;   /* a BEFORE trigger can run only in the stored way */
	bool sets;    /* one changes NEW */
	bool assigns; /* one sets a user variable */
	bool reads;   /* a BEFORE trigger uses a table */
	bool writes;  /* … and writes, locks or calls a stored function */
};

/* Does it fire for this session's writes to the table? The replication role fires only rules. */
bool rules_fires(const struct emit *m, const struct catalog_trigger *trigger,
		 const struct my_table *t);
/* Fails a write with that role if it may reach a trigger that lacks MARK_AT_ORIGIN. */
void rules_check_replica(struct emit *m);
/* Has the table rules for this event, W_INSERT or W_UPDATE? */
bool rules_apply(struct emit *m, const struct my_table *t, enum word event);
struct fired rules_fired(struct emit *m, const struct my_table *t, enum word event);

/* --- rules_inline.c --- */

/* Turns the rows from `at` on, which have the statement's columns, into a query of all columns. */
void rules_insert(struct emit *m, const struct insert *in, size_t at);
/* Writes what follows SET. */
void rules_update(struct emit *m, const struct changed *c);

/* --- rules_script.c: statements of a script, each with its semicolon --- */

/* Passes the queued row through the rules. Returns the INSERT of the result, without ON CONFLICT.
 * It reads the registers of the frame ''.
 */
struct slice rules_script_insert(struct emit *m, const struct insert *in);
/* The same for new values, by column, of the row that the expression `rowid` names. Returns what
 * follows SET. */
struct slice rules_script_update(struct emit *m, const struct my_table *t,
				 const struct slice *values, struct slice rowid);

/* --- rules_stored.c --- */

/* Returns a state that writes stored SQL without the session's settings. Pass it to rules_leave. */
struct emit rules_enter(struct emit *m, struct plan *scratch);
void rules_leave(struct emit *m, const struct emit *inner);
/* Writes the check if SQLite's own functions can evaluate it. */
bool rules_put_portable(struct emit *m, const struct my_table *t, struct slice expression);
/* Writes a stored trigger's condition that the statement has not applied the table's rules
 * itself. */
void rules_put_unplanned(struct emit *m, const struct my_table *t, enum word event);
/* Writes an UPDATE trigger's condition that the UPDATE is not one of rules_put_correction(). */
void rules_put_uncorrected(struct emit *m, const struct my_table *t);
/* Writes a stored trigger's correction: an UPDATE that copies the program's registers into the row
 * that was just written. */
void rules_put_correction(struct rule_program *p);
void rules_create(struct emit *m, const struct my_table *t, bool if_not_exists);
void rules_drop(struct emit *m, const struct my_table *t);
/* Checks the rows that ALTER TABLE has copied. `generates`: first computes generated columns. */
void rules_validate(struct emit *m, const struct my_table *t, bool generates);

#endif
