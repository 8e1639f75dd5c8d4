#include "console/proxy/session.h"

#include "common/sql_token.h"

#define KEEP_BYTES 4096
#define MOVE_EVERY_MS 1000 /* a client may keep changing between databases */
#define ABANDONED_MS 500   /* after which the node learns that a command's client has left */
/* A command that has been sent waits this many times request_ms, unless all nodes are hopeless. */
#define PATIENCE 6
#define STREAMING_MS 500 /* a node that has sent data so recently is not given up */

static uint64_t now_of(const struct proxy_session *s)
{
	return s->proxy->nodes.now_ms;
}

void proxy_session_init(struct proxy_session *s, struct proxy *proxy, int take_fd)
{
	s->proxy = proxy;
	proxy_client_init(&s->client, take_fd, now_of(s));
	s->client.endpoint.owner = s;
	s->command = (struct proxy_command){.pending = true, .since_ms = now_of(s)};
	replay_init(&s->replay, &proxy->replays, &s->items);
	buf_init(&s->journal, RELAY_BYTES_MAX);
	buf_init(&s->held, 2 * SESSION_HOLD_BYTES);
}

void proxy_session_done(struct proxy_session *s)
{
	backend_free(s->backend);
	passthrough_done(&s->passthrough);
	proxy_client_done(&s->client);
	replay_done(&s->replay);
	items_done(&s->items);
	buf_done(&s->journal);
	buf_done(&s->held);
}

bool proxy_session_is_at_rest(const struct proxy_session *s)
{
	return s->flags == RELAY_LOGGED_IN && !s->command.pending && !s->login_steps;
}

bool proxy_session_is_held_up(const struct proxy_session *s)
{
	return s->command.pending && (!s->attached || s->yields_until_ms);
}

/* --- changing nodes --- */

/* The log positions that the session's node has not been sent yet; valid until the next call. */
static struct slice new_positions(struct proxy_session *s)
{
	struct buf *b = &s->proxy->scratch;

	buf_clear(b);
	positions_put(&s->proxy->positions, &s->positions_version, b);
	s->client.closing |= !buf_ok(b);
	return buf_slice(b);
}

static void attach(struct proxy_session *s, struct backend *take_backend)
{
	struct relay_message m = {.kind = s->greeted ? RELAY_RESUME : RELAY_OPEN,
				  .connection = s->id,
				  .text = slice_str(s->host)};
	struct buf items;

	s->backend = take_backend;
	s->backend->endpoint.owner = s;
	if (s->backend->legacy) {
		s->attached = true;
		s->flags = RELAY_PINNED;
		s->command = (struct proxy_command){0};
		return;
	}
	s->positions_version = 0;
	m.positions = new_positions(s);
	m.flags = s->abandoned ? RELAY_ABANDONED : s->command.tries ? RELAY_REPEATS : 0;
	m.flags |= s->proxy->replays.on ? RELAY_REPLAYS : 0;
	m.flags |= s->login_steps ? RELAY_IN_LOGIN : 0;
	buf_init(&items, RELAY_BYTES_MAX);
	s->client.closing |= !replay_put_items(&s->replay, &items);
	m.items = buf_slice(&items);
	if (!s->client.closing)
		backend_send(s->backend, &m);
	buf_done(&items);
}

static void detach(struct proxy_session *s, bool reusable)
{
	if (reusable)
		nodes_release(&s->proxy->nodes, s->backend);
	else
		backend_free(s->backend);
	s->backend = NULL;
	s->attached = false;
	s->journal_sent = s->steps_seen = 0;
	replay_interrupt(&s->replay);
	buf_trim(&s->held, KEEP_BYTES);
}

static struct proxy_node *best_node(const struct proxy_session *s)
{
	return nodes_choose(&s->proxy->nodes, s->group ? s->group : s->proxy->usual_group,
			    !s->greeted);
}

static bool find_node(struct proxy_session *s)
{
	struct proxy_nodes *nodes = &s->proxy->nodes;
	struct proxy_node *node = best_node(s);

	/* A node needs a quorum to take over a logged-in session, so a leaderless one is tried only
	 * if the client is waiting for a response. */
	if (!node || (s->flags & RELAY_LOGGED_IN && node->seen.state == WATCH_LEADERLESS &&
		      (!s->command.pending || nodes_are_hopeless(nodes))))
		return false;
	struct backend *b = nodes_take(nodes, node);
	if (b)
		attach(s, b);
	return b != NULL;
}

