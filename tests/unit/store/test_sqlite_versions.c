/* What a node concludes from the SQLite libraries of the members. */
#include "agent/members/sqlite_versions.h"

#include "agent/members/announcement.h"
#include "agent/members/member_list.h"
#include "common/proto/value.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* This node is n1. The others' versions are imagined, so that any real library will do. */
static struct member_list *members;
static struct sqlite_versions *v;
static struct err e;

static const struct sqlite_need future = {.since = SQLITE_3(900), .what = "future()"};
static const struct sqlite_need present = {.since = SQLITE_OLDEST + 1, .what = "present()"};
static const struct sqlite_library oldest = {SQLITE_OLDEST, 0}, newest = {SQLITE_3(900), 0};

static void set_members(enum member_role third)
{
	static uint64_t index;
	const struct member_row rows[] = {{.id = 1, .name = "n1"},
					  {.id = 2, .name = "n2"},
					  {.id = 3, .name = "r1", .role = third}};

	assert_int_equal(member_list_set(members, rows, 3, NULL, 0, ++index, NULL, &e), 0);
}

static int set_up(void **state)
{
	static const struct agent_conf conf;

	(void)state;
	assert_int_equal(member_list_new(&members, &conf, &e), 0);
	set_members(MEMBER_REPLICA);
	v = sqlite_versions_new(members, 1);
	assert_non_null(v);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	sqlite_versions_free(v);
	member_list_free(members);
	return 0;
}

static void record(struct member_sqlite fact)
{
	struct buf b;

	buf_init(&b, 256);
	member_sqlite_put(&b, &fact);
	struct value row = value_blob(buf_slice(&b));
	assert_int_equal(sqlite_versions_row(v, &row, 1), 0);
	row.s.n--;
	assert_int_equal(sqlite_versions_row(v, &row, 1), ERR_CORRUPT);
	buf_done(&b);
}

static void refused(const struct sqlite_need *need, const char *text)
{
	assert_int_equal(sqlite_versions_admit(v, need, &e), ERR_UNSUPPORTED);
	if (!strstr(e.text, text))
		fail_msg("%s", e.text);
}

static void a_silent_member_may_have_any_version(void **state)
{
	const struct sqlite_need removed = {.until = SQLITE_3(900), .what = "past()"};

	(void)state;
	sqlite_versions_heard(v, 2, sqlite_library_own());
	refused(&present, "but r1 has not reported its version");
	refused(&removed, "but r1 has not reported its version");
	sqlite_versions_heard(v, 3, newest);
	assert_int_equal(sqlite_versions_admit(v, &present, &e), 0);
	refused(&removed, "past() is not accepted by SQLite 3.900.0, which r1 has");
	sqlite_versions_heard(v, 3, (struct sqlite_library){0});
	refused(&present, "r1 has not reported");
	set_members(MEMBER_REMOVED);
	assert_int_equal(sqlite_versions_admit(v, &present, &e), 0);
}

static void the_latest_news_of_a_member_counts(void **state)
{
	(void)state;
	record((struct member_sqlite){2, newest, ""});
	record((struct member_sqlite){3, oldest, ""});
	refused(&future,
		"future() needs SQLite 3.900 or later on every node, but r1 has SQLite 3.40.0");
	sqlite_versions_heard(v, 3, newest);
	/* Every change of group 0 brings all rows again. */
	record((struct member_sqlite){3, oldest, ""});
	assert_int_equal(sqlite_versions_admit(v, &present, &e), 0);
	record((struct member_sqlite){2, oldest, ""});
	refused(&present, "but n2 has SQLite 3.40.0");
}

static void a_function_that_no_member_has_is_left_to_sqlite(void **state)
{
	struct sqlite_need syntax = future;

	(void)state;
	assert_int_equal(sqlite_versions_admit(v, &future, &e), 0);
	syntax.lack = SQLITE_LACK_SYNTAX;
	refused(&syntax, "but n1 has");
}

static void only_what_all_members_had_becomes_a_requirement(void **state)
{
	struct member_sqlite fact;

	(void)state;
	assert_true(sqlite_versions_unrecorded(v, &fact));
	assert_int_equal(fact.id, 1);
	assert_int_equal(fact.library.version, sqlite_library_own().version);
	record(fact);
	sqlite_versions_heard(v, 2, newest);
	sqlite_versions_heard(v, 3, oldest);
	assert_int_equal(sqlite_versions_used(v, &present, &e), 0);
	assert_false(sqlite_versions_unrecorded(v, &fact));
	sqlite_versions_heard(v, 3, newest);
	assert_true(sqlite_versions_unrecorded(v, &fact));
	assert_int_equal(fact.id, 0);
	assert_string_equal(fact.what, "present()");
	record(fact);
	assert_false(sqlite_versions_unrecorded(v, &fact));
	assert_int_equal(sqlite_versions_check(v, &e), 0);
}

static void a_node_below_a_requirement_is_refused(void **state)
{
	(void)state;
	assert_int_equal(sqlite_versions_check_json(NULL, &e), 0);
	record((struct member_sqlite){0, newest, "future()"});
	record((struct member_sqlite){0, {SQLITE_3(800), 0}, "sooner()"});
	assert_int_equal(sqlite_versions_check(v, &e), ERR_REFUSED);
	json_t *json = sqlite_versions_json(v);
	assert_int_equal(sqlite_versions_check_json(json, &e), ERR_REFUSED);
	assert_non_null(strstr(e.text, "future(), which needs SQLite 3.900 or later"));
	json_decref(json);
}

static void the_library_is_announced(void **state)
{
	struct announcement got,
		said = {.understands = 4, .sqlite = {3046001, SQLITE_WITH_GEOPOLY}};
	struct buf b;

	(void)state;
	buf_init(&b, ANNOUNCEMENT_BYTES_MAX);
	announcement_put(&b, &said);
	assert_true(announcement_get(&got, buf_slice(&b)));
	assert_memory_equal(&got.sqlite, &said.sqlite, sizeof got.sqlite);
	buf_done(&b);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_silent_member_may_have_any_version),
		TEST(the_latest_news_of_a_member_counts),
		TEST(a_function_that_no_member_has_is_left_to_sqlite),
		TEST(only_what_all_members_had_becomes_a_requirement),
		TEST(a_node_below_a_requirement_is_refused),
		TEST(the_library_is_announced),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
