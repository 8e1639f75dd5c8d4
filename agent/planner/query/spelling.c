#include "agent/planner/query/spelling.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/compare.h"
#include "common/mysql/spelling.h"

#include <string.h>

static bool is_text(const struct my_column *c)
{
	if (c->flags & MY_FREE || !c->type.legacy)
		return false; /* only tables of format 1 have such indexes */
	const struct my_collation *collation = collation_of(c->type.collation);

	return c->type.base >= MY_CHAR && c->type.base <= MY_LONGTEXT && collation &&
	       collation->folds && !(c->flags & (MY_STORED | MY_VIRTUAL));
}

/* Is it a part of the key? */
static bool has_part(const struct my_table *t, const struct my_key *key, const struct my_column *c)
{
	for (uint32_t i = 0; i < key->parts_n; i++)
		if (key->parts[i].column == (uint32_t)(c - t->columns))
			return true;
	return false;
}

bool spelling_has_index(const struct my_table *t, const struct my_column *c)
{
	for (uint32_t i = 0; i < t->keys_n && is_text(c); i++) {
		const struct my_key *key = &t->keys[i];
		bool first = key->kind == MY_KEY && key->parts_n &&
			     key->parts[0].column == (uint32_t)(c - t->columns);
		if (first || (my_key_is_unique(key) && has_part(t, key, c)))
			return true;
	}
	return false;
}

static int order_of(const struct my_column *c)
{
	return (int)collation_order(collation_of(c->type.collation));
}

/* --- the index --- */

/* `name` */
static const char *quoted(struct emit *m, const struct my_column *c)
{
	size_t at = m->out->len;

	emit_name(m, c->name);
	size_t n = buf_ok(m->out) ? m->out->len - at : 0;
	char *name = emit_memory(m, n + 1);
	if (name)
		memcpy(name, m->out->data + at, n);
	buf_cut(m->out, at);
	return name ? name : "";
}

void spelling_index(struct emit *m, const struct my_table *t, const struct my_column *c,
		    bool if_not_exists)
{
	const char *name = quoted(m, c);

	emit_put(m, if_not_exists ? "CREATE INDEX IF NOT EXISTS " : "CREATE INDEX ");
	EMIT(m, "$n ON $n(", define_joined(m, t->name, c->name, MARK_LETTERS), t->name);
	spelling_put_number((enum letters_order)order_of(c), name, m->out);
	emit_printf(m, ",%s) WHERE ", name);
	spelling_put_is_other(name, m->out);
	emit_end_statement(m);
}

void spelling_drop_index(struct emit *m, const struct my_table *t, const struct my_column *c)
{
	EMIT(m, "DROP INDEX IF EXISTS $n", define_joined(m, t->name, c->name, MARK_LETTERS));
	emit_end_statement(m);
}

/* --- comparisons --- */

/* Does it depend on no column, or is it a query of its own? */
static bool is_fixed(const struct ast *x)
{
	if (x->kind == AST_SUBQUERY)
		return true;
	if (x->kind == AST_COLUMN || x->kind == AST_EXISTS || x->kind == AST_INSERTED ||
	    x->kind == AST_ROW || x->kind == AST_ANY)
		return false;
	for (const struct ast *child = x->first; child; child = child->next)
		if (!is_fixed(child))
			return false;
	return true;
}

bool spelling_place(const struct emit *m, struct typed t, struct spelling_place *ret)
{
	/* The functions that search an index find its table by name, without a database. */
	if (!emit_ok(m) || m->d->attached_n || !collate_has_index(t))
		return false;
	const struct plan_column *inner = t.column->inner;
	*ret = (struct spelling_place){t.column->table, t.column->column};
	if (inner && inner->original_table.n) {
		const char *database = m->d->database[0] ? m->d->database : m->c->session->database;
		const struct catalog *c = m->c->catalog(m->c->ctx, database);
		const struct catalog_table *of = c ? catalog_table(c, inner->original_table) : NULL;
		uint32_t i =
			of && of->ours ? my_table_column(&of->table, inner->original) : UINT32_MAX;
		if (i == UINT32_MAX)
			return false;
		*ret = (struct spelling_place){&of->table, &of->table.columns[i]};
	}
	return ret->table && ret->column && spelling_has_index(ret->table, ret->column);
}

