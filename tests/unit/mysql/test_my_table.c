/* MySQL's definitions of tables: made, altered, printed as SHOW CREATE TABLE, and read back from
 * the notes in SQLite's text.
 *
 * The cases are in tests/data/mysql/tables.txt: statements, and behind tabs the table that they
 * leave or the last one's error. MariaDB 10.11 gives the same, except for this, which is on
 * purpose: JSON stays a type of its own; defaults that are expressions stand in parentheses, which
 * MySQL wants; expressions keep the functions and operators that they were written with; partitions
 * and the KEY_BLOCK_SIZE of a key change no answer and are not kept; UUID and INET6 are texts;
 * where only MariaDB's storage refuses a key or a reference, it is taken. */
#include "agent/planner/error_forms.h"
#include "common/mysql/schema/table.h"
#include "common/mysql/parse/parse.h"
#include "common/prng.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CASES "tests/data/mysql/tables.txt"

static struct ast_memory memory;
static struct buf got, again, note;

static int run(struct slice sql, struct my_table *t, struct err *e)
{
	static const struct parse_options o = {.version = 80036, .modes = PARSE_PIPES_AS_CONCAT};
	struct my_table changed;
	struct ast *x;
	size_t at = 0;
	int rc = parse_statement(sql, &o, &at, &memory, &x, e);

	if (rc != 1)
		return rc < 0 ? rc : ERR_INVALID;
	if (x->kind == AST_CREATE_TABLE)
		return my_table_create(x, sql, COLLATION_UTF8MB4_BIN, &memory, t, e);
	rc = my_table_alter(t, x, sql, &memory, &changed, NULL, e);
	if (rc == 0)
		*t = changed;
	return rc;
}

/* The table's note in SQLite's text of it, as older versions keep it. */
static struct slice noted(const struct my_table *t)
{
	buf_clear(&note);
	buf_printf(&note, "CREATE TABLE \"a(b\" (");
	my_table_note(t, &note);
	buf_printf(&note, "\"a\" INTEGER)");
	assert_true(buf_ok(&note));
	return buf_slice(&note);
}

static void assert_read_back(const struct my_table *t)
{
	struct my_table read;
	struct err e = {0};

	buf_clear(&again);
	if (my_table_of_note(noted(t), t->name, NULL, 0, &memory, &read, &e) != 1)
		fail_msg("%s cannot be read: %s", buf_str(&got), e.text);
	my_table_print(&read, 0, &again);
	assert_string_equal(buf_str(&again), buf_str(&got));
}

static void put_error(struct err *e)
{
	error_as_released(e);
	buf_clear(&got);
	buf_printf(&got, "%s", condition_print(e, (char[CONDITION_BYTES_MAX]){0}));
}

static void tables_are_as_mysql_makes_them(void **state)
{
	FILE *f = fopen(CASES, "r");
	char *line = NULL, *want = NULL;
	size_t size = 0, n = 0, cases = 0;
	struct my_table t = {0};
	struct err e = {0};
	bool result = false;

	(void)state;
	assert_non_null(f);
	for (;;) {
		bool more = getline(&line, &size, f) > 0;
		if (result && (!more || line[0] != '\t')) {
			want[n - 1] = 0;
			if (strcmp(want, buf_str(&got)) != 0)
				fail_msg("%s\n instead of\n%s", buf_str(&got), want);
			ast_release(&memory);
			n = 0;
			e = (struct err){0};
			cases++;
		}
		if (!more)
			break;
		result = line[0] == '\t';
		if (result) {
			size_t length = strlen(line + 1);
			want = realloc(want, n + length + 1);
			memcpy(want + n, line + 1, length + 1);
			n += length;
			continue;
		}
		line[strcspn(line, "\n")] = 0;
		struct slice kept = slice_str(line);
		uint8_t *sql = ast_allocate(&memory, kept.n + 1);
		memcpy(sql, line, kept.n + 1);
		assert_int_equal(e.code, 0); /* only the last one fails */
		if (run(slice_of(sql, kept.n), &t, &e)) {
			put_error(&e);
			continue;
		}
		buf_clear(&got);
		my_table_print(&t, 0, &got);
		assert_read_back(&t);
	}
	assert_true(cases > 150);
	free(want);
	free(line);
	fclose(f);
}

