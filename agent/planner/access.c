#include "agent/planner/access.h"

#include "agent/planner/expr/typed.h"
#include "agent/planner/query/locking.h"
#include "common/proto/wire.h"

/* Can the statement be described (access.h)? `tables_n`: the tables in the description. */
static bool is_complete(const struct emit *m, unsigned tables_n)
{
	return emit_ok(m) && tables_n == m->tables_n && !m->undescribed && !m->assigned_n &&
	       (m->c->lifting || m->d->values) && !m->stored && !m->ctes && !m->d->attached_n;
}

static bool has_rowid(const struct catalog_table *t)
{
	return t && t->ours && !t->table.is_view &&
	       my_table_column(&t->table, slice_str("_rowid_")) == UINT32_MAX;
}

/* Encodes each `column = ?` among the ANDed conditions. The store uses these only with integers, so
 * only columns that hold an integer parameter's value unchanged are listed. */
static void put_equalities(struct emit *m, const struct scope *scope, const struct ast *x)
{
	const struct scope_table *table;

	if (x->kind == AST_OP && x->word == W_AND)
		for (const struct ast *part = x->first; part; part = part->next)
			put_equalities(m, scope, part);
	if (x->kind != AST_OP || x->word != S_EQ || x->first->next->kind != AST_PARAM)
		return;
	const struct scope_column *c = scope_column(m, scope, x->first, &table);
	if (c && my_type_whole(c->type) && c->type.base != MY_YEAR &&
	    !(c->type.base == MY_BIGINT && c->type.is_unsigned)) {
		wire_bytes(m->out, c->name);
		wire_varint(m->out, x->first->next->number + 1);
	}
}

void access_describe_scan(struct emit *m, const struct access_scan *s)
{
	const struct scope_table *tables = s->scope->tables;
	const struct ast *where = ast_find(m->statement, AST_WHERE);
	struct term *rowids = term_list(m, "");
	unsigned n = 0;

	for (const struct scope_table *t = tables; t; t = t->next, n++) {
		if (!has_rowid(t->stored))
			return;
		term_add(m, rowids, TERM(m, ",%._rowid_", term_name(m, t->name)));
	}
	if (!n || !is_complete(m, n))
		return;
	struct slice finder =
		term_print(m, TERM(m, "SELECT %%%%%", s->items ? s->items : term_number(m, 0),
				   rowids, s->from, s->where, s->order));
	size_t at = m->out->len;
	wire_varint(m->out, n);
	for (const struct scope_table *t = tables; t; t = t->next)
		wire_bytes(m->out, t->stored->table.name);
	wire_bytes(m->out, finder);
	if (where && n == 1)
		put_equalities(m, s->scope, where->first);
	m->next.access = emit_take(m, at);
	m->next.traits |= (locking_skips(m, m->statement) ? TRAIT_SKIPS_LOCKED : 0) |
			  (n == 1 && !s->where && !s->order ? TRAIT_UNFILTERED : 0);
}

void access_describe_insert(struct emit *m, const struct catalog_table *t)
{
	size_t at = m->out->len;

	if (!has_rowid(t) || !is_complete(m, 1))
		return;
	wire_varint(m->out, 1);
	wire_bytes(m->out, t->table.name);
	wire_bytes(m->out, slice_str(""));
	m->next.access = emit_take(m, at);
}
