#include "agent/planner/rules/cascade.h"

#include "agent/planner/dml/view_change.h"
#include "agent/planner/expr/typed.h"

bool cascade_reaches(const struct my_table *t, enum word event)
{
	for (uint32_t i = 0; i < t->foreigns_n && !t->legacy; i++) {
		const struct my_foreign *f = &t->foreigns[i];
		if (event == W_DELETE ? f->on_delete == MY_CASCADE
				      : event == W_UPDATE && (f->on_delete > MY_CASCADE ||
							      f->on_update >= MY_CASCADE))
			return true;
	}
	return false;
}

static const struct term *change_of(struct emit *m, const struct my_table *t, enum word event)
{
	return TERM(m, "% %,", word_text(event), term_name(m, t->name));
}

static const struct term *quoted(struct emit *m, const struct term *t)
{
	return term_text(m, term_print(m, t));
}

const struct term *cascade_is_direct(struct emit *m, const struct my_table *t, enum word event)
{
	return TERM(m, "my_is_direct(%,OLD._rowid_)", quoted(m, change_of(m, t, event)));
}

const struct term *cascade_name_row(struct emit *m, const struct my_table *t, const char *rowid)
{
	return TERM(m, "my_local(%,0,%)", quoted(m, change_of(m, t, W_DELETE)), rowid);
}

struct cascade_listing {
	struct emit *m;
	const struct catalog *c;
	enum word event;
	struct term *changes;
	bool reached;
};

/* The tables that a join only reads are listed too. */
static void add(struct cascade_listing *l, const struct ast *x)
{
	const struct catalog_table *t = x->kind == AST_TABLE ? catalog_table(l->c, x->text) : NULL;
	struct view_base base = {.table = t ? &t->table : NULL};

	/* Each column of a view may lead to another table. */
	for (uint32_t i = 0; t && i < (t->table.is_view ? t->table.columns_n : 1); i++) {
		if ((base.columns && base.columns[i] != VIEW_OTHER_TABLE) ||
		    (t->table.is_view && !view_base(l->m, l->c, &t->table, i, &base)))
			continue;
		term_add(l->m, l->changes, change_of(l->m, base.table, l->event));
		l->reached |= cascade_reaches(base.table, l->event);
	}

	for (x = x->first; x; x = x->next)
		add(l, x);
}

static struct cascade_listing list(struct emit *m, const struct catalog *c, const struct ast *x)
{
	struct cascade_listing l = {.m = m, .c = c, .changes = term_list(m, "")};

	l.event = x->kind == AST_UPDATE || ast_find(x, AST_UPSERT) ? W_UPDATE
		  : x->kind == AST_DELETE || x->word == W_REPLACE  ? W_DELETE
								   : W_INSERT;
	add(&l, ast_find(x, x->kind == AST_INSERT ? AST_TABLE : AST_FROM));
	return l;
}

struct slice cascade_list(struct emit *m, const struct catalog *c, const struct ast *x)
{
	return term_print(m, list(m, c, x).changes);
}

const struct term *cascade_list_if_needed(struct emit *m, const struct ast *x)
{
	const struct catalog *c = emit_catalog(m, &(struct ast){.kind = AST_TABLE});

	if (!c)
		return NULL;
	struct cascade_listing l = list(m, c, x);
	return l.reached ? quoted(m, l.changes) : NULL;
}
