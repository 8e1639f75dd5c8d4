/* Values of system variables that have an effect in MySQL, and none in drover.
 *
 * Release 0.4.0 accepted them, so the caller may turn an error into a warning. Values that
 * ask for what drover does anyway are not among them. Pure. */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_IGNORED_SETTINGS_H
#define DROVER_AGENT_PLANNER_CONTEXT_IGNORED_SETTINGS_H

#include "agent/planner/context/variables.h"
#include "common/proto/value.h"

enum ignored_verdict {
	IGNORED_NOT,
	IGNORED_WARNS, /* common programs send it, and would fail otherwise */
	IGNORED_FAILS,
};

/* Checks `SET name = value` in a session with the variables `v`. The name has no @@ and no scope.
 * If the value would be ignored, *e gets error 1235. An invalid one fails only when it is set. */
enum ignored_verdict ignored_settings_check(const struct variables *v, struct slice name,
					    const struct value *value, struct err *e);

#endif
