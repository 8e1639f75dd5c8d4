#include "console/testing/load/drivers/files/csv.h"
#include "console/testing/load/drivers/files/jsonl.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include <cmocka.h>

#define ROWS 400

static const char schema_text[] =
	"tables:\n"
	"  - name: users\n"
	"    primary_key: id\n"
	"    columns:\n"
	"      - {name: id, data_type: integer}\n"
	"      - {name: name, data_type: text, nulls: 0.3, generator: {type: one_of, values:"
	" [\"\", \"a,b\", \"say \\\"hi\\\"\", \"two\\nlines\", \" \", \"50;50\"]}}\n"
	"      - {name: note, data_type: text, nullable: false}\n";

static struct data_schema *schema;
static struct rows *rows;
static const struct data_table *users;
static char directory[64];

static int set_up(void **state)
{
	struct err e;

	(void)state;
	strcpy(directory, "/tmp/drover-files.XXXXXX");
	if (!mkdtemp(directory))
		return -1;
	if (schema_parse(&schema, slice_str(schema_text), "test", &e) < 0 ||
	    rows_new(&rows, &(struct rows_options){schema, 42, ROWS}, 0, &e) < 0) {
		fprintf(stderr, "%s\n", e.text);
		return -1;
	}
	users = &schema->tables[0];
	return 0;
}

static int tear_down(void **state)
{
	char command[100];

	(void)state;
	rows_free(rows);
	schema_free(schema);
	snprintf(command, sizeof(command), "rm -rf %s", directory);
	return system(command);
}

/* --- what the tests share --- */

static struct source *open_source(const struct source_kind *kind, uint32_t worker)
{
	struct source *s = NULL;
	struct err e = {0};

	if (kind->open(&s, &(struct connect_options){.address = directory, .worker = worker}, &e) <
	    0)
		fail_msg("%s", e.text);
	return s;
}

static void fill(struct source *s, uint32_t from, uint32_t to, bool again)
{
	struct err e = {0};
	uint64_t bytes = 0;

	for (uint32_t row = from; row < to; row += 64) {
		struct source_batch b = {rows, row, to - row < 64 ? to - row : 64, again};
		if (s->kind->write(s, &b, &bytes, &e) < 0)
			fail_msg("%s", e.text);
	}
	if (s->kind->finish(s, users, &e) < 0)
		fail_msg("%s", e.text);
}

static void path_of(char *ret, size_t size, const char *name)
{
	snprintf(ret, size, "%s/%s", directory, name);
}

static bool there(const char *name)
{
	char path[128];

	path_of(path, sizeof(path), name);
	return access(path, F_OK) == 0;
}

static size_t read_all(const char *name, char **ret)
{
	char path[128];
	size_t n = 0;

	path_of(path, sizeof(path), name);
	FILE *f = fopen(path, "r");
	*ret = calloc(1, 1 << 20);
	assert_non_null(*ret);
	if (f) {
		n = fread(*ret, 1, (1 << 20) - 1, f);
		fclose(f);
	}
	return n;
}

static void save(const char *name, const char *text, size_t n)
{
	char path[128];

	path_of(path, sizeof(path), name);
	FILE *f = fopen(path, "w");
	assert_non_null(f);
	assert_int_equal(fwrite(text, 1, n, f), n);
	fclose(f);
}

static int compare(void *ctx, const struct cell *cells)
{
	uint8_t *seen = ctx;
	uint64_t row;

	assert_true(rows_find(rows, &cells[users->key], &row));
	assert_int_equal(seen[row]++, 0);
	const struct cell *wanted = rows_make(rows, row, 0);
	for (uint32_t i = 0; i < users->columns_n; i++)
		assert_true(cell_equal(&users->columns[i].type, &cells[i], &wanted[i]));
	return 0;
}

static void assert_all_there(struct source *s)
{
	uint8_t seen[ROWS] = {0};
	struct source_found found;
	struct err e = {0};

	if (s->kind->scan(s, users, compare, seen, &e) < 0)
		fail_msg("%s", e.text);
	assert_null(memchr(seen, 0, ROWS));
	assert_int_equal(s->kind->look(s, users, &found, &e), 0);
	assert_int_equal(found.rows, ROWS);
}

