/* Notes the tables of each FROM, and the conditions on their columns. Nothing here writes SQL or
 * rejects a statement: what it does not understand is left out. */
#include "agent/planner/explanation.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/query/bounds.h"
#include "agent/planner/query/hint.h"
#include "agent/planner/query/select.h"
#include "common/mysql/temporary.h"

#include <string.h>

/* --- tables and keys --- */

static uint32_t decimal_bytes(uint32_t digits)
{
	return digits / 9 * 4 + (digits % 9 + 1) / 2;
}

/* The size of a value in one of MySQL's keys, of `prefix` characters if that is not 0. */
static uint32_t value_bytes_in_key(struct my_type t, uint32_t prefix)
{
	static const uint8_t fixed[] = {
		[MY_TINYINT] = 1, [MY_SMALLINT] = 2, [MY_MEDIUMINT] = 3, [MY_INT] = 4,
		[MY_BIGINT] = 8,  [MY_YEAR] = 1,     [MY_FLOAT] = 4,	 [MY_DOUBLE] = 8,
		[MY_DATE] = 3,	  [MY_TIME] = 3,     [MY_DATETIME] = 5,	 [MY_TIMESTAMP] = 4};
	const struct my_collation *c = collation_of(t.collation);
	uint32_t width = my_type_text(t) && c ? c->bytes_max : 1;

	switch (t.base) {
	case MY_BIT:
		return (t.length + 7) / 8;
	case MY_DECIMAL:
		return decimal_bytes(t.length - t.scale) + decimal_bytes(t.scale);
	case MY_TIME:
	case MY_DATETIME:
	case MY_TIMESTAMP:
		return fixed[t.base] + (t.scale + 1u) / 2;
	case MY_ENUM:
		return t.values_n < 256 ? 1 : 2;
	case MY_SET:
		return t.values_n > 32 ? 8 : (t.values_n + 7) / 8;
	case MY_CHAR:
	case MY_BINARY:
		return (prefix ? prefix : t.length) * width;
	case MY_VARCHAR:
	case MY_VARBINARY:
		return (prefix ? prefix : t.length) * width + 2;
	default:
		return t.base < sizeof fixed ? fixed[t.base] : prefix ? prefix * width + 2 : 0;
	}
}

static struct explained_part part_of(struct emit *m, const struct my_table *t,
				     const struct my_part *part)
{
	if (part->column >= t->columns_n)
		return (struct explained_part){emit_keep(m, part->expression), 0};

	const struct my_column *c = &t->columns[part->column];
	uint32_t bytes = my_column_is_loose(c) ? 0 : value_bytes_in_key(c->type, part->length);
	return (struct explained_part){
		emit_keep(m, my_column_is_hidden(c) ? c->generated : c->name),
		bytes ? bytes + !(c->flags & MY_NOT_NULL) : 0};
}

static void note_keys(struct emit *m, const struct catalog_table *stored,
		      struct explained_table *to)
{
	const struct my_table *t = &stored->table;
	uint32_t rowid = stored->ours ? define_rowid(t) : UINT32_MAX, unique_n = 0;

	if (!stored->ours && stored->numbers && t->keys_n)
		rowid = t->keys[0].parts[0].column;
	to->keys = emit_memory(m, t->keys_n * sizeof *to->keys);
	for (uint32_t i = 0; i < t->keys_n && emit_ok(m); i++) {
		const struct my_key *key = &t->keys[i];
		struct explained_key *k = &to->keys[to->keys_n++];
		*k = (struct explained_key){.name = emit_keep(m, key->name),
					    .parts =
						    emit_memory(m, key->parts_n * sizeof *k->parts),
					    .unique = my_key_is_unique(key),
					    .fulltext = key->kind == MY_FULLTEXT};
		for (; k->parts && k->parts_n < key->parts_n; k->parts_n++)
			k->parts[k->parts_n] = part_of(m, t, &key->parts[k->parts_n]);
		if (!to->rowid && rowid != UINT32_MAX && key->parts_n == 1 &&
		    key->parts[0].column == rowid)
			to->rowid = k;
		/* A table from SQLite's SQL may have several such indexes. */
		else if (stored->ours ? key->kind == MY_PRIMARY : k->unique)
			to->unnamed = unique_n++ ? NULL : k;
	}
}

struct slice explanation_name(struct emit *m, struct slice name)
{
	return emit_keep(m, temporary_shown(name));
}

