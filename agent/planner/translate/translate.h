/* Plans statements outside MySQL's grammar: SQLite's own SQL, and drover's statements on users,
 * privileges and the cluster.
 *
 * SQLite's SQL is copied token by token, with these changes: strings have MySQL's escapes, "a" is a
 * string where it is inserted or compared, parameters are numbered, @a, @@a, DATABASE() and the
 * like become their values, shop.t runs in the database shop, and MySQL functions whose names are
 * SQLite keywords are renamed.
 */
#ifndef DROVER_AGENT_PLANNER_TRANSLATE_TRANSLATE_H
#define DROVER_AGENT_PLANNER_TRANSLATE_TRANSLATE_H

#include "agent/planner/plan.h"
#include "common/mysql/parse/lexeme.h"

/* Copies the next statement and moves *l past it and its semicolon. Returns 1; 0: there is none;
 * ERR_UNSUPPORTED, ERR_INVALID (the text cannot be parsed), ERR_NOT_FOUND (a variable),
 * ERR_LIMIT. */
int translate_next(struct plan *d, struct lexer *l, const struct plan_session *c, struct err *e);

#endif