/* A session at rest leaves a node that does not serve. It moves to a merely better one only before
 * a command, and once a connection is ready. */
static void consider_moving(struct proxy_session *s, bool has_command)
{
	struct proxy_nodes *nodes = &s->proxy->nodes;
	struct backend *b = NULL;

	if (!s->attached || !proxy_session_is_at_rest(s))
		return;
	const struct proxy_node *now = nodes_find(nodes, s->backend->node);
	struct proxy_node *better = nodes_choose_better(nodes, s->group, s->backend->node);
	bool must = !now || now->seen.state == WATCH_STOPPING ||
		    (better && now->seen.state > (has_command ? WATCH_READY : WATCH_LEADERLESS));
	if (!must && (!better || !has_command || now_of(s) - s->moved_ms < MOVE_EVERY_MS ||
		      !(b = nodes_take(nodes, better))))
		return;
	s->proxy->counters->moves++;
	s->moved_ms = now_of(s);
	detach(s, true);
	if (b)
		attach(s, b);
}

static void close_lost(struct proxy_session *s, struct slice why)
{
	static struct log_limit limit;
	uint64_t left_out;

	s->client.closing = true;
	s->proxy->counters->lost++;
	if (log_allowed(&limit, &left_out))
		log_warn("proxy",
			 "closed connection %u from %s, which cannot move to another node: %.*s "
			 "(%llu similar suppressed)",
			 s->id, s->host, (int)why.n, (const char *)why.p,
			 (unsigned long long)left_out);
}

static void lose_node(struct proxy_session *s, const char *why)
{
	struct proxy_command *command = &s->command;
	bool was_attached = s->attached;

	nodes_blame(&s->proxy->nodes, s->backend->node, why);
	detach(s, false);
	if (!was_attached)
		return;
	if (command->half_delivered) {
		close_lost(s, slice_str("it has received a part of a result"));
	} else if (s->flags & RELAY_PINNED) {
		close_lost(s, slice_str("it held a lock, a temporary table or a cursor, or the "
					"cluster is below feature level 4"));
	} else {
		s->proxy->counters->failovers++;
		command->since_ms = now_of(s);
		command->doomed = command->has_file || command->tries >= SESSION_TRIES_MAX;
		s->abandoned = command->doomed;
		if (command->tries >= SESSION_TRIES_MAX)
			replay_prevent(&s->replay, REPLAY_INTERRUPTED);
	}
}

/* Whether the connection can stay open after this command is dropped. Not so for COM_STMT_EXECUTE,
 * for example: the client assumes that the server has received the parameter types. */
static bool may_be_dropped(uint8_t code)
{
	return code == COM_QUERY || code == COM_PING || code == COM_INIT_DB ||
	       code == COM_STMT_PREPARE;
}

static void fail_command(struct proxy_session *s)
{
	const struct proxy_nodes *nodes = &s->proxy->nodes;
	const struct proxy_command *command = &s->command;
	bool unknown = command->tries && !command->reads &&
		       (command->code == COM_QUERY || command->code == COM_STMT_EXECUTE);

	/* After this error the client may consider its transaction ended, especially after a COMMIT
	 * or ROLLBACK, so it must not be replayed. */
	if (s->flags & RELAY_IN_TRANSACTION)
		replay_prevent(&s->replay, REPLAY_INTERRUPTED);
	if (command->aborted)
		proxy_client_error(&s->client, 1213, "40001",
				   "The transaction was rolled back, because its leader failed and "
				   "no other could take over; try restarting transaction");
	else if (unknown)
		proxy_client_error(&s->client, 1105, "HY000",
				   "Outcome unknown: the statement's node was lost, and %s; check "
				   "the data before repeating it. Last problem: %s",
				   command->doomed ? "the proxy cannot repeat it"
						   : "no other node could take over",
				   nodes->problem);
	else
		proxy_client_error(
			&s->client, 1290, "HY000",
			"The proxy has no node that can serve this connection; see 'drover "
			"status'%s%s",
			nodes->problem[0] ? ". Last problem: " : "", nodes->problem);
	if (command->tries && !s->attached) {
		s->abandoned = true;
		detach(s, false); /* a node that is taking over expects the command */
	}
	s->proxy->counters->failed++;
	s->client.closing |= !may_be_dropped(command->code);
	buf_cut(&s->journal, command->at);
	s->command = (struct proxy_command){0};
}

