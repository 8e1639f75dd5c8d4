/* The planner without a connection, a socket or a store: MySQL statements in, plans out. The plans
 * run in an in-memory SQLite database, from which the table definitions are read back. */
#include "agent/mysql/session/plans.h"
#include "agent/mysql/session/session.h"
#include "agent/planner/context/param.h"
#include "agent/planner/error.h"
#include "agent/store/base/errors.h"
#include "common/mysql/hint.h"
#include "common/proto/privileges.h"
#include "tests/unit/kits/plan_kit.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

/* What the last statement became and returned. */
static struct plan plan;
static struct buf out;

static int plan_in(struct plan_context c, const char *sql, struct err *e)
{
	size_t at = 0;

	((struct session *)c.ctx)->known = false;
	return plan_next(&plan, slice_str(sql), &at, &c, e);
}

static struct plan_context context_of(struct session *s)
{
	return (struct plan_context){.session = &s->context, .catalog = plan_kit_catalog, .ctx = s};
}

/* Replaces the output with the error that a client would get. */
static void fail_with(struct err *e)
{
	mysql_error_of(e, &plan, "main", NULL, false);
	buf_clear(&out);
	buf_printf(&out, "%u %s", e->detail.number, e->text);
}

static bool execute(struct session *s, unsigned i)
{
	struct err e;
	struct slice text = plan_statement(&plan, i);
	sqlite3_stmt *stmt = NULL;
	int rc = sqlite3_prepare_v2(s->db, (const char *)text.p, (int)text.n, &stmt, NULL);

	for (uint32_t k = 0; rc == SQLITE_OK && k < s->context.params_n; k++)
		rc = sqlite3_bind_int64(stmt, (int)k + 1, s->context.params[k].value.i);
	while ((rc == SQLITE_OK || rc == SQLITE_ROW) && (rc = sqlite3_step(stmt)) == SQLITE_ROW)
		if (i + 1 != plan.warned && (plan.kind == PLAN_READ || plan.columns_n))
			plan_kit_append_row(stmt, &out);
	if (rc != SQLITE_DONE) {
		errors_take(s->db, ERR_SQL, &e);
		fail_with(&e);
	}
	sqlite3_finalize(stmt);
	return rc == SQLITE_DONE;
}

/* Plans and runs one statement. Returns its rows, "1,x;2,y;", or its error, "1054 Unknown …". */
static const char *run_in(struct plan_context c, const char *sql)
{
	struct session *s = c.ctx;
	struct err e;
	int rc = plan_in(c, sql, &e);
	bool ok = true;

	buf_clear(&out);
	if (rc < 0) {
		fail_with(&e);
		return buf_str(&out);
	}
	if (rc != PLAN_DONE)
		fail_msg("not planned: %s", sql);
	assert_int_equal(sqlite3_exec(s->db, "BEGIN", NULL, NULL, NULL), SQLITE_OK);
	for (unsigned i = 0; ok && i < plan.statements_n; i++)
		ok = execute(s, i);
	assert_int_equal(sqlite3_exec(s->db, ok ? "COMMIT" : "ROLLBACK", NULL, NULL, NULL),
			 SQLITE_OK);
	return buf_str(&out);
}

#define EXPECT(sql, result) assert_string_equal(run_in(context_of(*state), sql), result)
#define RUN(sql) EXPECT(sql, "")

/* The last plan's columns: "alias=table.column type(length,scale) [not null]; …". */
static const char *columns(void)
{
	buf_clear(&out);
	for (uint32_t i = 0; i < plan.columns_n; i++) {
		const struct plan_column *c = &plan.columns[i];
		buf_printf(&out, "%s%.*s", i ? "; " : "", (int)c->name.n, c->name.p);
		if (c->original.n)
			buf_printf(&out, "=%.*s.%.*s", (int)c->original_table.n,
				   c->original_table.p, (int)c->original.n, c->original.p);
		buf_printf(&out, " %s(%u,%u)%s", my_type_name(c->type), c->type.length,
			   c->type.scale, c->flags & MY_NOT_NULL ? " not null" : "");
	}
	return buf_str(&out);
}

