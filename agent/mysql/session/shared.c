#include "agent/mysql/session/shared.h"

#include "agent/mysql/session/session.h"
#include "agent/planner/context/persisted.h"
#include "agent/request/admin/variable_rows.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "common/clock.h"
#include "common/log.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/utsname.h>

#define NAMES_BYTES_MAX (1u << 20)

static void put_number(char ret_text[24], unsigned long long n)
{
	snprintf(ret_text, 24, "%llu", n);
}

static size_t stack_bytes(void)
{
	pthread_attr_t defaults;
	size_t bytes = 0;

	if (pthread_attr_init(&defaults) == 0) {
		pthread_attr_getstacksize(&defaults, &bytes);
		pthread_attr_destroy(&defaults);
	}
	return bytes;
}

/* The UUID comes from the cluster's name and the node's id, so it survives restarts. */
static void describe_node(const struct agent_conf *conf, struct node_variables *ret_node)
{
	const char *port = strrchr(conf->mysql, ':');
	struct utsname host;
	uint8_t hash[16];
	char hex[2 * sizeof hash + 1];

	crypto_generichash(hash, sizeof hash, (const uint8_t *)conf->cluster_id,
			   strlen(conf->cluster_id), NULL, 0);
	sodium_bin2hex(hex, sizeof hex, hash, sizeof hash);
	snprintf(ret_node->server_uuid, sizeof ret_node->server_uuid, "%.8s-%.4s-8%.3s-8%.3s-%012x",
		 hex, hex + 8, hex + 12, hex + 15, conf->id);
	ret_node->port = port ? port + 1 : "0";
	ret_node->socket = conf->mysql_socket;
	ret_node->basedir = conf->dir;
	ret_node->datadir = conf->data;
	ret_node->insecure = conf->insecure;
	put_number(ret_node->server_id, conf->id);
	put_number(ret_node->max_connections, conf->mysql_connections);
	put_number(ret_node->cache_bytes, conf->cache_kib * 1024ull);
	put_number(ret_node->tail_bytes, conf->tail_bytes);
	put_number(ret_node->segment_bytes, conf->segment_bytes);
	put_number(ret_node->stack_bytes, stack_bytes());
	put_number(ret_node->readers, conf->readers);
	if (uname(&host) == 0)
		snprintf(ret_node->machine, sizeof ret_node->machine, "%s", host.machine);
}

void shared_init(struct shared *s, struct service *service, const struct agent_conf *conf,
		 const struct session_client *client)
{
	s->service = service;
	s->conf = conf;
	s->client = client;
	s->started_ms = clock_mono_ms();
	pthread_mutex_init(&s->lock, NULL);
	advisory_init(&s->advisory, s);
	stale_locks_init(&s->stale_locks, service, &s->advisory);
	temporary_cleanup_init(&s->cleanup, s);
	variables_init(&s->globals);
	s->globals.hostname = conf->name;
	describe_node(conf, &s->node);
	s->globals.node = &s->node;
	s->globals_version = 1;
}

void shared_add_loop(struct shared *s, struct shared_loop *l)
{
	l->shared = s;
	l->next = s->loops;
	s->loops = l;
	l->wake_ms = UINT64_MAX;
	pthread_mutex_init(&l->gate, NULL);
	pthread_mutex_init(&l->lock, NULL);
	buf_init(&l->names, NAMES_BYTES_MAX);
	shared_follow_globals(l);
}

void shared_lock(struct shared_loop *l)
{
	pthread_mutex_lock(&l->gate);
	pthread_mutex_lock(&l->lock);
	pthread_mutex_unlock(&l->gate);
}

void shared_unlock(struct shared_loop *l)
{
	pthread_mutex_unlock(&l->lock);
}

void shared_visit(struct shared *s, struct shared_loop *held,
		  void (*visit)(struct mysql_session *session, void *ctx), void *ctx)
{
	if (held)
		shared_unlock(held);
	for (struct shared_loop *l = s->loops; l; l = l->next) {
		shared_lock(l);
		for (struct mysql_session *session = l->first; session; session = session->next)
			visit(session, ctx);
		shared_unlock(l);
	}
	if (held)
		shared_lock(held);
}

void shared_turn(struct shared *s, uint64_t now_ms)
{
	advisory_turn(&s->advisory, now_ms);
	stale_locks_turn(&s->stale_locks, now_ms);
	temporary_cleanup_turn(&s->cleanup, now_ms);
}

bool shared_leave(struct shared *s, uint64_t now_ms)
{
	advisory_live(&s->advisory, false, now_ms);
	return advisory_is_idle(&s->advisory) && temporary_cleanup_is_idle(&s->cleanup);
}

