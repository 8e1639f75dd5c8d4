#include "agent/mysql/wire/server.h"

#include "agent/mysql/wire/server_state.h"
#include "agent/request/metrics_text.h"
#include "agent/request/service.h"
#include "common/clock.h"
#include "common/listen.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define HELD_BYTES_MAX (512ull << 20) /* answers not yet fetched by their clients */
#define NAMES_BYTES_MAX (1u << 20)
#define LEAVE_MS 1000 /* for the end of all sessions, before the server stops */
#define LEAVE_STEP_MS 5

struct service *server_service(struct mysql_server *s)
{
	return s->o.service;
}

const struct agent_conf *server_conf(struct mysql_server *s)
{
	return s->o.conf;
}

const struct auth_users *server_users(struct mysql_server *s)
{
	return &s->o.users;
}

struct secure_port *server_secure(struct mysql_server *s)
{
	return s->secure;
}

bool server_is_ready(const struct mysql_server *s)
{
	return s->ready;
}

struct mysql_conn *server_connections(struct mysql_server *s)
{
	return s->first;
}

uint8_t *server_scratch(struct mysql_server *s, size_t *ret_size)
{
	*ret_size = sizeof s->scratch;
	return s->scratch;
}

struct catalogs *server_catalogs(struct mysql_server *s)
{
	return &s->catalogs;
}

struct plans *server_plans(struct mysql_server *s)
{
	return &s->plans;
}

struct advisory *server_advisory(struct mysql_server *s)
{
	return &s->advisory;
}

struct variables *server_variables(struct mysql_server *s)
{
	return &s->variables;
}

struct leftovers *server_leftovers(struct mysql_server *s)
{
	return &s->leftovers;
}

void server_sleep(struct mysql_conn *c, uint64_t wake_ms)
{
	struct mysql_server *s = c->server;

	c->wake_ms = wake_ms;
	if (wake_ms < s->wake_ms)
		s->wake_ms = wake_ms;
}

struct client *server_client(struct mysql_server *s, struct err *e)
{
	if (!s->client && local_client(s->o.service, &s->client, e) < 0)
		return NULL;
	return s->client;
}

const char *server_database(void *server, size_t i)
{
	struct mysql_server *s = server;

	if (i == 0) {
		buf_clear(&s->names);
		s->names_at = s->names_i = 0;
		if (local_namespaces(s->o.service, &s->names, NULL) < 0)
			return NULL;
	}
	for (; s->names_i < i && s->names_at < s->names.len; s->names_i++)
		s->names_at += strlen((const char *)s->names.data + s->names_at) + 1;
	return s->names_at < s->names.len ? (const char *)s->names.data + s->names_at : NULL;
}

bool server_has_database(struct mysql_server *s, const char *name)
{
	const char *known;

	for (size_t i = 0; (known = server_database(s, i)); i++)
		if (strcasecmp(known, name) == 0)
			return true;
	return false;
}

bool server_hold(struct mysql_server *s, size_t bytes)
{
	if (atomic_fetch_add(&s->held_bytes, bytes) + bytes <= HELD_BYTES_MAX)
		return true;
	atomic_fetch_sub(&s->held_bytes, bytes);
	return false;
}

void server_release(struct mysql_server *s, size_t bytes)
{
	atomic_fetch_sub(&s->held_bytes, bytes);
}

struct traffic *server_traffic(struct mysql_server *s)
{
	return &s->traffic;
}

void server_status(const struct mysql_server *s, struct plan_status *ret_status)
{
	*ret_status = (struct plan_status){
		.uptime_s = (clock_mono_ms() - s->started_ms) / 1000,
		.questions = s->traffic.questions,
		.received_bytes = s->traffic.received_bytes,
		.sent_bytes = s->traffic.sent_bytes,
		.denied = s->traffic.denied,
		.aborted = s->traffic.aborted,
		.connections_all = s->next_id,
		.connections_most = s->conns_most,
		.slow = s->o.service->slow,
		.connections = s->conns_n,
	};
}

/* A metrics_source. */
static void put_metrics(void *server, struct buf *b)
{
	struct mysql_server *s = server;

	metrics_one(b, "drover_mysql_connections", "gauge", "Open connections of MySQL clients.",
		    (double)s->conns_n);
	metrics_one(b, "drover_mysql_commands_total", "counter", "Commands of MySQL clients.",
		    (double)s->traffic.questions);
	metrics_one(b, "drover_mysql_held_bytes", "gauge",
		    "Answers that MySQL clients have not fetched.", (double)s->held_bytes);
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
		"mysql = %s can be reached from other machines, whose clients could not tell "
		"this node from another: put a certificate and its key into %s/mysql.crt and "
		"mysql.key, or give the node one (drover cert issue), or, where the network "
		"is trusted, say insecure = yes",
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

int mysql_server_new(struct mysql_server **ret_server, const struct mysql_options *o, struct err *e)
{
	struct mysql_server *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for the MySQL server");
	s->o = *o;
	s->listener = s->epoll = s->wake = -1;
	s->started_ms = s->swept_ms = clock_mono_ms();
	s->wake_ms = UINT64_MAX;
	s->unsent_end = &s->unsent;
	advisory_init(&s->advisory, s);
	stale_locks_init(&s->stale_locks, o->service, &s->advisory);
	leftovers_init(&s->leftovers, s);
	variables_init(&s->variables);
	s->variables.hostname = o->conf->name;
	buf_init(&s->names, NAMES_BYTES_MAX);
	pthread_mutex_init(&s->lock, NULL);
	turns_init(&s->turns);
	int rc = secure_port_new(&s->secure, o->conf, e);
	if (rc == 0)
		rc = check_reach(s, e);
	if (rc == 0)
		rc = listen_tcp("mysql", o->conf->mysql, &s->listener, e);
	if (rc == 0)
		rc = watch(s, e);
	for (int i = 0; i < 2 && rc == 0; i++) {
		int failed = pthread_create(&s->threads[i], NULL, server_run, s);
		if (failed)
			rc = err_sys(e, ERR_IO, failed, "cannot start the MySQL server's threads");
		else
			pthread_setname_np(s->threads[i], "mysql");
	}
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
		server_wake(s);
		usleep(LEAVE_STEP_MS * 1000);
	}
	atomic_store(&s->stop, true);
	server_wake(s);
	turns_stop(&s->turns);
	for (int i = 0; i < 2; i++)
		pthread_join(s->threads[i], NULL);
	for (struct mysql_conn *c = s->first; c; c = c->next)
		server_kill(c);
	close(s->listener);
}