static int open_shop(void **state)
{
	if (plan_kit_open(state))
		return -1;
	struct session *s = *state;
	s->context.functions = s->context.reads_here = true;
	plan_init(&plan);
	buf_init(&out, 1 << 20);
	RUN("CREATE TABLE customer (id INT AUTO_INCREMENT PRIMARY KEY, "
	    "name VARCHAR(8) COLLATE utf8mb4_general_ci NOT NULL, "
	    "level ENUM('low', 'high') NOT NULL DEFAULT 'low', UNIQUE KEY by_name (name))");
	RUN("CREATE TABLE sale (id INT PRIMARY KEY, customer INT, price DECIMAL(6,2), day DATE, "
	    "CONSTRAINT positive CHECK (price > 0))");
	RUN("INSERT INTO customer (name, level) VALUES ('Ann', 'high'), ('Bob', DEFAULT), "
	    "('Cy', 'low')");
	RUN("INSERT INTO sale VALUES (1, 1, 10.25, '2024-1-31'), (2, 1, 4.5, '2024-02-01'), "
	    "(3, 2, 1, 20240301)");
	return 0;
}

static int close_shop(void **state)
{
	plan_done(&plan);
	buf_done(&out);
	return plan_kit_close(state);
}

static void queries_return_what_mysql_returns(void **state)
{
	EXPECT("SELECT id FROM customer WHERE name = 'ANN '", "1;");
	EXPECT("SELECT name FROM customer ORDER BY level DESC, name DESC LIMIT 2", "Ann;Cy;");
	EXPECT("SELECT name, COUNT(s.id), CONCAT(SUM(price)) FROM customer c LEFT JOIN sale s "
	       "ON s.customer = c.id GROUP BY name ORDER BY name",
	       "Ann,2,14.75;Bob,1,1.00;Cy,0,NULL;");
	EXPECT("SELECT customer, COUNT(*) FROM sale GROUP BY customer WITH ROLLUP",
	       "1,2;2,1;NULL,3;");
	EXPECT("SELECT day + INTERVAL 1 MONTH FROM sale WHERE day < '2024-2-1'", "2024-02-29;");
	EXPECT("SELECT id FROM customer WHERE id > ALL (SELECT customer FROM sale)", "3;");
	EXPECT("WITH paid AS (SELECT customer FROM sale) SELECT id FROM customer EXCEPT "
	       "SELECT * FROM paid",
	       "3;");
	EXPECT("SELECT id, RANK() OVER (ORDER BY price) FROM sale ORDER BY id", "1,3;2,2;3,1;");
	assert_int_equal(plan.kind, PLAN_READ);
}

static void result_columns_are_described(void **state)
{
	EXPECT("SELECT c.name AS who, level, price, day FROM customer c JOIN sale ON 0", "");
	assert_string_equal(columns(), "who=customer.name varchar(8,0) not null; "
				       "level=customer.level enum(4,0) not null; "
				       "price=sale.price decimal(6,2); day=sale.day date(10,0)");
	EXPECT("SELECT COUNT(*), SUM(price) FROM sale WHERE 0", "0,NULL;");
	assert_string_equal(columns(), "COUNT(*) bigint(21,0) not null; SUM(price) decimal(28,2)");
	EXPECT("SELECT name FROM sale LEFT JOIN customer ON 0 LIMIT 1", "NULL;");
	assert_string_equal(columns(), "name=customer.name varchar(8,0)");
}

static void bad_queries_get_mysql_errors(void **state)
{
	EXPECT("SELECT id FROM sale WHERE cost", "1054 Unknown column 'cost' in 'where clause'");
	EXPECT("SELECT id FROM sale, customer", "1052 Column 'id' in field list is ambiguous");
	EXPECT("SELECT 1 FROM sale, sale", "1066 Not unique table/alias: 'sale'");
	EXPECT("SELECT * FROM missing", "1146 Table 'main.missing' doesn't exist");
	EXPECT("SELECT 1 UNION SELECT 1, 2",
	       "1222 The used SELECT statements have a different number of columns");
	EXPECT("SELECT (SELECT id FROM sale)", "1242 Subquery returns more than 1 row");
}

