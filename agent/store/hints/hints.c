#include "agent/store/hints/hints.h"

#include "agent/store/hints/estimate.h"
#include "agent/store/hints/race.h"
#include "agent/store/hints/word_index.h"
#include "common/proto/privileges.h"
#include "common/sql_token.h"

#include <stdlib.h>

#define DENSE_ROWS 32 /* rows per value from which seeking the next value beats scanning */
#define MARK_BYTES_MAX (HINT_NAME_MAX + 128) /* maximum growth of the query per mark */

static bool is_dense(const struct marked *m, const struct hint_mark *k)
{
	char column[HINT_NAME_MAX];

	return token_name(token_peek(k->arguments, 0), false, column, sizeof column) &&
	       estimate_rows(m, k->table, column) >= DENSE_ROWS;
}

/* --- words --- */

static void take_search(void *ctx, sqlite3_stmt *stmt)
{
	struct value mode = value_of_column(stmt, 1), words = value_of_column(stmt, 2);
	struct fulltext_query **query = ctx;

	if (mode.type == VALUE_TEXT && mode.s.n && words.type == VALUE_TEXT)
		*query = fulltext_query_new(mode.s, words.s);
}

/* Evaluates the first two arguments of the marked call; or NULL. The query names the table, so it
 * fails if the client may not read that. */
static struct fulltext_query *read_search(const struct marked *m, const struct hint_mark *k)
{
	struct fulltext_query *query = NULL;
	size_t at = 0;

	token_seek(k->inside, &at, k->kind == HINTED_WORDS ? "my_match (" : "my_word_totals (");
	struct slice mode = token_next(k->inside, &at).text;
	if (!token_is_char(token_next(k->inside, &at), ','))
		return NULL;

	struct slice search = token_take_item(k->inside, &at);
	char *sql = sqlite3_mprintf("SELECT (SELECT 1 FROM main.\"%w\" LIMIT 0),%.*s,%.*s",
				    k->table, (int)mode.n, (const char *)mode.p, (int)search.n,
				    (const char *)search.p);
	if (sql)
		mark_query(m, slice_str(sql), take_search, &query);
	sqlite3_free(sql);
	return query;
}

static void find_words(const struct marked *m, struct hint_mark *k, struct hinted *h)
{
	struct fulltext_query *q =
		h->statement.params_n < SQL_PARAMS_MAX ? read_search(m, k) : NULL;
	struct value v = value_null();
	struct buf rowids;

	if (!q)
		return;
	buf_init(&rowids, SQL_REQUEST_BYTES_MAX);
	if (k->kind == HINTED_WORDS && word_index_search(m->c, k->table, k->arguments, q, &rowids))
		v = value_text(buf_slice(&rowids));
	if (k->kind == HINTED_TOTALS &&
	    word_index_count(m->c, k->table, k->arguments, q, q->totals))
		v = value_blob(slice_of(q->totals, fulltext_totals_size(q)));
	if (v.type != VALUE_NULL) {
		value_put(&h->params, &v);
		k->param = ++h->statement.params_n;
	}
	buf_done(&rowids);
	free(q);
}

/* --- the new query --- */

static bool put_mark(const struct hint_mark *k, struct buf *text)
{
	if (k->kind == HINTED_TOTALS && k->param) {
		buf_printf(text, "?%u", k->param);
		return true;
	}
	if (k->likelihood)
		buf_put_text(text, "likelihood(");
	if (k->param) {
		buf_put_text(text, "(");
		buf_append(text, k->alias.p, k->alias.n);
		buf_printf(text, "._rowid_ IN (SELECT value FROM json_each(?%u)) AND ", k->param);
	}
	buf_append(text, k->inside.p, k->dropped ? 0 : k->inside.n);
	if (k->likelihood)
		buf_printf(text, ",%.2e", k->likelihood);
	buf_put_text(text, k->likelihood || k->param ? ")" : "");
	return k->likelihood || k->param || k->dropped;
}

static bool put_text(const struct marked *m, struct buf *text)
{
	struct slice sql = m->q->text;
	bool changed = false;
	size_t at = 0;

	for (const struct hint_mark *k = m->marks; k < m->marks + m->n; k++) {
		size_t from = (size_t)(k->inside.p - sql.p);
		buf_append(text, sql.p + at, from - at);
		at = from + k->inside.n;
		changed |= put_mark(k, text);
	}
	buf_append(text, sql.p + at, sql.n - at);
	return changed;
}

/* Copies the query's parameters, so that more can follow. */
static bool put_params(const struct sql_statement *q, struct buf *params)
{
	struct rd rd = q->params;

	for (uint32_t i = 0; i < q->params_n && rd_ok(&rd); i++) {
		struct value v = value_get(&rd);
		value_put(params, &v);
	}
	return rd_ok(&rd);
}

static bool rewrite(struct marked *m, struct hinted *h)
{
	if (!put_params(m->q, &h->params))
		return false;
	race_run(m);
	for (struct hint_mark *k = m->marks; k < m->marks + m->n; k++) {
		if (k->kind == HINTED_DENSE)
			k->dropped = is_dense(m, k);
		if (k->kind == HINTED_WORDS || k->kind == HINTED_TOTALS)
			find_words(m, k, h);
	}
	return put_text(m, &h->text) && buf_ok(&h->text) && buf_ok(&h->params);
}

bool hints_apply(struct connection *c, const struct sql_statement *q, uint32_t denied,
		 struct hinted *ret)
{
	if (denied & PRIVILEGE_SELECT)
		return false;

	struct marked m = {.c = c, .q = q, .denied = denied};
	mark_find(&m);
	ret->statement = *q;
	buf_init(&ret->text, q->text.n + m.n * MARK_BYTES_MAX);
	buf_init(&ret->params, 2 * (size_t)SQL_REQUEST_BYTES_MAX);
	if (!rewrite(&m, ret)) {
		hints_done(ret);
		return false;
	}
	ret->statement.text = buf_slice(&ret->text);
	ret->statement.params = rd_of(buf_slice(&ret->params));
	return true;
}

void hints_done(struct hinted *h)
{
	buf_done(&h->text);
	buf_done(&h->params);
}
