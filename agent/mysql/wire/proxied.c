#include "agent/mysql/wire/proxied.h"

#include "agent/members/users_tickets.h"
#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/saved.h"
#include "agent/mysql/wire/login.h"
#include "agent/mysql/wire/server_state.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "agent/request/report/status.h"

#include <sodium.h>
#include <stdlib.h>

#define KEEP_BYTES 1024
#define KEY_CHECK_MS 1000
#define KEY_GRACE_MS 5000	/* for a transaction, since the key may only have been rotated */
#define CATCH_UP_MS 500		/* a login then goes on with the users that this node knows */
#define ADVANCES_PER_TURNOVER 4 /* of a namespace's table of clients */

struct proxied {
	struct conf_user proxy;
	uint64_t key_valid_ms;		     /* when its key was last found to be a user's */
	struct buf items, positions, values; /* of the next message */

	/* end_session() clears everything from here on. */
	struct ticket_keys keys;
	uint8_t secret[LOGIN_TOKEN_KEY_BYTES]; /* from which they derive */
	uint64_t secret_checked_ms;
	struct ticket ticket;		  /* the one that the proxy has */
	uint64_t ticket_ms;		  /* when this node issued it; 0: it did not */
	uint64_t known[RELAY_GROUPS_MAX]; /* the positions that the proxy has */
	uint8_t flags;			  /* of the last RELAY_DONE */
	bool responds;			  /* the end of a response is yet to be reported */
	bool notified;			  /* the session waits for RELAY_ACKNOWLEDGE */
	struct relay_message resume;	  /* points into c->relay */
	char database[SQL_NAMESPACE_MAX];
	uint32_t group; /* of that database */
	/* The session's sequence number, and the node's count of new clients, when the record's
	 * log indexes were last advanced. */
	uint64_t advanced_sequence, advanced_clients;
	struct failover failover;
	struct saved saved;
};

static void derive_keys(struct mysql_conn *c, const uint8_t *secret)
{
	struct proxied *p = c->proxied;

	memcpy(p->secret, secret, sizeof p->secret);
	ticket_derive_keys(slice_of(secret, sizeof p->secret),
			   status_incarnation(c->server->o.service).id, p->proxy.name,
			   c->session.connection, &p->keys);
}

/* Follows the secret with which the node seals. Returns whether the keys have changed. */
static bool update_keys(struct mysql_conn *c)
{
	const struct proxied *p = c->proxied;
	uint8_t secret[LOGIN_TOKEN_KEY_BYTES];

	if (!users_ticket_secret(c->server->o.service->users, TICKET_SEALING, secret) ||
	    (p->keys.incarnation && memcmp(secret, p->secret, sizeof secret) == 0))
		return false;
	derive_keys(c, secret);
	return true;
}

static bool has_keys(struct mysql_conn *c)
{
	if (!c->proxied->keys.incarnation)
		update_keys(c);
	return c->proxied->keys.incarnation != 0;
}

/* true: the secret was replaced, so the caller must send the ticket and all items again. */
static bool needs_new_seals(struct mysql_conn *c, uint64_t now_ms)
{
	if (clock_elapsed(c->proxied->secret_checked_ms, now_ms) < KEY_CHECK_MS ||
	    c->proxied->failover.replayable.replaying)
		return false;
	c->proxied->secret_checked_ms = now_ms;
	if (!update_keys(c))
		return false;
	saved_touch_all(&c->session);
	return true;
}

static bool has_tickets(struct mysql_conn *c)
{
	return has_keys(c) && local_feature_on(c->server->o.service, FEATURE_PROXY);
}

/* --- messages to the proxy --- */

static void put_message(struct mysql_conn *c, struct relay_message m)
{
	struct proxied *p = c->proxied;

	m.items = buf_slice(&p->items);
	m.positions = buf_slice(&p->positions);
	m.values = buf_slice(&p->values);
	relay_put(&c->out, &m);
	if (!buf_ok(&p->items) || !buf_ok(&p->positions) || !buf_ok(&p->values) ||
	    p->saved.failed || !buf_ok(&c->out))
		conn_drop(c);
	buf_trim(&p->values, KEEP_BYTES);
	buf_trim(&p->items, KEEP_BYTES);
	buf_clear(&p->positions);
}

