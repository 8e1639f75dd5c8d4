/* INSERT … SELECT: insert.h. */
#include "agent/mysql/plan/insert.h"
#include "agent/mysql/plan/operand.h"

#include <stdio.h>
#include <string.h>

static void add_source(struct emit *m, struct insert *in, const struct dialect_column *from,
		       const struct my_column *to)
{
	struct scope_table *t = emit_memory(m, sizeof *t);
	struct scope_column *c = emit_memory(m, sizeof *c);

	if (!t || !c || !from->original.n)
		return;
	*c = (struct scope_column){.name = from->original,
				   .type = to->type,
				   .flags = to->flags,
				   .as = upsert_excluded(m, to)};
	*t = (struct scope_table){
		.next = in->source, .name = from->table, .columns = c, .columns_n = 1};
	in->source = t;
}

void insert_put_query(struct emit *m, struct insert *in, const struct ast *query)
{
	struct plan_columns c = {0};

	size_t last = 0;

	if (in->late_n || in->checks)
		insert_begin_row(m, in);
	size_t start = m->out->len;
	uint32_t i = 0;

	emit_query(m, query, &c);
	if (emit_ok(m) && c.n != in->listed_n)
		emit_fail(m, 1136, "21S01", "Column count doesn't match value count at row 1");
	if (!emit_ok(m))
		return;
	emit_insert(m, start, ") AS (");
	for (i = c.n; i-- > 0;) {
		char name[32];
		snprintf(name, sizeof name, "%s` %u`", i ? "," : "WITH ` new`(", i);
		emit_insert(m, start, name);
	}
	emit_put(m, ") SELECT ");
	size_t values = m->out->len;
	bool spelled = in->spelled && !in->late_n;
	if (spelled)
		memset(in->spelled, 0, in->table->columns_n * sizeof *in->spelled);
	for (i = 0; i < c.n && emit_ok(m); i++) {
		const struct my_column *to = &in->table->columns[in->columns[i]];
		struct my_column optional = *to;
		const struct scope_column from = {.name = to->name};
		struct typed v = {.type = c.columns[i].type,
				  .not_null = c.columns[i].flags & MY_NOT_NULL,
				  .column = c.columns[i].original.n ? &from : NULL};
		if (insert_is_generated(to))
			changed_refuse(m, in->table, in->columns[i]);
		emit_put(m, i ? "," : "");
		size_t at = m->out->len;
		emit_printf(m, "` %u`", i);
		if (!m->plain && !(to->flags & MY_FREE))
			typed_for_column(m, at, &v, &to->type);
		if (insert_is_given(in, in->columns[i])) {
			optional.flags &= ~(uint32_t)MY_NOT_NULL;
			stored_convert(m, at, &v, in->table, &optional, 0);
			emit_wrap(m, at, "ifnull(", ",x'')");
		} else {
			stored_convert(m, at, &v, in->table, to, 0);
		}
		if (i == in->numbered)
			emit_wrap(m, at, "nullif(", ",0)");
		if (ast_find(in->x, AST_UPSERT))
			add_source(m, in, &c.columns[i], to);
		if (in->late_n || in->checks) {
			changed_take(m, &in->row, in->columns[i], at);
			emit_slice(m, in->row.values[in->columns[i]]);
		}
		if (spelled && emit_ok(m) && buf_ok(m->out))
			in->spelled[in->columns[i]] =
				emit_keep(m, slice_of(m->out->data + at, m->out->len - at));
		last = at;
	}
	if (spelled && emit_ok(m))
		last = insert_put_spelled(m, in, values, "");
	if (in->checks && last && !in->late_n) {
		const struct scope scope = {.tables = &in->row.scope};
		m->scope = &scope;
		check_put(m, in->table, last);
		m->scope = NULL;
	}
	emit_slice(m, in->defaults);
	insert_put_late(m, in);
	/* Without WHERE, ON CONFLICT would be read as a part of a join. */
	emit_put(m, " FROM ` new` WHERE 1");
	if (in->numbered < c.n && c.columns[in->numbered].type.base != MY_NULL)
		m->d->ids = IDS_GIVEN;
}
