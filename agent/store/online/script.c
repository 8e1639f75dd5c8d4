#include "agent/store/online/script.h"

#include "common/proto/merge.h"
#include "agent/store/schema/text.h"
#include "common/proto/legacy.h"
#include "common/proto/record.h"
#include "common/sql_token.h"

#include <string.h>
#include <strings.h>

/* Every statement is looked at, and most are recognised by their first letter. */
static bool is_common(struct slice text)
{
	int first = text.n ? text.p[0] | 0x20 : 0;

	return first == 'i' || first == 'u' || first == 'r' || first == 's';
}

/* [IF [NOT] EXISTS] [schema.]name */
static void take_name(struct slice text, size_t *at, char *ret_name)
{
	if (token_take(text, at, "IF")) {
		token_take(text, at, "NOT");
		token_take(text, at, "EXISTS");
	}
	struct token name = token_next(text, at);
	if (token_is_char(token_peek(text, *at), '.')) {
		token_next(text, at);
		name = token_next(text, at);
	}
	if (!token_name(name, true, ret_name, SCRIPT_NAME_MAX))
		ret_name[0] = 0;
}

static enum script_kind kind_of_object(struct slice text, size_t at, bool drops, char *ret_name)
{
	if (token_take(text, &at, "TRIGGER") || token_take(text, &at, "VIEW"))
		return SCRIPT_UNRELATED;
	if (token_take(text, &at, "TABLE")) {
		take_name(text, &at, ret_name);
		return drops ? SCRIPT_DROP_TABLE : SCRIPT_CREATE_TABLE;
	}
	token_take(text, &at, "UNIQUE");
	if (!token_take(text, &at, "INDEX"))
		return SCRIPT_UNKNOWN;
	take_name(text, &at, ret_name);
	if (token_take(text, &at, "ON"))
		take_name(text, &at, ret_name);
	return drops ? SCRIPT_DROP_INDEX : SCRIPT_CREATE_INDEX;
}

void script_index_of(struct slice text, char ret_name[SCRIPT_NAME_MAX])
{
	size_t at = 0;

	token_take(text, &at, "CREATE");
	token_take(text, &at, "UNIQUE");
	token_take(text, &at, "INDEX");
	take_name(text, &at, ret_name);
}

/* … WHERE type = 'table' AND name = 'NAME' */
static enum script_kind kind_of_replacement(struct slice text, char *ret_name)
{
	struct token type = {0}, name = {0};
	size_t at = 0;

	for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;) {
		if (t.kind == TOKEN_STRING) {
			type = name;
			name = t;
		}
	}
	if (!slice_eq(type.text, slice_str("'table'")))
		return SCRIPT_RENAME_INDEX;
	if (!token_name(name, true, ret_name, SCRIPT_NAME_MAX))
		ret_name[0] = 0;
	return SCRIPT_REPLACE;
}

bool script_is_vacuum(struct slice text)
{
	size_t at = 0;

	if (is_common(text) || !token_take(text, &at, "VACUUM"))
		return false;
	token_take(text, &at, "main");
	struct token t = token_next(text, &at);
	return (token_is_char(t, ';') ? token_next(text, &at) : t).kind == TOKEN_END;
}

enum script_kind script_kind_of(struct slice text, char ret_name[SCRIPT_NAME_MAX])
{
	size_t at = 0;
	struct token verb = token_next(text, &at);
	enum script_kind kind;

	ret_name[0] = 0;
	if (define_replaces(text))
		return kind_of_replacement(text, ret_name);
	if (script_is_vacuum(text))
		return SCRIPT_VACUUM;
	if (token_is_word(verb, "SELECT"))
		return SCRIPT_CHECK;
	if (token_is_word(verb, "CREATE") || token_is_word(verb, "DROP"))
		return kind_of_object(text, at, token_is_word(verb, "DROP"), ret_name);
	if (token_is_word(verb, "ALTER") && token_take(text, &at, "TABLE")) {
		take_name(text, &at, ret_name);
		return token_take(text, &at, "DROP") ? SCRIPT_DROP_COLUMN : SCRIPT_ALTER_TABLE;
	}

	if (token_is_word(verb, "INSERT") && token_take(text, &at, "INTO"))
		kind = SCRIPT_INSERT;
	else if (token_is_word(verb, "DELETE") && token_take(text, &at, "FROM"))
		kind = SCRIPT_DELETE;
	else if (token_is_word(verb, "UPDATE"))
		kind = SCRIPT_UPDATE;
	else
		return SCRIPT_UNKNOWN;
	take_name(text, &at, ret_name);
	return strcasecmp(ret_name, "sqlite_sequence") == 0 ? SCRIPT_SEQUENCE : kind;
}

static bool is_by_row(enum script_kind kind, struct slice text)
{
	if (kind == SCRIPT_INSERT)
		return slice_begins(text, MARK_BY_ROW) &&
		       !(token_occurs(text, "OVER") || token_occurs(text, "GROUP"));
	if (kind == SCRIPT_UPDATE || kind == SCRIPT_CHECK)
		return !(token_occurs(text, "OVER") || token_occurs(text, "GROUP"));
	return kind != SCRIPT_DELETE;
}

static bool copies(enum script_kind kind)
{
	return kind != SCRIPT_CREATE_INDEX && kind != SCRIPT_DROP_INDEX && kind != SCRIPT_REPLACE &&
	       kind != SCRIPT_SEQUENCE && kind != SCRIPT_CHECK;
}

