/* Serves the MySQL server's clients: the event loop, answers, and time limits. */
#include "agent/mysql/wire/server_state.h"
#include "common/clock.h"
#include "common/strand.h"

#include <sys/epoll.h>
#include <unistd.h>

#define SWEEP_MS 1000
#define AGREE_MS 3000
#define AGREE_STEP_MS 20
#define LOGIN_MS 10000
#define DRAIN_MS 2000
#define PACKET_MS 30000 /* plus one second for each of: */
#define PACKET_BYTES_PER_S 16384
#define ALONE_MS 5    /* since another client's request */
#define CALM_EVENTS 4 /* at once; when there are more, this thread has enough to do */
#define REST_MS 2000  /* idle connections then free their buffers */

/* The connection whose request this thread is passing to the node. */
static _Thread_local struct mysql_conn *passing;

void server_wake(struct mysql_server *s)
{
	uint64_t one = 1;

	/* The write fails only if the eventfd is already set. */
	if (write(s->wake, &one, sizeof one) < 0)
		return;
}

void server_answered(struct mysql_conn *c)
{
	struct mysql_server *s = c->server;

	pthread_mutex_lock(&s->lock);
	bool first = !s->done;
	c->done_next = s->done;
	s->done = c;
	pthread_mutex_unlock(&s->lock);
	if (first)
		server_wake(s);
}

static void take_out(struct mysql_conn *c)
{
	struct mysql_server *s = c->server;

	if (c->previous)
		c->previous->next = c->next;
	else
		s->first = c->next;
	if (c->next)
		c->next->previous = c->previous;
	s->conns_n--;
	advisory_leave(&s->advisory, c);
	temporaries_leave(c);
	conn_free(c);
}

/* This thread does the node's work for a request itself, if it has the time: else it goes on with
 * the others' requests, and the node's threads are woken. */
static void gather_if_calm(struct mysql_conn *c)
{
	struct mysql_server *s = c->server;

	if (s->latest != c)
		s->others_ms = c->since_ms;
	s->latest = c;
	s->alone = c->since_ms >= s->others_ms + ALONE_MS;
	if (s->gathers || s->events_n > CALM_EVENTS)
		return;
	s->gathers = true;
	strand_gather();
}

/* From here on the connection belongs to another thread, unless this one answers it at once. */
static void pass_on(struct mysql_conn *c)
{
	c->submits = false;
	atomic_store(&c->away, CONN_AWAY);
	gather_if_calm(c);
	passing = c;
	local_sql(c->server->o.service, &c->run.local);
	passing = NULL;
}

void server_serve(struct mysql_conn *c)
{
	conn_write(c);
	conn_read(c);
	conn_write(c);
	if (c->lost && !c->asked && !transaction_abandon(c)) {
		take_out(c);
	} else if (c->submits) {
		pass_on(c);
	} else if (c->shaking && !c->lost && (c->readable || !c->secure)) {
		conn_shake(c); /* this also hands the connection over */
	}
}