/* What SQLite's own ALTER TABLE, of other clients or older versions, did to the columns. */
static void notes_follow_the_columns_that_there_are(void **state)
{
	static const struct {
		const char *names, *want;
	} cases[] = {
		{"a,b,c", "a int,b varchar,c text;PRIMARY(a) b(b,c)"},
		{"a,x,c", "a int,x varchar,c text;PRIMARY(a) b(x,c)"},
		{"a,c", "a int,c text;PRIMARY(a)"},
		{"a,b,c,d", "a int,b varchar,c text,d longtext;PRIMARY(a) b(b,c)"},
		{"c", "c text;"},
	};
	const char *sql = "CREATE TABLE t (a INT PRIMARY KEY, b VARCHAR(5), c TEXT, KEY (b, c(9)))";
	struct my_table t, read;
	struct err e = {0};

	(void)state;
	assert_int_equal(run(slice_str(sql), &t, &e), 0);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		struct slice names[4];
		size_t n = 0;
		for (const char *p = cases[i].names; *p; p += p[1] ? 2 : 1)
			names[n++] = slice_of(p, 1);
		assert_int_equal(
			my_table_of_note(noted(&t), slice_str("u"), names, n, &memory, &read, &e),
			1);
		buf_clear(&got);
		for (uint32_t k = 0; k < read.columns_n; k++)
			buf_printf(&got, "%s%.*s %s", k ? "," : "", (int)read.columns[k].name.n,
				   (const char *)read.columns[k].name.p,
				   my_type_name(read.columns[k].type));
		buf_printf(&got, ";");
		for (uint32_t k = 0; k < read.keys_n; k++) {
			buf_printf(&got, "%s%.*s(", k ? " " : "", (int)read.keys[k].name.n,
				   (const char *)read.keys[k].name.p);
			for (uint32_t p = 0; p < read.keys[k].parts_n; p++)
				buf_printf(&got, "%s%.*s", p ? "," : "", 1,
					   (const char *)read.columns[read.keys[k].parts[p].column]
						   .name.p);
			buf_printf(&got, ")");
		}
		assert_string_equal(buf_str(&got), cases[i].want);
	}
	ast_release(&memory);
}

static void alter_tells_where_columns_were(void **state)
{
	struct my_table t, changed;
	struct parse_options o = {.version = 80036};
	struct err e = {0};
	struct ast *x;
	uint32_t *from;
	size_t at = 0;
	struct slice sql =
		slice_str("ALTER TABLE t DROP a, ADD a INT FIRST, CHANGE c d INT AFTER a");

	(void)state;
	assert_int_equal(run(slice_str("CREATE TABLE t (a INT, b INT, c INT)"), &t, &e), 0);
	assert_int_equal(parse_statement(sql, &o, &at, &memory, &x, &e), 1);
	assert_int_equal(my_table_alter(&t, x, sql, &memory, &changed, &from, &e), 0);
	assert_int_equal(changed.columns_n, 3);
	assert_int_equal(from[0], UINT32_MAX);
	assert_int_equal(from[1], 2);
	assert_int_equal(from[2], 1);
	ast_release(&memory);
}

static struct prng seeded(void)
{
	const char *given = getenv("SEED");
	uint64_t seed = given ? strtoull(given, NULL, 10) : default_seed();

	print_message("SEED=%llu\n", (unsigned long long)seed);
	return (struct prng){seed};
}

/* Bytes that are special somewhere. */
static struct slice odd_text(struct prng *r, bool name)
{
	static const char *const parts[] = {
		"`",  "'",  "\"", "*/", "/*", "--", "%", "%2f",
		"\\", "\n", "(",  ")",	",",  ";",  "é", "\xf0\x9f\x90\xac",
		" x", "a",  "B",  "_",	"?",  "/",  "*", "\r"};
	uint32_t n = prng_between(r, 1, 9);
	char *text = ast_allocate(&memory, 64), *p = text;

	for (uint32_t i = 0; i < n; i++)
		p = stpcpy(p, parts[prng_below(r, sizeof parts / sizeof parts[0])]);
	if (name)
		p += sprintf(p, "%x", prng_below(r, 1u << 30));
	else if (prng_chance(r, 30))
		*p++ = 0;
	return slice_of(text, (size_t)(p - text));
}

