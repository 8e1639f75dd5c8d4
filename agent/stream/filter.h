/* Decides what a replica with filters receives of each log entry.
 *
 * Filter `namespaces`: an entry of another namespace is replaced by an empty one. The caller knows
 * the ids of the namespaces. Group 0 is always sent completely.
 *
 * Filter `tables`: the names apply in every namespace and ignore case. A name T also includes the
 * tables in which SQLite stores the content of a virtual table T (T_content, T_data, T_docsize
 * ...). Of an entry these parts are sent, in their order:
 *   - row records, table definitions and rows of sqlite_sequence for listed tables;
 *   - CREATE TABLE, CREATE VIRTUAL TABLE, ALTER TABLE and DROP TABLE of a listed table, and CREATE
 *     INDEX on one;
 *   - DROP INDEX as DROP INDEX IF EXISTS, since its text does not name the table;
 *   - INSERT, UPDATE and DELETE that each node carries out itself (SQL_DEFINE), on a listed table;
 *   - the steps that rebuild a listed table, if the leader's table event names the copy;
 *   - PRAGMA (user_version, application_id), and statements that begin with an unknown word;
 *   - ALTER TABLE listed RENAME TO another, as DROP TABLE IF EXISTS, since later changes of that
 *     table would not be sent.
 *
 * Not sent are views and triggers (a view may name tables that are missing, which would make a
 * later ALTER TABLE fail; triggers never fire on a replica, since the rows include their effects),
 * REINDEX, ANALYZE of SQLite, and the statistics of other tables. A transaction of which nothing is
 * left is dropped completely; others lose the client's session and answer, which only writers need.
 *
 * ALTER TABLE other RENAME TO listed adds a table whose rows the replica lacks, and so may an
 * INSERT … SELECT: FILTER_SNAPSHOT, the replica must take a snapshot that includes them.
 */
#ifndef DROVER_AGENT_STREAM_FILTER_H
#define DROVER_AGENT_STREAM_FILTER_H

#include "agent/stream/wire.h"
#include "common/proto/table_event.h"

enum filter_outcome {
	FILTER_WHOLE,	 /* the entry is sent unchanged */
	FILTER_PART,	 /* *out holds the part of the payload to send */
	FILTER_NOTHING,	 /* an empty entry is sent */
	FILTER_SNAPSHOT, /* entries cannot express it */
};

/* Which parts of an entry pass, independent of the receiver. */
struct filter_rule {
	bool (*table)(void *ctx, struct slice name);
	/* Like filter_text: *ret_sql is the statement itself unless another one replaces it. */
	enum filter_outcome (*text)(void *ctx, const struct logged_statement *s, struct buf *own,
				    struct slice *ret_sql);
	/* The id to send for a transaction's client; 0: neither id nor sequence number is sent. */
	uint64_t (*client)(void *ctx, uint64_t client);
	const char *user;     /* the only account whose name passes; NULL: all */
	bool keeps_positions; /* a transaction that is left out stays as an empty one */
	bool has_events;      /* send the events of the tables that pass (table_event.h) */
	void *ctx;
};

/* Filters the payload of a DATA entry by a rule. For WHOLE and PART, *out holds everything that
 * passes; answers kept for retries, old values and origins never pass. ERR_CORRUPT: the payload
 * cannot be decoded. ERR_NOMEM. Any thread. */
int filter_by_rule(const struct filter_rule *rule, struct slice payload, struct buf *out,
		   enum filter_outcome *ret, struct err *e);

/* Does the list have this table, or the virtual table that it belongs to? */
bool filter_has_table(const struct stream_names *tables, struct slice table);

/* Filters an entry of a namespace that passes by its tables; tables->n must be > 0. Otherwise like
 * filter_by_rule. */
int filter_tables(const struct stream_names *tables, struct slice payload, struct buf *out,
		  enum filter_outcome *ret, struct err *e);

/* Filters one SQL statement for filter_tables; public for its tests. FILTER_PART: *ret_sql is the
 * replacement, stored in *own. */
enum filter_outcome filter_text(const struct stream_names *tables,
				const struct logged_statement *statement, struct buf *own,
				struct slice *ret_sql);

#endif
