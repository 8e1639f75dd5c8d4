/* The tables that a session holds with LOCK TABLES. The planner rejects the use of any other. */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_LOCKED_TABLES_H
#define DROVER_AGENT_PLANNER_CONTEXT_LOCKED_TABLES_H

#include "common/proto/sql.h"

#define LOCKED_BYTES_MAX (4u << 20)

struct locked {
	char database[SQL_NAMESPACE_MAX]; /* "": nothing is locked */
	struct buf names;		  /* per table: "r" or "w", its name or alias, and a NUL */
	struct buf unlocks; /* the statements that end the locks, each ended by a NUL */
};

void locked_init(struct locked *l);
void locked_done(struct locked *l);

/* How the session has locked the table: 'r', 'w', or 0. */
char locked_as(const struct locked *l, struct slice name);

#endif
