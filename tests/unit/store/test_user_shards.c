/* common/proto/user_shard.h and agent/sql/shard_route.h: where a request runs. */
#include "agent/sql/shard_route.h"
#include "common/proto/user_shard.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define REJECTED (-1)

static void the_hash_is_stable_and_even(void **state)
{
	unsigned users[5] = {0};
	char name[16];

	(void)state;
	assert_int_equal(user_shard_of(slice_str("amy"), 3), 1);
	assert_int_equal(user_shard_of(slice_str("bob"), 3), 2);
	assert_int_equal(user_shard_of(slice_str("eve"), 3), 3);
	for (unsigned n = 1; n <= 32; n++)
		assert_int_equal(user_shard_of(slice_str("BoB@10.0.0.1"), n),
				 user_shard_of(slice_str("bob"), n));
	for (unsigned i = 0; i < 1000; i++) {
		snprintf(name, sizeof name, "user%u", i);
		users[user_shard_of(slice_str(name), 4)]++;
	}
	for (unsigned shard = 1; shard <= 4; shard++)
		assert_in_range(users[shard], 200, 300);
}

/* The shard in which Bob's request runs; 0: the parent. `own`: a per-user table that it uses. */
static int place(const char *sql, const char *own)
{
	static const char *const names[] = {"by_tag", "notes@", "tags", "sqlite_sequence"};
	struct sql_request q = {0};
	struct shard_route p;
	struct sql_writer w;
	struct buf body, rows;
	struct err e;

	buf_init(&body, 4096);
	buf_init(&rows, 4096);
	sql_request_begin(&w, &body, &q, 1);
	sql_request_add(&w, slice_str(sql), NULL, 0);
	assert_true(sql_request_decode(buf_slice(&body), &q));
	for (size_t i = 0; i < 4; i++) {
		struct value is_table = value_int(i > 0), name = value_text(slice_str(names[i]));
		value_put(&rows, &is_table);
		value_put(&rows, &name);
	}
	shard_route_init(&p, &q, "bob", 3);
	p.parent = (struct sql_result){.rows_n = 4, .values = rd_of(buf_slice(&rows))};
	if (own)
		shard_route_add_own(&p, own);
	shard_route_add_tables(&p);
	int rc = p.shard ? shard_route_check_shard(&p, &e) : shard_route_check_parent(&p, &e);
	buf_done(&body);
	buf_done(&rows);
	return rc ? REJECTED : (int)p.shard;
}

static void a_request_runs_where_its_tables_are(void **state)
{
	(void)state;
	assert_int_equal(place("SELECT 'tags', tags FROM Notes; DELETE FROM notes", "Notes"), 2);
	assert_int_equal(place("DELETE FROM notes; DELETE FROM sqlite_sequence", "notes"), 2);
	assert_int_equal(place("SELECT * FROM \"notes@amy\", 'NOTES@JOE'", NULL), 1);
	assert_int_equal(place("CREATE TABLE \"notes@eve\"(a)", NULL), 3);
	assert_int_equal(place("SELECT * FROM \"notes@\", tags", NULL), 0);
	assert_int_equal(place("DROP TABLE IF EXISTS \"unknown@amy\"", NULL), 0);
}

static void what_a_shard_would_accept_with_another_effect_is_rejected(void **state)
{
	static const char *const texts[] = {
		"DROP TABLE IF EXISTS TAGS",
		"DROP INDEX IF EXISTS by_tag",
		"CREATE TABLE IF NOT EXISTS fresh(a)",
		"CREATE VIEW v AS SELECT 1",
		"CREATE VIRTUAL TABLE f USING fts5(a)",
		"CREATE TABLE \"more@\"(a)",
		"CREATE TRIGGER g AFTER INSERT ON notes BEGIN SELECT 1; DELETE FROM tags; END",
		"ALTER TABLE notes ADD COLUMN t REFERENCES tags",
		"ALTER TABLE notes RENAME TO public",
		"PRAGMA user_version = 1",
		"SELECT * FROM sqlite_schema",
		"SELECT * FROM pragma_table_info('tags')",
		"SELECT * FROM \"notes@eve\"",
	};
	char sql[200];

	(void)state;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		snprintf(sql, sizeof sql, "DELETE FROM notes; %s", texts[i]);
		if (place(sql, "notes") != REJECTED)
			fail_msg("accepted: %s", sql);
	}
	assert_int_equal(place("SELECT * FROM \"notes@eve\", notes", "notes"), REJECTED);
	assert_int_equal(place("CREATE TABLE \"unknown@amy\"(a)", NULL), REJECTED);
	assert_int_equal(place("ALTER TABLE \"notes@\" RENAME TO \"other@\"", NULL), REJECTED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_hash_is_stable_and_even),
		cmocka_unit_test(a_request_runs_where_its_tables_are),
		cmocka_unit_test(what_a_shard_would_accept_with_another_effect_is_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
