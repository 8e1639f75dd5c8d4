/* Session state tracking: an OK tells a client that has asked for it what has changed in its
 * session since the last one. Drivers follow SET NAMES and USE by it.
 *
 * What is told is chosen by session_track_schema, session_track_system_variables and
 * session_track_state_change. Only marks are kept, and the values are read when the OK is written,
 * so a procedure that sets a variable many times costs no more than one SET.
 *
 * Threads: the session's.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_TRACK_H
#define DROVER_AGENT_MYSQL_SESSION_TRACK_H

#include "agent/planner/context/settings.h"
#include "agent/planner/context/variables.h"

/* All zero: nothing has changed. */
struct track {
	bool any, database;
	uint8_t settings[SETTINGS_MAX / 8]; /* a bit for each, as setting_at counts them */
};

void track_database(struct track *t);
/* `name` as SET has it: "@@autocommit", "@mine". Those of SET GLOBAL are not the session's. */
void track_variable(struct track *t, const char *name);
/* Appends the changes in the protocol's form. */
void track_write(const struct track *t, const struct variables *v, const char *database,
		 struct buf *to);

#endif
