/* MATCH (a, b) AGAINST ('words' IN BOOLEAN MODE). The function tries one row; query/hint.h
 * lets the store choose the rows by an index. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"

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

struct typed match_resolve(struct emit *m, const struct ast *x)
{
	const struct my_column *columns[16]; /* MySQL's bound for an index */
	const struct my_table *table = NULL;
	struct typed t = typed_of(MY_DOUBLE), words = resolve_shown(m, x->first->next);
	struct operands texts = resolve_each(m, x->first->first, NULL, resolve_shown);
	bool folds = true, known = true;

	if (x->flags & AST_F_EXPANSION)
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'WITH QUERY EXPANSION'");
	for (uint32_t i = 0; i < texts.n; i++) {
		const struct scope_column *c = texts.of[i].column;
		folds &= collate_folds(texts.of[i], texts.of[i]);
		known &= c && c->column && i < 16 && (!table || table == c->table);
		if (!known)
			continue;
		table = c->table;
		columns[i] = c->column;
	}
	if (known && table && !has_index(table, columns, texts.n))
		emit_fail(m, 1191, "HY000", "Can't find FULLTEXT index matching the column list");

	t.marked = t.not_null = true;
	return VALUE(m, t, "my_match('%',%,%)",
		     x->word == W_BOOLEAN ? folds ? "b" : "B"
		     : folds		  ? "n"
					  : "N",
		     words, operands_list(m, texts));
}
