/* Takes a database through everything that a load test asks of its source, and compares what it
 * holds with the rows that were made:
 *
 *	source_test KIND ADDRESS SCHEMA [ROWS [BATCH [BREAK]]]
 *
 * Each table is created, filled, partly written again, read by key, updated, scanned and dropped.
 * BREAK is a shell command that runs when a third of the rows is written, and is to make the
 * connection or the server fail. Writing then goes on as source.h says, and no row may be missing
 * or be there twice. Prints one line per table, or what is wrong; then its exit code is 1. */
#include "common/clock.h"
#include "common/link.h"
#include "console/testing/load/drivers/source.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define PATIENCE_MS 60000
#define SHOWN_MAX 5 /* differences */

struct run {
	const struct source_kind *kind;
	struct connect_options options;
	struct source *source;
	const struct data_schema *schema;
	const struct data_table *table;
	struct rows *rows;
	uint64_t rows_n;
	uint32_t batch;
	const char *break_command;
	uint8_t *versions; /* of each row; what the table must hold */
	uint8_t *seen;
	uint64_t wrong;
	uint64_t bytes;
	unsigned lost; /* connections */
};

static void __attribute__((noreturn, format(printf, 2, 3)))
end(const struct run *r, const char *fmt, ...)
{
	va_list ap;

	fprintf(stderr, "%s: %s: ", r->kind->name, r->table ? r->table->name : "");
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fprintf(stderr, "\n");
	exit(1);
}

static void must(const struct run *r, int rc, const char *what, const struct err *e)
{
	if (rc)
		end(r, "%s: %s (%s)", what, e->text, err_name(rc));
}

static void reopen(struct run *r, struct err *e)
{
	uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
	int rc;

	if (r->source)
		r->kind->close(r->source);
	r->source = NULL;
	while ((rc = r->kind->open(&r->source, &r->options, e))) {
		if (!r->break_command || clock_mono_ms() > end_ms)
			must(r, rc, "open", e);
		usleep(50000);
	}
}

/* Writes a batch as often as its errors ask for. */
static void write_batch(struct run *r, uint64_t first, uint32_t n, bool again)
{
	struct source_batch b = {r->rows, first, n, again};
	uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
	struct err e = {0};
	int rc;

	while ((rc = r->kind->write(r->source, &b, &r->bytes, &e))) {
		if (!r->break_command || clock_mono_ms() > end_ms)
			must(r, rc, "write", &e);
		if (rc == ERR_UNKNOWN_OUTCOME) {
			b.again = true;
			r->lost++;
		}
		if (rc == ERR_UNKNOWN_OUTCOME || rc == ERR_UNREACHABLE || rc == ERR_CLOSED)
			reopen(r, &e);
		else if (rc != ERR_CONFLICT && rc != ERR_BUSY)
			must(r, rc, "write", &e);
	}
}

static pid_t begin_breaking(const struct run *r)
{
	pid_t pid = fork();

	if (pid == 0) {
		int nothing = open("/dev/null", O_RDWR);
		for (int fd = 0; fd < 3; fd++)
			dup2(nothing, fd);
		execl("/bin/sh", "sh", "-c", r->break_command, NULL);
		_exit(127);
	}
	if (pid < 0)
		end(r, "there can be no other process");
	return pid;
}

static void fill(struct run *r)
{
	pid_t breaking = 0;
	struct err e = {0};

	for (uint64_t first = 0; first < r->rows_n; first += r->batch) {
		uint64_t left = r->rows_n - first;
		if (r->break_command && !breaking && first >= r->rows_n / 3)
			breaking = begin_breaking(r);
		if (breaking) /* so that there are rows left to write when it breaks */
			usleep(5000);
		/* However slow the command is, it takes effect before the last batch. */
		if (breaking && left <= r->batch)
			waitpid(breaking, NULL, 0);
		write_batch(r, first, left < r->batch ? (uint32_t)left : r->batch, false);
	}
	if (breaking)
		reopen(r, &e);
}

