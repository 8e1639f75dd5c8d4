/* Bearer tokens: JSON Web Tokens (RFC 7519) signed with HMAC-SHA-256.
 *
 * Only nodes issue tokens, so exactly one header is accepted, {"alg":"HS256","typ":"JWT"}, and
 * nothing is parsed before the signature has been verified. The format must stay as it is: nodes
 * of different versions accept each other's tokens. Checking the claims is the caller's job.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_HTTP_TOKEN_H
#define DROVER_AGENT_HTTP_TOKEN_H

#include "common/buf.h"

#include <jansson.h>

/* Returns a token for the caller to free, or NULL if there is no memory. */
char *token_sign(const json_t *claims, struct slice key);

/* Returns the claims, for the caller to json_decref. NULL if the token is malformed or was not
 * signed with this key, or if there is no memory. */
json_t *token_verify(const char *token, struct slice key);

#endif
