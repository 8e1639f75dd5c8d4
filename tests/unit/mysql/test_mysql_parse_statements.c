/* What applications and their libraries send (tests/data/mysql/statements.txt: one a line) is
 * parsed; what is printed again has the same tree; garbage made of it is parsed or refused. */
#include "common/prng.h"
#include "tests/unit/kits/mysql_tree.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define STATEMENTS_MAX 4000

static char *statements[STATEMENTS_MAX];
static size_t statements_n;
static uint64_t seed;

static int parse(struct slice sql, struct err *e)
{
	struct parse_options o = {.version = 80036};
	struct ast_memory memory = {0};
	struct ast *statement;
	size_t at = 0;
	int rc;

	do {
		rc = parse_statement(sql, &o, &at, &memory, &statement, e);
	} while (rc == 1);
	ast_release(&memory);
	return rc;
}

static void what_applications_send_is_parsed(void **state)
{
	struct err e;

	(void)state;
	assert_true(statements_n > 1000);
	for (size_t i = 0; i < statements_n; i++) {
		if (parse(slice_str(statements[i]), &e))
			fail_msg("%s\n%s", statements[i], e.text);
	}
}

/* The first statement of `sql` as a tree, and printed. Returns false if it is not to be printed. */
static bool parse_and_print(struct slice sql, struct buf *ret_tree, struct buf *ret_sql)
{
	struct parse_options o = {.version = 80036};
	struct ast_memory memory = {0};
	struct ast *statement;
	size_t at = 0;
	struct err e;

	buf_clear(ret_tree);
	buf_clear(ret_sql);
	if (parse_statement(sql, &o, &at, &memory, &statement, &e) != 1)
		fail_msg("%.*s\n%s", (int)sql.n, (const char *)sql.p, e.text);
	mysql_tree_dump(statement, ret_tree);
	mysql_tree_print(statement, ret_sql);
	ast_release(&memory);
	return !strstr(buf_str(ret_sql), "<not printed>");
}

static struct buf tree, printed, tree_again, printed_again;

static bool assert_same_again(struct slice sql)
{
	if (!parse_and_print(sql, &tree, &printed))
		return false;
	parse_and_print(buf_slice(&printed), &tree_again, &printed_again);
	if (!slice_eq(buf_slice(&tree), buf_slice(&tree_again)))
		fail_msg("%.*s\n%s\n%s\n%s", (int)sql.n, (const char *)sql.p, buf_str(&printed),
			 buf_str(&tree), buf_str(&tree_again));
	return true;
}

static void what_is_printed_again_has_the_same_tree(void **state)
{
	unsigned printed_n = 0;

	(void)state;
	for (size_t i = 0; i < statements_n; i++)
		printed_n += assert_same_again(slice_str(statements[i]));
	assert_true(printed_n > 700);
}

/* Each # is an expression, each % a query, each $ a table. */
static const char *const expressions[] = {
	"1",
	"a",
	"t.b",
	"'x''y\\n'",
	"NULL",
	"@v",
	"?",
	"1.5",
	"x'1f'",
	"-#",
	"!#",
	"~#",
	"NOT #",
	"# + #",
	"# - # * #",
	"# / # DIV #",
	"# AND # OR #",
	"# XOR #",
	"# = #",
	"# <=> # < #",
	"# | # & #",
	"# << # ^ #",
	"# IS NOT NULL",
	"# IS TRUE",
	"# IN (#, #)",
	"# NOT IN (%)",
	"# BETWEEN # AND #",
	"# LIKE # ESCAPE '|'",
	"# REGEXP #",
	"# = ANY (%)",
	"EXISTS (%)",
	"(%)",
	"(#, #)",
	"CASE # WHEN # THEN # ELSE # END",
	"f(#, #)",
	"COUNT(DISTINCT #)",
	"CAST(# AS DECIMAL(5, 2))",
	"CONVERT(# USING utf8mb4)",
	"BINARY #",
	"# COLLATE x",
	"# + INTERVAL # DAY",
	"DATE_SUB(#, INTERVAL # HOUR)",
	"EXTRACT(YEAR FROM #)",
	"TRIM(BOTH # FROM #)",
	"SUBSTRING(# FROM # FOR #)",
	"GROUP_CONCAT(# ORDER BY # SEPARATOR 'y')",
	"@v := #",
	"SUM(#) OVER (PARTITION BY # ORDER BY # ROWS # PRECEDING)"};
static const char *const queries[] = {
	"SELECT #",
	"SELECT DISTINCT #, # AS c FROM $ WHERE #",
	"SELECT * FROM $ GROUP BY # HAVING # ORDER BY # DESC LIMIT 1, 2",
	"(%) UNION ALL (%) ORDER BY #",
	"SELECT # FROM $ UNION SELECT # INTERSECT SELECT #",
	"WITH c (d) AS (%) SELECT c.* FROM c, $"};
