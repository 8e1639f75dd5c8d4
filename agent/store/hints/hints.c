#include "agent/store/hints/hints.h"

#include "agent/store/functions/warned.h"
#include "agent/store/hints/estimate.h"
#include "agent/store/hints/filter.h"
#include "agent/store/hints/members.h"
#include "agent/store/hints/probe_choice.h"
#include "agent/store/hints/race.h"
#include "agent/store/hints/word_index.h"
#include "common/proto/privileges.h"
#include "common/sql_token.h"

#include <stdlib.h>

#define MARK_BYTES_MAX (HINT_NAME_MAX + 128) /* maximum growth of the query per mark */

static bool is_dense(const struct marked *m, const struct hint_mark *k)
{
	char column[HINT_NAME_MAX];

	return mark_name(k, 0, column) && estimate_rows(m, k->table, column) >= DENSE_ROWS;
}

/* --- words --- */

static void take_search(void *ctx, sqlite3_stmt *stmt)
{
	struct value mode = value_of_column(stmt, 1), words = value_of_column(stmt, 2);
	struct fulltext_query **query = ctx;

	if (mode.type == VALUE_TEXT && mode.s.n && words.type == VALUE_TEXT)
		*query = fulltext_query_new(mode.s, words.s);
}

/* Passes two expressions to row() as columns 1 and 2. The query names the table, so it fails if the
 * client may not read that. */
static void evaluate(const struct marked *m, const struct hint_mark *k, struct slice a,
		     struct slice b, void (*row)(void *ctx, sqlite3_stmt *stmt), void *ctx)
{
	char *sql =
		sqlite3_mprintf("SELECT (SELECT 1 FROM main.\"%w\" LIMIT 0),%.*s,%.*s", k->table,
				(int)a.n, (const char *)a.p, (int)b.n, (const char *)b.p);

	if (sql)
		mark_query(m, slice_str(sql), row, ctx);
	sqlite3_free(sql);
}

static void add_param(struct hinted *h, struct hint_mark *k, struct value v)
{
	value_put(&h->params, &v);
	k->param = ++h->statement.params_n;
}

/* Evaluates the first two arguments of the marked call; or NULL. */
static struct fulltext_query *read_search(const struct marked *m, const struct hint_mark *k)
{
	struct fulltext_query *query = NULL;
	size_t at = 0;

	token_seek(k->inside, &at, k->kind == HINTED_WORDS ? "my_match (" : "my_word_totals (");
	struct slice mode = token_next(k->inside, &at).text;
	if (!token_is_char(token_next(k->inside, &at), ','))
		return NULL;
	evaluate(m, k, mode, token_take_item(k->inside, &at), take_search, &query);
	return query;
}

static void find_words(const struct marked *m, struct hint_mark *k, struct hinted *h)
{
	struct fulltext_query *q =
		h->statement.params_n < SQL_PARAMS_MAX ? read_search(m, k) : NULL;
	struct buf rowids;

	if (!q)
		return;
	buf_init(&rowids, SQL_REQUEST_BYTES_MAX);
	if (k->kind == HINTED_WORDS && word_index_search(m->c, k->table, k->arguments, q, &rowids))
		add_param(h, k, value_text(buf_slice(&rowids)));
	if (k->kind == HINTED_TOTALS &&
	    word_index_count(m->c, k->table, k->arguments, q, q->totals))
		add_param(h, k, value_blob(slice_of(q->totals, fulltext_totals_size(q))));
	buf_done(&rowids);
	free(q);
}

/* --- members --- */

static void take_members(void *ctx, sqlite3_stmt *stmt)
{
	struct value wanted = value_of_column(stmt, 1);
	struct fulltext_search *s = ctx;

	if (wanted.type != VALUE_TEXT || !members_search(wanted.s, s->all, s))
		s->n = 0;
}

static void find_members(const struct marked *m, struct hint_mark *k, struct hinted *h)
{
	struct fulltext_search s = {.all = mark_number(k, 0)};
	char path[HINT_NAME_MAX];
	struct buf rowids;
	size_t at = 0;

	token_next(k->arguments, &at);
	token_next(k->arguments, &at);
	if (h->statement.params_n >= SQL_PARAMS_MAX ||
	    !token_name(token_next(k->arguments, &at), false, path, sizeof path))
		return;
	evaluate(m, k, mark_given(k), slice_str("0"), take_members, &s);
	buf_init(&rowids, SQL_REQUEST_BYTES_MAX);
	if (s.n && word_index_members(m->c, k->table, slice_from(k->arguments, at), path, &s,
				      mark_number(k, 1), &rowids))
		add_param(h, k, value_text(buf_slice(&rowids)));
	buf_done(&rowids);
}

/* --- the new query --- */

static void put_rowid(const struct hint_mark *k, struct buf *text)
{
	buf_append(text, k->alias.p, k->alias.n);
	buf_put_text(text, "._rowid_");
}

static void put_candidates(const struct hint_mark *k, struct buf *text)
{
	put_rowid(k, text);
	buf_printf(text, " IN (SELECT value FROM json_each(?%u))", k->param);
}

/* The plus sign keeps SQLite from splitting the condition, which would lose its likelihood.
 *
 * A tiny table counts as 1000 rows (sample.h), so SQLite would not begin with it. A lower
 * likelihood cannot correct that, because it would also apply when the table is joined later.
 * Instead the table gets a range of all rowids, in which SQLite expects 1/64 of the rows if it
 * reads through it. The collation keeps it from applying the range to the index of a column that is
 * joined to the rowid. */
static void put_filter(const struct hint_mark *k, struct buf *text)
{
	struct slice condition = mark_given(k);

	buf_put_text(text, "likelihood(+");
	buf_append(text, condition.p, condition.n);
	buf_printf(text, ",%.2e)", k->likelihood);
	if (!k->tiny)
		return;
	buf_put_text(text, " AND ");
	put_rowid(k, text);
	buf_put_text(text, " COLLATE NOCASE BETWEEN -1e19 AND 1e19");
}

static bool put_mark(const struct hint_mark *k, struct buf *text)
{
	if (k->kind == HINTED_MEMBERS || k->kind == HINTED_FILTER) {
		if (k->param)
			put_candidates(k, text);
		else if (k->likelihood)
			put_filter(k, text);
		else
			buf_put_text(text, "1");
		return true;
	}
	if (k->kind == HINTED_TOTALS && k->param) {
		buf_printf(text, "?%u", k->param);
		return true;
	}
	if (k->likelihood)
		buf_put_text(text, "likelihood(");
	if (k->param) {
		buf_put_text(text, "(");
		put_candidates(k, text);
		buf_put_text(text, " AND ");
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
	struct warned_mark before = warned_mark();
	race_run(m);
	filter_run(m);
	for (struct hint_mark *k = m->marks; k < m->marks + m->n; k++) {
		if (k->kind == HINTED_DENSE)
			k->dropped = is_dense(m, k);
		if (k->kind == HINTED_PROBE)
			k->dropped = probe_choice_lists(m, k);
		if (k->kind == HINTED_WORDS || k->kind == HINTED_TOTALS)
			find_words(m, k, h);
		if (k->kind == HINTED_MEMBERS)
			find_members(m, k, h);
	}
	warned_cut(before); /* the query will raise its own */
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
