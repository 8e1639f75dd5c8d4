/* The values of system variables that a cluster stores for all its nodes, as SET PERSIST does.
 *
 * A set of changes is a JSON object of names and strings, in which null removes a value. Only what
 * takes effect is stored: no value that drover would ignore, and no variable of a single session.
 * A variable with two names is stored under one. A character set and its collation change together,
 * so the stored values mean the same on each node, in whatever order they were set.
 *
 * Errors are ERR_REFUSED, with MySQL's number. Pure.
 */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_PERSISTED_H
#define DROVER_AGENT_PLANNER_CONTEXT_PERSISTED_H

#include "agent/planner/context/variables.h"

#include <jansson.h>

#define PERSISTED_BYTES_MAX 512 /* of a value, which is printable ASCII */

/* Adds `SET PERSIST name = value` to the changes; NULL is DEFAULT. The name has no @@ and no scope.
 * `mysql_defaults` decides the collation that goes with utf8mb4. changes NULL: it only checks. */
int persisted_add(json_t *changes, bool mysql_defaults, struct slice name,
		  const struct value *value, struct err *e);
/* Adds changes that have come from another program, after checking them in the same way. */
int persisted_add_all(json_t *changes, bool mysql_defaults, json_t *received, struct err *e);

/* Takes a node's global variables from one state of the cluster's to the next. A state maps names
 * to {"value","version"} (agent/members/settings.h); NULL is an empty one. Variables whose entries
 * are equal keep their values, which SET GLOBAL may have changed. After an error, such as a time
 * zone that this machine lacks, the other values are still applied. */
int persisted_follow(struct variables *globals, const json_t *before, const json_t *after,
		     struct err *e);
/* Gives one variable the value that the state has for it, if any. */
int persisted_restore(struct variables *globals, const json_t *state, struct slice name,
		      struct err *e);

#endif