static const char *const tables[] = {"t",
				     "db.t AS x",
				     "$ JOIN $ ON #",
				     "$ LEFT JOIN $ USING (a)",
				     "$ NATURAL JOIN t",
				     "(%) AS d",
				     "($, $) JOIN $",
				     "$ JOIN $ JOIN $ ON #",
				     "$ RIGHT JOIN $ JOIN $ ON # ON #"};

static void generate(struct prng *random, struct buf *sql, const char *form, unsigned depth)
{
	bool deep = depth > 5 || sql->len > 2000;

	for (; *form; form++) {
		const char *const *from = *form == '#'	 ? expressions
					  : *form == '%' ? queries
					  : *form == '$' ? tables
							 : NULL;
		size_t n = *form == '#'	  ? sizeof expressions / sizeof *expressions
			   : *form == '%' ? sizeof queries / sizeof *queries
					  : sizeof tables / sizeof *tables;
		if (!from) {
			buf_append(sql, form, 1);
			continue;
		}
		bool enclosed = *form == '#' && prng_chance(random, 60);
		buf_printf(sql, enclosed ? "(" : "");
		generate(random, sql, from[deep ? 0 : prng_below(random, (uint32_t)n)], depth + 1);
		buf_printf(sql, enclosed ? ")" : "");
	}
}

/* Without parentheses many operators do not go together; those statements are left out. */
static void generated_statements_are_printed_with_the_same_tree(void **state)
{
	struct prng random = {seed};
	unsigned same_n = 0;
	struct buf sql;
	struct err e;

	(void)state;
	buf_init(&sql, 1u << 20);
	for (unsigned i = 0; i < 5000; i++) {
		buf_clear(&sql);
		generate(&random, &sql, "%", 0);
		if (parse(buf_slice(&sql), &e) == 0)
			same_n += assert_same_again(buf_slice(&sql));
	}
	assert_true(same_n > 1000);
	buf_done(&sql);
}

/* Parts of statements one after another, with bytes changed. */
static struct slice mix(struct prng *random, char *sql, size_t size)
{
	static const char odd[] = "()'\"`;,.@*/-#\\?{}\0\xc3";
	size_t n = 0;

	for (unsigned parts = prng_between(random, 1, 3); parts > 0; parts--) {
		const char *from = statements[prng_below(random, (uint32_t)statements_n)];
		size_t len = strlen(from), skip = prng_below(random, (uint32_t)len);
		size_t take = prng_below(random, (uint32_t)(len - skip)) + 1;
		if (take > size - n)
			take = size - n;
		memcpy(sql + n, from + skip, take);
		n += take;
	}
	for (unsigned changes = prng_below(random, 4); changes > 0; changes--)
		sql[prng_below(random, (uint32_t)n)] = odd[prng_below(random, sizeof odd)];
	return slice_of(sql, n);
}

static void garbage_is_parsed_or_refused(void **state)
{
	struct prng random = {seed};
	char sql[2000];
	struct err e;

	(void)state;
	for (unsigned i = 0; i < 50000; i++) {
		struct slice text = mix(&random, sql, sizeof sql);
		/* So that a sanitizer sees what is read beyond its end. */
		uint8_t *copy = malloc(text.n);
		assert_non_null(copy);
		memcpy(copy, text.p, text.n);
		int rc = parse(slice_of(copy, text.n), &e);
		assert_true(rc == 0 || rc == ERR_INVALID || rc == ERR_LIMIT);
		free(copy);
	}
}

static int begin(void **state)
{
	FILE *f = fopen("tests/data/mysql/statements.txt", "r");
	char *line = NULL;
	size_t size = 0;
	ssize_t n;

	(void)state;
	seed = getenv("SEED") ? strtoull(getenv("SEED"), NULL, 0) : default_seed();
	print_message("SEED=%llu repeats it\n", (unsigned long long)seed);
	buf_init(&tree, 1u << 20);
	buf_init(&printed, 1u << 20);
	buf_init(&tree_again, 1u << 20);
	buf_init(&printed_again, 1u << 20);
	while (f && statements_n < STATEMENTS_MAX && (n = getline(&line, &size, f)) > 1) {
		line[n - 1] = 0;
		statements[statements_n++] = strdup(line);
	}
	free(line);
	return !f || fclose(f);
}

static int end(void **state)
{
	(void)state;
	while (statements_n > 0)
		free(statements[--statements_n]);
	buf_done(&tree);
	buf_done(&printed);
	buf_done(&tree_again);
	buf_done(&printed_again);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_applications_send_is_parsed),
		cmocka_unit_test(what_is_printed_again_has_the_same_tree),
		cmocka_unit_test(generated_statements_are_printed_with_the_same_tree),
		cmocka_unit_test(garbage_is_parsed_or_refused),
	};

	return cmocka_run_group_tests(tests, begin, end);
}
