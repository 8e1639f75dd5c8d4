#include "agent/mysql/wire/serve.h"

#include "agent/mysql/wire/accept.h"
#include "agent/mysql/wire/command.h"
#include "agent/mysql/wire/cursor.h"
#include "agent/mysql/wire/login.h"
#include "agent/mysql/wire/reply.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "agent/request/local_node.h"
#include "common/clock.h"
#include "common/strand.h"

#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <unistd.h>

#define SWEEP_MS 1000
#define AGREE_MS 3000
#define AGREE_STEP_MS 20
#define ABANDONED_MS 500 /* a query that runs for longer ends when its client disconnects */
#define LOGIN_MS 10000
#define DRAIN_MS 2000
#define PACKET_MS 30000 /* plus one second for each of: */
#define PACKET_BYTES_PER_S 16384
#define ALONE_MS 5    /* since another client's request */
#define CALM_EVENTS 4 /* at once; when there are more, this thread has enough to do */
#define REST_MS 2000  /* idle connections then free their buffers */

/* The connection whose request this thread is passing to the node. */
static _Thread_local struct mysql_conn *passing;

void serve_wake(struct mysql_server *s)
{
	uint64_t one = 1;

	/* The write fails only if the eventfd is already set. */
	if (write(s->wake, &one, sizeof one) < 0)
		return;
}

/* Any thread: gives the connection to the server's thread, which goes on in take_answers(). */
static void hand_back(void *conn)
{
	struct mysql_conn *c = conn;
	struct mysql_server *s = c->server;

	pthread_mutex_lock(&s->lock);
	bool first = !s->done;
	c->done_next = s->done;
	s->done = c;
	pthread_mutex_unlock(&s->lock);
	if (first)
		serve_wake(s);
}

/* This thread does the node's work for a request itself, if it has the time: else it goes on with
 * the others' requests, and the node's threads are woken. */
static void gather_if_calm(struct mysql_conn *c)
{
	struct mysql_server *s = c->server;

	if (s->latest != c)
		s->others_ms = c->session.since_ms;
	s->latest = c;
	s->alone = c->session.since_ms >= s->others_ms + ALONE_MS;
	/* Others may be waiting for a transaction's locks, so its step starts at once. */
	if (s->gathers || s->events_n > CALM_EVENTS || (c->session.open && !s->alone) ||
	    !turns_has_stand_in(&s->turns))
		return;
	s->gathers = true;
	strand_gather();
}

/* Writes responses, and the further portions of a result, until the socket takes no more. */
static void flush(struct mysql_conn *c)
{
	while (conn_write(c)) {
		if (c->session.state != SESSION_SENDS) {
			conn_written(c);
			return;
		}
		if (reply_rows(c))
			session_resume(&c->session);
	}
}

static void write_answer(struct mysql_conn *c)
{
	unsigned nothing_new = CONN_AWAY;

	flush(c);
	if (!session_streams(&c->session))
		session_end(c->session.listed);
	if (!c->session.lost && !c->session.closing && !c->readable && c->rest.len == 0 &&
	    c->session.state != SESSION_SUBMITS &&
	    atomic_compare_exchange_strong(&c->away, &nothing_new, 0))
		return;
	c->answered = true;
	hand_back(c);
}

/* Waking a client costs more than its answer, and much more if its processor has gone to sleep
 * since the last one woke: so this thread's answers leave together. */
static void write_unsent(struct mysql_server *s)
{
	struct mysql_conn *next = s->unsent;

	s->unsent = NULL;
	s->unsent_end = &s->unsent;
	for (struct mysql_conn *c = next; c; c = next) {
		next = c->done_next;
		write_answer(c);
	}
}

/* Any thread: the node has answered the connection's request. */
static void on_answer(void *conn, int status, struct slice body)
{
	struct mysql_conn *c = conn;
	struct mysql_server *s = c->server;

	if (!session_answered(&c->session, status, body)) {
		hand_back(c);
	} else if (passing != c) {
		write_answer(c);
	} else {
		if (!s->unsent)
			s->unsent_ms = clock_mono_ms();
		c->done_next = NULL;
		*s->unsent_end = c;
		s->unsent_end = &c->done_next;
	}
}

static void note_request(struct mysql_conn *c)
{
	c->queries = c->session.run.d.kind == PLAN_READ && c->session.run.purpose == FOR_QUERY;
}

