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
	ret_event->table = rd_bytes(events);
	ret_event->encoded_change = rd_bytes(events);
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
	wire_bytes(m->out, table);
	wire_bytes(m->out, change);
}

void table_events_add_description(struct table_events_maker *m, struct slice description)
{
	struct rd r = rd_of(description);

	m->described = rd_bytes(&r);
	if (rd_ok(&r))
		put(m, TABLE_ALTERED, m->described, rd_take(&r, rd_left(&r)));
}

/* Whether the planner has described the statement's effect, or it has none on stored values. */
static bool is_described(struct table_events_maker *m, const struct logged_sql *s)
{
	/* The planner knows the definition of a per-user table, but not the users' tables. */
	if (!m->planned || strchr(s->table, '@'))
		return false;
	if (m->described.n && s->verb == VERB_CREATE_TABLE)
		strcpy(m->copy, s->table);
	if (s->verb == VERB_REDEFINE || (m->copy[0] && strcmp(s->table, m->copy) == 0))
		return true;
	/* ALTER IGNORE deletes rows. */
	return slice_is(m->described, s->table) && s->verb != VERB_RENAME_TABLE &&
	       s->verb != VERB_DELETE;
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
	buf_init(&change, SIZE_MAX);
	table_change_begin(&change, false, slice_str(kind == TABLE_RENAMED ? s.new_name : ""));
	if (kind == TABLE_ALTERED)
		column_change_put(&change, &column);
	put(m, kind, slice_str(s.table), buf_slice(&change));
	m->out->failed |= !buf_ok(&change);
	buf_done(&change);
}