static void note_table(struct emit *m, const struct ast *from, const struct scope_table *s)
{
	struct explained_table **at = &m->d->explanation->tables;
	struct slice alias = s->as.n ? s->as : s->name, name = s->name;

	for (; *at && ((*at)->from != from || !slice_eq((*at)->alias, alias)); at = &(*at)->next)
		emit_spend(m, 1);
	if (*at) {
		(*at)->scope = s;
		return;
	}
	struct explained_table *t = emit_memory(m, sizeof *t);
	if (!t)
		return;
	bool is_stored = s->stored && !s->stored->table.is_view;
	const uint8_t *owner = is_stored && m->d->per_user && slice_eq(name, s->stored->table.name)
				       ? memchr(name.p, '@', name.n)
				       : NULL;
	name.n = owner ? (size_t)(owner - name.p) : name.n;
	*t = (struct explained_table){.alias = emit_keep(m, alias),
				      .name = explanation_name(m, name),
				      .estimate = UINT32_MAX,
				      .from = from,
				      .scope = s};
	*at = t;
	if (!is_stored)
		return;
	t->database = emit_keep(m, s->database);
	t->stored = emit_keep(m, s->stored->table.name);
	t->source = plan_source(m->d, s->database);
	note_keys(m, s->stored, t);
}

/* --- conditions --- */

struct noting {
	struct emit *m;
	const struct scope *scope;
	/* In the ON of an outer join: the optional operand, whose rows alone it selects. */
	const struct ast *optional;
};

/* A column, as the query names it. */
struct named_column {
	const struct scope_table *table; /* NULL: it is none */
	const struct scope_column *column;
	bool outer; /* of an outer query */
};

static struct named_column column_in(const struct scope_table *t, struct slice name)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (slice_eq_nocase(t->columns[i].name, name))
			return (struct named_column){t, &t->columns[i], false};
	return (struct named_column){};
}

/* scope_find() would fail on a name that is ambiguous in the whole FROM, but not in its ON. */
static struct named_column column_of(const struct noting *n, const struct ast *x)
{
	const struct ast *qualifier = ast_find(x, AST_QUALIFIER);
	struct named_column found = {};

	for (const struct scope *s = n->scope; s && x->kind == AST_COLUMN && !found.table;
	     s = s->outer)
		for (const struct scope_table *t = s->tables; t; t = t->next) {
			if (qualifier && !scope_same_table(t->name, qualifier->text))
				continue;
			emit_spend(n->m, t->columns_n);
			struct named_column c = column_in(t, x->text);
			if (c.table && found.table)
				return (struct named_column){};
			c.outer = s != n->scope;
			found = c.table ? c : found;
		}
	return found;
}

static bool has_table(const struct ast *x, const struct scope_table *t)
{
	const struct ast *alias = ast_find(x, AST_ALIAS);

	if (x->kind == AST_JOIN)
		return has_table(x->first, t) || has_table(x->first->next, t);
	return scope_same_table(t->name, alias ? alias->text : x->text);
}

static struct explained_table *noted(struct emit *m, const struct scope_table *s)
{
	struct explained_table *t = m->d->explanation->tables;

	for (; t && t->scope != s; t = t->next)
		emit_spend(m, 1);
	return t;
}

/* The column of the stored table behind a view or query, which SQLite searches if it merges that.
 */
static struct named_column origin_of(struct named_column c)
{
	struct scope_seen origin = scope_origin(c.table, c.column);

	return origin.table ? (struct named_column){origin.table, origin.column, c.outer} : c;
}

static struct slice name_of(struct emit *m, struct named_column c)
{
	return emit_keep(m, c.column->name);
}

static void add_to(struct emit *m, struct named_column c, struct explained_condition what)
{
	struct explained_table *t = noted(m, c.table);
	struct explained_condition *condition = t ? emit_memory(m, sizeof *condition) : NULL;

	if (!condition)
		return;
	*condition = what;
	condition->column = name_of(m, c);
	condition->next = t->conditions;
	t->conditions = condition;
}

static void add(const struct noting *n, struct named_column c, struct explained_condition what,
		struct named_column other)
{
	if (!c.table || c.outer || (n->optional && !has_table(n->optional, c.table)))
		return;
	if (other.table) {
		other = origin_of(other);
		what.other = noted(n->m, other.table);
		what.other_column = name_of(n->m, other);
	}
	add_to(n->m, c, what);
	if (origin_of(c).table != c.table)
		add_to(n->m, origin_of(c), what);
}

/* Counts the columns of `table` in x, or with NULL of all tables, and returns one of them. */
static uint32_t count_columns(const struct noting *n, const struct ast *x,
			      const struct scope_table *table, struct named_column *ret_column)
{
	struct named_column c = column_of(n, x);
	uint32_t count = c.table && !c.outer && (!table || c.table == table);

	if (count)
		*ret_column = c;
	for (x = ast_is_query(x) ? NULL : x->first; x; x = x->next)
		count += count_columns(n, x, table, ret_column);
	return count;
}

/* Notes `column` compared with `value`. false: no key can serve that. */
static bool note_comparison(const struct noting *n, const struct ast *column,
			    const struct ast *value, struct explained_condition what)
{
	struct named_column c = column_of(n, column), unused;

	if (!c.table || c.outer || count_columns(n, value, c.table, &unused))
		return false;
	what.constant = value->kind == AST_VARIABLE || bounds_is_constant(value);
	add(n, c, what, column_of(n, value));
	return true;
}

