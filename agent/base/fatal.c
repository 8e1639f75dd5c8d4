/* In a file of its own because the simulator, whose nodes share one process, replaces it. */
#include "agent/base/fatal.h"

#include "common/log.h"

#include <unistd.h>

void agent_fatal(const char *part, const struct err *e)
{
	log_error(part, "%s", e->text);
	log_error(part, "ending at once, because continuing could lose acknowledged data (%s)",
		  err_name(e->code));
	_exit(1);
}
