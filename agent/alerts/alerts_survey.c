/* Both ends of the request "survey". */
#include "agent/alerts/alerts_state.h"

#include "agent/request/base/neighbours.h"
#include "agent/request/report/lag.h"
#include "common/clock.h"
#include "common/latch.h"

#include <sodium.h>
#include <stdlib.h>

#define ANNOUNCE_MS 500
#define RESPONSE_MS 3000
#define SILENT_RESPONSE_MS 1000 /* for a member that did not respond last time */
#define HEARD_MS 3000		/* peers ping each other every second */
/* A node without a round for this long (a hung disk) is not active. */
#define STUCK_MS 15000
/* A node counts as restarting for this many delay_ms after an orderly stop. */
#define RESTART_DELAYS 3

/* --- responding --- */

/* A connection alone proves nothing: a replica whose messages are lost keeps reconnecting. */
static bool has_subscribed(const struct stream_replica *r)
{
	for (uint32_t g = 0; g < r->groups_n; g++) {
		if (r->groups[g].subscribed)
			return true;
	}
	return false;
}

static json_t *heard_members(struct service *svc)
{
	struct stream_replica *replicas = malloc(CONF_NODES_MAX * sizeof *replicas);
	size_t replicas_n =
		replicas ? stream_source_list(svc->stream, replicas, CONF_NODES_MAX) : 0;
	json_t *ids = json_array();
	struct lag_scene scene;

	lag_look(svc, &scene);
	for (const struct peer_state *p = scene.peers; p < scene.peers + scene.peers_n; p++) {
		if (p->up && p->heard_ms < HEARD_MS)
			json_array_append_new(ids, json_integer(p->id));
	}
	for (size_t i = 0; i < replicas_n; i++) {
		if (has_subscribed(&replicas[i]))
			json_array_append_new(ids, json_integer(replicas[i].id));
	}
	free(replicas);
	return ids;
}

static json_t *own_state(struct service *svc)
{
	bool leads = false;
	json_int_t led = 0;

	for (uint32_t g = 0; g < svc->groups_n && !svc->replica; g++) {
		struct core_view v;
		service_view(svc, g, &v);
		if (v.role == RAFT_LEADER || (v.leader && !lag_silence(svc, g)))
			led |= (json_int_t)1 << g;
		leads |= g == META_GROUP && v.role == RAFT_LEADER;
	}
	return json_pack("{s:o,s:o,s:I,s:b}", "problems", problems_json(svc->problems), "hears",
			 heard_members(svc), "led", led, "leads", leads);
}

/* With the lock. */
static bool is_same_epoch(const struct alerts *a, const json_t *request)
{
	return a->decider && json_field_int(request, "epoch") == json_field_int(a->target, "epoch");
}

json_t *alerts_survey_respond(struct alerts *a, const json_t *request)
{
	json_t *o = own_state(a->service);

	pthread_mutex_lock(&a->lock);
	if (is_same_epoch(a, request)) {
		struct decider *d = a->decider;
		incidents_merge_json(&d->incidents, json_object_get(request, "incidents"));
		json_object_set_new(o, "active",
				    json_boolean(clock_mono_ms() < d->round_ms + STUCK_MS));
		json_object_set_new(o, "claims", json_boolean(d->claims));
		if (incidents_digest(&d->incidents) != json_field_int(request, "digest"))
			json_object_set_new(o, "incidents", incidents_json(&d->incidents));
	}
	pthread_mutex_unlock(&a->lock);
	return o;
}

void alerts_survey_note_stop(struct alerts *a, uint32_t id)
{
	size_t oldest = 0;

	pthread_mutex_lock(&a->lock);
	for (size_t i = 0; i < CONF_NODES_MAX; i++) {
		if (a->stops[i].at_ms < a->stops[oldest].at_ms)
			oldest = i;
	}
	a->stops[oldest].id = id;
	a->stops[oldest].at_ms = clock_mono_ms();
	pthread_mutex_unlock(&a->lock);
}

/* --- asking --- */

struct survey_call {
	struct latch *all;
	json_t *response;
};

static void on_response(void *ctx, int status, struct slice body)
{
	struct survey_call *q = ctx;

	if (!status)
		q->response = json_loadb((const char *)body.p, body.n, 0, NULL);
	latch_done(q->all);
}

static json_t *make_request(struct alerts *a)
{
	pthread_mutex_lock(&a->lock);
	int64_t digest = a->decider ? incidents_digest(&a->decider->incidents) : 0;
	bool changed = digest && digest != a->shared_digest;
	json_t *o = json_pack("{s:s,s:I,s:I,s:o*}", "op", "survey", "epoch",
			      (json_int_t)json_field_int(a->target, "epoch"), "digest",
			      (json_int_t)digest, "incidents",
			      changed ? incidents_json(&a->decider->incidents) : NULL);
	pthread_mutex_unlock(&a->lock);
	a->shared_digest = digest;
	return o;
}

/* A refused connection does not count: the reason may be an expired certificate, which must be
 * reported. */
static bool was_removed(const json_t *responses)
{
	for (size_t i = 0; i < json_array_size(responses); i++) {
		if (json_is_true(json_object_get(json_array_get(responses, i), "removed")))
			return true;
	}
	return false;
}

