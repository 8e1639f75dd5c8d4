#include "agent/sql/batch.h"
#include "agent/sql/command.h"
#include "agent/sql/names.h"
#include "common/proto/privileges.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <cmocka.h>

/* --- a text of several statements --- */

static void expect_statement(struct sql_batch *b, const char *text, uint32_t used_n, uint32_t first)
{
	struct buf out;
	struct err e = {0};

	buf_init(&out, 1000);
	assert_int_equal(batch_next(b, &out, &e), text ? 1 : 0);
	assert_string_equal(buf_str(&out), text ? text : "");
	assert_int_equal(b->used_n, used_n);
	if (used_n)
		assert_int_equal(b->used[0], first);
	buf_done(&out);
}

static void statements_end_at_semicolons_outside_of_quotes(void **state)
{
	struct sql_batch b;

	(void)state;
	assert_int_equal(batch_init(&b,
				    slice_str(";; SELECT ';' ; -- a; b\n SELECT \"a;b\" /* ; */;"
					      "CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; "
					      "SELECT CASE 1 WHEN 1 THEN 2 END; END; SELECT 3"),
				    0, NULL),
			 0);
	expect_statement(&b, "SELECT ';'", 0, 0);
	expect_statement(&b, "SELECT \"a;b\"", 0, 0);
	expect_statement(&b,
			 "CREATE TRIGGER x AFTER INSERT ON t BEGIN SELECT 1; SELECT CASE 1 WHEN 1 "
			 "THEN 2 END; END",
			 0, 0);
	expect_statement(&b, "SELECT 3", 0, 0);
	expect_statement(&b, NULL, 0, 0);
	batch_done(&b);
}

static void parameters_are_one_list_for_all_statements(void **state)
{
	struct sql_batch b;

	(void)state;
	assert_int_equal(
		batch_init(&b, slice_str("SELECT $3,$1,$3;SELECT ?,'?',?;SELECT ?"), 3, NULL), 0);
	expect_statement(&b, "SELECT ?1,?2,?1", 2, 2);
	expect_statement(&b, "SELECT ?1,'?',?2", 2, 0);
	expect_statement(&b, "SELECT ?1", 1, 2);
	batch_done(&b);
}

static void a_parameter_that_is_not_there_is_refused(void **state)
{
	static const char *const wrong[] = {"SELECT $2", "SELECT ?, ?", "SELECT :a", "SELECT $0",
					    "SELECT $99999999999999999999"};
	struct sql_batch b;
	struct buf out;
	struct err e;

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		buf_init(&out, 1000);
		assert_int_equal(batch_init(&b, slice_str(wrong[i]), 1, NULL), 0);
		assert_int_equal(batch_next(&b, &out, &e), ERR_INVALID);
		batch_done(&b);
		buf_done(&out);
	}
}

/* --- namespaces in names --- */

static bool is_namespace(void *ctx, struct slice name)
{
	(void)ctx;
	return name.n == 4 && (strncasecmp((const char *)name.p, "shop", 4) == 0 ||
			       strncasecmp((const char *)name.p, "main", 4) == 0);
}

static void expect_names(const char *sql, const char *wanted, const char *namespace)
{
	char found[SQL_NAMESPACE_MAX] = "";
	struct buf out;
	struct err e = {0};

	buf_init(&out, 1000);
	assert_int_equal(names_resolve(slice_str(sql), is_namespace, NULL, false, found, &out, &e),
			 0);
	assert_string_equal(buf_str(&out), wanted);
	assert_string_equal(found, namespace);
	buf_done(&out);
}

static void a_table_of_another_namespace_is_named_with_it(void **state)
{
	(void)state;
	expect_names("SELECT shop.t.a, t.b FROM shop.t, shop.u AS u JOIN \"shop\".v ON u.a = v.a",
		     "SELECT t.a, t.b FROM t, u AS u JOIN v ON u.a = v.a", "shop");
	expect_names("INSERT INTO shop.t(a) VALUES('shop.t')", "INSERT INTO t(a) VALUES('shop.t')",
		     "shop");
	expect_names("UPDATE shop.t SET a = 1.5", "UPDATE t SET a = 1.5", "shop");
	expect_names("CREATE TABLE IF NOT EXISTS shop.t(a REFERENCES shop.u(b))",
		     "CREATE TABLE IF NOT EXISTS t(a REFERENCES u(b))", "shop");
	expect_names("CREATE INDEX shop.i ON t(a)", "CREATE INDEX i ON t(a)", "shop");
	expect_names("DROP TABLE main.t", "DROP TABLE t", "main");
	expect_names("SELECT * FROM (SELECT 1, shop.a FROM x AS shop)",
		     "SELECT * FROM (SELECT 1, shop.a FROM x AS shop)", "");
	expect_names("SELECT * FROM other.t", "SELECT * FROM other.t", "");
}

