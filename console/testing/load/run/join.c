#include "console/testing/load/run/join.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/json.h"
#include "console/testing/load/run/line.h"
#include "console/testing/load/result/result_phase_json.h"
#include "console/testing/load/run/roll.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define REPORTS_MAX 256 /* kept while there is no connection */
#define CONNECT_MS 3000
#define RETRY_MS 500
#define IN_BYTES_MAX 65536
#define STAGE_MS 30000	/* how long a worker between stages looks for the coordinator */
#define STOPPED_MS 2000 /* longest wait for a coordinator once the worker is told to stop */

struct join {
	char host[256], port[16], worker[64];
	bool (*stopped)(void);
	pthread_t thread;
	int wake_fd;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool ending;
	bool ready[ROLL_PHASES], begun[ROLL_PHASES];
	uint64_t begin_us[ROLL_PHASES];
	char *reports[REPORTS_MAX]; /* lines; a ring */
	size_t reports_first, reports_n;
	char *stage; /* a line, until the coordinator has answered it */
	bool sent_stage;
	uint32_t round, workers; /* of its answer */
	struct result_stages stages;
	char *result; /* a line */
	bool kept;
	char refused[ERR_TEXT_MAX];
	bool connected;
	uint64_t alone_since_ms;
	char why[ERR_TEXT_MAX]; /* the reason why there is no connection */

	/* The thread's own: */
	int fd;
	struct buf in, out;
	size_t out_at;
	bool reporting; /* `out` holds the first report */
	bool sent_ready[ROLL_PHASES], sent_result;
};

static void wake(struct join *j)
{
	uint64_t one = 1;

	/* It can only fail if the thread is to be woken up already. */
	if (write(j->wake_fd, &one, sizeof one) < 0)
		return;
}

/* --- the connection --- */

/* Waits for the socket, or until something else is to be done. */
static void wait_for(struct join *j, short events, int timeout_ms)
{
	struct pollfd fds[] = {{j->wake_fd, POLLIN, 0}, {j->fd, events, 0}};
	uint64_t count;

	poll(fds, j->fd >= 0 ? 2 : 1, timeout_ms);
	if (fds[0].revents && read(j->wake_fd, &count, sizeof count) < 0)
		return;
}

