#include "agent/mysql/wire/login.h"

#include "agent/mysql/wire/reply.h"
#include "agent/mysql/wire/server_state.h"
#include "agent/request/admin/key_logins.h"
#include "agent/request/base/sessions.h"
#include "agent/request/report/proxies.h"
#include "common/clock.h"
#include "common/local_peer.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>

#define OFFERED                                                                                    \
	(CAN_LONG_PASSWORD | CAN_COMPRESS | CAN_LOCAL_FILES | CAN_FOUND_ROWS | CAN_LONG_FLAG |     \
	 CAN_CONNECT_WITH_DB | CAN_PROTOCOL_41 | CAN_INTERACTIVE | CAN_SSL | CAN_TRANSACTIONS |    \
	 CAN_SECURE_CONNECTION | CAN_MULTI_STATEMENTS | CAN_MULTI_RESULTS | CAN_PS_MULTI_RESULTS | \
	 CAN_PLUGIN_AUTH | CAN_CONNECT_ATTRS | CAN_LENENC_AUTH | CAN_SESSION_TRACK |               \
	 CAN_DEPRECATE_EOF)

/* A proxy relays plain packets, and may move the session to any other node. */
#define OFFERED_BY_ALL_TO_PROXIES \
	(OFFERED & ~(uint32_t)(CAN_SSL | CAN_COMPRESS | CAN_DEPRECATE_EOF))

static bool has_default_clients(const struct mysql_conn *c)
{
	return local_feature_on(c->server->o.service, FEATURE_DEFAULT_CLIENTS);
}

static uint32_t offered(const struct mysql_conn *c)
{
	if (!c->proxied)
		return OFFERED;
	return OFFERED_BY_ALL_TO_PROXIES | (has_default_clients(c) ? CAN_DEPRECATE_EOF : 0);
}

/* Does the client itself use TLS? */
static bool is_encrypted(const struct mysql_conn *c)
{
	return c->proxied ? c->proxy_tls.cipher != 0 : c->secure != NULL;
}

/* SHA-256 of the certificate that the client got; NULL: there is none to vouch for. */
static const uint8_t *certificate_print(const struct mysql_conn *c)
{
	if (c->proxied)
		return c->proxy_tls.has_print ? c->proxy_tls.print : NULL;
	return c->secure ? secure_print(c->secure) : NULL;
}

bool login_needs_proxy_tls(const struct mysql_conn *c)
{
	return has_default_clients(c) &&
	       users_any_needs_password(local_users(c->server->o.service));
}

void login_take_proxy_tls(struct mysql_conn *c, const struct relay_message *m, enum link_role role)
{
	struct proxy_tls *t = &c->proxy_tls;
	uint32_t cipher = m->flags & RELAY_ENCRYPTED ? m->connection : 0;

	/* Any user's key may relay, but must not make its certificate pass for the cluster's. */
	t->has_print = cipher && m->text.n == sizeof t->print &&
		       (role == LINK_ROLE_PROXY || role == LINK_ROLE_ADMIN);
	if (t->has_print)
		memcpy(t->print, m->text.p, sizeof t->print);
	t->cipher = cipher;
	c->session.cipher = cipher ? secure_cipher_name(cipher) : "";
}

void login_greet(struct mysql_conn *c)
{
	struct value version;

	session_follow_settings(&c->session);
	variables_get(&c->session.variables, slice_str("version"), &version);
	c->capabilities = offered(c);
	/* Drivers set autocommit only if this differs from what they want. */
	uint16_t status = c->session.loop->globals.autocommit ? STATUS_AUTOCOMMIT : 0;
	packet_greeting(&c->packets, c->session.connection, (const char *)version.s.p,
			c->capabilities, status, c->salt, AUTH_NATIVE);
}

static void deny(struct mysql_conn *c, const char *name, bool password)
{
	const char *incomplete = local_users_incomplete(c->server->o.service);
	char text[400];

	snprintf(text, sizeof text, "Access denied for user '%.80s'@'%.64s' (using password: %s)%s",
		 name, c->session.host, password ? "YES" : "NO",
		 c->proxied ? "; through a proxy, an account needs a password and the host % or "
			      "the proxy's address, never localhost"
			    : "");
	atomic_fetch_add(&c->session.loop->counters.denied, 1);
	if (incomplete)
		session_error(&c->session, 1047, "08S01", incomplete); /* as a Galera node does */
	else
		session_error(&c->session, 1045, "28000", text);
	c->session.closing = true;
}

