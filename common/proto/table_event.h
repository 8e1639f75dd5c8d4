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
 * An event is encoded as u8 kind, u64 id, varint statement, and two byte strings: the table's name
 * before the event, and its change (common/mysql/table_change.h).
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_TABLE_EVENT_H
#define DROVER_COMMON_PROTO_TABLE_EVENT_H

#include "common/mysql/table_change.h"
#include "common/proto/logged_sql.h"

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
	struct slice table;
	struct table_change change;
	struct slice encoded, encoded_change;
};

/* false: the end, or else the reader has failed. The event points into the input. */
bool table_event_next(struct rd *events, struct table_event *ret_event);

/* Makes the events of one transaction. Zero all but the first three fields. */
struct table_events_maker {
	struct buf *out;
	uint64_t hlc_us; /* of the transaction, which makes the ids unique */
	bool planned;	 /* the MySQL planner made it, and so describes every column change */
	uint32_t statements_n;
	struct slice described;
	char copy[LOGGED_NAME_BYTES]; /* the table that is to replace the described one */
};

/* Call this before adding statements, if the planner has described the change. `description` is a
 * table's name and its change, as in sql_descriptor.access. */
void table_events_add_description(struct table_events_maker *m, struct slice description);
void table_events_add_statement(struct table_events_maker *m, struct slice sql);

#endif
