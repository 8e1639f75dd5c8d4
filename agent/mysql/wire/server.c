#include "agent/mysql/wire/server.h"

#include "agent/mysql/wire/accept.h"
#include "agent/mysql/wire/serve.h"
#include "agent/request/admin/key_logins.h"
#include "agent/request/base/service.h"
#include "common/clock.h"
#include "common/listen.h"
#include "common/metrics_text.h"
#include "common/thread.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define DRAIN_MS 5000 /* for proxies to move their sessions away */
#define LEAVE_MS 1000 /* for the end of all sessions, before the server stops */
#define LEAVE_STEP_MS 5
#define MEET_MS 3000
#define AGREE_MS 30000
#define AGREE_STEP_MS 20
#define TURN_MS 500
#define LEADERS_MS 25 /* between checks for a new leader, while proxies have sessions */
#define CHECK_MS 1000 /* for new certificates, and for free descriptors */

/* A metrics_source. */
static void put_metrics(void *server, struct buf *b)
{
	struct mysql_server *s = server;
	struct plan_status sums = {0};

	shared_add_counters(&s->shared, &sums);
	metrics_one(b, "drover_mysql_connections", "gauge", "Open connections of MySQL clients.",
		    (double)s->shared.sessions_n);
	metrics_one(b, "drover_mysql_commands_total", "counter",
		    "Commands received from MySQL clients.", (double)sums.questions);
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

static void wake_loops(struct mysql_server *s)
{
	for (unsigned i = 0; i < s->loops_n; i++)
		serve_wake(&s->loops[i]);
}

static void get_ready(struct mysql_server *s, uint64_t now_ms)
{
	uint64_t up_ms = now_ms - s->shared.started_ms;

	if (up_ms <= AGREE_MS &&
	    local_feature_awaited(s->o.service, FEATURE_MYSQL_FUNCTIONS, up_ms <= MEET_MS))
		return;
	s->ready = true;
	wake_loops(s);
}

static void leave(struct mysql_server *s)
{
	uint64_t now_ms, end_ms = clock_mono_ms() + LEAVE_MS;

	while ((now_ms = clock_mono_ms()) < end_ms) {
		bool left = true;
		for (unsigned i = 0; i < s->loops_n; i++)
			left &= s->loops[i].left;
		if (left && shared_leave(&s->shared, now_ms))
			return;
		shared_turn(&s->shared, now_ms);
		wake_loops(s);
		usleep(LEAVE_STEP_MS * 1000);
	}
}

static void publish_certificate(const struct mysql_server *s)
{
	s->o.service->mysql_until_s = secure_port_until_s(s->secure);
	key_logins_set_certificate(s->o.service->key_logins, secure_port_certificate(s->secure));
	for (size_t i = 0; i < SECURE_PRINT_BYTES; i++)
		s->o.service->mysql_print[i] = secure_port_print(s->secure)[i];
}

/* A new leader has none of the open transactions, and their proxies are to replay them at once. */
static void follow_leaders(struct mysql_server *s)
{
	uint64_t terms = 0;
	struct core_view v;

	for (uint32_t group = 0; group < s->o.service->groups_n; group++) {
		service_view(s->o.service, group, &v);
		terms += v.leader ? v.term : 0;
	}
	if (atomic_exchange(&s->terms, terms) != terms)
		wake_loops(s);
}

static int pause_ms(const struct mysql_server *s)
{
	return !s->ready ? AGREE_STEP_MS : s->proxied_n ? LEADERS_MS : TURN_MS;
}

static void *run(void *server)
{
	struct mysql_server *s = server;
	struct pollfd fds[] = {
		{.fd = s->wake, .events = POLLIN}, {.events = POLLIN}, {.events = POLLIN}};
	struct pollfd *wake = &fds[0], *clients = &fds[1];
	uint64_t check_ms = 0;
	eventfd_t wakes_n;

	while (!s->leaves) {
		uint64_t now_ms = clock_mono_ms();
		if (!s->ready)
			get_ready(s, now_ms);
		if (now_ms >= check_ms) {
			check_ms = now_ms + CHECK_MS;
			clients[0].fd = s->listener;
			clients[1].fd = s->unix_listener;
			secure_port_look(s->secure);
			publish_certificate(s);
		}
		shared_turn(&s->shared, now_ms);
		if (s->proxied_n)
			follow_leaders(s);
		if (poll(fds, 3, pause_ms(s)) <= 0)
			continue;
		if (wake->revents)
			eventfd_read(s->wake, &wakes_n);
		for (int i = 0; i < 2; i++)
			if (clients[i].revents && !accept_client(s, clients[i].fd))
				clients[i].fd = -1;
	}
	leave(s);
	return NULL;
}

static int start(struct mysql_server *s, struct err *e)
{
	int rc = 0;

	publish_certificate(s);
	s->loops_n = s->o.conf->mysql_loops;
	s->loops = calloc(s->loops_n, sizeof *s->loops);
	if (!s->loops)
		return err_set(e, ERR_NOMEM, "no memory for the MySQL server; lower mysql_loops");
	s->wake = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (s->wake < 0)
		return err_sys(e, ERR_IO, errno, "cannot watch connections");
	for (unsigned i = 0; i < s->loops_n && rc == 0; i++)
		rc = serve_init(&s->loops[i], s, e);
	for (unsigned i = 0; i < s->loops_n && rc == 0; i++)
		rc = serve_start(&s->loops[i], e);
	return rc ? rc : thread_spawn(&s->thread, "mysql-main", run, s, e);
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
	s->unix_listener = -1;
	shared_init(&s->shared, o->service, o->conf, &serve_client);
	int rc = secure_port_new(&s->secure, o->conf, e);
	if (rc == 0)
		rc = check_reach(s, e);
	if (rc == 0)
		rc = listen_tcp("mysql", o->conf->mysql, &s->listener, e);
	if (rc == 0 && o->conf->mysql_socket[0])
		rc = listen_unix("mysql_socket", o->conf->mysql_socket, &s->unix_listener, e);
	if (rc == 0)
		rc = start(s, e);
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
	s->o.service->draining = true;
	for (uint64_t end_ms = clock_mono_ms() + DRAIN_MS;
	     s->proxied_n && clock_mono_ms() < end_ms;)
		usleep(LEAVE_STEP_MS * 1000);
	s->leaves = true;
	eventfd_write(s->wake, 1);
	pthread_join(s->thread, NULL);
	s->stop = true;
	for (unsigned i = 0; i < s->loops_n; i++)
		serve_join(&s->loops[i]);
	for (struct shared_loop *l = s->shared.loops; l; l = l->next) {
		shared_lock(l); /* for good, to halt its planners: the process ends */
		for (struct mysql_session *at = l->first; at; at = at->next)
			serve_kill(at);
	}
	close(s->listener);
	if (s->unix_listener >= 0) {
		unlink(s->o.conf->mysql_socket);
		close(s->unix_listener);
	}
}
