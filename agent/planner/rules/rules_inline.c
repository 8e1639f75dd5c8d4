/* Passes the rows of a statement through the table's rules. The program is the condition of a
 * query, whose items then read the registers. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/collation.h"

#include <string.h>

/* Not if SQLite's own ALTER TABLE has renamed the table since. */
static bool is_replaceable(struct emit *m, const struct my_table *t,
			   const struct catalog_trigger *trigger, enum word event)
{
	size_t at = m->out->len;

	if (!my_name_eq(trigger->table, t->name))
		return false;
	rules_put_unplanned(m, t, event);
	struct slice condition = emit_take(m, at);
	return condition.n && memmem(trigger->sql.p, trigger->sql.n, condition.p, condition.n);
}

bool rules_apply(struct emit *m, const struct my_table *t, enum word event)
{
	const struct catalog *c = m->fires && !t->legacy ? catalog_with(m->fires, t->name) : NULL;

	for (uint32_t i = 0; c && i < c->triggers_n; i++)
		if (is_replaceable(m, t, &c->triggers[i], event))
			return true;
	return false;
}

static bool read_before(struct program *p, const struct catalog_trigger *stored, enum word event,
			struct trigger *ret)
{
	return my_name_eq(stored->table, p->row.table->name) && trigger_read(p->m, stored, ret) &&
	       ret->time == W_BEFORE && ret->event == event;
}

bool rules_have_triggers(struct emit *m, const struct my_table *t)
{
	const struct catalog *c = m->fires;
	struct trigger trigger;

	for (uint32_t i = 0; c && i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].table, t->name) &&
		    trigger_read(m, &c->triggers[i], &trigger) && trigger.event == W_UPDATE)
			return true;
	return false;
}

static void generate(struct program *p)
{
	const struct my_table *t = p->row.table;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t at = p->m->out->len;
		if (!t->columns[i].generated.p)
			continue;
		rules_put(p, t->columns[i].generated, &t->columns[i]);
		program_set(p, i, at);
	}
}

/* Sets the ON UPDATE columns and runs all BEFORE triggers, or does neither and returns false.
 * `may_read`: their queries can be a part of the statement. */
static bool run_triggers(struct program *p, enum word event, bool may_read)
{
	const struct catalog *c = p->m->fires;
	struct trigger trigger;

	for (uint32_t i = 0; i < c->triggers_n; i++)
		if (read_before(p, &c->triggers[i], event, &trigger) &&
		    !(is_replaceable(p->m, p->row.table, &c->triggers[i], event) &&
		      program_is_pure(c, trigger.body, may_read)))
			return false;
	for (uint32_t i = 0; event == W_UPDATE && i < p->row.table->columns_n; i++) {
		size_t at = p->m->out->len;
		if (changed_touch(p->m, &p->row, p->old.columns, i))
			program_set(p, i, at);
	}
	for (uint32_t i = c->triggers_n; i-- > 0;) {
		if (!read_before(p, &c->triggers[i], event, &trigger))
			continue;
		rules_expand(p);
		program_compile(p, &trigger);
	}

	*(event == W_INSERT ? &p->m->planned_insert : &p->m->planned_update) = p->row.table->name;
	return true;
}

/* With IGNORE, a row that fails is left out. */
static void check(struct program *p)
{
	struct emit *m = p->m;
	struct my_check c;

	for (uint32_t i = 0; rules_next_check(p->row.table, &i, &c);) {
		size_t at = m->out->len;
		rules_put(p, c.expression, NULL);
		if (m->statement->flags & AST_F_IGNORE) {
			emit_insert(m, at, "NOT ");
		} else {
			emit_wrap(m, at, "my_check(0,", ",");
			rules_put_failure(m, &c);
			emit_put(m, ")");
		}

		program_step(p, at);
	}
}

static void put_registers(struct program *p)
{
	const char *between = "SELECT ";

	for (uint32_t i = 0; i < p->row.table->columns_n; i++) {
		if (!p->row.values[i].p)
			continue;
		emit_put(p->m, between);
		emit_slice(p->m, p->row.values[i]);
		between = ",";
	}
}

static void wrap(struct program *p, uint32_t column, const char *before, const char *after)
{
	size_t at = p->m->out->len;

	emit_slice(p->m, p->row.columns[column].as);
	emit_wrap(p->m, at, before, after);
	program_set(p, column, at);
}

