#include "agent/planner/rules/rules.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/unindexed.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/resolve.h"
#include "agent/planner/expr/variable.h"
#include "agent/planner/rules/cascade.h"
#include "common/mysql/session_notes.h"
#include "common/sqlite/message.h"

#include <stdio.h>

void rules_put(struct rule_program *p, struct slice text, const struct my_column *column)
{
	const struct scope scope = {.tables = &p->row.scope};
	struct emit *m = p->m;
	const struct emit outer = *m;

	m->modes = 0; /* the text is the same in every sql_mode */
	m->scope = &scope;
	m->locals = NULL;
	m->in_rule = true;
	m->unrevised = !p->row.table->revised;
	m->uncorrected = !p->row.table->corrected;
	m->collation = MYSQL_COLLATION_ID; /* MySQL stores literals with only their character set */
	const struct ast *x = define_parse_expression(m, text, &m->sql);
	if (unindexed_is_array(x) && column && my_column_is_hidden(column))
		unindexed_put_array(m, x, p->row.table, column);
	else if (x && column)
		emit_stored(m, x, p->row.table, column, 1);
	else if (x)
		emit_truth(m, x);
	else
		emit_uncovered(m);
	m->modes = outer.modes;
	m->scope = outer.scope;
	m->locals = outer.locals;
	m->in_rule = outer.in_rule;
	m->unrevised = outer.unrevised;
	m->uncorrected = outer.uncorrected;
	m->collation = outer.collation;
	m->sql = outer.sql;
}

bool rules_next_check(const struct my_table *t, uint32_t *at, struct my_check *ret)
{
	while (*at < t->columns_n + t->checks_n) {
		uint32_t i = (*at)++;
		*ret = i < t->columns_n ? (struct my_check){.name = t->columns[i].name,
							    .expression = t->columns[i].check}
					: t->checks[i - t->columns_n];
		if (ret->expression.n && !ret->ignored)
			return true;
	}

	return false;
}

void rules_put_failure(struct emit *m, const struct my_check *check)
{
	size_t at = m->out->len;

	emit_put(m, SQLITE_SAYS_CHECK);
	emit_slice(m, check->name);
	emit_text(m, emit_take(m, at));
}

void rules_expand(struct rule_program *p)
{
	const struct my_table *t = p->row.table;

	for (uint32_t i = 0; i < t->columns_n && !t->legacy; i++) {
		size_t at = p->m->out->len;
		if (!t->columns[i].generated.p)
			continue;
		rules_put(p, t->columns[i].generated, &t->columns[i]);
		emit_wrap(p->m, at, "(", ")");
		p->row.columns[i].as = emit_take(p->m, at);
	}
}

static void add(struct buf *pairs, const char *name, struct slice value)
{
	if (value.n)
		session_notes_add(pairs, slice_str(name), value);
}

void rules_put_settings(struct emit *m)
{
	const struct plan_session *s = m->c->session;
	struct buf pairs;
	char number[24];

	if (s->variables->replicates)
		rules_check_replica(m);
	buf_init(&pairs, PLAN_SQL_BYTES_MAX);
	add(&pairs, "planned INSERT", m->planned_insert);
	add(&pairs, "planned UPDATE", m->planned_update);
	add(&pairs, "time_zone", clock_zone(m));
	add(&pairs, "timestamp", clock_stopped(m, 6));
	if (m->statement->flags & AST_F_IGNORE && !m->each_row)
		add(&pairs, "ignore", slice_str("1"));
	if (m->fires->tells_cascades)
		add(&pairs, SESSION_NOTES_DIRECT, cascade_list(m, m->fires, m->statement));
	add(&pairs, "lax", slice_str(m->lax ? "1" : ""));
	if (m->fires->reads_user && !s->variables->replicates) {
		snprintf(number, sizeof number, "%u", s->connection);
		add(&pairs, "user", slice_str(s->user));
		add(&pairs, "user connection", slice_str(number));
		snprintf(number, sizeof number, "%llu", (unsigned long long)s->last_id);
		add(&pairs, "user last id", slice_str(number));
		m->d->uncacheable = true;
	}

	for (uint32_t i = 0; i < m->assigned_n; i++) {
		snprintf(number, sizeof number, "%u", i);
		session_notes_add(&pairs, assigned_name(m, i), slice_str(number));
	}

	size_t at = m->out->len;
	session_notes_put(buf_slice(&pairs), m->out);
	m->next.notes = emit_take(m, at);
	m->out->failed |= !buf_ok(&pairs);
	buf_done(&pairs);
}
