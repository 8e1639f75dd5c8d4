/* Passes a queued row through the table's rules, in statements of their own before its write. So a
 * BEFORE trigger sees the earlier rows, and its writes stay if the row is then left out. */
#include "agent/planner/dml/each_row.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/rules/steps.h"

/* True if the row refers to a parent that is missing. NULL: the key does not change, or a column is
 * left to SQLite. */
static const struct term *is_orphan(struct rule_program *p, const struct my_foreign *f,
				    bool inserts)
{
	struct emit *m = p->m;
	const struct my_table *t = p->row.table;
	struct term *given = term_list(m, " AND "), *parent = term_list(m, " AND "),
		    *itself = term_list(m, " AND ");
	bool own = slice_eq_nocase(f->table, t->name), changes = false;

	for (uint32_t k = 0; k < f->columns_n; k++) {
		struct slice value = p->row.columns[f->columns[k]].as;
		const char *collation = collate_of_parent(each_row_catalog(m), f, k);
		uint32_t to = own ? my_table_column(t, f->to[k]) : UINT32_MAX;
		if (inserts && !p->row.values[f->columns[k]].p)
			return NULL;
		changes |= p->row.values[f->columns[k]].p != NULL;
		term_add(m, given, TERM(m, "% NOT NULL", value));
		term_add(m, parent, TERM(m, "%%=%", term_name(m, f->to[k]), collation, value));
		if (to != UINT32_MAX && (!inserts || p->row.values[to].p))
			term_add(m, itself,
				 TERM(m, "%% IS %", p->row.columns[to].as, collation, value));
		else
			term_add(m, itself, term_word(m, "0"));
	}

	if (!changes)
		return NULL;
	return TERM(m, "% AND NOT (%) AND NOT EXISTS(SELECT 1 FROM % WHERE %)", given, itself,
		    term_name(m, f->table), parent);
}

static void skip_orphan(struct rule_program *p, bool inserts)
{
	const struct my_table *t = p->row.table;

	if (!(p->m->statement->flags & AST_F_IGNORE) ||
	    !p->m->c->session->variables->foreign_key_checks)
		return;
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		const struct term *orphan = is_orphan(p, &t->foreigns[i], inserts);
		size_t at = p->m->out->len;
		emit_term(p->m, orphan);
		if (orphan)
			program_step(p, at);
	}
}

struct slice rules_script_insert(struct emit *m, const struct insert *in)
{
	struct slice none = slice_str("");
	struct rule_program p;

	if (!program_init(&p, m, in->table, none, none, none))
		return none;
	p.script = true;
	emit_put(m, PROGRAM_OPEN);
	steps_take_row(&p, in, in->live ? EACH_ROW_COMPUTED : "my_queued(%-1)");
	if (steps_insert(&p, in))
		steps_check(&p);
	if (!ast_find(in->x, AST_UPSERT))
		skip_orphan(&p, true);
	emit_put(m, PROGRAM_CLOSE);

	size_t at = m->out->len;
	insert_begin(m, in);
	steps_put_values(&p);
	emit_put(m, " WHERE my_counted(1)");
	return emit_take(m, at);
}

/* Reads the row into registers, which the program's OLD and NEW then stand for. */
static void load(struct rule_program *p, struct slice rowid)
{
	const struct my_table *t = p->row.table;
	struct emit *m = p->m;
	size_t at = m->out->len;
	struct rule_program old;

	if (!program_init(&old, m, t, slice_str(" old"), t->name, t->name))
		return;
	emit_put(m, "(SELECT count(CASE");
	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t value = m->out->len;
		emit_slice(m, old.row.columns[i].as);
		program_set(&old, i, value);
		p->row.columns[i].as = p->old.columns[i].as = old.row.values[i];
	}

	emit_term(m,
		  TERM(m, " ELSE 1 END)=0 FROM % WHERE _rowid_=%)", term_name(m, t->name), rowid));
	program_step(p, at);
}

struct slice rules_script_update(struct emit *m, const struct my_table *t,
				 const struct slice *values, struct slice rowid)
{
	struct slice none = slice_str("");
	struct rule_program p;

	if (!program_init(&p, m, t, slice_str(" "), none, none))
		return none;
	p.script = true;
	emit_put(m, PROGRAM_OPEN);
	load(&p, rowid);
	if (steps_update(&p, values, true))
		steps_check(&p);
	skip_orphan(&p, false);
	emit_put(m, PROGRAM_CLOSE);

	size_t at = m->out->len;
	changed_put(m, &p.row);
	return emit_take(m, at);
}
