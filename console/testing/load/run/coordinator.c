#include "console/testing/load/run/coordinator.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/json.h"
#include "common/listen.h"
#include "console/testing/load/report/aggregate_page.h"
#include "console/testing/load/report/aggregate_show.h"
#include "console/testing/load/run/line.h"
#include "console/testing/load/run/live_json.h"
#include "console/testing/load/result/result_phase_json.h"
#include "console/testing/load/run/roll.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONNECTIONS_MAX (2 * COORDINATOR_WORKERS_MAX + 32)
#define OUT_BYTES_MAX (64u << 20)
#define REQUEST_BYTES_MAX 16384
#define SILENT_MS 10000 /* without a first line a connection is closed */
#define ANSWER_MS 60000 /* how long a browser may take to read */
#define BEGIN_IN_MS 200 /* so that the last worker hears it in time */

struct peer {
	int fd;
	int worker; /* -1: it has not said who it is */
	struct buf in, out;
	size_t out_at;
	uint64_t since_ms;
	bool last; /* closed when `out` is sent */
};

struct coordinator {
	pthread_t thread;
	int listen_fd, wake_fd;
	char address[280];
	char results_dir[4096];
	struct limits limits;
	bool all_or_none;

	pthread_mutex_t lock; /* for what follows */
	pthread_cond_t changed;
	struct roll roll;
	bool ending;

	/* The thread's own: */
	struct peer peers[CONNECTIONS_MAX];
	size_t peers_n;
	struct pollfd fds[CONNECTIONS_MAX + 2];
};

/* --- answers to a browser --- */

static void answer(struct peer *p, int status, const char *type, struct slice body)
{
	buf_printf(&p->out,
		   "HTTP/1.1 %s\r\nContent-Type: %s; charset=utf-8\r\nContent-Length: %zu\r\n"
		   "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"
		   "Connection: close\r\n\r\n",
		   status == 200   ? "200 OK"
		   : status == 404 ? "404 Not Found"
		   : status == 405 ? "405 Method Not Allowed"
				   : "500 Internal Server Error",
		   type, body.n);
	buf_append(&p->out, body.p, body.n);
	p->last = true;
}

static void answer_text(struct peer *p, int status, const char *text)
{
	answer(p, status, "text/plain", slice_str(text));
}

enum answer { ANSWER_PAGE, ANSWER_RESULT, ANSWER_LIVE };

static void answer_results(struct coordinator *c, struct peer *p, enum answer what)
{
	struct aggregate *a = roll_copy(&c->roll);
	struct buf body;

	buf_init(&body, OUT_BYTES_MAX / 2);
	if (a && what == ANSWER_PAGE)
		aggregate_page(&body, a, &c->limits, !roll_ended(&c->roll));
	else if (a)
		line_put(&body, what == ANSWER_LIVE ? live_json(a, clock_wall_us() / 1000)
						    : aggregate_json(a, &c->limits));
	if (a && buf_ok(&body))
		answer(p, 200, what == ANSWER_PAGE ? "text/html" : "application/json",
		       buf_slice(&body));
	else
		answer_text(p, 500, "There is no memory for the results.\n");
	buf_done(&body);
	aggregate_free(a);
}

/* "GET /result.json HTTP/1.1" and header lines, which are of no interest. */
static int hear_http(struct coordinator *c, struct peer *p, struct err *e)
{
	static const char *const paths[] = {[ANSWER_PAGE] = "/",
					    [ANSWER_RESULT] = "/result.json",
					    [ANSWER_LIVE] = "/live.json"};
	char method[16], path[256];
	int what = 0;

	if (!memmem(p->in.data, p->in.len, "\r\n\r\n", 4) &&
	    !memmem(p->in.data, p->in.len, "\n\n", 2))
		return 0;
	if (sscanf(buf_str(&p->in), "%15s %255s", method, path) != 2)
		return err_set(e, ERR_PROTOCOL, "this is not an HTTP request");
	path[strcspn(path, "?")] = 0;
	while (what <= ANSWER_LIVE && strcmp(path, paths[what]) != 0)
		what++;
	if (strcmp(method, "GET") != 0)
		answer_text(p, 405, "Only GET is supported.\n");
	else if (what <= ANSWER_LIVE)
		answer_results(c, p, (enum answer)what);
	else
		answer_text(p, 404, "The paths are /, /result.json and /live.json.\n");
	buf_clear(&p->in);
	return 0;
}

static bool is_http(const struct peer *p)
{
	static const char *const methods[] = {"GET ", "HEAD ",	 "POST ",
					      "PUT ", "DELETE ", "OPTIONS "};

	for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
		size_t n = strlen(methods[i]);
		if (p->in.len >= n && memcmp(p->in.data, methods[i], n) == 0)
			return true;
	}
	return false;
}

