/* How many made-up rows one core makes, alone and as text. Takes no cluster. */
#include "tests/bench/bench.h"

#include "console/testing/load/datagen/rows.h"

#include <time.h>

#define ROWS 1000000 /* a run, half of each table */

static const char example[] = "tables:\n"
			      "  - name: users\n"
			      "    primary_key: id\n"
			      "    columns:\n"
			      "      - {name: id, data_type: integer, primary_key: true}\n"
			      "      - {name: name, data_type: name}\n"
			      "      - {name: email, data_type: email}\n"
			      "      - {name: created_at, data_type: timestamp}\n"
			      "  - name: orders\n"
			      "    primary_key: id\n"
			      "    columns:\n"
			      "      - {name: id, data_type: uuid}\n"
			      "      - {name: user_id, data_type: integer}\n"
			      "      - {name: amount, data_type: decimal}\n"
			      "      - name: status\n"
			      "        data_type: {enum: [pending, completed, cancelled]}\n";

/* Of this thread, so that other programs do not matter. */
static double processor_seconds(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void make(struct rows *r, uint64_t n, struct buf *text)
{
	const struct data_table *t = rows_table(r);

	for (uint64_t row = 0; row < n; row++) {
		const struct cell *cells = rows_make(r, row, 0);
		if (text)
			buf_clear(text);
		for (uint32_t i = 0; text && i < t->columns_n; i++)
			cell_text(text, &t->columns[i].type, &cells[i]);
	}
}

/* Makes the rows of both tables once. */
static int run_once(struct bench *b, const struct rows_options *o, struct buf *text,
		    double *ret_rows_per_second)
{
	double begun = processor_seconds();

	for (uint32_t i = 0; i < o->schema->tables_n; i++) {
		struct rows *r;
		int rc = rows_new(&r, o, i, &b->err);
		if (rc)
			return rc;
		make(r, ROWS / o->schema->tables_n, text);
		rows_free(r);
	}
	*ret_rows_per_second = ROWS / (processor_seconds() - begun);
	return 0;
}

static int measure(struct bench *b, const struct rows_options *o, struct figure *f,
		   struct buf *text)
{
	int rc = 0;

	for (unsigned i = 0; i < b->runs && !rc && bench_wants(b, f->name); i++) {
		double rows_per_second;
		rc = run_once(b, o, text, &rows_per_second);
		if (!rc)
			figure_add(f, rows_per_second);
	}
	if (!rc && f->n)
		bench_tell(f);
	return rc;
}

static int run(struct bench *b)
{
	struct figure made = {
		.name = "load_rows",
		.what = "made-up rows/s, one core",
		.unit = "rows/s",
		.goal = 2000000,
		.reference = "so that the database is measured, not drover",
		.method = "a million rows, half with 4 columns as users have them, half as orders",
	};
	struct figure written = {
		.name = "load_rows_text",
		.what = "the same, also written as text",
		.unit = "rows/s",
		.no_goal = true,
		.method = "each value into a buffer, as for a CSV file",
	};
	struct data_schema *s;
	struct buf text;
	int rc = schema_parse(&s, slice_str(example), "example", &b->err);

	if (rc)
		return rc;
	struct rows_options o = {s, 42, ROWS};
	buf_init(&text, 1 << 20);
	rc = measure(b, &o, &made, NULL);
	if (!rc)
		rc = measure(b, &o, &written, &text);
	buf_done(&text);
	schema_free(s);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_rows"}, .runs = 5};

	return bench_main(&b, argc, argv, run);
}
