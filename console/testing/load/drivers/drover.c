#include "console/testing/load/drivers/drover.h"

#include "common/array.h"
#include "common/mysql/marks.h"
#include "console/client/address.h"
#include "console/testing/load/datagen/number.h"
#include "console/testing/load/drivers/drover_link.h"
#include "console/testing/load/drivers/sql_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define STATEMENT_BYTES_MAX (1u << 20)
#define PAGE_VALUES 10000 /* of a scan */
#define PAGE_ROWS_MAX 1000

/* A MySQL table stores times with as many digits of a fraction as the column declares. SQLite's
 * dialect compares keys as text, so they must be sent in that form. */
struct fractions {
	const struct data_table *table;
	struct fractions *next;
	uint8_t digits[]; /* by column */
};

struct drover {
	struct source base;
	struct drover_link *link;
	struct buf statement;
	struct value *values;
	size_t values_n, values_max;
	struct buf text; /* what they point to */
	struct fractions *fractions;
	const uint8_t *digits; /* of the table in use */
};

static struct drover *of(struct source *s)
{
	return (struct drover *)s;
}

static int fail(const struct data_table *t, int rc, struct err *e)
{
	return e ? err_wrap(e, "table '%s'", t->name) : rc;
}

/* --- connection --- */

static void drover_close(struct source *s)
{
	struct drover *d = of(s);

	if (d->link)
		drover_link_close(d->link);
	buf_done(&d->statement);
	buf_done(&d->text);
	for (struct fractions *f; (f = d->fractions); free(f))
		d->fractions = f->next;
	free(d->values);
	free(d);
}

static int open_link(struct drover *d, const struct connect_options *o, struct err *e)
{
	const char *address = o->address ? o->address : "";

	if (drover_link_is_http(address) ||
	    (address[strspn(address, " ")] && !strstr(address, "://")))
		return drover_link_open(&d->link, o, e);
	return err_set(e, ERR_INVALID,
		       "the address of drover must be the path of a cluster.ini, "
		       "http://127.0.0.1:8001 or mysql://127.0.0.1:3307");
}

static int drover_open(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	struct drover *d = calloc(1, sizeof *d);

	if (!d)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	d->base.kind = &source_drover;
	buf_init(&d->statement, STATEMENT_BYTES_MAX);
	buf_init(&d->text, 1u << 30);
	int rc = open_link(d, o, e);
	if (rc) {
		drover_close(&d->base);
		return rc;
	}
	*ret_source = &d->base;
	return 0;
}

static void version(struct source *s, char *ret_text, size_t size)
{
	drover_link_version(of(s)->link, ret_text, size);
}

/* --- values --- */

static void clear_values(struct drover *d)
{
	d->values_n = 0;
	buf_clear(&d->text);
}

static int make_room(struct drover *d, size_t values_n, struct err *e)
{
	clear_values(d);
	if (!ARRAY_RESERVE(d->values, d->values_max, values_n))
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	return 0;
}

/* Texts are copied one after the other; end_values sets their addresses when all are there. */
static void add_value(struct drover *d, const struct data_table *t, uint32_t column,
		      const struct cell *c)
{
	struct value *v = &d->values[d->values_n++];
	size_t at = d->text.len;

	switch (c->kind) {
	case CELL_NULL:
		*v = value_null();
		return;
	case CELL_BOOL:
	case CELL_INT:
		*v = value_int(c->i);
		return;
	case CELL_REAL:
		*v = value_real(c->r);
		return;
	case CELL_BYTES:
		buf_append(&d->text, c->s.p, c->s.n);
		break;
	default:
		cell_sql(&d->text, &t->columns[column].type, c);
		if (d->digits[column])
			buf_printf(&d->text, ".%0*d", d->digits[column], 0);
	}
	struct slice s = {(const uint8_t *)(uintptr_t)at, d->text.len - at};
	*v = c->kind == CELL_BYTES ? value_blob(s) : value_text(s);
}

static int end_values(struct drover *d, struct err *e)
{
	if (!buf_ok(&d->text))
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	for (size_t i = 0; i < d->values_n; i++) {
		if (d->values[i].type >= VALUE_TEXT)
			d->values[i].s.p = d->text.data + (uintptr_t)d->values[i].s.p;
	}
	return 0;
}

/* --- statements --- */

