/* What gives up when a statement's allowance ends, and SQLite's temporary files. */
#include "agent/store/sqlite/meter.h"
#include "agent/store/sqlite/spill.h"
#include "common/mysql/pattern.h"
#include "tests/unit/kits/plan_kit.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#define FILE_BYTES (3 << 20)
#define PIECE_BYTES 150000

static bool always(struct allowance *a)
{
	(void)a;
	return true;
}

/* Returns whether the allowance was enough. */
static bool plan_within(struct session *s, const char *sql, int64_t steps, struct plan *d)
{
	struct plan_context c = {.session = &s->context, .catalog = plan_kit_catalog, .ctx = s};
	struct allowance a = {.should_stop = always};
	struct err e;
	size_t at = 0;

	assert_non_null(plan_kit_catalog(s, "main"));
	allowance_begin(&a);
	a.steps_left = steps;
	int rc = plan_next(d, slice_str(sql), &at, &c, &e);
	allowance_done(&a);
	if (a.state == ALLOWANCE_OPEN && rc != PLAN_DONE)
		fail_msg("%s: %s", sql, e.text);
	return a.state == ALLOWANCE_OPEN;
}

static void planning_can_be_stopped_anywhere(void **state)
{
	static const char *const statements[] = {
		"CREATE TABLE t(id INT PRIMARY KEY AUTO_INCREMENT, a DECIMAL(9,2) CHECK (a > 0), "
		"s VARCHAR(9) UNIQUE, g INT AS (id2 + 1), id2 INT, at TIMESTAMP DEFAULT NOW())",
		"CREATE VIEW v AS SELECT s, sum(a) total FROM t GROUP BY s HAVING total > 1",
		"WITH c AS (SELECT id, a FROM t) SELECT rank() OVER (ORDER BY a), "
		"CASE a WHEN 1 THEN 'x' END FROM c WHERE id IN (SELECT total FROM v) "
		"UNION SELECT 1, s FROM t ORDER BY 2 LIMIT 3",
		"SELECT s, group_concat(a ORDER BY at) FROM t GROUP BY s WITH ROLLUP",
		"INSERT INTO t(a, s) VALUES (1, 'x'), (2 + 2, lower('Y')) "
		"ON DUPLICATE KEY UPDATE a = a + VALUES(a)",
		"UPDATE t JOIN v USING (s) SET a = total, at = at + INTERVAL 1 DAY",
		"DELETE FROM t WHERE s LIKE 'a%' ORDER BY at LIMIT 2",
	};
	struct session *s = *state;
	struct plan whole, d;

	s->context.functions = s->context.format_2 = true;
	plan_init(&whole);
	plan_init(&d);
	for (size_t i = 0; i < sizeof statements / sizeof statements[0]; i++) {
		int64_t steps = 0;
		assert_true(plan_within(s, statements[i], INT32_MAX, &whole));
		while (!plan_within(s, statements[i], steps, &d))
			steps += 31; /* less than any one call spends */
		assert_true(steps > 1000);
		assert_true(slice_eq(buf_slice(&d.sql), buf_slice(&whole.sql)));
		for (unsigned k = 0; statements[i][0] == 'C' && k < d.statements_n; k++) {
			struct slice sql = plan_statement(&d, k);
			char *text = strndup((const char *)sql.p, sql.n);
			assert_int_equal(sqlite3_exec(s->db, text, NULL, NULL, NULL), SQLITE_OK);
			free(text);
			s->known = false;
		}
	}
	plan_done(&whole);
	plan_done(&d);
}

static void replace_all(struct pattern *p, struct slice text, struct buf *ret_replaced)
{
	buf_clear(ret_replaced);
	assert_int_equal(pattern_replace(p, text, 0, 0, slice_str("<$0>"), ret_replaced), 0);
}

/* Long texts are searched in other ways than short ones, and valid UTF-8 than invalid. No match
 * spans a semicolon, so the result for many pieces follows from that for one. */