/* false: the account has changed since choose_account(). */
static bool enter(struct mysql_conn *c, const char *name, enum link_role role)
{
	char user[USER_MAX];

	session_identify(c->session.listed, c->session.identity.client, c->session.connection,
			 &c->session.in_transaction);
	if (!session_admit(c->session.listed, local_users(c->server->o.service)))
		return false;
	snprintf(user, sizeof user, "%s", name);
	snprintf(c->session.user, sizeof c->session.user, "%s@%s", user, c->session.host);
	if (!c->session.account[0])
		snprintf(c->session.account, sizeof c->session.account, "%.63s@localhost", user);
	c->session.role = role;
	c->phase = PHASE_READY;
	c->changing = false;
	return true;
}

/* The steps of caching_sha2_password. */
#define SHA2_WANTS_KEY "\2"
#define SHA2_PROVEN "\3"
#define SHA2_WANTS_PASSWORD "\4"

static void put_step(struct mysql_conn *c, const char *data)
{
	packet_begin(&c->packets);
	buf_printf(&c->out, "\1%s", data);
	packet_end(&c->packets);
}

static void switch_plugin(struct mysql_conn *c, const char *plugin)
{
	slice_copy(slice_str(plugin), c->plugin, sizeof c->plugin);
	c->phase = PHASE_SWITCHED;
	packet_auth_switch(&c->packets, c->plugin, c->salt);
}

/* The user is authenticated, or needs no login. */
static void admit(struct mysql_conn *c, const char *name, enum link_role role, bool more_to_say)
{
	char database[SQL_NAMESPACE_MAX];

	c->repeats_login = false;
	if (!enter(c, name, role)) {
		deny(c, name, true);
		return;
	}
	/* caching_sha2_password ends with a packet that confirms success. */
	if (more_to_say)
		put_step(c, SHA2_PROVEN);
	memcpy(database, c->session.database, sizeof database);
	c->session.database[0] = 0;
	if (database[0])
		session_use(&c->session, database);
	else
		reply_ok(&c->session, 0, 0, false);
}

/* The client has no proof of the password that this server can check, so it must send the
 * password. */
static void ask_password(struct mysql_conn *c)
{
	if (!is_encrypted(c) && !local_peer_is_unix(c->fd)) {
		session_error(&c->session, 1045, "28000",
			      "Access denied: this client sends its password in clear text, which "
			      "requires TLS");
		c->session.closing = true;
		return;
	}
	c->phase = PHASE_PASSWORD;
	put_step(c, SHA2_WANTS_PASSWORD);
}

static bool find_user(struct mysql_conn *c, struct auth_user *ret_user)
{
	const struct auth_users *users = &c->server->o.users;

	return users->find && users->find(users->ctx, c->session.account, ret_user);
}

static_assert(AUTH_VOUCH_MAX <= SESSION_INFO_MAX, "the next OK has room for it");

/* May a name without a matching account log in? Not if it has accounts for other hosts. Installers
 * try an application's password to learn whether its account exists, so with mysql_compat only root
 * may give one. Nobody may while the account could be one that this node does not know yet. */
static bool may_be_anonymous(const struct mysql_conn *c, bool has_password)
{
	if (has_password && local_users_incomplete(c->server->o.service))
		return false;
	if (has_password && c->session.variables.defaults.compat &&
	    strcmp(c->session.user, "root") != 0)
		return false;
	return !c->name_is_taken && c->loopback && !c->proxied &&
	       c->server->o.conf->anonymous_loopback && local_peer_is_person(c->fd);
}

