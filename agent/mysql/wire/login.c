/* The greeting, the login and COM_CHANGE_USER. */
#include "agent/mysql/wire/conn.h"
#include "common/clock.h"
#include "common/local_peer.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>

#define OFFERED                                                                                    \
	(CAN_LONG_PASSWORD | CAN_COMPRESS | CAN_LOCAL_FILES | CAN_FOUND_ROWS | CAN_LONG_FLAG |     \
	 CAN_CONNECT_WITH_DB | CAN_PROTOCOL_41 | CAN_INTERACTIVE | CAN_SSL | CAN_TRANSACTIONS |    \
	 CAN_SECURE_CONNECTION | CAN_MULTI_STATEMENTS | CAN_MULTI_RESULTS | CAN_PS_MULTI_RESULTS | \
	 CAN_PLUGIN_AUTH | CAN_CONNECT_ATTRS | CAN_LENENC_AUTH | CAN_SESSION_TRACK)

void login_greet(struct mysql_conn *c)
{
	struct value version;

	variables_get(&c->session.variables, slice_str("version"), &version);
	packet_greeting(&c->packets, c->id, (const char *)version.s.p, OFFERED, STATUS_AUTOCOMMIT,
			c->salt, AUTH_NATIVE);
}

static void deny(struct mysql_conn *c, const char *name, bool password)
{
	char text[256];

	snprintf(text, sizeof text, "Access denied for user '%.80s'@'%.64s' (using password: %s)",
		 name, c->host, password ? "YES" : "NO");
	atomic_fetch_add(&server_traffic(c->server)->denied, 1);
	conn_error(c, 1045, "28000", text);
	c->closing = true;
}

/* The user is authenticated, or needs no login. */
static void admit(struct mysql_conn *c, const char *name, enum link_role role, bool more_to_say)
{
	char database[SQL_NAMESPACE_MAX], user[USER_MAX];

	if (!session_admit(c->listed, local_users(server_service(c->server)))) {
		deny(c, name, true);
		return;
	}
	snprintf(user, sizeof user, "%s", name);
	snprintf(c->session.user, sizeof c->session.user, "%s@%s", user, c->host);
	if (!c->account[0])
		snprintf(c->account, sizeof c->account, "%.63s@localhost", user);
	c->session.role = role;
	c->phase = PHASE_READY;
	c->changing = false;
	/* caching_sha2_password ends with a packet that confirms success. */
	if (more_to_say) {
		packet_begin(&c->packets);
		buf_append(&c->out, "\1\3", 2);
		packet_end(&c->packets);
	}
	memcpy(database, c->session.database, sizeof database);
	c->session.database[0] = 0;
	if (database[0])
		session_use(c, database);
	else
		conn_ok(c, 0, 0, false);
}

/* The client has no proof of the password that this server can check, so it must send the
 * password. */
static void ask_password(struct mysql_conn *c)
{
	if (!c->secure) {
		conn_error(c, 1045, "28000",
			   "Access denied: this client sends its password as it is, and that is "
			   "taken over TLS only");
		c->closing = true;
		return;
	}
	c->phase = PHASE_PASSWORD;
	packet_begin(&c->packets);
	buf_append(&c->out, "\1\4", 2);
	packet_end(&c->packets);
}

static bool find_user(struct mysql_conn *c, struct auth_user *ret_user)
{
	const struct auth_users *users = server_users(c->server);

	return users->find && users->find(users->ctx, c->account, ret_user);
}

_Static_assert(AUTH_VOUCH_MAX <= OK_TEXT_MAX, "the next OK has room for it");

static void prove(struct mysql_conn *c, struct slice proof)
{
	const char *name = c->session.user;
	struct auth_user user;
	bool sha2 = strcmp(c->plugin, AUTH_SHA2) == 0, known = find_user(c, &user);

	/* A name whose accounts are all for other hosts is not anonymous. */
	if (!known && !c->name_is_taken && c->loopback &&
	    server_conf(c->server)->anonymous_loopback && local_peer_is_person(c->fd)) {
		session_claim(c->listed, NULL, name);
		admit(c, name, LINK_ROLE_ADMIN, sha2 && proof.n > 1);
	} else if (!auth_is_proof(c->plugin, proof)) {
		ask_password(c);
	} else if (known && auth_check(&user, c->plugin, c->salt, proof)) {
		if (c->secure && !sha2)
			auth_vouch(&user, c->salt, secure_print(c->secure), c->ok_text);
		admit(c, name, user.role, sha2);
	} else {
		deny(c, name, proof.n > 0);
	}
}

