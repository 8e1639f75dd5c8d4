/* Describes an ALTER TABLE for the rows that replicas have queued before it. */
#include "agent/planner/ddl/alter.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/insert.h"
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
	wire_bytes(m->out, a->was->name);
	table_change_begin(m->out, renumbers(a), slice_str(""));
	for (uint32_t i = 0; i < a->was->columns_n; i++)
		describe_old(m, a, i, copies);
	for (int late = 0; late < 2; late++)
		for (uint32_t i = 0; i < a->now.columns_n; i++)
			if (a->from[i] == UINT32_MAX)
				describe_new(m, a, i, late);
	m->d->descriptors[0].access = emit_take(m, at);
}
