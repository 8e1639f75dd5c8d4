#include "console/data/backup/content.h"

#include <inttypes.h>
#include <stdlib.h>
#include <xxhash.h>

#define PAGE_ROWS 2000
#define PAGE_ROWS_MAX 50000
#define PAGE_BYTES (1u << 20) /* target size of a page */
#define TIMEOUT_MS 60000

void content_add(struct content *c, struct slice row)
{
	XXH128_hash_t hash = XXH3_128bits(row.p, row.n);

	c->rows++;
	c->bytes += row.n;
	c->low += hash.low64;
	c->high += hash.high64;
}

bool content_eq(const struct content *a, const struct content *b)
{
	return a->rows == b->rows && a->bytes == b->bytes && a->low == b->low && a->high == b->high;
}

static void put_key(const struct layout_table *t, struct buf *b)
{
	if (t->rowid)
		buf_printf(b, "%s", t->rowid);
	for (size_t i = 0; i < t->keys_n; i++) {
		if (i)
			buf_printf(b, ",");
		db_quote(b, t->columns[t->keys[i]]);
	}
}

static size_t key_width(const struct layout_table *t)
{
	return t->rowid ? 1 : t->keys_n;
}

void content_page_sql(const struct layout_table *t, bool first, uint64_t limit, struct buf *b)
{
	layout_select(t, b);
	if (!first) {
		buf_printf(b, " WHERE (");
		put_key(t, b);
		buf_printf(b, ")>(");
		for (size_t i = 0; i < key_width(t); i++)
			buf_printf(b, i ? ",?" : "?");
		buf_printf(b, ")");
	}
	buf_printf(b, " ORDER BY ");
	put_key(t, b);
	buf_printf(b, " LIMIT %" PRIu64, limit);
}

struct content_reading {
	struct caller *caller;
	const char *namespace;
	const struct layout_table *t;
	content_take *take;
	void *ctx;
	uint64_t limit;
	struct buf sql, body;
	struct buf last; /* last row of the previous page, encoded */
	struct value *key;
};

/* Returns the position of the key's i-th column among the values of a row. */
static size_t key_at(const struct layout_table *t, size_t i)
{
	return t->rowid ? 0 : t->keys[i];
}

static int take_key(struct content_reading *r, struct err *e)
{
	struct rd rd = rd_of(buf_slice(&r->last));
	size_t width = layout_width(r->t);

	for (size_t at = 0; at < width; at++) {
		struct value v = value_get(&rd);
		for (size_t i = 0; i < key_width(r->t); i++) {
			if (key_at(r->t, i) == at)
				r->key[i] = v;
		}
	}
	return rd_end(&rd) ? 0 : err_set(e, ERR_PROTOCOL, "cannot decode a row");
}

static int take_rows(struct content_reading *r, const struct sql_answer *a, uint64_t *ret_rows,
		     struct err *e)
{
	size_t width = layout_width(r->t);
	struct sql_result page;

	if (!sql_first_rows(a, &page) || page.columns_n != width)
		return err_set(e, ERR_PROTOCOL, "cannot decode a page of table %s", r->t->name);
	struct slice row = {0};
	int rc = 0;
	for (uint64_t i = 0; i < page.rows_n && !rc; i++) {
		row.p = page.values.p;
		for (size_t k = 0; k < width; k++)
			value_get(&page.values);
		row.n = (size_t)(page.values.p - row.p);
		if (rd_ok(&page.values))
			rc = r->take(r->ctx, row, e);
	}
	if (rc)
		return rc;
	if (!rd_ok(&page.values))
		return err_set(e, ERR_PROTOCOL, "cannot decode a page of table %s", r->t->name);
	buf_clear(&r->last);
	buf_append(&r->last, row.p, row.n);
	*ret_rows = page.rows_n;
	return buf_ok(&r->last) ? 0 : err_set(e, ERR_NOMEM, "no memory for a row");
}

/* Chooses larger pages for small rows, and smaller ones after an answer was too large. */
static void choose_limit(struct content_reading *r, size_t bytes)
{
	if (bytes < PAGE_BYTES / 2 && r->limit < PAGE_ROWS_MAX)
		r->limit *= 2;
	else if (bytes > 2 * PAGE_BYTES && r->limit > 1)
		r->limit /= 2;
}

static int read_page(struct content_reading *r, bool first, uint64_t *ret_rows, struct err *e)
{
	struct client_statement statement = {
		.params = r->key,
		.params_n = first ? 0 : (uint32_t)key_width(r->t),
	};
	struct client_request request = {
		.namespace = r->namespace,
		.mode = SQL_READ,
		.level = SQL_LINEARIZABLE,
		.timeout_ms = TIMEOUT_MS,
		.max_rows = SQL_ALL_ROWS,
		.statements = &statement,
		.statements_n = 1,
	};
	struct sql_answer answer;
	int rc = first ? 0 : take_key(r, e);

	if (rc)
		return rc;
	buf_clear(&r->sql);
	content_page_sql(r->t, first, r->limit, &r->sql);
	statement.text = buf_slice(&r->sql);
	buf_clear(&r->body);
	rc = client_wait(r->caller, &request, &r->body, &answer, e);
	if (rc == ERR_LIMIT && r->limit > 1) {
		r->limit = (r->limit + 1) / 2;
		return read_page(r, first, ret_rows, e);
	}
	if (!rc)
		rc = take_rows(r, &answer, ret_rows, e);
	choose_limit(r, r->body.len);
	return rc;
}

int content_each(struct client *c, const char *namespace, const struct layout_table *t,
		 bool (*interrupted)(void), content_take *take, void *ctx, struct err *e)
{
	struct content_reading r = {
		.namespace = namespace, .t = t, .limit = PAGE_ROWS, .take = take, .ctx = ctx};
	uint64_t rows = 1;
	int rc = caller_new(&r.caller, c, e);

	buf_init(&r.sql, 4u << 20);
	buf_init(&r.body, SQL_ANSWER_BYTES_MAX);
	buf_init(&r.last, SQL_ANSWER_BYTES_MAX);
	r.key = calloc(key_width(t) + 1, sizeof *r.key);
	if (!rc && !r.key)
		rc = err_set(e, ERR_NOMEM, "no memory to read table %s", t->name);
	for (bool first = true; !rc && rows > 0; first = false) {
		rc = read_page(&r, first, &rows, e);
		if (!rc && interrupted && interrupted())
			rc = err_set(e, ERR_CLOSED, "interrupted");
	}
	free(r.key);
	buf_done(&r.sql);
	buf_done(&r.body);
	buf_done(&r.last);
	caller_free(r.caller);
	return rc;
}

static int add_row(void *ctx, struct slice row, struct err *e)
{
	(void)e;
	content_add(ctx, row);
	return 0;
}

int content_of_cluster(struct client *c, const char *namespace, const struct layout_table *t,
		       bool (*interrupted)(void), struct content *ret_content, struct err *e)
{
	struct content sum = {0};
	int rc = content_each(c, namespace, t, interrupted, add_row, &sum, e);

	if (!rc)
		*ret_content = sum;
	return rc;
}