static struct buf *statement(struct drover *d, const char *words)
{
	buf_clear(&d->statement);
	buf_put_text(&d->statement, words);
	return &d->statement;
}

static void put_columns(struct buf *b, const struct data_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		buf_put_text(b, i ? ", " : "");
		sql_put_name(b, SQL_OF_DROVER, t->columns[i].name);
	}
}

/* Runs the statement in d->statement, with the values. */
static int run(struct drover *d, bool writes, struct drover_answer *ret_answer, struct err *e)
{
	struct drover_statement s = {
		.text = buf_str(&d->statement),
		.values = d->values,
		.values_n = (uint32_t)d->values_n,
		.rows_n = d->values_n ? 1 : 0,
		.writes = writes,
	};

	return drover_link_run(d->link, &s, ret_answer, NULL, e);
}

/* Turns a foreign key violation into ERR_STALE (source.h). */
static int recode(int rc, struct err *e)
{
	return rc && e && e->detail.reason == REASON_FOREIGN_KEY ? e->code = ERR_STALE : rc;
}

static json_t *text_of(const struct value *v)
{
	if (v->type == VALUE_INT)
		return json_sprintf("%lld", (long long)v->i);
	return v->type == VALUE_TEXT && v->s.n ? json_stringn_nocheck((const char *)v->s.p, v->s.n)
					       : json_string("");
}

static int run_sql(struct source *s, const char *text, json_t **ret_rows, struct err *e)
{
	struct drover *d = of(s);
	struct drover_answer a;

	clear_values(d);
	statement(d, text);
	int rc = recode(run(d, !ret_rows, &a, e), e);
	if (rc || !ret_rows)
		return rc;
	*ret_rows = json_array();
	for (size_t i = 0; i < a.rows_n; i++) {
		json_t *row = json_array();
		for (size_t k = 0; k < a.columns_n; k++)
			json_array_append_new(row, text_of(&a.values[i * a.columns_n + k]));
		json_array_append_new(*ret_rows, row);
	}
	return 0;
}

/* --- tables --- */

static int check(const struct data_table *t, uint32_t batch, struct err *e)
{
	(void)batch;
	return sql_check(SQL_OF_DROVER, t, e);
}

static int look(struct source *s, const struct data_table *t, struct source_found *ret_found,
		struct err *e)
{
	struct drover *d = of(s);
	struct drover_answer a;

	clear_values(d);
	sql_put_name(statement(d, "SELECT count(*) FROM "), SQL_OF_DROVER, t->name);
	int rc = run(d, false, &a, e);
	if (rc && rc != ERR_NOT_FOUND)
		return fail(t, rc, e);
	*ret_found = (struct source_found){.exists = rc == 0};
	if (rc || a.rows_n == 0)
		return 0;
	int64_t count = a.values[0].type == VALUE_INT ? a.values[0].i : 0;
	if (a.values[0].type == VALUE_TEXT)
		number_read(a.values[0].s, 0, &count, &(int){0});
	ret_found->rows = (uint64_t)count;
	return 0;
}

static int create(struct source *s, const struct data_table *t, struct err *e)
{
	struct drover *d = of(s);
	struct drover_answer a;

	const char *namespace = d->link->namespace;
	int rc = 0;
	clear_values(d);
	if (strcmp(namespace, "main") != 0) {
		sql_put_name(statement(d, "CREATE NAMESPACE IF NOT EXISTS "), SQL_OF_DROVER,
			     namespace);
		rc = run(d, true, &a, e);
		if (rc)
			return e ? err_wrap(e, "namespace '%s'", namespace) : rc;
	}
	/* If the table exists already, return without creating its indexes. */
	sql_put_text(statement(d, "SELECT 1 FROM sqlite_schema WHERE name COLLATE NOCASE = "),
		     SQL_OF_DROVER, t->name);
	if (t->indexes_n && ((rc = run(d, false, &a, e)) || a.rows_n))
		return rc ? fail(t, rc, e) : 0;
	sql_put_create(statement(d, ""), SQL_OF_DROVER, t, 0);
	rc = run(d, true, &a, e);
	return rc ? fail(t, rc, e) : 0;
}

