/* S3's URLs, signatures, XML and lifecycle rules. Nothing here sends a request. */
#include "agent/backup/objects/s3_lifecycle.h"
#include "agent/backup/objects/s3_sign.h"
#include "agent/backup/objects/s3_url.h"
#include "agent/backup/objects/s3_xml.h"

#include <setjmp.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void urls_select_the_host_and_the_style(void **state)
{
	static const char *const cases[][2] = {
		{"s3://abc", "abc.s3.us-east-1.amazonaws.com host "},
		{"s3://abc/p/q/?region=eu-west-1", "abc.s3.eu-west-1.amazonaws.com host p/q/"},
		{"s3://a.c/p?region=cn-north-1", "s3.cn-north-1.amazonaws.com.cn path p/"},
		{"s3://abc/?endpoint=https://h:443/&region=auto", "h path "},
		{"s3://abc/p?region=r&endpoint=http://[::1]:443", "[::1]:443 path p/"},
		{"s3://abc/p?style=virtual&endpoint=https://h:9", "abc.h:9 host p/"},
		{"s3://abc?style=path", "s3.us-east-1.amazonaws.com path "},
	};
	struct s3_url u;
	char got[1024];

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		assert_int_equal(s3_url_parse(&u, cases[i][0], NULL), 0);
		snprintf(got, sizeof got, "%s %s %s", u.host, u.path_style ? "path" : "host",
			 u.prefix);
		assert_string_equal(got, cases[i][1]);
	}
}

static void bad_urls_are_rejected_and_not_quoted(void **state)
{
	static const char *const urls[] = {
		"s3://",
		"s3://me:hush@abc",
		"s3://abc?secret=hush",
		"s3://abc?endpoint=http://me:hush@h",
		"s3://abc?endpoint=h",
		"s3://abc?endpoint=http://",
		"s3://abc?endpoint=http://h/hush",
		"s3://abc?region=",
		"s3://abc?region=a&region=b",
		"s3://abc?style=hush",
		"s3://abc?style=paths",
		"s3://a_c?style=virtual",
		"s3://abc?style=virtual&endpoint=http://127.0.0.1:9",
		"s3://abc//p",
		"s3://abc/p/..",
		"s3://abc/a b",
	};
	struct s3_url u;
	struct err e;

	(void)state;
	for (size_t i = 0; i < sizeof urls / sizeof *urls; i++) {
		assert_int_equal(s3_url_parse(&u, urls[i], &e), ERR_INVALID);
		assert_null(strstr(e.text, "hush"));
	}
}

/* AWS's published example "GET Bucket (List Objects)". */
static void the_signature_matches_the_known_example(void **state)
{
	struct s3_credentials c = {"example", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", ""};
	struct s3_signed r = {"GET",
			      "examplebucket.s3.amazonaws.com",
			      "us-east-1",
			      "/",
			      "max-keys=2&prefix=J",
			      .time = 1369353600};
	struct buf headers;

	(void)state;
	buf_init(&headers, 4096);
	s3_sign(&headers, &c, &r);
	assert_non_null(
		strstr(buf_str(&headers),
		       "=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7\n"));
	buf_done(&headers);
}

static void xml_text_is_unescaped_and_never_truncated(void **state)
{
	static const char *const wanted[] = {"a&++?", "", "1234567", ""};
	const char *p = "<KeyCount>4</KeyCount><Key>a&amp;&#43;&#x2b;\n</Key><Key>12345678</Key>"
			"<Key>1234567</Key><Key>cut&#";
	char text[8];

	(void)state;
	for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
		p = s3_xml_text(p, "<Key>", text, sizeof text);
		assert_non_null(p);
		assert_string_equal(text, wanted[i]);
	}
	assert_null(s3_xml_text(p, "<Key>", text, sizeof text));
}

#define RULE(filter, actions) \
	"<Rule><Status>Enabled</Status><Filter>" filter "</Filter>" actions "</Rule>"
#define VERSIONS(more)                                                         \
	"<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>" more \
	"</NoncurrentVersionExpiration>"
#define MARKERS \
	"<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"
#define MOVE(tag, to) "<" tag "><Days>1</Days><StorageClass>" to "</StorageClass></" tag ">"
#define BOTH VERSIONS("") MARKERS

static void lifecycle_rules_are_judged_for_the_prefix(void **state)
{
	static const char *const cases[][2] = {
		{NULL, "cannot be read"},
		{"", "keeps deleted objects"},
		{RULE("", BOTH), NULL},
		{RULE("<Prefix>p</Prefix>", VERSIONS("")) RULE("<Prefix/>", MARKERS), NULL},
		{RULE("", VERSIONS("")), "keeps delete markers"},
		{RULE("<Prefix>q/</Prefix>", BOTH), "keeps deleted"},
		{RULE("<Prefix>p/log/</Prefix>", BOTH), "keeps deleted"},
		{RULE("<Tag><Key>k</Key></Tag>", BOTH), "keeps deleted"},
		{RULE("", VERSIONS("<NewerNoncurrentVersions>1</NewerNoncurrentVersions>")),
		 "keeps deleted"},
		{"<Rule><Status>Disabled</Status>" BOTH "</Rule>", "keeps deleted"},
		{RULE("", "<Expiration><Days>9</Days></Expiration>"), "deletes objects"},
		{RULE("<Prefix>p/chunks/</Prefix>", MOVE("Transition", "GLACIER")), "archives"},
		{RULE("", BOTH MOVE("Transition", "GLACIER_IR")), NULL},
		{RULE("", BOTH MOVE("NoncurrentVersionTransition", "GLACIER")), NULL},
	};
	char warning[OBJECTS_WARNING_MAX];

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		s3_lifecycle_review(cases[i][0], "p/", true, warning);
		if (cases[i][1] ? !strstr(warning, cases[i][1]) : warning[0] != 0)
			fail_msg("case %zu gives '%s'", i, warning);
	}
	s3_lifecycle_review(NULL, "p/", false, warning);
	assert_string_equal(warning, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(urls_select_the_host_and_the_style),
		cmocka_unit_test(bad_urls_are_rejected_and_not_quoted),
		cmocka_unit_test(the_signature_matches_the_known_example),
		cmocka_unit_test(xml_text_is_unescaped_and_never_truncated),
		cmocka_unit_test(lifecycle_rules_are_judged_for_the_prefix),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