static void put_item(struct mysql_session *s, uint64_t key, struct slice value)
{
	struct proxied *p = conn_of(s)->proxied;

	ticket_seal_item(&p->keys, key, value, &p->items);
}

static bool is_ticket_due(const struct mysql_conn *c, uint64_t now_ms)
{
	const struct proxied *p = c->proxied;

	return !p->ticket_ms || clock_elapsed(p->ticket_ms, now_ms) > TICKET_RENEW_S * 1000 ||
	       (c->phase == PHASE_READY && p->ticket.client != c->session.identity.client);
}

static void put_ticket(struct mysql_conn *c)
{
	struct proxied *p = c->proxied;
	struct buf value;

	login_describe(c, &p->ticket);
	p->ticket.until_s = clock_wall_us() / 1000000 + TICKET_VALID_S;
	p->ticket_ms = clock_mono_ms();
	p->database[0] = 0; /* it may have been created again in another group */
	buf_init(&value, KEEP_BYTES);
	ticket_put(&p->ticket, &value);
	put_item(&c->session, SAVED_TICKET, buf_slice(&value));
	p->items.failed |= !buf_ok(&value);
	buf_done(&value);
}

static void put_positions(struct mysql_conn *c)
{
	const struct service *svc = c->server->o.service;
	struct proxied *p = c->proxied;

	for (uint32_t group = 0; group < svc->groups_n && has_keys(c); group++) {
		struct relay_position at = {.group = (uint8_t)group,
					    .incarnation = p->keys.incarnation,
					    .index = executor_seen(svc->executors->of[group])};
		if (at.index <= p->known[group])
			continue;
		at.seal = ticket_seal_position(&p->keys, at.group, at.index);
		relay_position_put(&p->positions, &at);
		p->known[group] = at.index;
	}
}

/* Between commands: advances the record's log indexes, well before a namespace can have forgotten a
 * write after them. Otherwise a failover could not show that the next command has not written.
 * Returns whether it did. */
static bool advance_record(struct mysql_conn *c)
{
	const struct service *svc = c->server->o.service;
	struct proxied *p = c->proxied;
	struct failover_record *r = &p->failover.record;
	uint64_t clients = 0;

	for (uint32_t group = 0; group < svc->groups_n; group++)
		clients += store_clients_added(executor_store(svc->executors->of[group]));
	if (r->groups_n && p->advanced_sequence == c->session.identity.sequence &&
	    clients - p->advanced_clients < svc->conf->sessions / ADVANCES_PER_TURNOVER)
		return false;
	p->advanced_sequence = c->session.identity.sequence;
	p->advanced_clients = clients;
	r->groups_n = (uint8_t)svc->groups_n;
	for (uint32_t group = 0; group < svc->groups_n; group++) {
		uint64_t applied = executor_applied(svc->executors->of[group]);
		uint64_t seen = executor_seen(svc->executors->of[group]);
		uint64_t index = applied > seen ? applied : seen;
		if (r->after[group] < index)
			r->after[group] = index;
	}
	return true;
}

static uint8_t group_of(struct mysql_conn *c)
{
	struct proxied *p = c->proxied;
	uint64_t id;

	if (strcmp(p->database, c->session.database) != 0) {
		memcpy(p->database, c->session.database, sizeof p->database);
		local_namespace(c->server->o.service, slice_str(p->database), &id, &p->group);
	}
	return (uint8_t)p->group;
}

static bool is_pinned(struct mysql_conn *c)
{
	return c->session.saved->unfinished_n || failover_is_pinned(&c->session);
}