/* --- from the node --- */

static void deliver(struct proxy_session *s)
{
	if (s->held.len)
		s->client.active_ms = now_of(s);
	proxy_client_send(&s->client, &s->held);
	buf_clear(&s->held);
}

static void end_response(struct proxy_session *s)
{
	deliver(s);
	buf_trim(&s->held, KEEP_BYTES);
	s->command = (struct proxy_command){0};
}

/* Sends what replay.h has put into the scratch buffer, unless the session is ready to go on. */
static void send_replay(struct proxy_session *s)
{
	if (s->replay.phase)
		endpoint_send_buf(&s->backend->endpoint, &s->proxy->scratch);
	else if (s->proxy->replays.awaited_n)
		s->yields_until_ms = now_of(s) + SESSION_YIELD_MS;
}

static void take_replayed(struct proxy_session *s, const struct relay_message *m)
{
	buf_clear(&s->proxy->scratch);
	if (replay_continue(&s->replay, m, buf_slice(&s->held), &s->proxy->scratch))
		send_replay(s);
	else
		detach(s, false);
	buf_trim(&s->held, KEEP_BYTES);
}

/* Handles a live node's report that it has lost the transaction. true: the session has left the
 * node, so that the transaction can be fenced and then replayed. */
static bool leaves_for_replay(struct proxy_session *s, const struct relay_message *m)
{
	struct proxy_command *command = &s->command;

	/* A RELAY_RENEWAL is ignored while a command is pending, whose response will report the
	 * loss. */
	if (m->replay != RELAY_REPLAY_LOST || !s->attached || s->replay.phase ||
	    (m->kind == RELAY_RENEWAL && command->pending))
		return false;
	if (command->half_delivered || command->tries >= SESSION_TRIES_MAX)
		replay_prevent(&s->replay, REPLAY_INTERRUPTED);
	if (!replay_is_possible(&s->replay) || command->has_file)
		return false;
	command->since_ms = now_of(s);
	command->aborted = command->pending;
	detach(s, false);
	return true;
}

static void take_done(struct proxy_session *s, const struct relay_message *m)
{
	bool resumed = !s->attached && s->greeted;

	if (!s->greeted)
		proxy_client_greet(&s->client, watch_offer(s->proxy->nodes.watch),
				   m->flags & RELAY_OFFER_TLS, &s->held);
	if (m->group && m->group != s->group)
		s->proxy->usual_group = m->group;
	s->flags = m->flags;
	s->group = m->group;
	s->attached = s->greeted = true;
	s->abandoned = false;
	if (resumed) {
		buf_clear(&s->proxy->scratch);
		replay_resumed(&s->replay, m, &s->proxy->scratch);
		send_replay(s);
		return;
	}
	end_response(s);
	buf_trim(&s->journal, KEEP_BYTES);
	s->journal_sent = s->login_steps = s->steps_seen = 0;
	s->client.closing |= s->proxy->hurries && proxy_session_is_at_rest(s);
}

static void take_login_step(struct proxy_session *s)
{
	if (++s->steps_seen <= s->login_steps) { /* an earlier node has sent this step already */
		buf_clear(&s->held);
		return;
	}
	s->login_steps++;
	end_response(s);
}

