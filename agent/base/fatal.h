/* Ends a process that could not keep its guarantees if it went on. */
#ifndef DROVER_AGENT_BASE_FATAL_H
#define DROVER_AGENT_BASE_FATAL_H

#include "common/err.h"

/* Logs the error under `part`, and ends the process at once. */
[[noreturn]] void agent_fatal(const char *part, const struct err *e);
/* From now on agent_fatal first calls `restart` for an error with REASON_DAMAGED (unusable.h). */
void agent_fatal_on_damage(void (*restart)(const struct err *why));

#endif