static void long_texts_match_as_short_ones_do(void **state)
{
	static const char *const patterns[] = {"a+b", "(ä|b){2}", "\\bb", "[^;a]+?ä", "(a)\\1"};
	static const char *const pieces[] = {"aab äÄb bä;", "b\xff"
							    "aab \xc3 ää;"};
	struct buf text, wanted, got;
	struct pattern *p;
	struct err e;

	(void)state;
	buf_init(&text, 1 << 20);
	buf_init(&wanted, 1 << 20);
	buf_init(&got, 1 << 20);
	for (size_t i = 0; i < 2 * sizeof patterns / sizeof patterns[0]; i++) {
		assert_int_equal(pattern_new(&p, slice_str(patterns[i / 2]), true, &e), 0);
		replace_all(p, slice_str(pieces[i % 2]), &got);
		buf_clear(&text);
		buf_clear(&wanted);
		for (int k = 0; k < 100; k++) {
			buf_put_text(&text, pieces[i % 2]);
			buf_append(&wanted, got.data, got.len);
		}
		replace_all(p, buf_slice(&text), &got);
		assert_string_equal(buf_str(&got), buf_str(&wanted));
		pattern_free(p);
	}
	buf_done(&text);
	buf_done(&wanted);
	buf_done(&got);
}

/* Random writes and reads, against an array. Returns how the statement's allowance ends. */
static enum allowance_state use_temporary_file(const char *dir, bool internal, int64_t *ret_bytes)
{
	static const _Atomic uint64_t max_bytes = 4 << 20;
	static uint8_t model[FILE_BYTES + PIECE_BYTES], piece[PIECE_BYTES];
	struct connection c = {.internal = internal};
	sqlite3_file *f = malloc(spill_file_bytes());
	unsigned seed = 1;
	struct meter m;
	struct err e;
	int size = 0;

	memset(model, 0, sizeof model);
	assert_int_equal(sqlite3_open(":memory:", &c.db), SQLITE_OK);
	spill_into(dir);
	allowance_follow_setting(&max_bytes);
	meter_begin(&m, &c);
	spill_open(f);
	for (int i = 0; i < 600; i++) {
		int at = rand_r(&seed) % FILE_BYTES, n = 1 + rand_r(&seed) % PIECE_BYTES;
		if (i % 2) {
			assert_int_equal(f->pMethods->xRead(f, piece, n, at),
					 at + n > size ? SQLITE_IOERR_SHORT_READ : SQLITE_OK);
			assert_true(memcmp(piece, model + at, (size_t)n) == 0);
			continue;
		}
		for (int k = 0; k < n; k++)
			model[at + k] = (uint8_t)(i + k / 7);
		assert_int_equal(f->pMethods->xWrite(f, model + at, n, at), SQLITE_OK);
		size = at + n > size ? at + n : size;
	}
	*ret_bytes = m.allowance.used_bytes;
	f->pMethods->xClose(f);
	assert_int_equal(m.allowance.used_bytes, 0);
	assert_int_equal(meter_end(&m, 0, &e), m.allowance.state ? ERR_LIMIT : 0);
	allowance_follow_setting(NULL);
	spill_into(NULL);
	sqlite3_close(c.db);
	free(f);
	return m.allowance.state;
}

static void temporary_files_move_to_the_disk(void **state)
{
	const char *dir = getenv("TMPDIR");
	int64_t bytes;

	(void)state;
	assert_int_equal(use_temporary_file(dir ? dir : "/tmp", false, &bytes), ALLOWANCE_OPEN);
	assert_int_equal(bytes, 1 << 20);
}

static void without_a_disk_only_a_clients_statement_fails(void **state)
{
	int64_t bytes;

	(void)state;
	assert_int_equal(use_temporary_file("/nonexistent", false, &bytes), ALLOWANCE_NO_DISK);
	assert_int_equal(use_temporary_file("/nonexistent", true, &bytes), ALLOWANCE_OPEN);
	assert_true(bytes >= FILE_BYTES);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(planning_can_be_stopped_anywhere, plan_kit_open,
						plan_kit_close),
		cmocka_unit_test(long_texts_match_as_short_ones_do),
		cmocka_unit_test(temporary_files_move_to_the_disk),
		cmocka_unit_test(without_a_disk_only_a_clients_statement_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
