/* SHA-1 (FIPS 180-4). Broken as a hash, and used only where MySQL's protocol requires it. Pure. */
#ifndef DROVER_COMMON_SHA1_H
#define DROVER_COMMON_SHA1_H

#include "common/buf.h"

#include <mbedtls/md.h>

#define SHA1_BYTES 20

/* mbedtls_md() is the call that mbedTLS 2.28 and 3.x have in common. It allocates nothing. */
static inline void sha1(struct slice in, uint8_t *ret_hash)
{
	mbedtls_md(mbedtls_md_info_from_type(MBEDTLS_MD_SHA1), in.p, in.n, ret_hash);
}

#endif
