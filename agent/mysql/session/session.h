/* A MySQL session: one client's variables, transaction, prepared statements, locks and warnings,
 * and the statement that it is running. It knows nothing of sockets and packets.
 *
 * The wire layer gives an idle session a command, with a function of this header or of prepared.h.
 * The session runs it as far as it can without waiting, passes any response to client.h, and
 * returns. `state` then says what the caller must do next:
 *
 *   SESSION_IDLE      nothing; the next command may follow
 *   SESSION_SUBMITS   call session_submit(), and pass the node's answer to session_answered()
 *   SESSION_NOTIFIES  give the proxy the record of failover.h, then go on with SESSION_SUBMITS
 *   SESSION_WAITS     call session_resume() once the answer has arrived
 *   SESSION_SLEEPS    call it at wake_ms
 *   SESSION_SENDS     call it once the client has been sent everything so far
 *   SESSION_YIELDS    call it after the other clients have had their turn
 *   SESSION_MOVES     call session_continue() on a thread that may take long
 *
 * Threads: one owns a session at a time. That is the loop's thread, except that from
 * session_submit() on it is whichever thread gets the answer, until that gives it back.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_SESSION_H
#define DROVER_AGENT_MYSQL_SESSION_SESSION_H

#include "agent/mysql/session/atomic_call.h"
#include "agent/mysql/session/client.h"
#include "agent/mysql/session/locked.h"
#include "agent/mysql/session/loss.h"
#include "agent/mysql/session/nonlocking_reads.h"
#include "agent/mysql/session/prerequisite.h"
#include "agent/mysql/session/query.h"
#include "agent/mysql/session/read_lock.h"
#include "agent/mysql/session/read_views.h"
#include "agent/mysql/session/result_parts.h"
#include "agent/mysql/session/shared.h"
#include "agent/mysql/session/temporary.h"
#include "agent/mysql/warnings.h"
#include "agent/planner/context/settings.h"
#include "common/clock.h"

#define SESSION_INFO_MAX 128
#define USER_MAX 81 /* MySQL's names have up to 80 bytes */

enum session_state {
	SESSION_IDLE,
	SESSION_SUBMITS,
	SESSION_NOTIFIES,
	SESSION_WAITS,
	SESSION_SLEEPS,
	SESSION_SENDS,
	SESSION_YIELDS,
	SESSION_MOVES,
};

/* What has changed since the last OK, for clients that track the session's state. */
struct session_track {
	bool any, database;
	uint8_t settings[SETTINGS_MAX / 8]; /* a bit for each, as setting_at counts them */
};

/* The fields that move to another node as SAVED_STATUS (saved.h), in their order there: type, name
 * and encoding. Add new ones at the end. scripts/check_saved lists the other fields. */
#define SESSION_STATUS(X)                                                            \
	X(bool, read_only, u8)                                                       \
	X(enum isolation, chosen, u8)	  /* the level that the client chose */      \
	X(bool, next_read_only, u8)	  /* SET TRANSACTION: for one transaction */ \
	X(enum isolation, next_level, u8) /* 0: not set */                           \
	X(char[SQL_NAMESPACE_MAX], database, str)                                    \
	X(uint64_t, last_id, varint)                                                 \
	X(int64_t, changes, svarint)                                                 \
	X(int64_t, found_rows, svarint)                                              \
	X(uint32_t, prepared_ids, varint)                                            \
	X(struct warnings, warnings, warnings)
#define SESSION_FIELD(type, name, encoding) typeof(type) name;

struct mysql_session {
	struct mysql_session *next, *previous;
	struct shared *shared;
	struct shared_loop *loop;
	const struct session_client *client;
	uint32_t id;
	uint32_t connection; /* the id that clients see, which a proxy chooses; 0: no client */
	enum session_state state;
	uint32_t last_rewrites; /* for SHOW STATUS: plan_session.last_rewrites */
	uint64_t wake_ms;	/* SESSION_SLEEPS */
	atomic_bool stop;	/* the running command was killed */
	bool closing;		/* disconnect when all responses have been sent */
	bool lost;		/* disconnected; freed when nothing is in progress */

	/* Set by the wire layer. */
	char host[64];
	char account[ACCOUNT_MAX];     /* whose privileges apply (common/proto/account.h) */
	const char *cipher;	       /* "": not encrypted */
	struct listed_session *listed; /* in the node's list (sessions.h); NULL once it is lost */
	uint64_t _Atomic since_ms;     /* since when the client or the server has been waiting */
	bool multi_statements, counts_found, local_files; /* the client's options */
	struct failover *failover;			  /* these two: NULL without a proxy */
	struct saved *saved;
	bool is_event;		  /* it runs scheduled events */
	uint16_t block_collation; /* of variables outside routines; 0: utf8mb4_bin */

