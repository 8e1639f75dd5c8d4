#include "agent/planner/context/session_call.h"

#include <string.h>
#include <strings.h>

enum call_what call_of(struct slice name)
{
	static const char *const names[] = {
		"GET_LOCK",	"RELEASE_LOCK", "RELEASE_ALL_LOCKS",	"IS_FREE_LOCK",
		"IS_USED_LOCK", "SLEEP",	"DROVER_SNAPSHOT_INDEX"};
	unsigned i = 0;

	while (i < CALL_NONE && (strlen(names[i]) != name.n ||
				 strncasecmp(names[i], (const char *)name.p, name.n) != 0))
		i++;
	return (enum call_what)i;
}
