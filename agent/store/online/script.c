#include "agent/store/online/script.h"

#include "common/mysql/marks.h"
#include "common/proto/merge.h"
#include "common/proto/record.h"

static bool is_unrelated(enum logged_verb verb)
{
	return verb == VERB_CREATE_VIEW || verb == VERB_DROP_VIEW || verb == VERB_CREATE_TRIGGER ||
	       verb == VERB_DROP_TRIGGER;
}

static bool is_allowed(enum logged_verb verb)
{
	return verb != VERB_UNKNOWN && verb != VERB_CREATE_VIRTUAL && verb != VERB_PRAGMA &&
	       verb != VERB_MAINTAIN;
}

static bool is_by_row(enum logged_verb verb, struct slice text)
{
	if (verb == VERB_INSERT && !slice_begins(text, MARK_BY_ROW))
		return false;
	if (verb == VERB_INSERT || verb == VERB_UPDATE || verb == VERB_SELECT)
		return !logged_sql_combines_rows(text);
	return verb != VERB_DELETE && verb != VERB_TRUNCATE;
}

static bool copies(enum logged_verb verb)
{
	return verb != VERB_CREATE_INDEX && verb != VERB_DROP_INDEX && verb != VERB_REDEFINE &&
	       verb != VERB_SELECT;
}

bool script_decode(struct script *s, struct slice encoded)
{
	struct rd r = rd_of(encoded);
	struct logged_sql statement;
	bool drops_table = false, needs_index = false;

	*s = (struct script){.by_row = true};
	rd_text(&r, s->table, sizeof s->table);
	if (!rd_ok(&r))
		return false;
	s->statements = slice_of(encoded.p + encoded.n - rd_left(&r), rd_left(&r));
	while (rd_left(&r)) {
		struct slice text = rd_bytes(&r);
		logged_sql_read(text, &statement);
		enum logged_verb verb = statement.verb;
		if (!rd_ok(&r) || !is_allowed(verb))
			return false;
		if (logged_sql_writes_counters(&statement))
			continue;
		s->vacuums |= verb == VERB_VACUUM;
		s->has_checks |= verb == VERB_SELECT;
		s->copies |= copies(verb);
		s->builds |= verb == VERB_CREATE_INDEX || verb == VERB_DROP_COLUMN ||
			     verb == VERB_INSERT || verb == VERB_UPDATE;
		s->by_row &= is_by_row(verb, text);
		drops_table |= verb == VERB_DROP_TABLE;
		needs_index |=
			(verb == VERB_DROP_INDEX || verb == VERB_RENAME_INDEX) && !drops_table;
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
	struct logged_sql s;
	struct record rec;

	while (record_next(it, &rec) == 1) {
		if (rec.kind == RECORD_BEGIN && !*begun) {
			*begun = true;
		} else if (rec.kind == RECORD_TEXT) {
			*ret_text = rec.text;
			logged_sql_read(rec.text, &s);
			if (!is_unrelated(s.verb) && !is_for_merges(slice_str(s.table)))
				return 1;
		} else if (rec.kind != RECORD_END && rec.kind != RECORD_SEQUENCE &&
			   rec.kind < RECORD_OPTIONAL &&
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
	struct logged_sql statement;
	struct record_iter it;
	struct slice text;
	bool begun = false;

	if (!record_iter_init(&it, payload))
		return false;
	for (struct rd r = rd_of(s->statements); rd_left(&r);) {
		struct slice own = rd_bytes(&r);
		logged_sql_read(own, &statement);
		if (statement.verb != VERB_SELECT &&
		    (next_statement(&it, &begun, &text) != 1 || !slice_eq(own, text)))
			return false;
	}
	return next_statement(&it, &begun, &text) == 0;
}

static bool is_column(const void *column, struct slice name)
{
	return slice_is(name, column);
}

bool script_mentions(const struct script *s, const char *column)
{
	for (struct rd r = rd_of(s->statements); rd_left(&r);)
		if (logged_sql_mentions(rd_bytes(&r), is_column, column))
			return true;
	return strlen(column) >= LOGGED_NAME_BYTES;
}