/* From here on the connection belongs to another thread, unless this one answers it at once. */
static void submit(struct mysql_conn *c)
{
	note_request(c);
	atomic_store(&c->away, CONN_AWAY);
	gather_if_calm(c);
	passing = c;
	session_submit(&c->session, on_answer, c);
	passing = NULL;
}

/* The connection comes back in the next round. */
static void yield(struct mysql_conn *c)
{
	atomic_store(&c->away, CONN_AWAY);
	hand_back(c);
}

/* Without a thread, it tries again in the next round. */
static void move(struct mysql_conn *c)
{
	atomic_store(&c->away, CONN_AWAY);
	if (planners_add(&c->server->planners, c))
		return;
	c->answered = true;
	hand_back(c);
}

/* Does all that the connection allows now. Afterwards it may be freed, or another thread's. */
static void serve(struct mysql_conn *c)
{
	struct mysql_session *session = &c->session;
	int rc;

	flush(c);
	while ((rc = conn_read(c)) != 0) {
		if (rc < 0)
			command_refuse(c, rc);
		else
			command_take(c);
		flush(c);
	}
	session_update_list(session);
	if (session->lost && !session_is_busy(session) && !session_abandon(session))
		conn_free(c);
	else if (session->state == SESSION_SUBMITS)
		submit(c);
	else if (session->state == SESSION_YIELDS)
		yield(c);
	else if (session->state == SESSION_MOVES)
		move(c);
	else if (c->shaking && !session->lost && (c->readable || !c->secure))
		conn_shake(c, hand_back);
}

static void take_events(struct mysql_conn *c, uint32_t events)
{
	c->readable |= (events & ~(uint32_t)EPOLLOUT) != 0 || (events && c->shaking);
	c->writable |= (events & EPOLLOUT) != 0;
	c->input_ends |= (events & EPOLLRDHUP) != 0;
	if (events & (EPOLLHUP | EPOLLERR))
		conn_drop(c);
}

/* Returns false if another thread has the connection; the events are then left for it. */
static bool take_back(struct mysql_conn *c, uint32_t events)
{
	if (atomic_load(&c->away) && atomic_fetch_or(&c->away, events) & CONN_AWAY)
		return false;
	take_events(c, events | atomic_exchange(&c->away, 0));
	return true;
}

void serve_kill(struct mysql_session *session)
{
	atomic_store(&session->stop, true);
	/* If no other thread has the connection, the sweep closes it. */
	take_back(conn_of(session), EPOLLHUP);
}

void serve_moved(struct mysql_conn *c)
{
	struct mysql_server *s = c->server;
	struct mysql_session *session = &c->session;

	session_continue(session);
	if (session->state == SESSION_SUBMITS) { /* the node, too, reads all of the statement */
		note_request(c);
		planners_unlock(&s->planners);
		session_submit(session, on_answer, c);
		planners_lock(&s->planners);
	} else if (session->state == SESSION_SLEEPS) { /* it belongs to the server until it wakes */
		take_events(c, atomic_exchange(&c->away, 0) & ~CONN_AWAY);
		serve(c);
		serve_wake(s);
	} else {
		c->answered = true;
		hand_back(c);
	}
}

static void take_answers(struct mysql_server *s)
{
	pthread_mutex_lock(&s->lock);
	struct mysql_conn *c = s->done;
	s->done = NULL;
	pthread_mutex_unlock(&s->lock);
	while (c) {
		struct mysql_conn *next = c->done_next;
		bool answered = c->answered;
		c->answered = false;
		take_events(c, atomic_exchange(&c->away, 0) & ~CONN_AWAY);
		c->session.since_ms = clock_mono_ms();
		if (c->shaking)
			conn_shaken(c);
		else if (!answered)
			session_resume(&c->session);
		/* The statement may go on with another request. */
		if (c->session.state != SESSION_SUBMITS && !session_streams(&c->session))
			session_end(c->session.listed);
		serve(c);
		c = next;
	}
}

/* The value of a variable that counts seconds. */
static uint64_t limit_ms(const struct mysql_conn *c, const char *variable)
{
	struct value limit_s;
	bool set = variables_get(&c->session.variables, slice_str(variable), &limit_s) &&
		   limit_s.type == VALUE_INT && limit_s.i > 0;

	return set ? (uint64_t)limit_s.i * 1000 : UINT64_MAX;
}

/* --- what sessions may ask of the server --- */

static size_t unsent_bytes(struct mysql_session *session)
{
	return conn_of(session)->out.len - conn_of(session)->sent;
}

static bool on_other_thread(struct mysql_session *session)
{
	return atomic_load(&conn_of(session)->away);
}

