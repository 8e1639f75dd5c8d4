#include "agent/planner/context/locked_tables.h"

#include "common/mysql/collation.h"

#include <string.h>

void locked_init(struct locked *l)
{
	l->database[0] = 0;
	buf_init(&l->names, LOCKED_BYTES_MAX);
	buf_init(&l->unlocks, LOCKED_BYTES_MAX);
}

void locked_done(struct locked *l)
{
	l->database[0] = 0;
	buf_done(&l->names);
	buf_done(&l->unlocks);
}

char locked_as(const struct locked *l, struct slice name)
{
	const char *at = (const char *)l->names.data, *end = at + l->names.len;

	while (at < end && !my_name_eq(slice_str(at + 1), name))
		at += strlen(at) + 1;
	return at < end ? *at : 0;
}
