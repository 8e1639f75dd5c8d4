#include "agent/backup/report.h"

#include "common/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

static json_int_t days_ago_us(int days)
{
	return (json_int_t)clock_wall_us() - days * INT64_C(86400000000);
}

static void neglect_is_a_note_while_it_lasts(void **state)
{
	const struct {
		const char *key;
		json_t *value;
		const char *kind;
	} steps[] = {
		{"lag_ms", json_integer(0), NULL},
		{"verified_us", json_integer(0), "backup_unverified"},
		{"verified_us", json_integer(days_ago_us(32)), "backup_unverified"},
		{"verified_us", json_integer(days_ago_us(30)), NULL},
		{"bucket_warning", json_string("grows"), "backup_bucket"},
		{"bucket_warning", json_string(""), NULL},
	};
	json_int_t enabled_us = days_ago_us(40);
	json_t *target = json_pack("{s:s,s:I}", "url", "/a", "enabled_us", enabled_us);
	struct problems *p = problems_new();
	struct problem list[PROBLEMS_MAX];
	struct backup_report r;

	(void)state;
	backup_report_init(&r);
	backup_report_target(&r, target);
	for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
		backup_report_update(&r, json_pack("{s:I,s:o}", "enabled_us", enabled_us,
						   steps[i].key, steps[i].value));
		backup_report_problems(&r, true, p);
		assert_int_equal(problems_list(p, list), steps[i].kind != NULL);
		if (!steps[i].kind)
			continue;
		assert_string_equal(problem_kind_name(list[0].kind), steps[i].kind);
		assert_int_equal(problem_grade(list[0].kind), PROBLEM_NOTE);
	}
	problems_free(p);
	json_decref(r.fields);
	json_decref(target);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(neglect_is_a_note_while_it_lasts)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
