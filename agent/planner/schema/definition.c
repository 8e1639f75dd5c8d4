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

static bool begins(struct slice text, const char *word)
{
	return text.n > strlen(word) && memcmp(text.p, word, strlen(word)) == 0;
}

bool definition_read(struct slice view, struct slice sql, struct ast_memory *memory,
		     struct definition *ret)
{
	static const char mark[] = " AS SELECT " DEFINITION_MARK;
	bool procedure = begins(view, "PROCEDURE "), function = begins(view, "FUNCTION ");
	const uint8_t *at =
		procedure || function ? memmem(sql.p, sql.n, mark, sizeof mark - 1) : NULL;
	const uint8_t *end = sql.n ? sql.p + sql.n : NULL;

	if (!at)
		return false;
	size_t word = strlen(procedure ? "PROCEDURE " : "FUNCTION ");
	*ret = (struct definition){.word = procedure ? W_PROCEDURE : W_FUNCTION,
				   .name = slice_of(view.p + word, view.n - word)};
	ret->sql = text_at(&at, end, memory);
	ret->modes = text_at(&at, end, memory);
	ret->created = text_at(&at, end, memory);
	return true;
}
