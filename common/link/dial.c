/* Dials one address after the other until one answers.
 *
 * A host name may have several addresses: `localhost` is ::1 before 127.0.0.1, and a listener may
 * use only one of them. NNG tries only the first, so names are resolved here, on a thread of their
 * own, since that may take any length of time. Each address gets its share of the remaining time,
 * and a dialer and an aio of its own (impl.h), which the reaper frees.
 */
#include "common/link/impl.h"

#include "common/clock.h"
#include "common/container_address.h"
#include "common/thread.h"

#include <errno.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIAL_GRACE_US 500000
#define WAY_LEAST_MS 100

static void way_done(void *arg);

/* Frees dialers and aios. An aio must be freed before its dialer: freeing it waits for NNG's timer
 * thread, which may be timing out the dial and then uses the dialer. */
void link_free_ways(struct link *l)
{
	for (unsigned i = 0; i < l->ways_n; i++) {
		nng_aio_free(l->ways[i].aio);
		if (l->ways[i].dialer)
			nng_stream_dialer_free(l->ways[i].dialer);
	}
	l->ways_n = 0;
}

void link_stop_ways(struct link *l)
{
	for (unsigned i = 0; i < l->ways_n; i++) {
		if (!l->ways[i].dialer)
			continue;
		nng_stream_dialer_close(l->ways[i].dialer);
		nng_aio_stop(l->ways[i].aio);
	}
}

static int way_start(struct link *l, struct link_way *w, unsigned left)
{
	uint64_t now_ms = clock_mono_ms();
	uint64_t for_ms = l->dial_until_ms > now_ms ? (l->dial_until_ms - now_ms) / left : 0;
	int rv = nng_aio_alloc(&w->aio, way_done, l);

	if (!rv)
		rv = nng_stream_dialer_alloc(&w->dialer, w->url);
	/* NNG leaves Nagle's algorithm on, which would delay small writes by up to 40 ms, until an
	 * acknowledgement arrives. */
	if (!rv)
		rv = nng_stream_dialer_set_bool(w->dialer, NNG_OPT_TCP_NODELAY, true);
	if (!rv && l->hub->tls)
		rv = tls_set_dialer(l->hub->tls, w->dialer);
	if (rv)
		return rv;
	nng_aio_set_timeout(w->aio, (nng_duration)(for_ms > WAY_LEAST_MS ? for_ms : WAY_LEAST_MS));
	nng_stream_dialer_dial(w->dialer, w->aio);
	return 0;
}

/* Dials the next address if there is one. Call between link_submit_begin and _end. */
static bool try_next(struct link *l, int *ret_rv)
{
	while (l->way + 1 < l->ways_n) {
		struct link_way *w = &l->ways[++l->way];
		*ret_rv = way_start(l, w, l->ways_n - l->way);
		if (*ret_rv == 0)
			return true;
	}
	return false;
}

static void no_connection(struct link *l, int rv)
{
	struct err why = {0};

	err_set(&why, rv == NNG_ETIMEDOUT ? ERR_TIMEOUT : ERR_UNREACHABLE, "%s: no connection: %s",
		l->address, nng_strerror(rv));
	why.sys_errno = rv == NNG_ECONNREFUSED ? ECONNREFUSED : EHOSTUNREACH;
	link_close_why(l, &why);
}

static void way_done(void *arg)
{
	struct link *l = arg;
	int rv = nng_aio_result(l->ways[l->way].aio);

	if (rv) {
		if (!link_submit_begin(l))
			return;
		if (!try_next(l, &rv))
			no_connection(l, rv);
		link_submit_end(l);
		return;
	}
	pthread_mutex_lock(&l->lock);
	l->stream = nng_aio_get_output(l->ways[l->way].aio, 0);
	bool go_on = atomic_load(&l->state) == LINK_DIALING;
	if (go_on)
		atomic_store(&l->state, LINK_HELLO);
	pthread_mutex_unlock(&l->lock);
	if (go_on)
		link_start_hello(l);
}

/* Copies each address once, in the resolver's order. */
static void take_found(struct link *l, const struct addrinfo *found)
{
	char host[NI_MAXHOST], port[NI_MAXSERV], url[LINK_URL_MAX];

	for (const struct addrinfo *a = found; a && l->ways_n < LINK_WAYS_MAX; a = a->ai_next) {
		bool v6 = a->ai_family == AF_INET6, known = false;
		if (getnameinfo(a->ai_addr, a->ai_addrlen, host, sizeof host, port, sizeof port,
				NI_NUMERICHOST | NI_NUMERICSERV) != 0 ||
		    snprintf(url, sizeof url, "%stcp://%s%s%s:%s", l->hub->tls ? "tls+" : "",
			     v6 ? "[" : "", host, v6 ? "]" : "", port) >= (int)sizeof url)
			continue;
		for (unsigned i = 0; i < l->ways_n && !known; i++)
			known = strcmp(l->ways[i].url, url) == 0;
		if (!known)
			memcpy(l->ways[l->ways_n++].url, url, sizeof url);
	}
}

static void *look_up(void *arg)
{
	struct link *l = arg;
	struct addrinfo *found = NULL;
	struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
	char host[LINK_ADDRESS_MAX];
	int rv = 0;

	snprintf(host, sizeof host, "%s", l->address);
	char *colon = strrchr(host, ':');
	*colon = 0;
	int failed = getaddrinfo(host, colon + 1, &hints, &found);
	if (link_submit_begin(l)) {
		if (!failed)
			take_found(l, found);
		l->way = UINT32_MAX; /* so that the next address is number 0 */
		if (l->ways_n == 0)
			link_fail(l, ERR_UNREACHABLE, "no connection: %s",
				  failed ? gai_strerror(failed) : "the host name has no address");
		else if (!try_next(l, &rv))
			no_connection(l, rv);
		link_submit_end(l);
	}
	if (!failed)
		freeaddrinfo(found);
	link_unref(l);
	return NULL;
}

static int start_look_up(struct link *l, struct err *e)
{
	pthread_t thread;

	int sys = thread_start(&thread, "link-resolve", look_up, link_ref(l));
	if (sys == 0) {
		pthread_detach(thread);
		return 0;
	}
	link_unref(l);
	return err_sys(e, ERR_UNREACHABLE, sys, "%s: cannot start a thread to resolve it",
		       l->address);
}

void link_begin_dial(struct link *l)
{
	struct hub *h = l->hub;
	struct err e;
	int rv;

	l->dial_until_ms = clock_mono_ms() + h->dial_ms;
	/* NNG's timeouts use the wall clock, which may be set back in the meantime. */
	hub_timer_set(&h->timers, &l->deadline,
		      clock_mono_us() + (uint64_t)h->dial_ms * 1000 + DIAL_GRACE_US);
	link_ref(l);
	if (!link_submit_begin(l)) {
		link_unref(l);
		return;
	}
	if (!address_is_name(l->address)) {
		char moved[CONTAINER_ADDRESS_MAX];
		address_url(container_address_current(l->address, moved), false, h->tls != NULL,
			    l->ways[0].url, LINK_URL_MAX, NULL);
		l->ways_n = 1;
		rv = way_start(l, &l->ways[0], 1);
		if (rv)
			no_connection(l, rv);
	} else if (start_look_up(l, &e)) {
		link_close_why(l, &e);
	}
	link_submit_end(l);
	link_unref(l);
}
