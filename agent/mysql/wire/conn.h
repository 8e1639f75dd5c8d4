/* A connection and its session, shared by the server's files.
 *
 * A connection belongs to the server's thread until its request is passed to the node (`away`);
 * then it belongs to the thread that answers. Short reads run on the server's thread (local_api.h:
 * `here`). Most answers are written to the client by the thread that has them, since waking another
 * thread costs more; errors, definitions, and what other statements follow go back to the server's
 * thread. Socket events in the meantime are stored in `away`, so that the
 * thread that gives the connection back sees whether there is more to do. A request forwarded to
 * another node leaves its connection with the server: the callback may only use run.answer and
 * run.status.
 */
#ifndef DROVER_AGENT_MYSQL_WIRE_CONN_H
#define DROVER_AGENT_MYSQL_WIRE_CONN_H

#include "agent/mysql/session/calls.h"
#include "agent/planner/schema/catalog.h"
#include "agent/mysql/wire/charset.h"
#include "agent/mysql/wire/compress.h"
#include "agent/mysql/session/detour.h"
#include "agent/planner/plan.h"
#include "agent/mysql/session/locked.h"
#include "agent/mysql/wire/params.h"
#include "agent/mysql/session/read_lock.h"
#include "agent/mysql/routine/routine.h"
#include "agent/mysql/wire/rows.h"
#include "agent/mysql/wire/secure.h"
#include "agent/mysql/wire/server.h"
#include "agent/mysql/session/read_views.h"
#include "agent/mysql/session/temporary.h"
#include "agent/mysql/session/track.h"
#include "agent/mysql/session/warnings.h"
#include "agent/request/local_api.h"
#include "agent/request/sessions.h"
#include "common/mysql/collation.h"

#include <pthread.h>

#define PORTION_BYTES 65536 /* of a result, between two writes */
#define OK_TEXT_MAX 128	    /* also a proof of who the server is: auth_vouch */
#define USER_MAX 81	    /* MySQL's names have up to 80 bytes */
#define PREPARED_TOO_MANY_PARAMS "#1390/HY000 Prepared statement contains too many placeholders"

struct mysql_prepared {
	struct mysql_prepared *next;
	char name[PACKET_NAME_MAX * 4 + 1]; /* of PREPARE; "": the protocol's, which has an id */
	char database[SQL_NAMESPACE_MAX];   /* the session's when it was prepared */
	uint32_t id, params_n;
	struct param *params;
	size_t long_bytes;
	bool executed; /* since long data arrived */
	struct cursor *cursor;
	size_t text_n;
	char text[];
};

/* The purpose of the current request. */
enum purpose {
	FOR_QUERY,    /* a statement of COM_QUERY or COM_STMT_EXECUTE: its result is sent */
	FOR_SET,      /* its row has the new values of variables */
	FOR_USE,      /* checks whether the database exists */
	FOR_CATALOG,  /* the tables' definitions, which the statement's planner waits for */
	FOR_CALL,     /* an answer that the statement waits for: calls.h */
	FOR_FIELDS,   /* COM_FIELD_LIST: only the columns */
	FOR_PREPARED, /* COM_STMT_PREPARE: only the columns */
	FOR_END,      /* a transaction's COMMIT or ROLLBACK */
	FOR_DETOUR,   /* a request of the server's own: detour.h */
	FOR_NOBODY,   /* the ROLLBACK for a client that has disconnected */
};

/* What follows the end of a transaction. */
enum after {
	AFTER_OK,	 /* an OK: the client asked for the end */
	AFTER_STATEMENT, /* the current statement */
	AFTER_RESET,	 /* a reset of the session */
	AFTER_LOGIN,	 /* the login of another user, whose packet is in `sql` */
};