static bool has_prefix(const struct ast *pattern)
{
	return pattern->kind != AST_TEXT ||
	       (pattern->text.n && *pattern->text.p != '%' && *pattern->text.p != '_');
}

/* false: no key can serve it. */
static bool note_operator(const struct noting *n, const struct ast *x, bool alternative)
{
	const struct ast *left = x->first, *right = left->next;
	struct explained_condition what = {.test = EXPLAINED_RANGE, .alternative = alternative};
	bool negated = x->flags & AST_F_NOT;

	switch (right ? x->word : S_NAME) {
	case S_EQ:
	case S_NULL_SAFE:
		what.test = EXPLAINED_EQUAL;
		[[fallthrough]];
	case S_NE:
	case S_LT:
	case S_LE:
	case S_GT:
	case S_GE:
		bool noted_left = note_comparison(n, left, right, what);
		return note_comparison(n, right, left, what) || noted_left;
	case W_IS:
		what.test = negated ? EXPLAINED_RANGE : EXPLAINED_NULL;
		return right->kind == AST_NULL && note_comparison(n, left, right, what);
	case W_IN:
		if (!negated)
			what.test = right->kind == AST_SUBQUERY ? EXPLAINED_SUBQUERY
				    : ast_count(right) == 1	? EXPLAINED_EQUAL
								: EXPLAINED_LIST;
		return (!negated || right->kind == AST_LIST) &&
		       note_comparison(n, left, right, what);
	case W_LIKE:
		return !negated && has_prefix(right) && note_comparison(n, left, right, what);
	case W_BETWEEN:
		return note_comparison(n, left, right, what);
	default:
		return false;
	}
}

static void note_condition(const struct noting *n, const struct ast *x, bool alternative)
{
	struct named_column c = {};

	if (x->kind == AST_OP && (x->word == W_AND || x->word == W_OR)) {
		for (const struct ast *part = x->first; part && emit_ok(n->m); part = part->next)
			note_condition(n, part, alternative || x->word == W_OR);
		return;
	}
	const struct ast *match = hint_match_of(x);
	if (match) {
		add(n, column_of(n, match->first->first),
		    (struct explained_condition){.test = EXPLAINED_MATCH,
						 .alternative = alternative},
		    c);
		return;
	}
	if (x->kind == AST_OP && note_operator(n, x, alternative))
		return;
	uint32_t all = count_columns(n, x, NULL, &c);
	if (all && count_columns(n, x, c.table, &c) == all)
		add(n, c, (struct explained_condition){.test = EXPLAINED_OTHER},
		    (struct named_column){});
}

/* USING and NATURAL JOIN. */
static void note_common_columns(const struct noting *n, const struct ast *join,
				const struct scope_table *a, const struct scope_table *b)
{
	const struct explained_condition equal = {.test = EXPLAINED_EQUAL};
	const struct ast *using = ast_find(join, AST_USING);

	for (uint32_t i = 0; i < a->columns_n; i++) {
		struct named_column left = {a, &a->columns[i], false},
				    right = column_in(b, left.column->name);
		emit_spend(n->m, b->columns_n);
		if (!right.table || (using && !ast_has_named(using, AST_NAME, left.column->name)))
			continue;
		add(n, left, equal, right);
		add(n, right, equal, left);
	}
}

static void note_join(struct noting n, const struct ast *x)
{
	if (x->kind != AST_JOIN)
		return;

	const struct ast *left = x->first, *right = left->next, *on = ast_find(x, AST_ON);
	note_join(n, left);
	note_join(n, right);
	n.optional = x->word == W_LEFT ? right : x->word == W_RIGHT ? left : NULL;
	if (on)
		note_condition(&n, on->first, false);
	if (!(x->flags & AST_F_NATURAL) && !ast_find(x, AST_USING))
		return;
	for (const struct scope_table *a = n.scope->tables; a; a = a->next)
		for (const struct scope_table *b = has_table(left, a) ? a->next : NULL; b;
		     b = b->next)
			if (has_table(right, b))
				note_common_columns(&n, x, a, b);
}

void explanation_note(struct emit *m, const struct ast *from, const struct scope *scope)
{
	const struct noting n = {.m = m, .scope = scope};

	if (!m->d->explanation || m->memory != &m->d->memory || !emit_ok(m))
		return;
	for (const struct scope_table *t = scope->tables; t; t = t->next)
		note_table(m, from, t);
	for (const struct ast *x = from->first; x; x = x->next)
		note_join(n, x);

	const struct ast *where = ast_find(
		scope->select ? scope->select->x : m->d->explanation->statement, AST_WHERE);
	if (where)
		note_condition(&n, where->first, false);
}