static void rows_are_inserted_updated_and_deleted(void **state)
{
	RUN("INSERT INTO customer (name) VALUES ('Di')");
	assert_int_equal(plan.kind, PLAN_WRITE);
	assert_int_equal(plan.ids, IDS_NUMBERED);
	RUN("INSERT INTO customer (name, level) VALUES ('bob', 2) "
	    "ON DUPLICATE KEY UPDATE level = VALUES(level)");
	EXPECT("SELECT * FROM customer WHERE id IN (2, 4)", "2,Bob,high;4,Di,low;");
	RUN("INSERT INTO sale (id, price) SELECT id + 10, price / 3 FROM sale WHERE id = 1");
	RUN("REPLACE INTO sale VALUES (3, 3, '2.555', NULL)");
	EXPECT("SELECT id, price FROM sale WHERE id > 2", "3,2.56;11,3.42;");
	/* Each assignment sees those before it. */
	RUN("UPDATE sale SET price = 7, customer = price + 1 WHERE id = 11");
	EXPECT("DELETE FROM sale WHERE id = 11 RETURNING id, customer", "11,8;");
	RUN("DELETE FROM sale ORDER BY price DESC LIMIT 1");
	EXPECT("SELECT id FROM sale", "2;3;");
	RUN("UPDATE sale JOIN customer c ON c.id = customer SET price = 9 WHERE name = 'cy'");
	RUN("DELETE sale FROM sale JOIN customer c ON c.id = customer WHERE level = 'high'");
	EXPECT("SELECT id, CONCAT(price) FROM sale", "3,9.00;");
}

static void bad_values_are_rejected_or_truncated(void **state)
{
	EXPECT("INSERT INTO customer (name) VALUES ('Ed'), ('Maximilian')",
	       "1406 Data too long for column 'name' at row 2");
	EXPECT("INSERT INTO customer (name) VALUES (NULL)", "1048 Column 'name' cannot be null");
	EXPECT("INSERT INTO customer (level) VALUES ('low')",
	       "1364 Field 'name' doesn't have a default value");
	EXPECT("INSERT INTO sale VALUES (9)",
	       "1136 Column count doesn't match value count at row 1");
	EXPECT("UPDATE sale SET price = price * 1000",
	       "1264 Out of range value for column 'price' at row 1");
	assert_memory_equal(run_in(context_of(*state), "UPDATE sale SET price = 0"),
			    "4025 CONSTRAINT `positive` failed", 33);
	assert_memory_equal(run_in(context_of(*state), "INSERT INTO customer SET name = 'ANN'"),
			    "1062 Duplicate entry", 20);
	RUN("INSERT IGNORE INTO customer (name) VALUES ('Maximilian')");
	assert_non_null(plan.notes);
	assert_int_equal(plan.notes->number, 1265);
	EXPECT("SELECT name FROM customer WHERE id > 3", "Maximili;");
}

static void definitions_are_created_altered_and_dropped(void **state)
{
	RUN("ALTER TABLE sale MODIFY price DECIMAL(6,1), ADD note CHAR(2) DEFAULT 'ok' AFTER id, "
	    "DROP day");
	assert_true(plan.defines);
	EXPECT("SELECT * FROM sale WHERE id = 1", "1,ok,1,10.3;");
	RUN("CREATE VIEW big AS SELECT id, price FROM sale WHERE price > 4");
	RUN("UPDATE big SET price = 5 WHERE id > 1");
	EXPECT("SELECT id FROM sale WHERE price = 5", "2;");
	RUN("CREATE TABLE sold AS SELECT id FROM big");
	RUN("CREATE TRIGGER log AFTER INSERT ON sale FOR EACH ROW INSERT INTO sold VALUES "
	    "(NEW.id)");
	RUN("INSERT INTO sale (id) VALUES (7)");
	EXPECT("SELECT id FROM sold", "1;2;7;");
	RUN("CREATE FUNCTION twice (n INT) RETURNS INT RETURN n * 2");
	EXPECT("SELECT twice(id) FROM sold", "2;4;14;");
	RUN("DROP VIEW big");
	RUN("RENAME TABLE customer TO client");
	EXPECT("SHOW TABLES", "client;sale;sold;");
}

static void bad_definitions_get_mysql_errors(void **state)
{
	EXPECT("CREATE TABLE t (a INT, A INT)", "1060 Duplicate column name 'A'");
	EXPECT("CREATE TABLE t (a INT, KEY (b))", "1072 Key column 'b' doesn't exist in table");
	EXPECT("CREATE TABLE t (a INT DEFAULT 'x')", "1067 Invalid default value for 'a'");
	EXPECT("CREATE TABLE sale (a INT)", "1050 Table 'sale' already exists");
	EXPECT("ALTER TABLE sale DROP cost", "1091 Can't DROP COLUMN `cost`; check that it exists");
	EXPECT("CREATE INDEX by_name ON customer (level)", "1061 Duplicate key name 'by_name'");
	RUN("DROP TABLE IF EXISTS missing");
	assert_non_null(plan.notes);
	assert_int_equal(plan.notes->number, 1051);
}

