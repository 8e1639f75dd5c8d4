#include "agent/mysql/session/shared.h"

#include "agent/mysql/session/session.h"
#include "agent/request/base/service.h"
#include "common/clock.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define NAMES_BYTES_MAX (1u << 20)

/* The UUID comes from the cluster's name and the node's id, so it survives restarts. */
static void describe_node(const struct agent_conf *conf, struct node_variables *ret_node)
{
	const char *port = strrchr(conf->mysql, ':');
	uint8_t hash[16];
	char hex[2 * sizeof hash + 1];

	crypto_generichash(hash, sizeof hash, (const uint8_t *)conf->cluster_id,
			   strlen(conf->cluster_id), NULL, 0);
	sodium_bin2hex(hex, sizeof hex, hash, sizeof hash);
	snprintf(ret_node->server_uuid, sizeof ret_node->server_uuid, "%.8s-%.4s-8%.3s-8%.3s-%012x",
		 hex, hex + 8, hex + 12, hex + 15, conf->id);
	snprintf(ret_node->port, sizeof ret_node->port, "%s", port ? port + 1 : "0");
	snprintf(ret_node->server_id, sizeof ret_node->server_id, "%u", conf->id);
	snprintf(ret_node->max_connections, sizeof ret_node->max_connections, "%u",
		 conf->mysql_connections);
}

void shared_init(struct shared *s, struct service *service, const struct agent_conf *conf,
		 const struct session_client *client)
{
	s->service = service;
	s->conf = conf;
	s->client = client;
	s->started_ms = clock_mono_ms();
	s->wake_ms = UINT64_MAX;
	advisory_init(&s->advisory, s);
	stale_locks_init(&s->stale_locks, service, &s->advisory);
	temporary_cleanup_init(&s->cleanup, s);
	variables_init(&s->variables);
	s->variables.hostname = conf->name;
	describe_node(conf, &s->node);
	s->variables.node = &s->node;
	buf_init(&s->names, NAMES_BYTES_MAX);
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
	return !s->advisory.first && !s->advisory.dirty && !s->advisory.asks &&
	       s->cleanup.step == CLEANUP_IDLE && s->cleanup.noted.len == 0;
}

const char *shared_database(struct shared *s, size_t i)
{
	if (i == 0) {
		buf_clear(&s->names);
		s->names_at = s->names_i = 0;
		if (local_namespaces(s->service, &s->names, NULL) < 0)
			return NULL;
	}
	for (; s->names_i < i && s->names_at < s->names.len; s->names_i++)
		s->names_at += strlen((const char *)s->names.data + s->names_at) + 1;
	return s->names_at < s->names.len ? (const char *)s->names.data + s->names_at : NULL;
}

bool shared_has_database(struct shared *s, const char *name)
{
	const char *known;

	for (size_t i = 0; (known = shared_database(s, i)); i++)
		if (strcasecmp(known, name) == 0)
			return true;
	return false;
}

static void count(struct plan_status *status)
{
	const struct mysql_session *asker = status->server;
	const struct shared *s = asker->shared;

	status->running = 0;
	for (struct mysql_session *one = s->first; one; one = one->next)
		status->running +=
			one == asker || one->client->on_other_thread(one) || session_is_busy(one);
	for (unsigned i = 0; i < s->catalogs.n; i++)
		if (s->catalogs.rows[i].catalog)
			status->open_tables += s->catalogs.rows[i].catalog->tables_n;
}

void shared_status(const struct mysql_session *asker, struct plan_status *ret_status)
{
	const struct shared *s = asker->shared;

	*ret_status = (struct plan_status){
		.uptime_s = (clock_mono_ms() - s->started_ms) / 1000 + 1, /* tools divide by it */
		.questions = s->traffic.questions,
		.received_bytes = s->traffic.received_bytes,
		.sent_bytes = s->traffic.sent_bytes,
		.denied = s->traffic.denied,
		.aborted = s->traffic.aborted,
		.connections_all = s->last_id,
		.connections_most = s->sessions_most,
		.opened_tables = s->opened_tables,
		.plan_hits = s->plans.hits,
		.plan_misses = s->plans.misses,
		.count = count,
		.server = asker,
		.slow = s->service->slow,
		.connections = s->sessions_n,
	};
}
