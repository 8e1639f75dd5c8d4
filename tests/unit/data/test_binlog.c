/* The decoder of binary logs, on the recordings of tests/data/binlog and on single statements. */
#include "common/file.h"
#include "common/prng.h"
#include "console/data/migrate/binlog/scalar.h"
#include "console/data/migrate/binlog/statement.h"
#include "tests/unit/kits/binlog_kit.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define SERVERS 3
#define TYPE_OFFSET 4
#define FLAGS_OFFSET 17

static struct buf file = {.max = 1u << 20}, rows = {.max = 1u << 20}, kinds = {.max = 1u << 20};
static struct err e;

static void load(size_t server, const char *extension)
{
	static const char *const names[SERVERS] = {"mariadb", "mysql", "mysql-8.0"};
	char path[64];

	snprintf(path, sizeof path, "tests/data/binlog/%s.%s", names[server], extension);
	buf_clear(&file);
	assert_int_equal(file_read(path, &file), 0);
}

static int replay(void)
{
	return binlog_replay(buf_slice(&file), &rows, &kinds, &e);
}

static uint8_t *first_event(unsigned type)
{
	size_t at = BINLOG_FIRST_OFFSET;

	while (file.data[at + TYPE_OFFSET] != type) {
		at += binlog_event_bytes(buf_slice(&file), at);
		assert_true(at < file.len);
	}
	return file.data + at;
}

static void rows_are_those_that_the_server_selects(void **state)
{
	(void)state;
	for (size_t i = 0; i < SERVERS; i++) {
		load(i, "binlog");
		first_event(i ? BINLOG_PAYLOAD : BINLOG_COMPRESSED_QUERY);
		first_event(i ? BINLOG_PARTIAL_UPDATE : BINLOG_COMPRESSED_ROWS_V1 + 1);
		if (replay())
			fail_msg("%s", e.text);
		assert_string_equal(buf_str(&kinds), "S.S.IIPI.U.UUU.D.A.S.");
		load(i, "rows");
		assert_int_equal(rows.len, file.len);
		assert_memory_equal(rows.data, file.data, file.len);
	}
}

static void the_column_decides_whether_an_integer_has_a_sign(void **state)
{
	static const char *const largest[] = {
		[1] = "255", "65535", "16777215", "4294967295", [8] = "18446744073709551615"};
	const uint64_t ones = UINT64_MAX;

	(void)state;
	for (size_t bytes = 1; bytes <= sizeof ones; bytes++) {
		for (int is_unsigned = 0; largest[bytes] && is_unsigned <= 1; is_unsigned++) {
			struct rd r = rd_of(slice_of(&ones, bytes));
			buf_clear(&rows);
			binlog_put_integer(&r, bytes, is_unsigned, &rows);
			assert_string_equal(buf_str(&rows), is_unsigned ? largest[bytes] : "-1");
		}
	}
}

static void a_transaction_without_an_end_is_rolled_back(void **state)
{
	(void)state;
	for (size_t i = 0; i < SERVERS; i++) {
		load(i, "binlog");
		size_t n = binlog_event_bytes(buf_slice(&file), BINLOG_FIRST_OFFSET);
		buf_cut(&file, (size_t)(first_event(BINLOG_XID) - file.data));
		buf_append(&file, first_event(BINLOG_FORMAT), n);
		assert_int_equal(replay(), 0);
		assert_string_equal(buf_str(&kinds), "S.S.IIPIR.");
	}
}

static void an_unknown_event_is_refused_unless_it_is_ignorable(void **state)
{
	(void)state;
	load(1, "binlog");
	uint8_t *event = first_event(BINLOG_PREVIOUS_GTIDS);
	event[TYPE_OFFSET] = 99;
	event[FLAGS_OFFSET] = BINLOG_IGNORABLE;
	assert_int_equal(replay(), 0);
	event[FLAGS_OFFSET] = 0;
	assert_int_equal(replay(), ERR_REFUSED);
}

static void a_mutated_log_is_decoded_or_refused(void **state)
{
	struct prng random = {default_seed()};
	unsigned refused = 0, rounds = 6000;

	(void)state;
	print_message("seed %llu\n", (unsigned long long)random.state);
	for (unsigned i = 0; i < rounds; i++) {
		load(i % SERVERS, "binlog");
		for (unsigned n = prng_between(&random, 1, 4); n; n--) {
			uint32_t at = prng_below(&random, (uint32_t)file.len);
			file.data[at] ^= (uint8_t)prng_between(&random, 1, i % 2 ? 255 : 3);
		}
		int rc = replay();
		assert_true(rc >= 0 || rc == ERR_REFUSED);
		refused += rc < 0;
	}
	assert_in_range(refused, rounds / 10, rounds * 9 / 10);
}