static int drop(struct source *s, const struct data_table *t, struct err *e)
{
	struct drover *d = of(s);
	struct drover_answer a;

	clear_values(d);
	sql_put_name(statement(d, "DROP TABLE IF EXISTS "), SQL_OF_DROVER, t->name);
	int rc = run(d, true, &a, e);
	return rc && rc != ERR_NOT_FOUND ? fail(t, rc, e) : 0;
}

static int read_fraction(struct drover *d, const struct data_table *t, uint32_t column,
			 uint8_t *ret_digits, struct err *e)
{
	struct drover_answer a;
	int rc = make_room(d, 2, e);

	if (rc)
		return rc;
	statement(d, "SELECT substr(p.type, -2, 1)"
		     " FROM sqlite_master m, pragma_table_info(m.name) p"
		     " WHERE m.name = ? COLLATE NOCASE AND p.name = ? COLLATE NOCASE"
		     " AND " MARKS_HAS_NOTE " AND upper(p.type) GLOB '*TIME*([1-6])'");
	d->values[d->values_n++] = value_text(slice_str(t->name));
	d->values[d->values_n++] = value_text(slice_str(t->columns[column].name));
	rc = run(d, false, &a, e);
	if (!rc && a.rows_n && a.values[0].type == VALUE_TEXT && a.values[0].s.n == 1)
		*ret_digits = (uint8_t)(a.values[0].s.p[0] - '0');
	return rc;
}

/* Must precede add_value. Asks the server only about times in keys, and only once. */
static int use_table(struct drover *d, const struct data_table *t, struct err *e)
{
	struct fractions *f = d->fractions;
	int rc = 0;

	while (f && f->table != t)
		f = f->next;
	if (!f) {
		if (!(f = calloc(1, sizeof *f + t->columns_n)))
			return err_set(e, ERR_NOMEM, "no memory for a table");
		for (uint32_t i = 0; i < t->columns_n && !rc; i++) {
			if (cell_kind_of(t->columns[i].type.kind) == CELL_TIME &&
			    sql_is_in_key(t, i))
				rc = read_fraction(d, t, i, &f->digits[i], e);
		}
		if (rc) {
			free(f);
			return fail(t, rc, e);
		}
		f->table = t;
		f->next = d->fractions;
		d->fractions = f;
	}
	d->digits = f->digits;
	return 0;
}

/* --- batches --- */

/* OR ABORT overrides a constraint's ON CONFLICT REPLACE, which would delete an existing row. */
static void make_insert(struct drover *d, const struct data_table *t, bool again)
{
	struct buf *b = statement(d, again ? "INSERT OR ABORT INTO " : "INSERT INTO ");

	sql_put_name(b, SQL_OF_DROVER, t->name);
	buf_put_text(b, " (");
	put_columns(b, t);
	buf_put_text(b, ") VALUES ");
	for (uint32_t i = 0; i < t->columns_n; i++)
		buf_put_text(b, i ? ",?" : "(?");
	buf_put_text(b, ")");
	if (!again)
		return;
	buf_put_text(b, " ON CONFLICT (");
	sql_put_names(b, SQL_OF_DROVER, t, &t->primary);
	buf_put_text(b, ") DO NOTHING");
}

static int insert(struct drover *d, const struct data_table *t, uint32_t rows_n, uint64_t *bytes,
		  struct err *e)
{
	const struct drover_statement s = {buf_str(&d->statement), d->values, t->columns_n, rows_n,
					   true};
	struct drover_answer a;
	int rc = end_values(d, e);

	return rc ? rc : recode(drover_link_run(d->link, &s, &a, bytes, e), e);
}

/* Estimates the request's size; as JSON it may be twice as large. */
static size_t request_bytes(const struct drover *d, uint32_t rows_n)
{
	return d->text.len + 10 * d->values_n + (d->link->http ? rows_n * d->statement.len : 0);
}

static int drover_write(struct source *s, const struct source_batch *batch, uint64_t *bytes,
			struct err *e)
{
	const struct data_table *t = rows_table(batch->rows);
	struct drover *d = of(s);
	uint32_t most = DROVER_VALUES_MAX / t->columns_n, rows_n = 0;
	uint64_t failed = UINT64_MAX;
	bool written = false;