static int try_address(struct join *j, const struct addrinfo *a)
{
	int idle_s = 5, probes = 3, on = 1, failed = 0;
	socklen_t size = sizeof failed;
	struct pollfd p = {.events = POLLOUT};

	p.fd = socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (p.fd < 0)
		return errno;
	/* A host that vanishes without a word is noticed after 20 seconds. */
	setsockopt(p.fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
	setsockopt(p.fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
	setsockopt(p.fd, IPPROTO_TCP, TCP_KEEPINTVL, &idle_s, sizeof idle_s);
	setsockopt(p.fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
	if (connect(p.fd, a->ai_addr, a->ai_addrlen) && errno != EINPROGRESS)
		failed = errno;
	else if (poll(&p, 1, CONNECT_MS) <= 0)
		failed = ETIMEDOUT;
	else if (getsockopt(p.fd, SOL_SOCKET, SO_ERROR, &failed, &size))
		failed = errno;
	if (failed)
		close(p.fd);
	else
		j->fd = p.fd;
	return failed;
}

static void set_alone(struct join *j, const char *why)
{
	pthread_mutex_lock(&j->lock);
	if (j->connected)
		j->alone_since_ms = clock_mono_ms();
	j->connected = false;
	snprintf(j->why, sizeof j->why, "%s", why);
	pthread_cond_broadcast(&j->changed);
	pthread_mutex_unlock(&j->lock);
}

static void connect_again(struct join *j)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found = NULL;
	int failed = ECONNREFUSED;
	int rv = getaddrinfo(j->host, j->port, &hints, &found);

	for (const struct addrinfo *a = found; a && j->fd < 0; a = a->ai_next)
		failed = try_address(j, a);
	if (found)
		freeaddrinfo(found);
	if (j->fd < 0) {
		set_alone(j, rv ? gai_strerror(rv) : strerror(failed));
		wait_for(j, 0, RETRY_MS);
		return;
	}
	buf_clear(&j->in);
	buf_clear(&j->out);
	j->out_at = 0;
	j->reporting = j->sent_result = false;
	memset(j->sent_ready, 0, sizeof j->sent_ready);
	line_put(&j->out, json_pack("{si ss}", "drover_load", 1, "worker", j->worker));
	pthread_mutex_lock(&j->lock);
	j->connected = true;
	j->sent_stage = false;
	pthread_mutex_unlock(&j->lock);
}

static void disconnect(struct join *j, const char *why)
{
	close(j->fd);
	j->fd = -1;
	set_alone(j, why);
}

/* --- what is said --- */

/* Removes the report that has been sent. */
static void drop_report(struct join *j)
{
	free(j->reports[j->reports_first]);
	j->reports_first = (j->reports_first + 1) % REPORTS_MAX;
	j->reports_n--;
	j->reporting = false;
}

/* Chooses what to send next. A message that was cut off is sent again as a whole. */
static void compose(struct join *j)
{
	if (j->out_at < j->out.len)
		return;
	pthread_mutex_lock(&j->lock);
	if (j->reporting)
		drop_report(j);
	buf_clear(&j->out);
	j->out_at = 0;
	for (int i = 0; i < ROLL_PHASES; i++) {
		if (!j->ready[i] || j->begun[i] || j->sent_ready[i])
			continue;
		line_put(&j->out, json_pack("{ss}", "ready", join_phase_names[i]));
		j->sent_ready[i] = true;
	}
	if (j->out.len == 0 && j->reports_n > 0) {
		const char *line = j->reports[j->reports_first];
		buf_append(&j->out, line, strlen(line));
		j->reporting = true;
	} else if (j->out.len == 0 && j->stage && !j->sent_stage) {
		buf_append(&j->out, j->stage, strlen(j->stage));
		j->sent_stage = true;
	} else if (j->out.len == 0 && j->result && !j->sent_result) {
		buf_append(&j->out, j->result, strlen(j->result));
		j->sent_result = true;
	}
	pthread_mutex_unlock(&j->lock);
}

static void hear(struct join *j, const json_t *said)
{
	const char *begin = json_field_text(said, "begin"), *error = json_field_text(said, "error");

	pthread_mutex_lock(&j->lock);
	for (int i = 0; i < ROLL_PHASES; i++) {
		if (strcmp(begin, join_phase_names[i]) != 0 || j->begun[i])
			continue;
		uint64_t in_ms = json_field_count(said, "in_ms");
		j->begun[i] = true;
		j->begin_us[i] = clock_mono_us() + (in_ms < 10000 ? in_ms : 10000) * 1000;
	}
	if (json_object_get(said, "round") && j->stage) {
		j->round = json_field_count32(said, "round");
		j->workers = json_field_count32(said, "workers");
		result_stages_read(said, &j->stages);
		free(j->stage);
		j->stage = NULL;
	}
	if (json_is_true(json_object_get(said, "kept")))
		j->kept = true;
	if (error[0])
		snprintf(j->refused, sizeof j->refused, "%s", error);
	pthread_cond_broadcast(&j->changed);
	pthread_mutex_unlock(&j->lock);
}

static int talk(struct join *j, struct err *e)
{
	json_t *said;
	int rc;

	do {
		compose(j);
		rc = line_send(j->fd, &j->out, &j->out_at, e);
	} while (!rc && j->out.len > 0 && j->out_at == j->out.len);
	if (!rc)
		rc = line_receive(j->fd, &j->in, e);
	while (!rc && (rc = line_take(&j->in, &said, e)) > 0) {
		hear(j, said);
		json_decref(said);
		rc = 0;
	}
	return rc;
}

static bool goes_on(struct join *j)
{
	pthread_mutex_lock(&j->lock);
	bool on = !j->ending && !j->refused[0];
	pthread_mutex_unlock(&j->lock);
	return on;
}

static void *run(void *arg)
{
	struct join *j = arg;
	struct err e = {0};

	while (goes_on(j)) {
		if (j->fd < 0) {
			connect_again(j);
			continue;
		}
		if (talk(j, &e)) {
			disconnect(j, e.text);
			if (goes_on(j))
				wait_for(j, 0, RETRY_MS);
			continue;
		}
		wait_for(j, j->out_at < j->out.len ? POLLIN | POLLOUT : POLLIN, 1000);
	}
	if (j->fd >= 0)
		close(j->fd);
	return NULL;
}

/* --- for the worker --- */

static int split_address(struct join *j, const char *address, struct err *e)
{
	const char *colon = strrchr(address, ':');
	size_t host_n = colon ? (size_t)(colon - address) : 0;
	char *end;

	if (host_n > 2 && address[0] == '[' && address[host_n - 1] == ']') {
		address++;
		host_n -= 2;
	}
	if (!colon || host_n == 0 || host_n >= sizeof j->host ||
	    strtoul(colon + 1, &end, 10) == 0 || *end || strlen(colon + 1) >= sizeof j->port)
		return err_set(e, ERR_INVALID, "'%s' is not a coordinator address (host:port)",
			       address);
	snprintf(j->host, sizeof j->host, "%.*s", (int)host_n, address);
	snprintf(j->port, sizeof j->port, "%s", colon + 1);
	return 0;
}

int join_new(struct join **ret_join, const struct worker_join_options *o, struct err *e)
{
	struct join *j = calloc(1, sizeof *j);
	int rc;

	if (!j)
		return err_set(e, ERR_NOMEM, "no memory for the connection to the coordinator");
	rc = split_address(j, o->address, e);
	if (!rc && worker_number(o->worker) == 0)
		rc = err_set(e, ERR_INVALID, "'%s' is not a worker name, such as worker-1",
			     o->worker);
	if (!rc && (j->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0)
		rc = err_sys(e, ERR_IO, errno, "cannot connect to the coordinator");
	if (rc) {
		free(j);
		return rc;
	}
	snprintf(j->worker, sizeof j->worker, "%s", o->worker);
	j->stopped = o->stopped;
	j->fd = -1;
	j->alone_since_ms = clock_mono_ms();
	pthread_mutex_init(&j->lock, NULL);
	cond_init_monotonic(&j->changed);
	buf_init(&j->in, IN_BYTES_MAX);
	buf_init(&j->out, COORDINATOR_LINE_MAX);
	int failed = pthread_create(&j->thread, NULL, run, j);
	if (failed) {
		close(j->wake_fd);
		free(j);
		return err_sys(e, ERR_NOMEM, failed, "cannot start the coordinator thread");
	}
	*ret_join = j;
	return 0;
}

void join_free(struct join *j)
{
	if (!j)
		return;
	pthread_mutex_lock(&j->lock);
	j->ending = true;
	pthread_mutex_unlock(&j->lock);
	wake(j);
	pthread_join(j->thread, NULL);
	while (j->reports_n > 0)
		drop_report(j);
	free(j->stage);
	free(j->result);
	buf_done(&j->in);
	buf_done(&j->out);
	pthread_cond_destroy(&j->changed);
	pthread_mutex_destroy(&j->lock);
	close(j->wake_fd);
	free(j);
}

/* Sleeps for a moment or until something has changed. Under the lock. */
static void wait_changed(struct join *j, uint64_t at_most_us)
{
	cond_wait_us(&j->changed, &j->lock, at_most_us < 100000 ? at_most_us : 100000);
}

/* Returns an error if further waiting is useless, otherwise 0. Call it with the lock held. */
static int hopeless(struct join *j, uint64_t begun_ms, uint32_t timeout_ms, struct err *e)
{
	uint64_t since_ms = j->alone_since_ms > begun_ms ? j->alone_since_ms : begun_ms;

	if (j->refused[0])
		return err_set(e, ERR_REFUSED, "%s", j->refused);
	if (!j->connected && clock_mono_ms() - since_ms >= timeout_ms)
		return err_set(e, ERR_UNREACHABLE, "the coordinator at %s:%s is not responding: %s",
			       j->host, j->port, j->why);
	return 0;
}

/* One step of waiting for the other workers. Under the lock. */
static int wait_for_others(struct join *j, uint64_t asked_ms, uint32_t timeout_ms, struct err *e)
{
	int rc = hopeless(j, asked_ms, timeout_ms, e);

	if (!rc && j->stopped && j->stopped())
		rc = err_set(e, ERR_CLOSED, "stopped while waiting for the coordinator");
	if (!rc)
		wait_changed(j, UINT64_MAX);
	return rc;
}

int join_begin(struct join *j, enum join_phase phase, uint32_t timeout_ms, struct err *e)
{
	uint64_t asked_ms = clock_mono_ms(), now_us;
	int rc = 0;

	pthread_mutex_lock(&j->lock);
	j->ready[phase] = true;
	wake(j);
	while (!rc && !j->begun[phase])
		rc = wait_for_others(j, asked_ms, timeout_ms, e);
	while (!rc && (now_us = clock_mono_us()) < j->begin_us[phase])
		wait_changed(j, j->begin_us[phase] - now_us);
	pthread_mutex_unlock(&j->lock);
	return rc;
}

/* NULL: no memory. */
static char *message(json_t *take_json)
{
	struct buf line;
	char *text = NULL;

	buf_init(&line, COORDINATOR_LINE_MAX);
	line_put(&line, take_json);
	if (buf_ok(&line))
		text = strdup(buf_str(&line));
	buf_done(&line);
	return text;
}

void join_interval(struct join *j, enum join_phase phase, const struct result_interval *i,
		   const struct hist *latency)
{
	struct result *r = calloc(1, sizeof *r);
	struct result_interval copy = *i;
	char *line;

	if (!r)
		return;
	struct result_phase *p = phase == JOIN_MIXED ? &r->mixed : &r->populate;
	snprintf(r->worker, sizeof r->worker, "%s", j->worker);
	gethostname(r->host, sizeof r->host - 1);
	*p = (struct result_phase){
		.present = true,
		.duration_ms = i->at_ms,
		.counts = i->counts,
		.latency = *latency,
		.intervals = &copy,
		.intervals_n = 1,
	};
	line = message(json_pack("{so}", "interval", result_json(r)));
	free(r);
	if (!line)
		return;
	pthread_mutex_lock(&j->lock);
	bool full = j->reports_n == REPORTS_MAX;
	if (!full)
		j->reports[(j->reports_first + j->reports_n++) % REPORTS_MAX] = line;
	pthread_mutex_unlock(&j->lock);
	if (full)
		free(line);
	wake(j);
}

int join_stage(struct join *j, double rate, const struct result_phase *measured,
	       struct result_stages *stages, uint32_t *ret_workers, struct err *e)
{
	json_t *phase = measured ? json_object() : NULL;
	uint64_t asked_ms = clock_mono_ms();
	int rc = 0;

	if (phase)
		result_phase_put(phase, measured);
	pthread_mutex_lock(&j->lock);
	j->stage = message(json_pack("{sI sf so*}", "stage", (json_int_t)j->round, "rate", rate,
				     "measured", phase));
	j->sent_stage = false;
	if (!j->stage)
		rc = err_set(e, ERR_NOMEM, "no memory to send the result of a stage");
	wake(j);
	while (!rc && j->stage)
		rc = wait_for_others(j, asked_ms, STAGE_MS, e);
	if (!rc) {
		*stages = j->stages;
		*ret_workers = j->workers;
	}
	pthread_mutex_unlock(&j->lock);
	return rc;
}

int join_finish(struct join *j, const struct result *r, uint32_t timeout_ms, struct err *e)
{
	char *line = message(json_pack("{so}", "result", result_json(r)));
	uint64_t asked_ms = clock_mono_ms();
	int rc = 0;

	if (!line)
		return err_set(e, ERR_NOMEM, "no memory to send the result");
	pthread_mutex_lock(&j->lock);
	free(j->result);
	j->result = line;
	wake(j);
	while (!j->kept && !rc) {
		bool hurry = timeout_ms > STOPPED_MS && j->stopped && j->stopped();
		rc = hopeless(j, asked_ms, hurry ? STOPPED_MS : timeout_ms, e);
		if (!rc && clock_mono_ms() - asked_ms >= timeout_ms)
			rc = err_set(e, ERR_UNREACHABLE,
				     "the coordinator at %s:%s did not accept the result in time",
				     j->host, j->port);
		if (!rc)
			wait_changed(j, UINT64_MAX);
	}
	pthread_mutex_unlock(&j->lock);
	return rc;
}
