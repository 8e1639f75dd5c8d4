#include "console/testing/load/run/verify.h"

#include "console/testing/load/run/mix.h"

#include <glob.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define LOOK_ROWS 1024 /* number of rows after which is asked whether to go on */

enum fault { MISSING, DIFFERING, ADDITIONAL, FAULTS };
/* Examples shown of each kind of fault, so that a frequent kind cannot crowd out the others. */
static const unsigned shown[FAULTS] = {4, 3, 3};

struct verify {
	const struct verify_options *o;
	struct result_verification *v;
	struct mix_ledger **ledgers;
	size_t ledgers_n;
	size_t ledger; /* that answered last */
	unsigned examples[FAULTS];
	/* The table at hand: */
	uint32_t table;
	const struct data_table *t;
	struct rows *rows;
	uint64_t rows_n;
	uint8_t *found; /* a bit for each row */
	uint64_t scanned;
	struct buf text;
};

static void __attribute__((format(printf, 3, 4)))
example(struct verify *y, enum fault fault, const char *fmt, ...)
{
	struct result_verification *v = y->v;
	va_list ap;

	if (y->examples[fault] >= shown[fault] ||
	    v->examples_n == sizeof v->examples / sizeof v->examples[0])
		return;
	y->examples[fault]++;
	va_start(ap, fmt);
	vsnprintf(v->examples[v->examples_n++], sizeof v->examples[0], fmt, ap);
	va_end(ap);
}

/* --- ledgers --- */

static int open_ledgers(struct verify *y, struct err *e)
{
	char pattern[4200];
	glob_t g = {0};
	int rc = 0;

	if (!y->o->results_dir)
		return 0;
	snprintf(pattern, sizeof pattern, "%s/*.ledger", y->o->results_dir);
	if (glob(pattern, 0, NULL, &g) != 0)
		return 0;
	y->ledgers = calloc(g.gl_pathc, sizeof *y->ledgers);
	if (!y->ledgers)
		rc = err_set(e, ERR_NOMEM, "no memory for %zu ledgers", (size_t)g.gl_pathc);
	for (size_t i = 0; i < g.gl_pathc && !rc; i++) {
		rc = mix_ledger_open(&y->ledgers[i], g.gl_pathv[i], y->o->schema, y->o->seed, e);
		y->ledgers_n += !rc;
	}
	globfree(&g);
	return rc;
}

/* Rows come in an order that mostly stays within one worker's part. */
static struct versions_span allowed(struct verify *y, uint64_t row)
{
	struct versions_span span = {0};

	for (size_t i = 0; i < y->ledgers_n; i++) {
		size_t at = (y->ledger + i) % y->ledgers_n;
		if (mix_ledger_span(y->ledgers[at], y->table, row, &span)) {
			y->ledger = at;
			return span;
		}
	}
	return span;
}

/* --- one row --- */

/* A value for people, after what is in y->text already. Returns where it begins. */
static size_t put_value(struct verify *y, uint32_t column, const struct cell *c)
{
	size_t at = y->text.len;

	if (c->kind == CELL_NULL)
		buf_printf(&y->text, "null");
	else if (c->kind == CELL_TEXT)
		buf_append(&y->text, c->s.p, c->s.n < 60 ? c->s.n : 60);
	else
		cell_text(&y->text, &y->t->columns[column].type, c);
	if (y->text.len > at + 60)
		buf_cut(&y->text, at + 60);
	for (size_t i = at; i < y->text.len; i++) {
		if (y->text.data[i] < ' ' || y->text.data[i] == 0x7f)
			y->text.data[i] = '.'; /* it may come from anywhere, and go to a terminal */
	}
	buf_append(&y->text, "", 1);
	return at;
}

static const char *value(struct verify *y, size_t at)
{
	return buf_ok(&y->text) ? (const char *)y->text.data + at : "?";
}

/* "id 17", "shop 3, number 2" */
static size_t put_key(struct verify *y, const struct cell *key, const char *quote)
{
	size_t at = y->text.len;

	for (uint32_t i = 0; i < y->t->primary.n; i++) {
		uint32_t column = y->t->primary.at[i];
		buf_printf(&y->text, "%s%s %s", i ? ", " : "", y->t->columns[column].name, quote);
		put_value(y, column, &key[i]);
		if (buf_ok(&y->text))
			buf_cut(&y->text, y->text.len - 1);
		buf_put_text(&y->text, quote);
	}
	buf_append(&y->text, "", 1);
	return at;
}

/* Returns the first column that differs from a version, or columns_n. */
static uint32_t compare(struct verify *y, uint64_t row, uint32_t version, const struct cell *found,
			const struct cell **ret_wanted)
{
	const struct cell *wanted = rows_make(y->rows, row, version);
	uint32_t i = 0;

	while (i < y->t->columns_n && cell_equal(&y->t->columns[i].type, &wanted[i], &found[i]))
		i++;
	*ret_wanted = wanted;
	return i;
}