struct run {
	enum purpose purpose;
	enum purpose waits; /* FOR_CATALOG: what it is for, and */
	struct mysql_prepared *waits_prepared;
	bool waits_temporary;	  /* for the session's own tables */
	uint64_t waits_namespace; /* the database's id */
	uint64_t least;		  /* the answer must include this entry */
	unsigned tries;		  /* how often the statement has begun again */
	bool plans_newest;	  /* not with the definitions of a snapshot (read_views.h) */
	bool seeks_duplicate;	  /* it has failed once: dialect.hides_duplicate */
	struct buf sql;		  /* the command's text */
	struct buf texts;	  /* its parameters', if they had to be converted */
	struct lexer at;	  /* after the current statement */
	size_t left;   /* from the beginning of the current statement to the end of the text */
	struct plan d; /* the current statement */
	bool binary;
	bool cursor; /* the client wants one for the result */
	struct mysql_prepared *prepared;
	char database[SQL_NAMESPACE_MAX]; /* the database that it runs in */

	struct buf body;
	struct local_request local;
	bool sent_on; /* forwarded to the leader */
	enum sql_step step;
	uint64_t snapshot_client; /* the step is a snapshot's (read_views.h); 0: the session's */
	struct client_identity identity;
	enum after after; /* what follows the end of a transaction */
	uint32_t flags, limit_ms, wait_ms;
	struct buf answer;
	size_t held_bytes; /* counted by server_hold */
	int status;	   /* of the transport, not of SQL; its text is in `answer` */

	struct rows rows;
	bool writing; /* there are more rows to write */
	bool again;   /* there is another statement to run */
	bool repeats; /* it is the same one, which has got an answer: */
	struct call call;
	struct value answers[CALLS_MAX];
	uint32_t answers_n;
	struct results results;
};

struct mysql_session {
	char user[USER_MAX + 64]; /* "name@host" */
	enum link_role role;
	char database[SQL_NAMESPACE_MAX];
	struct variables variables;
	struct charsets charsets;
	uint64_t last_id;
	int64_t changes, found_rows;
	bool multi_statements;
	struct mysql_prepared *prepared;
	uint32_t prepared_n, prepared_ids;
	size_t prepared_bytes;
	/* Identifies the session to the cluster, so that a repeated request is executed once. */
	struct client_identity identity;
	bool in_transaction;
	bool open;  /* the cluster has a transaction, since there was a statement */
	bool tried; /* not open, but the leader keeps it: its first statement has failed */
	bool read_only;
	bool next_read_only, next_serializable; /* SET TRANSACTION: for one transaction */
	bool next_committed;			/* READ COMMITTED or lower */
	char transaction_database[SQL_NAMESPACE_MAX];
	uint64_t transaction_client; /* of the open transaction */
	struct read_views read_views;
	struct detour detour;
	struct savepoint *savepoints; /* the newest one; those of this transaction */
	uint64_t savepoint_ids;
	struct locked locked; /* by LOCK TABLES */
	struct read_lock read_lock;
	struct temporaries temporaries;
	struct caller *caller; /* made when the first request is forwarded */
	struct warnings warnings;
	struct track track;
};

#define CONN_AWAY (1u << 31)

enum phase {
	PHASE_LOGIN,
	PHASE_SWITCHED, /* to another exchange; its proof is the next packet */
	PHASE_PASSWORD, /* the next packet is the password itself */
	PHASE_READY
};

/* What all clients have asked, sent and got so far. */
struct traffic {
	atomic_uint_fast64_t questions, received_bytes, sent_bytes;
	/* Logins, and clients that left without a word or had to. */
	atomic_uint_fast64_t denied, aborted;
};

