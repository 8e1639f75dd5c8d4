#include "console/testing/stress/channel.h"

#include "common/clock.h"
#include "common/latch.h"
#include "console/testing/stress/channel_driver.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define STACK_BYTES (512u << 10) /* there may be thousands of threads */

struct channel {
	const struct channel_options *o;
	const struct channel_driver *driver;
	pthread_t thread;
	/* Used only by the thread: */
	size_t host;
	void *link; /* NULL: not connected */
	uint64_t seen;
	struct buf results;
	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t change;
	struct client_request request; /* without statements: only connect */
	client_done *done;	       /* NULL: no request is waiting */
	void *ctx;
	bool ending;
};

void channel_put_cell(struct buf *results, struct slice text)
{
	struct value v = text.p ? value_text(text) : value_null();
	char digits[24], *end;

	if (text.n > 0 && text.n < sizeof digits) {
		memcpy(digits, text.p, text.n);
		digits[text.n] = 0;
		errno = 0;
		long long number = strtoll(digits, &end, 10);
		if (errno == 0 && end == digits + text.n)
			v = value_int(number);
	}
	value_put(results, &v);
}

static void next_host(struct channel *c)
{
	if (c->link)
		c->driver->close(c->link);
	c->link = NULL;
	c->host = (c->host + 1) % c->o->hosts_n;
}

/* Tries each host at most once. */
static int connect_any(struct channel *c, uint64_t deadline_ms, struct err *e)
{
	for (size_t tried = 1;; tried++) {
		int rc = c->driver->open(&c->link, c->o, &c->o->hosts[c->host], e);
		if (rc == 0)
			return 0;
		next_host(c);
		if (tried == c->o->hosts_n || clock_mono_ms() >= deadline_ms)
			return rc;
	}
}

static bool host_is_at_fault(int status)
{
	return status == ERR_UNREACHABLE || status == ERR_CLOSED || status == ERR_TIMEOUT ||
	       status == ERR_UNKNOWN_OUTCOME || status == ERR_NO_QUORUM || status == ERR_PROTOCOL;
}

static int run(struct channel *c, const struct client_request *r, struct err *e)
{
	const struct channel_call call = {r, clock_mono_ms() + c->o->timeout_ms, &c->seen,
					  &c->results};
	int rc = c->link ? 0 : connect_any(c, call.deadline_ms, e);

	buf_clear(&c->results);
	if (rc || r->statements_n == 0)
		return rc;
	rc = c->driver->run(c->link, &call, e);
	if (host_is_at_fault(rc))
		next_host(c);
	if (rc == 0 && !buf_ok(&c->results))
		rc = err_set(e, ERR_LIMIT, "the result is too large");
	return rc;
}

static void *serve(void *arg)
{
	struct channel *c = arg;

	for (;;) {
		pthread_mutex_lock(&c->lock);
		while (!c->done && !c->ending)
			pthread_cond_wait(&c->change, &c->lock);
		const struct client_request r = c->request;
		client_done *done = c->done;
		void *ctx = c->ctx;
		c->done = NULL;
		pthread_mutex_unlock(&c->lock);
		if (!done)
			break;
		struct err e = {0};
		struct sql_answer answer = {.status = run(c, &r, &e), .offset = -1};
		if (answer.status) {
			answer.message = slice_str(e.text);
		} else if (r.mode == SQL_READ) {
			answer.results_n = 1;
			answer.results = buf_slice(&c->results);
		}
		done(ctx, &answer);
	}
	if (c->link)
		c->driver->close(c->link);
	return NULL;
}

/* The thread receives no signals: ^C must not interrupt a library's read, and a library's write to
 * a closed connection must not end the program. */
static int start_thread(struct channel *c)
{
	pthread_attr_t attributes;
	sigset_t all, before;

	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, STACK_BYTES);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	int failure = pthread_create(&c->thread, &attributes, serve, c);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	pthread_attr_destroy(&attributes);
	return failure;
}

int channel_new(struct channel **ret_channel, const struct channel_options *o, size_t first,
		struct err *e)
{
	struct channel *c = malloc(sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	*c = (struct channel){
		.o = o,
		.driver = o->protocol == CHANNEL_MYSQL ? &channel_mysql : &channel_http,
		.host = first % o->hosts_n,
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.change = PTHREAD_COND_INITIALIZER,
	};
	buf_init(&c->results, SQL_ANSWER_BYTES_MAX);
	int failure = start_thread(c);
	if (failure) {
		free(c);
		return err_sys(e, ERR_LIMIT, failure,
			       "cannot start a thread for each worker; lower --concurrency");
	}
	*ret_channel = c;
	return 0;
}

void channel_free(struct channel *c)
{
	if (!c)
		return;
	pthread_mutex_lock(&c->lock);
	c->ending = true;
	pthread_cond_signal(&c->change);
	pthread_mutex_unlock(&c->lock);
	pthread_join(c->thread, NULL);
	pthread_cond_destroy(&c->change);
	pthread_mutex_destroy(&c->lock);
	buf_done(&c->results);
	free(c);
}

void channel_start(struct channel *c, const struct client_request *r, client_done *done, void *ctx)
{
	pthread_mutex_lock(&c->lock);
	assert(!c->done);
	c->request = *r;
	c->done = done;
	c->ctx = ctx;
	pthread_cond_signal(&c->change);
	pthread_mutex_unlock(&c->lock);
}

struct waiter {
	struct latch latch;
	struct buf *body;
};

static void keep_answer(void *ctx, const struct sql_answer *answer)
{
	struct waiter *w = ctx;

	buf_clear(w->body);
	sql_answer_encode(w->body, answer);
	latch_done(&w->latch);
}

int channel_wait(struct channel *c, const struct client_request *r, struct buf *ret_body,
		 struct sql_answer *ret_answer, struct err *e)
{
	struct waiter w = {.latch = LATCH(1), .body = ret_body};

	channel_start(c, r, keep_answer, &w);
	latch_wait(&w.latch);
	if (!buf_ok(ret_body) || !sql_answer_decode(buf_slice(ret_body), ret_answer))
		return err_set(e, ERR_LIMIT, "the response is too large for the buffer");
	if (ret_answer->status)
		sql_answer_error(ret_answer, e);
	return ret_answer->status;
}

int channel_probe(const struct channel_options *o, size_t host, struct err *e)
{
	struct channel_options one = *o;
	struct channel *c = NULL;
	struct sql_answer answer;
	struct buf body;

	one.hosts = &o->hosts[host];
	one.hosts_n = 1;
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = channel_new(&c, &one, 0, e);
	if (rc == 0)
		rc = channel_wait(c, &(struct client_request){0}, &body, &answer, e);
	channel_free(c);
	buf_done(&body);
	return rc;
}
