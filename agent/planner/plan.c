#include "agent/planner/plan.h"

#include "agent/planner/parse/parse.h"
#include "agent/planner/schema/table.h"

#include <string.h>

void plan_init(struct plan *d)
{
	memset(d, 0, sizeof *d);
	buf_init(&d->sql, PLAN_SQL_BYTES_MAX);
	buf_init(&d->names, VARIABLES_MAX * (VARIABLE_NAME_MAX + 32));
}

void plan_done(struct plan *d)
{
	buf_done(&d->sql);
	buf_done(&d->names);
	ast_release(&d->memory);
}

void plan_clear(struct plan *d)
{
	struct buf sql = d->sql, names = d->names;
	struct ast_memory memory = d->memory;

	buf_clear(&sql);
	buf_clear(&names);
	ast_clear(&memory);
	memset(d, 0, sizeof *d);
	d->sql = sql;
	d->names = names;
	d->memory = memory;
}

struct slice plan_statement(const struct plan *d, unsigned i)
{
	size_t begin = i ? d->ends[i - 1] : 0;

	return slice_of(d->sql.data + begin, d->ends[i] - begin);
}

unsigned plan_source(const struct plan *d, struct slice database)
{
	unsigned i = d->attached_n;

	while (i > 0 && !my_name_eq(slice_str(d->attached[i - 1].database), database))
		i--;
	return i;
}