static void show_reports_the_mysql_definitions(void **state)
{
	EXPECT("DESCRIBE customer", "id,int(11),NO,PRI,NULL,auto_increment;"
				    "name,varchar(8),NO,UNI,NULL,;"
				    "level,enum('low','high'),NO,,low,;");
	EXPECT("SHOW CREATE TABLE sale",
	       "sale,CREATE TABLE `sale` (\n"
	       "  `id` int(11) NOT NULL,\n"
	       "  `customer` int(11) DEFAULT NULL,\n"
	       "  `price` decimal(6,2) DEFAULT NULL,\n"
	       "  `day` date DEFAULT NULL,\n"
	       "  PRIMARY KEY (`id`),\n"
	       "  CONSTRAINT `positive` CHECK (`price` > 0)\n"
	       ") ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;");
	EXPECT("SHOW VARIABLES LIKE 'autocommit'", "autocommit,ON;");
	EXPECT("SELECT index_name, column_name FROM information_schema.statistics "
	       "WHERE table_schema = 'main' AND table_name = 'customer' ORDER BY 2",
	       "PRIMARY,id;by_name,name;");
}

/* Checks the result, and returns whether the plan has a row for the table customer. */
static bool lists_customer(void **state, const char *condition, const char *result)
{
	char sql[300];

	snprintf(sql, sizeof sql,
		 "SELECT DISTINCT table_name FROM information_schema.tables WHERE %s", condition);
	EXPECT(sql, result);
	return slice_has(plan_statement(&plan, 0), "customer");
}

static void information_schema_has_only_rows_that_can_match(void **state)
{
	static const char *const narrow[] = {
		"table_name COLLATE utf8mb4_bin IN ('x', 'sale')",
		"table_name = 'SÁLE ' COLLATE utf8mb4_general_ci",
		"'sale' = BINARY table_name",
		"CAST(table_name AS BINARY) <=> 'sale'",
		"CONVERT(table_name USING utf8mb4) LIKE BINARY 'sa%'",
		"UPPER(table_name) = UPPER('sale')",
		"table_name = 'x' OR (table_schema = 'main' AND table_name = 'sale')",
		"table_name = 'sale' AND table_name LIKE '%'",
	};
	static const char *const wide[] = {
		"table_name = 'x' OR LENGTH(table_name) = 4",
		"table_name IN ('x', CONCAT('sa', 'le'))",
		"CAST(table_name AS CHAR(2)) = 'sa'",
		"BINARY table_name NOT LIKE 'c%'",
		"'sale' LIKE table_name",
		"table_schema = 'x' OR table_name = 'sale'",
	};

	for (size_t i = 0; i < sizeof narrow / sizeof *narrow; i++)
		if (lists_customer(state, narrow[i], "sale;"))
			fail_msg("not narrowed: %s", narrow[i]);
	for (size_t i = 0; i < sizeof wide / sizeof *wide; i++)
		assert_true(lists_customer(state, wide[i], "sale;"));
	assert_false(lists_customer(state, "TABLE_SCHEMA COLLATE utf8_bin IN ('x')", ""));
}

static void a_later_table_does_not_hide_an_outer_one_from_on(void **state)
{
	RUN("CREATE TABLE p (id INT PRIMARY KEY)");
	RUN("INSERT INTO p VALUES (1), (2)");
	EXPECT("SELECT (SELECT GROUP_CONCAT(a.id) FROM p a JOIN p b ON a.id = x.id AND b.id = 1, p "
	       "x "
	       "WHERE x.id = 2) FROM p x WHERE x.id = 1",
	       "1;");
}

static const char *only_main(void *ctx, size_t i)
{
	(void)ctx;
	return i ? NULL : "main";
}

