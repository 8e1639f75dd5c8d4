#include "agent/http/head.h"
#include "common/prng.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define LINE "POST /v1/api/sql HTTP/1.1\r\n"
#define FIELDS "Host: x\r\nContent-Length: 2\r\n"

/* The bytes lie at the end of a block of their own, so that sanitizers see a read beyond them. */
static enum http_head_is parse(const char *bytes, size_t n, struct http_head *h, char **ret_copy)
{
	char *copy = malloc(n);

	memcpy(copy, bytes, n);
	enum http_head_is is = http_head_parse(copy, n, h);
	if (ret_copy)
		*ret_copy = copy;
	else
		free(copy);
	return is;
}

static enum http_head_is judge(const char *text)
{
	struct http_head h;

	return parse(text, strlen(text), &h, NULL);
}

static void a_usual_request_is_taken_apart(void **state)
{
	const char *text = LINE "Host: 127.0.0.1:8001\r\nuser-agent:x/1\r\nAccept: */*\r\n"
				"X-Empty:\r\nIdempotency-Key:   a b\r\nContent-Length: 18\r\n"
				"Connection: Keep-Alive\r\nX-Two: 1\r\nX-Two: 2\r\n\r\n{\"sql\"";
	struct http_head h;
	char *copy;

	(void)state;
	assert_int_equal(parse(text, strlen(text), &h, &copy), HTTP_HEAD_WHOLE);
	assert_int_equal(h.body_bytes, 18);
	assert_int_equal(h.head_bytes, strlen(text) - 6);
	assert_string_equal(http_head_field(&h, copy, "Host"), "127.0.0.1:8001");
	assert_string_equal(http_head_field(&h, copy, "User-Agent"), "x/1");
	assert_string_equal(http_head_field(&h, copy, "Idempotency-Key"), "a b");
	assert_string_equal(http_head_field(&h, copy, "X-Empty"), "");
	assert_string_equal(http_head_field(&h, copy, "x-two"), "1");
	assert_null(http_head_field(&h, copy, "Authorization"));
	assert_null(http_head_field(&h, copy, "Hos"));
	free(copy);
}

static void what_is_unusual_is_left_to_others(void **state)
{
	static const char *const others[] = {
		"GET /v1/api/sql HTTP/1.1\r\n",
		"POST /v1/api/sql HTTP/1.0\r\n",
		"POST /v1/api/sql?x HTTP/1.1\r\n",
		"POST /v1/api/SQL HTTP/1.1\r\n",
		"post /v1/api/sql HTTP/1.1\r\n",
		"\r\nPOST /v1/api/sql HTTP/1.1\r\n",
		"POST  /v1/api/sql HTTP/1.1\r\n",
		LINE "\r\n",
		LINE "Host: x\r\n\r\n",
		LINE "Content-Length: 2\r\n\r\n",
		LINE FIELDS "Host: y\r\n\r\n",
		LINE FIELDS "Content-Length: 2\r\n\r\n",
		LINE FIELDS "content-length: 3\r\n\r\n",
		LINE FIELDS "Transfer-Encoding: chunked\r\n\r\n",
		LINE FIELDS "transfer-encoding: identity\r\n\r\n",
		LINE FIELDS "Expect: 100-continue\r\n\r\n",
		LINE FIELDS "Connection: close\r\n\r\n",
		LINE FIELDS "Connection: keep-alive, Upgrade\r\n\r\n",
		LINE FIELDS "Upgrade: h2c\r\n\r\n",
		LINE FIELDS " folded\r\n\r\n",
		LINE FIELDS "X-A : 1\r\n\r\n",
		LINE FIELDS ": 1\r\n\r\n",
		LINE FIELDS "X-A\r\n\r\n",
		LINE FIELDS "X-A: \x01\r\n\r\n",
		LINE FIELDS "X-A: \xc3\xa4\r\n\r\n",
		LINE FIELDS "X-A: a\tb\r\n\r\n",
		LINE FIELDS "X-A: a \r\n\r\n",
		LINE FIELDS "X-A: a\nX-B: b\r\n\r\n",
		LINE FIELDS "X-A: a\rX-B: b\r\n\r\n",
		LINE "Host: x\r\nContent-Length: -2\r\n\r\n",
		LINE "Host: x\r\nContent-Length: +2\r\n\r\n",
		LINE "Host: x\r\nContent-Length: 2, 2\r\n\r\n",
		LINE "Host: x\r\nContent-Length: 0x2\r\n\r\n",
		LINE "Host: x\r\nContent-Length:\r\n\r\n",
		LINE "Host: x\r\nContent-Length: 18446744073709551618\r\n\r\n",
	};

	(void)state;
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		if (judge(others[i]) != HTTP_HEAD_OTHER)
			fail_msg("taken for the usual: %s", others[i]);
}

