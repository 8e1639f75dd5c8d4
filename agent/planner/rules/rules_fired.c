/* Which rules and triggers a statement has to reckon with. */
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/routine/called.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/collation.h"
#include "common/sql_token.h"

/* Not if SQLite's own ALTER TABLE has renamed the table since. */
static bool is_replaceable(struct emit *m, const struct my_table *t,
			   const struct catalog_trigger *trigger, enum word event)
{
	size_t at = m->out->len;

	if (!my_name_eq(trigger->table, t->name))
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
		if (!my_name_eq(c->triggers[i].table, t->name) ||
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
