/* Values of system variables that have an effect in MySQL, and none in drover.
 *
 * Release 0.4.0 accepted them, so the caller decides between an error and a warning. Values that
 * ask for what drover does anyway are not among them. Pure. */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_IGNORED_SETTINGS_H
#define DROVER_AGENT_PLANNER_CONTEXT_IGNORED_SETTINGS_H

#include "agent/planner/context/variables.h"
#include "common/proto/value.h"

/* Checks `SET name = value` in a session with the variables `v`. The name has no @@ and no scope.
 * ERR_REFUSED (1235): the value would be ignored. An invalid one passes, and fails when it is set.
 */
int ignored_settings_check(const struct variables *v, struct slice name, const struct value *value,
			   struct err *e);

#endif
