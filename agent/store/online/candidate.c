#include "agent/store/online/candidate.h"

#include "common/proto/legacy.h"
#include "common/sql_token.h"

/* Every statement is looked at, and most are recognised by their first letter. */
static bool is_common(struct slice text)
{
	int first = text.n ? text.p[0] | 0x20 : 0;

	return first == 'i' || first == 'u' || first == 'r' || first == 's';
}

bool candidate_is_vacuum(struct slice text)
{
	struct logged_sql s;

	if (is_common(text))
		return false;
	logged_sql_read(text, &s);
	return s.verb == VERB_VACUUM;
}

/* The planner's definitions have one statement in each text. */
static bool find_in_definition(const struct sql_request *q, char *ret_name)
{
	struct sql_cursor cursor;
	struct sql_statement statement;
	struct logged_sql s;
	bool inserts = false;

	sql_cursor_init(&cursor, q);
	while (sql_cursor_next(&cursor, &statement) == 1) {
		if (!statement.descriptor.kind)
			legacy_statement_read(&statement, q->flags, NULL);
		logged_sql_read(statement.text, &s);
		if (s.verb == VERB_CREATE_INDEX || s.verb == VERB_DROP_COLUMN ||
		    s.verb == VERB_DROP_TABLE) {
			strcpy(ret_name, s.table);
			return s.verb != VERB_DROP_TABLE || inserts;
		}
		/* The store may have to write a default into rows that lack the column. */
		if (s.verb == VERB_REDEFINE && !ret_name[0] &&
		    !(statement.descriptor.traits & TRAIT_SAME_DEFAULTS))
			strcpy(ret_name, s.table);
		inserts |= s.verb == VERB_INSERT && !logged_sql_writes_counters(&s);
	}
	return ret_name[0] != 0;
}

/* Whether all statements of the text create or drop indexes, or drop columns. */
static bool find_in_text(struct slice text, char *table)
{
	struct logged_sql s;

	for (size_t at = 0; token_peek(text, at).kind != TOKEN_END;) {
		logged_sql_read(slice_from(text, at), &s);
		if (s.verb == VERB_CREATE_INDEX || s.verb == VERB_DROP_COLUMN)
			strcpy(table, s.table);
		else if (s.verb != VERB_DROP_INDEX)
			return false;
		for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;)
			if (token_is_char(t, ';'))
				break;
	}
	return true;
}

bool candidate_find_table(const struct sql_request *q, char ret_name[LOGGED_NAME_BYTES])
{
	struct sql_cursor cursor;
	struct sql_statement s;

	ret_name[0] = 0;
	if (q->flags & SQL_DEFINE)
		return find_in_definition(q, ret_name);
	sql_cursor_init(&cursor, q);
	while (sql_cursor_next(&cursor, &s) == 1)
		if (is_common(s.text) || !find_in_text(s.text, ret_name))
			return false;
	return ret_name[0] != 0;
}