static void take_password(struct mysql_conn *c, struct slice password)
{
	struct auth_user user;

	if (password.n > 0 && password.p[password.n - 1] == 0)
		password.n--;
	if (find_user(c, &user) && auth_check_password(&user, password))
		admit(c, c->session.user, user.role, false);
	else
		deny(c, c->session.user, password.n > 0);
}

static bool copy(struct slice s, char *ret_text, size_t size)
{
	if (s.n >= size || (s.n && memchr(s.p, 0, s.n)))
		return false;
	if (s.n)
		memcpy(ret_text, s.p, s.n);
	ret_text[s.n] = 0;
	return true;
}

static void choose_account(struct mysql_conn *c, const char *name)
{
	struct users *users = local_users(server_service(c->server));
	struct sockaddr_storage from;
	socklen_t n = sizeof from;
	char address[64];

	/* c->host is "localhost" for every loopback address. */
	if (getpeername(c->fd, (struct sockaddr *)&from, &n) != 0 ||
	    getnameinfo((struct sockaddr *)&from, n, address, sizeof address, NULL, 0,
			NI_NUMERICHOST) != 0)
		address[0] = 0;
	c->name_is_taken = users_match(users, name, address, c->account);
	session_claim(c->listed, users, c->account[0] ? c->account : name);
}

static void begin(struct mysql_conn *c, const struct packet_login *l)
{
	char name[USER_MAX];

	if (!copy(l->user, name, sizeof name) ||
	    !copy(l->database, c->session.database, sizeof c->session.database)) {
		conn_error(c, 1045, "28000", "The user's or database's name is too long");
		c->closing = true;
		return;
	}
	c->collation = l->charset;
	mysql_session_greet(c);
	snprintf(c->session.user, sizeof c->session.user, "%s", name);
	choose_account(c, name);
	bool known = slice_eq(l->plugin, slice_str(AUTH_NATIVE)) ||
		     slice_eq(l->plugin, slice_str(AUTH_SHA2)) || l->plugin.n == 0;
	if (known && l->plugin.n)
		copy(l->plugin, c->plugin, sizeof c->plugin);
	else
		snprintf(c->plugin, sizeof c->plugin, "%s", AUTH_NATIVE);
	/* The greeting offers AUTH_NATIVE. A client that prefers another method may not have sent a
	 * proof yet. */
	bool ready = l->proof.n > 0 || strcmp(c->plugin, AUTH_NATIVE) == 0;
	if (known && ready && !c->changing) {
		prove(c, l->proof);
		return;
	}
	/* Switch to another method. A change of user always needs a new proof. */
	c->phase = PHASE_SWITCHED;
	packet_auth_switch(&c->packets, c->plugin, c->salt);
}

void login_packet(struct mysql_conn *c, struct slice payload)
{
	struct packet_login l;

	if (c->phase == PHASE_SWITCHED) {
		prove(c, payload);
		return;
	}
	if (c->phase == PHASE_PASSWORD) {
		take_password(c, payload);
		return;
	}
	if (!packet_login_decode(payload, &l) || (l.wants_tls && c->secure)) {
		conn_error(c, 1043, "08S01", "Bad handshake");
		c->closing = true;
		return;
	}
	if (l.wants_tls) {
		c->shaking = true;
		return;
	}
	if (!c->secure && !c->loopback && !server_conf(c->server)->insecure) {
		conn_error(c, 3159, "HY000",
			   "Connections from other machines must use TLS, and this one does not "
			   "(insecure = yes in agent.ini would allow it)");
		c->closing = true;
		return;
	}
	/* Some clients claim capabilities that were not offered. */
	c->capabilities = l.capabilities & OFFERED;
	c->session.multi_statements = c->capabilities & CAN_MULTI_STATEMENTS;
	begin(c, &l);
}

void login_change_user(struct mysql_conn *c, struct slice payload)
{
	bool multi_statements = c->session.multi_statements;
	struct packet_login l;

	if (c->session.open || c->session.read_views.first) {
		buf_clear(&c->run.sql);
		buf_append(&c->run.sql, payload.p, payload.n);
		c->run.after = AFTER_LOGIN;
		transaction_end(c, SQL_STEP_ROLLBACK);
		return;
	}
	if (!packet_change_user_decode(payload, c->capabilities, &l)) {
		conn_error(c, 1043, "08S01", "Bad handshake");
		c->closing = true;
		return;
	}
	advisory_leave(server_advisory(c->server), c);
	temporaries_leave(c);
	/* It is empty, but knows which of the connection's names are taken. */
	struct temporaries temporaries = c->session.temporaries;
	mysql_session_done(&c->session);
	mysql_session_init(&c->session);
	c->session.temporaries = temporaries;
	c->session.multi_statements = multi_statements;
	c->changing = true;
	c->login_since_ms = clock_mono_ms();
	begin(c, &l);
}
