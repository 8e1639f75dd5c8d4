#include "agent/http/direct.h"

#include "agent/http/head.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#define THREADS 2
#define INPUT_BYTES 32768 /* larger requests are handed to libmicrohttpd */
#define EVENTS (EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET)
#define EVENTS_MAX 64
#define REQUESTS_MAX 16 /* rejected requests of one client in a row, before others are served */
#define LOOKS_MAX 16	/* peeks at an incomplete request, before libmicrohttpd gets it */
#define ACCEPTS_MAX 64	/* connections accepted in a row, before existing ones are served */
#define FULL_MS 50	/* delay before accepting again when a connection limit was reached */

struct direct {
	struct http_conn *conn;
	struct direct_thread *thread;
	struct exchange *x; /* under way; NULL: none */
	bool more;	    /* there may be input that was not looked at */
	bool hung;	    /* the client has closed its end, or the connection is broken */
	unsigned looks;	    /* times that an incomplete request was peeked at */
	uint64_t head_us;   /* when the head of that request came; 0: it has not */
	struct http_head head;
	struct buf text; /* the head's bytes */
	/* The answer's head; its body is in the exchange. */
	struct buf out;
	size_t sent; /* bytes of head and body together */
};

struct direct_thread {
	struct http_direct *all;
	pthread_t thread;
	int poll, wake;
	_Atomic(struct exchange *) resumed; /* newest first */
	time_t date_s;
	char date[40];
	char input[INPUT_BYTES];
};

struct http_direct {
	struct http_server *server;
	int listener;
	atomic_bool accepts, stops;
	bool full;	 /* the first thread does not watch the listener for now */
	unsigned next_n; /* which thread gets the next connection */
	struct direct_thread threads[THREADS];
};

/* --- answers --- */

const char *direct_header(const struct direct *d, const char *name)
{
	return http_head_field(&d->head, (const char *)d->text.data, name);
}

void direct_resume(struct exchange *x)
{
	struct direct_thread *t = x->direct->thread;
	struct exchange *first = atomic_load(&t->resumed);

	do
		x->next_resumed = first;
	while (!atomic_compare_exchange_weak(&t->resumed, &first, x));
	if (!first)
		eventfd_write(t->wake, 1);
}

static const char *date(struct direct_thread *t)
{
	static const char days[][4] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
	static const char months[][4] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
					 "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
	time_t now_s = time(NULL);
	struct tm tm;

	if (now_s != t->date_s && gmtime_r(&now_s, &tm)) {
		snprintf(t->date, sizeof t->date, "%s, %02d %s %04d %02d:%02d:%02d GMT",
			 days[tm.tm_wday], tm.tm_mday, months[tm.tm_mon], tm.tm_year + 1900,
			 tm.tm_hour, tm.tm_min, tm.tm_sec);
		t->date_s = now_s;
	}
	return t->date;
}

/* The same fields in the same order as libmicrohttpd sends them. */
static void put_head(struct direct *d)
{
	struct exchange *x = d->x;

	if (!buf_ok(&x->answer)) {
		x->status = 500;
		buf_clear(&x->answer);
	}
	struct buf *out = &d->out;
	buf_clear(out);
	buf_put_text(out, "HTTP/1.1 ");
	buf_put_number(out, x->status);
	buf_put_text(out, " ");
	buf_put_text(out, MHD_get_reason_phrase_for(x->status));
	buf_put_text(out, "\r\nDate: ");
	buf_put_text(out, date(d->thread));
	buf_put_text(out, "\r\nContent-Type: ");
	buf_put_text(out, x->type);
	buf_put_text(out, "\r\nCache-Control: no-store\r\n");
	if (x->seq) {
		buf_put_text(out, "X-Drover-Seq: ");
		buf_put_number(out, x->seq);
		buf_put_text(out, "\r\n");
	}
	if (x->challenge)
		buf_put_text(out, "WWW-Authenticate: " HTTP_CHALLENGE "\r\n");
	buf_put_text(out, "Content-Length: ");
	buf_put_number(out, x->answer.len);
	buf_put_text(out, "\r\n\r\n");
	d->sent = 0;
}

static void end(struct direct *d)
{
	int fd = d->conn->fd;

	if (d->x)
		exchange_free(d->x);
	http_conn_close(d->conn);
	close(fd);
	buf_done(&d->text);
	buf_done(&d->out);
	free(d);
}

