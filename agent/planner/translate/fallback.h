/* Statements that are not MySQL's SQL, and run as SQLite's.
 *
 * Release 0.1.0 accepted SQLite's SQL with MySQL's notations anywhere in it, and applied none of
 * MySQL's restrictions. To keep such programs working, a statement comes here if the planner does
 * not cover it, or rejects it for a restriction that SQLite does not have. MySQL's notations are
 * rewritten (rewrite.h), and translate_next() does the rest.
 *
 * Such a statement leaves MySQL's error as a warning; with mysql_defaults it fails with that error.
 * Neither applies to drover's own statements, or with sql_mode SQLITE. If SQLite rejects what the
 * planner has rejected, the client gets MySQL's error. A bad value is never a reason to come here.
 *
 * Threads: the MySQL server's. Bounds: those of plan.h.
 */
#ifndef DROVER_AGENT_PLANNER_TRANSLATE_FALLBACK_H
#define DROVER_AGENT_PLANNER_TRANSLATE_FALLBACK_H

#include "agent/planner/planner.h"
#include "agent/planner/translate/translate.h"

/* `planned`: what plan_next() returned for the statement at *l, PLAN_NOT or an error, with the text
 * in *e. Returns as translate_next() does, or PLAN_WAITS. */
int fallback_next(struct plan *d, struct lexer *l, const struct plan_context *c, int planned,
		  struct err *e);

/* Did SQLite fail to compile d, too? Then d->refusal is its error. */
bool fallback_was_rejected(const struct plan *d, const struct err *e);

#endif
