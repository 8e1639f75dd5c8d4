/* Which rules and triggers a statement has to reckon with. */
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/routine/called.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/collation.h"
#include "common/proto/own_tables.h"
#include "common/sql_token.h"

bool rules_fires(const struct emit *m, const struct catalog_trigger *trigger,
		 const struct my_table *t)
{
	return my_name_eq(trigger->table, t->name) &&
	       (trigger->is_rule || !m->fires || !m->c->session->variables->replicates);
}

static bool names_table(const struct ast *x, struct slice table)
{
	bool any = x->kind == AST_TABLE && my_name_eq(x->text, table);

	for (x = x->first; x && !any; x = x->next)
		any = names_table(x, table);
	return any;
}

static bool may_cascade_to(const struct emit *m, struct slice table)
{
	const struct catalog_table *t = catalog_table(m->fires, table);

	return t && t->table.foreigns_n && (t->table.legacy || !m->fires->tells_cascades) &&
	       !own_table_is(m->d->target, OWN_MIGRATION);
}

void rules_check_replica(struct emit *m)
{
	const struct catalog *c = m->fires;

	for (const struct catalog_trigger *t = c->triggers; t < c->triggers + c->triggers_n; t++) {
		if (t->is_rule ? marks_is_format_2_rule(t->sql) : slice_has(t->sql, MARK_AT_ORIGIN))
			continue;
		if (names_table(m->statement, t->table) || may_cascade_to(m, t->table))
			emit_fail(m, 1235, "42000",
				  "The replication role cannot disable trigger '%.*s'. With that "
				  "role, run ALTER TABLE %.*s FORCE, or drop the trigger if it is "
				  "in SQLite's dialect",
				  (int)t->name.n, (const char *)t->name.p, (int)t->table.n,
				  (const char *)t->table.p);
	}
}

/* Can the statement run this trigger itself, in place of the stored one? Not if SQLite's own ALTER
 * TABLE has renamed the table since, as the trigger's condition then no longer matches. */
static bool is_replaceable(struct emit *m, const struct my_table *t,
			   const struct catalog_trigger *trigger, enum word event)
{
	size_t at = m->out->len;

	if (!rules_fires(m, trigger, t))
		return false;
	rules_put_unplanned(m, t, event);
	struct slice condition = emit_take(m, at);
	return condition.n && token_seek_text(trigger->sql, &(size_t){0}, condition);
}

bool rules_apply(struct emit *m, const struct my_table *t, enum word event)
{
	const struct catalog *c = m->fires && !t->legacy ? catalog_with(m->fires, t->name) : NULL;

	for (uint32_t i = 0; c && i < c->triggers_n; i++)
		if (is_replaceable(m, t, &c->triggers[i], event))
			return true;
	return false;
}

struct fired rules_fired(struct emit *m, const struct my_table *t, enum word event)
{
	const struct catalog *c = m->fires;
	struct fired f = {.any = false};
	struct trigger trigger;

	for (uint32_t i = 0; c && i < c->triggers_n; i++) {
		if (!rules_fires(m, &c->triggers[i], t) ||
		    !trigger_read(m, &c->triggers[i], &trigger) || trigger.event != event)
			continue;
		f.any = true;
		f.sets |= trigger.sets;
		f.assigns |= event == W_INSERT && c->reads_variables &&
			     called_assigns(m, c, trigger.body);
		f.fixed |=
			trigger.time == W_BEFORE && !is_replaceable(m, t, &c->triggers[i], event);
		f.after |= trigger.time == W_AFTER;
		f.reads |= trigger.time == W_BEFORE &&
			   (trigger.interpreted || !program_is_pure(c, trigger.body, false));
		f.writes |= trigger.time == W_BEFORE &&
			    (trigger.interpreted || !program_is_pure(c, trigger.body, true));
	}
	return f;
}