static void put_done(struct mysql_conn *c)
{
	struct mysql_session *s = &c->session;
	struct proxied *p = c->proxied;
	bool tickets = has_tickets(c), logged_in = c->phase == PHASE_READY;
	bool was_pinned = p->flags & RELAY_PINNED;

	if (tickets && (needs_new_seals(c, s->since_ms) || is_ticket_due(c, s->since_ms)))
		put_ticket(c);
	if (tickets && logged_in) {
		advance_record(c);
		p->saved.splits_variables = local_feature_on(c->server->o.service, FEATURE_REPLAY);
		if (p->failover.replayable.replaying)
			saved_put_record(s);
		else
			saved_put_all(s);
	}
	put_positions(c);
	p->flags = (logged_in ? RELAY_LOGGED_IN : 0) |
		   (s->in_transaction ? RELAY_IN_TRANSACTION : 0) |
		   (!tickets || is_pinned(c) ? RELAY_PINNED : 0);
	if (!logged_in && login_needs_proxy_tls(c))
		p->flags |= RELAY_OFFER_TLS;
	enum relay_replay replay =
		replayable_end_command(s, was_pinned || p->flags & RELAY_PINNED, &p->values);
	ticket_seal_values(&p->keys, &p->values);
	put_message(c, (struct relay_message){.kind = RELAY_DONE,
					      .flags = p->flags,
					      .replay = replay,
					      .group = group_of(c)});
}

static void put_record(struct mysql_conn *c, enum relay_kind kind, uint8_t flags)
{
	if (c->proxied->ticket_ms)
		saved_put_record(&c->session);
	put_message(c, (struct relay_message){.kind = kind, .flags = flags});
}

void proxied_report(struct mysql_conn *c)
{
	struct mysql_session *s = &c->session;
	struct proxied *p = c->proxied;

	if (s->state == SESSION_NOTIFIES && !p->notified) {
		p->notified = true;
		put_record(c, RELAY_NOTICE, 0);
	}
	if (!p->responds || s->state != SESSION_IDLE || (s->load && !s->closing))
		return;
	p->responds = false;
	if (s->closing) {
		put_positions(c);
		put_message(c, (struct relay_message){.kind = RELAY_CLOSED});
	} else if (c->phase != PHASE_READY) {
		put_message(c, (struct relay_message){.kind = RELAY_MORE});
	} else {
		failover_command_ended(s);
		put_done(c);
	}
}

void proxied_request_file(struct mysql_conn *c)
{
	failover_prepare_load(&c->session);
	/* The client gets the results of earlier statements, but the items lack their effects. */
	put_record(c, RELAY_FILE, c->proxied->failover.several ? RELAY_PINNED : 0);
}

bool proxied_renew(struct mysql_conn *c)
{
	const struct proxied *p = c->proxied;

	if (c->phase != PHASE_READY || c->session.closing || !p->ticket_ms)
		return false;
	bool reseals = !p->responds && needs_new_seals(c, clock_mono_ms());
	bool advances = !p->responds && advance_record(c);
	if (!reseals && !advances && !is_ticket_due(c, clock_mono_ms()))
		return false;
	put_ticket(c);
	if (reseals)
		saved_put_all(&c->session);
	else if (advances)
		saved_put_record(&c->session);
	put_message(c, (struct relay_message){.kind = RELAY_RENEWAL});
	return true;
}

bool proxied_report_loss(struct mysql_conn *c)
{
	bool is_idle = c->phase == PHASE_READY && !c->session.closing && !c->proxied->responds;
	enum relay_replay news = is_idle ? replayable_check(&c->session) : RELAY_REPLAY_NONE;

	if (news)
		put_message(c, (struct relay_message){.kind = RELAY_RENEWAL, .replay = news});
	return news != RELAY_REPLAY_NONE;
}

/* kind: RELAY_CLOSED or RELAY_UNAVAILABLE. */
static void refuse(struct mysql_conn *c, enum relay_kind kind, const char *why)
{
	put_message(c, (struct relay_message){.kind = kind, .text = slice_str(why)});
	c->session.closing = true;
}

/* --- the beginning and the end of a session --- */