static void drop(struct source *s)
{
	assert_int_equal(s->kind->drop(s, users, NULL), 0);
	s->kind->close(s);
}

/* --- tests --- */

static void cut_anywhere(const struct source_kind *kind, const char *part, const char *whole)
{
	struct source *s = open_source(kind, 1);
	char *full, *now;

	fill(s, 0, ROWS, false);
	size_t n = read_all(whole, &full);
	drop(s);
	/* In the header and the first rows, then at many places. Each waits for the disk. */
	for (size_t cut = 0; cut < n; cut += cut < 50 ? 5 : n / 23) {
		save(part, full, cut);
		s = open_source(kind, 1);
		fill(s, 0, ROWS, true);
		assert_false(there(part));
		if (read_all(whole, &now) != n || memcmp(full, now, n) != 0)
			fail_msg("%s is not the same after it was cut at byte %zu", whole, cut);
		free(now);
		drop(s);
	}
	free(full);
}

static void file_cut_by_a_crash_is_completed(void **state)
{
	(void)state;
	cut_anywhere(&source_csv, "users-1.csv", "users.csv");
	cut_anywhere(&source_jsonl, "users-1.jsonl", "users.jsonl");
}

static void finished_file_is_not_written_again(void **state)
{
	struct source *s = open_source(&source_csv, 1);

	(void)state;
	fill(s, 0, ROWS, false);
	fill(s, 0, ROWS, true);
	assert_true(there("users.csv"));
	assert_false(there("users-1.csv"));
	assert_all_there(s);
	drop(s);
}

static void workers_write_parts(void **state)
{
	(void)state;
	for (uint32_t worker = 1; worker <= 4; worker++) {
		struct source *s = open_source(&source_csv, worker);
		fill(s, ROWS / 4 * (worker - 1), ROWS / 4 * worker, false);
		s->kind->close(s);
	}
	assert_true(there("users-1.csv") && there("users-4.csv") && !there("users.csv"));
	save("users-list.csv", "mine", 4);
	struct source *s = open_source(&source_csv, 1);
	assert_all_there(s);
	drop(s);
	assert_false(there("users-1.csv") || there("users-4.csv"));
	assert_true(there("users-list.csv"));
}

static void two_writers_of_a_file_are_refused(void **state)
{
	struct source *a = open_source(&source_csv, 2), *b = open_source(&source_csv, 2);
	struct source_batch batch = {rows, 0, 10, false};
	uint64_t bytes = 0;
	struct err e;

	(void)state;
	assert_int_equal(a->kind->write(a, &batch, &bytes, &e), 0);
	assert_int_equal(b->kind->write(b, &batch, &bytes, &e), ERR_REFUSED);
	assert_non_null(strstr(e.text, "users-2.csv is being written by another process"));
	b->kind->close(b);
	drop(a);
}

static void full_disk_takes_the_batch_back(void **state)
{
	struct source *s = open_source(&source_csv, 1);
	struct source_batch batch = {rows, 0, 50, false};
	struct rlimit old, small;
	uint64_t bytes = 0;
	char *before, *after;
	struct err e;

	(void)state;
	assert_int_equal(s->kind->write(s, &batch, &bytes, &e), 0);
	size_t n = read_all("users-1.csv", &before);
	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &old);
	small = (struct rlimit){n + 100, old.rlim_max};
	setrlimit(RLIMIT_FSIZE, &small);
	batch.first = 50;
	int rc = s->kind->write(s, &batch, &bytes, &e);
	setrlimit(RLIMIT_FSIZE, &old);
	assert_int_equal(rc, ERR_IO);
	assert_int_equal(read_all("users-1.csv", &after), n);
	assert_memory_equal(before, after, n);
	free(before);
	free(after);
	fill(s, 50, ROWS, false);
	assert_all_there(s);
	drop(s);
}