static void create_children(void **state, unsigned from, unsigned to)
{
	char sql[200];

	((struct session *)*state)->context.databases = only_main;
	for (unsigned i = from; i < to; i++) {
		snprintf(sql, sizeof sql,
			 "CREATE TABLE t%u (id INT PRIMARY KEY, c%u INT, "
			 "CONSTRAINT fk%u FOREIGN KEY (c%u) REFERENCES %s (id))",
			 i, i, i, i, i == 7 ? "sale" : "customer");
		RUN(sql);
	}
}

#define T "information_schema.tables t"
#define C "information_schema.columns c"
#define K "information_schema.key_column_usage k"
#define R "information_schema.referential_constraints r"

static void the_plan_for_one_table_does_not_grow_with_the_others(void **state)
{
	static const char *const queries[][2] = {
		{"SELECT column_name FROM " T " JOIN " C " ON c.table_schema = t.table_schema AND "
		 "c.table_name = t.table_name WHERE t.table_name = 't7' ORDER BY 1",
		 "c7;id;"},
		{"SELECT column_name FROM " C ", " T
		 " WHERE BINARY t.table_name = c.table_name AND "
		 "t.table_name LIKE 't7' ORDER BY 1",
		 "c7;id;"},
		{"SELECT column_name FROM " T " LEFT JOIN " C " USING (table_name) "
		 "WHERE t.table_name IN ('t7', 'none') ORDER BY 1",
		 "c7;id;"},
		{"SELECT table_type FROM " C " RIGHT JOIN " T " ON c.table_name = 'none' "
		 "WHERE t.table_name = 't7'",
		 "BASE TABLE;"},
		{"SELECT column_name, r.referenced_table_name FROM " K " JOIN " R " ON "
		 "r.constraint_name = k.constraint_name WHERE k.table_name = 't7'",
		 "c7,sale;"},
		{"SELECT column_name FROM " R " JOIN " K
		 " USING (constraint_schema, constraint_name) "
		 "WHERE r.table_name = 't7'",
		 "c7;"},
		{"SELECT column_name FROM " T " JOIN " K " ON k.table_name = t.table_name JOIN " R
		 " ON r.constraint_name = k.constraint_name WHERE t.table_name = 't7'",
		 "c7;"},
		{"SELECT table_name FROM " K " WHERE referenced_table_name = 'sale'", "t7;"},
		{"SELECT table_name FROM " C " WHERE column_name = 'C7'", "t7;"},
		{"SHOW TABLES LIKE 't7'", "t7;"},
	};
	size_t bytes[sizeof queries / sizeof *queries];

	create_children(state, 7, 8);
	for (size_t i = 0; i < sizeof bytes / sizeof *bytes; i++) {
		EXPECT(queries[i][0], queries[i][1]);
		bytes[i] = plan_statement(&plan, 0).n;
	}
	create_children(state, 65, 85);
	for (size_t i = 0; i < sizeof bytes / sizeof *bytes; i++) {
		EXPECT(queries[i][0], queries[i][1]);
		if (plan_statement(&plan, 0).n != bytes[i])
			fail_msg("it has grown: %s", queries[i][0]);
	}
}

static void joins_of_information_schema_lose_no_rows(void **state)
{
	char sql[3000] = "CREATE TABLE wide (id INT";

	create_children(state, 7, 9);
	/* The condition of an outer join does not restrict its preserved side. */
	EXPECT("SELECT t.table_name, column_name FROM " T " LEFT JOIN " C " ON c.table_name = "
	       "t.table_name AND t.table_name = 't7' AND column_name = 'id' ORDER BY 1",
	       "customer,NULL;sale,NULL;t7,id;t8,NULL;");
	EXPECT("SELECT count(*) FROM " C " RIGHT JOIN " T " ON t.table_name = c.table_name AND "
	       "c.table_name = 't7'",
	       "5;");
	EXPECT("SELECT t.table_name FROM " T " LEFT JOIN " R " ON r.table_name = t.table_name "
	       "WHERE r.constraint_name = 'fk7' OR r.constraint_name IS NULL ORDER BY 1",
	       "customer;sale;t7;");
	EXPECT("SELECT count(*) FROM " T " JOIN " C " ON c.table_name = t.table_name OR "
	       "column_name = 'day' WHERE t.table_name = 't7'",
	       "3;");
	EXPECT("SELECT count(*) FROM " K " JOIN information_schema.key_column_usage o ON "
	       "o.referenced_table_name <=> k.referenced_table_name WHERE k.table_name = 'sale'",
	       "5;");
	EXPECT("SELECT column_name FROM " R " JOIN " C " ON c.table_name = r.referenced_table_name "
	       "WHERE r.table_name = 't7' ORDER BY 1",
	       "customer;day;id;price;");

	RUN("CREATE TABLE `s\xc3\xa1"
	    "le` (n INT)");
	EXPECT("SELECT count(*) FROM " T " JOIN " C " ON c.table_name = t.table_name "
	       "WHERE t.table_name = 'sale'",
	       "5;");

	/* More values than are listed. */
	for (unsigned i = 0; i < 200; i++)
		snprintf(sql + strlen(sql), sizeof sql - strlen(sql), ", c%u INT", 199 - i);
	RUN(strcat(sql, ")"));
	EXPECT("SELECT k.table_name FROM " C " JOIN " K " ON k.column_name = c.column_name "
	       "WHERE c.table_name = 'wide' AND c.column_name <> 'id' ORDER BY 1",
	       "t7;t8;");
}

