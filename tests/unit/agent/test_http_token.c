/* agent/http/token.h. The tokens here were made by libjwt 1.10, which earlier releases use. */
#include "agent/http/token.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define KEY slice_str("0123456789abcdef0123456789abcdef")
#define HEADER "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9"
#define PAYLOAD                                                        \
	"eyJleHAiOjE3MDAwMDM2MDAsImlhdCI6MTcwMDAwMDAwMCwiaXNzIjoiYzEi" \
	"LCJzdWIiOiJ6b8OrQCUiLCJ1c2UiOiJhY2Nlc3MiLCJ2ZXIiOjd9"
#define SIGNATURE "VgsO2qHBFB9ObPnoCJClov7wQZgGEC_VxI8WhjiXoXM"
#define TOKEN HEADER "." PAYLOAD "." SIGNATURE

static void tokens_are_those_of_earlier_releases(void **state)
{
	json_t *claims = json_pack("{ss ss ss si si si}", "iss", "c1", "sub", "zoë@%", "use",
				   "access", "ver", 7, "iat", 1700000000, "exp", 1700003600);
	char *token = token_sign(claims, KEY);
	json_t *verified = token_verify(TOKEN, KEY);

	(void)state;
	assert_string_equal(token, TOKEN);
	assert_true(json_equal(verified, claims));
	json_decref(verified);
	json_decref(claims);
	free(token);
}

static void claims_of_any_length_come_back(void **state)
{
	char name[100] = "";

	(void)state;
	for (size_t n = 0; n < sizeof name - 1; name[n++] = '~') {
		json_t *claims = json_pack("{ss}", "sub", name);
		char *token = token_sign(claims, KEY);
		json_t *verified = token_verify(token, KEY);
		assert_true(json_equal(verified, claims));
		json_decref(verified);
		json_decref(claims);
		free(token);
	}
}

static void a_changed_or_truncated_token_is_rejected(void **state)
{
	char token[] = TOKEN;

	(void)state;
	for (size_t i = 0; i < sizeof token - 1; i++) {
		for (int c = 0; c < 256; c++) {
			token[i] = (char)c;
			if (token[i] != (TOKEN)[i])
				assert_null(token_verify(token, KEY));
		}
		token[i] = (TOKEN)[i];
	}
	assert_null(token_verify(TOKEN "A", KEY));
	assert_null(token_verify(TOKEN "." SIGNATURE, KEY));
}

static void another_key_or_algorithm_is_rejected(void **state)
{
	(void)state;
	assert_null(token_verify(TOKEN, slice_str("1123456789abcdef0123456789abcdef")));
	/* "none" and HS512 */
	assert_null(token_verify("eyJhbGciOiJub25lIiwidHlwIjoiSldUIn0." PAYLOAD ".", KEY));
	assert_null(token_verify("eyJhbGciOiJIUzUxMiIsInR5cCI6IkpXVCJ9." PAYLOAD
				 ".KpAIUak8HdxbzmxIi7jLAUAKam9fxB-AvyObClqBJRk"
				 "JqdPeKrgS8AIAcowvMeBcmarptRnLZH3oHdt-OZ-Jow",
				 KEY));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(tokens_are_those_of_earlier_releases),
		cmocka_unit_test(claims_of_any_length_come_back),
		cmocka_unit_test(a_changed_or_truncated_token_is_rejected),
		cmocka_unit_test(another_key_or_algorithm_is_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