/* Half of the rows are there already, from an attempt whose answer was lost. */
static void write_again(struct run *r)
{
	uint32_t half = (uint32_t)(r->rows_n < r->batch ? r->rows_n : r->batch) / 2;

	write_batch(r, 0, half, false);
	write_batch(r, 0, 2 * half, true);
	write_batch(r, 0, 2 * half, true);
	if (2 * half < r->rows_n)
		write_batch(r, 2 * half, (uint32_t)(r->rows_n - 2 * half), true);
}

static void show(struct run *r, uint64_t row, uint32_t column, const struct cell *got,
		 const struct cell *want)
{
	const struct data_column *c = &r->table->columns[column];
	struct buf b;

	if (r->wrong++ >= SHOWN_MAX)
		return;
	buf_init(&b, 1u << 20);
	cell_json(&b, &c->type, got);
	buf_printf(&b, " (kind %d), wanted ", (int)got->kind);
	cell_json(&b, &c->type, want);
	fprintf(stderr, "%s: %s: row %llu: %s is %s (kind %d)\n", r->kind->name, r->table->name,
		(unsigned long long)row, c->name, buf_str(&b), (int)want->kind);
	buf_done(&b);
}

static int compare(void *ctx, const struct cell *cells)
{
	struct run *r = ctx;
	uint64_t row;

	if (!rows_find(r->rows, &cells[r->table->key], &row) || row >= r->rows_n) {
		show(r, UINT64_MAX, r->table->key, &cells[r->table->key], &(struct cell){0});
		return 0;
	}
	if (r->seen[row]++ && r->wrong++ < SHOWN_MAX)
		fprintf(stderr, "%s: %s: row %llu is there twice\n", r->kind->name, r->table->name,
			(unsigned long long)row);
	const struct cell *want = rows_make(r->rows, row, r->versions[row]);
	for (uint32_t i = 0; i < r->table->columns_n; i++) {
		if (!cell_equal(&r->table->columns[i].type, &cells[i], &want[i]))
			show(r, row, i, &cells[i], &want[i]);
	}
	return 0;
}

static void scan(struct run *r, const char *when)
{
	struct source_found found;
	uint64_t missing = 0;
	struct err e = {0};

	must(r, r->kind->look(r->source, r->table, &found, &e), "look", &e);
	if (!found.exists || found.rows != r->rows_n)
		end(r, "%s it has %llu rows, wanted %llu", when, (unsigned long long)found.rows,
		    (unsigned long long)r->rows_n);
	memset(r->seen, 0, r->rows_n);
	must(r, r->kind->scan(r->source, r->table, compare, r, &e), "scan", &e);
	for (uint64_t i = 0; i < r->rows_n; i++)
		missing += r->seen[i] == 0;
	if (missing || r->wrong)
		end(r, "%s %llu rows are missing, and %llu values are wrong", when,
		    (unsigned long long)missing, (unsigned long long)r->wrong);
}

static int stop_at_once(void *ctx, const struct cell *cells)
{
	(void)cells;
	++*(int *)ctx;
	return ERR_LIMIT;
}

static void single_rows(struct run *r)
{
	struct err e = {0};

	for (uint64_t row = 0; row < r->rows_n; row += 1 + row / 7) {
		must(r, r->kind->get(r->source, r->rows, row, &e), "get", &e);
		r->versions[row] = (uint8_t)(1 + row % 3);
		must(r, r->kind->put(r->source, r->rows, row, r->versions[row], &e), "put", &e);
	}
	int rc = r->kind->get(r->source, r->rows, r->rows_n + 5, &e);
	if (rc != ERR_NOT_FOUND)
		end(r, "a row that is not there is got with %s", err_name(rc));
}

/* What the server says to rows that are there already must reach the user. */
static void write_twice(struct run *r)
{
	struct source_batch b = {r->rows, r->rows_n / 2, 1, false};
	struct err e = {0};

	if (r->kind->write(r->source, &b, &r->bytes, &e) == 0)
		end(r, "a row was written twice");
	printf("%s: refused: %s (%s)\n", r->kind->name, e.text, err_name(e.code));
}