/* Sends as much as the socket takes. false: the connection is gone. */
static bool send_some(struct direct *d)
{
	const struct buf *parts[] = {&d->out, &d->x->answer};
	size_t total = d->out.len + d->x->answer.len;

	while (d->sent < total) {
		struct iovec iov[2];
		size_t n = 0, skip = d->sent;
		for (int i = 0; i < 2; i++) {
			size_t left = parts[i]->len > skip ? parts[i]->len - skip : 0;
			if (left)
				iov[n++] = (struct iovec){parts[i]->data + skip, left};
			skip = left ? 0 : skip - parts[i]->len;
		}
		struct msghdr m = {.msg_iov = iov, .msg_iovlen = n};
		ssize_t sent = sendmsg(d->conn->fd, &m, MSG_NOSIGNAL | MSG_DONTWAIT);
		if (sent >= 0)
			d->sent += (size_t)sent;
		else if (errno == EAGAIN)
			return true;
		else if (errno != EINTR) {
			end(d);
			return false;
		}
	}
	exchange_free(d->x);
	d->x = NULL;
	return true;
}

/* Runs the next steps of the request. false: the connection is gone. */
static bool go_on(struct direct *d)
{
	if (!exchange_run(d->x))
		return true;
	put_head(d);
	exchange_answers(d->x, HTTP_ANSWERING);
	return buf_ok(&d->out) ? send_some(d) : (end(d), false);
}

/* --- requests --- */

static bool begin(struct direct *d, const char *input)
{
	const struct http_head *h = &d->head;

	buf_clear(&d->text);
	buf_append(&d->text, input, h->head_bytes);
	d->x = buf_ok(&d->text) ? exchange_new(d->conn->server, d->conn) : NULL;
	if (!d->x) {
		end(d);
		return false;
	}
	d->x->direct = d;
	if (d->head_us)
		d->x->begun_us = d->head_us;
	d->head_us = 0;
	d->looks = 0;
	exchange_route(d->x, "POST", "/v1/api/sql");
	if (h->body_bytes)
		exchange_take(d->x, input + h->head_bytes, h->body_bytes);
	return go_on(d);
}

static void hand_over(struct direct *d)
{
	epoll_ctl(d->thread->poll, EPOLL_CTL_DEL, d->conn->fd, NULL);
	http_conn_hand_over(d->conn);
	buf_done(&d->text);
	buf_done(&d->out);
	free(d);
}

/* Looks at what has come and begins a request if it is complete. false: the connection is gone. */
static bool look_at_input(struct direct *d)
{
	char *input = d->thread->input;
	int fd = d->conn->fd;
	ssize_t got = recv(fd, input, INPUT_BYTES, MSG_PEEK | MSG_DONTWAIT);

	if (got < 0 && errno == EINTR)
		return true;
	d->more = false;
	if (got < 0 && errno == EAGAIN)
		return true;
	if (got <= 0) {
		end(d);
		return false;
	}
	enum http_head_is is = http_head_parse(input, (size_t)got, &d->head);
	size_t all = is == HTTP_HEAD_WHOLE ? d->head.head_bytes + d->head.body_bytes : 0;
	bool part = is == HTTP_HEAD_PART || all > (size_t)got;
	if (is == HTTP_HEAD_OTHER || all > INPUT_BYTES ||
	    (part && (d->hung || ++d->looks == LOOKS_MAX))) {
		hand_over(d);
		return false;
	}
	if (part) {
		if (is == HTTP_HEAD_WHOLE && !d->head_us)
			d->head_us = clock_mono_us();
		return true;
	}
	/* Remove the request from the socket: MSG_PEEK has copied its bytes already. */
	if (recv(fd, input, all, MSG_TRUNC | MSG_DONTWAIT) != (ssize_t)all) {
		end(d);
		return false;
	}
	d->more = (size_t)got > all || d->hung;
	return begin(d, input);
}

static void serve(struct direct *d)
{
	struct epoll_event again = {.events = EVENTS, .data.ptr = d};

	for (int i = 0; !d->x && d->more; i++) {
		if (i == REQUESTS_MAX) {
			/* Rearms the edge-triggered event, so that the rest is served later. */
			epoll_ctl(d->thread->poll, EPOLL_CTL_MOD, d->conn->fd, &again);
			return;
		}
		if (!look_at_input(d))
			return;
	}
}

static void on_event(struct direct *d, uint32_t events)
{
	d->more = true;
	d->hung |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
	/* The socket may have become writable while a response is partly sent. */
	if (d->x && d->x->answered && !send_some(d))
		return;
	serve(d);
}

static void take_resumed(struct direct_thread *t)
{
	struct exchange *x = atomic_exchange(&t->resumed, NULL), *oldest = NULL;

	while (x) {
		struct exchange *next = x->next_resumed;
		x->next_resumed = oldest;
		oldest = x;
		x = next;
	}
	while (oldest) {
		struct direct *d = oldest->direct;
		oldest = oldest->next_resumed;
		if (go_on(d))
			serve(d);
	}
}

