#include "console/testing/load/drivers/mysql/mysql_scan.h"

#include "console/client/libmariadb.h"
#include "console/testing/load/drivers/mysql/mysql_text.h"

#include <string.h>

#define PAGE_ROWS 1000
#define STATEMENT_BYTES_MAX (1u << 20)

struct scan {
	struct mysql_link *link;
	const struct data_table *table;
	int (*each)(void *ctx, const struct cell *cells);
	void *ctx;
	struct pool space; /* of a row */
	struct buf query;
	struct buf key;	 /* of the last row */
	uint32_t rows_n; /* of this answer */
};

static int parse_row(const struct data_table *t, char **row, const unsigned long *lengths,
		     struct pool *space, struct cell *cells, struct err *e)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct data_type *type = &t->columns[i].type;
		struct slice text = slice_of(row[i], row[i] ? lengths[i] : 0);
		if (row[i] && cell_kind_of(type->kind) == CELL_BYTES) {
			cells[i] = (struct cell){.kind = CELL_BYTES, .s = text};
			continue;
		}
		int rc = cell_parse(type, text, space, &cells[i], e);
		if (rc == ERR_INVALID)
			cells[i] = (struct cell){.kind = CELL_TEXT, .s = text};
		else if (rc)
			return rc;
	}
	return 0;
}

static int read_rows(struct scan *s, void *result, struct err *e)
{
	struct cell cells[SCHEMA_COLUMNS_MAX];
	const uint32_t key = s->table->key;
	unsigned long *lengths;
	char **row;
	int rc;

	while ((rc = mysql_next(s->link, result, &row, &lengths, e)) == 0 && row) {
		buf_clear(&s->key);
		buf_append(&s->key, row[key], row[key] ? lengths[key] : 0);
		s->rows_n++;
		rc = parse_row(s->table, row, lengths, &s->space, cells, e);
		if (rc == 0)
			rc = s->each(s->ctx, cells);
		pool_clear(&s->space);
		if (rc) {
			mysql_link_cut(s->link);
			return rc;
		}
	}
	return rc && e ? err_wrap(e, "table '%s'", s->table->name) : rc;
}

static int ask(struct scan *s, struct err *e)
{
	void *result;
	int rc = buf_ok(&s->query) && buf_ok(&s->key)
			 ? mysql_ask(s->link, buf_slice(&s->query), &result, e)
			 : err_set(e, ERR_NOMEM, "no memory for a query");

	s->rows_n = 0;
	if (rc)
		return e ? err_wrap(e, "table '%s'", s->table->name) : rc;
	rc = read_rows(s, result, e);
	maria.free_result(result);
	return rc;
}

static int ask_pages(struct scan *s, struct err *e)
{
	const char *key = s->table->columns[s->table->key].name;
	uint32_t most = PAGE_ROWS;
	bool first = true;
	int rc;

	do {
		buf_clear(&s->query);
		mysql_put_select(&s->query, SQL_OF_DROVER, s->table, false);
		if (!first) {
			buf_printf(&s->query, " WHERE ");
			sql_put_name(&s->query, SQL_OF_DROVER, key);
			buf_printf(&s->query, " > ");
			sql_put_text(&s->query, SQL_OF_MYSQL, buf_str(&s->key));
		}
		buf_printf(&s->query, " ORDER BY ");
		sql_put_name(&s->query, SQL_OF_DROVER, key);
		buf_printf(&s->query, " LIMIT %u", most);
		rc = ask(s, e);
		first &= s->rows_n == 0;
		/* Wide rows: fewer of them fit into an answer. */
		if (rc == ERR_LIMIT && s->rows_n == 0 && most > 1) {
			most = (most + 3) / 4;
			rc = 0;
			continue;
		}
		if (s->rows_n < most)
			break;
	} while (rc == 0);
	return rc;
}

int mysql_scan(struct mysql_link *l, enum sql_dialect d, const struct data_table *t,
	       int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	struct scan s = {.link = l, .table = t, .each = each, .ctx = ctx};
	int rc;

	buf_init(&s.query, STATEMENT_BYTES_MAX);
	buf_init(&s.key, STATEMENT_BYTES_MAX);
	enum data_kind key = t->columns[t->key].type.kind;
	if (d == SQL_OF_DROVER && !t->keyless && t->primary.n == 1 && key != DATA_ENUM &&
	    cell_kind_of(key) != CELL_BYTES) {
		rc = ask_pages(&s, e);
	} else {
		mysql_put_select(&s.query, d, t, false);
		rc = ask(&s, e);
	}
	buf_done(&s.query);
	buf_done(&s.key);
	pool_done(&s.space);
	return rc;
}

int mysql_scan_texts(struct mysql_link *l, const char *query, json_t **ret_rows, struct err *e)
{
	unsigned long *lengths;
	void *result;
	char **row;
	int rc = mysql_ask(l, slice_str(query), &result, e);

	if (rc)
		return rc;
	json_t *rows = json_array();
	while ((rc = mysql_next(l, result, &row, &lengths, e)) == 0 && row) {
		json_t *texts = json_array();
		for (unsigned i = 0; i < maria.columns(result); i++)
			json_array_append_new(texts, json_string_nocheck(row[i] ? row[i] : ""));
		json_array_append_new(rows, texts);
	}
	maria.free_result(result);
	if (rc)
		json_decref(rows);
	else
		*ret_rows = rows;
	return rc;
}