/* --- what workers say --- */

static int hear_first(struct coordinator *c, struct peer *p, const json_t *said, struct err *e)
{
	uint32_t worker;

	if (json_field_int(said, "drover_load") != 1)
		return err_set(e, ERR_PROTOCOL,
			       "the first line must be {\"drover_load\": 1, \"worker\": "
			       "\"worker-1\"}; is this worker of another version?");
	int rc = roll_come(&c->roll, json_field_text(said, "worker"), clock_mono_ms(), &worker, e);
	if (rc)
		return rc;
	/* A new connection of the same worker takes the place of one whose end was not noticed. */
	for (size_t i = 0; i < c->peers_n; i++) {
		if (c->peers[i].worker == (int)worker) {
			c->peers[i].worker = -1;
			c->peers[i].last = true;
		}
	}
	p->worker = (int)worker;
	return 0;
}

static void say_begin(struct peer *p, int phase, int in_ms)
{
	line_put(&p->out, json_pack("{ss si}", "begin", join_phase_names[phase], "in_ms", in_ms));
}

static int hear_result(struct coordinator *c, struct peer *p, const json_t *said, struct err *e)
{
	char path[sizeof c->results_dir + 80];
	struct err why = {0};
	struct result *r;
	int rc = result_from_json(&r, said, e);

	if (rc)
		return err_wrap(e, "the result");
	if (c->results_dir[0] && worker_number(r->worker) == (uint32_t)p->worker + 1) {
		snprintf(path, sizeof path, "%s/%s.json", c->results_dir, r->worker);
		if (result_write(r, path, &why))
			roll_tell(&c->roll, "%.300s", why.text);
	}
	rc = roll_result(&c->roll, (uint32_t)p->worker, r, e);
	if (!rc)
		line_put(&p->out, json_pack("{sb}", "kept", 1));
	return rc;
}

static int hear_stage(struct coordinator *c, struct peer *p, const json_t *said, struct err *e)
{
	const json_t *json = json_object_get(said, "measured");
	struct result_phase measured = {0};
	int rc = json ? result_phase_read(json, &measured, e) : 0;

	if (!rc)
		roll_stage(&c->roll, (uint32_t)p->worker, json_field_count32(said, "stage"),
			   json_field_real(said, "rate"), json ? &measured : NULL);
	result_phase_done(&measured);
	return rc ? err_wrap(e, "a stage") : 0;
}

static int hear(struct coordinator *c, struct peer *p, const json_t *said, struct err *e)
{
	const char *ready = json_field_text(said, "ready");
	const json_t *interval = json_object_get(said, "interval"),
		     *result = json_object_get(said, "result");
	struct result *r;
	int rc;

	if (p->worker < 0)
		return hear_first(c, p, said, e);
	if (result)
		return hear_result(c, p, result, e);
	if (json_object_get(said, "stage"))
		return hear_stage(c, p, said, e);
	if (interval) {
		rc = result_from_json(&r, interval, e);
		if (rc)
			return err_wrap(e, "an interval report");
		roll_report(&c->roll, (uint32_t)p->worker, r);
		result_free(r);
		return 0;
	}
	for (int i = 0; i < ROLL_PHASES; i++) {
		if (strcmp(ready, join_phase_names[i]) != 0)
			continue;
		if (roll_ready(&c->roll, (uint32_t)p->worker, (enum join_phase)i, clock_mono_ms()))
			say_begin(p, i, 0);
		return 0;
	}
	return err_set(e, ERR_PROTOCOL,
		       "a worker must send \"ready\" (populate or mixed), \"interval\", \"stage\" "
		       "or \"result\"");
}

/* --- connections --- */

static void refuse_peer(struct peer *p, const char *why)
{
	line_put(&p->out, json_pack("{ss}", "error", why));
	p->last = true;
}

/* Returns an error when the connection is to be closed at once. */
static int listen_to(struct coordinator *c, struct peer *p)
{
	struct err e = {0};
	json_t *said;
	int rc = line_receive(p->fd, &p->in, &e);

	if (rc == ERR_CLOSED)
		return rc;
	if (!rc && p->worker < 0 && p->in.len > REQUEST_BYTES_MAX)
		rc = err_set(&e, ERR_LIMIT, "the first line or request is too long");
	if (!rc && p->worker < 0 && is_http(p)) {
		rc = hear_http(c, p, &e);
	} else {
		while (!rc && (rc = line_take(&p->in, &said, &e)) > 0) {
			rc = hear(c, p, said, &e);
			json_decref(said);
		}
	}
	if (rc) {
		refuse_peer(p, e.text);
	}
	return 0;
}

