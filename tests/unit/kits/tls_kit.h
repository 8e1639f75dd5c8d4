/* A certificate authority for tests, and hubs with certificates from it. */
#ifndef DROVER_TESTS_UNIT_KITS_TLS_KIT_H
#define DROVER_TESTS_UNIT_KITS_TLS_KIT_H

#include "common/tls/cert.h"
#include "tests/unit/kits/link_fixture.h"

struct tls_kit {
	uint8_t secret[LINK_SECRET_BYTES];
	char authority[CERT_PEM_MAX];
};

void tls_kit_init(struct tls_kit *kit);
/* Issues a certificate for the identity in the options. */
void tls_kit_issue(const struct tls_kit *kit, const struct hub_options *o, uint64_t for_s,
		   char *ret_pem);
/* Like fixture_hub. */
struct hub *tls_kit_hub(const struct tls_kit *kit, enum link_kind kind, uint32_t id);

#endif