static void a_statement_stays_inside_one_namespace(void **state)
{
	char found[SQL_NAMESPACE_MAX] = "";
	struct buf out;
	struct err e = {0};

	(void)state;
	buf_init(&out, 1000);
	assert_int_equal(names_resolve(slice_str("SELECT * FROM shop.t JOIN main.t"), is_namespace,
				       NULL, false, found, &out, &e),
			 ERR_INVALID);
	assert_non_null(strstr(e.text, "shop and main"));
	buf_done(&out);
}

static void the_type_of_a_shared_table_is_taken_out(void **state)
{
	char found[SQL_NAMESPACE_MAX] = "";
	struct buf out;

	(void)state;
	expect_names("CREATE TABLE shop.t(a) WITH (TYPE = 'SHARED')", "CREATE TABLE t(a) ", "shop");
	buf_init(&out, 1000);
	assert_int_equal(names_resolve(slice_str("CREATE TABLE t(a) WITH (TYPE = 'x')"),
				       is_namespace, NULL, false, found, &out, NULL),
			 ERR_UNSUPPORTED);
	buf_done(&out);
}

static void expect_own(const char *sql, const char *wanted)
{
	struct buf out;

	buf_init(&out, 1000);
	assert_int_equal(names_own(slice_str(sql), "notes", "al", &out, NULL), 0);
	assert_string_equal(buf_str(&out), wanted);
	buf_done(&out);
}

static void a_table_kept_per_user_is_the_users_own(void **state)
{
	(void)state;
	expect_names("CREATE TABLE shop.notes(a) WITH (TYPE = 'USER')",
		     "CREATE TABLE \"notes@\"(a) ", "shop");
	expect_own("SELECT notes.a FROM notes, t WHERE notes.a = 'notes'",
		   "SELECT notes.a FROM \"notes@al\" AS \"notes\", t WHERE notes.a = 'notes'");
	expect_own("SELECT n.a FROM t JOIN Notes AS n", "SELECT n.a FROM t JOIN \"notes@al\" AS n");
	expect_own("INSERT INTO notes(a) VALUES(1)",
		   "INSERT INTO \"notes@al\" AS \"notes\"(a) VALUES(1)");
	expect_own("CREATE INDEX i ON notes(a)", "CREATE INDEX i ON \"notes@al\"(a)");
}

static void names_with_an_at_are_for_admins(void **state)
{
	char found[SQL_NAMESPACE_MAX] = "";
	struct buf out;

	(void)state;
	buf_init(&out, 1000);
	assert_int_equal(names_resolve(slice_str("SELECT * FROM \"notes@al\""), is_namespace, NULL,
				       false, found, &out, NULL),
			 ERR_AUTH);
	assert_int_equal(names_resolve(slice_str("SELECT * FROM \"notes@al\""), is_namespace, NULL,
				       true, found, &out, NULL),
			 0);
	buf_done(&out);
}

/* --- drover's own --- */

static struct parsed_command parse(const char *sql)
{
	struct parsed_command c;
	struct err e = {0};

	assert_int_equal(command_parse(slice_str(sql), &c, &e), 0);
	return c;
}

