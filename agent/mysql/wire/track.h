/* Session state tracking: an OK tells a client that has asked for it what has changed in its
 * session since the last one. Drivers follow SET NAMES and USE by it.
 *
 * What is told is chosen by session_track_schema, session_track_system_variables and
 * session_track_state_change. The session only flags what has changed, and the values are read when
 * the OK is written, so a procedure that sets a variable many times costs no more than one SET.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_TRACK_H
#define DROVER_AGENT_MYSQL_WIRE_TRACK_H

#include "agent/mysql/session/session.h"

/* Appends the changes in the protocol's form. */
void track_write(const struct session_track *t, const struct variables *v, const char *database,
		 struct buf *to);

#endif
