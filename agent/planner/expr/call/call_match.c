/* MATCH (a, b) AGAINST ('words' IN BOOLEAN MODE). The function tries one row; query/hint.h
 * lets the store choose the rows by an index. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/query/hint.h"
#include "common/mysql/fulltext_query.h"

#include <ctype.h>
#include <stdio.h>

struct match {
	struct operands texts;
	struct typed words;
	const struct my_table *table; /* NULL: they are not columns of one table */
	const struct scope_table *from;
	const struct my_column *columns[FULLTEXT_COLUMNS_MAX];
	enum fulltext_mode mode;
	const struct term *search; /* the first two arguments of the functions */
};

static const struct typed *text_of(const struct match *r, uint32_t column)
{
	for (uint32_t i = 0; i < r->texts.n && column < r->table->columns_n; i++)
		if (r->columns[i] == &r->table->columns[column])
			return &r->texts.of[i];
	return NULL;
}

/* Has the table an index of exactly these columns? The texts then get its order, on which the
 * distance between words depends. */
static bool find_index(struct match *r)
{
	struct typed ordered[FULLTEXT_COLUMNS_MAX];
	const struct typed *text;

	for (uint32_t i = 0; i < r->table->keys_n; i++) {
		const struct my_key *key = &r->table->keys[i];
		uint32_t n = 0;
		if (key->kind != MY_FULLTEXT || key->parts_n != r->texts.n)
			continue;
		while (n < key->parts_n && (text = text_of(r, key->parts[n].column)))
			ordered[n++] = *text;
		if (n == key->parts_n) {
			memcpy(r->texts.of, ordered, n * sizeof *ordered);
			return true;
		}
	}
	return false;
}

static bool is_myisam(const struct my_table *t)
{
	return t && (slice_is(t->engine, "MyISAM") || slice_is(t->engine, "Aria"));
}

/* Finds the table and its columns. Returns whether all are MyISAM's. */
static bool find_columns(struct match *r)
{
	bool known = true, myisam = true;

	for (uint32_t i = 0; i < r->texts.n; i++) {
		const struct typed *t = &r->texts.of[i];
		struct scope_seen origin = scope_origin(t->table, t->column);
		const struct scope_column *c = origin.column ? origin.column : t->column;
		myisam &= c && is_myisam(c->table);
		known &= c && c->column && i < FULLTEXT_COLUMNS_MAX && (!i || r->table == c->table);
		r->table = known ? c->table : NULL;
		r->from = origin.table;
		if (known)
			r->columns[i] = c->column;
	}
	return myisam;
}

/* InnoDB converts words to lower case unless their collation is binary. */
static enum weights word_weights(uint16_t collation, enum fulltext_mode mode)
{
	enum weights weights = weights_unpadded(collation_weights(collation));
	const struct my_collation *c = collation_of(collation);
	char name[64];

	if (!c || mode == FULLTEXT_MYISAM || c->strength != STRENGTH_CS)
		return weights;
	snprintf(name, sizeof name, "%.*si", (int)strlen(c->name) - 1, c->name);
	c = collation_named(slice_str(name));
	return c ? collation_weights(c->id | (collation & COLLATION_TAILORED)) : WEIGHTS_900_AS_CI;
}

static const struct term *search_of(struct emit *m, const struct match *r)
{
	struct typed text = r->texts.of[0], words = r->words;

	for (uint32_t i = 1; i < r->texts.n; i++)
		if (!collate_folds(r->texts.of[i], r->texts.of[i]))
			text = r->texts.of[i];
	if (my_type_binary(words.type) && collate_charset(text.type))
		words = collate_decode(m, words, text);

	char letter = (char)(collate_folds(text, text) ? (int)r->mode : toupper(r->mode));
	struct slice mode = emit_keep(m, slice_of(&letter, 1));
	return m->c->session->applications
		       ? TERM(m, "'%%',%", mode, word_weights(text.type.collation, r->mode), words)
		       : TERM(m, "'%',%", mode, words);
}

static struct match read_match(struct emit *m, const struct ast *x)
{
	struct match r = {.words = resolve_shown(m, x->first->next)};

	if (x->flags & AST_F_EXPANSION)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'WITH QUERY EXPANSION'");
	r.texts = resolve_each(m, x->first->first, NULL, resolve_shown);
	if (!emit_ok(m))
		return r;

	bool myisam = find_columns(&r) && x->word == W_BOOLEAN;
	if (!myisam && !(r.table && find_index(&r))) {
		/* Earlier releases search a subquery, or several tables, without an index. */
		const struct scope_column *c = r.texts.of[0].column;
		if (c && !c->inner && (r.table || c->selected))
			emit_fail(m, 1191, "HY000",
				  "Can't find FULLTEXT index matching the column list");
		r.table = NULL;
	}
	r.mode = myisam && m->c->session->applications ? FULLTEXT_MYISAM
		 : x->word == W_BOOLEAN		       ? FULLTEXT_BOOLEAN
						       : FULLTEXT_NATURAL;
	r.search = search_of(m, &r);
	return r;
}

/* The subquery that counts the words in the whole table. NULL: it needs none, or MySQL would reject
 * the search, which earlier releases accepted. */
static const struct term *totals_of(struct emit *m, const struct ast *x, const struct match *r)
{
	if (!r->table || r->mode == FULLTEXT_MYISAM || !m->c->session->applications ||
	    (r->words.table && r->words.table->stored && !m->locals))
		return NULL;

	const struct term *table = term_name(m, r->table->name);
	struct term *columns = term_list(m, ",");
	if (m->d->attached_n && !r->from)
		emit_fail(m, 1235, "42000",
			  "In a query of several databases, MATCH needs the table itself; move it "
			  "into the subquery");
	unsigned source = m->d->attached_n && r->from ? plan_source(m->d, r->from->database) : 0;
	if (source) {
		size_t at = m->out->len;
		emit_printf(m, SQL_SOURCE_NAME, source);
		table = TERM(m, "%.%", term_take(m, at), table);
	}
	for (uint32_t i = 0; i < r->texts.n; i++)
		term_add(m, columns, TERM(m, "` all`.%", term_name(m, r->columns[i]->name)));
	m->undescribed = true;
	return hint_totals(m, x,
			   TERM(m, "(SELECT my_word_totals(%,%) FROM % AS ` all`)", r->search,
				columns, table));
}

static struct typed call_of(struct emit *m, const struct match *r, const struct term *totals)
{
	const struct term *texts = operands_list(m, r->texts);
	struct typed t = typed_of(MY_DOUBLE);

	t.not_null = true;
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