static void users_and_rights_are_statements(void **state)
{
	struct parsed_command c =
		parse("CREATE USER IF NOT EXISTS 'al'@'%' IDENTIFIED BY 'it''s' ROLE "
		      "writer;");

	(void)state;
	assert_int_equal(c.verb, COMMAND_CREATE_USER);
	assert_true(c.if_clause);
	assert_string_equal(c.user, "al");
	assert_string_equal(c.password, "it's");
	assert_int_equal(c.role, LINK_ROLE_WRITER);
	c = parse("alter user al password ?");
	assert_true(c.password_is_param && !c.has_role && !c.password_is_hash);
	c = parse("ALTER USER al PASSWORD HASH 'QUJD' ROLE writer");
	assert_true(c.password_is_hash && c.has_role);
	assert_string_equal(c.password, "QUJD");
	c = parse("GRANT SELECT, INSERT ON shop.* TO al");
	assert_string_equal(c.namespace, "shop");
	assert_int_equal(c.privileges, PRIVILEGE_SELECT | PRIVILEGE_INSERT);
	c = parse("GRANT create view, LOCK TABLES ON `my\\_shop`.* TO al@LOCALHOST");
	assert_int_equal(c.privileges, PRIVILEGE_CREATE_VIEW | PRIVILEGE_LOCK_TABLES);
	assert_string_equal(c.namespace, "my_shop");
	assert_string_equal(c.user, "al@localhost");
	c = parse("REVOKE ALL PRIVILEGES ON *.* FROM al");
	assert_string_equal(c.namespace, "*");
	c = parse("CLUSTER TRANSFER LEADER 3");
	assert_string_equal(c.node, "3");
	c = parse("CLUSTER SET NODE 'db-2' PRIORITY 0 ZONE 'eu-1a'");
	assert_true(c.has_priority && c.priority == 0 && c.has_zone);
	assert_string_equal(c.node, "db-2");
	assert_string_equal(c.zone, "eu-1a");
	c = parse("CLUSTER SET NODE 2 ZONE ''");
	assert_true(!c.has_priority && c.has_zone && !c.zone[0]);
	c = parse("CLUSTER PIN GROUP 4 TO n2");
	assert_true(c.verb == COMMAND_CLUSTER_PIN && c.group == 4 && !c.all_groups);
	c = parse("CLUSTER UNPIN ALL");
	assert_true(c.verb == COMMAND_CLUSTER_PIN && c.all_groups && !c.node[0]);
	c = parse("FLUSH TABLES a, shop.b");
	assert_true(slice_eq(c.tables, slice_str(" a, shop.b")));
	assert_int_equal(parse("SELECT 1, 2 FROM a, system.users").verb, COMMAND_SYSTEM);
	assert_int_equal(parse("SELECT system.a FROM t AS system").verb, COMMAND_NONE);
	assert_int_equal(parse("CREATE TABLE user(a)").verb, COMMAND_NONE);
}

static void what_is_not_well_formed_says_what_was_expected(void **state)
{
	static const char *const wrong[][2] = {
		{"CREATE USER a", "password"},
		{"CREATE USER 'a b' PASSWORD 'x'", "spaces"},
		{"GRANT king ON shop TO a", "a role"},
		{"GRANT SELECT ON *.t TO a", "namespace.table"},
		{"SET PASSWORD TO RANDOM", "a password"},
		{"CREATE USER a PASSWORD 'x' RETAIN CURRENT PASSWORD", "RETAIN"},
		{"ALTER USER a RETAIN CURRENT PASSWORD", "RETAIN"},
		{"ALTER USER a PASSWORD 'x' DISCARD OLD PASSWORD", "two statements"},
		{"CLUSTER DANCE", "LIST"},
		{"CLUSTER SET NODE n1", "PRIORITY or ZONE"},
		{"CLUSTER SET NODE n1 PRIORITY -1", "0 to 100"},
		{"CLUSTER SET NODE n1 ZONE 'a b'", "letters"},
		{"CLUSTER PIN GROUP 1", "TO"},
		{"CLUSTER PIN ALL TO ''", "node"},
		{"DROP USER a b", "end of statement"},
		{"KILL x", "session id"},
		{"FLUSH TABLES a WITH READ LOCK", "MySQL protocol"},
	};
	struct parsed_command c;
	struct err e;

	(void)state;
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		assert_int_equal(command_parse(slice_str(wrong[i][0]), &c, &e), ERR_INVALID);
		assert_non_null(strstr(e.text, wrong[i][1]));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(statements_end_at_semicolons_outside_of_quotes),
		cmocka_unit_test(parameters_are_one_list_for_all_statements),
		cmocka_unit_test(a_parameter_that_is_not_there_is_refused),
		cmocka_unit_test(a_table_of_another_namespace_is_named_with_it),
		cmocka_unit_test(a_statement_stays_inside_one_namespace),
		cmocka_unit_test(the_type_of_a_shared_table_is_taken_out),
		cmocka_unit_test(a_table_kept_per_user_is_the_users_own),
		cmocka_unit_test(names_with_an_at_are_for_admins),
		cmocka_unit_test(users_and_rights_are_statements),
		cmocka_unit_test(what_is_not_well_formed_says_what_was_expected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
