#include "agent/request/report/proxies.h"

#include "agent/members/regain.h"
#include "agent/request/base/service.h"
#include "agent/request/report/health.h"
#include "agent/request/report/lag.h"
#include "agent/request/report/status.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/proto/health.h"

#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

struct proxy_entry {
	json_t *report; /* NULL: unused */
	uint64_t at_ms;
};

struct proxies {
	pthread_mutex_t lock;
	struct proxy_entry entries[PROXIES_MAX];
};

struct proxies *proxies_new(void)
{
	struct proxies *p = calloc(1, sizeof *p);

	if (p)
		pthread_mutex_init(&p->lock, NULL);
	return p;
}

static bool same(const json_t *a, const json_t *b, const char *key)
{
	return json_equal(json_object_get(a, key), json_object_get(b, key));
}

static struct proxy_entry *entry_for(struct proxies *p, const json_t *report)
{
	struct proxy_entry *oldest = p->entries;

	for (struct proxy_entry *at = p->entries; at < p->entries + PROXIES_MAX; at++) {
		if (same(at->report, report, "instance") && same(at->report, report, "name"))
			return at;
		if (at->at_ms < oldest->at_ms)
			oldest = at;
	}
	return oldest;
}

static bool remember(struct proxies *p, const char *user, struct slice body)
{
	json_t *report = health_report_decode(body);

	if (!report)
		return false;
	json_object_set_new(report, "name", json_string(user));
	pthread_mutex_lock(&p->lock);
	struct proxy_entry *entry = entry_for(p, report);
	json_decref(entry->report);
	*entry = (struct proxy_entry){report, clock_mono_ms()};
	pthread_mutex_unlock(&p->lock);
	return true;
}

void proxies_add_status(struct service *svc, json_t *status)
{
	struct proxies *p = svc->proxies;
	json_t *list = json_array();
	struct conf_user user;

	pthread_mutex_lock(&p->lock);
	uint64_t now_ms = clock_mono_ms();
	for (const struct proxy_entry *at = p->entries; at < p->entries + PROXIES_MAX; at++) {
		if (!at->report || now_ms - at->at_ms > PROXIES_KEEP_MS ||
		    !users_find(svc->users, json_field_text(at->report, "name"), &user))
			continue;
		json_t *row = json_deep_copy(at->report);
		json_object_set_new(row, "age_ms", json_integer((json_int_t)(now_ms - at->at_ms)));
		json_array_append_new(list, row);
	}
	pthread_mutex_unlock(&p->lock);
	if (json_array_size(list) > 0)
		json_object_set(status, "proxies", list);
	json_decref(list);
}

static json_t *members_json(struct service *svc)
{
	/* The index is read first, so that old rows never come with a new index. */
	struct health_members all = {.incarnation = status_incarnation(svc),
				     .index = member_list_index(svc->members)};
	struct member_row *rows;
	size_t rows_n;

	if (member_list_all(svc->members, &rows, &rows_n))
		return NULL;
	for (size_t i = 0; i < rows_n && all.n < CONF_NODES_MAX; i++) {
		if (rows[i].role != MEMBER_VOTER && rows[i].role != MEMBER_LEARNER)
			continue;
		struct health_member *m = &all.of[all.n++];
		m->id = rows[i].id;
		memcpy(m->name, rows[i].name, sizeof m->name);
		memcpy(m->rpc, rows[i].rpc, sizeof m->rpc);
		memcpy(m->key, rows[i].key, sizeof m->key);
	}
	free(rows);
	json_t *json = health_members_json(&all);
	regain_add_former_keys(trust_regain(svc->trust), json_object_get(json, "members"));
	return json;
}

static json_t *group_json(struct service *svc, uint32_t g)
{
	uint64_t commit = pace_commit(svc->pace, g),
		 applied = executor_applied(svc->executors->of[g]);
	struct core_view v;

	service_view(svc, g, &v);
	/* If consensus is stuck, its view still names the last leader. */
	bool led = v.role == RAFT_LEADER || !lag_silence(svc, g);
	return json_pack("{s:i,s:I,s:I,s:I}", "leader_id", led ? (int)v.leader : 0, "term",
			 (json_int_t)v.term, "lag_entries",
			 (json_int_t)(commit > applied ? commit - applied : 0), "lag_ms",
			 (json_int_t)pace_late_ms(svc->pace, g, applied));
}

uint32_t proxies_connections_max(const struct agent_conf *conf)
{
	uint32_t n = conf->mysql_connections;

	return n < 2 ? n : n - MIN(MAX(n / 8, 1), PROXIES_RESERVED_MAX);
}

static json_t *mysql_json(struct service *svc)
{
	const struct agent_conf *conf = svc->conf;
	uint8_t print[HEALTH_PRINT_BYTES];
	char hex[2 * sizeof print + 1];

	for (size_t i = 0; i < sizeof print; i++)
		print[i] = svc->mysql_print[i];
	return json_pack("{s:s,s:b,s:I,s:I,s:I}", "certificate_sha256",
			 sodium_bin2hex(hex, sizeof hex, print, sizeof print), "needs_tls",
			 !conf->insecure, "request_ms", (json_int_t)conf->request_ms,
			 "request_bytes", (json_int_t)conf->request_bytes, "connections",
			 (json_int_t)proxies_connections_max(conf));
}

/* The caller frees it. */
static char *response(struct service *svc)
{
	/* First, so that a node that serves is not reported without its certificate. */
	json_t *health = health_json(svc), *groups = json_array();
	char *text = NULL;

	for (uint32_t g = 0; g < svc->groups_n; g++)
		json_array_append_new(groups, group_json(svc, g));
	json_t *root = json_pack("{s:o,s:b,s:b,s:{s:s,s:s},s:o,s:o}", "health", health, "disk_hung",
				 (int)svc->disk_hung, "draining", (int)svc->draining, "addresses",
				 "rpc", agent_conf_rpc(svc->conf), "mysql", svc->conf->mysql,
				 "mysql", mysql_json(svc), "groups", groups);
	if (json_object_update_new(root, members_json(svc)) == 0)
		text = json_dumps(root, JSON_COMPACT);
	json_decref(root);
	return text;
}

void proxies_call(struct service *svc, struct rpc_call *take_call)
{
	struct slice report = rpc_call_body(take_call);

	if (report.n > 0 && !remember(svc->proxies, rpc_call_peer(take_call)->name, report)) {
		rpc_reply(take_call, ERR_PROTOCOL, slice_str("the proxy's report is malformed"));
		return;
	}
	char *text = response(svc);
	rpc_reply(take_call, text ? 0 : ERR_NOMEM,
		  slice_str(text ? text : "no memory for the response"));
	free(text);
}
