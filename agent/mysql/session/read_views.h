/* The snapshots of a transaction at REPEATABLE READ or SERIALIZABLE, one for each database that it
 * reads (agent/store/transaction/frozen.h).
 *
 *   - A snapshot is taken at the first non-locking read of its database, under a client id of its
 *     own. This node holds it, or the leader if this node lacks the data or knows no leader.
 *   - After a schema change, queries are planned with the snapshot's table definitions, so that the
 *     change is as invisible as later rows.
 *   - A snapshot is lost when transactions.total_ms passes, or with the node that holds it. No
 *     read of the transaction sees newer data instead.
 *   - While the session is active, it keeps the snapshots that it does not use from going idle.
 *
 * START TRANSACTION WITH CONSISTENT SNAPSHOT does not say which database will be read: mariadb-dump
 * chooses it afterwards. So it takes a snapshot of each that the user may read. Below feature level
 * 3 these are whole transactions on the leader (ISOLATION_NATIVE), and the first write or locking
 * read promotes one to the session's.
 *
 * Its snapshots are taken one after the other. Of two writes to different databases that both
 * commit during the statement, the later may be visible without the earlier. Taking them under
 * FLUSH TABLES WITH READ LOCK (read_lock.h) excludes that.
 *
 * Bounds: the statement takes READ_VIEWS_AT_START_MAX snapshots, the current database's first, and
 * warns if there are more databases. The others get theirs when they are first used.
 *
 * Threads: the session's loop; read_views_stepped() the one that has the connection.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_READ_VIEWS_H
#define DROVER_AGENT_MYSQL_SESSION_READ_VIEWS_H

#include "agent/mysql/session/written.h"
#include "common/mysql/schema/catalog.h"

#define READ_VIEWS_AT_START_MAX 16

/* The index of a snapshot's catalog. It precedes every schema change, so a write that was planned
 * with it is planned again with the newest definitions (ERR_OUTDATED). */
#define READ_VIEWS_SCHEMA 1

enum read_view_state {
	READ_VIEW_WANTED,
	READ_VIEW_CONFIRMING,
	READ_VIEW_OPEN,
	READ_VIEW_PROMOTED,
	READ_VIEW_LOST
};

struct read_view {
	struct read_view *next;
	char database[SQL_NAMESPACE_MAX];
	enum read_view_state state;
	uint64_t client, used_ms;
	uint64_t group, index; /* the newest log entry that the snapshot includes */
	/* So that the transaction sees its own writes, the leader sends their rows to the snapshot.
	 * This counts the change records whose rows it has been given. */
	uint64_t records;
	bool local;	 /* this node holds it */
	uint32_t holder; /* if not local, the node that holds it; may no longer be the leader */
	bool unlogged;	 /* the read log is full */
	struct catalog *catalog; /* NULL: not read yet */
	/* It has ISOLATION_START_SAVEPOINT, which stands for all savepoints that the client set
	 * before the snapshot was promoted. */
	bool has_savepoint;
	char why[200]; /* the reason why it was lost */
};

struct read_views {
	struct read_view *first;
	bool on;	   /* the session's latest transaction uses them */
	bool consistent;   /* … and began WITH CONSISTENT SNAPSHOT */
	uint64_t round_ms; /* start of the round that refreshes idle snapshots; 0: none */
	enum sql_step end; /* the step that follows read_views_release() */
	struct written_set written;
	uint64_t stepped_ms; /* when the last step went to the leader */
};

struct mysql_session;

/* Ends those that this node holds, and leaves the others to expire. */
void read_views_done(struct mysql_session *s);
struct read_view *read_views_find(const struct mysql_session *s, const char *database);
/* Directs run.d to a snapshot. */
void read_views_use(struct mysql_session *s, const struct read_view *p);
/* The other node that holds the snapshot of run.d; 0: there is none. */
uint32_t read_views_holder(const struct mysql_session *s);
/* Is the session in such a transaction? */
bool read_views_active(const struct mysql_session *s);

/* Takes the snapshots and answers the client. */
void read_views_begin(struct mysql_session *s);
/* Call before run.d is sent; `locks`: it is a locking read. Sets run.snapshot_client and run.step
 * if it reads a snapshot. true: the statement has failed, or query_run_sql() will be called again.
 */
bool read_views_route(struct mysql_session *s, bool locks);
/* The same for a query of several databases. It reads their snapshots, which one node must hold. It
 * cannot see the transaction's own rows, and fails with 1235 if it may need them. */
bool read_views_route_attached(struct mysql_session *s);
/* Call when run.d is sent to the leader as a step. */
void read_views_note_step(struct mysql_session *s);
/* Takes the answer to a request with run.snapshot_client; returns the status for the client. */
int read_views_stepped(struct mysql_session *s, const struct sql_answer *a);
/* Ends one snapshot, and then calls transaction_end(s, step). false: none is left. */
bool read_views_release(struct mysql_session *s, enum sql_step step);

/* The snapshot with whose definitions the current statement is planned; NULL: with the newest. */
struct read_view *read_views_for_plan(const struct mysql_session *s, const char *database);
void read_views_take_catalog(struct read_view *p, struct catalog *take_catalog);

/* Fails a statement whose table is newer than the snapshot. */
void read_views_refuse_redefined(struct mysql_session *s);

#endif
