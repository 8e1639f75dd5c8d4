/* The hash that MySQL stores for caching_sha2_password: "$A$005$", a salt of 20 bytes, and 43
 * characters of Ulrich Drepper's "Unix crypt using SHA-256" with 5000 rounds. crypt(3) cannot
 * compute it, because it cuts salts to 16 bytes.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_MEMBERS_SHA_CRYPT_H
#define DROVER_AGENT_MEMBERS_SHA_CRYPT_H

#include "common/buf.h"

bool sha_crypt_is_hash(const char *text);
/* Takes some milliseconds. As in MySQL, no password of more than 256 bytes matches. */
bool sha_crypt_matches(const char *hash, struct slice password);

#endif
