#include "common/proto/fingerprint.h"

#include <ctype.h>
#include <sodium.h>

struct fingerprint fingerprint_of(struct slice text)
{
	crypto_generichash_state state;
	uint8_t hash[FINGERPRINT_BYTES];
	struct fingerprint f;

	crypto_generichash_init(&state, NULL, 0, sizeof hash);
	for (size_t i = 0; i < text.n; i++)
		if (!isspace(text.p[i]))
			crypto_generichash_update(&state, text.p + i, 1);
	crypto_generichash_final(&state, hash, sizeof hash);
	sodium_bin2hex(f.hex, sizeof f.hex, hash, sizeof hash);
	return f;
}