static void write_answer(struct mysql_conn *c)
{
	unsigned nothing_new = CONN_AWAY;

	conn_write(c);
	session_end(c->listed);
	if (!c->lost && !c->closing && !c->readable && c->rest.len == 0 &&
	    atomic_compare_exchange_strong(&c->away, &nothing_new, 0))
		return;
	c->answered = true;
	server_answered(c);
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

void server_write(struct mysql_conn *c)
{
	struct mysql_server *s = c->server;

	if (passing != c) {
		write_answer(c);
		return;
	}
	if (!s->unsent)
		s->unsent_ms = clock_mono_ms();
	c->done_next = NULL;
	*s->unsent_end = c;
	s->unsent_end = &c->done_next;
}

static void take_events(struct mysql_conn *c, uint32_t events)
{
	c->readable |= (events & ~(uint32_t)EPOLLOUT) != 0 || (events && c->shaking);
	c->writable |= (events & EPOLLOUT) != 0;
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

void server_kill(struct mysql_conn *c)
{
	atomic_store(&c->stop, true);
	/* If no other thread has the connection, the sweep closes it. */
	take_back(c, EPOLLHUP);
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
		c->asked = c->answered = false;
		take_events(c, atomic_exchange(&c->away, 0) & ~CONN_AWAY);
		session_end(c->listed);
		c->since_ms = clock_mono_ms();
		if (c->shaking)
			conn_shaken(c);
		else if (!answered && (!c->lost || c->run.purpose == FOR_NOBODY))
			query_answered(c);
		server_serve(c);
		c = next;
	}
}

/* --- timeouts and the event loop --- */

static const char *overdue(const struct mysql_conn *c, uint64_t now_ms)
{
	uint64_t waited_ms = conn_waited_ms(c, now_ms);
	uint64_t packet_ms = PACKET_MS + c->in.payload.len * 1000 / PACKET_BYTES_PER_S;
	struct value idle_s;

	if (c->asked || c->lost)
		return NULL;
	if (c->phase != PHASE_READY && !c->drains)
		return now_ms - c->login_since_ms > LOGIN_MS ? "it did not log in in time" : NULL;
	if (c->out.len > 0)
		return waited_ms > SERVER_WRITE_MS ? "it does not take what it asked for" : NULL;
	if (c->drains)
		return waited_ms > DRAIN_MS ? "it does not close after an error" : NULL;
	if (c->packet_since_ms && now_ms - c->packet_since_ms > packet_ms)
		return "a packet takes too long";
	if (variables_get(&c->session.variables, slice_str("wait_timeout"), &idle_s) &&
	    idle_s.type == VALUE_INT && idle_s.i > 0 && waited_ms > (uint64_t)idle_s.i * 1000)
		return "it was idle for wait_timeout";
	return NULL;
}

static void sweep(struct mysql_server *s, uint64_t now_ms)
{
	static struct log_limit limit;
	uint64_t left_out;
	struct mysql_conn *next;

	if (s->deaf)
		server_listen_again(s);
	secure_port_look(s->secure);
	for (struct mysql_conn *c = s->first; c; c = next) {
		next = c->next;
		if (atomic_load(&c->away))
			continue;
		if (atomic_load(&c->stop))
			query_give_up(c);
		const char *why = overdue(c, now_ms);
		if (c->lost) {
			server_serve(c);
		} else if (why) {
			if (log_allowed(&limit, &left_out))
				log_info("mysql",
					 "connection %u of %s is closed: %s (%llu more like it)",
					 c->id, c->host, why, (unsigned long long)left_out);
			conn_drop(c);
			server_serve(c);
		} else if (!c->asked && c->out.len == 0 && conn_waited_ms(c, now_ms) > REST_MS) {
			conn_rest(c, 0);
		}
	}
}

static void wake_sleepers(struct mysql_server *s, uint64_t now_ms)
{
	struct mysql_conn *next;

	if (now_ms < s->wake_ms)
		return;
	s->wake_ms = UINT64_MAX;
	for (struct mysql_conn *c = s->first; c; c = next) {
		next = c->next;
		if (atomic_load(&c->away) || !c->wake_ms)
			continue;
		if (c->wake_ms > now_ms) {
			server_sleep(c, c->wake_ms);
			continue;
		}
		c->wake_ms = 0;
		c->asked = false;
		calls_wake(c);
		query_go_on(c);
		server_serve(c);
	}
}

static int pause_of(const struct mysql_server *s)
{
	uint64_t now_ms = clock_mono_ms();

	if (!s->ready)
		return AGREE_STEP_MS;
	if (s->wake_ms >= now_ms + SWEEP_MS)
		return SWEEP_MS;
	return s->wake_ms > now_ms ? (int)(s->wake_ms - now_ms) : 0;
}

/* Ends all sessions: their transactions and locks would be in other nodes' clients' way until these
 * have waited long enough to take this node for dead. */
static void leave(struct mysql_server *s, uint64_t now_ms)
{
	const struct advisory *locks = &s->advisory;
	const struct leftovers *tables = &s->leftovers;
	struct mysql_conn *next;
	bool any = false;

	for (struct mysql_conn *c = s->first; c; c = next) {
		next = c->next;
		any |= c->phase == PHASE_READY;
		if (!c->lost) /* else its ROLLBACK may be under way */
			server_kill(c);
		if (atomic_load(&c->away))
			continue;
		if (atomic_load(&c->stop))
			query_give_up(c);
		if (c->wake_ms)
			server_sleep(c, now_ms);
		server_serve(c);
	}
	if (!any)
		advisory_live(&s->advisory, false, now_ms);
	atomic_store(&s->left, !any && !locks->first && !locks->dirty && !locks->asks &&
				       tables->step == LEFTOVERS_IDLE && tables->noted.len == 0);
}

/* Takes the commands that have waited. */
static void get_ready(struct mysql_server *s)
{
	struct mysql_conn *next;

	s->ready = clock_mono_ms() - s->started_ms > AGREE_MS ||
		   !local_feature_awaited(s->o.service, FEATURE_MYSQL_FUNCTIONS);
	for (struct mysql_conn *c = s->ready ? s->first : NULL; c; c = next) {
		next = c->next;
		if (!atomic_load(&c->away))
			server_serve(c);
	}
}

static void take_round(struct mysql_server *s)
{
	struct epoll_event events[SERVER_EVENTS_MAX];
	int n = awake_wait(&s->awake, s->epoll, events, SERVER_EVENTS_MAX, pause_of(s));
	bool answered = false;

	s->events_n = n;
	for (int i = 0; i < n; i++) {
		struct mysql_conn *c = events[i].data.ptr;
		if (events[i].data.ptr == s)
			server_accept(s);
		else if (!events[i].data.ptr)
			answered = true;
		else if (take_back(c, events[i].events))
			server_serve(c);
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
	advisory_turn(&s->advisory, now_ms);
	stale_locks_turn(&s->stale_locks, now_ms);
	leftovers_turn(&s->leftovers, now_ms);
	if (now_ms - s->swept_ms >= SWEEP_MS) {
		s->swept_ms = now_ms;
		sweep(s, now_ms);
	}
	write_unsent(s); /* else what came since would wait for the next event */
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

void *server_run(void *arg)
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