static void take_message(struct proxy_session *s, const struct relay_message *m)
{
	char why[ERR_TEXT_MAX];

	if (s->backend->released) {
		s->backend->released = m->kind != RELAY_READY;
		buf_clear(&s->held);
		return;
	}
	positions_update(&s->proxy->positions, m->positions);
	if (leaves_for_replay(s, m))
		return;
	if (m->kind == RELAY_DONE && s->attached && !s->replay.phase)
		replay_note_command(&s->replay, m, buf_slice(&s->journal), buf_slice(&s->held));
	if (!replay_update_items(&s->replay, m->items)) {
		close_lost(s, slice_str("there is no memory for its state"));
		return;
	}
	switch (m->kind) {
	case RELAY_DONE:
		if (s->replay.phase)
			take_replayed(s, m);
		else
			take_done(s, m);
		break;
	case RELAY_MORE:
		take_login_step(s);
		break;
	case RELAY_FILE:
		if (s->replay.phase) { /* the first run had no LOAD DATA */
			replay_prevent(&s->replay, REPLAY_DIFFERENT);
			detach(s, false);
			break;
		}
		s->flags |= m->flags;
		s->command.has_file = s->command.receives_file = true;
		deliver(s);
		break;
	case RELAY_NOTICE:
		if (!s->replay.phase)
			s->command.reads = false;
		backend_send(s->backend, &(struct relay_message){.kind = RELAY_ACKNOWLEDGE});
		break;
	case RELAY_RENEWAL:
		if (m->replay == RELAY_REPLAY_EXPIRED)
			replay_prevent(&s->replay, REPLAY_EXPIRED);
		break;
	case RELAY_CLOSED:
		if (m->text.n)
			close_lost(s, m->text);
		if (!s->replay.phase)
			deliver(s);
		detach(s, false);
		s->client.closing = true;
		break;
	default:
		slice_copy(m->text, why, sizeof why);
		lose_node(s, why);
		break;
	}
}

static bool from_node(struct proxy_session *s)
{
	uint8_t data[PROXY_READ_BYTES];
	struct relay_message m;
	int rc = 0;

	if (endpoint_is_blocked(&s->client.endpoint))
		return false;
	ssize_t n = endpoint_receive(&s->backend->endpoint, data, sizeof data);
	if (n < 0)
		lose_node(s, "the connection was lost");
	if (n <= 0)
		return n < 0;
	struct slice in = slice_of(data, (size_t)n);
	while (s->backend && (rc = splitter_feed(&s->backend->splitter, &in, &s->held, &m)) == 1)
		take_message(s, &m);
	if (rc < 0) {
		lose_node(s, "its response is malformed, or the proxy has no memory for it");
	} else if (s->command.half_delivered || s->held.len >= SESSION_HOLD_BYTES) {
		replay_note_part(&s->replay, buf_slice(&s->held));
		if (s->replay.phase) {
			buf_clear(&s->held);
		} else {
			s->command.half_delivered = true;
			deliver(s);
		}
	}
	return true;
}

/* --- from the client --- */

static void add_to_journal(struct proxy_session *s, const struct whole_packet *p)
{
	struct relay_message m = {.kind = RELAY_PACKET, .positions = new_positions(s)};

	proxy_client_describe_tls(&s->client, p, &m);
	relay_put(&s->journal, &m);
	buf_append(&s->journal, p->frames.p, p->frames.n);
	if (buf_ok(&s->journal))
		return;
	proxy_client_error(&s->client, 1153, "08S01", PACKET_TOO_LARGE);
	s->client.closing = true;
}

static void take_file_packet(struct proxy_session *s, const struct whole_packet *p)
{
	s->command.receives_file = p->payload.n > 0;
	if (s->command.doomed)
		return;
	buf_cut(&s->journal, s->journal_sent = s->command.at);
	add_to_journal(s, p);
}

/* A SELECT counts as a read. If it writes after all, by a stored function or a later statement, the
 * node sends RELAY_NOTICE first. */
static bool is_select(uint8_t code, struct slice payload)
{
	if (code != COM_QUERY)
		return false;
	struct slice sql = slice_from(payload, 1);
	/* MySQL executes comments that begin with '!'. */
	return !memchr(sql.p, '!', token_skip_space(sql, 0)) &&
	       token_is_word(token_peek(sql, 0), "SELECT");
}