bool script_decode(struct script *s, struct slice encoded)
{
	struct rd r = rd_of(encoded);
	char name[SCRIPT_NAME_MAX];
	bool drops_table = false, needs_index = false;

	*s = (struct script){.by_row = true};
	rd_text(&r, s->table, sizeof s->table);
	if (!rd_ok(&r))
		return false;
	s->statements = slice_of(encoded.p + encoded.n - rd_left(&r), rd_left(&r));
	while (rd_left(&r)) {
		struct slice text = rd_bytes(&r);
		enum script_kind kind = rd_ok(&r) ? script_kind_of(text, name) : SCRIPT_UNKNOWN;
		if (kind == SCRIPT_UNKNOWN)
			return false;
		s->vacuums |= kind == SCRIPT_VACUUM;
		s->has_checks |= kind == SCRIPT_CHECK;
		s->copies |= copies(kind);
		s->builds |= kind == SCRIPT_CREATE_INDEX || kind == SCRIPT_DROP_COLUMN ||
			     kind == SCRIPT_INSERT || kind == SCRIPT_UPDATE;
		s->by_row &= is_by_row(kind, text);
		drops_table |= kind == SCRIPT_DROP_TABLE;
		needs_index |=
			(kind == SCRIPT_DROP_INDEX || kind == SCRIPT_RENAME_INDEX) && !drops_table;
	}
	s->keeps_indexes = s->copies && (!drops_table || needs_index);
	return true;
}

/* A merging namespace adds its own records to the change (merge/stamps.h). */
static bool is_for_merges(struct slice table)
{
	return merge_is_bookkeeping(table) || slice_ends(table, MERGE_OWNER);
}

/* 1: the entry's next statement that belongs to a script; 0: the end; -1: it has other records. */
static int next_statement(struct record_iter *it, bool *begun, struct slice *ret_text)
{
	char name[SCRIPT_NAME_MAX];
	struct record rec;

	while (record_next(it, &rec) == 1) {
		if (rec.kind == RECORD_BEGIN && !*begun) {
			*begun = true;
		} else if (rec.kind == RECORD_TEXT) {
			*ret_text = rec.text;
			if (script_kind_of(rec.text, name) != SCRIPT_UNRELATED &&
			    !is_for_merges(slice_str(name)))
				return 1;
		} else if (rec.kind != RECORD_END && rec.kind != RECORD_SEQUENCE &&
			   !(rec.table && is_for_merges(rec.table->name))) {
			return -1;
		}
	}
	return 0;
}

bool script_encode(struct buf *b, const char *table, struct slice payload)
{
	struct record_iter it;
	struct slice text;
	bool begun = false;
	int more;

	if (!record_iter_init(&it, payload))
		return false;
	wire_bytes(b, slice_str(table));
	while ((more = next_statement(&it, &begun, &text)) == 1)
		wire_bytes(b, text);
	return more == 0 && buf_ok(b);
}

bool script_matches(const struct script *s, struct slice payload)
{
	char name[SCRIPT_NAME_MAX];
	struct record_iter it;
	struct slice text;
	bool begun = false;

	if (!record_iter_init(&it, payload))
		return false;
	for (struct rd r = rd_of(s->statements); rd_left(&r);) {
		struct slice own = rd_bytes(&r);
		if (script_kind_of(own, name) != SCRIPT_CHECK &&
		    (next_statement(&it, &begun, &text) != 1 || !slice_eq(own, text)))
			return false;
	}
	return next_statement(&it, &begun, &text) == 0;
}

bool script_mentions(const struct script *s, const char *column)
{
	char name[SCRIPT_NAME_MAX];

	for (struct rd r = rd_of(s->statements); rd_left(&r);) {
		struct slice text = rd_bytes(&r);
		size_t at = 0;
		for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;)
			if (token_name(t, true, name, sizeof name) && strcasecmp(name, column) == 0)
				return true;
	}
	return strlen(column) >= SCRIPT_NAME_MAX;
}

/* The planner's definitions have one statement in each text. */
static bool find_in_definition(const struct sql_request *q, char *ret_name)
{
	char name[SCRIPT_NAME_MAX];
	struct sql_cursor cursor;
	struct sql_statement s;
	bool inserts = false;

	sql_cursor_init(&cursor, q);
	while (sql_cursor_next(&cursor, &s) == 1) {
		if (!s.descriptor.kind)
			legacy_statement_read(&s, q->flags, NULL);
		enum script_kind kind = script_kind_of(s.text, name);
		if (kind == SCRIPT_CREATE_INDEX || kind == SCRIPT_DROP_COLUMN ||
		    kind == SCRIPT_DROP_TABLE) {
			strcpy(ret_name, name);
			return kind != SCRIPT_DROP_TABLE || inserts;
		}
		/* The store may have to write a default into rows that lack the column. */
		if (kind == SCRIPT_REPLACE && !ret_name[0] &&
		    !(s.descriptor.traits & TRAIT_SAME_DEFAULTS))
			strcpy(ret_name, name);
		inserts |= kind == SCRIPT_INSERT;
	}
	return ret_name[0] != 0;
}

/* Whether all statements of the text create or drop indexes, or drop columns. */
static bool find_in_text(struct slice text, char *table)
{
	char name[SCRIPT_NAME_MAX];

	for (size_t at = 0; token_peek(text, at).kind != TOKEN_END;) {
		enum script_kind kind = script_kind_of(slice_from(text, at), name);
		if (kind == SCRIPT_CREATE_INDEX || kind == SCRIPT_DROP_COLUMN)
			strcpy(table, name);
		else if (kind != SCRIPT_DROP_INDEX)
			return false;
		for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;)
			if (token_is_char(t, ';'))
				break;
	}
	return true;
}

bool script_find_table(const struct sql_request *q, char ret_name[SCRIPT_NAME_MAX])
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
