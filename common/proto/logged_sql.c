#include "common/proto/logged_sql.h"

#include "common/sql_object.h"

static void copy_name(struct token t, char ret_name[LOGGED_NAME_BYTES])
{
	if (t.kind == TOKEN_END || !token_name(t, true, ret_name, LOGGED_NAME_BYTES))
		slice_copy(slice_from(t.text, t.kind == TOKEN_QUOTED || t.kind == TOKEN_STRING),
			   ret_name, LOGGED_NAME_BYTES);
}

static void take_name(struct slice sql, size_t *at, char ret_name[LOGGED_NAME_BYTES])
{
	struct sql_object o;

	if (sql_object_name(sql, *at, &o))
		copy_name(o.name, ret_name);
	*at = o.after;
}

static bool ends(struct slice sql, size_t at)
{
	token_take(sql, &at, ";");
	return token_peek(sql, at).kind == TOKEN_END;
}

/* … WHERE type = 'table' AND name = 'NAME', or the same for an index. */
static void read_replacement(struct slice sql, size_t at, struct logged_sql *s)
{
	struct token type = {0}, name = {0};

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;) {
		if (t.kind == TOKEN_STRING) {
			type = name;
			name = t;
		}
	}
	s->verb = slice_eq(type.text, slice_str("'table'")) ? LOGGED_REDEFINE : LOGGED_RENAME_INDEX;
	copy_name(name, s->verb == LOGGED_REDEFINE ? s->table : s->object);
}

static void read_alter(struct slice sql, size_t at, struct logged_sql *s)
{
	take_name(sql, &at, s->table);
	if (token_take(sql, &at, "RENAME TO")) {
		s->verb = LOGGED_RENAME_TABLE;
		copy_name(token_next(sql, &at), s->new_name);
		return;
	}
	struct token action = token_next(sql, &at);
	s->verb = token_is_word(action, "ADD")	  ? LOGGED_ADD_COLUMN
		  : token_is_word(action, "DROP") ? LOGGED_DROP_COLUMN
						  : LOGGED_RENAME_COLUMN;
	token_take(sql, &at, "COLUMN");
	copy_name(token_next(sql, &at), s->object);
	if (s->verb == LOGGED_RENAME_COLUMN && token_take(sql, &at, "TO"))
		copy_name(token_next(sql, &at), s->new_name);
}

static enum logged_verb take_verb(struct slice sql, size_t *at)
{
	static const struct {
		const char *words;
		enum logged_verb verb;
	} verbs[] = {
		{"CREATE TABLE", LOGGED_CREATE_TABLE},
		{"CREATE VIRTUAL TABLE", LOGGED_CREATE_VIRTUAL},
		{"DROP TABLE", LOGGED_DROP_TABLE},
		{"CREATE VIEW", LOGGED_CREATE_VIEW},
		{"DROP VIEW", LOGGED_DROP_VIEW},
		{"CREATE INDEX", LOGGED_CREATE_INDEX},
		{"CREATE UNIQUE INDEX", LOGGED_CREATE_INDEX},
		{"DROP INDEX", LOGGED_DROP_INDEX},
		{"CREATE TRIGGER", LOGGED_CREATE_TRIGGER},
		{"DROP TRIGGER", LOGGED_DROP_TRIGGER},
		{"INSERT INTO", LOGGED_INSERT},
		{"INSERT OR _ INTO", LOGGED_INSERT},
		{"UPDATE OR _", LOGGED_UPDATE},
		{"UPDATE", LOGGED_UPDATE},
		{"DELETE FROM", LOGGED_DELETE},
		{"PRAGMA", LOGGED_PRAGMA},
		{"ANALYZE", LOGGED_MAINTAIN},
		{"REINDEX", LOGGED_MAINTAIN},
		{"VACUUM", LOGGED_VACUUM},
		{"SELECT", LOGGED_SELECT},
	};

	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++)
		if (token_take(sql, at, verbs[i].words))
			return verbs[i].verb;
	return LOGGED_UNKNOWN;
}

static void read_names(struct slice sql, size_t at, struct logged_sql *s)
{
	if (s->verb >= LOGGED_CREATE_INDEX && s->verb <= LOGGED_DROP_TRIGGER) {
		take_name(sql, &at, s->object);
		if ((s->verb == LOGGED_CREATE_INDEX || s->verb == LOGGED_CREATE_TRIGGER) &&
		    token_seek(sql, &at, "ON"))
			take_name(sql, &at, s->table);
	} else if (s->verb == LOGGED_VACUUM) {
		token_take(sql, &at, "main");
		s->verb = ends(sql, at) ? LOGGED_VACUUM : LOGGED_UNKNOWN;
	} else if (s->verb != LOGGED_UNKNOWN && s->verb <= LOGGED_DELETE) {
		take_name(sql, &at, s->table);
		if (s->verb == LOGGED_DELETE && ends(sql, at))
			s->verb = LOGGED_TRUNCATE;
	}
}

void logged_sql_read(struct slice sql, struct logged_sql *ret_statement)
{
	struct logged_sql *s = ret_statement;
	size_t at = 0;

	s->table[0] = s->object[0] = s->new_name[0] = 0;
	if (token_take(sql, &at, "UPDATE sqlite_schema SET")) {
		read_replacement(sql, at, s);
	} else if (token_take(sql, &at, "ALTER TABLE")) {
		read_alter(sql, at, s);
	} else {
		s->verb = take_verb(sql, &at);
		read_names(sql, at, s);
	}
}

bool logged_sql_mentions(struct slice sql, bool (*wanted)(const void *ctx, struct slice name),
			 const void *ctx)
{
	char name[LOGGED_NAME_BYTES];
	size_t at = 0;

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_name(t, true, name, sizeof name) && wanted(ctx, slice_str(name)))
			return true;
	return false;
}

bool logged_sql_has_query(struct slice sql)
{
	return token_occurs(sql, "SELECT");
}

bool logged_sql_combines_rows(struct slice sql)
{
	return token_occurs(sql, "OVER") || token_occurs(sql, "GROUP");
}
