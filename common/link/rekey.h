/* What a hub needs when all nodes change their keys at once (agent/members/regain.h).
 *
 * Threads: any.
 */
#ifndef DROVER_COMMON_LINK_REKEY_H
#define DROVER_COMMON_LINK_REKEY_H

#include "common/link.h"

/* For a hub with TLS: the identity that it presents to dialers whose certificate is not from the
 * same authority as its own (common/tls/former.h). There is none if `secret` is NULL, and after a
 * failure. */
int hub_set_former(struct hub *h, const uint8_t *secret, const char *authority,
		   const char *certificate, struct err *e);
/* Like hub_judge_again, but also for the links that this hub has dialed. */
void hub_judge_all(struct hub *h);

#endif
