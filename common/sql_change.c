#include "common/sql_change.h"

static void take_name(struct slice sql, size_t *at, char ret_name[SQL_OBJECT_NAME_BYTES])
{
	struct sql_object o;

	if (!sql_object_name(sql, *at, &o) ||
	    !token_name(o.name, true, ret_name, SQL_OBJECT_NAME_BYTES))
		ret_name[0] = 0;
	*at = o.after;
}

static enum sql_change_kind take_verb(struct slice sql, size_t *at)
{
	static const struct {
		const char *words;
		enum sql_change_kind kind;
	} verbs[] = {
		{"CREATE TABLE", SQL_CHANGE_CREATE},   {"CREATE VIRTUAL TABLE", SQL_CHANGE_CREATE},
		{"CREATE VIEW", SQL_CHANGE_CREATE},    {"DROP TABLE", SQL_CHANGE_DROP},
		{"DROP VIEW", SQL_CHANGE_DROP},	       {"ALTER TABLE", SQL_CHANGE_ALTER},
		{"DELETE FROM", SQL_CHANGE_TRUNCATE},  {"INSERT INTO", SQL_CHANGE_ROWS},
		{"INSERT OR _ INTO", SQL_CHANGE_ROWS}, {"UPDATE OR _", SQL_CHANGE_ROWS},
		{"UPDATE", SQL_CHANGE_ROWS},	       {"CREATE UNIQUE INDEX", SQL_CHANGE_OBJECT},
		{"_ INDEX", SQL_CHANGE_OBJECT},	       {"_ TRIGGER", SQL_CHANGE_OBJECT},
	};

	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
		if (token_take(sql, at, verbs[i].words))
			return verbs[i].kind;
	}
	return SQL_CHANGE_NONE;
}

void sql_change_of(struct slice sql, struct sql_change *ret_change)
{
	struct sql_change *c = ret_change;
	size_t at = 0;

	c->table[0] = c->new_name[0] = c->object[0] = 0;
	/* The planner replaces a definition in this way (agent/store/run/define.h). */
	if (token_take(sql, &at, "UPDATE sqlite_schema SET") && token_seek(sql, &at, "name ="))
		c->kind = SQL_CHANGE_ALTER;
	else
		c->kind = take_verb(sql, &at);
	if (c->kind == SQL_CHANGE_NONE)
		return;
	take_name(sql, &at, c->kind == SQL_CHANGE_OBJECT ? c->object : c->table);
	if (c->kind == SQL_CHANGE_OBJECT && token_seek(sql, &at, "ON")) {
		take_name(sql, &at, c->table);
	} else if (c->kind == SQL_CHANGE_TRUNCATE && token_peek(sql, at).kind != TOKEN_END) {
		c->kind = SQL_CHANGE_ROWS;
	} else if (c->kind == SQL_CHANGE_ALTER && token_take(sql, &at, "RENAME TO")) {
		c->kind = SQL_CHANGE_RENAME;
		take_name(sql, &at, c->new_name);
	}
}
