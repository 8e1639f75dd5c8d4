/* Ids that number themselves, as other databases spell them. */
#include "agent/store/sqlite/increment.h"
#include "tests/unit/kits/store_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void assert_reworded(const char *text, const char *expected)
{
	struct buf b;

	buf_init(&b, 1000);
	bool changed = increment_reword(slice_str(text), &b);
	assert_string_equal(changed ? buf_str(&b) : "same", expected);
	buf_done(&b);
}

static void columns_that_count_become_integers(void **state)
{
	(void)state;
	assert_reworded("CREATE TABLE t(id int auto_increment primary key, v TEXT)",
			"CREATE TABLE t(id INTEGER primary key, v TEXT)");
	assert_reworded("create table if not exists main.\"t t\" (v varchar(9), `id` BIGINT(20) "
			"UNSIGNED NOT NULL AUTO_INCREMENT, PRIMARY KEY (id)); SELECT 1",
			"create table if not exists main.\"t t\" (v varchar(9), `id` INTEGER NOT "
			"NULL , PRIMARY KEY (id)); SELECT 1");
	assert_reworded("CREATE TABLE t(id SERIAL PRIMARY KEY)",
			"CREATE TABLE t(id INTEGER PRIMARY KEY)");
	assert_reworded("CREATE TABLE t(id AUTO_INCREMENT PRIMARY KEY)",
			"CREATE TABLE t(id INTEGER PRIMARY KEY)");
	assert_reworded("CREATE TABLE t(id int/**/auto_increment)",
			"CREATE TABLE t(id INTEGER/**/)");
}

static void the_words_elsewhere_mean_nothing(void **state)
{
	(void)state;
	assert_reworded("CREATE TABLE t(id INTEGER PRIMARY KEY, auto_increment INT, serial TEXT)",
			"same");
	assert_reworded("CREATE TABLE t(id INT, -- int auto_increment\n"
			" v TEXT DEFAULT 'int auto_increment', CHECK (v <> 'serial'))",
			"same");
	assert_reworded("CREATE TABLE t(a TEXT, b \"int auto_increment\")", "same");
	assert_reworded("CREATE TABLE auto_increment AS SELECT 1 AS serial", "same");
	assert_reworded("INSERT INTO t(id int auto_increment)", "same");
	assert_reworded("CREATE TABLE t(id int auto_increment", "CREATE TABLE t(id INTEGER ");
	assert_reworded("CREATE TABLE t(", "same");
	assert_reworded("", "same");
}

static int set_up(void **state)
{
	struct rig *g = malloc(sizeof *g);

	rig_open(g, NULL);
	*state = g;
	return 0;
}

static int tear_down(void **state)
{
	rig_close(*state);
	free(*state);
	return 0;
}

static void ids_number_themselves_on_every_node(void **state)
{
	struct rig *g = *state;

	rig_must(g, "CREATE TABLE a(id int auto_increment primary key, v TEXT)");
	rig_must(g, "CREATE TABLE b(id INT NOT NULL AUTO_INCREMENT, v TEXT, PRIMARY KEY(id)); "
		    "INSERT INTO b(v) VALUES('x'), ('y')");
	rig_must(g, "INSERT INTO a(v) VALUES('x'), ('y')");
	rig_must(g, "SELECT sum(id) FROM a");
	assert_int_equal(rig_value(g).i, 3);
	rig_must(g, "SELECT sum(id) FROM b");
	assert_int_equal(rig_value(g).i, 3);
	rig_refused(g, "CREATE TABLE c(id INT NOT NULL AUTO_INCREMENT, !)", ERR_SQL, "\"!\"");
	rig_same(g);
}

static void what_was_stored_comes_back_as_it_was(void **state)
{
	static const uint32_t restoring[] = {SQL_BRIEF, SQL_NO_FOREIGN_KEYS};
	struct rig *g = *state;

	for (size_t i = 0; i < 2; i++) {
		g->sql.flags = restoring[i];
		rig_must(g, "CREATE TABLE t(id int auto_increment primary key, v TEXT)");
		rig_must(g, "INSERT INTO t VALUES(NULL, 'x'), (NULL, 'y'), ('z', 'z')");
		g->sql.flags = 0;
		rig_must(g, "SELECT count(*) FROM t WHERE id IS NULL");
		assert_int_equal(rig_value(g).i, 2);
		rig_same(g);
		rig_must(g, "DROP TABLE t");
	}
}

#define T(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(columns_that_count_become_integers),
		cmocka_unit_test(the_words_elsewhere_mean_nothing),
		T(ids_number_themselves_on_every_node),
		T(what_was_stored_comes_back_as_it_was),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