struct mysql_conn {
	struct mysql_conn *next, *previous;
	struct mysql_server *server;
	int fd;
	uint32_t id;
	char host[64];
	/* Whose password and privileges apply (common/proto/account.h). During the login it is
	 * empty if the name has none for this client, and name_is_taken says whether it has any. */
	char account[ACCOUNT_MAX];
	bool name_is_taken;
	struct session *listed; /* in the node's list; NULL once the connection is lost */
	bool loopback;
	struct secure *secure;	       /* NULL: not encrypted */
	struct compressed *compressed; /* NULL: the client does not want it */
	bool shaking;		       /* the TLS handshake is in progress */
	enum phase phase;
	bool readable;		   /* there may be more to read */
	bool writable;		   /* the socket accepts more */
	atomic_uint away;	   /* CONN_AWAY, and the socket's events since then */
	atomic_bool stop;	   /* the running command was killed */
	bool submits;		   /* a request is ready to be passed to the node */
	bool asked;		   /* a request is in progress */
	bool answered;		   /* its answer was written by the thread that had it */
	bool drains;		   /* closing, all is written: further input is discarded */
	bool closing;		   /* close when everything is written */
	bool lost;		   /* closed; freed when nothing is in progress */
	bool changing;		   /* this login is a COM_CHANGE_USER */
	uint64_t _Atomic since_ms; /* since when one side waits for the other */
	uint64_t login_since_ms;
	uint64_t wake_ms;	  /* calls_wake is due; 0: not */
	uint64_t packet_since_ms; /* start of an incomplete packet; 0: there is none */
	uint8_t salt[PACKET_SALT_BYTES];
	char plugin[32];
	char ok_text[OK_TEXT_MAX]; /* sent with the next OK */
	uint32_t capabilities;
	uint16_t collation; /* which the client named at its login */
	struct packet_in in;
	struct buf rest; /* input after the current packet */
	struct buf out;
	size_t sent;
	struct packet_out packets;
	struct mysql_session session;
	struct load *load;	   /* the client is sending a file */
	struct routines *routines; /* the calls of procedures in progress: routine/routine.h */
	struct run run;
	struct mysql_conn *done_next;
};

/* --- server.c --- */
/* Any thread: the answer to the current request is in c->run. */
void server_answered(struct mysql_conn *c);
/* For the thread that has the connection: the answer is in c->out. Writes it and gives the
 * connection back. */
void server_write(struct mysql_conn *c);
/* Ends the connection, whichever thread has it. */
void server_kill(struct mysql_conn *c);
struct service *server_service(struct mysql_server *s);
const struct agent_conf *server_conf(struct mysql_server *s);
const struct auth_users *server_users(struct mysql_server *s);
struct secure_port *server_secure(struct mysql_server *s);
/* NULL: it cannot be made; the error is in *e. */
struct client *server_client(struct mysql_server *s, struct err *e);
struct mysql_conn *server_connections(struct mysql_server *s);
/* May clients' commands be read? In a new cluster they wait until its members agree on what they
 * understand, at most AGREE_MS: a table that is made before has no definition of MySQL's. */
bool server_is_ready(const struct mysql_server *s);
struct catalogs *server_catalogs(struct mysql_server *s);
struct plans *server_plans(struct mysql_server *s);
struct advisory *server_advisory(struct mysql_server *s);
struct leftovers *server_leftovers(struct mysql_server *s);
struct variables *server_variables(struct mysql_server *s); /* of SET GLOBAL */
/* Calls calls_wake at that time, or earlier if the connection ends. */
void server_sleep(struct mysql_conn *c, uint64_t wake_ms);
/* The thread's buffer, for a single read. */
uint8_t *server_scratch(struct mysql_server *s, size_t *ret_size);
/* The name of the i-th namespace, for plan_session. */
const char *server_database(void *server, size_t i);
bool server_has_database(struct mysql_server *s, const char *name);
/* Counts bytes of answers that wait for their clients; false: the limit is reached. */
bool server_hold(struct mysql_server *s, size_t bytes);
void server_release(struct mysql_server *s, size_t bytes);
struct traffic *server_traffic(struct mysql_server *s);
void server_status(const struct mysql_server *s, struct plan_status *ret_status);

/* --- conn.c --- */
struct mysql_conn *conn_new(struct mysql_server *s, int fd, uint32_t id, const char *host,
			    bool loopback);
void conn_free(struct mysql_conn *c);
/* Closes the socket; the rest is freed when nothing is in progress. */
void conn_drop(struct mysql_conn *c);
/* Reads and writes as much as is possible now. */
void conn_read(struct mysql_conn *c);
void conn_write(struct mysql_conn *c);
/* conn_shake continues the TLS handshake on another thread; conn_shaken takes the connection
 * back. */
void conn_shake(struct mysql_conn *c);
void conn_shaken(struct mysql_conn *c);
/* Frees the memory of the last command, except up to keep_bytes per buffer. */
void conn_rest(struct mysql_conn *c, size_t keep_bytes);
void conn_error(struct mysql_conn *c, unsigned number, const char *state, const char *text);
void conn_ok(struct mysql_conn *c, uint64_t affected, uint64_t last_id, bool more);
uint16_t conn_status(const struct mysql_conn *c, bool more);
/* How many the current statement has. */
uint16_t conn_warnings(const struct mysql_conn *c);