static void end_session(struct mysql_conn *c)
{
	struct proxied *p = c->proxied;
	size_t kept = offsetof(struct proxied, keys);

	if (c->session.failover)
		c->server->proxied_n--;
	c->session.failover = NULL;
	c->session.saved = NULL;
	takeover_done(&p->failover.takeover);
	replayable_done(&p->failover.replayable);
	saved_done(&p->saved);
	memset((char *)p + kept, 0, sizeof *p - kept);
}

static void become_spare(struct mysql_conn *c)
{
	end_session(c);
	session_close(c->session.listed);
	c->session.listed = NULL;
	session_change_user(&c->session);
	c->session.connection = 0;
	c->session.account[0] = 0;
	c->charsets = (struct charsets){0};
	c->phase = PHASE_SPARE;
	c->login_since_ms = clock_mono_ms();
	put_message(c, (struct relay_message){.kind = RELAY_READY});
}

bool proxied_hello(struct mysql_conn *c, struct slice payload)
{
	const struct mysql_options *o = &c->server->o;
	struct relay_hello hello;
	struct conf_user user;

	if (c->proxied || c->phase != PHASE_LOGIN || !relay_hello_decode(payload, &hello))
		return false;
	if (!login_check_transport(c) || !login_check_proxy_limit(c))
		return true;
	if (!users_find(o->service->users, hello.user, &user) ||
	    !relay_hello_verify(&hello, user.key, o->conf->id, c->salt)) {
		session_error(&c->session, 1045, "28000",
			      "Access denied: the proxy's key is not that of a user");
		c->session.closing = true;
	} else if (!(c->proxied = calloc(1, sizeof *c->proxied))) {
		conn_drop(c);
	} else {
		c->proxied->proxy = user;
		buf_init(&c->proxied->items, RELAY_BYTES_MAX);
		buf_init(&c->proxied->positions, KEEP_BYTES);
		buf_init(&c->proxied->values, RELAY_BYTES_MAX);
		packet_in_init(&c->relay, RELAY_BYTES_MAX);
		c->expects_relay = true;
		become_spare(c);
	}
	return true;
}

void proxied_free(struct mysql_conn *c)
{
	end_session(c);
	buf_done(&c->proxied->items);
	buf_done(&c->proxied->positions);
	buf_done(&c->proxied->values);
	packet_in_done(&c->relay);
	free(c->proxied);
}

static void take_positions(struct mysql_conn *c, struct slice positions)
{
	struct proxied *p = c->proxied;
	struct relay_position at;

	for (struct rd r = rd_of(positions); relay_position_next(&r, &at) && has_keys(c);) {
		if (at.index <= p->known[at.group] ||
		    at.seal != ticket_seal_position(&p->keys, at.group, at.index))
			continue;
		p->known[at.group] = at.index;
		service_saw(c->server->o.service, at.group, at.index);
	}
}

/* Without a quorum a client can still log in, as it can without a proxy. */
static void await_login(struct mysql_session *s, const struct err *failure)
{
	struct mysql_conn *c = conn_of(s);

	(void)failure;
	c->packets.number = c->proxied->resume.kind ? 1 : 0;
	if (!c->proxied->resume.kind)
		login_greet(c);
	put_done(c);
}

/* The account may have just been created through the same proxy. */
static void begin_login(struct mysql_conn *c)
{
	if (local_applied(c->server->o.service, 0) < c->proxied->known[0])
		takeover_catch_up(&c->session, CATCH_UP_MS, await_login);
	else
		await_login(&c->session, NULL);
}

static void taken_over(struct mysql_session *s, const struct err *failure)
{
	if (failure)
		refuse(conn_of(s), RELAY_UNAVAILABLE, failure->text);
	else
		put_done(conn_of(s));
}