	if (!d->link->http)
		most = SOURCE_BATCH_MAX;
	else if (most > DROVER_STATEMENTS_MAX)
		most = DROVER_STATEMENTS_MAX;
	int rc = use_table(d, t, e);
	if (rc)
		return rc;
	rc = make_room(d, (size_t)(batch->n < most ? batch->n : most) * t->columns_n, e);
	make_insert(d, t, batch->again);
	for (uint32_t i = 0; i < batch->n && !rc; i++) {
		const struct cell *cells = rows_make(batch->rows, batch->first + i, 0);
		for (uint32_t k = 0; k < t->columns_n; k++)
			add_value(d, t, k, &cells[k]);
		if (++rows_n < most && i + 1 < batch->n &&
		    request_bytes(d, rows_n) < DROVER_REQUEST_BYTES_MAX)
			continue;
		rc = insert(d, t, rows_n, bytes, e);
		written |= rc == 0;
		if (rc && d->link->failed_row)
			failed = batch->first + i + d->link->failed_row - rows_n;
		rows_n = 0;
		clear_values(d);
	}
	if (rc == 0)
		return 0;
	if (e && failed != UINT64_MAX)
		err_wrap(e, "row %llu", (unsigned long long)failed);
	fail(t, rc, e);
	/* After a partial write, report an unknown outcome so that the caller repeats the batch
	 * with `again`. If this already is the repetition, return the real error. */
	if (!written || batch->again)
		return rc;
	if (e)
		e->code = ERR_UNKNOWN_OUTCOME;
	return ERR_UNKNOWN_OUTCOME;
}

/* --- single rows --- */

static void add_where_key(struct drover *d, struct rows *rows, uint64_t row)
{
	const struct data_table *t = rows_table(rows);
	const struct cell *key = rows_key(rows, row);

	sql_put_where_key(&d->statement, SQL_OF_DROVER, t, 0);
	for (uint32_t i = 0; i < t->primary.n; i++)
		add_value(d, t, t->primary.at[i], &key[i]);
}

static void make_select(struct drover *d, const struct data_table *t)
{
	struct buf *b = statement(d, "SELECT ");

	put_columns(b, t);
	buf_put_text(b, " FROM ");
	sql_put_name(b, SQL_OF_DROVER, t->name);
}

static int get(struct source *s, struct rows *rows, uint64_t row, struct err *e)
{
	const struct data_table *t = rows_table(rows);
	struct drover *d = of(s);
	struct drover_answer a;

	int rc = use_table(d, t, e);
	if (rc || (rc = make_room(d, t->columns_n, e)))
		return rc;
	make_select(d, t);
	add_where_key(d, rows, row);
	rc = end_values(d, e);
	if (rc == 0)
		rc = run(d, false, &a, e);
	return rc ? fail(t, rc, e) : a.rows_n ? 0 : source_no_row(t, row, e);
}

static int put_row(struct source *s, struct rows *rows, uint64_t row, uint32_t version_n,
		   struct err *e)
{
	const struct data_table *t = rows_table(rows);
	struct drover *d = of(s);
	struct drover_answer a;

	if (t->columns_n == 1)
		return get(s, rows, row, e);
	int rc = use_table(d, t, e);
	if (rc || (rc = make_room(d, t->columns_n + t->primary.n, e)))
		return rc;
	const struct cell *cells = rows_make(rows, row, version_n);
	uint32_t columns[SCHEMA_COLUMNS_MAX], n = sql_updated_columns(t, columns);
	sql_put_name(statement(d, "UPDATE "), SQL_OF_DROVER, t->name);
	for (uint32_t i = 0; i < n; i++) {
		buf_put_text(&d->statement, i ? ", " : " SET ");
		sql_put_name(&d->statement, SQL_OF_DROVER, t->columns[columns[i]].name);
		buf_put_text(&d->statement, " = ?");
		add_value(d, t, columns[i], &cells[columns[i]]);
	}
	add_where_key(d, rows, row);
	rc = end_values(d, e);
	if (rc == 0)
		rc = run(d, true, &a, e);
	return rc ? fail(t, rc, e) : a.changes ? 0 : source_no_row(t, row, e);
}

/* --- the whole table --- */

static int parse_value(const struct data_type *type, const struct value *v, struct pool *space,
		       struct cell *ret_cell, struct err *e)
{
	char number[40];
	struct slice text = v->type >= VALUE_TEXT ? v->s : (struct slice){0};

