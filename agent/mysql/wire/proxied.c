/* The proxy's messages to a node. */
#include "agent/mysql/wire/proxied_state.h"

#include "agent/request/base/sessions.h"

#include <stdlib.h>

#define KEY_GRACE_MS 5000 /* for a transaction, since the key may only have been rotated */
#define CATCH_UP_MS 500	  /* a login then goes on with the users that this node knows */

/* kind: RELAY_CLOSED or RELAY_UNAVAILABLE. */
static void refuse(struct mysql_conn *c, enum relay_kind kind, const char *why)
{
	proxied_put_message(c, (struct relay_message){.kind = kind, .text = slice_str(why)});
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
	proxied_put_message(c, (struct relay_message){.kind = RELAY_READY});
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
		buf_init(&c->proxied->positions, PROXIED_KEEP_BYTES);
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

	for (struct rd r = rd_of(positions); relay_position_next(&r, &at) && proxied_has_keys(c);) {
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
	proxied_put_done(c);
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
		proxied_put_done(conn_of(s));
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

/* Tries each secret on the sealed ticket. On success the session keeps the keys that opened it. */
static bool open_ticket(struct mysql_conn *c, struct slice sealed)
{
	struct users *users = c->server->o.service->users;
	struct proxied *p = c->proxied;
	uint8_t secrets[TICKET_SECRETS][LOGIN_TOKEN_KEY_BYTES];
	unsigned n = users_ticket_secrets(users, secrets);

	for (unsigned i = 0; i < n; i++) {
		struct slice value = sealed;
		proxied_derive_keys(c, secrets[i]);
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

	if (!proxied_has_tickets(c)) {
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

	if (now_ms - p->key_valid_ms < PROXIED_KEY_CHECK_MS)
		return false;
	if (users_find(c->server->o.service->users, p->proxy.name, &user) &&
	    memcmp(user.key, p->proxy.key, sizeof user.key) == 0) {
		p->key_valid_ms = now_ms;
		return false;
	}
	if ((s->in_transaction || proxied_is_pinned(c)) && now_ms - p->key_valid_ms < KEY_GRACE_MS)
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
	saved_init(s->saved, proxied_put_item);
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

/* Restores the session from `items`, for a replay. The current failover record is kept, since it
 * says what a further takeover must fence. */
static void rewind_session(struct mysql_conn *c, struct slice items)
{
	struct failover_record *r = &c->proxied->failover.record, present = *r;

	replayable_rewind(&c->session);
	login_variables(c);
	bool restored = restore_items(c, items);
	replayable_begin(&c->session, r->transaction == FAILOVER_EMPTY, restored);
	*r = present;
	proxied_put_done(c);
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
		proxied_put_done(c);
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
