#include "tests/unit/kits/tls_kit.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

void tls_kit_init(struct tls_kit *kit)
{
	uint8_t key[LINK_KEY_BYTES];
	int rc = key_generate(kit->secret, key, NULL);

	assert(rc == 0);
	rc = cert_authority(FIXTURE_CLUSTER, kit->secret, CERT_AUTHORITY_DAYS, kit->authority,
			    NULL);
	assert(rc == 0);
}

void tls_kit_issue(const struct tls_kit *kit, const struct hub_options *o, uint64_t for_s,
		   char *ret_pem)
{
	struct cert_request r = {.kind = o->self.kind, .for_s = for_s};

	memcpy(r.name, o->self.name, sizeof r.name);
	memcpy(r.key, o->self.key, sizeof r.key);
	int rc = cert_tls_key(o->secret, r.tls_key, NULL);
	assert(rc == 0);
	rc = cert_issue(FIXTURE_CLUSTER, kit->secret, &r, ret_pem, NULL);
	assert(rc == 0);
}

struct hub *tls_kit_hub(const struct tls_kit *kit, enum link_kind kind, uint32_t id)
{
	char pem[CERT_PEM_MAX];
	struct hub_options o;
	struct hub *h = NULL;
	struct err e = {0};

	fixture_options(&o, kind, id);
	tls_kit_issue(kit, &o, 3600, pem);
	o.authority = kit->authority;
	o.certificate = pem;
	int rc = hub_new(&h, &o, &e);
	if (rc)
		fprintf(stderr, "hub_new: %s\n", e.text);
	assert(rc == 0);
	return h;
}
