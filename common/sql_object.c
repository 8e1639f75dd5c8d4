#include "common/sql_object.h"

bool sql_object_name(struct slice sql, size_t at, struct sql_object *o)
{
	if (!token_take(sql, &at, "IF EXISTS"))
		token_take(sql, &at, "IF NOT EXISTS");
	token_take(sql, &at, "_ .");
	o->name = token_next(sql, &at);
	o->after = at;
	return o->name.kind == TOKEN_WORD || o->name.kind == TOKEN_QUOTED ||
	       o->name.kind == TOKEN_STRING;
}

bool sql_object_of(struct slice sql, size_t at, struct sql_object *ret_object)
{
	struct token verb = token_next(sql, &at);

	*ret_object = (struct sql_object){.creates = token_is_word(verb, "create")};
	if (token_is_word(verb, "reindex"))
		return sql_object_name(sql, at, ret_object);
	if (token_is_word(verb, "pragma")) {
		token_take(sql, &at, "_ .");
		return (token_take(sql, &at, "index_info _") ||
			token_take(sql, &at, "index_xinfo _")) &&
		       sql_object_name(sql, at, ret_object);
	}
	if (!ret_object->creates && !token_is_word(verb, "drop"))
		return false;
	token_take(sql, &at, "UNIQUE");
	ret_object->trigger = token_take(sql, &at, "TRIGGER");
	return (ret_object->trigger || token_take(sql, &at, "INDEX")) &&
	       sql_object_name(sql, at, ret_object);
}

bool sql_object_table(struct slice sql, const struct sql_object *o, char *ret_table, size_t size)
{
	struct sql_object on;
	size_t at = o->after;

	return token_seek(sql, &at, "ON") && sql_object_name(sql, at, &on) &&
	       token_name(on.name, true, ret_table, size);
}
