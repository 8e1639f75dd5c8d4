#include "common/mysql/parse/shape.h"

#include "common/mysql/parse/lexer.h"

#include <string.h>

static struct slice value_of(const struct my_lexer *lexer, const struct my_token *t,
			     uint8_t **space)
{
	bool escaped;
	struct slice value = my_token_content(lexer, t, &escaped);

	if (escaped) {
		value = slice_of(*space, my_token_unescape(lexer, t, *space));
		*space += value.n;
	}
	return value;
}

bool shape_scan(struct shape *shape, struct slice sql, unsigned modes)
{
	const struct parse_options o = {.modes = modes, .version = LEXER_VERSION};
	struct my_lexer lexer = my_lexer_of(sql, &o);
	uint8_t *key = shape->key_space, *values = shape->value_space;

	struct my_token t = my_lexer_next(&lexer);
	size_t copied = t.at, end = t.at;
	shape->literals_n = 0;
	shape->has_params = false;
	for (; t.word != S_END && t.word != S_SEMICOLON; t = my_lexer_next(&lexer)) {
		end = (size_t)t.at + t.n;
		if (t.word == S_BAD || lexer.executable || end > SHAPE_BYTES_MAX)
			return false;
		shape->has_params |= t.word == S_PARAM;
		if (t.word != S_INTEGER && t.word != S_DECIMAL && t.word != S_TEXT)
			continue;
		if (shape->literals_n == SHAPE_LITERALS_MAX)
			return false;
		shape->literals[shape->literals_n++] = (struct shape_literal){
			t.word, slice_of(sql.p + t.at, t.n), value_of(&lexer, &t, &values)};
		key = mempcpy(key, sql.p + copied, t.at - copied);
		*key++ = 0; /* marks a literal; no token begins with a NUL */
		*key++ = (uint8_t)t.word;
		copied = end;
	}
	key = mempcpy(key, sql.p + copied, end - copied);
	shape->key = slice_of(shape->key_space, (size_t)(key - shape->key_space));
	shape->end = (size_t)(lexer.p - sql.p);
	return shape->key.n > 0 && !lexer.executable;
}
