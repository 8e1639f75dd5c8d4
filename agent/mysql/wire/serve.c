#include "agent/mysql/wire/serve.h"

#include "agent/mysql/wire/command.h"
#include "agent/mysql/wire/cursor.h"
#include "agent/mysql/wire/login.h"
#include "agent/mysql/wire/proxied.h"
#include "agent/mysql/wire/reply.h"
#include "agent/mysql/wire/timeouts.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "agent/request/read/pool_here.h"
#include "common/clock.h"
#include "common/strand.h"
#include "common/thread.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#define SWEEP_MS 1000
#define ABANDONED_MS 500 /* a query that runs for longer ends when its client disconnects */
#define ALONE_MS 5	 /* since another client's request */
#define CALM_EVENTS 4	 /* at once; when there are more, this thread has enough to do */
#define REST_MS 2000	 /* idle connections then free their buffers */

/* The loop whose round this thread is running. */
static thread_local struct mysql_loop *serving;

void serve_wake(void *loop)
{
	struct mysql_loop *l = loop;

	if (!atomic_exchange(&l->woken, true) && atomic_load(&l->polls))
		eventfd_write(l->wake, 1);
}

/* Any thread: gives the connection to its loop, which goes on in take_returned(). */
static void hand_back(void *conn)
{
	struct mysql_conn *c = conn;
	struct mysql_loop *l = c->loop;
	struct mysql_conn *first = atomic_load(&l->returned);

	do
		c->done_next = first;
	while (!atomic_compare_exchange_weak(&l->returned, &first, c));
	serve_wake(l);
}

/* Is it the node's only active client? The loops write these fields at most once a millisecond. */
static bool is_alone(struct mysql_conn *c)
{
	struct mysql_server *s = c->server;
	uint64_t now_ms = c->session.since_ms;

	if (s->latest_id != c->session.id && s->others_ms < now_ms) {
		s->latest_id = c->session.id;
		s->others_ms = now_ms;
	}
	return now_ms >= s->others_ms + ALONE_MS;
}

/* Decides whether this thread does the node's work for the request itself, after the round. It does
 * if it has the time. Even a busy loop starts the heartbeats that confirm its queries, so that they
 * share one round of heartbeats. false: the node's threads are to be woken now. */
static bool gather(struct mysql_conn *c)
{
	struct mysql_loop *l = c->loop;
	bool busy = l->events_n > CALM_EVENTS;

	l->alone = c->alone = is_alone(c);
	/* Others may be waiting for a transaction's locks, so its step starts at once. */
	if ((busy && (!c->queries || c->session.in_transaction)) ||
	    (c->session.open && !l->alone) || !turns_has_stand_in(&l->turns))
		return false;
	if (!l->gathers)
		strand_gather();
	l->gathers = true;
	return true;
}

static bool write_out(struct mysql_conn *c)
{
	if (c->proxied && !c->session.lost)
		proxied_report(c);
	return conn_write(c);
}

