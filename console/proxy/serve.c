#include "console/proxy/serve.h"

#include "common/clock.h"
#include "console/proxy/session.h"

#include <errno.h>
#include <netdb.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define EVENTS_MAX 256
/* Steps that one session may take before the others have their turn. */
#define STEPS_MAX 16
#define CHECK_MS 100
#define CHECK_SOON_MS 20 /* while a client is waiting for a node */
#define DRAIN_IDLE_MS 5000
#define NEVER UINT64_MAX

struct serve {
	struct proxy proxy;
	struct proxy_transfer *transfer;
	int listeners[SERVE_LISTENERS_MAX];
	unsigned listeners_n;
	bool has_clients; /* some may be waiting to be accepted */
	struct proxy_session *first, *due;
	uint32_t next_id;    /* begins at random, so that the ids of two proxies hardly ever meet */
	uint32_t free_ids_n; /* from next_id on, so many are known to be unused */
	uint64_t check_ms;
	uint32_t drain_ms;
	/* When the drain ends for clients with TLS, and for all. The first is never later. */
	_Atomic uint64_t tls_end_ms, end_ms;
	atomic_bool has_successor;
	bool passes; /* sessions go to the successor; false after a failure, until the next check */
};

static bool watch_input(const struct serve *s, int fd, void *tag)
{
	struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.ptr = tag};

	return epoll_ctl(s->proxy.nodes.epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

int serve_new(struct serve **ret_serve, const struct serve_options *o, struct err *e)
{
	struct serve *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for the proxy");
	struct proxy_nodes *nodes = &s->proxy.nodes;
	nodes->conf = o->conf;
	nodes->watch = o->watch;
	nodes->epoll = epoll_create1(EPOLL_CLOEXEC);
	nodes->wake = watch_fd(o->watch);
	nodes->now_ms = nodes->ready_ms = clock_mono_ms();
	s->proxy.counters = o->counters;
	s->proxy.replays = (struct replays){.on = o->replays, .counters = o->counters};
	randombytes_buf(&s->proxy.replays.seed, sizeof s->proxy.replays.seed);
	s->proxy.usual_group = 1;
	buf_init(&s->proxy.scratch, RELAY_BYTES_MAX);
	s->transfer = o->transfer;
	s->proxy.positions.shared = &o->transfer->positions;
	s->next_id = randombytes_random();
	s->drain_ms = o->drain_ms;
	s->tls_end_ms = s->end_ms = NEVER;
	bool ok = nodes->epoll >= 0 && watch_input(s, nodes->wake, NULL) &&
		  watch_input(s, s->transfer->receive_fd, s->listeners);
	for (; s->listeners_n < o->listeners_n && ok; s->listeners_n++) {
		s->listeners[s->listeners_n] = o->listeners[s->listeners_n];
		ok = watch_input(s, s->listeners[s->listeners_n], s->listeners);
	}
	if (!ok) {
		int rc = err_sys(e, ERR_IO, errno, "cannot watch connections");
		free(s);
		return rc;
	}
	*ret_serve = s;
	return 0;
}

/* --- sessions --- */

static void make_due(struct serve *s, struct proxy_session *session)
{
	if (!session || session->due)
		return;
	session->due = true;
	session->next_due = s->due;
	s->due = session;
}

static void remove_session(struct serve *s, struct proxy_session *session)
{
	*(session->previous ? &session->previous->next : &s->first) = session->next;
	if (session->next)
		session->next->previous = session->previous;
	proxy_session_done(session);
	free(session);
	s->proxy.counters->clients--;
}

static uint64_t end_of(const struct serve *s, const struct proxy_session *at)
{
	return at->client.endpoint.tls ? s->tls_end_ms : s->end_ms;
}

static bool must_hurry(const struct serve *s, const struct proxy_session *at)
{
	return s->proxy.nodes.now_ms + s->drain_ms / 2 >= end_of(s, at);
}

static bool is_leaving(const struct serve *s, const struct proxy_session *at)
{
	return s->passes && transfer_is_possible(at);
}

/* Returns whether the session has ended in this process. */
static bool run_session(struct serve *s, struct proxy_session *at)
{
	uint64_t now_ms = s->proxy.nodes.now_ms;
	unsigned steps = 0;

	s->proxy.hurries = must_hurry(s, at);
	while (steps < STEPS_MAX && !is_leaving(s, at) && proxy_session_step(at))
		steps++;
	if (is_leaving(s, at)) {
		if (transfer_send(s->transfer, at))
			return true;
		s->passes = false;
		steps = STEPS_MAX;
	}
	if (now_ms >= end_of(s, at))
		return true;
	if (steps < STEPS_MAX)
		return at->client.closing && proxy_client_linger(&at->client, now_ms);
	make_due(s, at);
	return false;
}

static void run_due(struct serve *s)
{
	struct proxy_session *next = s->due;

	s->due = NULL;
	for (struct proxy_session *at = next; at; at = next) {
		next = at->next_due;
		at->due = false;
		if (run_session(s, at))
			remove_session(s, at);
	}
}

static uint32_t next_id(struct serve *s)
{
	while (s->free_ids_n == 0) {
		s->next_id++;
		s->free_ids_n = RELAY_ID_FIRST;
		for (const struct proxy_session *at = s->first; at; at = at->next) {
			uint32_t distance = (at->id - s->next_id) % RELAY_ID_FIRST;
			if (distance < s->free_ids_n)
				s->free_ids_n = distance;
		}
	}
	s->free_ids_n--;
	return RELAY_ID_FIRST + s->next_id++ % RELAY_ID_FIRST;
}

static void link_session(struct serve *s, struct proxy_session *session)
{
	session->next = s->first;
	if (s->first)
		s->first->previous = session;
	s->first = session;
	s->proxy.counters->clients++;
}

static void add_session(struct serve *s, int fd, const struct sockaddr *from, socklen_t from_n)
{
	struct proxy_counters *counters = s->proxy.counters;
	struct proxy_session *session = calloc(1, sizeof *session);

	if (!session) {
		close(fd);
		return;
	}
	if (from->sa_family == AF_UNIX ||
	    getnameinfo(from, from_n, session->host, sizeof session->host, NULL, 0, NI_NUMERICHOST))
		snprintf(session->host, sizeof session->host, "localhost");
	session->id = next_id(s);
	proxy_session_init(session, &s->proxy, fd);
	link_session(s, session);
	if (counters->clients > s->proxy.nodes.view.mysql_connections ||
	    !endpoint_watch(&session->client.endpoint, s->proxy.nodes.epoll)) {
		counters->refused++;
		proxy_client_error(&session->client, 1040, "08004", "Too many connections");
		remove_session(s, session);
		return;
	}
	counters->accepted++;
	make_due(s, session);
}

/* These clients are connected already, so no limit applies. false: there was none. */
static bool inherit_session(struct serve *s)
{
	struct proxy_session *session = transfer_receive(s->transfer, &s->proxy);

	if (!session)
		return false;
	link_session(s, session);
	s->free_ids_n = 0;
	if (session->client.closing ||
	    !endpoint_watch(&session->client.endpoint, s->proxy.nodes.epoll)) {
		log_warn("proxy", "closed connection %u, which could not be taken over",
			 session->id);
		s->proxy.counters->lost++;
		remove_session(s, session);
		return true;
	}
	s->proxy.counters->inherited++;
	make_due(s, session);
	return true;
}

/* After a failure, such as a lack of descriptors, the next check tries again. */
static void accept_clients(struct serve *s)
{
	static struct log_limit limit;
	uint64_t left_out;

	s->has_clients = inherit_session(s);
	for (unsigned i = 0; i < s->listeners_n; i++) {
		struct sockaddr_storage from = {0};
		socklen_t n = sizeof from;
		int fd = accept4(s->listeners[i], (struct sockaddr *)&from, &n,
				 SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd >= 0)
			add_session(s, fd, (struct sockaddr *)&from, n);
		else if (errno != EAGAIN && log_allowed(&limit, &left_out))
			log_warn("proxy", "cannot accept a client: %s (%llu similar suppressed)",
				 strerror(errno), (unsigned long long)left_out);
		s->has_clients |= fd >= 0;
	}
}

/* --- the loop --- */

static void stop_listening(struct serve *s)
{
	for (; s->listeners_n > 0; s->listeners_n--) {
		int fd = s->listeners[s->listeners_n - 1];
		/* Closing is not enough if a successor shares it. */
		epoll_ctl(s->proxy.nodes.epoll, EPOLL_CTL_DEL, fd, NULL);
		close(fd);
	}
	if (!s->has_successor) {
		transfer_close(s->transfer);
		while (inherit_session(s))
			continue;
	}
	epoll_ctl(s->proxy.nodes.epoll, EPOLL_CTL_DEL, s->transfer->receive_fd, NULL);
	transfer_leave(s->transfer);
	s->proxy.counters->draining = true;
}

static void limit(struct serve *s, _Atomic uint64_t *end_ms)
{
	uint64_t unset = NEVER;

	atomic_compare_exchange_strong(end_ms, &unset, clock_mono_ms() + s->drain_ms);
}

static void check_drain(struct serve *s)
{
	if (!s->proxy.counters->draining)
		stop_listening(s);
	s->passes = !transfer_is_closed(s->transfer);
	if (s->passes || !s->has_successor || s->end_ms != NEVER)
		return;
	log_warn("proxy", "no process takes connections any more; draining for up to %u ms, pid %d",
		 s->drain_ms, (int)getpid());
	limit(s, &s->end_ms);
}

static bool is_drained(const struct serve *s, const struct proxy_session *at)
{
	return end_of(s, at) != NEVER && proxy_session_is_at_rest(at) && !is_leaving(s, at) &&
	       (must_hurry(s, at) || s->proxy.nodes.now_ms - at->client.active_ms >= DRAIN_IDLE_MS);
}

static void check_all(struct serve *s)
{
	uint64_t now_ms = s->proxy.nodes.now_ms, waiting_n = 0;

	s->check_ms = now_ms + CHECK_MS;
	s->has_clients = true;
	if (s->tls_end_ms != NEVER)
		check_drain(s);
	nodes_update(&s->proxy.nodes);
	for (struct proxy_session *at = s->first; at; at = at->next) {
		at->client.closing |= is_drained(s, at);
		proxy_session_check(at);
		waiting_n += !at->attached && !at->client.closing;
		if (at->client.closing || is_leaving(s, at) || now_ms >= end_of(s, at) ||
		    (at->attached ? at->backend->legacy : !at->command.pending))
			make_due(s, at);
	}
	/* Held-up sessions are made due last, so they run first and get the first connections. */
	for (struct proxy_session *at = s->first; at; at = at->next) {
		if (!proxy_session_is_held_up(at))
			continue;
		make_due(s, at);
		s->check_ms = now_ms + CHECK_SOON_MS;
	}
	s->proxy.counters->waiting = waiting_n;
}

/* Only notes the events, since a session may free the endpoint of a later one. */
static void await_events(struct serve *s)
{
	struct epoll_event events[EVENTS_MAX];
	struct proxy_nodes *nodes = &s->proxy.nodes;
	int wait_ms = s->due || s->has_clients ? 0 : (int)clock_elapsed(nodes->now_ms, s->check_ms);
	int n = epoll_wait(nodes->epoll, events, EVENTS_MAX, wait_ms);

	nodes->now_ms = clock_mono_ms();
	while (n-- > 0) { /* the last one to become due runs first */
		void *tag = events[n].data.ptr;
		if (!tag) {
			s->check_ms = 0;
		} else if (tag == s->listeners) {
			s->has_clients = true;
		} else {
			struct endpoint *p = tag;
			endpoint_take_events(p, events[n].events);
			make_due(s, p->owner);
		}
	}
}

void serve_run(struct serve *s)
{
	const struct proxy_nodes *nodes = &s->proxy.nodes;

	while (!s->proxy.counters->draining || (s->first && nodes->now_ms < s->end_ms)) {
		await_events(s);
		run_due(s); /* before the check, which would take unread input for silence */
		if (nodes->now_ms >= s->check_ms)
			check_all(s);
		if (s->has_clients)
			accept_clients(s);
	}
}

void serve_drain(struct serve *s)
{
	limit(s, &s->tls_end_ms);
	limit(s, &s->end_ms);
	eventfd_write(s->proxy.nodes.wake, 1);
}

void serve_pass_on(struct serve *s)
{
	s->has_successor = true;
	limit(s, &s->tls_end_ms);
	eventfd_write(s->proxy.nodes.wake, 1);
}