static void prove(struct mysql_conn *c, struct slice proof)
{
	const char *name = c->session.user;
	struct auth_user user;
	bool sha2 = strcmp(c->plugin, AUTH_SHA2) == 0, known = find_user(c, &user);
	const struct login_hashes *h = known ? auth_choose(&user, c->plugin, c->salt, proof) : NULL;
	/* An earlier node may have requested the password, which this one happens to remember. */
	bool needs_password = known && !h->has_native && c->repeats_login;

	if (!known && may_be_anonymous(c, proof.n > 1)) {
		session_claim(c->session.listed, NULL, name);
		admit(c, name, LINK_ROLE_ADMIN, sha2 && proof.n > 1);
	} else if (known && !sha2 && !h->has_native) {
		switch_plugin(c, AUTH_SHA2);
	} else if (known && sha2 && h->has_native && !h->has_sha2) {
		switch_plugin(c, AUTH_NATIVE);
	} else if (!auth_is_proof(c->plugin, proof)) {
		ask_password(c);
	} else if (known && !needs_password && auth_check(h, c->plugin, c->salt, proof)) {
		if (certificate_print(c) && !sha2)
			auth_vouch(h, c->salt, certificate_print(c), c->session.info);
		admit(c, name, user.role, sha2);
	} else if (known && !h->has_native && proof.n > 1) {
		/* Only the password itself can be checked against its imported hash. */
		c->phase = PHASE_PASSWORD;
		put_step(c, SHA2_WANTS_PASSWORD);
	} else {
		deny(c, name, proof.n > 0);
	}
}

static void take_password(struct mysql_conn *c, struct slice password)
{
	struct users *users = local_users(c->server->o.service);
	uint8_t decrypted[AUTH_RSA_BYTES];
	struct auth_user user;

	if (c->phase == PHASE_ENCRYPTED_PASSWORD) {
		password = auth_decrypt(password, c->salt, decrypted);
	} else if (slice_eq(password, slice_str(SHA2_WANTS_KEY))) {
		c->phase = PHASE_ENCRYPTED_PASSWORD;
		put_step(c, auth_public_key());
		return;
	}
	if (password.n > 0 && password.p[password.n - 1] == 0)
		password.n--;
	if (find_user(c, &user) &&
	    (auth_check_password(&user, password) ||
	     users_check_imported(users, slice_str(c->session.account), password)))
		admit(c, c->session.user, user.role, false);
	else
		deny(c, c->session.user, password.n > 0 || c->phase == PHASE_ENCRYPTED_PASSWORD);
	explicit_bzero(decrypted, sizeof decrypted);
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
	struct users *users = local_users(c->server->o.service);
	struct sockaddr_storage from;
	socklen_t n = sizeof from;
	char address[64];
	struct login login;

	/* c->session.host is "localhost" for every loopback address. */
	if (local_peer_is_unix(c->fd))
		snprintf(address, sizeof address, "127.0.0.1");
	else if (getpeername(c->fd, (struct sockaddr *)&from, &n) != 0 ||
		 getnameinfo((struct sockaddr *)&from, n, address, sizeof address, NULL, 0,
			     NI_NUMERICHOST) != 0)
		address[0] = 0;
	if (c->proxied && c->loopback)
		address[0] = 0;
	c->name_is_taken = users_match(users, name, address, c->session.account);
	session_claim(c->session.listed, users, c->session.account[0] ? c->session.account : name);
	c->account_version =
		users_login(users, slice_str(c->session.account), &login) ? login.version : 0;
}

void login_choose_charsets(struct mysql_session *s)
{
	charset_choose(&conn_of(s)->charsets, &s->variables, conn_of(s)->collation);
}

void login_variables(struct mysql_conn *c)
{
	session_follow_settings(&c->session);
	shared_follow_globals(c->session.loop);
	variables_begin(&c->session.variables, &c->session.loop->globals);
	charset_login(&c->session.variables, c->collation);
	login_choose_charsets(&c->session);
}

/* false: the name is not from RPC_LOGIN. */
static bool take_key_login(struct mysql_conn *c, const char *name, struct slice proof)
{
	struct login_hashes h = {.has_native = true};
	struct key_login login;

	if (c->proxied || !key_logins_take(c->server->o.service->key_logins, name, &login))
		return false;
	memcpy(h.native, login.native, sizeof h.native);
	if (auth_check(&h, AUTH_NATIVE, c->salt, proof)) {
		snprintf(c->session.account, sizeof c->session.account, "%s", login.admin.name);
		session_claim_key(c->session.listed, &login.admin);
		admit(c, login.admin.name, login.admin.role, false);
	} else {
		deny(c, name, proof.n > 0);
	}
	return true;
}