static void test_table(struct run *r)
{
	struct source_found found = {0};
	struct err e = {0};

	must(r, r->kind->check(r->table, r->batch, &e), "check", &e);
	must(r, r->kind->look(r->source, r->table, &found, &e), "look", &e);
	if (found.exists)
		end(r, "it is there before it was created");
	must(r, r->kind->create(r->source, r->table, &e), "create", &e);
	must(r, r->kind->create(r->source, r->table, &e), "create again", &e);
	fill(r);
	must(r, r->kind->finish(r->source, r->table, &e), "finish", &e);
	scan(r, "after it was filled");
	if (r->kind->traits & SOURCE_SINGLE_ROWS) {
		write_twice(r);
		single_rows(r);
		scan(r, "after updates");
		int n = 0;
		int rc = r->kind->scan(r->source, r->table, stop_at_once, &n, &e);
		if (rc != ERR_LIMIT || n != 1)
			end(r, "a scan that is to stop does not: %s, %d rows", err_name(rc), n);
	}
	must(r, r->kind->drop(r->source, r->table, &e), "drop", &e);
	must(r, r->kind->look(r->source, r->table, &found, &e), "look", &e);
	if (found.exists)
		end(r, "it is there after it was dropped");
	if (!(r->kind->traits & SOURCE_FILES)) {
		memset(r->versions, 0, r->rows_n);
		must(r, r->kind->create(r->source, r->table, &e), "create", &e);
		write_again(r);
		scan(r, "after it was written again");
		must(r, r->kind->drop(r->source, r->table, &e), "drop", &e);
	}
	printf("%s: %s: %llu rows, %llu bytes, %u connections lost\n", r->kind->name,
	       r->table->name, (unsigned long long)r->rows_n, (unsigned long long)r->bytes,
	       r->lost);
}

static void fill_and_keep(struct run *r, bool again)
{
	struct err e = {0};

	must(r, r->kind->create(r->source, r->table, &e), "create", &e);
	for (uint64_t first = 0; first < r->rows_n; first += r->batch) {
		uint64_t left = r->rows_n - first;
		write_batch(r, first, left < r->batch ? (uint32_t)left : r->batch, again);
	}
	must(r, r->kind->finish(r->source, r->table, &e), "finish", &e);
	scan(r, "after it was filled");
	printf("%s: %s: %llu rows\n", r->kind->name, r->table->name, (unsigned long long)r->rows_n);
}

int main(int argc, char **argv)
{
	const char *keep = getenv("KEEP");
	struct run r = {.options = {.timeout_ms = 60000, .worker = 1}};
	struct data_schema *schema;
	char version[128];
	struct err e = {0};

	r.kind = argc > 3 ? source_kind_find(argv[1]) : NULL;
	if (!r.kind) {
		fprintf(stderr, "usage: source_test KIND ADDRESS SCHEMA [ROWS [BATCH [BREAK]]]\n");
		return 2;
	}
	r.kind = source_kind_at(r.kind, argv[2]);
	r.options.address = argv[2];
	must(&r, schema_read(&schema, argv[3], &e), "schema", &e);
	struct rows_options o = {schema, 42, argc > 4 ? strtoull(argv[4], NULL, 10) : 1000};
	r.batch = argc > 5 ? (uint32_t)strtoul(argv[5], NULL, 10) : 300;
	r.break_command = argc > 6 ? argv[6] : NULL;
	reopen(&r, &e);
	r.kind->version(r.source, version, sizeof version);
	printf("%s: %s\n", r.kind->name, version);
	for (uint32_t i = 0; i < schema->tables_n; i++) {
		r.table = &schema->tables[i];
		r.bytes = r.lost = 0;
		must(&r, rows_new(&r.rows, &o, i, &e), "rows", &e);
		r.rows_n = rows_count(r.rows);
		r.versions = calloc(r.rows_n, 1);
		r.seen = calloc(r.rows_n, 1);
		if (!r.versions || !r.seen)
			end(&r, "no memory");
		if (keep)
			fill_and_keep(&r, strcmp(keep, "again") == 0);
		else
			test_table(&r);
		rows_free(r.rows);
		free(r.versions);
		free(r.seen);
	}
	r.kind->close(r.source);
	schema_free(schema);
	link_exit(0);
}