/* What they mean for the database a. */
static const struct {
	const char *database, *sql;
	enum binlog_effect effect;
	const char *text;
} statements[] = {
	{"", "/* x */ /*!40000 ALTER TABLE `A` . t DISABLE KEYS */", LOGGED_SCHEMA,
	 "/* x */ /*!      ALTER TABLE `A` . t DISABLE KEYS */"},
	{"a", "ALTER ONLINE IGNORE TABLE IF EXISTS o.t ADD a INT", LOGGED_NOTHING, ""},
	{"o", "ALTER TABLE a.t RENAME COLUMN x TO y", LOGGED_SCHEMA, ""},
	{"a", "ALTER TABLE o.t RENAME t", LOGGED_ACROSS, ""},
	{"o", "ALTER TABLE t EXCHANGE PARTITION p WITH TABLE a.t", LOGGED_MOVES_ROWS, ""},
	{"a", "ALTER TABLE t IMPORT TABLESPACE", LOGGED_MOVES_ROWS, ""},
	{"a", "ALTER EVENT e RENAME TO o.e", LOGGED_ACROSS, ""},
	{"a", "ALTER DATABASE DEFAULT CHARSET latin1", LOGGED_SCHEMA, ""},
	{"a", "DROP TABLE IF EXISTS t, o.t, a.u", LOGGED_SCHEMA, "DROP TABLE IF EXISTS t, a.u"},
	{"o", "RENAME TABLE t TO u, a.t WAIT 1 TO a.u", LOGGED_SCHEMA, "RENAME TABLE a.t TO a.u"},
	{"a", "DROP /*!40005 TEMPORARY */ TABLE t", LOGGED_NOTHING, ""},
	{"o", "DROP INDEX IF EXISTS i ON a.t", LOGGED_SCHEMA, ""},
	{"a", "CREATE TABLE t(start INT) START TRANSACTION", LOGGED_SCHEMA,
	 "CREATE TABLE t(start INT) "},
	{"a", "CREATE TABLE t(i INT REFERENCES a.table(i))", LOGGED_SCHEMA, ""},
	{"a", "CREATE TABLE t AS VALUES ROW(1)", LOGGED_WRITE, ""},
	{"o", "CREATE TABLE a.t (LIKE t)", LOGGED_ACROSS, ""},
	{"o", "CREATE TABLE t LIKE a.t", LOGGED_NOTHING, ""},
	{"o", "CREATE SQL SECURITY DEFINER VIEW a.v AS SELECT 1 FROM a.t", LOGGED_SCHEMA, ""},
	{"o", "CREATE VIEW a.v AS SELECT 1 FROM t", LOGGED_ACROSS, ""},
	{"a", "CREATE DEFINER=user@'%' PROCEDURE p() DROP DATABASE a", LOGGED_SCHEMA, ""},
	{"a", "CREATE DATABASE IF NOT EXISTS a", LOGGED_NOTHING, ""},
	{"a", "CREATE OR REPLACE DATABASE a", LOGGED_DROP_DATABASE, ""},
	{"a", "CREATE TABLE _drover_migration_x(i INT)", LOGGED_NOTHING, ""},
	{"a", "UPDATE _drover_migration SET i = 1", LOGGED_NOTHING, ""},
	{"a", "SET STATEMENT x = 1 FOR TRUNCATE t", LOGGED_SCHEMA, "TRUNCATE t"},
	{"a", "SET DEFAULT ROLE r FOR u", LOGGED_ACCOUNTS, ""},
	{"a", "RENAME USER u TO v", LOGGED_ACCOUNTS, ""},
	{"a", "ANALYZE TABLE t", LOGGED_NOTHING, ""},
	{"a", "ANALYZE DELETE FROM t", LOGGED_WRITE, ""},
	{"o", "UPDATE t, a.t SET i = 1", LOGGED_WRITE, ""},
	{"o", "UPDATE t SET a = 'a.t'", LOGGED_WRITE_ELSEWHERE, ""},
	{"", "ROLLBACK TO `s``t`", LOGGED_ROLLBACK_TO, "s`t"},
};

static void statements_are_classified(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof statements / sizeof statements[0]; i++) {
		struct binlog_query q = {slice_str(statements[i].sql),
					 slice_str(statements[i].database),
					 .syntax.version = 80402};
		enum binlog_effect effect = binlog_statement_effect(&q, "a", true, &rows);
		if (effect != statements[i].effect || strcmp(buf_str(&rows), statements[i].text))
			fail_msg("%s: %d, %s", statements[i].sql, effect, buf_str(&rows));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rows_are_those_that_the_server_selects),
		cmocka_unit_test(the_column_decides_whether_an_integer_has_a_sign),
		cmocka_unit_test(a_transaction_without_an_end_is_rolled_back),
		cmocka_unit_test(an_unknown_event_is_refused_unless_it_is_ignorable),
		cmocka_unit_test(a_mutated_log_is_decoded_or_refused),
		cmocka_unit_test(statements_are_classified),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