static void put_random_column(struct prng *r, struct buf *b, struct slice name)
{
	static const char *const types[] = {"INT",
					    "BIGINT UNSIGNED",
					    "VARCHAR(90)",
					    "TEXT(9)",
					    "DATETIME(3)",
					    "DECIMAL(9,2)",
					    "BIT(9)",
					    "JSON",
					    "CHAR(70) CHARACTER SET latin1",
					    "VARBINARY(99)"};
	uint32_t type = prng_below(r, sizeof types / sizeof types[0] + 1);

	my_name_print(name, b);
	if (type == sizeof types / sizeof types[0]) {
		buf_printf(b, " ENUM(");
		my_text_print(odd_text(r, true), b);
		buf_printf(b, ")");
	} else {
		buf_printf(b, " %s", types[type]);
	}
	buf_printf(b, prng_chance(r, 30) ? " NOT NULL" : "");
	if (type == 2 && prng_chance(r, 50)) {
		buf_printf(b, " DEFAULT ");
		my_text_print(odd_text(r, false), b);
	}
	if (prng_chance(r, 50)) {
		buf_printf(b, " COMMENT ");
		my_text_print(odd_text(r, false), b);
	}
	if (prng_chance(r, 20)) {
		buf_printf(b, " CHECK (");
		my_name_print(name, b);
		buf_printf(b, " <> ");
		my_text_print(odd_text(r, false), b);
		buf_printf(b, ")");
	}
	buf_printf(b, ", ");
}

static void make_random_table(struct prng *r, struct my_table *ret)
{
	uint32_t n = prng_between(r, 1, 6);
	struct slice names[6];
	struct err e = {0};
	struct buf b;

	buf_init(&b, 1u << 20);
	buf_printf(&b, "CREATE TABLE ");
	my_name_print(odd_text(r, true), &b);
	buf_printf(&b, " (");
	for (uint32_t i = 0; i < n; i++) {
		names[i] = odd_text(r, true);
		put_random_column(r, &b, names[i]);
	}
	buf_printf(&b, "id INT AUTO_INCREMENT, KEY (id, ");
	my_name_print(names[prng_below(r, n)], &b);
	buf_printf(&b, ")) COMMENT ");
	my_text_print(odd_text(r, false), &b);
	uint8_t *sql = ast_allocate(&memory, b.len);
	memcpy(sql, b.data, b.len);
	if (run(slice_of(sql, b.len), ret, &e))
		fail_msg("%s: %s", buf_str(&b), e.text);
	buf_done(&b);
}

static void any_names_and_texts_survive_in_notes(void **state)
{
	struct prng random = seeded();
	struct my_table t;

	(void)state;
	for (unsigned i = 0; i < 300; i++) {
		make_random_table(&random, &t);
		buf_clear(&got);
		my_table_print(&t, 0, &got);
		assert_read_back(&t);
		assert_null(memchr(noted(&t).p, 0, note.len));
		ast_release(&memory);
	}
}

static void broken_notes_are_no_tables_or_others(void **state)
{
	struct prng random = seeded();
	struct my_table t, read;

	(void)state;
	for (unsigned i = 0; i < 2000; i++) {
		struct err e = {0};
		make_random_table(&random, &t);
		noted(&t);
		for (uint32_t n = prng_between(&random, 1, 3); n; n--)
			note.data[prng_below(&random, (uint32_t)note.len)] =
				prng_chance(&random, 50)
					? (uint8_t) " ,()`'%*/"[prng_below(&random, 9)]
					: (uint8_t)prng_next(&random);
		if (prng_chance(&random, 30))
			buf_cut(&note, prng_below(&random, (uint32_t)note.len));
		struct slice cut = buf_slice(&note);
		int rc = my_table_of_note(cut, t.name, NULL, 0, &memory, &read, &e);
		assert_true(rc == 0 || rc == 1);
		buf_clear(&got);
		if (rc)
			my_table_print(&read, 0, &got);
		ast_release(&memory);
	}
}

static int begin(void **state)
{
	(void)state;
	buf_init(&got, 1u << 20);
	buf_init(&again, 1u << 20);
	buf_init(&note, 1u << 20);
	return 0;
}

static int end(void **state)
{
	(void)state;
	buf_done(&got);
	buf_done(&again);
	buf_done(&note);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(tables_are_as_mysql_makes_them),
		cmocka_unit_test(notes_follow_the_columns_that_there_are),
		cmocka_unit_test(alter_tells_where_columns_were),
		cmocka_unit_test(any_names_and_texts_survive_in_notes),
		cmocka_unit_test(broken_notes_are_no_tables_or_others),
	};

	return cmocka_run_group_tests(tests, begin, end);
}