/* All but the first, which is the ticket. */
static bool restore_items(struct mysql_conn *c, struct slice items)
{
	struct proxied *p = c->proxied;
	struct rd r = rd_of(items);
	uint64_t key, previous = SAVED_TICKET;
	struct restoring restoring = {0};
	struct slice value;

	relay_item_next(&r, &key, &value);
	for (; relay_item_next(&r, &key, &value); previous = key)
		if (key <= previous || !ticket_open_item(&p->keys, key, &value) ||
		    !saved_restore(&c->session, &restoring, key, value))
			return false;
	if (!saved_restored(&c->session, &restoring))
		return false;
	c->session.client->variables_changed(&c->session);
	return rd_end(&r);
}

static void resume_session(struct mysql_session *s, const struct err *failure)
{
	struct mysql_conn *c = conn_of(s);
	struct proxied *p = c->proxied;
	enum takeover_command command = p->resume.flags & RELAY_ABANDONED ? TAKEOVER_ABANDONED
					: p->resume.flags & RELAY_REPEATS ? TAKEOVER_REPEATED
									  : TAKEOVER_IDLE;

	if (failure)
		refuse(c, RELAY_UNAVAILABLE, failure->text);
	else if (!login_with_ticket(c, &p->ticket))
		refuse(c, RELAY_CLOSED, "its account has changed, or does not match at this node");
	else if (!restore_items(c, p->resume.items))
		refuse(c, RELAY_CLOSED, "its state cannot be restored");
	else
		takeover_begin(s, p->ticket.client, command, taken_over);
	buf_done(&c->relay.payload);
}

/* Leaves the session with the keys that fit. */
static bool open_ticket(struct mysql_conn *c, struct slice sealed)
{
	struct users *users = c->server->o.service->users;
	struct proxied *p = c->proxied;
	uint8_t secrets[TICKET_SECRETS][LOGIN_TOKEN_KEY_BYTES];
	unsigned n = users_ticket_secrets(users, secrets);

	for (unsigned i = 0; i < n; i++) {
		struct slice value = sealed;
		derive_keys(c, secrets[i]);
		if (!ticket_open_item(&p->keys, SAVED_TICKET, &value))
			continue;
		/* This node, or the one that sealed the ticket, uses the new secret. */
		if (i == TICKET_ALSO_VALID)
			users_ticket_switch(users);
		return ticket_get(value, &p->ticket);
	}
	return false;
}

static void resume(struct mysql_conn *c, const struct relay_message *m)
{
	struct proxied *p = c->proxied;
	struct rd r = rd_of(m->items);
	struct slice value;
	uint64_t key;

	if (!has_tickets(c)) {
		refuse(c, RELAY_UNAVAILABLE, "it has not caught up with the cluster");
	} else if (!relay_item_next(&r, &key, &value) || !open_ticket(c, value)) {
		refuse(c, RELAY_CLOSED, "its ticket is not valid in this cluster");
	} else if (p->ticket.until_s < clock_wall_us() / 1000000) {
		refuse(c, RELAY_CLOSED, "its ticket has expired; check the nodes' clocks");
	} else {
		p->resume = *m;
		login_resume(c, &p->ticket, m->flags & RELAY_IN_LOGIN);
		if (p->ticket.account[0])
			takeover_catch_up(&c->session, 0, resume_session);
		else
			begin_login(c);
	}
}

/* true: the proxy must go on with a new connection, if it has a valid key. */
static bool refuse_old_key(struct mysql_conn *c)
{
	struct mysql_session *s = &c->session;
	struct proxied *p = c->proxied;
	uint64_t now_ms = clock_mono_ms();
	struct conf_user user;

	if (now_ms - p->key_valid_ms < KEY_CHECK_MS)
		return false;
	if (users_find(c->server->o.service->users, p->proxy.name, &user) &&
	    memcmp(user.key, p->proxy.key, sizeof user.key) == 0) {
		p->key_valid_ms = now_ms;
		return false;
	}
	if ((s->in_transaction || is_pinned(c)) && now_ms - p->key_valid_ms < KEY_GRACE_MS)
		return false;
	refuse(c, RELAY_UNAVAILABLE, "the proxy's key has been revoked or replaced");
	return true;
}

