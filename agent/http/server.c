#include "agent/http/server.h"

#include "agent/http/daemon.h"
#include "agent/http/direct.h"
#include "agent/http/feed.h"
#include "agent/http/linger.h"
#include "agent/http/login.h"
#include "agent/http/pages.h"
#include "agent/request/base/service.h"
#include "common/clock.h"
#include "common/listen.h"
#include "common/thread.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define KEEPER_MS 50
#define STOP_MS 2000

static void *keep(void *arg)
{
	struct http_server *s = arg;

	for (unsigned turn = 0; !atomic_load(&s->stopping); turn++) {
		http_linger_wait(s, KEEPER_MS);
		http_feeds_look(s);
		if (turn % (1000 / KEEPER_MS) != 0)
			continue;
		http_drop_slow(s);
		http_daemon_look(s);
	}
	http_feeds_look(s);
	return NULL;
}

/* --- start and end --- */

int http_server_new(struct http_server **ret_server, struct service *service,
		    const struct agent_conf *conf, struct err *e)
{
	struct http_server *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory to serve HTTP");
	s->service = service;
	s->conf = conf;
	pthread_mutex_init(&s->lock, NULL);
	pthread_mutex_init(&s->daemon_lock, NULL);
	int listener = -1, rc = http_checker_start(s, e);
	if (rc == 0)
		rc = listen_tcp("http", conf->http, &listener, e);
	if (rc == 0)
		rc = http_daemon_start(s, e);
	if (rc == 0)
		rc = http_direct_start(s, listener, e);
	if (rc == 0 && (errno = thread_start(&s->keeper, "http-keeper", keep, s)))
		rc = err_sys(e, ERR_IO, errno, "cannot start a thread");
	if (rc)
		return rc; /* the process exits */
	service_add_metrics(service, (struct metrics_source){http_metrics_put, s});
	*ret_server = s;
	return 0;
}

int http_server_check(const struct agent_conf *conf, struct err *e)
{
	static struct http_server s = {.daemon_lock = PTHREAD_MUTEX_INITIALIZER};

	s.conf = conf;
	return http_daemon_check(&s, e);
}

void http_server_stop(struct http_server *s)
{
	uint64_t until = clock_mono_ms() + STOP_MS;

	if (!s)
		return;
	atomic_store(&s->stopping, true);
	/* The keeper may be about to replace the daemon. */
	pthread_join(s->keeper, NULL);
	http_direct_quiesce(s->direct);
	/* Another thread will still resume each suspended connection. */
	while (atomic_load(&s->under_way) > 0 && clock_mono_ms() < until)
		usleep(1000);
	if (atomic_load(&s->under_way) != 0)
		return;
	http_direct_stop(s->direct);
	http_daemon_stop(s);
}
