/* In a file of its own because the simulator, whose nodes share one process, replaces it. */
#include "agent/base/fatal.h"

#include "common/log.h"

#include <unistd.h>

static void (*_Atomic on_damage)(const struct err *why);

void agent_fatal_on_damage(void (*restart)(const struct err *why))
{
	on_damage = restart;
}

void agent_fatal(const char *part, const struct err *e)
{
	log_error(part, "%s", e->text);
	if (e->detail.reason == REASON_DAMAGED && on_damage)
		on_damage(e);
	log_error(part, "ending at once, because continuing could lose acknowledged data (%s)",
		  err_name(e->code));
	_exit(1);
}