void shared_follow_globals(struct shared_loop *l)
{
	struct shared *s = l->shared;
	uint64_t version = s->globals_version;
	struct variables copy;
	struct err ignored;

	if (version == l->globals_version)
		return;
	variables_init(&copy);
	pthread_mutex_lock(&s->lock);
	int rc = variables_copy(&copy, &s->globals, &ignored);
	pthread_mutex_unlock(&s->lock);
	if (rc < 0) {
		variables_done(&copy);
		return;
	}
	variables_follow(&copy, l->globals.defaults);
	variables_done(&l->globals);
	l->globals = copy;
	l->globals_version = version;
}

void shared_follow_cluster(struct shared_loop *l)
{
	struct shared *s = l->shared;
	uint64_t changes = variable_rows_changes(s->service);
	struct err e;

	if (changes != s->persisted_changes) {
		pthread_mutex_lock(&s->lock);
		json_t *state = variable_rows_state(s->service);
		if (state) {
			variables_follow(&s->globals, l->globals.defaults);
			if (persisted_follow(&s->globals, s->persisted, state, &e))
				log_warn("mysql", "ignoring a value of SET PERSIST: %s", e.text);
			json_decref(s->persisted);
			s->persisted = state;
			s->globals_version++;
			s->persisted_changes = changes;
		}
		pthread_mutex_unlock(&s->lock);
	}
	shared_follow_globals(l);
}

int shared_set_global(struct shared_loop *l, struct slice name, const struct value *value,
		      struct err *e)
{
	struct shared *s = l->shared;

	pthread_mutex_lock(&s->lock);
	variables_follow(&s->globals, l->globals.defaults);
	int rc = variables_set(&s->globals, name, value, e);
	if (rc == 0 && value->type == VALUE_NULL)
		rc = persisted_restore(&s->globals, s->persisted, name, e);
	s->globals_version++;
	pthread_mutex_unlock(&s->lock);
	shared_follow_globals(l);
	return rc;
}

const char *shared_database(struct shared_loop *l, size_t i)
{
	if (i == 0) {
		buf_clear(&l->names);
		l->names_at = l->names_i = 0;
		if (local_namespaces(l->shared->service, &l->names, NULL) < 0)
			return NULL;
	}
	for (; l->names_i < i && l->names_at < l->names.len; l->names_i++)
		l->names_at += strlen((const char *)l->names.data + l->names_at) + 1;
	return l->names_at < l->names.len ? (const char *)l->names.data + l->names_at : NULL;
}

bool shared_has_database(struct shared_loop *l, const char *name)
{
	const char *known;

	for (size_t i = 0; (known = shared_database(l, i)); i++)
		if (strcasecmp(known, name) == 0)
			return true;
	return false;
}

void shared_add_counters(const struct shared *s, struct plan_status *status)
{
	for (const struct shared_loop *l = s->loops; l; l = l->next) {
		status->questions += l->counters.questions;
		status->received_bytes += l->counters.received_bytes;
		status->sent_bytes += l->counters.sent_bytes;
		status->denied += l->counters.denied;
		status->aborted += l->counters.aborted;
		status->opened_tables += l->counters.opened_tables;
		status->plan_hits += l->counters.plan_hits;
		status->plan_misses += l->counters.plan_misses;
		for (unsigned i = 0; i < COUNTED_N; i++)
			status->commands[i] += l->counters.commands[i];
	}
}

/* The planner calls this while it uses the loop's catalogs, which rules out shared_visit(). */
static void count(struct plan_status *status)
{
	const struct mysql_session *asker = status->server;
	const struct catalogs *catalogs = &asker->loop->catalogs;
	const struct shared *s = asker->shared;

	*status = (struct plan_status){
		.uptime_s = (clock_mono_ms() - s->started_ms) / 1000 + 1, /* tools divide by it */
		.slow = s->service->slow,
		.connections = s->sessions_n,
		.connections_all = s->last_id,
		.connections_most = s->sessions_most,
		.running = sessions_running(local_sessions(s->service), "mysql") +
			   !session_runs(asker->listed),
	};
	shared_add_counters(s, status);
	for (unsigned i = 0; i < catalogs->n; i++)
		if (catalogs->rows[i].catalog)
			status->open_tables += catalogs->rows[i].catalog->tables_n;
}

void shared_status(const struct mysql_session *asker, struct plan_status *ret_status)
{
	*ret_status = (struct plan_status){.count = count, .server = asker};
}
