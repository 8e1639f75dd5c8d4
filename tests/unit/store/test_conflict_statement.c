#include "agent/sql/command_conflict.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>

static void statements_are_parsed(void **state)
{
	static const char *const cases[][2] = {
		{"ALTER TABLE t SET (CONFLICTS = 'REJECT')", "1 0 |t||REJECT"},
		{"/* c */ alter table shop.\"a \"\"b\" alter `n` set(conflicts='ADD') ;",
		 "1 0 shop|a \"b|n|ADD"},
		{"ALTER TABLE t ALTER COLUMN c RESET (CONFLICTS)", "1 0 |t|c|"},
		{"RETRY CONFLICT 12", "2 12 |||"},
		{"discard conflict 3;", "3 3 |||"},
		{"DISCARD CONFLICTS", "3 0 |||"},
		{"ALTER TABLE t ALTER COLUMN c SET DEFAULT (1)", NULL},
		{"ALTER TABLE t ADD conflicts INT", NULL},
		{"SELECT 'RETRY CONFLICT 1'", NULL},
	};
	struct conflict_statement c;
	char text[1024];
	struct err e;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		assert_int_equal(conflict_statement_parse(slice_str(cases[i][0]), &c, &e), 0);
		assert_int_equal(c.verb != CONFLICT_NONE, cases[i][1] != NULL);
		snprintf(text, sizeof text, "%d %" PRId64 " %s|%s|%s|%s", c.verb, c.id, c.namespace,
			 c.table, c.column, c.policy);
		if (cases[i][1])
			assert_string_equal(text, cases[i][1]);
	}
}

static void malformed_ones_are_rejected(void **state)
{
	static const char *const cases[] = {
		"RETRY CONFLICT",
		"RETRY CONFLICT 0",
		"DISCARD CONFLICT 0",
		"DISCARD CONFLICT 99999999999999999999",
		"DISCARD CONFLICTS WHERE id = 1",
		"DISCARD CONFLICT 1; DROP TABLE t",
		"ALTER TABLE t SET (CONFLICTS = '')",
		"ALTER TABLE t SET (CONFLICTS = 'ADD'",
	};
	struct conflict_statement c;
	struct err e;

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
		if (conflict_statement_parse(slice_str(cases[i]), &c, &e) != ERR_INVALID)
			fail_msg("%s", cases[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(statements_are_parsed),
		cmocka_unit_test(malformed_ones_are_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
