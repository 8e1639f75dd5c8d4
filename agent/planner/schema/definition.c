#include "agent/planner/schema/definition.h"

#include <string.h>

/* 'it''s', which *at is moved behind. */
static struct slice text_at(const uint8_t **at, const uint8_t *end, struct ast_memory *memory)
{
	const uint8_t *p = memchr(*at, '\'', (size_t)(end - *at));
	uint8_t *to = p ? ast_allocate(memory, (size_t)(end - p)) : NULL;
	size_t n = 0;

	if (!to)
		return slice_str("");
	for (p++; p < end && (*p != '\'' || (p + 1 < end && p[1] == '\'')); p++) {
		to[n++] = *p;
		p += *p == '\'';
	}
	*at = p < end ? p + 1 : end;
	return slice_of(to, n);
}

bool definition_read(struct slice view, struct slice sql, struct ast_memory *memory,
		     struct definition *ret)
{
	bool procedure = slice_take(&view, "PROCEDURE ");
	struct slice rest = marks_routine(sql);

	if (!rest.p || !(procedure || slice_take(&view, "FUNCTION ")))
		return false;
	const uint8_t *at = rest.p, *end = rest.p + rest.n;
	*ret = (struct definition){.word = procedure ? W_PROCEDURE : W_FUNCTION, .name = view};
	ret->sql = text_at(&at, end, memory);
	ret->modes = text_at(&at, end, memory);
	ret->created = text_at(&at, end, memory);
	return true;
}