static bool may_only_select(void *ctx, struct slice account, struct slice database,
			    struct slice table, uint32_t *ret_privileges)
{
	(void)ctx, (void)account, (void)database, (void)table;
	*ret_privileges = PRIVILEGE_SELECT;
	return true;
}

static void the_session_state_is_an_input(void **state)
{
	struct session *s = *state;
	struct param param = {.type = TYPE_LONGLONG, .value = value_int(2)};
	struct value ansi = value_text(slice_str("ANSI"));
	struct plan_context c = context_of(s);
	struct temporaries none = {0};
	struct locked locked;
	struct err e;

	s->context.params = &param;
	s->context.params_n = 1;
	EXPECT("SELECT name FROM customer WHERE id = ?", "Bob;");
	assert_int_equal(plan.params_n, 1);
	s->context.params_n = 0;

	EXPECT("SELECT \"name\" FROM customer WHERE id = 1", "name;");
	assert_int_equal(variables_set(&s->variables, slice_str("sql_mode"), &ansi, &e), 0);
	EXPECT("SELECT \"name\" || '!' FROM customer WHERE id = 1", "Ann!;");

	locked_init(&locked);
	strcpy(locked.database, "main");
	buf_append(&locked.names, "rsale", sizeof "rsale");
	c.locked = &locked;
	c.temporaries = &none;
	assert_string_equal(run_in(c, "SELECT COUNT(*) FROM sale"), "3;");
	assert_string_equal(run_in(c, "SELECT * FROM customer"),
			    "1100 Table 'customer' was not locked with LOCK TABLES");
	assert_string_equal(run_in(c, "DELETE FROM sale"),
			    "1099 Table 'sale' was locked with a READ lock and can't be updated");
	locked_done(&locked);

	s->context.privileges = may_only_select;
	EXPECT("SELECT COUNT(*) FROM sale", "3;");
	EXPECT("DELETE FROM sale",
	       "1142 DELETE command denied to user 'me'@'localhost' for table `main`.`sale`");
}

static const struct catalog *not_read_yet(void *ctx, const char *database)
{
	(void)ctx;
	(void)database;
	return NULL;
}

/* The planner reads nothing and waits for nothing: it returns such work to its caller. */
static void what_needs_io_is_left_to_the_caller(void **state)
{
	struct session *s = *state;
	struct plan_context c = context_of(s);
	struct value granted = value_int(1);
	struct err e;

	assert_int_equal(plan_in(c, "SELECT GET_LOCK('a', 5)", &e), PLAN_DONE);
	assert_int_equal(plan.kind, PLAN_SESSION);
	s->context.answers = &granted;
	s->context.answers_n = 1;
	EXPECT("SELECT GET_LOCK('a', 5)", "1;");
	assert_int_equal(plan_in(c, "PRAGMA user_version", &e), PLAN_NOT);
	c.catalog = not_read_yet;
	assert_int_equal(plan_in(c, "SELECT * FROM shop.sale", &e), PLAN_WAITS);
	assert_string_equal(plan.database, "shop");
}

/* Does the plan let the store count a key's rows before it runs the query? */
static bool counts_rows(struct session *s, const char *sql)
{
	struct err e;

	assert_int_equal(plan_in(context_of(s), sql, &e), PLAN_DONE);
	struct slice text = plan_statement(&plan, 0);
	return memmem(text.p, text.n, HINT_KEY, strlen(HINT_KEY)) != NULL;
}