static void drop_peer(struct coordinator *c, size_t i)
{
	struct peer *p = &c->peers[i];

	close(p->fd);
	buf_done(&p->in);
	buf_done(&p->out);
	if (p->worker >= 0)
		roll_go(&c->roll, (uint32_t)p->worker, clock_mono_ms());
	*p = c->peers[--c->peers_n];
}

static void serve(struct coordinator *c, size_t i, short events)
{
	struct peer *p = &c->peers[i];
	struct err e = {0};
	int rc = 0;

	if (events && !p->last)
		rc = listen_to(c, p);
	if (!rc)
		rc = line_send(p->fd, &p->out, &p->out_at, &e);
	if (!buf_ok(&p->out))
		rc = ERR_NOMEM;
	bool sent = p->out_at == p->out.len;
	if (sent) {
		buf_clear(&p->out);
		p->out_at = 0;
	}
	uint32_t patience_ms = p->last ? ANSWER_MS : SILENT_MS;
	bool silent = p->worker < 0 && clock_mono_ms() - p->since_ms > patience_ms;
	if (rc || (sent && p->last) || silent)
		drop_peer(c, i);
}

static void welcome(struct coordinator *c)
{
	static const char full[] = "{\"error\":\"there are too many connections\"}\n";
	int fd;

	while ((fd = accept4(c->listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0) {
		if (c->peers_n == CONNECTIONS_MAX) {
			send(fd, full, sizeof full - 1, MSG_NOSIGNAL | MSG_DONTWAIT);
			close(fd);
			continue;
		}
		struct peer *p = &c->peers[c->peers_n++];
		int on = 1;
		setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
		*p = (struct peer){.fd = fd, .worker = -1, .since_ms = clock_mono_ms()};
		buf_init(&p->in, COORDINATOR_LINE_MAX);
		buf_init(&p->out, OUT_BYTES_MAX);
	}
}

static void say_stages(struct coordinator *c, uint32_t workers_n)
{
	json_t *said = json_pack("{sI sI}", "round", (json_int_t)c->roll.round, "workers",
				 (json_int_t)workers_n);

	result_stages_put(said, &c->roll.stages);
	for (size_t i = 0; i < c->peers_n; i++) {
		if (c->peers[i].worker >= 0)
			line_put(&c->peers[i].out, json_incref(said));
	}
	json_decref(said);
}

static bool has_failed_worker(const struct coordinator *c)
{
	const struct aggregate *a = c->roll.aggregate;

	for (size_t i = 0; i < a->workers_n; i++) {
		if (a->workers[i].state == WORKER_FAILED)
			return true;
	}
	return false;
}

/* Lets a phase or a stage begin for all workers that are ready for it. */
static void look(struct coordinator *c)
{
	enum join_phase phase;
	uint32_t workers_n;

	while (roll_look(&c->roll, clock_mono_ms(), &phase)) {
		bool refused = c->all_or_none && phase == JOIN_POPULATE && has_failed_worker(c);
		if (!refused)
			roll_tell(&c->roll, "all workers start together: %s",
				  join_phase_names[phase]);
		for (size_t i = 0; i < c->peers_n; i++) {
			struct peer *p = &c->peers[i];
			if (p->worker < 0 || !c->roll.workers[p->worker].ready[phase])
				continue;
			if (refused)
				refuse_peer(p, "another worker failed before the start");
			else
				say_begin(p, phase, BEGIN_IN_MS);
		}
	}
	if ((workers_n = roll_next_stage(&c->roll)))
		say_stages(c, workers_n);
}

static size_t wait_for(struct coordinator *c)
{
	size_t n = c->peers_n;

	c->fds[0] = (struct pollfd){.fd = c->wake_fd, .events = POLLIN};
	c->fds[1] = (struct pollfd){.fd = c->listen_fd, .events = POLLIN};
	for (size_t i = 0; i < n; i++) {
		const struct peer *p = &c->peers[i];
		short out = p->out_at < p->out.len ? POLLOUT : 0;
		c->fds[i + 2] = (struct pollfd){p->fd, p->last ? out : POLLIN | out, 0};
	}
	if (poll(c->fds, n + 2, 200) < 0)
		return 0;
	return n;
}

static void *run(void *arg)
{
	struct coordinator *c = arg;
	bool on = true;

	while (on) {
		size_t n = wait_for(c);
		pthread_mutex_lock(&c->lock);
		/* From the end, because the last one takes the place of one that is dropped. */
		for (size_t i = n; i-- > 0;)
			serve(c, i, c->fds[i + 2].revents);
		welcome(c);
		look(c);
		on = !c->ending;
		pthread_cond_broadcast(&c->changed);
		pthread_mutex_unlock(&c->lock);
	}
	while (c->peers_n > 0)
		drop_peer(c, c->peers_n - 1);
	return NULL;
}

/* --- for the command --- */

static int open_port(struct coordinator *c, const char *listen, struct err *e)
{
	struct sockaddr_storage at;
	socklen_t size = sizeof at;
	char port[16];
	const char *colon = strrchr(listen, ':');
	struct err why = {0};
	int rc = listen_tcp("--listen", listen, &c->listen_fd, &why);

	if (rc == ERR_CONFIG)
		return err_set(e, ERR_INVALID, "cannot listen on '%s': it is not host:port",
			       listen);
	if (rc)
		return err_set(e, rc,
			       "cannot listen on %s: the port is in use, or the address is not "
			       "local; choose another with --listen",
			       listen);
	if (getsockname(c->listen_fd, (struct sockaddr *)&at, &size) ||
	    getnameinfo((struct sockaddr *)&at, size, NULL, 0, port, sizeof port, NI_NUMERICSERV))
		snprintf(port, sizeof port, "%s", colon + 1);
	snprintf(c->address, sizeof c->address, "%.*s:%s", (int)(colon - listen), listen, port);
	return 0;
}

int coordinator_new(struct coordinator **ret_coordinator, const struct coordinator_options *o,
		    struct err *e)
{
	struct coordinator *c = calloc(1, sizeof *c);
	int rc;

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for the coordinator");
	c->listen_fd = c->wake_fd = -1;
	snprintf(c->results_dir, sizeof c->results_dir, "%s", o->results_dir ? o->results_dir : "");
	c->all_or_none = o->all_or_none;
	if (o->limits)
		c->limits = *o->limits;
	pthread_mutex_init(&c->lock, NULL);
	cond_init_monotonic(&c->changed);
	rc = roll_init(&c->roll, o->workers_n, o->missing_after_ms, clock_mono_ms(), e);
	if (!rc)
		rc = open_port(c, o->listen, e);
	if (!rc && (c->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0)
		rc = err_sys(e, ERR_IO, errno, "the coordinator cannot start");
	int failed = rc ? 0 : pthread_create(&c->thread, NULL, run, c);
	if (failed)
		rc = err_sys(e, ERR_NOMEM, failed, "cannot start the coordinator thread");
	if (rc) {
		if (c->listen_fd >= 0)
			close(c->listen_fd);
		if (c->wake_fd >= 0)
			close(c->wake_fd);
		roll_done(&c->roll);
		free(c);
		return rc;
	}
	*ret_coordinator = c;
	return 0;
}

void coordinator_free(struct coordinator *c)
{
	uint64_t one = 1;

	if (!c)
		return;
	pthread_mutex_lock(&c->lock);
	c->ending = true;
	pthread_mutex_unlock(&c->lock);
	if (write(c->wake_fd, &one, sizeof one) == sizeof one)
		pthread_join(c->thread, NULL);
	close(c->listen_fd);
	close(c->wake_fd);
	roll_done(&c->roll);
	pthread_cond_destroy(&c->changed);
	pthread_mutex_destroy(&c->lock);
	free(c);
}

const char *coordinator_address(const struct coordinator *c)
{
	return c->address;
}

bool coordinator_wait(struct coordinator *c, uint32_t timeout_ms)
{
	uint64_t until_us = clock_mono_us() + timeout_ms * 1000ull;
	int failed = 0;

	pthread_mutex_lock(&c->lock);
	while (!roll_ended(&c->roll) && !failed)
		failed = cond_wait_until_us(&c->changed, &c->lock, until_us);
	bool ended = roll_ended(&c->roll);
	pthread_mutex_unlock(&c->lock);
	return ended;
}

bool coordinator_news(struct coordinator *c, char ret_text[COORDINATOR_TEXT_MAX])
{
	pthread_mutex_lock(&c->lock);
	bool any = roll_news(&c->roll, ret_text);
	pthread_mutex_unlock(&c->lock);
	return any;
}

void coordinator_give_up(struct coordinator *c, uint32_t worker, const char *why)
{
	pthread_mutex_lock(&c->lock);
	roll_give_up(&c->roll, worker - 1, why);
	pthread_mutex_unlock(&c->lock);
}

int coordinator_take(struct coordinator *c, uint32_t worker, struct result *take_result)
{
	pthread_mutex_lock(&c->lock);
	int rc = roll_result(&c->roll, worker - 1, take_result, NULL);
	pthread_mutex_unlock(&c->lock);
	return rc;
}

void coordinator_tell(struct coordinator *c, const char *fmt, ...)
{
	char text[COORDINATOR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	pthread_mutex_lock(&c->lock);
	roll_tell(&c->roll, "%s", text);
	pthread_mutex_unlock(&c->lock);
}

struct aggregate *coordinator_look(struct coordinator *c)
{
	pthread_mutex_lock(&c->lock);
	struct aggregate *a = roll_copy(&c->roll);
	pthread_mutex_unlock(&c->lock);
	return a;
}
