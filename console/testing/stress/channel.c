#include "console/testing/stress/channel.h"

#include "common/clock.h"
#include "common/latch.h"
#include "common/url.h"
#include "console/client/sql_connection.h"

#include <assert.h>
#include <signal.h>
#include <stdlib.h>

#define STACK_BYTES (512u << 10) /* there may be thousands of threads */

struct channel {
	const struct channel_options *o;
	pthread_t thread;
	/* Used only by the thread: */
	size_t host;
	struct sql_connection connection;
	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t change;
	struct client_request request; /* without statements: only connect */
	client_done *done;	       /* NULL: no request is waiting */
	void *ctx;
	bool ending;
};

static void put_url(struct buf *b, const struct channel_options *o, const struct channel_host *host)
{
	bool mysql = o->protocol == CHANNEL_MYSQL;

	buf_put_text(b, mysql ? "mysql://" : host->tls ? "https://" : "http://");
	if (o->user) {
		url_encode(b, o->user);
		buf_put_text(b, "@");
	}
	buf_put_text(b, host->address);
	if (mysql)
		buf_printf(b, "?ssl-mode=%s", host->tls ? "VERIFY_IDENTITY" : "DISABLED");
	if (host->tls && o->ca_file) {
		buf_put_text(b, mysql ? "&ssl-ca=" : "?ssl-ca=");
		url_encode(b, o->ca_file);
	}
}

/* Succeeds only if a drover node has responded. */
static int connect_to(struct channel *c, const struct channel_host *host, struct err *e)
{
	/* SET GLOBAL may have turned autocommit off. mysql_link_open makes lock waits so long that
	 * the node would never report a failure in time. The counters are created by recursion. */
	static const char *const setup[] = {
		"SET autocommit = 1, innodb_lock_wait_timeout = DEFAULT, "
		"cte_max_recursion_depth = 1000000",
		NULL};
	struct buf url;

	buf_init(&url, 1u << 20);
	put_url(&url, c->o, host);
	c->connection.label = host->address;
	int rc = c->o->protocol == CHANNEL_MYSQL
			 ? sql_connection_open_mysql(&c->connection, buf_str(&url), setup, e)
			 : sql_connection_open_http(&c->connection, buf_str(&url), e);
	buf_done(&url);
	if (rc == 0 && !c->connection.version[0])
		rc = err_set(e, ERR_PROTOCOL, "%s is an HTTP server, but not a drover node",
			     host->address);
	return rc;
}

static void next_host(struct channel *c)
{
	sql_connection_close(&c->connection);
	c->host = (c->host + 1) % c->o->hosts_n;
}

/* Tries each host at most once. */
static int connect_any(struct channel *c, uint64_t deadline_ms, struct err *e)
{
	for (size_t tried = 1;; tried++) {
		int rc = connect_to(c, &c->o->hosts[c->host], e);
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

static int run(struct channel *c, struct client_request r, struct sql_answer *ret_answer,
	       struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + c->o->timeout_ms;
	int rc = c->connection.is_open ? 0 : connect_any(c, deadline_ms, e);

	if (rc || r.statements_n == 0)
		return rc;
	uint64_t now_ms = clock_mono_ms();
	r.timeout_ms = now_ms < deadline_ms ? (uint32_t)(deadline_ms - now_ms) : 0;
	rc = sql_connection_run(&c->connection, &r, ret_answer, e);
	if (host_is_at_fault(rc))
		next_host(c);
	if (c->o->protocol == CHANNEL_HTTP && (rc == ERR_EXISTS || rc == ERR_UNSUPPORTED))
		return ERR_REFUSED;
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
		struct sql_answer answer = {0};
		int rc = run(c, r, &answer, &e);
		if (rc)
			answer = (struct sql_answer){
				.status = rc, .message = slice_str(e.text), .offset = -1};
		done(ctx, &answer);
	}
	sql_connection_done(&c->connection);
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
		.host = first % o->hosts_n,
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.change = PTHREAD_COND_INITIALIZER,
	};
	sql_connection_init(&c->connection,
			    &(struct sql_connection_options){.password = o->password,
							     .token = o->token,
							     .timeout_ms = o->timeout_ms,
							     .database = o->namespace,
							     .sends_level = true,
							     .digits_are_integers = true});
	int failure = start_thread(c);
	if (failure) {
		sql_connection_done(&c->connection);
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

struct channel_waiter {
	struct latch latch;
	struct buf *body;
};

static void keep_answer(void *ctx, const struct sql_answer *answer)
{
	struct channel_waiter *w = ctx;

	buf_clear(w->body);
	sql_answer_encode(w->body, answer);
	latch_done(&w->latch);
}

int channel_wait(struct channel *c, const struct client_request *r, struct buf *ret_body,
		 struct sql_answer *ret_answer, struct err *e)
{
	struct channel_waiter w = {.latch = LATCH(1), .body = ret_body};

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
