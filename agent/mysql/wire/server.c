#include "agent/mysql/wire/server.h"

#include "agent/mysql/wire/serve.h"
#include "agent/request/base/metrics_text.h"
#include "agent/request/base/service.h"
#include "common/clock.h"
#include "common/listen.h"
#include "common/thread.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define LEAVE_MS 1000 /* for the end of all sessions, before the server stops */
#define LEAVE_STEP_MS 5

/* A metrics_source. */
static void put_metrics(void *server, struct buf *b)
{
	struct mysql_server *s = server;

	metrics_one(b, "drover_mysql_connections", "gauge", "Open connections of MySQL clients.",
		    (double)s->shared.sessions_n);
	metrics_one(b, "drover_mysql_commands_total", "counter",
		    "Commands received from MySQL clients.", (double)s->shared.traffic.questions);
	metrics_one(b, "drover_mysql_held_bytes", "gauge",
		    "Bytes of results that MySQL clients have not fetched.",
		    (double)budget_used_bytes());
}

/* A self-signed certificate does not show a client that it talks to this node, so its password
 * would not be safe. */
static int check_reach(const struct mysql_server *s, struct err *e)
{
	const struct agent_conf *conf = s->o.conf;

	if (conf_address_is_loopback(conf->mysql) || secure_port_certified(s->secure) ||
	    conf->insecure)
		return 0;
	return err_set(
		e, ERR_REFUSED,
		"mysql = %s is reachable from other machines, but their clients could not verify "
		"this node: put a certificate and its key in %s/mysql.crt and mysql.key, issue a "
		"node certificate (drover cert issue), or set insecure = yes on a trusted network",
		conf->mysql, conf->dir);
}

static int watch(struct mysql_server *s, struct err *e)
{
	struct epoll_event clients = {.events = EPOLLIN, .data.ptr = s};
	/* Edge-triggered: each write is reported once, so the eventfd need not be read. It can take
	 * 2^64 writes. */
	struct epoll_event answers = {.events = EPOLLIN | EPOLLET, .data.ptr = NULL};

	s->epoll = epoll_create1(EPOLL_CLOEXEC);
	s->wake = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (s->epoll < 0 || s->wake < 0 ||
	    epoll_ctl(s->epoll, EPOLL_CTL_ADD, s->listener, &clients) < 0 ||
	    epoll_ctl(s->epoll, EPOLL_CTL_ADD, s->wake, &answers) < 0)
		return err_sys(e, ERR_IO, errno, "cannot watch connections");
	return 0;
}

int mysql_server_check(const struct agent_conf *conf, struct err *e)
{
	static struct mysql_server s;
	int rc = secure_port_new(&s.secure, conf, e);

	s.o.conf = conf;
	return rc ? rc : check_reach(&s, e);
}

int mysql_server_new(struct mysql_server **ret_server, const struct mysql_options *o, struct err *e)
{
	struct mysql_server *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for the MySQL server");
	s->o = *o;
	s->listener = s->epoll = s->wake = -1;
	s->swept_ms = clock_mono_ms();
	s->unsent_end = &s->unsent;
	shared_init(&s->shared, o->service, o->conf, &serve_client);
	pthread_mutex_init(&s->lock, NULL);
	turns_init(&s->turns);
	planners_init(&s->planners, serve_moved);
	int rc = secure_port_new(&s->secure, o->conf, e);
	if (rc == 0)
		rc = check_reach(s, e);
	if (rc == 0)
		rc = listen_tcp("mysql", o->conf->mysql, &s->listener, e);
	if (rc == 0)
		rc = watch(s, e);
	for (int i = 0; i < 2 && rc == 0; i++)
		rc = thread_spawn(&s->threads[i], "mysql", serve_run, s, e);
	if (rc < 0)
		return rc; /* the process exits */
	service_add_metrics(o->service, (struct metrics_source){put_metrics, s});
	*ret_server = s;
	return 0;
}

void mysql_server_stop(struct mysql_server *s)
{
	if (!s)
		return;
	uint64_t end_ms = clock_mono_ms() + LEAVE_MS;
	atomic_store(&s->leaves, true);
	while (!atomic_load(&s->left) && clock_mono_ms() < end_ms) {
		serve_wake(s);
		usleep(LEAVE_STEP_MS * 1000);
	}
	atomic_store(&s->stop, true);
	serve_wake(s);
	turns_stop(&s->turns);
	for (int i = 0; i < 2; i++)
		pthread_join(s->threads[i], NULL);
	planners_lock(&s->planners); /* for good: the process ends */
	for (struct mysql_session *at = s->shared.first; at; at = at->next)
		serve_kill(at);
	close(s->listener);
}
