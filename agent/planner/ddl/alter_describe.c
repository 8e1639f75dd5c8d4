/* Describes an ALTER TABLE, so that older rows can be converted (common/mysql/row_conversion.h). */
#include "agent/planner/ddl/alter.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/insert.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/table_change.h"
#include "common/mysql/temporary.h"
#include "common/mysql/zone_notes.h"

/* The query for a generated column whose queued value is dropped. The value was computed, so no
 * client's write is lost. */
#define DISCARD slice_str("SELECT NULL")

static uint32_t format_of(const struct my_column *c)
{
	return c->flags & MY_FREE || c->sqlite.p ? FORMAT_UNKNOWN : column_format_of(c->type);
}

static struct slice query_for(struct emit *m, const struct alteration *a, uint32_t i,
			      struct slice from, struct scope_table *row)
{
	size_t at = m->out->len;

	emit_put(m, "SELECT ");
	alter_put_value(m, a, i, &(struct scope){.tables = row});
	if (from.n)
		EMIT(m, " FROM (SELECT ?1 AS $n) AS $n", from, a->was->name);
	zone_notes_add(emit_take(m, at), m->out);
	return emit_take(m, at);
}

static void describe_old(struct emit *m, const struct alteration *a, uint32_t old, bool copies)
{
	const struct my_column *was = &a->was->columns[old];
	struct column_change c = {.from = was->name, .from_format = format_of(was)};
	uint32_t i = 0;

	while (i < a->now.columns_n && a->from[i] != old)
		i++;
	if (i == a->now.columns_n) {
		c.query = was->generated.p ? DISCARD : slice_str("");
	} else if (copies && a->now.columns[i].generated.p && !alter_keeps_generated(a)) {
		c.query = DISCARD;
	} else {
		const struct my_column *now = &a->now.columns[i];
		c.to = now->name;
		c.to_format = format_of(now);
		if (copies &&
		    (was->flags != now->flags || !alter_keeps_value(was->type, now->type)))
			c.query = query_for(m, a, i, c.from,
					    scope_of_table(m, a->old, (struct slice){0}));
	}
	if (c.query.n || !slice_eq(c.from, c.to) || c.from_format != c.to_format ||
	    c.to_format == FORMAT_UNKNOWN)
		column_change_put(m->out, &c);
}

/* Makes each column of the new row a parameter, and returns their names. */
static struct slice name_inputs(struct emit *m, const struct my_table *t, struct changed *row)
{
	size_t at = m->out->len;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		emit_printf(m, "?%u", i + 1);
		changed_take(m, row, i, at);
	}
	for (uint32_t i = 0; i < t->columns_n; i++)
		wire_bytes(m->out, t->columns[i].name);
	return emit_take(m, at);
}

/* `late`: only if its default names other columns. */
static void describe_new(struct emit *m, const struct alteration *a, uint32_t i, bool late)
{
	const struct my_column *now = &a->now.columns[i];
	struct column_change c = {.to = now->name, .to_format = format_of(now)};
	struct changed row;

	if (late != insert_is_late(m, now) || now->generated.p || alter_numbers_rows(m, now) ||
	    (late && !changed_init(m, &row, &a->now, a->now.name)))
		return;
	if (late)
		c.inputs = name_inputs(m, &a->now, &row);
	c.query = query_for(m, a, i, c.from, late ? &row.scope : NULL);
	column_change_put(m->out, &c);
}

/* Like name_inputs(), but names only the ordinary columns that generated column g reads, directly
 * or through earlier generated ones. */
static struct slice name_needed_inputs(struct emit *m, const struct my_table *t, uint32_t g)
{
	bool *needed = emit_memory(m, t->columns_n);
	size_t at = m->out->len;
	unsigned modes = m->modes;

	if (!needed)
		return slice_str("");
	m->modes = 0; /* as in rules_put() */
	needed[g] = true;
	for (uint32_t k = g + 1; k-- > 0;) {
		struct slice text = t->columns[k].generated, sql;
		const struct ast *x =
			needed[k] && text.p ? define_parse_expression(m, text, &sql) : NULL;
		for (uint32_t i = 0; x && i < t->columns_n; i++)
			needed[i] |= scope_uses_name(x, t->columns[i].name);
	}
	m->modes = modes;
	for (const struct my_column *c = t->columns; c < t->columns + t->columns_n; c++)
		wire_bytes(m->out, *needed++ && !c->generated.p ? c->name : slice_str(""));
	return emit_take(m, at);
}

static void describe_generated(struct emit *m, const struct my_table *was, uint32_t old)
{
	struct column_change c = {
		.to = was->columns[old].name, .to_format = FORMAT_UNCONVERTED, .query = DISCARD};
	struct rule_program p = {.m = m};
	size_t at = m->out->len;

	/* In a table of format 1, SQLite has computed the values, so rows without one are unfit. */
	if (!was->legacy && changed_init(m, &p.row, was, was->name)) {
		name_inputs(m, was, &p.row);
		rules_expand(&p);
		emit_put(m, "SELECT ");
		emit_slice(m, p.row.columns[old].as);
		zone_notes_add(emit_take(m, at), m->out);
		c.query = emit_take(m, at);
		c.inputs = name_needed_inputs(m, was, old);
		c.to_format = format_of(&was->columns[old]);
	}
	column_change_put(m->out, &c);
}

/* For table_change.generated. */
static struct slice describe_no_longer_generated(struct emit *m, const struct alteration *a)
{
	size_t at = m->out->len;

	for (uint32_t i = 0; i < a->now.columns_n; i++)
		if (a->from[i] != UINT32_MAX && a->was->columns[a->from[i]].generated.p &&
		    !a->now.columns[i].generated.p)
			describe_generated(m, a->was, a->from[i]);
	return emit_take(m, at);
}

static bool renumbers(const struct alteration *a)
{
	uint32_t key = define_rowid(&a->now);

	return a->sorted || (key != UINT32_MAX &&
			     (a->from[key] == UINT32_MAX || a->from[key] != define_rowid(a->was)));
}

void alter_describe(struct emit *m, const struct alteration *a, bool copies)
{
	size_t at = m->out->len;

	if (!emit_ok(m) || !m->d->descriptors_n || !m->c->session->applications ||
	    temporary_is(a->was->name))
		return;
	struct table_change change = {.renumbers = renumbers(a)};
	if (m->c->session->variables->defaults.corrected) /* feature level 5 */
		change.generated = describe_no_longer_generated(m, a);
	wire_bytes(m->out, a->was->name);
	table_change_begin(m->out, &change);
	for (uint32_t i = 0; i < a->was->columns_n; i++)
		describe_old(m, a, i, copies);
	for (int late = 0; late < 2; late++)
		for (uint32_t i = 0; i < a->now.columns_n; i++)
			if (a->from[i] == UINT32_MAX)
				describe_new(m, a, i, late);
	m->d->descriptors[0].access = emit_take(m, at);
}
