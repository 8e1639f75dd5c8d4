/* Passes the rows of a statement through the table's rules. The program is the condition of a
 * query, whose items then read the registers. */
#include "agent/planner/dml/insert.h"
#include "agent/planner/rules/steps.h"

void rules_insert(struct emit *m, const struct insert *in, size_t at)
{
	const struct my_table *t = in->table;
	struct slice rows = emit_take(m, at), none = slice_str("");
	struct rule_program p;

	if (!program_init(&p, m, t, none, none, none))
		return;
	if (!in->only_row) {
		insert_name_rows(m, in);
		emit_insert(m, m->out->len - 1, "MATERIALIZED ");
		EMIT(m, "$s) ", rows);
	}
	size_t items = m->out->len;
	emit_put(m, in->only_row ? "" : " FROM ` rows`");
	emit_put(m, " WHERE CASE WHEN 0 THEN 0");
	steps_take_row(&p, in, "column%");
	if (steps_insert(&p, in))
		steps_check(&p);
	emit_put(m, " ELSE 1 END");
	size_t middle = m->out->len;
	steps_put_values(&p);
	emit_turn(m, items, middle);
}

void rules_update(struct emit *m, const struct changed *c)
{
	const struct my_table *t = c->table;
	const char *between = "(";
	size_t start = m->out->len;
	struct rule_program p;

	if (!program_init(&p, m, t, slice_str(" "), c->scope.name, c->scope.name))
		return;
	/* The subquery must depend on the row, or SQLite would evaluate it only once. */
	EMIT(m, " WHERE CASE WHEN typeof($s)='' THEN 0", p.old.columns[0].as);
	if (steps_update(&p, c->values, c->nullable))
		steps_check(&p);
	emit_put(m, " ELSE 1 END)");
	size_t middle = m->out->len;
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!p.row.values[i].p)
			continue;
		emit_put(m, between);
		emit_name(m, t->columns[i].name);
		between = ",";
	}

	emit_put(m, ")=(");
	steps_put_values(&p);
	emit_turn(m, start, middle);
}
