/* Posts JSON to the URLs of a target (alerts.h), over HTTP or HTTPS and without redirects.
 *
 * Errors are shown to all users, so they quote neither the URL nor the response.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_ALERTS_WEBHOOK_H
#define DROVER_AGENT_ALERTS_WEBHOOK_H

#include "common/err.h"
#include "common/json.h"

#define WEBHOOK_TIMEOUT_MS 10000

enum webhook_url { WEBHOOK_ALERTS, WEBHOOK_HEARTBEAT, WEBHOOK_URLS };

/* Checks the URLs, header and certificates, and that libcurl loads. Sends nothing. */
int webhook_check(const json_t *target, struct err *e);
bool webhook_has(const json_t *target, enum webhook_url which);
/* Blocks for up to WEBHOOK_TIMEOUT_MS. Succeeds only on a 2xx status. */
int webhook_post(const json_t *target, enum webhook_url which, json_t *take_body, struct err *e);

#endif
