/* Before a statement is planned, replaces the names of the session's temporary tables with the
 * names under which they are stored (context/temporary_tables.h). Name resolution and messages
 * still use the session's names. After LOCK TABLES, it rejects tables that are not locked. */
#ifndef DROVER_AGENT_PLANNER_TEMPORARY_H
#define DROVER_AGENT_PLANNER_TEMPORARY_H

#include "agent/planner/emit.h"

/* Names the session's temporary tables as they are stored, and sets d->temporary. */
void temporary_resolve(struct emit *m, struct ast *x);
/* The same in a stored function that becomes part of the statement. */
void temporary_resolve_body(struct emit *m, struct ast *routine);
/* Does a text that does not parse name one? */
bool temporary_is_named(const struct temporaries *t, struct slice sql);
/* Restores the client's table names in the result metadata and the error message. */
void temporary_tell(struct emit *m);

#endif