static bool is_alone_unique(const struct my_table *t, const struct my_column *c)
{
	return c->flags & MY_ALONE_UNIQUE ||
	       (c->flags & MY_IN_PRIMARY && t->keys[0].kind == MY_PRIMARY &&
		t->keys[0].parts_n == 1);
}

const struct term *spelling_side(struct emit *m, struct typed t, struct typed column)
{
	t = compare_side(m, t, column);
	return typed_is_null(t) || ((typed_is_text(t) || t.param) && collate_is_of(column, t))
		       ? t.term
		       : NULL;
}

/* The first arguments of my_spelling and my_spellings. */
static const struct term *arguments_of(struct emit *m, struct spelling_place p)
{
	return TERM(m, "%,%,%", term_text(m, p.table->name), term_text(m, p.column->name),
		    order_of(p.column));
}

static const struct term *lookup(struct emit *m, struct typed column, struct spelling_place place,
				 const struct term *values, bool list)
{
	bool one = !list && is_alone_unique(place.table, place.column);

	return TERM(m,
		    one ? "%=my_spelling(%,%)"
			: "% IN (SELECT value FROM json_each(my_spellings(%,%)))",
		    column, arguments_of(m, place), values);
}

const struct term *spelling_equal(struct emit *m, struct typed column, struct operands values,
				  bool list)
{
	struct spelling_place place;

	if (column.node->kind != AST_COLUMN || !spelling_place(m, column, &place))
		return NULL;

	struct term *texts = term_list(m, ",");
	for (uint32_t i = 0; i < values.n; i++) {
		const struct term *text =
			is_fixed(values.of[i].node) ? spelling_side(m, values.of[i], column) : NULL;
		if (!text)
			return NULL;
		term_add(m, texts, text);
	}
	return lookup(m, column, place, texts, list);
}

static const struct term *search(struct emit *m, struct typed column, struct typed other)
{
	struct spelling_place place;
	bool has_key = column.node->kind == AST_COLUMN && spelling_place(m, column, &place);
	const struct term *text = has_key ? spelling_side(m, other, column) : NULL;

	return text ? TERM(m, " AND %", lookup(m, column, place, text, false)) : NULL;
}

const struct term *spelling_search(struct emit *m, struct typed a, struct typed b)
{
	return scope_in_condition(m) ? TERM(m, "%%", search(m, a, b), search(m, b, a)) : NULL;
}

const struct term *spelling_each(struct emit *m, struct typed column, struct typed value)
{
	struct spelling_place place;

	if (!scope_in_condition(m) || !typed_is_text(value) || !column.column ||
	    column.node->kind != AST_COLUMN || !spelling_place(m, column, &place) ||
	    !collate_is_of(column, value))
		return NULL;
	return TERM(m, "json_each(my_spellings(%,%))", arguments_of(m, place), value);
}

/* --- unique keys --- */

bool spelling_checks(const struct my_table *t)
{
	for (uint32_t i = 0; i < t->keys_n; i++) {
		const struct my_key *key = &t->keys[i];
		for (uint32_t k = 0; k < key->parts_n && my_key_is_unique(key); k++)
			if (key->parts[k].column < t->columns_n &&
			    is_text(&t->columns[key->parts[k].column]))
				return true;
	}
	return false;
}

/* What the row has in the column, as SQL. */
static const struct term *value_of(struct emit *m, const struct my_column *c, struct slice value,
				   struct slice alias)
{
	return value.p	 ? term_sql(m, value)
	       : alias.p ? TERM(m, "%.%", term_name(m, alias), term_name(m, c->name))
			 : term_word(m, "NULL");
}

/* Returns SQL for the value as it is spelled in an existing row with an equal key, if any. */
static struct slice spelled(struct emit *m, const struct my_table *t, const struct my_key *key,
			    const struct my_column *c, const struct slice *values, struct slice own,
			    struct slice alias)
{
	struct term *others = term_list(m, "");