static void a_range_is_counted_only_if_another_key_could_give_the_order(void **state)
{
	((struct session *)*state)->context.format_2 = true;
	RUN("CREATE TABLE t (id INT PRIMARY KEY, day DATE, price INT, KEY (day))");
	assert_true(counts_rows(*state, "SELECT * FROM t WHERE id BETWEEN 1 AND 9 ORDER BY day"));
	assert_false(
		counts_rows(*state, "SELECT * FROM t WHERE id BETWEEN 1 AND 9 ORDER BY price"));
	assert_false(counts_rows(*state, "SELECT * FROM t WHERE id BETWEEN 1 AND 9"));
}

static struct session *with_all_features(void **state)
{
	struct session *s = *state;

	s->context.format_2 = s->context.typed = true;
	return s;
}

static bool is_packed(struct session *s, const char *sql)
{
	struct err e;

	assert_int_equal(plan_in(context_of(s), sql, &e), PLAN_DONE);
	return plan.values;
}

static void the_sql_of_an_insert_does_not_depend_on_its_literal_rows(void **state)
{
	struct session *s = with_all_features(state);
	char first[1024];

	RUN("CREATE TABLE t (i INT, d DECIMAL(6,2), f DOUBLE, at TIMESTAMP NULL, s TEXT, b BLOB, "
	    "flag BIT)");
	assert_true(
		is_packed(s, "INSERT INTO t VALUES (1,1,1,NULL,'','',0), (2,2,2,NULL,'','',0)"));
	slice_copy(plan_statement(&plan, 0), first, sizeof first);
	assert_true(is_packed(s, "INSERT INTO t VALUES (NULL,NULL,NULL,NULL,NULL,NULL,NULL),"
				 "(-1,-1.25,-1e-9,'2024-02-29 01:02:03','it\\'s\\n',0x00ff,b'1'),"
				 "('7','0.5',.5,20240229,5,_binary '\\0',_binary '\\0')"));
	assert_true(slice_eq(plan_statement(&plan, 0), slice_str(first)));
	assert_int_equal(plan.descriptors[0].rows_n, 3);
	assert_true(plan.descriptors[0].traits & TRAIT_BULK);
	assert_true(
		is_packed(s, "INSERT INTO t (i,d,at) VALUES (1,DEFAULT,NOW()), (2,DEFAULT,NOW())"));
	assert_false(is_packed(s, "INSERT INTO t (i) VALUES (1), (0+0)"));

	RUN("CREATE TRIGGER b BEFORE INSERT ON t FOR EACH ROW SET NEW.s = MD5(NEW.i)");
	assert_true(is_packed(s, "INSERT INTO t (i) VALUES (1), (2)"));
	assert_false(plan.descriptors[0].traits & TRAIT_BULK);
	s->context.typed = false;
	assert_false(is_packed(s, "INSERT INTO t (i) VALUES (1), (2)"));
}

static void malformed_packed_rows_are_an_error(void **state)
{
	static const char *const arguments[] = {"x'00',0", "x'00',1018",  "x'000000',2",
						"x'09',1", "x'0305ff',1", "x'',1",
						"NULL,1",  "x'00'"};
	sqlite3 *db = ((struct session *)*state)->db;
	char sql[64];

	assert_int_equal(sqlite3_exec(db, "SELECT * FROM ` packed`(x'0000',2)", NULL, NULL, NULL),
			 SQLITE_OK);
	for (size_t i = 0; i < sizeof arguments / sizeof *arguments; i++) {
		snprintf(sql, sizeof sql, "SELECT * FROM ` packed`(%s)", arguments[i]);
		assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_ERROR);
	}
}

/* How often the statement's SQL calls one of drover's functions. */
static unsigned calls_in(struct session *s, const char *sql)
{
	unsigned n = 0;
	struct err e;

	assert_int_equal(plan_in(context_of(s), sql, &e), PLAN_DONE);
	for (const char *at = buf_str(&plan.sql); (at = strstr(at, "my_")); at++)
		n++;
	return n;
}