static void lock_server(struct mysql_session *session)
{
	planners_lock(&conn_of(session)->server->planners);
}

static void unlock_server(struct mysql_session *session)
{
	planners_unlock(&conn_of(session)->server->planners);
}

static void wake(struct shared *shared)
{
	serve_wake((struct mysql_server *)((char *)shared - offsetof(struct mysql_server, shared)));
}

/* The kernel also gives up on a client that is alive but takes no data, so it must wait as long as
 * net_write_timeout allows. */
static void variables_changed(struct mysql_session *session)
{
	struct mysql_conn *c = conn_of(session);
	uint64_t ms = limit_ms(c, "net_write_timeout");
	int dead_ms = ms < SERVER_WRITE_MS ? SERVER_WRITE_MS : ms > INT_MAX ? INT_MAX : (int)ms;

	login_choose_charsets(session);
	if (!session->lost && (dead_ms > SERVER_WRITE_MS || c->patient))
		setsockopt(c->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &dead_ms, sizeof dead_ms);
	c->patient = dead_ms > SERVER_WRITE_MS;
}

const struct session_client serve_client = {
	.ok = reply_ok,
	.error = reply_error,
	.result = reply_result,
	.request_file = reply_request_file,
	.close_cursor = cursor_close,
	.variables_changed = variables_changed,
	.repeat_command = command_repeat,
	.unsent_bytes = unsent_bytes,
	.hung_up = conn_hung_up,
	.lock_server = lock_server,
	.unlock_server = unlock_server,
	.on_other_thread = on_other_thread,
	.kill = serve_kill,
	.wake = wake,
};

/* --- timeouts and the event loop --- */

static const char *overdue(const struct mysql_conn *c, uint64_t now_ms)
{
	uint64_t waited_ms = session_waited_ms(&c->session, now_ms);
	uint64_t packet_ms = PACKET_MS + c->in.payload.len * 1000 / PACKET_BYTES_PER_S;

	if (session_is_busy(&c->session) || c->session.lost)
		return NULL;
	if (c->phase != PHASE_READY && !c->drains)
		return now_ms - c->login_since_ms > LOGIN_MS ? "login timed out" : NULL;
	if (c->out.len > 0)
		return waited_ms > limit_ms(c, "net_write_timeout")
			       ? "the client is not reading its results (net_write_timeout)"
			       : NULL;
	if (c->drains)
		return waited_ms > DRAIN_MS ? "the client did not disconnect after an error" : NULL;
	if (c->packet_since_ms && now_ms - c->packet_since_ms > packet_ms)
		return "timed out receiving a packet";
	if (waited_ms > limit_ms(c, "wait_timeout"))
		return "idle for longer than wait_timeout";
	return NULL;
}

/* Nobody reads the socket during a request. As in MySQL, a write goes on without its client. */
static void cancel_if_abandoned(struct mysql_conn *c, uint64_t now_ms)
{
	struct mysql_session *s = &c->session;

	if (c->queries && atomic_load(&c->away) && session_waited_ms(s, now_ms) > ABANDONED_MS &&
	    conn_peer_closed(c))
		atomic_store(&s->stop, true);
}

static void sweep(struct mysql_server *s, uint64_t now_ms)
{
	static struct log_limit limit;
	uint64_t left_out;
	struct mysql_session *next;

	if (s->deaf)
		accept_listen_again(s);
	secure_port_look(s->secure);
	atomic_store(&s->shared.service->mysql_until_s, secure_port_until_s(s->secure));
	for (struct mysql_session *at = s->shared.first; at; at = next) {
		struct mysql_conn *c = conn_of(at);
		next = at->next;
		cancel_if_abandoned(c, now_ms);
		if (atomic_load(&c->away))
			continue;
		const char *why = overdue(c, now_ms);
		if (at->lost) {
			serve(c);
		} else if (why) {
			if (log_allowed(&limit, &left_out))
				log_info("mysql",
					 "closed connection %u from %s: %s (%llu similar "
					 "suppressed)",
					 at->id, at->host, why, (unsigned long long)left_out);
			conn_drop(c);
			serve(c);
		} else if (!session_is_busy(at) && c->out.len == 0 &&
			   session_waited_ms(at, now_ms) > REST_MS) {
			conn_rest(c, 0);
		}
	}
}

