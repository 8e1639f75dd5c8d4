/* The prefix of an SQL request (sql.h) that is sent again, and may already have been executed.
 *
 * It gives the time since the first attempt. With that, the leader can tell a client that has not
 * written from one that it may have forgotten (agent/store/run/retry.h). Agents before 0.5.0 reject
 * a request with this prefix as malformed, and then get it without.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_RESEND_H
#define DROVER_COMMON_PROTO_RESEND_H

#include "common/buf.h"

#define RESEND_PREFIX_BYTES 5

/* An age of 0 is sent as 1. */
void resend_put(uint64_t age_ms, uint8_t ret_prefix[RESEND_PREFIX_BYTES]);
/* Removes the prefix from *request and returns its age in milliseconds, or 0 if there is none. */
uint32_t resend_take(struct slice *request);

#endif
