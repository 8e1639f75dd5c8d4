#include "agent/store/hints/hints.h"

#include "agent/store/hints/estimate.h"
#include "agent/store/hints/race.h"
#include "agent/store/hints/word_index.h"
#include "common/proto/privileges.h"
#include "common/sql_token.h"

#define DENSE_ROWS 32 /* for each value: from there on, searching is cheaper than reading on */
#define MARK_BYTES_MAX (HINT_NAME_MAX + 128) /* by which the text grows for a mark */

static bool is_dense(const struct marked *m, const struct mark *k)
{
	char column[HINT_NAME_MAX];

	return token_name(token_peek(k->arguments, 0), false, column, sizeof column) &&
	       estimate_rows(m, k->table, column) >= DENSE_ROWS;
}

/* --- words --- */

static void take_words(void *ctx, sqlite3_stmt *stmt)
{
	if (sqlite3_column_type(stmt, 0) == SQLITE_TEXT) {
		struct slice words = value_of_column(stmt, 0).s;
		buf_append(ctx, words.p, words.n);
	}
}

/* Evaluates the first two arguments of my_match(). */
static bool read_search(const struct marked *m, const struct mark *k, struct buf *words,
			bool *ret_boolean)
{
	struct token t;
	struct buf sql;
	size_t at = 0;

	token_seek(k->inside, &at, "my_match (");
	t = token_next(k->inside, &at);
	if (t.kind != TOKEN_STRING || t.text.n != 3 ||
	    !token_is_char(token_next(k->inside, &at), ','))
		return false;
	*ret_boolean = (t.text.p[1] | 0x20) == 'b';
	struct slice search = token_take_item(k->inside, &at);
	buf_init(&sql, k->inside.n + 16);
	buf_put_text(&sql, "SELECT ");
	buf_append(&sql, search.p, search.n);
	bool ok = buf_ok(&sql) && mark_query(m, buf_slice(&sql), take_words, words) == 1;
	buf_done(&sql);
	return ok && buf_ok(words) && words->len;
}

static void find_words(const struct marked *m, struct mark *k, struct hinted *h)
{
	struct buf words, rowids;
	bool boolean = false;

	buf_init(&words, SQL_REQUEST_BYTES_MAX);
	buf_init(&rowids, SQL_REQUEST_BYTES_MAX);
	if (h->statement.params_n < SQL_PARAMS_MAX && read_search(m, k, &words, &boolean) &&
	    word_index_search(m->c, k->table, k->arguments, buf_slice(&words), boolean, &rowids)) {
		struct value v = value_text(buf_slice(&rowids));
		value_put(&h->params, &v);
		k->param = ++h->statement.params_n;
	}
	buf_done(&words);
	buf_done(&rowids);
}

/* --- the new query --- */

static bool put_mark(const struct mark *k, struct buf *text)
{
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

	for (const struct mark *k = m->marks; k < m->marks + m->n; k++) {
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
	for (struct mark *k = m->marks; k < m->marks + m->n; k++) {
		if (k->kind == HINTED_DENSE)
			k->dropped = is_dense(m, k);
		if (k->kind == HINTED_WORDS)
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