static void a_nul_ends_no_field(void **state)
{
	static const char text[] = LINE "Host: x\r\nContent-Length: 2\0"
					"9\r\n\r\n";
	static const char name[] = LINE FIELDS "X\0: 1\r\n\r\n";
	struct http_head h;

	(void)state;
	assert_int_equal(parse(text, sizeof text - 1, &h, NULL), HTTP_HEAD_OTHER);
	assert_int_equal(parse(name, sizeof name - 1, &h, NULL), HTTP_HEAD_OTHER);
}

static void a_request_may_come_in_pieces(void **state)
{
	static const char text[] = LINE FIELDS "X-A: b\r\n\r\n{}";
	struct http_head h;

	(void)state;
	for (size_t n = 1; n < sizeof text; n++)
		assert_int_equal(parse(text, n, &h, NULL),
				 n < sizeof text - 3 ? HTTP_HEAD_PART : HTTP_HEAD_WHOLE);
}

static void what_is_too_long_is_not_waited_for(void **state)
{
	char text[HTTP_HEAD_BYTES_MAX + 100];
	struct http_head h;
	int n = snprintf(text, sizeof text, LINE FIELDS "X-Long: ");

	(void)state;
	memset(text + n, 'x', sizeof text - (size_t)n);
	assert_int_equal(parse(text, HTTP_HEAD_BYTES_MAX - 1, &h, NULL), HTTP_HEAD_PART);
	assert_int_equal(parse(text, HTTP_HEAD_BYTES_MAX, &h, NULL), HTTP_HEAD_OTHER);
	assert_int_equal(parse(text, sizeof text, &h, NULL), HTTP_HEAD_OTHER);
	n = snprintf(text, sizeof text, LINE FIELDS);
	for (int i = 0; i < HTTP_HEAD_FIELDS_MAX; i++)
		n += snprintf(text + n, sizeof text - (size_t)n, "X: y\r\n");
	assert_int_equal(parse(text, (size_t)n, &h, NULL), HTTP_HEAD_OTHER);
}

/* Whatever happens to a request: what is taken for the usual is so by a second, simpler look, and
 * the same bytes in smaller pieces never lead to another request. */
static void damaged_requests_are_never_misread(void **state)
{
	static const char text[] = LINE "Host: x\r\nContent-Length: 12\r\nX-A: b\r\n\r\n{}";
	static const char odd[] = "\r\n\0 :\t,;019aZ\x7f\x80\xff";
	const char *wish = getenv("SEED");
	uint64_t seed = wish ? strtoull(wish, NULL, 0) : 20261221;
	struct prng dice = {seed};
	unsigned whole = 0;

	(void)state;
	print_message("seed %llu\n", (unsigned long long)seed);
	for (int round = 0; round < 50000; round++) {
		char bytes[sizeof text + 8], *copy;
		struct http_head h, again;
		size_t n = sizeof text - 1;
		memcpy(bytes, text, n);
		for (uint32_t i = prng_below(&dice, 4); i > 0; i--) {
			size_t at = prng_below(&dice, (uint32_t)n);
			char c = odd[prng_below(&dice, sizeof odd - 1)];
			if (prng_chance(&dice, 50)) {
				memmove(bytes + at + 1, bytes + at, n - at);
				n++;
			}
			bytes[at] = c;
		}
		enum http_head_is is = parse(bytes, n, &h, &copy);
		if (is == HTTP_HEAD_WHOLE) {
			const char *length = http_head_field(&h, copy, "Content-Length");
			const char *end = memmem(bytes, n, "\r\n\r\n", 4);
			assert_non_null(end);
			assert_int_equal(h.head_bytes, end + 4 - bytes);
			assert_non_null(length);
			assert_int_equal(h.body_bytes, strtoul(length, NULL, 10));
			assert_non_null(http_head_field(&h, copy, "Host"));
			assert_int_equal(parse(bytes, h.head_bytes, &again, NULL), HTTP_HEAD_WHOLE);
			assert_int_equal(parse(bytes, h.head_bytes - 1, &again, NULL),
					 HTTP_HEAD_PART);
			whole++;
		}
		free(copy);
	}
	assert_in_range(whole, 10000, 49999);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_usual_request_is_taken_apart),
		cmocka_unit_test(what_is_unusual_is_left_to_others),
		cmocka_unit_test(a_nul_ends_no_field),
		cmocka_unit_test(a_request_may_come_in_pieces),
		cmocka_unit_test(what_is_too_long_is_not_waited_for),
		cmocka_unit_test(damaged_requests_are_never_misread),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