static void take_packet(struct proxy_session *s, const struct whole_packet *p)
{
	bool is_command = s->flags & RELAY_LOGGED_IN && !s->login_steps && p->payload.n;
	uint8_t code = is_command ? p->payload.p[0] : 0;

	if (code == COM_QUIT) {
		s->client.closing = true;
		return;
	}
	s->proxy->counters->commands += is_command;
	consider_moving(s, true);
	if (!relay_is_unanswered(code, s->flags))
		s->command = (struct proxy_command){.pending = true,
						    .code = code,
						    .reads = is_select(code, p->payload),
						    .at = s->journal.len,
						    .since_ms = now_of(s)};
	add_to_journal(s, p);
}

static bool from_client(struct proxy_session *s)
{
	struct whole_packet p;

	if ((s->command.pending && !s->command.receives_file) || s->client.closing ||
	    endpoint_is_blocked(&s->client.endpoint) ||
	    (s->backend && endpoint_is_blocked(&s->backend->endpoint)) ||
	    !proxy_client_peek(&s->client, s->proxy->nodes.view.request_bytes, now_of(s), &p))
		return false;
	if (s->command.receives_file)
		take_file_packet(s, &p);
	else
		take_packet(s, &p);
	proxy_client_consume(&s->client, &p);
	return true;
}

static void to_node(struct proxy_session *s)
{
	struct proxy_command *command = &s->command;

	if (!s->proxy->replays.awaited_n || now_of(s) >= s->yields_until_ms)
		s->yields_until_ms = 0;
	if (!s->attached || s->replay.phase || s->yields_until_ms || command->doomed ||
	    s->journal_sent == s->journal.len)
		return;
	command->aborted = false;
	if (command->pending && !command->has_file && command->tries++)
		s->proxy->counters->repeated++;
	endpoint_send(&s->backend->endpoint, slice_from(buf_slice(&s->journal), s->journal_sent));
	s->journal_sent = s->journal.len;
}

/* --- driving it --- */

static bool must_fail(const struct proxy_session *s)
{
	const struct proxy_nodes *nodes = &s->proxy->nodes;

	if (!s->command.pending || s->command.receives_file)
		return false;
	if (s->attached)
		return s->command.doomed;
	/* An unknown outcome is worse than waiting for a leader that is only busy. */
	unsigned patience = s->command.tries && !nodes_are_hopeless(nodes) ? PATIENCE : 1;
	if (now_of(s) - s->command.since_ms >= (uint64_t)patience * nodes->view.request_ms)
		return true;
	/* A login needs no quorum. */
	return !s->backend && nodes_are_hopeless(nodes) &&
	       (s->flags & RELAY_LOGGED_IN || !best_node(s));
}

static bool relay(struct proxy_session *s)
{
	bool active = s->backend ? from_node(s) : find_node(s);

	active |= from_client(s);
	if (s->client.closing)
		return false;
	if (must_fail(s)) {
		fail_command(s);
		return true;
	}
	to_node(s);
	return active;
}

bool proxy_session_step(struct proxy_session *s)
{
	bool active = false;

	endpoint_flush(&s->client.endpoint);
	if (s->backend)
		endpoint_flush(&s->backend->endpoint);
	s->client.closing |= s->client.endpoint.failed;
	if (!s->client.closing)
		active = s->backend && s->backend->legacy
				 ? passthrough_step(&s->passthrough, &s->client, s->backend,
						    &s->proxy->nodes)
				 : relay(s);
	if (s->client.closing && s->backend)
		detach(s, s->attached && proxy_session_is_at_rest(s));
	return active && !s->client.closing;
}

void proxy_session_check(struct proxy_session *s)
{
	uint64_t quiet_ms = now_of(s) - s->client.active_ms;
	bool waiting = s->command.pending || !s->attached || s->replay.phase;

	if (s->client.closing)
		return;
	if (proxy_client_is_too_slow(&s->client, now_of(s)) ||
	    (s->command.pending && s->client.endpoint.hung_up && quiet_ms >= ABANDONED_MS))
		s->client.closing = true;
	else if (s->backend && !(s->attached && proxy_session_is_at_rest(s)) &&
		 quiet_ms >= STREAMING_MS &&
		 nodes_has_failed(&s->proxy->nodes, s->backend->node, waiting))
		lose_node(s, "it does not respond, or is cut off from the leader");
	else
		consider_moving(s, false);
}