/* A trigger may have left NULL in a column that must not have it. */
static void require(struct program *p, const bool *columns)
{
	const struct my_table *t = p->row.table;

	for (uint32_t i = 0; columns && i < t->columns_n; i++) {
		size_t at = p->m->out->len;
		if (!columns[i] || !(t->columns[i].flags & MY_NOT_NULL) || !p->row.values[i].p)
			continue;
		emit_name(p->m, t->columns[i].name);
		rules_put(p, emit_take(p->m, at), &t->columns[i]);
		program_set(p, i, at);
	}
}

/* SQLite computes all rows before it inserts the first, so a query would miss the earlier ones. A
 * REPLACE may have deleted its row already. Names are looked up in the session's database. */
static bool may_read(const struct emit *m, const struct insert *in)
{
	const struct ast *rows = ast_find(in->x, AST_ROWS);

	return (rows ? ast_count(rows) == 1 : ast_find(in->x, AST_SET) != NULL) && !in->deletes &&
	       !m->stored &&
	       my_name_eq(slice_str(m->fires->database), slice_str(m->c->session->database));
}

/* Triggers see NULL for a missing value (trigger_keeps_null), and 0 for a missing number. */
static bool run_insert_triggers(struct program *p, const struct insert *in)
{
	uint32_t numbered = in->given ? my_table_numbered(in->table) : UINT32_MAX;
	size_t at = p->m->out->len;

	for (uint32_t i = 0; i < in->table->columns_n; i++)
		if (insert_is_given(in, i))
			wrap(p, i, "nullif(", ",x'')");
	if (emit_has_mode(p->m, MODE_NO_AUTO_VALUE_ON_ZERO))
		numbered = UINT32_MAX;
	if (numbered != UINT32_MAX)
		wrap(p, numbered, "ifnull(", ",0)");
	if (!run_triggers(p, W_INSERT, may_read(p->m, in))) {
		buf_cut(p->m->out, at);
		return false;
	}

	if (numbered != UINT32_MAX)
		wrap(p, numbered, "nullif(", ",0)");
	require(p, in->given);
	return true;
}

void rules_insert(struct emit *m, const struct insert *in, size_t at)
{
	const struct my_table *t = in->table;
	struct slice rows = emit_take(m, at), none = slice_str("");
	struct program p;

	if (!program_init(&p, m, t, none, none, none))
		return;
	insert_name_rows(m, in);
	emit_insert(m, m->out->len - 1, "MATERIALIZED ");
	emit_slice(m, rows);
	emit_put(m, ") ");
	size_t items = m->out->len;
	emit_put(m, " FROM ` rows` WHERE CASE");
	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t value = m->out->len;
		if (!insert_writes(in, i) || t->columns[i].generated.p)
			continue;
		if (insert_place_of(in, i))
			emit_printf(m, "column%u", insert_place_of(in, i));
		else
			emit_default(m, t, &t->columns[i]);
		program_set(&p, i, value);
	}

	bool whole = run_insert_triggers(&p, in);
	generate(&p);
	if (whole)
		check(&p);
	emit_put(m, " ELSE 1 END");
	size_t middle = m->out->len;
	put_registers(&p);
	emit_turn(m, items, middle);
}

void rules_update(struct emit *m, const struct changed *c)
{
	const struct my_table *t = c->table;
	bool *sets = emit_memory(m, t->columns_n);
	const char *between = "(";
	size_t start = m->out->len;
	struct my_check first;
	struct program p;

	if (!sets || !program_init(&p, m, t, slice_str(" "), c->scope.name, c->scope.name))
		return;
	/* It names the row, or SQLite would evaluate it only once. */
	emit_put(m, " WHERE CASE WHEN typeof(");
	emit_slice(m, p.old.columns[0].as);
	emit_put(m, ")='' THEN 0");
	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t at = m->out->len;
		if (!c->values[i].p)
			continue;
		emit_slice(m, c->values[i]);
		program_set(&p, i, at);
	}

	/* Only a stored trigger can skip a row of an UPDATE. */
	bool skips =
		m->statement->flags & AST_F_IGNORE && rules_next_check(t, &(uint32_t){0}, &first);
	bool whole = !skips && run_triggers(&p, W_UPDATE, false);
	memset(sets, c->nullable, t->columns_n);
	require(&p, sets);
	generate(&p);
	if (whole)
		check(&p);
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
	put_registers(&p);
	emit_turn(m, start, middle);
}
