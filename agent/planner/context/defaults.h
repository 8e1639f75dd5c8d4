/* The values of system variables that nobody has set, where these depend on the node or its
 * settings.
 *
 * A variable that describes a part of MySQL shows drover's counterpart, or 0 or OFF if there is
 * none. Pure. */
#ifndef DROVER_AGENT_PLANNER_CONTEXT_DEFAULTS_H
#define DROVER_AGENT_PLANNER_CONTEXT_DEFAULTS_H

#include "agent/planner/context/settings.h"
#include "agent/planner/context/variables.h"

struct node_variables {
	const char *socket, *port, *basedir, *datadir;
	char server_id[24], server_uuid[37], max_connections[24], machine[65];
	char cache_bytes[24], tail_bytes[24], segment_bytes[24], stack_bytes[24], readers[24];
	bool insecure;
};

/* The text lives as long as *v and its node. */
const char *defaults_of(const struct variables *v, const struct setting *s);

#endif