/* --- connections --- */

static void open_conn(struct http_direct *all, int fd)
{
	struct direct_thread *t = &all->threads[all->next_n++ % THREADS];
	struct http_conn *c = http_conn_open(all->server, fd);

	if (!c) {
		close(fd);
		return;
	}
	struct direct *d = all->server->tls ? NULL : calloc(1, sizeof *d);
	if (!d) {
		http_conn_hand_over(c);
		return;
	}
	struct epoll_event ev = {.events = EVENTS, .data.ptr = d};
	d->conn = c;
	d->thread = t;
	d->conn->direct = d;
	buf_init(&d->text, HTTP_HEAD_BYTES_MAX);
	buf_init(&d->out, 1024);
	if (epoll_ctl(t->poll, EPOLL_CTL_ADD, fd, &ev) < 0)
		end(d);
}

static void watch_listener(struct http_direct *all, bool watch)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.ptr = all};

	all->full = !watch;
	epoll_ctl(all->threads[0].poll, watch ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, all->listener, &ev);
}

/* Beyond the limit, connections wait in the listener's queue. */
static void accept_some(struct http_direct *all)
{
	struct http_server *s = all->server;

	for (int i = 0; i < ACCEPTS_MAX && atomic_load(&all->accepts); i++) {
		int fd = -1;
		if (atomic_load(&s->connections_n) < s->conf->http_connections)
			fd = accept4(all->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
		else
			errno = EMFILE;
		if (fd >= 0)
			open_conn(all, fd);
		else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
			watch_listener(all, false);
		if (fd < 0)
			return;
	}
	if (!atomic_load(&all->accepts))
		watch_listener(all, false);
}

static void *run(void *arg)
{
	struct direct_thread *t = arg;
	struct http_direct *all = t->all;
	struct epoll_event events[EVENTS_MAX];

	while (!atomic_load(&all->stops)) {
		bool full = t == all->threads && all->full;
		int n = epoll_wait(t->poll, events, EVENTS_MAX, full ? FULL_MS : -1);
		/* In this loop only a connection's own event can free it. Resumed exchanges can
		 * free any, so they are handled afterwards. */
		for (int i = 0; i < n; i++) {
			if (events[i].data.ptr == all)
				accept_some(all);
			else if (events[i].data.ptr != t)
				on_event(events[i].data.ptr, events[i].events);
		}
		take_resumed(t);
		if (full && atomic_load(&all->accepts))
			watch_listener(all, true);
	}
	return NULL;
}

/* --- start and end --- */

static int start_thread(struct http_direct *all, struct direct_thread *t, struct err *e)
{
	struct epoll_event ev = {.events = EPOLLIN | EPOLLET, .data.ptr = t};

	t->all = all;
	t->poll = epoll_create1(EPOLL_CLOEXEC);
	t->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (t->poll < 0 || t->wake < 0 || epoll_ctl(t->poll, EPOLL_CTL_ADD, t->wake, &ev) < 0)
		return err_sys(e, ERR_IO, errno, "cannot poll HTTP connections");
	return 0;
}

int http_direct_start(struct http_server *s, int listener, struct err *e)
{
	struct http_direct *all = calloc(1, sizeof *all);
	int rc = 0;

	if (!all)
		return err_set(e, ERR_NOMEM, "no memory to serve HTTP");
	s->direct = all;
	all->server = s;
	all->listener = listener;
	atomic_store(&all->accepts, true);
	for (int i = 0; i < THREADS && rc == 0; i++)
		rc = start_thread(all, &all->threads[i], e);
	if (rc == 0)
		watch_listener(all, true);
	for (int i = 0; i < THREADS && rc == 0; i++) {
		rc = thread_start(&all->threads[i].thread, "http", run, &all->threads[i]);
		if (rc)
			return err_sys(e, ERR_IO, rc, "cannot start a thread");
	}
	return rc; /* if it is not 0, the process exits */
}

void http_direct_quiesce(struct http_direct *all)
{
	atomic_store(&all->accepts, false);
}

void http_direct_stop(struct http_direct *all)
{
	atomic_store(&all->stops, true);
	for (int i = 0; i < THREADS; i++) {
		eventfd_write(all->threads[i].wake, 1);
		pthread_join(all->threads[i].thread, NULL);
	}
	for (struct http_conn *c; (c = http_conn_direct(all->server));)
		end(c->direct);
	/* `all` and the descriptors `wake` stay until the process exits: a thread whose exchange
	 * has already ended may still be in direct_resume(). */
	for (int i = 0; i < THREADS; i++)
		close(all->threads[i].poll);
	close(all->listener);
}