/* Returns an array with a response or null for each row. */
static json_t *ask(struct alerts *a, const json_t *request, const struct member_row *rows, size_t n)
{
	struct survey_call questions[CONF_NODES_MAX];
	struct latch all = LATCH(n);
	json_t *responses = json_array();
	struct buf body;
	struct err e;

	buf_init(&body, ALERTS_BYTES_MAX);
	json_put(&body, request);
	for (size_t i = 0; i < n; i++) {
		const struct surveyed *before = &a->survey.members[i];
		bool self = rows[i].id == a->service->conf->id;
		bool silent = before->id == rows[i].id && !before->responds;
		questions[i] =
			(struct survey_call){&all, self ? alerts_survey_respond(a, request) : NULL};
		if (self ||
		    neighbours_call(a->service->neighbours, &rows[i], RPC_ALERTS, buf_slice(&body),
				    silent ? SILENT_RESPONSE_MS : RESPONSE_MS, on_response,
				    &questions[i], &e))
			latch_done(&all);
	}
	latch_wait(&all);
	buf_done(&body);
	for (size_t i = 0; i < n; i++)
		json_array_append_new(responses,
				      questions[i].response ? questions[i].response : json_null());
	return responses;
}

static bool is_heard(const json_t *responses, uint32_t id)
{
	for (size_t i = 0; i < json_array_size(responses); i++) {
		const json_t *ids = json_object_get(json_array_get(responses, i), "hears");
		for (size_t k = 0; k < json_array_size(ids); k++) {
			if (json_integer_value(json_array_get(ids, k)) == id)
				return true;
		}
	}
	return false;
}

/* With the lock. A node that has announced its stop responds only after it has started again. */
static bool is_restarting(struct alerts *a, const struct surveyed *m, uint64_t asked_ms)
{
	for (size_t i = 0; i < CONF_NODES_MAX; i++) {
		if (a->stops[i].id != m->id)
			continue;
		if (m->responds && a->stops[i].at_ms < asked_ms)
			a->stops[i].id = 0;
		else if (asked_ms < a->stops[i].at_ms + RESTART_DELAYS * a->decider->delay_ms)
			return true;
	}
	return false;
}

/* Returns the number of members; 0 if this node is not one. The caller frees *ret_rows. */
static size_t current_members(struct service *svc, struct member_row **ret_rows)
{
	size_t all_n, n = 0;
	bool belongs = false;

	if (member_list_all(svc->members, ret_rows, &all_n) < 0)
		return 0;
	for (size_t i = 0; i < all_n && n < CONF_NODES_MAX; i++) {
		struct member_row row = (*ret_rows)[i];
		if (row.role == MEMBER_REMOVED)
			continue;
		belongs |= row.id == svc->conf->id;
		(*ret_rows)[n++] = row;
	}
	return belongs ? n : 0;
}

static void on_announced(void *latch, int status, struct slice body)
{
	(void)status, (void)body;
	latch_done(latch);
}

/* In a rolling restart, there may be no connection yet to the node that restarted last. */
void alerts_survey_announce_stop(struct service *svc)
{
	struct member_row *rows = NULL;
	size_t n = current_members(svc, &rows);
	struct latch all = LATCH(n);
	struct err e;

	for (size_t i = 0; i < n; i++) {
		if (rows[i].id == svc->conf->id || rows[i].role == MEMBER_REPLICA ||
		    neighbours_call(svc->neighbours, &rows[i], RPC_ALERTS,
				    slice_str("{\"op\":\"stopping\"}"), ANNOUNCE_MS, on_announced,
				    &all, &e))
			latch_done(&all);
	}
	latch_wait(&all);
	free(rows);
}

json_t *alerts_survey(struct alerts *a)
{
	struct alert_survey *s = &a->survey;
	struct member_row *rows = NULL;
	uint64_t asked_ms = clock_mono_ms();
	json_t *request = make_request(a);

	s->n = current_members(a->service, &rows);
	json_t *responses = s->n && request ? ask(a, request, rows, s->n) : NULL;
	s->removed |= was_removed(responses);
	s->groups_n = a->service->groups_n;
	s->now_ms = clock_mono_ms();
	s->wall_us = clock_wall_us();
	randombytes_buf(&s->random, sizeof s->random);
	pthread_mutex_lock(&a->lock);
	for (size_t i = 0; i < s->n && is_same_epoch(a, request); i++) {
		const json_t *o = json_array_get(responses, i);
		struct surveyed *m = &s->members[i];
		*m = (struct surveyed){.id = rows[i].id,
				       .role = rows[i].role,
				       .responds = json_is_object(o),
				       .heard = is_heard(responses, rows[i].id),
				       .active = json_is_true(json_object_get(o, "active")),
				       .leads = json_is_true(json_object_get(o, "leads")),
				       .claims = json_is_true(json_object_get(o, "claims")),
				       .led = json_field_count(o, "led"),
				       .problems = json_object_get(o, "problems")};
		memcpy(m->name, rows[i].name, sizeof m->name);
		m->restarting = is_restarting(a, m, asked_ms);
		incidents_merge_json(&a->decider->incidents, json_object_get(o, "incidents"));
	}
	pthread_mutex_unlock(&a->lock);
	json_decref(request);
	free(rows);
	return responses;
}
