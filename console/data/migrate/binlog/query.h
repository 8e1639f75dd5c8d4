/* A query event: a statement, and the settings of the session that ran it. Pure. */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_QUERY_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_QUERY_H

#include "common/mysql/parse/parse.h"
#include "console/data/migrate/binlog/event.h"

/* Slices point into the event. */
struct binlog_query {
	struct slice sql;      /* still compressed in a BINLOG_COMPRESSED_QUERY */
	struct slice database; /* the default one; may be empty */
	struct slice accessed; /* MySQL's list of databases, each with a NUL; empty: not known */
	struct parse_options syntax;
	unsigned error; /* with which it failed after it had changed something */
	unsigned client_collation, connection_collation, server_collation;
	uint64_t sql_mode, time_us;
	char time_zone[256]; /* empty if it was not used */
	bool checks_foreign_keys, implicit_timestamp_defaults;
	bool without_effect; /* the start or the rollback of an ALTER that is logged in two phases
			      */
};

int binlog_query_read(struct binlog_query *q, struct binlog_event *v, const struct side *source,
		      struct err *e);
void binlog_put_sql_mode(uint64_t sql_mode, enum flavor source, struct buf *b);

#endif