static void begin_session(struct mysql_conn *c, const struct relay_message *m)
{
	struct mysql_session *s = &c->session;
	struct proxied *p = c->proxied;

	slice_copy(m->text, s->host, RELAY_HOST_MAX);
	s->host[strspn(s->host, "0123456789.:abcdefghijklmnopqrstuvwxyz")] = 0;
	s->connection = RELAY_ID_FIRST + m->connection % RELAY_ID_FIRST;
	s->failover = &p->failover;
	s->saved = &p->saved;
	saved_init(s->saved, put_item);
	replayable_init(&p->failover.replayable, m->flags & RELAY_REPLAYS);
	session_new_command(s);
	conn_begin_login(c);
	c->server->proxied_n++;
	take_positions(c, m->positions);
	if (refuse_old_key(c))
		return;
	if (c->server->o.service->draining)
		refuse(c, RELAY_UNAVAILABLE, "it is stopping");
	else if (m->kind == RELAY_OPEN)
		begin_login(c);
	else
		resume(c, m);
}

/* --- messages from the proxy --- */

/* The record stays the present one, since it says what a further takeover must fence. */
static void rewind_session(struct mysql_conn *c, struct slice items)
{
	struct failover_record *r = &c->proxied->failover.record, present = *r;

	replayable_rewind(&c->session);
	login_variables(c);
	bool restored = restore_items(c, items);
	replayable_begin(&c->session, r->transaction == FAILOVER_EMPTY, restored);
	*r = present;
	put_done(c);
}

static void take_replay(struct mysql_conn *c, struct relay_message *m)
{
	if (m->kind == RELAY_REWIND) {
		rewind_session(c, m->items);
	} else if (m->kind == RELAY_VALUES) {
		bool valid = ticket_open_values(&c->proxied->keys, &m->values);
		replayable_expect(&c->session, valid ? &m->values : NULL);
	} else {
		replayable_finish(&c->session);
		put_done(c);
	}
}

static bool is_expected(const struct mysql_conn *c, enum relay_kind kind)
{
	if (c->session.state == SESSION_NOTIFIES)
		return kind == RELAY_ACKNOWLEDGE;
	if (c->phase == PHASE_SPARE)
		return kind == RELAY_OPEN || kind == RELAY_RESUME;
	if (kind == RELAY_REWIND)
		return c->session.loss && !c->proxied->responds && !c->changing &&
		       c->proxied->failover.replayable.wanted;
	if (kind == RELAY_VALUES || kind == RELAY_REPLAYED)
		return c->proxied->failover.replayable.replaying && !c->proxied->responds;
	return kind == RELAY_PACKET || (kind == RELAY_RELEASE && !c->proxied->responds &&
					!c->changing && !c->session.in_transaction);
}

bool proxied_take(struct mysql_conn *c)
{
	struct relay_message m;
	bool valid = relay_decode(buf_slice(&c->relay.payload), &m) && is_expected(c, m.kind);

	c->relay.payload.len = 0; /* the bytes stay until the next message is read */
	if (!valid) {
		conn_drop(c);
	} else if (m.kind == RELAY_PACKET) {
		take_positions(c, m.positions);
		login_take_proxy_tls(c, &m, c->proxied->proxy.role);
		c->expects_relay = refuse_old_key(c);
	} else if (m.kind == RELAY_ACKNOWLEDGE) {
		c->proxied->notified = false;
		c->session.state = SESSION_SUBMITS;
	} else if (m.kind == RELAY_RELEASE) {
		become_spare(c);
	} else if (m.kind >= RELAY_REWIND) {
		take_replay(c, &m);
	} else {
		begin_session(c, &m);
	}
	return c->expects_relay;
}

void proxied_note_packet(struct mysql_conn *c)
{
	const struct buf *payload = &c->in.payload;

	c->expects_relay = true;
	c->proxied->responds |= !c->whole || c->phase != PHASE_READY || payload->len == 0 ||
				!relay_is_unanswered(payload->data[0], c->proxied->flags);
}
