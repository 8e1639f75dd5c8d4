#include "common/proto/table_event.h"

#include "common/mysql/temporary.h"

#include <xxhash.h>

bool table_event_next(struct rd *events, struct table_event *ret_event)
{
	const uint8_t *from = events->p;

	if (!rd_ok(events) || !rd_left(events))
		return false;
	uint8_t kind = rd_u8(events);
	ret_event->kind = kind < TABLE_REWRITTEN ? kind : TABLE_REWRITTEN;
	ret_event->id = rd_u64(events);
	ret_event->statement = (uint32_t)rd_varint(events);
	ret_event->rows = rd_varint(events);
	ret_event->table = rd_bytes(events);
	ret_event->encoded_change = rd_bytes(events);
	ret_event->copy = rd_bytes(events);
	ret_event->change = table_change_of(ret_event->encoded_change);
	ret_event->encoded = slice_of(from, (size_t)(events->p - from));
	return rd_ok(events);
}

static void put(struct table_events_maker *m, enum table_event_kind kind, struct slice table,
		struct slice change)
{
	uint64_t id = XXH64(m->out->data, m->out->len, m->hlc_us);

	wire_u8(m->out, (uint8_t)kind);
	wire_u64(m->out, id);
	wire_varint(m->out, m->statements_n ? m->statements_n : 1);
	/* A TRUNCATE of a per-user table may empty several, of which only the last was counted. */
	wire_varint(m->out, kind == TABLE_EMPTIED && m->planned && !memchr(table.p, '@', table.n)
				    ? m->truncated_rows
				    : 0);
	wire_bytes(m->out, table);
	wire_bytes(m->out, change);
	wire_bytes(m->out, slice_str(m->statements_n ? "" : m->copy));
}

void table_events_add_description(struct table_events_maker *m, struct slice description)
{
	struct rd r = rd_of(description);

	m->statements_n = 0;
	m->described = rd_bytes(&r);
	if (rd_ok(&r))
		put(m, TABLE_ALTERED, m->described, rd_take(&r, rd_left(&r)));
}

/* Whether the planner has described the statement's effect, or it has none on stored values. */
static bool is_described(struct table_events_maker *m, const struct logged_sql *s)
{
	if (!m->planned)
		return false;
	if (m->described.n && s->verb == VERB_CREATE_TABLE)
		strcpy(m->copy, s->table);
	if (m->copy[0] && strcmp(s->table, m->copy) == 0)
		return true;
	/* ALTER IGNORE deletes rows. */
	if (slice_is(m->described, s->table))
		return s->verb != VERB_RENAME_TABLE && s->verb != VERB_DELETE;
	/* The planner knows the definition of a per-user table, but not the users' tables. */
	return s->verb == VERB_REDEFINE && !strchr(s->table, '@');
}

/* false: the statement has no event. */
static bool kind_of(const struct logged_sql *s, enum table_event_kind *ret_kind)
{
	if (s->verb == VERB_CREATE_TABLE || s->verb == VERB_CREATE_VIRTUAL)
		*ret_kind = TABLE_CREATED;
	else if (s->verb == VERB_DROP_TABLE)
		*ret_kind = TABLE_DROPPED;
	else if (s->verb == VERB_RENAME_TABLE)
		*ret_kind = TABLE_RENAMED;
	else if (s->verb == VERB_TRUNCATE)
		*ret_kind = TABLE_EMPTIED;
	else if (s->verb == VERB_REDEFINE || logged_sql_writes(s))
		*ret_kind = TABLE_REWRITTEN;
	else if (logged_sql_alters(s))
		*ret_kind = TABLE_ALTERED;
	else
		return false;
	return !slice_begins_nocase(slice_str(s->table), "sqlite_");
}

void table_events_add_statement(struct table_events_maker *m, struct slice sql)
{
	enum table_event_kind kind;
	struct logged_sql s;
	struct buf change;

	if (temporary_is_defined(sql))
		return;
	m->statements_n++;
	logged_sql_read(sql, &s);
	if (!kind_of(&s, &kind) || is_described(m, &s))
		return;

	bool adds = s.verb == VERB_ADD_COLUMN;
	const struct column_change column = {.from = slice_str(adds ? "" : s.object),
					     .to = slice_str(adds ? s.object : s.new_name)};
	const struct slice new_name = slice_str(kind == TABLE_RENAMED ? s.new_name : "");
	buf_init(&change, SIZE_MAX);
	table_change_begin(&change, &(struct table_change){.new_name = new_name});
	if (kind == TABLE_ALTERED)
		column_change_put(&change, &column);
	put(m, kind, slice_str(s.table), buf_slice(&change));
	m->out->failed |= !buf_ok(&change);
	buf_done(&change);
}

/* Reads ahead from a transaction's first statement to its end. */
static void find_events(struct logged_statement *s, const struct record_iter *it)
{
	struct table_events_maker m = {.out = &s->events};
	struct record r;

	buf_done(&s->events);
	buf_init(&s->events, SIZE_MAX);
	table_events_add_statement(&m, s->text);
	if (!it)
		return;
	for (struct record_iter ahead = *it;
	     record_next(&ahead, &r) == 1 && r.kind != RECORD_END;) {
		if (r.kind == RECORD_TEXT) {
			table_events_add_statement(&m, r.text);
		} else if (r.kind == RECORD_SCHEMA) {
			buf_clear(&s->events);
			buf_append(&s->events, r.text.p, r.text.n);
			return;
		}
	}
}

static void find_own_event(struct logged_statement *s)
{
	char *name = logged_sql_writes_catalog(&s->sql) ? s->sql.object : s->sql.table;
	struct table_event v;

	for (struct rd r = rd_of(buf_slice(&s->events));
	     !s->rebuilds && table_event_next(&r, &v) && v.statement <= s->number;) {
		s->rebuilds =
			v.copy.n && (slice_is(v.copy, name) ||
				     (s->sql.verb == VERB_DROP_TABLE && slice_is(v.table, name)));
		if (s->rebuilds)
			slice_copy(v.table, name, LOGGED_NAME_BYTES);
		if (s->rebuilds || v.statement == s->number) {
			s->has_event = true;
			s->event = v;
		}
	}
}

bool logged_statement_follow(struct logged_statement *s, const struct record_iter *it,
			     const struct record *r)
{
	if (r->kind == RECORD_BEGIN || !it)
		s->number = 0;
	if (r->kind != RECORD_TEXT)
		return true;
	s->text = r->text;
	s->rebuilds = s->has_event = false;
	logged_sql_read(r->text, &s->sql);
	if (temporary_is_defined(r->text))
		return true;
	if (++s->number == 1)
		find_events(s, it);
	find_own_event(s);
	return buf_ok(&s->events);
}

void logged_statement_done(struct logged_statement *s)
{
	buf_done(&s->events);
}
