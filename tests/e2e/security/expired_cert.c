/* Writes a certificate that expired yesterday, so that a test need not wait for one.
 *
 * Usage: expired_cert CLUSTER-ID AUTHORITY-KEY node|user NAME KEY CERTIFICATE */
#include "common/tls/cert.h"
#include "common/clock.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv)
{
	uint8_t authority[LINK_SECRET_BYTES], secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];
	uint64_t start_s = clock_wall_us() / 1000000 - CERT_S - 86400;
	struct cert_request r = {.for_s = CERT_S};
	char pem[CERT_PEM_MAX];
	struct err e = {0};

	if (argc != 7 || sodium_init() < 0)
		return 2;
	r.kind = strcmp(argv[3], "node") == 0 ? LINK_NODE : LINK_USER;
	snprintf(r.name, sizeof r.name, "%s", argv[4]);
	if (key_load(argv[2], authority, key, &e) || key_load(argv[5], secret, r.key, &e) ||
	    cert_tls_key(secret, r.tls_key, &e) ||
	    cert_issue_at(argv[1], authority, &r, start_s, pem, &e) ||
	    cert_save(argv[6], pem, &e)) {
		fprintf(stderr, "expired_cert: %s\n", e.text);
		return 1;
	}
	return 0;
}