static void a_before_trigger_adds_no_calls_for_columns_that_it_does_not_name(void **state)
{
	struct session *s = with_all_features(state);

	RUN("CREATE TABLE narrow (a TEXT, b TEXT)");
	RUN("CREATE TABLE wide (a TEXT, b TEXT, c INT NOT NULL, d TEXT NOT NULL, e INT DEFAULT 1)");
	RUN("CREATE TRIGGER ni BEFORE INSERT ON narrow FOR EACH ROW SET NEW.b = UPPER(NEW.a)");
	RUN("CREATE TRIGGER wi BEFORE INSERT ON wide FOR EACH ROW SET NEW.b = UPPER(NEW.a)");
	RUN("CREATE TRIGGER nu BEFORE UPDATE ON narrow FOR EACH ROW SET NEW.b = UPPER(NEW.a)");
	RUN("CREATE TRIGGER wu BEFORE UPDATE ON wide FOR EACH ROW SET NEW.b = UPPER(NEW.a)");
	assert_int_equal(calls_in(s, "INSERT INTO wide (a, c, d) VALUES ('x', 1, 'y')"),
			 calls_in(s, "INSERT INTO narrow (a) VALUES ('x')"));
	assert_int_equal(calls_in(s, "UPDATE wide SET a = 'x', c = 1, d = 'y'"),
			 calls_in(s, "UPDATE narrow SET a = 'x'"));
}

/* A session whose catalog becomes outdated after some lookups. */
struct outdating {
	struct mysql_session session; /* must be first */
	struct session *kit;
	int lookups_left;
};

static const struct catalog *outdating_catalog(void *ctx, const char *database)
{
	struct outdating *o = ctx;

	return o->lookups_left-- > 0 ? plan_kit_catalog(o->kit, database) : NULL;
}

static void a_schema_change_during_planning_does_not_change_the_plan(void **state)
{
	static const char *const statements[] = {
		"ALTER TABLE customer COMMENT 'changed'",
		"CREATE INDEX by_level ON customer (level)",
		"UPDATE IGNORE sale SET price = 2 ORDER BY day",
		"SHOW COLUMNS FROM names",
	};
	static struct outdating o;
	struct plan_context c = context_of(o.kit = *state);
	struct err e;

	RUN("CREATE VIEW names AS SELECT name FROM customer");
	RUN("CREATE TRIGGER t AFTER UPDATE ON sale FOR EACH ROW DELETE FROM customer");
	o.kit->known = false;
	o.session.variables.read_consistency = SQL_SESSION;
	c.catalog = outdating_catalog;
	c.ctx = &o;
	for (size_t i = 0; i < sizeof statements / sizeof statements[0]; i++)
		for (int lookups = 100; lookups > 0; lookups--) {
			struct lexer l = {.p = (const uint8_t *)statements[i]};
			l.end = l.p + strlen(statements[i]);
			o.lookups_left = lookups;
			assert_int_equal(plans_next(NULL, &plan, &l, &c, &e), PLAN_DONE);
			if (lookups < 100)
				assert_string_equal(buf_str(&plan.sql), buf_str(&out));
			buf_clear(&out);
			buf_append(&out, plan.sql.data, plan.sql.len);
		}
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, open_shop, close_shop)
	const struct CMUnitTest tests[] = {
		TEST(queries_return_what_mysql_returns),
		TEST(result_columns_are_described),
		TEST(bad_queries_get_mysql_errors),
		TEST(rows_are_inserted_updated_and_deleted),
		TEST(bad_values_are_rejected_or_truncated),
		TEST(definitions_are_created_altered_and_dropped),
		TEST(bad_definitions_get_mysql_errors),
		TEST(show_reports_the_mysql_definitions),
		TEST(information_schema_has_only_rows_that_can_match),
		TEST(a_later_table_does_not_hide_an_outer_one_from_on),
		TEST(the_plan_for_one_table_does_not_grow_with_the_others),
		TEST(joins_of_information_schema_lose_no_rows),
		TEST(the_session_state_is_an_input),
		TEST(what_needs_io_is_left_to_the_caller),
		TEST(a_range_is_counted_only_if_another_key_could_give_the_order),
		TEST(the_sql_of_an_insert_does_not_depend_on_its_literal_rows),
		TEST(malformed_packed_rows_are_an_error),
		TEST(a_before_trigger_adds_no_calls_for_columns_that_it_does_not_name),
		TEST(a_schema_change_during_planning_does_not_change_the_plan),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
