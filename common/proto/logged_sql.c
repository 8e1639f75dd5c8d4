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

/* … WHERE type = 'table' AND name = 'NAME', or
 * … WHERE tbl_name = 'TABLE' AND type = 'index' AND name = 'NAME'. */
static void read_replacement(struct slice sql, size_t at, struct logged_sql *s)
{
	token_seek(sql, &at, "WHERE");
	if (token_take(sql, &at, "tbl_name ="))
		copy_name(token_next(sql, &at), s->table);
	s->verb = s->table[0] ? VERB_RENAME_INDEX : VERB_REDEFINE;
	if (token_seek(sql, &at, "name ="))
		copy_name(token_next(sql, &at), s->table[0] ? s->object : s->table);
}

/* In a write to sqlite_sequence or sqlite_stat1, the first string is the name of a table. */
static void read_first_string(struct slice sql, size_t at, struct logged_sql *s)
{
	for (struct token t; !s->object[0] && (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (t.kind == TOKEN_STRING)
			copy_name(t, s->object);
}

static void read_alter(struct slice sql, size_t at, struct logged_sql *s)
{
	take_name(sql, &at, s->table);
	if (token_take(sql, &at, "RENAME TO")) {
		s->verb = VERB_RENAME_TABLE;
		copy_name(token_next(sql, &at), s->new_name);
		return;
	}
	struct token action = token_next(sql, &at);
	if (token_is_word(action, "ALTER") || token_take(sql, &at, "CONSTRAINT") ||
	    token_take(sql, &at, "CHECK")) {
		s->verb = VERB_CONSTRAIN;
		return;
	}
	s->verb = token_is_word(action, "ADD")	    ? VERB_ADD_COLUMN
		  : token_is_word(action, "DROP")   ? VERB_DROP_COLUMN
		  : token_is_word(action, "RENAME") ? VERB_RENAME_COLUMN
						    : VERB_UNKNOWN;
	token_take(sql, &at, "COLUMN");
	copy_name(token_next(sql, &at), s->object);
	if (s->verb == VERB_RENAME_COLUMN && token_take(sql, &at, "TO"))
		copy_name(token_next(sql, &at), s->new_name);
}

static enum logged_verb take_verb(struct slice sql, size_t *at)
{
	static const struct {
		const char *words;
		enum logged_verb verb;
	} verbs[] = {
		{"CREATE TABLE", VERB_CREATE_TABLE},
		{"CREATE VIRTUAL TABLE", VERB_CREATE_VIRTUAL},
		{"DROP TABLE", VERB_DROP_TABLE},
		{"CREATE VIEW", VERB_CREATE_VIEW},
		{"DROP VIEW", VERB_DROP_VIEW},
		{"CREATE INDEX", VERB_CREATE_INDEX},
		{"CREATE UNIQUE INDEX", VERB_CREATE_INDEX},
		{"DROP INDEX", VERB_DROP_INDEX},
		{"CREATE TRIGGER", VERB_CREATE_TRIGGER},
		{"DROP TRIGGER", VERB_DROP_TRIGGER},
		{"INSERT INTO", VERB_INSERT},
		{"INSERT OR _ INTO", VERB_INSERT},
		{"UPDATE OR _", VERB_UPDATE},
		{"UPDATE", VERB_UPDATE},
		{"DELETE FROM", VERB_DELETE},
		{"PRAGMA", VERB_PRAGMA},
		{"ANALYZE", VERB_MAINTAIN},
		{"REINDEX", VERB_MAINTAIN},
		{"VACUUM", VERB_VACUUM},
		{"SELECT", VERB_SELECT},
	};

	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++)
		if (token_take(sql, at, verbs[i].words))
			return verbs[i].verb;
	return VERB_UNKNOWN;
}

static void read_names(struct slice sql, size_t at, struct logged_sql *s)
{
	if (s->verb >= VERB_CREATE_INDEX && s->verb <= VERB_DROP_TRIGGER) {
		take_name(sql, &at, s->object);
		if ((s->verb == VERB_CREATE_INDEX || s->verb == VERB_CREATE_TRIGGER) &&
		    token_seek(sql, &at, "ON"))
			take_name(sql, &at, s->table);
	} else if (s->verb == VERB_VACUUM) {
		token_take(sql, &at, "main");
		s->verb = ends(sql, at) ? VERB_VACUUM : VERB_UNKNOWN;
	} else if (s->verb != VERB_UNKNOWN && s->verb <= VERB_DELETE) {
		take_name(sql, &at, s->table);
		if (s->verb == VERB_DELETE && ends(sql, at))
			s->verb = VERB_TRUNCATE;
		if (logged_sql_writes_catalog(s))
			read_first_string(sql, at, s);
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