	if (v->type == VALUE_BLOB) {
		*ret_cell = (struct cell){.kind = CELL_BYTES, .s = v->s};
		return 0;
	}
	if (v->type == VALUE_INT)
		snprintf(number, sizeof number, "%lld", (long long)v->i);
	else if (v->type == VALUE_REAL)
		value_real_text(v->r, number, sizeof number);
	if (v->type == VALUE_INT || v->type == VALUE_REAL)
		text = slice_str(number);
	int rc = cell_parse(type, text, space, ret_cell, e);
	if (rc != ERR_INVALID)
		return rc;
	static const struct data_type as_text = {.kind = DATA_TEXT};
	return cell_parse(&as_text, text, space, ret_cell, e);
}

/* Reads the page after the first `skipped` rows, and keeps the key of its last row, after which the
 * next page begins. A table without a key may have duplicates, so its rows are counted off. */
static int read_page(struct drover *d, const struct data_table *t, uint64_t skipped,
		     uint32_t rows_n, struct drover_answer *ret_page, struct err *e)
{
	struct buf *b = &d->statement;

	make_select(d, t);
	if (skipped && !t->keyless) {
		buf_put_text(b, " WHERE (");
		sql_put_names(b, SQL_OF_DROVER, t, &t->primary);
		for (uint32_t i = 0; i < t->primary.n; i++)
			buf_put_text(b, i ? ", ?" : ") > (?");
		buf_put_text(b, ")");
	}
	buf_put_text(b, t->keyless ? " ORDER BY _rowid_" : " ORDER BY ");
	if (!t->keyless)
		sql_put_names(b, SQL_OF_DROVER, t, &t->primary);
	buf_printf(b, " LIMIT %u OFFSET %llu", rows_n,
		   t->keyless ? (unsigned long long)skipped : 0);
	int rc = run(d, false, ret_page, e);
	if (rc || ret_page->rows_n == 0 || t->keyless)
		return rc;
	clear_values(d);
	for (uint32_t i = 0; i < t->primary.n; i++) {
		struct value *v = &d->values[d->values_n++];
		*v = ret_page->values[(ret_page->rows_n - 1) * t->columns_n + t->primary.at[i]];
		if (v->type < VALUE_TEXT)
			continue;
		size_t at = d->text.len;
		buf_append(&d->text, v->s.p, v->s.n);
		v->s.p = (const uint8_t *)(uintptr_t)at;
	}
	return end_values(d, e);
}

static int scan(struct source *s, const struct data_table *t,
		int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	uint32_t rows_n = PAGE_VALUES / t->columns_n;
	struct cell cells[SCHEMA_COLUMNS_MAX];
	struct drover *d = of(s);
	struct drover_answer page = {0};
	struct pool space = {0};

	rows_n = rows_n > PAGE_ROWS_MAX ? PAGE_ROWS_MAX : rows_n;
	int rc = make_room(d, t->columns_n, e);
	for (uint64_t skipped = 0; !rc; skipped += page.rows_n) {
		/* Of wide rows fewer fit into an answer. */
		while ((rc = read_page(d, t, skipped, rows_n, &page, e)) == ERR_LIMIT && rows_n > 1)
			rows_n = (rows_n + 3) / 4;
		if (rc)
			fail(t, rc, e);
		for (size_t i = 0; i < page.rows_n && !rc; i++) {
			const struct value *v = page.values + i * t->columns_n;
			for (uint32_t k = 0; k < t->columns_n && !rc; k++)
				rc = parse_value(&t->columns[k].type, &v[k], &space, &cells[k], e);
			if (rc == 0)
				rc = each(ctx, cells);
			pool_clear(&space);
		}
		if (rc || page.rows_n < rows_n)
			break;
	}
	pool_done(&space);
	return rc;
}

const struct source_kind source_drover = {
	.name = "drover",
	.text = "drover",
	.address = "/path/cluster.ini",
	.traits = SOURCE_SINGLE_ROWS | SOURCE_ANY_KEY,
	.sql = run_sql,
	.dialect = SQL_OF_DROVER,
	.check = check,
	.open = drover_open,
	.close = drover_close,
	.version = version,
	.look = look,
	.create = create,
	.drop = drop,
	.write = drover_write,
	.finish = source_nothing_to_finish,
	.get = get,
	.put = put_row,
	.scan = scan,
};
