/* The life of a statement: it is planned, checked, and either completed in the session or turned
 * into a request (submit.h). answer.h continues when the node has answered.
 *
 * Every statement ends with a result, query_succeed(), query_fail() or query_refuse(). None of them
 * starts the next statement: they set run.again, and query_go_on() is the only loop.
 *
 * Threads: the one that owns the session; for planning, see planning.h.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_QUERY_H
#define DROVER_AGENT_MYSQL_SESSION_QUERY_H

#include "agent/mysql/budget.h"
#include "agent/mysql/session/calls.h"
#include "agent/mysql/session/persist.h"
#include "agent/mysql/session/query_timing.h"
#include "agent/planner/plan.h"
#include "agent/planner/routine/results.h"
#include "agent/request/base/local_api.h"

#define QUERY_TRIES_MAX 50 /* a statement may need the tables of many databases */

/* The purpose of the current request. */
enum purpose {
	FOR_QUERY,	  /* a statement of COM_QUERY or COM_STMT_EXECUTE: its result is sent */
	FOR_SET,	  /* its row has the new values of variables */
	FOR_USE,	  /* checks whether the database exists */
	FOR_CATALOG,	  /* the tables' definitions, which the statement's planner waits for */
	FOR_CALL,	  /* an answer that the statement waits for: calls.h */
	FOR_FIELDS,	  /* COM_FIELD_LIST: only the columns */
	FOR_PREPARED,	  /* COM_STMT_PREPARE: only the columns */
	FOR_END,	  /* a transaction's COMMIT or ROLLBACK */
	FOR_PREREQUISITE, /* a request of the server's own: prerequisite.h */
	FOR_TAKEOVER,	  /* of a proxy's session: takeover.h */
	FOR_NOBODY,	  /* the ROLLBACK for a client that has disconnected */
};

/* What follows the end of a transaction. */
enum after {
	AFTER_OK,	  /* an OK: the client asked for the end */
	AFTER_AUTOCOMMIT, /* the same, with autocommit turned on */
	AFTER_STATEMENT,  /* the current statement */
	AFTER_COMMAND,	  /* the client's command again: session_rolls_back() */
};

/* The current command, statement and request. */
struct query_run {
	enum purpose purpose;
	enum purpose waits; /* FOR_CATALOG: the interrupted purpose */
	struct mysql_prepared *waits_prepared;
	bool waits_temporary; /* it waits for the session's temporary tables */
	/* The statement only waits for this node to apply schema changes (catalogs.h). */
	bool waits_changes;
	uint64_t waits_namespace;  /* the database's id */
	uint64_t waits_index;	   /* the entry that the definitions should include */
	uint64_t least;		   /* the answer must include this entry */
	unsigned tries;		   /* how often the statement has begun again */
	struct table_set vanished; /* databases that it has found to be dropped */
	bool counted;		   /* the statement was counted in loop_counters.commands */
	bool plans_whole;	   /* plan with the leader's table definitions (catalogs.h) */
	/* Plan with the newest table definitions, not those of a snapshot (read_views.h). */
	bool plans_newest;
	/* This query of several databases was planned again, because its plan may have used
	 * definitions newer than one of its snapshots. If that recurs, it fails. */
	bool replanned;
	struct buf attached;  /* sql_request.attached */
	bool seeks_duplicate; /* a retry to name a duplicate key: plan.hides_duplicate */
	struct buf sql;	      /* the command's text */
	struct buf texts;     /* the values of EXECUTE ... USING */
	struct lexer at;      /* after the current statement */
	size_t left;   /* from the beginning of the current statement to the end of the text */
	struct plan d; /* the current statement */
	bool binary;
	bool cursor; /* the client wants one for the result */
	struct mysql_prepared *prepared;
	char database[SQL_NAMESPACE_MAX]; /* the database that it runs in */

	bool reads_latest; /* a non-locking read that no snapshot can answer (nonlocking_reads.h) */
	struct buf body, context;
	struct local_request local;
	uint32_t node; /* local_request.node */
	enum sql_step step;
	/* The client id of the snapshot that `step` goes to (read_views.h); 0: the step belongs to
	 * the session's own transaction. */
	uint64_t snapshot_client;
	struct client_identity identity;
	enum after after; /* what follows the end of a transaction */
	uint32_t flags, limit_ms, wait_ms;
	struct held_answer answer;
	int status; /* of the transport, not of SQL; its text is in `answer` */

	uint64_t passes; /* of query_go_on() in this command; tells its statements apart */
	bool again;	 /* there is another statement to run */
	bool repeats;	 /* the same statement runs again, with a session call's result */
	struct session_call call;
	struct persist persist;
	struct value answers[CALLS_MAX];
	uint32_t answers_n;
	struct results results;
	struct query_timing timing;
};

/* Forgets what the attempts of the previous statement have left. */
void query_reset_attempts(struct query_run *run);
/* Starts the statements of `text`, which must outlive them. */
void query_start(struct mysql_session *s, struct slice text);
/* Runs statements while run.again is set and the session has nothing to wait for. */
void query_go_on(struct mysql_session *s);
/* Between two statements of a text: ends the command if it was killed. */
void query_check_killed(struct mysql_session *s);
/* Plans and runs the statement at run.at. */
void query_step(struct mysql_session *s);
/* Plans it into run.d. 1: done; 0: there is no statement; 2: call planning_wait(). */
int query_translate(struct mysql_session *s, struct err *e);
/* Runs run.d. */
void query_run(struct mysql_session *s);
void query_run_sql(struct mysql_session *s); /* a statement that the store executes */
/* Requests the columns of the SELECT in run.sql. */
void query_list_fields(struct mysql_session *s);
/* Replaces the client's statement with a SELECT generated by the server. */
void query_replace(struct mysql_session *s, const char *sql);

/* Ends the statement with an OK, an ERR_* and its text, or one of MySQL's errors. */
void query_succeed(struct mysql_session *s, uint64_t affected, uint64_t last_id);
void query_fail(struct mysql_session *s, int status, const char *text);
void query_fail_err(struct mysql_session *s, const struct err *e);
void query_refuse(struct mysql_session *s, unsigned number, const char *state, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* Does another statement follow, in the text or in a routine? */
bool query_has_more(const struct mysql_session *s);
/* The statement's default database; "": there is none. */
const char *query_database(const struct mysql_session *s);
/* Sets run.database, in which run.d runs. */
void query_choose_database(struct mysql_session *s);
/* What the client has sent, or prepared. */
struct slice query_text(const struct mysql_session *s);
/* May the user write in run.database? */
bool query_may_write(const struct mysql_session *s);

#endif
