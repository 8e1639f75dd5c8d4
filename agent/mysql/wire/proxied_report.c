/* The node's messages to a proxy, and the keys that seal them. */
#include "agent/mysql/wire/proxied_state.h"

#include "agent/request/report/status.h"

#define ADVANCES_PER_TURNOVER 4 /* of a namespace's table of clients */

void proxied_derive_keys(struct mysql_conn *c, const uint8_t *secret)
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
	proxied_derive_keys(c, secret);
	return true;
}

bool proxied_has_keys(struct mysql_conn *c)
{
	if (!c->proxied->keys.incarnation)
		update_keys(c);
	return c->proxied->keys.incarnation != 0;
}

/* true: the secret was replaced, so the caller must send the ticket and all items again. */
static bool needs_new_seals(struct mysql_conn *c, uint64_t now_ms)
{
	if (clock_elapsed(c->proxied->secret_checked_ms, now_ms) < PROXIED_KEY_CHECK_MS ||
	    c->proxied->failover.replayable.replaying)
		return false;
	c->proxied->secret_checked_ms = now_ms;
	if (!update_keys(c))
		return false;
	saved_touch_all(&c->session);
	return true;
}

bool proxied_has_tickets(struct mysql_conn *c)
{
	return proxied_has_keys(c) && local_feature_on(c->server->o.service, FEATURE_PROXY);
}

/* --- messages to the proxy --- */

void proxied_put_message(struct mysql_conn *c, struct relay_message m)
{
	struct proxied *p = c->proxied;

	m.items = buf_slice(&p->items);
	m.positions = buf_slice(&p->positions);
	m.values = buf_slice(&p->values);
	relay_put(&c->out, &m);
	if (!buf_ok(&p->items) || !buf_ok(&p->positions) || !buf_ok(&p->values) ||
	    p->saved.failed || !buf_ok(&c->out))
		conn_drop(c);
	buf_trim(&p->values, PROXIED_KEEP_BYTES);
	buf_trim(&p->items, PROXIED_KEEP_BYTES);
	buf_clear(&p->positions);
}

void proxied_put_item(struct mysql_session *s, uint64_t key, struct slice value)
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
	buf_init(&value, PROXIED_KEEP_BYTES);
	ticket_put(&p->ticket, &value);
	proxied_put_item(&c->session, SAVED_TICKET, buf_slice(&value));
	p->items.failed |= !buf_ok(&value);
	buf_done(&value);
}

static void put_positions(struct mysql_conn *c)
{
	const struct service *svc = c->server->o.service;
	struct proxied *p = c->proxied;

	for (uint32_t group = 0; group < svc->groups_n && proxied_has_keys(c); group++) {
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

bool proxied_is_pinned(struct mysql_conn *c)
{
	return c->session.saved->unfinished_n || failover_is_pinned(&c->session);
}

void proxied_put_done(struct mysql_conn *c)
{
	struct mysql_session *s = &c->session;
	struct proxied *p = c->proxied;
	bool tickets = proxied_has_tickets(c), logged_in = c->phase == PHASE_READY;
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
		   (!tickets || proxied_is_pinned(c) ? RELAY_PINNED : 0);
	if (!logged_in && login_needs_proxy_tls(c))
		p->flags |= RELAY_OFFER_TLS;
	enum relay_replay replay =
		replayable_end_command(s, was_pinned || p->flags & RELAY_PINNED, &p->values);
	ticket_seal_values(&p->keys, &p->values);
	proxied_put_message(c, (struct relay_message){.kind = RELAY_DONE,
						      .flags = p->flags,
						      .replay = replay,
						      .group = group_of(c)});
}

static void put_record(struct mysql_conn *c, enum relay_kind kind, uint8_t flags)
{
	if (c->proxied->ticket_ms)
		saved_put_record(&c->session);
	proxied_put_message(c, (struct relay_message){.kind = kind, .flags = flags});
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
		proxied_put_message(c, (struct relay_message){.kind = RELAY_CLOSED});
	} else if (c->phase != PHASE_READY) {
		proxied_put_message(c, (struct relay_message){.kind = RELAY_MORE});
	} else {
		failover_command_ended(s);
		proxied_put_done(c);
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
	proxied_put_message(c, (struct relay_message){.kind = RELAY_RENEWAL});
	return true;
}

bool proxied_report_loss(struct mysql_conn *c)
{
	bool is_idle = c->phase == PHASE_READY && !c->session.closing && !c->proxied->responds;
	enum relay_replay news = is_idle ? replayable_check(&c->session) : RELAY_REPLAY_NONE;

	if (news)
		proxied_put_message(c,
				    (struct relay_message){.kind = RELAY_RENEWAL, .replay = news});
	return news != RELAY_REPLAY_NONE;
}