static void wake_sleepers(struct mysql_server *s, uint64_t now_ms)
{
	struct mysql_session *next;

	if (now_ms < s->shared.wake_ms)
		return;
	s->shared.wake_ms = UINT64_MAX;
	for (struct mysql_session *at = s->shared.first; at; at = next) {
		struct mysql_conn *c = conn_of(at);
		next = at->next;
		if (atomic_load(&c->away) || at->state != SESSION_SLEEPS)
			continue;
		if (at->wake_ms <= now_ms) {
			session_resume(at);
			serve(c);
		} else if (at->wake_ms < s->shared.wake_ms) {
			s->shared.wake_ms = at->wake_ms;
		}
	}
}

static int pause_of(const struct mysql_server *s)
{
	uint64_t now_ms = clock_mono_ms(), wake_ms = s->shared.wake_ms;

	if (!s->ready)
		return AGREE_STEP_MS;
	if (wake_ms >= now_ms + SWEEP_MS)
		return SWEEP_MS;
	return wake_ms > now_ms ? (int)(wake_ms - now_ms) : 0;
}

/* Ends all sessions: their transactions and locks would be in other nodes' clients' way until these
 * have waited long enough to take this node for dead. */
static void leave(struct mysql_server *s, uint64_t now_ms)
{
	struct mysql_session *next;
	bool any = false;

	for (struct mysql_session *at = s->shared.first; at; at = next) {
		struct mysql_conn *c = conn_of(at);
		next = at->next;
		any |= c->phase == PHASE_READY;
		if (!at->lost) /* else its ROLLBACK may be under way */
			serve_kill(at);
		if (atomic_load(&c->away))
			continue;
		if (at->state == SESSION_SLEEPS)
			s->shared.wake_ms = at->wake_ms = now_ms;
		serve(c);
	}
	atomic_store(&s->left, !any && shared_leave(&s->shared, now_ms));
}

/* Takes the commands that have waited. */
static void get_ready(struct mysql_server *s)
{
	struct mysql_session *next;

	s->ready = clock_mono_ms() - s->shared.started_ms > AGREE_MS ||
		   !local_feature_awaited(s->o.service, FEATURE_MYSQL_FUNCTIONS);
	for (struct mysql_session *at = s->ready ? s->shared.first : NULL; at; at = next) {
		next = at->next;
		if (!on_other_thread(at))
			serve(conn_of(at));
	}
}

static void accept_clients(struct mysql_server *s)
{
	struct mysql_conn *c;

	for (int i = 0; i < SERVER_EVENTS_MAX && accept_client(s, &c); i++)
		if (c)
			serve(c);
}

static void take_round(struct mysql_server *s)
{
	struct epoll_event events[SERVER_EVENTS_MAX];
	int n = awake_wait(&s->awake, s->epoll, events, SERVER_EVENTS_MAX, pause_of(s));
	bool answered = false;

	planners_lock(&s->planners);
	s->events_n = n;
	for (int i = 0; i < n; i++) {
		struct mysql_conn *c = events[i].data.ptr;
		if (events[i].data.ptr == s)
			accept_clients(s);
		else if (!events[i].data.ptr)
			answered = true;
		else if (take_back(c, events[i].events))
			serve(c);
		if (s->unsent && clock_mono_ms() != s->unsent_ms)
			write_unsent(s);
	}
	write_unsent(s);
	/* Last, since this may free connections that events refer to. */
	if (answered)
		take_answers(s);
	if (!s->ready)
		get_ready(s);
	local_rest(s->o.service);
	uint64_t now_ms = clock_mono_ms();
	if (atomic_load(&s->leaves))
		leave(s, now_ms);
	wake_sleepers(s, now_ms);
	shared_turn(&s->shared, now_ms);
	if (now_ms - s->swept_ms >= SWEEP_MS) {
		s->swept_ms = now_ms;
		sweep(s, now_ms);
	}
	write_unsent(s); /* else what came since would wait for the next event */
	planners_unlock(&s->planners);
}

/* Does the work that strand_gather has noted: for a client alone all of it, else what does not wait
 * for the disk. Returns whether it is still this thread's turn. */
static bool help(struct mysql_server *s)
{
	bool alone = s->alone;
	s->gathers = false;
	uint64_t left_ms = turns_leave(&s->turns);
	if (alone)
		strand_help(true);
	else
		strand_help_briefly();
	return turns_return(&s->turns, left_ms);
}

void *serve_run(void *arg)
{
	struct mysql_server *s = arg;

	while (turns_wait(&s->turns)) {
		bool mine = true;
		while (mine && !atomic_load(&s->stop)) {
			take_round(s);
			if (s->gathers)
				mine = help(s);
		}
	}
	return NULL;
}
