/* What a service does for systemd: readiness (sd_notify(3)), journal priorities (systemd.exec(5),
 * JOURNAL_STREAM), and waiting for addresses at boot. Without systemd these functions do nothing.
 *
 * Threads: the main one.
 */
#ifndef DROVER_COMMON_SYSTEMD_H
#define DROVER_COMMON_SYSTEMD_H

#include "common/config/conf.h"

/* Whether standard error is connected to the journal. */
bool systemd_has_journal(void);
/* Waits up to 20 s for the host to get the addresses in [listen]. If it does not, the start fails,
 * but too slowly to reach the unit's start limit, so systemd keeps trying. The caller has blocked
 * SIGTERM; returns false if it arrives. */
bool systemd_await_addresses(const struct agent_conf *conf);
/* state: "READY=1". A failure is logged. */
void systemd_notify(const char *state);

#endif
