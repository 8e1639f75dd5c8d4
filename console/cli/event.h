/* Records what a command did as an administrative event (agent/request/base/events.h), for actions
 * that the agents cannot recognize themselves, such as a restore.
 *
 * Threads: the command's own.
 */
#ifndef DROVER_CONSOLE_CLI_EVENT_H
#define DROVER_CONSOLE_CLI_EVENT_H

#include "console/cli/command.h"

/* The text is in the past tense and contains no secrets; the node puts the authenticated user
 * before it. Connects if necessary. The event is lost if no node answers within two seconds, the
 * node runs an older release, or the user is not an admin. */
void event_record(struct cli *cli, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#endif
