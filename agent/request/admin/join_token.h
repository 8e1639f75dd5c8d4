/* Checks whether a join token allows the request of the node that presents it.
 *
 * A token is valid for one node until it expires. The node that used it may use it again, since it
 * may have missed the answer, or may be unable to run and ask to be removed again. To others a used
 * token is worthless.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_JOIN_TOKEN_H
#define DROVER_AGENT_REQUEST_ADMIN_JOIN_TOKEN_H

#include "common/err.h"

struct job;

/* `job` is an RPC_JOIN with its request decoded. false: the reason is in *e. */
bool join_token_is_good(const struct job *job, struct err *e);

#endif