/* Writes responses, and the further portions of a result, until the socket takes no more. */
static void flush(struct mysql_conn *c)
{
	while (write_out(c)) {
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

/* Writes this thread's deferred responses together. Waking a client costs more than its response,
 * and much more if the client's processor has gone to sleep since the previous wake-up. */
static void write_unsent(struct mysql_loop *l)
{
	struct mysql_conn *next = l->unsent;

	l->unsent = NULL;
	l->unsent_end = &l->unsent;
	for (struct mysql_conn *c = next; c; c = next) {
		next = c->done_next;
		write_answer(c);
	}
}

/* Any thread: the node has answered the connection's request. */
static void on_answer(void *conn, int status, struct slice body)
{
	struct mysql_conn *c = conn;
	struct mysql_loop *l = c->loop;
	bool may_respond =
		serving == l || pool_is_reader_thread() || body.n > PORTION_BYTES || c->alone;

	session_answered(&c->session, status, body);
	if (!may_respond || !session_respond(&c->session)) {
		hand_back(c);
	} else if (serving != l) {
		write_answer(c);
	} else {
		if (!l->unsent)
			l->unsent_ms = clock_mono_ms();
		c->done_next = NULL;
		*l->unsent_end = c;
		l->unsent_end = &c->done_next;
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
	bool gathered = gather(c);
	session_submit(&c->session, on_answer, c);
	if (!gathered)
		strand_pass_on();
}

/* The connection comes back in the next round. */
static void yield(struct mysql_conn *c)
{
	atomic_store(&c->away, CONN_AWAY);
	hand_back(c);
}

/* Hands the connection to a planner thread. If none can be started, it retries next round. */
static void move(struct mysql_conn *c)
{
	atomic_store(&c->away, CONN_AWAY);
	if (planners_add(&c->loop->planners, c))
		return;
	c->answered = true;
	hand_back(c);
}

/* rc: of conn_read(). */
static void take_packet(struct mysql_conn *c, int rc)
{
	if (c->expects_relay) {
		if (proxied_take(c))
			flush(c);
		return;
	}
	if (c->proxied)
		proxied_note_packet(c);
	if (rc < 0)
		command_refuse(c, rc);
	else
		command_take(c);
	flush(c);
}

static void free_connection(struct mysql_conn *c)
{
	if (c->proxied)
		proxied_free(c);
	conn_free(c);
}

/* Does all that the connection allows now. Afterwards it may be freed, or another thread's. */
static void serve(struct mysql_conn *c)
{
	struct mysql_session *session = &c->session;
	int rc;

	flush(c);
	while ((rc = conn_read(c)) != 0)
		take_packet(c, rc);
	if (session->lost && session->state == SESSION_NOTIFIES)
		session->state = SESSION_IDLE;
	session_update_list(session);
	if (session->lost && !session_is_busy(session) && !session_abandon(session))
		free_connection(c);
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
	if (events & (EPOLLHUP | EPOLLERR) || c->session.lost || (c->proxied && c->input_ends))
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
	struct mysql_conn *c = conn_of(session);

	atomic_store(&session->stop, true);
	if (!take_back(c, EPOLLHUP))
		return;
	c->loop->swept_ms = 0; /* the sweep ends the session */
	serve_wake(c->loop);
}

static void end_sleep(struct mysql_session *session)
{
	struct mysql_conn *c = conn_of(session);

	if (atomic_load(&c->away) || session->state != SESSION_SLEEPS)
		return;
	c->loop->shared.wake_ms = session->wake_ms = clock_mono_ms();
	serve_wake(c->loop);
}

/* For planners.h: goes on with a connection whose session has moved. */
static void serve_moved(struct mysql_conn *c)
{
	struct mysql_loop *l = c->loop;
	struct mysql_session *session = &c->session;

	session_continue(session);
	if (session->state == SESSION_SUBMITS) { /* the node, too, reads all of the statement */
		note_request(c);
		shared_unlock(&l->shared);
		session_submit(session, on_answer, c);
		shared_lock(&l->shared);
	} else if (session->state == SESSION_SLEEPS) { /* it belongs to the loop until it wakes */
		take_events(c, atomic_exchange(&c->away, 0) & ~CONN_AWAY);
		serve(c);
		serve_wake(l);
	} else {
		c->answered = true;
		hand_back(c);
	}
}

static void resume(struct mysql_conn *c)
{
	bool answered = c->answered;

	c->answered = false;
	take_events(c, atomic_exchange(&c->away, 0) & ~CONN_AWAY);
	c->session.since_ms = clock_mono_ms();
	if (c->shaking)
		conn_shaken(c);
	else if (!answered)
		session_resume(&c->session);
	/* The statement may go on with another request. */
	if (c->session.state != SESSION_SUBMITS && c->session.state != SESSION_NOTIFIES &&
	    !session_streams(&c->session))
		session_end(c->session.listed);
	serve(c);
}

static void take_returned(struct mysql_loop *l)
{
	struct mysql_conn *oldest = NULL, *next;

	for (struct mysql_conn *c = atomic_exchange(&l->returned, NULL); c; c = next) {
		next = c->done_next;
		c->done_next = oldest;
		oldest = c;
		l->events_n++;
	}
	for (struct mysql_conn *c = oldest; c; c = next) {
		next = c->done_next;
		shared_lock(&l->shared);
		resume(c);
		shared_unlock(&l->shared);
	}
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

static void wake(struct shared *shared)
{
	struct mysql_server *s = (void *)((char *)shared - offsetof(struct mysql_server, shared));

	eventfd_write(s->wake, 1);
}

static void variables_changed(struct mysql_session *session)
{
	login_choose_charsets(session);
	timeouts_update_socket(conn_of(session));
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
	.on_other_thread = on_other_thread,
	.kill = serve_kill,
	.end_sleep = end_sleep,
	.wake = wake,
};

/* --- timeouts and the event loop --- */

/* Nobody reads the socket during a request. As in MySQL, a write goes on without its client. */
static void cancel_if_abandoned(struct mysql_conn *c, uint64_t now_ms)
{
	struct mysql_session *s = &c->session;

	if (c->queries && atomic_load(&c->away) && session_waited_ms(s, now_ms) > ABANDONED_MS &&
	    conn_peer_closed(c))
		atomic_store(&s->stop, true);
}

static void sweep(struct mysql_loop *l, uint64_t now_ms)
{
	static struct log_limit limit;
	uint64_t left_out;
	struct mysql_session *next;

	for (struct mysql_session *at = l->shared.first; at; at = next) {
		struct mysql_conn *c = conn_of(at);
		next = at->next;
		cancel_if_abandoned(c, now_ms);
		if (atomic_load(&c->away))
			continue;
		const char *why = timeouts_exceeded(c, now_ms);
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
		} else if (c->proxied && at->state == SESSION_IDLE && c->out.len == 0 &&
			   proxied_report_loss(c)) {
			serve(c);
		} else if (!session_is_busy(at) && c->out.len == 0 &&
			   session_waited_ms(at, now_ms) > REST_MS) {
			conn_rest(c, 0);
			if (c->proxied && proxied_renew(c))
				serve(c);
		}
	}
}

static void wake_sleepers(struct mysql_loop *l, uint64_t now_ms)
{
	struct mysql_session *next;

	if (now_ms < l->shared.wake_ms)
		return;
	l->shared.wake_ms = UINT64_MAX;
	for (struct mysql_session *at = l->shared.first; at; at = next) {
		struct mysql_conn *c = conn_of(at);
		next = at->next;
		if (atomic_load(&c->away) || at->state != SESSION_SLEEPS)
			continue;
		if (at->wake_ms <= now_ms) {
			session_resume(at);
			serve(c);
		} else if (at->wake_ms < l->shared.wake_ms) {
			l->shared.wake_ms = at->wake_ms;
		}
	}
}

static int pause_of(const struct mysql_loop *l)
{
	uint64_t now_ms = clock_mono_ms(), wake_ms = l->shared.wake_ms;

	if (atomic_load(&l->woken))
		return 0;
	if (wake_ms >= now_ms + SWEEP_MS)
		return SWEEP_MS;
	return wake_ms > now_ms ? (int)(wake_ms - now_ms) : 0;
}

/* Ends all sessions: their transactions and locks would be in other nodes' clients' way until these
 * have waited long enough to take this node for dead. */
static void leave(struct mysql_loop *l, uint64_t now_ms)
{
	struct mysql_session *next;
	bool any = false;

	for (struct mysql_session *at = l->shared.first; at; at = next) {
		struct mysql_conn *c = conn_of(at);
		next = at->next;
		any |= c->phase == PHASE_READY;
		if (!at->lost) /* else its ROLLBACK may be under way */
			serve_kill(at);
		if (atomic_load(&c->away))
			continue;
		if (at->state == SESSION_SLEEPS)
			l->shared.wake_ms = at->wake_ms = now_ms;
		serve(c);
	}
	atomic_store(&l->left, !any);
}

/* Takes the commands that have waited. */
static void get_ready(struct mysql_loop *l)
{
	struct mysql_session *next;

	l->ready = true;
	for (struct mysql_session *at = l->shared.first; at; at = next) {
		next = at->next;
		if (!on_other_thread(at))
			serve(conn_of(at));
	}
}

static void poll_connections(struct mysql_loop *l)
{
	struct epoll_event events[SERVER_EVENTS_MAX];

	atomic_store(&l->polls, true); /* before pause_of() looks at `woken` */
	l->events_n = awake_wait(&l->awake, l->epoll, events, SERVER_EVENTS_MAX, pause_of(l));
	atomic_store(&l->polls, false);
	for (int i = 0; i < l->events_n; i++) {
		struct mysql_conn *c = events[i].data.ptr;
		if (!c)
			continue;
		shared_lock(&l->shared);
		if (take_back(c, events[i].events))
			serve(c);
		shared_unlock(&l->shared);
		if (l->unsent && clock_mono_ms() != l->unsent_ms)
			write_unsent(l);
	}
	write_unsent(l);
}

static void check_sessions(struct mysql_loop *l)
{
	uint64_t now_ms = clock_mono_ms();

	shared_lock(&l->shared);
	if (!l->ready && l->server->ready)
		get_ready(l);
	if (l->server->leaves)
		leave(l, now_ms);
	wake_sleepers(l, now_ms);
	if (now_ms - l->swept_ms >= SWEEP_MS || l->terms != l->server->terms) {
		l->swept_ms = now_ms;
		l->terms = l->server->terms;
		sweep(l, now_ms);
	}
	shared_unlock(&l->shared);
}

static void take_round(struct mysql_loop *l)
{
	serving = l;
	/* A lone client's waiting response goes first, but never twice in a row. */
	l->polled = !l->alone || !l->polled || !atomic_load(&l->woken);
	if (l->polled)
		poll_connections(l);
	/* After the events, since this may free connections that they refer to. */
	if (atomic_exchange(&l->woken, false)) {
		take_returned(l);
		pool_here_run(l->shared.reader);
	}
	check_sessions(l);
	write_unsent(l);
	pool_here_rest(l->shared.reader);
	serving = NULL;
}

/* Does the work that strand_gather has noted. For a lone client it does all of it; in a busy loop
 * only consensus; otherwise whatever does not wait for the disk. Returns whether it is still this
 * thread's turn. */
static bool help(struct mysql_loop *l)
{
	bool alone = l->alone, busy = l->events_n > CALM_EVENTS;

	l->gathers = false;
	uint64_t left_ms = turns_leave(&l->turns);
	if (alone)
		strand_help(true);
	else if (busy)
		strand_help_quickly();
	else
		strand_help_briefly();
	return turns_return(&l->turns, left_ms);
}

static void *run(void *arg)
{
	struct mysql_loop *l = arg;

	while (turns_wait(&l->turns)) {
		bool mine = true;
		while (mine && !atomic_load(&l->server->stop)) {
			take_round(l);
			if (l->gathers)
				mine = help(l);
		}
	}
	return NULL;
}

int serve_init(struct mysql_loop *l, struct mysql_server *s, struct err *e)
{
	/* Edge-triggered: each write is reported once, so the eventfd need not be read. It can take
	 * 2^64 writes. */
	struct epoll_event wakes = {.events = EPOLLIN | EPOLLET, .data.ptr = NULL};

	l->server = s;
	l->unsent_end = &l->unsent;
	shared_add_loop(&s->shared, &l->shared);
	turns_init(&l->turns);
	planners_init(&l->planners, &l->shared, serve_moved);
	l->epoll = epoll_create1(EPOLL_CLOEXEC);
	l->wake = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (l->epoll < 0 || l->wake < 0 || epoll_ctl(l->epoll, EPOLL_CTL_ADD, l->wake, &wakes) < 0)
		return err_sys(e, ERR_IO, errno, "cannot watch connections");
	return pool_here_new(&l->shared.reader, s->o.service->pool, serve_wake, l, e);
}

int serve_start(struct mysql_loop *l, struct err *e)
{
	int rc = thread_spawn(&l->threads[0], "mysql", run, l, e);

	return rc ? rc : thread_spawn(&l->threads[1], "mysql", run, l, e);
}

void serve_join(struct mysql_loop *l)
{
	serve_wake(l);
	turns_stop(&l->turns);
	for (int i = 0; i < 2; i++)
		pthread_join(l->threads[i], NULL);
}