	for (uint32_t i = 0; i < key->parts_n; i++) {
		const struct my_column *part = &t->columns[key->parts[i].column];
		if (part != c)
			term_add(m, others,
				 TERM(m, ",%,%,%", term_text(m, part->name),
				      is_text(part) ? order_of(part) : -1,
				      value_of(m, part, values[part - t->columns], alias)));
	}
	const struct term *row =
		alias.p ? TERM(m, "%._rowid_", term_name(m, alias)) : term_word(m, "NULL");
	return term_print(m,
			  TERM(m, "(my_spelling(%,%,%%))",
			       arguments_of(m, (struct spelling_place){t, c}), own, row, others));
}

/* If any column of a unique key changes, adds its unchanged string columns to `were` too. */
static void take_parts(struct emit *m, const struct my_table *t, const struct my_key *key,
		       struct slice *were, const struct slice *values, struct slice alias)
{
	bool changes = false;

	for (uint32_t i = 0; i < key->parts_n && my_key_is_unique(key); i++)
		changes |= values[key->parts[i].column].p != NULL;
	for (uint32_t i = 0; i < key->parts_n && changes; i++) {
		uint32_t column = key->parts[i].column;
		if (!were[column].p && is_text(&t->columns[column]))
			were[column] = term_print(
				m, value_of(m, &t->columns[column], were[column], alias));
	}
}

void spelling_row(struct emit *m, const struct my_table *t, struct slice *values,
		  struct slice alias)
{
	struct slice *were = emit_memory(m, t->columns_n * sizeof *were);

	if (!were)
		return;
	memcpy(were, values, t->columns_n * sizeof *were);
	for (uint32_t k = 0; k < t->keys_n && alias.p; k++)
		take_parts(m, t, &t->keys[k], were, values, alias);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct my_column *c = &t->columns[i];
		for (uint32_t k = 0; k < t->keys_n && were[i].p && is_text(c); k++)
			if (my_key_is_unique(&t->keys[k]) && has_part(t, &t->keys[k], c))
				values[i] = spelled(m, t, &t->keys[k], c, were,
						    values[i].p ? values[i] : were[i], alias);
	}
}

/* `a`,substr(`b`,1,3),…: to group by, or for the error. */
static void put_parts(struct emit *m, const struct my_table *t, const struct my_key *key,
		      bool displayed)
{
	for (uint32_t i = 0; i < key->parts_n; i++) {
		const struct my_part *part = &key->parts[i];
		const struct my_column *c = &t->columns[part->column];
		size_t at = m->out->len;
		emit_name(m, c->name);
		if (part->length) {
			emit_insert(m, at, "substr(");
			emit_printf(m, ",1,%u)", part->length);
		}
		if (displayed)
			define_show(m, at, c);
		else if (is_text(c))
			emit_put(m, collate_order((struct typed){.type = c->type}));
		emit_put(m, i + 1 < key->parts_n ? "," : "");
	}
}

void spelling_check_rows(struct emit *m, const struct my_table *t, const struct my_key *key)
{
	unsigned texts = 0;

	for (uint32_t i = 0; i < key->parts_n; i++) {
		if (key->parts[i].column == UINT32_MAX)
			return;
		texts += is_text(&t->columns[key->parts[i].column]);
	}
	if (!my_key_is_unique(key) || !texts)
		return;
	size_t at = m->out->len;
	put_parts(m, t, key, true);
	define_duplicates(m, at, key, t->name);
	emit_put(m, " WHERE ");
	for (uint32_t i = 0; i < key->parts_n; i++)
		EMIT(m, "$n IS NOT NULL AND ", t->columns[key->parts[i].column].name);
	/* Of plain texts, the key itself finds the duplicates. */
	EMIT(m, "EXISTS(SELECT 1 FROM $n WHERE ", t->name);
	for (uint32_t i = 0; i < key->parts_n; i++) {
		const struct my_column *c = &t->columns[key->parts[i].column];
		if (!is_text(c))
			continue;
		spelling_put_is_other(quoted(m, c), m->out);
		emit_put(m, --texts ? " OR " : "");
	}
	emit_put(m, ") GROUP BY ");
	put_parts(m, t, key, false);
	emit_put(m, " HAVING count(*)>1)");
	emit_end_statement(m);
}
