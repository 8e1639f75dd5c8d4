#include "agent/http/token.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define HEADER "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9."
#define HEADER_BYTES (sizeof HEADER - 1)
/* With the final NUL. */
#define SIGNATURE_BYTES sodium_base64_ENCODED_LEN(crypto_auth_hmacsha256_BYTES, BASE64)

static void sign(const char *text, size_t n, struct slice key, char *ret_signature)
{
	crypto_auth_hmacsha256_state state;
	uint8_t mac[crypto_auth_hmacsha256_BYTES];

	crypto_auth_hmacsha256_init(&state, key.p, key.n);
	crypto_auth_hmacsha256_update(&state, (const uint8_t *)text, n);
	crypto_auth_hmacsha256_final(&state, mac);
	sodium_bin2base64(ret_signature, SIGNATURE_BYTES, mac, sizeof mac, BASE64);
	sodium_memzero(&state, sizeof state);
}

char *token_sign(const json_t *claims, struct slice key)
{
	char *json = json_dumps(claims, JSON_COMPACT | JSON_SORT_KEYS);

	if (!json)
		return NULL;
	size_t payload_bytes = sodium_base64_encoded_len(strlen(json), BASE64);
	char *token = malloc(HEADER_BYTES + payload_bytes + SIGNATURE_BYTES);
	if (token) {
		memcpy(token, HEADER, HEADER_BYTES);
		sodium_bin2base64(token + HEADER_BYTES, payload_bytes, (const uint8_t *)json,
				  strlen(json), BASE64);
		size_t n = strlen(token);
		token[n] = '.';
		sign(token, n, key, token + n + 1);
	}
	free(json);
	return token;
}

json_t *token_verify(const char *token, struct slice key)
{
	char signature[SIGNATURE_BYTES];
	json_t *claims = NULL;

	if (strncmp(token, HEADER, HEADER_BYTES) != 0)
		return NULL;
	const char *payload = token + HEADER_BYTES, *dot = strchr(payload, '.');
	if (!dot || strlen(dot + 1) != SIGNATURE_BYTES - 1)
		return NULL;
	sign(token, (size_t)(dot - token), key, signature);
	if (sodium_memcmp(signature, dot + 1, sizeof signature) != 0)
		return NULL;

	size_t payload_bytes = (size_t)(dot - payload), n;
	uint8_t *json = malloc(payload_bytes + 1);
	if (json && sodium_base642bin(json, payload_bytes, payload, payload_bytes, NULL, &n, NULL,
				      BASE64) == 0)
		claims = json_loadb((const char *)json, n, 0, NULL);
	free(json);
	return claims;
}