static void begin(struct mysql_conn *c, const struct packet_login *l)
{
	char name[USER_MAX];

	if (!copy(l->user, name, sizeof name) ||
	    !copy(l->database, c->session.database, sizeof c->session.database)) {
		session_error(&c->session, 1045, "28000",
			      "The user name or database name is too long");
		c->session.closing = true;
		return;
	}
	c->collation = l->charset;
	login_variables(c);
	snprintf(c->session.user, sizeof c->session.user, "%s", name);
	if (take_key_login(c, name, l->proof))
		return;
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
	switch_plugin(c, c->plugin);
}

bool login_check_transport(struct mysql_conn *c)
{
	if (c->secure || c->loopback || c->server->o.conf->insecure)
		return true;
	session_error(&c->session, 3159, "HY000",
		      "Connections from other machines must use TLS, and this one does not "
		      "(insecure = yes in agent.ini would allow it)");
	c->session.closing = true;
	return false;
}

bool login_check_proxy_limit(struct mysql_conn *c)
{
	if (c->server->shared.sessions_n <= proxies_connections_max(c->server->o.conf))
		return true;
	session_error(&c->session, 1040, "08004",
		      "Too many connections: the rest of mysql_connections is reserved for clients "
		      "without a proxy");
	c->session.closing = true;
	return false;
}

static void take_capabilities(struct mysql_conn *c, uint32_t negotiated)
{
	c->capabilities = negotiated;
	c->packets.deprecates_eof = c->capabilities & CAN_DEPRECATE_EOF;
	c->session.multi_statements = c->capabilities & CAN_MULTI_STATEMENTS;
	c->session.counts_found = c->capabilities & CAN_FOUND_ROWS;
	c->session.local_files = c->capabilities & CAN_LOCAL_FILES;
	if (c->secure && !c->proxied)
		c->session.cipher = secure_cipher(c->secure);
}

void login_describe(const struct mysql_conn *c, struct ticket *ret_ticket)
{
	const struct mysql_session *s = &c->session;
	struct ticket t = {.capabilities = c->capabilities, .collation = c->collation};

	memcpy(t.salt, c->salt, sizeof t.salt);
	if (c->phase == PHASE_READY) {
		memcpy(t.account, s->account, sizeof t.account);
		slice_copy(account_name(s->user), t.name, sizeof t.name);
		t.version = c->account_version;
		t.client = s->identity.client;
	}
	*ret_ticket = t;
}

void login_resume(struct mysql_conn *c, const struct ticket *t, bool in_login)
{
	memcpy(c->salt, t->salt, sizeof c->salt);
	/* Before the login, a ticket of 0.4.0 has the capabilities of some earlier session. */
	c->capabilities = OFFERED_BY_ALL_TO_PROXIES | (t->capabilities & CAN_DEPRECATE_EOF);
	c->repeats_login = in_login;
}

bool login_with_ticket(struct mysql_conn *c, const struct ticket *t)
{
	struct auth_user user;

	take_capabilities(c, t->capabilities);
	c->collation = t->collation;
	login_variables(c);
	choose_account(c, t->name);
	return strcmp(c->session.account, t->account) == 0 && c->account_version == t->version &&
	       find_user(c, &user) && enter(c, t->name, user.role);
}

void login_packet(struct mysql_conn *c, struct slice payload)
{
	struct packet_login l;

	if (c->phase == PHASE_SWITCHED) {
		prove(c, payload);
		return;
	}
	if (c->phase == PHASE_PASSWORD || c->phase == PHASE_ENCRYPTED_PASSWORD) {
		take_password(c, payload);
		return;
	}
	if (!packet_login_decode(payload, &l) || (l.wants_tls && (c->secure || c->proxied))) {
		session_error(&c->session, 1043, "08S01", "Bad handshake");
		c->session.closing = true;
		return;
	}
	if (l.wants_tls) {
		c->shaking = true;
		return;
	}
	if (!login_check_transport(c))
		return;
	/* Some clients claim capabilities that were not offered, and then do not use them. */
	take_capabilities(c, l.capabilities & c->capabilities);
	begin(c, &l);
}

void login_change_user(struct mysql_conn *c, struct slice payload)
{
	struct packet_login l;

	if (session_rolls_back(&c->session))
		return;
	if (!packet_change_user_decode(payload, c->capabilities, &l)) {
		session_error(&c->session, 1043, "08S01", "Bad handshake");
		c->session.closing = true;
		return;
	}
	session_change_user(&c->session);
	c->charsets = (struct charsets){0};
	c->changing = true;
	c->login_since_ms = clock_mono_ms();
	begin(c, &l);
}
