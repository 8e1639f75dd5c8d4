/* What a transaction's schema statements have done to the tables of clients, in their order.
 *
 * From feature level 5, the leader logs these events as the content of a RECORD_SCHEMA, last in the
 * transaction. It makes them from the statements and from the planner's description of an ALTER
 * TABLE, so a rebuilt table is a single TABLE_ALTERED. For a transaction without that record, a
 * reader makes them from the statements alone; a change that those do not explain is then
 * TABLE_REWRITTEN, or a table that is dropped and another that takes its name.
 *
 * Indexes, triggers, views, comments and defaults concern no stored value, and have no events.
 *
 * An event is encoded as u8 kind, u64 id, varint statement, varint rows, and three byte strings:
 * the table's name before the event, its change (common/mysql/table_change.h), and `copy`.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_TABLE_EVENT_H
#define DROVER_COMMON_PROTO_TABLE_EVENT_H

#include "common/mysql/table_change.h"
#include "common/proto/logged_sql.h"
#include "common/proto/record.h"

/* These numbers are stored. */
enum table_event_kind {
	TABLE_CREATED,
	TABLE_DROPPED,
	TABLE_RENAMED,
	TABLE_EMPTIED,
	TABLE_ALTERED,	 /* an added column without a query has its default */
	TABLE_REWRITTEN, /* in an unknown way; also stands for any later kind */
};

struct table_event {
	enum table_event_kind kind;
	uint64_t id;	    /* for the table or the columns that it adds (object_id.h) */
	uint32_t statement; /* number of the causing statement among those in the feed, from 1 */
	uint64_t rows;	    /* TABLE_EMPTIED: how many it had; 0: none, or they were not counted */
	struct slice table;
	struct slice copy; /* TABLE_ALTERED: the new table that takes its place; empty: none */
	struct table_change change;
	struct slice encoded, encoded_change;
};

/* false: the end, or else the reader has failed. The event points into the input. */
bool table_event_next(struct rd *events, struct table_event *ret_event);

/* Makes the events of one transaction. Zero all but the first four fields. */
struct table_events_maker {
	struct buf *out;
	uint64_t hlc_us; /* of the transaction, which makes the ids unique */
	bool planned;	 /* the MySQL planner made it, and so describes every column change */
	uint64_t truncated_rows; /* of the planner's TRUNCATE */
	uint32_t statements_n;
	struct slice described;
	char copy[LOGGED_NAME_BYTES]; /* the table that is to replace the described one */
};

/* Call this before adding statements, if the planner has described the change. `description` is a
 * table's name and its change, as in sql_descriptor.access. The event names the copy only if the
 * maker has seen the statements before. */
void table_events_add_description(struct table_events_maker *m, struct slice description);
void table_events_add_statement(struct table_events_maker *m, struct slice sql);

/* A statement of the log, and its part in its transaction's events. Zeroed at first. */
struct logged_statement {
	struct slice text;
	struct logged_sql sql;
	/* It is one of the steps that replace a table with a copy. Then `sql` names that table in
	 * place of the copy, and `event` is the TABLE_ALTERED of all the steps. */
	bool rebuilds;
	bool has_event;
	struct table_event event;
	/* Private: */
	uint32_t number;
	struct buf events;
};

/* Call it with each record that `it` returns; after a RECORD_TEXT, *s describes that. Without `it`,
 * the statement counts as a transaction of its own. false: no memory, so events may be missing. */
bool logged_statement_follow(struct logged_statement *s, const struct record_iter *it,
			     const struct record *r);
void logged_statement_done(struct logged_statement *s);

static inline bool logged_statement_is(const struct logged_statement *s, enum table_event_kind kind)
{
	return s && s->has_event && s->event.kind == kind;
}

#endif
