#include "common/json_read.h"
#include "common/proto/value.h"

#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* Writes what was read as JSON again, in jansson's objects, so that both can be compared. */
static json_t *build(struct json_reader *r, enum json_read what)
{
	json_t *all;

	switch (what) {
	case JSON_READ_NULL:
		return json_null();
	case JSON_READ_TRUE:
	case JSON_READ_FALSE:
		return json_boolean(what == JSON_READ_TRUE);
	case JSON_READ_INT:
		return json_integer(r->i);
	case JSON_READ_REAL:
		return json_real(r->real);
	case JSON_READ_TEXT:
		return json_stringn((const char *)r->text.p, r->text.n);
	case JSON_READ_ARRAY:
		all = json_array();
		while ((what = json_next(r)) > JSON_READ_END)
			json_array_append_new(all, build(r, what));
		break;
	case JSON_READ_OBJECT:
		all = json_object();
		while ((what = json_next(r)) > JSON_READ_END) {
			char key[100];
			assert_true(r->key.n < sizeof key);
			memcpy(key, r->key.p, r->key.n);
			key[r->key.n] = 0;
			json_object_set_new(all, key, build(r, what));
		}
		break;
	default:
		return NULL;
	}
	if (what == JSON_READ_END)
		return all;
	json_decref(all);
	return NULL;
}

static const char *const texts[] = {
	"{\"sql\":\"INSERT INTO t VALUES($1)\",\"params\":[1,-2,\"a\",null,true,false]}",
	" { \"a\" : [ ] , \"b\" : { } , \"c\" : [ 1 , [ 2 ] , { \"d\" : 3 } ] } ",
	"[\"\\u0041\\u00e9\\u20ac\\ud83d\\ude00\",\"\\\"\\\\\\/\\b\\f\\n\\r\\t\",\"\xc3\xa9 x\"]",
	"[\"a\\u0000b\",\"\",\"\\\\\"]",
	"{\"\\u0061b\":\"\\u00e9nd\",\"c\":\"plain\"}",
	"[0,-0,9223372036854775807,-9223372036854775808,10]",
	"[0.5,-1.25e3,1e-5,2E+2,1e-400,123456789012345678901234567890.0]",
	"[9223372036854775808]",
	"[-9223372036854775809]",
	"[1e400]",
	"[01]",
	"[1.]",
	"[.5]",
	"[+1]",
	"[-]",
	"[1e]",
	"[1,]",
	"[,1]",
	"[1 2]",
	"{\"a\":1,}",
	"{\"a\" 1}",
	"{a:1}",
	"{1:1}",
	"[nul]",
	"[nulll]",
	"[tru",
	"[",
	"{",
	"{\"a\"",
	"{\"a\":",
	"[]]",
	"[] x",
	"[}",
	"{]",
	"[\"a",
	"[\"a\\",
	"[\"\\x\"]",
	"[\"\\u12\"]",
	"[\"\\u12g4\"]",
	"[\"\\ud800\"]",
	"[\"\\ud800\\n\"]",
	"[\"\\ud800\\u0041\"]",
	"[\"\\udc00\"]",
	"[\"a\nb\"]",
	"[\"\xff\"]",
	"[\"\xc3\"]",
	"[\"\xed\xa0\x80\"]",
	"[\"\xc0\x80\"]",
	"",
	" ",
};

/* Also each beginning of these, and each with one byte changed. */
static void compare(const char *text, size_t n)
{
	json_t *wanted = json_loadb(text, n, JSON_ALLOW_NUL, NULL), *got;
	struct json_reader r;
	struct buf decoded;

	json_reader_init(&r, slice_of(text, n), &decoded);
	enum json_read what = json_next(&r);
	got = build(&r, what);
	if (got && json_next(&r) != JSON_READ_END) {
		json_decref(got);
		got = NULL;
	}
	bool same = wanted ? json_equal(wanted, got) : !got || json_typeof(got) > JSON_ARRAY;
	if (!same)
		fail_msg("%.*s is read differently (%s at %zu)", (int)n, text,
			 r.why ? r.why : "no error", r.at);
	json_decref(wanted);
	json_decref(got);
	buf_done(&decoded);
}

static void json_is_read_as_jansson_reads_it(void **state)
{
	static const char others[] = "\"\\{}[],:0-.eu \n\x80\xc3";
	char text[200];

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		size_t n = strlen(texts[i]);
		for (size_t k = 0; k <= n; k++)
			compare(texts[i], k);
		for (size_t k = 0; k < n; k++) {
			for (size_t o = 0; o < sizeof others - 1; o++) {
				memcpy(text, texts[i], n);
				text[k] = others[o];
				compare(text, n);
			}
		}
	}
}

static void values_are_skipped_whole(void **state)
{
	struct json_reader r;
	struct buf decoded;

	(void)state;
	json_reader_init(&r, slice_str("{\"a\":[1,{\"b\":[]}],\"c\":{},\"d\":7}"), &decoded);
	assert_int_equal(json_next(&r), JSON_READ_OBJECT);
	assert_true(json_skip(&r, json_next(&r)));
	assert_true(json_skip(&r, json_next(&r)));
	assert_int_equal(json_next(&r), JSON_READ_INT);
	assert_true(slice_eq(r.key, slice_str("d")));
	assert_int_equal(json_next(&r), JSON_READ_END);
	assert_int_equal(json_next(&r), JSON_READ_END);
	buf_done(&decoded);
}

static void deep_json_is_refused(void **state)
{
	struct json_reader r;
	struct buf decoded;

	(void)state;
	json_reader_init(&r, slice_str("[[[[[[[[[1]]]]]]]]]"), &decoded);
	assert_false(json_skip(&r, json_next(&r)));
	assert_non_null(strstr(r.why, "nested too deeply"));
	assert_int_equal(json_next(&r), JSON_READ_BAD);
	buf_done(&decoded);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(json_is_read_as_jansson_reads_it),
		cmocka_unit_test(values_are_skipped_whole),
		cmocka_unit_test(deep_json_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
