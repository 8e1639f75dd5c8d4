/* Identifies a random secret key without revealing it. Not for passwords, which could be guessed
 * from it.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_FINGERPRINT_H
#define DROVER_COMMON_PROTO_FINGERPRINT_H

#include "common/buf.h"

#define FINGERPRINT_BYTES 16

struct fingerprint {
	char hex[2 * FINGERPRINT_BYTES + 1];
};

/* BLAKE2b of the text of a key file, without its white space. */
struct fingerprint fingerprint_of(struct slice text);

#endif
