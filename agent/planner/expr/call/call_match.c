/* MATCH (a, b) AGAINST ('words' IN BOOLEAN MODE). The function tries one row; query/hint.h
 * lets the store choose the rows by an index. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/query/hint.h"
#include "common/mysql/fulltext_query.h"

#include <ctype.h>

static bool has_column(const struct my_table *t, const struct my_key *key,
		       const struct my_column *column)
{
	for (uint32_t i = 0; i < key->parts_n; i++)
		if (key->parts[i].column < t->columns_n &&
		    &t->columns[key->parts[i].column] == column)
			return true;
	return false;
}

/* Has the table an index of exactly these columns? */
static bool has_index(const struct my_table *t, const struct my_column *const *columns, uint32_t n)
{
	for (uint32_t i = 0; i < t->keys_n; i++) {
		const struct my_key *key = &t->keys[i];
		uint32_t found = 0;
		while (found < n && has_column(t, key, columns[found]))
			found++;
		if (key->kind == MY_FULLTEXT && key->parts_n == n && found == n)
			return true;
	}
	return false;
}

struct match {
	struct operands texts;
	struct typed words;
	const struct my_table *table; /* NULL: they are not columns of one table */
	enum fulltext_mode mode;
	const struct term *search; /* the first two arguments of the functions */
};

static bool is_myisam(const struct my_table *t)
{
	return t && (slice_is(t->engine, "MyISAM") || slice_is(t->engine, "Aria"));
}

static struct match read_match(struct emit *m, const struct ast *x)
{
	const struct my_column *columns[FULLTEXT_COLUMNS_MAX];
	struct match r = {.words = resolve_shown(m, x->first->next)};
	bool folds = true, known = true, myisam = x->word == W_BOOLEAN;

	if (x->flags & AST_F_EXPANSION)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'WITH QUERY EXPANSION'");
	r.texts = resolve_each(m, x->first->first, NULL, resolve_shown);
	for (uint32_t i = 0; i < r.texts.n; i++) {
		const struct scope_column *c = r.texts.of[i].column;
		folds &= collate_folds(r.texts.of[i], r.texts.of[i]);
		myisam &= c && is_myisam(c->table);
		known &= c && c->column && i < FULLTEXT_COLUMNS_MAX && (!i || r.table == c->table);
		r.table = known ? c->table : NULL;
		if (known)
			columns[i] = c->column;
	}
	if (r.table && !myisam && !has_index(r.table, columns, r.texts.n))
		emit_fail(m, 1191, "HY000", "Can't find FULLTEXT index matching the column list");

	r.mode = myisam && m->c->session->applications ? FULLTEXT_MYISAM
		 : x->word == W_BOOLEAN		       ? FULLTEXT_BOOLEAN
						       : FULLTEXT_NATURAL;
	char letter = (char)(folds ? (int)r.mode : toupper(r.mode));
	r.search = TERM(m, "'%',%", emit_keep(m, slice_of(&letter, 1)), r.words);
	return r;
}

/* The subquery that counts the words in the whole table. NULL: it needs none, or MySQL would reject
 * the search, which earlier releases accepted. */
static const struct term *totals_of(struct emit *m, const struct ast *x, const struct match *r)
{
	if (!r->table || r->mode == FULLTEXT_MYISAM || !m->c->session->applications ||
	    (r->words.table && r->words.table->stored && !m->locals))
		return NULL;

	const struct scope_table *from = r->texts.of[0].table;
	const struct term *table = term_name(m, r->table->name);
	struct term *columns = term_list(m, ",");
	if (m->d->attached_n && !(from && from->stored))
		emit_fail(m, 1235, "42000",
			  "In a query of several databases, MATCH needs the table itself; move it "
			  "into the subquery");
	unsigned source = m->d->attached_n && from ? plan_source(m->d, from->database) : 0;
	if (source) {
		size_t at = m->out->len;
		emit_printf(m, SQL_SOURCE_NAME, source);
		table = TERM(m, "%.%", term_take(m, at), table);
	}
	for (uint32_t i = 0; i < r->texts.n; i++)
		term_add(m, columns,
			 TERM(m, "` all`.%", term_name(m, r->texts.of[i].column->column->name)));
	m->undescribed = true;
	return hint_totals(m, x,
			   TERM(m, "(SELECT my_word_totals(%,%) FROM % AS ` all`)", r->search,
				columns, table));
}

static struct typed call_of(struct emit *m, const struct match *r, const struct term *totals)
{
	const struct term *texts = operands_list(m, r->texts);
	struct typed t = typed_of(MY_DOUBLE);

	t.marked = t.not_null = true;
	return totals ? VALUE(m, t, "my_relevance(%,%,%)", r->search, texts, totals)
		      : VALUE(m, t, "my_match(%,%)", r->search, texts);
}

struct typed match_resolve(struct emit *m, const struct ast *x)
{
	struct match r = read_match(m, x);

	return call_of(m, &r, totals_of(m, x, &r));
}

struct typed match_condition(struct emit *m, const struct ast *x)
{
	struct match r = read_match(m, x);

	return call_of(m, &r, NULL);
}

const struct term *match_order(struct emit *m, const struct ast *x)
{
	struct match r = read_match(m, x);

	return r.mode == FULLTEXT_MYISAM
		       ? NULL
		       : TERM(m, " ORDER BY % DESC", call_of(m, &r, totals_of(m, x, &r)));
}
