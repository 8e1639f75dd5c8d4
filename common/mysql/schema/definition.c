#include "common/mysql/schema/definition.h"

#include "common/sql_token.h"

struct slice definition_next_string(struct slice sql, size_t *at, struct ast_memory *memory)
{
	struct token t = token_next(sql, at);

	while (t.kind != TOKEN_STRING && t.kind != TOKEN_END)
		t = token_next(sql, at);
	uint8_t *space = t.text.n ? ast_allocate(memory, t.text.n) : NULL;
	return space ? token_content(sql, t, space) : slice_str("");
}

bool definition_read(struct slice view, struct slice sql, struct ast_memory *memory,
		     struct definition *ret)
{
	bool procedure = slice_take(&view, "PROCEDURE ");
	struct slice rest = marks_routine(sql);

	if (rest.p && !procedure && slice_take(&view, "EVENT ")) {
		*ret = (struct definition){.word = W_EVENT, .name = view, .sql = sql};
		return true;
	}
	if (!rest.p || !(procedure || slice_take(&view, "FUNCTION ")))
		return false;
	size_t at = 0;
	*ret = (struct definition){.word = procedure ? W_PROCEDURE : W_FUNCTION, .name = view};
	ret->sql = definition_next_string(rest, &at, memory);
	ret->modes = definition_next_string(rest, &at, memory);
	ret->created = definition_next_string(rest, &at, memory);
	return true;
}