static void check_content(struct verify *y, uint64_t row, const struct cell *key,
			  const struct cell *cells)
{
	struct versions_span span = allowed(y, row);
	const struct cell *wanted;
	uint32_t column = 0;

	/* The newest one first: it is there most of the time, and a fault is explained with it. */
	for (uint32_t version = span.most + 1; version-- > span.least;) {
		column = compare(y, row, version, cells, &wanted);
		if (column == y->t->columns_n)
			return;
	}
	y->v->differing++;
	if (y->examples[DIFFERING] >= shown[DIFFERING])
		return;
	column = compare(y, row, span.most, cells, &wanted);
	buf_clear(&y->text);
	size_t where = put_key(y, key, "");
	size_t has = put_value(y, column, &cells[column]);
	size_t wants = put_value(y, column, &wanted[column]);
	example(y, DIFFERING, "%s: row %" PRIu64 " (%s): %s is '%s', not '%s'", y->t->name, row,
		value(y, where), y->t->columns[column].name, value(y, has), value(y, wants));
}

static void check_row(struct verify *y, const struct cell *cells)
{
	struct cell key[SCHEMA_KEY_MAX];
	uint64_t row;

	y->v->found++;
	for (uint32_t i = 0; i < y->t->primary.n; i++)
		key[i] = cells[y->t->primary.at[i]];
	if (!rows_find(y->rows, key, &row)) {
		y->v->additional++;
		buf_clear(&y->text);
		example(y, ADDITIONAL, "%s: a row with %s was never written", y->t->name,
			value(y, put_key(y, key, "'")));
		return;
	}
	if (y->found[row / 8] >> row % 8 & 1) {
		y->v->additional++;
		buf_clear(&y->text);
		example(y, ADDITIONAL, "%s: row %" PRIu64 " (%s) appears more than once",
			y->t->name, row, value(y, put_key(y, key, "")));
		return;
	}
	y->found[row / 8] |= (uint8_t)(1u << row % 8);
	check_content(y, row, key, cells);
}

static int each(void *ctx, const struct cell *cells)
{
	struct verify *y = ctx;

	if (++y->scanned % LOOK_ROWS == 0 && y->o->stopped && y->o->stopped())
		return ERR_CLOSED;
	check_row(y, cells);
	return 0;
}

/* --- one table --- */

static void count_missing(struct verify *y)
{
	for (uint64_t row = 0; row < y->rows_n; row++) {
		if (y->found[row / 8] == 0xff) {
			row |= 7;
			continue;
		}
		if (y->found[row / 8] >> row % 8 & 1)
			continue;
		y->v->missing++;
		if (y->examples[MISSING] >= shown[MISSING])
			continue;
		buf_clear(&y->text);
		example(y, MISSING, "%s: row %" PRIu64 " (%s) is missing", y->t->name, row,
			value(y, put_key(y, rows_key(y->rows, row), "")));
	}
}

static int scan(struct verify *y, struct source *s, struct err *e)
{
	struct source_found there = {0};
	int rc = y->o->kind->look(s, y->t, &there, e);

	if (rc || !there.exists)
		return rc;
	rc = y->o->kind->scan(s, y->t, each, y, e);
	if (rc == ERR_CLOSED && y->o->stopped && y->o->stopped())
		return err_set(e, rc, "interrupted by a signal");
	return rc;
}

static int verify_table(struct verify *y, struct source *s, uint32_t table, struct err *e)
{
	struct rows_options ro = {
		.schema = y->o->schema, .seed = y->o->seed, .rows_n = y->o->rows_n};
	struct result_verification before = *y->v;
	int rc = rows_new(&y->rows, &ro, table, e);

	if (rc)
		return rc;
	y->table = table;
	y->t = &y->o->schema->tables[table];
	y->rows_n = rows_count(y->rows);
	y->found = calloc(y->rows_n / 8 + 1, 1);
	if (!y->found)
		rc = err_set(e, ERR_NOMEM, "no memory to track %" PRIu64 " rows of %s", y->rows_n,
			     y->t->name);
	if (!rc)
		rc = scan(y, s, e);
	if (!rc) {
		y->v->expected += y->rows_n;
		count_missing(y);
		if (y->o->log)
			fprintf(y->o->log,
				"%s: %" PRIu64 " rows expected, %" PRIu64 " found, %" PRIu64
				" missing, %" PRIu64 " differing, %" PRIu64 " additional\n",
				y->t->name, y->rows_n, y->v->found - before.found,
				y->v->missing - before.missing, y->v->differing - before.differing,
				y->v->additional - before.additional);
	}
	free(y->found);
	rows_free(y->rows);
	return rc;
}

int verify_run(const struct verify_options *o, struct result_verification *ret_verification,
	       struct err *e)
{
	struct result_verification v = {.present = true};
	struct verify y = {.o = o, .v = &v};
	struct source *s = NULL;
	int rc = open_ledgers(&y, e);

	buf_init(&y.text, 1u << 26);
	for (uint32_t i = 0; i < o->tables_n && !rc; i++)
		rc = source_check(o->kind, &o->schema->tables[o->tables[i]], 1, e);
	if (!rc)
		rc = o->kind->open(&s, &o->source, e);
	for (uint32_t i = 0; i < o->tables_n && !rc; i++)
		rc = verify_table(&y, s, o->tables[i], e);
	if (s)
		o->kind->close(s);
	for (size_t i = 0; i < y.ledgers_n; i++)
		mix_ledger_free(y.ledgers[i]);
	free(y.ledgers);
	buf_done(&y.text);
	if (!rc)
		*ret_verification = v;
	return rc;
}

bool verify_is_right(const struct result_verification *v)
{
	return v->missing == 0 && v->differing == 0 && v->additional == 0;
}
