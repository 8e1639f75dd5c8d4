/* The connections to this node over HTTP and MySQL, and the statements that they are running.
 *
 * A protocol opens a session for each connection, reports its user and its statements, and closes
 * it. An admin may end a session (KILL SESSION id, drover sessions): this calls `kill`, which must
 * end the connection and not block. A statement that runs on this node ends at once (local_api.h),
 * a forwarded one within a second. The same happens when the session's user is dropped, gets
 * another password or role, or loses a right (revoke.h).
 *
 * Threads: any; one at a time for each session.
 */
#ifndef DROVER_AGENT_REQUEST_BASE_SESSIONS_H
#define DROVER_AGENT_REQUEST_BASE_SESSIONS_H

#include "common/buf.h"
#include "common/proto/isolation.h"

#include <jansson.h>
#include <stdatomic.h>

#define SESSION_STATEMENT_MAX 200 /* bytes of a statement that are shown */

struct conf_user;
struct sessions;
struct listed_session;
struct users;

struct sessions *sessions_list_new(void); /* NULL: no memory */
/* NULL: no memory; all other functions accept NULL as session. */
struct listed_session *session_open(struct sessions *s, const char *protocol, const char *host,
				    void (*kill)(void *ctx), void *ctx);
/* The client claims to be `user` and will authenticate next; users NULL: it need not. */
void session_claim(struct listed_session *s, struct users *users, const char *user);
/* The same for a user who has proved a key. */
void session_claim_key(struct listed_session *s, const struct conf_user *user);
/* The client has authenticated. false: its password or rights have changed meanwhile, and it must
 * log in again. */
bool session_admit(struct listed_session *s, struct users *users);
/* The connection has no user until the next login. */
void session_leave(struct listed_session *s);
/* Sets the client id of its requests. MySQL adds its connection id, and a flag that stays valid
 * until the session is closed; HTTP passes 0 and NULL. */
void session_identify(struct listed_session *s, uint64_t client, uint32_t connection,
		      const atomic_bool *in_transaction);
/* Marks the session as a proxy's. Setting *stop ends its statement. */
void session_set_proxied(struct listed_session *s, atomic_bool *stop);
/* Call before setting in_transaction. */
void session_begin_transaction(struct listed_session *s, enum isolation level, bool read_only);
void session_begin(struct listed_session *s, struct slice statement);
bool session_runs(struct listed_session *s);
void session_end(struct listed_session *s); /* the statement has ended */
/* Copies what may be shown of the last statement, and a NUL, into SESSION_STATEMENT_MAX + 1 bytes.
 */
void session_statement(struct listed_session *s, char *ret_text);
/* After it returns, `kill` is not called any more. */
void session_close(struct listed_session *s);

/* How many bytes of a statement others may see: no passwords, and not too many. */
size_t session_shown(const char *text, size_t n);

/* The number of sessions of this protocol that are running a statement. */
unsigned sessions_running(struct sessions *s, const char *protocol);
/* false: there is no session with this id. */
bool sessions_kill(struct sessions *s, uint64_t id);
/* The same for the active session with this id in system.transactions. */
bool sessions_kill_transaction(struct sessions *s, json_int_t id);
struct session_target {
	uint64_t connection; /* MySQL's id */
	bool only_query;
	struct slice user; /* to whom it must belong; empty: anybody */
};
/* The same for a proxy's session. Sets *ret_refused if it is another user's. */
bool sessions_kill_proxied(struct sessions *s, struct session_target target, bool *ret_refused);
/* Ends the sessions of users who have lost a right or their login since they logged in. */
void sessions_judge(struct sessions *s, struct users *users);
/* [{"id":1,"protocol":"http","user":"alice","host":"…","seconds":3.2,"statement":"SELECT …" or
 * null, "running_ms":12 or null,"statements":7}] */
json_t *sessions_json(struct sessions *s);
/* Rows of system.transactions for the sessions that are in a transaction, which have an
 * "isolation", or run a statement. */
json_t *sessions_active_json(struct sessions *s);

#endif
