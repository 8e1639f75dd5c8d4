/* `drover cert retire`: ends the overlap of authorities that `drover regain` began
 * (common/tls/former.h). Nodes and proxies then trust only the new one. After a failure it can be
 * repeated.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_ADMIN_REGAIN_RETIREMENT_H
#define DROVER_CONSOLE_ADMIN_REGAIN_RETIREMENT_H

#include "console/cli/command.h"

/* Asks first, and only checks in a dry run. ERR_REFUSED without `force`: a proxy may depend on the
 * old authority. */
int retirement_run(struct cli *cli, bool force, struct err *e);

#endif