	struct query_run run;
	struct result_parts parts;
	char info[SESSION_INFO_MAX];	/* sent with the next OK */
	struct load_data *load;		/* the client is sending a file */
	struct procedure *procedure;	/* a stored routine is running */
	struct planning *planning;	/* it has moved (planning.h); else NULL */
	struct temporaries temporaries; /* remembers which names the connection has used */

	/* session_change_user() clears everything from here on. */
	char user[USER_MAX + 64]; /* "name@host" */
	enum link_role role;
	SESSION_STATUS(SESSION_FIELD)
	struct variables variables;
	struct mysql_prepared *prepared;
	uint32_t prepared_n;
	size_t prepared_bytes;
	/* Identifies the session to the cluster, so that a repeated request is executed once. */
	struct client_identity identity;
	atomic_bool in_transaction; /* `listed` reads it on other threads */
	bool open;		    /* the leader has the transaction */
	bool tried; /* not open, but the leader keeps it: its first statement has failed */
	/* FAILED_ONLY: the transaction is open only because its failed writes hold locks. Such
	 * writes do not bind it to their database. */
	enum { FAILED_NOT_ONLY, FAILED_ONLY, FAILED_RELEASING } failed;
	bool has_work; /* it has written or locked */
	enum loss loss;
	/* The isolation level in effect: `chosen`, or ISOLATION_NATIVE below feature level 3 and in
	 * a replica's offline transaction. */
	enum isolation level;
	uint64_t transaction_number; /* identity.transaction when it began */
	struct read_log read_log;
	/* The leader answered the last step before what it had seen was committed
	 * (agent/store/transaction/early.h). */
	bool answered_early;
	/* The statement's error, kept while a rollback or a search for the lock's holder runs
	 * first. */
	struct err aborted;
	uint64_t opened_ms; /* when the open transaction first went to the leader */
	char transaction_database[SQL_NAMESPACE_MAX];
	char serial_shard[SQL_NAMESPACE_MAX]; /* transaction_check_shard() */
	uint64_t transaction_client;	      /* of the open transaction */
	struct read_views read_views;
	struct prerequisite prerequisite;
	struct savepoint *savepoints; /* this transaction's savepoints, newest first */
	uint64_t savepoint_ids;
	struct atomic_call atomic;
	struct locked locked; /* by LOCK TABLES */
	struct read_lock read_lock;
	struct session_track track;
};

/* *s must be all zero. It joins the loop, whose lock the caller holds, and gets the next id. */
void session_init(struct mysql_session *s, struct shared_loop *loop, const char *host);
/* Call it when the session is lost and not busy. true: its query is being cancelled or its
 * transaction rolled back; call it again after that. */
bool session_abandon(struct mysql_session *s);
void session_done(struct mysql_session *s);
/* While it is idle: frees the memory of the last command, except keep_bytes per buffer. */
void session_rest(struct mysql_session *s, size_t keep_bytes);

/* Call it before each command. */
void session_new_command(struct mysql_session *s);
/* Runs one or more statements in UTF-8. The text is copied. */
void session_query(struct mysql_session *s, struct slice sql);
void session_use(struct mysql_session *s, const char *database);
/* Takes the defaults of variables from the node's current settings. */
void session_follow_settings(struct mysql_session *s);
void session_list_fields(struct mysql_session *s, struct slice table);
/* Call it before the next two. true: an open transaction is rolled back first, and
 * client->repeat_command follows. */
bool session_rolls_back(struct mysql_session *s);
/* These send no response, and leave the variables for the caller to set as at a login. */
void session_reset(struct mysql_session *s);
void session_change_user(struct mysql_session *s);
/* Ends the command with an error, unless a routine's handler takes it. */
void session_error(struct mysql_session *s, unsigned number, const char *state, const char *text);

/* Sends the request to the node. `done` may run on any thread, even before this returns. */
void session_submit(struct mysql_session *s, rpc_done *done, void *ctx);
/* Keeps a copy of the answer, on the thread that has it. */
void session_answered(struct mysql_session *s, int status, struct slice body);
/* May follow on the same thread, without the loop's lock. true: it has completed the statement, or
 * a part of its result; false: call session_resume() on the loop's thread. */
bool session_respond(struct mysql_session *s);
void session_resume(struct mysql_session *s);
/* Goes on after SESSION_MOVES. The caller holds the loop's lock (shared.h). */
void session_continue(struct mysql_session *s);
/* Keeps the list of sessions right for statements that wait without a request, such as SLEEP(). */
void session_update_list(struct mysql_session *s);

/* Is a request or a pause in progress? */
static inline bool session_is_busy(const struct mysql_session *s)
{
	return s->state != SESSION_IDLE && s->state != SESSION_SENDS;
}

/* Is its statement still running, although the node has answered? */
static inline bool session_streams(const struct mysql_session *s)
{
	return s->parts.stream.id != 0;
}

/* How long one side has waited for the other. */
static inline uint64_t session_waited_ms(const struct mysql_session *s, uint64_t now_ms)
{
	return clock_elapsed(s->since_ms, now_ms);
}

#endif