/* How long one side has waited for the other. Another thread may have set since_ms after now_ms was
 * read; then it is 0. */
static inline uint64_t conn_waited_ms(const struct mysql_conn *c, uint64_t now_ms)
{
	uint64_t since_ms = c->since_ms;

	return now_ms > since_ms ? now_ms - since_ms : 0;
}

/* --- login.c --- */
void login_greet(struct mysql_conn *c);
void login_packet(struct mysql_conn *c, struct slice payload);
void login_change_user(struct mysql_conn *c, struct slice payload);

/* --- command.c --- */
void mysql_reset(struct mysql_conn *c);	      /* COM_RESET_CONNECTION */
void mysql_list_fields(struct mysql_conn *c); /* of the table that run.sql selects from */
void mysql_command(struct mysql_conn *c, struct slice payload);
/* Applies the character set of the login. */
void mysql_session_greet(struct mysql_conn *c);
void mysql_session_init(struct mysql_session *s);
void mysql_session_done(struct mysql_session *s);

/* --- query.c --- */
/* Runs the statements of run.sql from run.at on. */
void query_next(struct mysql_conn *c);
void query_go_on(struct mysql_conn *c); /* with the next one, if run.again */
/* Runs the translated statement in run.d. */
void query_run(struct mysql_conn *c);
void query_run_sql(struct mysql_conn *c); /* one that the store carries out */
void query_answered(struct mysql_conn *c);
/* The same on the thread that has the answer, if nothing follows it and it needs nothing but the
 * connection. */