static void rows_of_another_schema_are_left_alone(void **state)
{
	static const char text[] = "id,name,note\n1000000,x,y\n";
	struct source_batch batch = {rows, 0, 10, true};
	struct source *s = open_source(&source_csv, 1);
	uint64_t bytes = 0;
	struct err e;
	char *now;

	(void)state;
	save("users-1.csv", text, strlen(text));
	assert_int_equal(s->kind->write(s, &batch, &bytes, &e), ERR_EXISTS);
	assert_int_equal(read_all("users-1.csv", &now), strlen(text));
	free(now);
	drop(s);
}

/* --- files of other programs --- */

static int collect(void *ctx, const struct cell *cells)
{
	for (uint32_t i = 0; i < users->columns_n; i++) {
		buf_append(ctx, i ? "|" : "[", 1);
		cell_json(ctx, &users->columns[i].type, &cells[i]);
	}
	buf_append(ctx, "]", 1);
	return 0;
}

static void reads(const struct source_kind *kind, const char *name, const char *text,
		  const char *wanted)
{
	struct source *s = open_source(kind, 1);
	struct err e = {0};
	struct buf b;

	buf_init(&b, 100000);
	save(name, text, strlen(text));
	int rc = kind->scan(s, users, collect, &b, &e);
	assert_string_equal(rc < 0 ? e.text : buf_str(&b), wanted);
	buf_done(&b);
	drop(s);
}

static void csv_of_other_programs_is_read(void **state)
{
	(void)state;
	/* Windows, with a byte order mark and no end of the last line. */
	reads(&source_csv, "users.csv",
	      "\xef\xbb\xbf"
	      "id,name,note\r\n1,Ada,x\r\n2,\"a \"\"b\"\"\r\nc\",\r\n3,\"\",y",
	      "[1|\"Ada\"|\"x\"][2|\"a \\\"b\\\"\\u000d\\nc\"|\"\"][3|\"\"|\"y\"]");
	/* A spreadsheet with semicolons; columns in another order, and one more. */
	reads(&source_csv, "users.csv", "note;\"extra\";id;name\nx;1,5;7;\n\n;;8;Bob\n",
	      "[7|null|\"x\"][8|\"Bob\"|\"\"]");
	reads(&source_csv, "users.csv", "id,name,note\nseven,a,b\n", "[\"seven\"|\"a\"|\"b\"]");
	reads(&source_csv, "users.csv", "id,name\n1,a\n",
	      "users.csv, line 1: the header has no column 'note'");
	reads(&source_csv, "users.csv", "id,name,note\n1,a,b\n2,a,b,c\n",
	      "users.csv, line 3: it has more fields than the header");
	reads(&source_csv, "users.csv", "\xff\xfei", "users.csv is UTF-16LE; save it as UTF-8");
}

static void jsonl_of_other_programs_is_read(void **state)
{
	(void)state;
	reads(&source_jsonl, "users.jsonl",
	      "{ \"name\": \"\\u00e9\", \"id\": 1, \"note\": \"\" }\r\n\r\n{\"id\":2,\"note\":5}",
	      "[1|\"\xc3\xa9\"|\"\"][2|null|\"5\"]");
	reads(&source_jsonl, "users.jsonl", "[1]\n",
	      "users.jsonl, line 1: it is not a JSON object");
}

static void names_that_are_no_files_are_refused(void **state)
{
	static const char *const names[] = {"a/b", ".hidden", "users-2"};
	struct data_table t = *users;
	struct err e;

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		strcpy(t.name, names[i]);
		assert_int_equal(source_csv.check(&t, 1, &e), ERR_INVALID);
	}
	strcpy(t.name, "users-0x");
	assert_int_equal(source_csv.check(&t, 1, &e), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(file_cut_by_a_crash_is_completed),
		cmocka_unit_test(finished_file_is_not_written_again),
		cmocka_unit_test(workers_write_parts),
		cmocka_unit_test(two_writers_of_a_file_are_refused),
		cmocka_unit_test(full_disk_takes_the_batch_back),
		cmocka_unit_test(rows_of_another_schema_are_left_alone),
		cmocka_unit_test(csv_of_other_programs_is_read),
		cmocka_unit_test(jsonl_of_other_programs_is_read),
		cmocka_unit_test(names_that_are_no_files_are_refused),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