bool query_answer_here(struct mysql_conn *c);
/* Writes more of a result. */
void query_write(struct mysql_conn *c);
/* Frees the answer. */
void query_release(struct mysql_conn *c);
void query_fail(struct mysql_conn *c, int status, const char *text);
/* The same with an error of MySQL's. */
void query_refuse(struct mysql_conn *c, unsigned number, const char *state, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
/* Sends an OK, then runs the next statement of the text. */
void query_succeed(struct mysql_conn *c, uint64_t affected, uint64_t last_id);
/* 1; 0: there is no statement; 2: it goes on when the tables' definitions have been read
 * (query_read_catalog). */
int query_translate(struct mysql_conn *c, struct err *e);
void query_read_catalog(struct mysql_conn *c);
/* The tables of a database; NULL: they have to be read. `conn` is a mysql_conn. */
const struct catalog *query_catalog(void *conn, const char *database);
/* The one that the statement means where it names none; "": there is none. */
const char *query_database(const struct mysql_conn *c);
/* The one in which run.d runs. */
void query_choose_database(struct mysql_conn *c);
/* What the client has sent, or prepared. */
struct slice query_text(const struct mysql_conn *c);
/* May the user write in the database where the current statement runs? */
bool query_may_write(const struct mysql_conn *c);

/* --- set_answer.c --- */
/* `r` has the values of run.d.names; DO has none. */
void set_answered(struct mysql_conn *c, const struct sql_result *r);
/* The same for `d.assigned`. */
void set_assigned(struct mysql_conn *c, const struct sql_result *r);

/* --- session.c --- */
/* Runs d.tree. */
void session_run(struct mysql_conn *c);
/* Puts a SELECT of the server's own in the place of the client's statement. */
void session_replace(struct mysql_conn *c, const char *sql);
/* @name; NULL if it was never set. */
struct value session_variable(const struct mysql_session *s, struct slice name);
void session_warnings(struct mysql_conn *c, const struct ast *show); /* NULL: all */
void session_processes(struct mysql_conn *c);
void session_kill(struct mysql_conn *c);
void session_use(struct mysql_conn *c, const char *database);

/* --- counts.c --- */
/* For the request. `found`: the client counts rows that an UPDATE found. */
uint32_t counts_flags(const struct plan *d, bool found);
/* The id that an OK tells, from the answer; LAST_INSERT_ID() is set if it is to change. */
uint64_t counts_id(struct mysql_conn *c, uint64_t changes, int64_t last_rowid);
/* Prepares the text of the next OK. `same`: the rows that an UPDATE left as they were. `told`: the
 * row of my_warned(). */
void counts_info(struct mysql_conn *c, uint64_t changes, uint64_t same, struct rd told);

/* --- transaction.c --- */
/* Which step of a transaction the current statement is. ERR_UNSUPPORTED, ERR_REFUSED. */
int transaction_step(struct mysql_conn *c, enum sql_step *ret_step, struct err *e);
/* Must the open transaction be committed before the statement? If so, the commit has been started,
 * and the statement follows it. */
bool transaction_ends_first(struct mysql_conn *c);
/* Is it a write, and the transaction READ ONLY? */
bool transaction_forbids(const struct mysql_conn *c);
/* SQL_REPEATABLE, if the current step is a write at that isolation level; else 0. */
uint32_t transaction_flags(const struct mysql_conn *c);
/* Does the statement change definitions? */
bool transaction_defines(const struct plan *d);
void transaction_begin(struct mysql_conn *c);
void transaction_end(struct mysql_conn *c, enum sql_step step);
/* Applies the result of a step to the transaction; returns the status for the client. */
int transaction_stepped(struct mysql_conn *c, const struct sql_answer *a);
void transaction_ended(struct mysql_conn *c);
/* Call it when the session ends; true: an open transaction is being rolled back. */
bool transaction_abandon(struct mysql_conn *c);

/* --- load.c: LOAD DATA LOCAL --- */
void load_begin(struct mysql_conn *c, const struct ast *x);
void load_packet(struct mysql_conn *c, struct slice payload);		 /* of the file */
void load_stored(struct mysql_conn *c, uint64_t rows, uint64_t last_id); /* a batch is done */
/* true: the client gets the error when it has sent its file. */
bool load_refused(struct mysql_conn *c, unsigned number, const char *state, const char *text);
void load_free(struct load *l);

/* --- savepoints.c --- */
void savepoint_run(struct mysql_conn *c, const struct ast *x);
void savepoint_done(struct mysql_conn *c); /* run.d has been carried out */
void savepoints_done(struct mysql_session *s);

/* --- prepared.c --- */
void prepared_prepare(struct mysql_conn *c, struct slice sql);
void prepared_go_on(struct mysql_conn *c); /* its tables are known now */
/* Asks for the columns of what run.d may return. */
void prepared_describe(struct mysql_conn *c);
void prepared_described(struct mysql_conn *c, const struct rows *rows); /* NULL: no columns */
void prepared_failed(struct mysql_conn *c);
void prepared_execute(struct mysql_conn *c, struct slice payload);
void prepared_long_data(struct mysql_conn *c, struct slice payload);
void prepared_reset(struct mysql_conn *c, struct slice payload);
void prepared_close(struct mysql_conn *c, struct slice payload);
void prepared_free_all(struct mysql_session *s);
/* NULL: the session has too many, or they are too large, and the client knows. */
struct mysql_prepared *prepared_keep(struct mysql_conn *c, struct slice sql);
void prepared_remove(struct mysql_session *s, uint32_t id);
bool prepared_expect(struct mysql_prepared *p, uint32_t params_n); /* false: no memory */

void prepared_fetch(struct mysql_conn *c, struct slice payload);

/* --- cursor.c --- */
/* The result in run.rows stays with run.prepared. */
void cursor_open(struct mysql_conn *c);
void cursor_fetch(struct mysql_conn *c, struct mysql_prepared *p, uint32_t n);
void cursor_close(struct mysql_prepared *p);

/* --- named.c: PREPARE, EXECUTE and DEALLOCATE PREPARE --- */
void named_prepare(struct mysql_conn *c, const struct ast *x);
void named_execute(struct mysql_conn *c, const struct ast *x);
/* `r` has the values of their expressions; the statement begins again. */
void named_evaluated(struct mysql_conn *c, const struct sql_result *r);
void named_deallocate(struct mysql_conn *c, const struct ast *x);

/* --- ask.c --- */
/* Sends run.d to run.database. */
void submit_query(struct mysql_conn *c, uint32_t flags);
/* This node does not lead: forwards the request to the leader. */
void submit_to_leader(struct mysql_conn *c, uint32_t flags);
/* Gives up the forwarded request, whose answer is no longer wanted. */
void query_give_up(struct mysql_conn *c);

#endif
