#include "agent/node/comparison.h"

#include "agent/repair/digest_vote.h"
#include "agent/request/base/service.h"
#include "agent/request/report/comparison_result.h"
#include "common/client.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <semaphore.h>
#include <stdlib.h>
#include <string.h>

#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS (60 * MINUTE_MS)
#define IDLE_MS 1000
#define POLL_MS 100
#define CALL_MS 3000
#define COMPUTE_MS (12 * HOUR_MS) /* limit for the digests of one group */
#define REST_FACTOR 20		  /* early repetitions take at most 5% of the time */

struct digest_comparison {
	struct service *svc;
	pthread_t thread;
	sem_t wake;
	atomic_bool stop;
};

/* One comparison of all groups. */
struct comparison_round {
	struct digest_comparison *c;
	struct client *client;
	uint64_t term;
	/* How long to wait for a member that is unreachable or lags. */
	uint64_t patience_ms;
	struct namespace_list_row *namespaces; /* before the first barrier */
	size_t namespaces_n, n;
	struct member_row members[CLIENT_NODES_MAX];
	struct digest_vote votes[CLIENT_NODES_MAX];
	json_t *generated; /* the first table whose generated columns differ; or NULL */
};

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void sleep_ms(struct digest_comparison *c, uint64_t ms)
{
	uint64_t until_ms = clock_mono_ms() + ms;
	struct timespec until = {(time_t)(until_ms / 1000), (long)(until_ms % 1000) * 1000000};

	if (!c->stop)
		sem_clockwait(&c->wake, CLOCK_MONOTONIC, &until);
}

/* 0: this node does not lead group 0, or is stopping. */
static uint64_t leading_term(const struct digest_comparison *c)
{
	struct core_view v;

	service_view(c->svc, META_GROUP, &v);
	return v.role == RAFT_LEADER && v.ready && !c->stop ? v.term : 0;
}

static bool is_active(const struct comparison_round *r)
{
	return leading_term(r->c) == r->term;
}

static int call(struct comparison_round *r, uint32_t node, unsigned method,
		const uint64_t *arguments, size_t n, struct buf *ret_body)
{
	uint8_t bytes[32];
	struct buf request = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};

	for (size_t i = 0; i < n; i++)
		wire_varint(&request, arguments[i]);
	buf_init(ret_body, 8u << 20);
	return client_rpc(r->client, node, method, buf_slice(&request), CALL_MS, ret_body, NULL);
}

/* Returns the barrier's index; 0: the group accepts no writes. */
static uint64_t put_barrier(struct comparison_round *r, uint32_t group)
{
	uint64_t until_ms = clock_mono_ms() + r->patience_ms, index = 0;

	while (!index && is_active(r) && clock_mono_ms() < until_ms) {
		struct core_view v;
		struct buf body;
		service_view(r->c->svc, group, &v);
		if (call(r, v.leader, RPC_BARRIER, (uint64_t[]){group}, 1, &body) == 0) {
			struct rd rd = rd_of(buf_slice(&body));
			index = rd_varint(&rd);
		}
		buf_done(&body);
		sleep_ms(r->c, POLL_MS);
	}
	return index;
}

static void collect(struct comparison_round *r, size_t i, uint32_t group, uint64_t index)
{
	uint64_t begun_ms = clock_mono_ms(), until_ms = begun_ms + r->patience_ms;
	struct digest_vote *vote = &r->votes[i];

	while (is_active(r) && clock_mono_ms() < until_ms) {
		struct buf body;
		int rc = call(r, r->members[i].id, RPC_DIGEST, (uint64_t[]){group, index, 0}, 3,
			      &body);
		if (rc == 0)
			vote->digests = json_loadb((const char *)body.data, body.len, 0, NULL);
		buf_done(&body);
		vote->damaged |= rc == ERR_CORRUPT;
		if (rc == 0 || rc == ERR_CORRUPT)
			return;
		if (rc == ERR_BUSY)
			until_ms = least(clock_mono_ms() + r->patience_ms, begun_ms + COMPUTE_MS);
		sleep_ms(r->c, POLL_MS);
	}
}

/* Afterwards this node knows of every change to group 0 that any other node has applied. */
static void await_meta(struct comparison_round *r)
{
	struct service *svc = r->c->svc;
	struct core_view v;

	service_view(svc, META_GROUP, &v);
	while (is_active(r) && executor_applied(svc->executors->of[META_GROUP]) < v.last_index)
		sleep_ms(r->c, POLL_MS);
}

static void compare_namespace(struct comparison_round *r, const char *name)
{
	const char *table = digest_vote_generated(r->votes, r->n, name);

	digest_vote_count(r->votes, r->n, name);
	if (table && !r->generated)
		r->generated = json_pack("{s:s,s:s}", "namespace", name, "table", table);
}

/* Digests are listed by name, and a name can be dropped and reused. So only namespaces that existed
 * during the whole round are compared, among members that have passed its barrier in group 0. */
static void compare_group(struct comparison_round *r, uint32_t group)
{
	uint64_t index = put_barrier(r, group);
	char name[SQL_NAMESPACE_MAX];

	for (size_t i = 0; i < r->n && index; i++)
		if (!r->votes[i].missing)
			collect(r, i, group, index);
	await_meta(r);
	bool quorum = digest_vote_has_quorum(r->votes, r->n);
	if (quorum && group == META_GROUP)
		digest_vote_count(r->votes, r->n, "meta");
	for (size_t k = 0; quorum && k < r->namespaces_n; k++)
		if (r->namespaces[k].group == group &&
		    namespace_list_name(r->c->svc->namespace_list, r->namespaces[k].id, name,
					sizeof name))
			compare_namespace(r, name);
	for (size_t i = 0; i < r->n; i++) {
		r->votes[i].missing |= !quorum || !r->votes[i].digests;
		json_decref(r->votes[i].digests);
		r->votes[i].digests = NULL;
	}
}

static int begin(struct comparison_round *r)
{
	struct service *svc = r->c->svc;
	struct client_node nodes[CLIENT_NODES_MAX];
	struct member_row *rows;
	size_t rows_n;

	await_meta(r);
	if (namespace_list_list(svc->namespace_list, &r->namespaces, &r->namespaces_n) ||
	    member_list_all(svc->members, &rows, &rows_n))
		return ERR_NOMEM;
	for (size_t i = 0; i < rows_n && r->n < CLIENT_NODES_MAX; i++) {
		if (rows[i].role == MEMBER_REMOVED)
			continue;
		r->members[r->n] = rows[i];
		r->votes[r->n].voter = rows[i].role == MEMBER_VOTER;
		nodes[r->n] = (struct client_node){rows[i].id, r->members[r->n].rpc};
		r->n++;
	}
	free(rows);
	const struct client_options o = {.hub = svc->hub, .nodes = nodes, .nodes_n = r->n};
	return client_new(&r->client, &o, NULL);
}

static void store(const struct comparison_round *r, uint64_t took_ms)
{
	json_t *last = comparison_result_get(r->c->svc);
	json_t *diverged = json_object(), *missing = json_array();
	bool outvoted = digest_vote_is_decided(r->votes, r->n);
	uint64_t now_us = clock_wall_us();

	for (size_t i = 0; i < r->n; i++) {
		const struct digest_vote *v = &r->votes[i];
		const char *name = r->members[i].name;
		json_t *earlier = json_object_get(json_object_get(last, "diverged"), name);
		if (v->differences || v->damaged)
			json_object_set_new(diverged, name,
					    json_pack("{s:i,s:s,s:i,s:b,s:b}", "id",
						      (int)r->members[i].id, "namespace",
						      v->namespace, "namespaces",
						      (int)v->differences, "damaged", v->damaged,
						      "outvoted", outvoted));
		else if (r->votes[i].missing && json_field_count(earlier, "id") == r->members[i].id)
			json_object_set(diverged, name, earlier);
		if (r->votes[i].missing)
			json_array_append_new(missing, json_string(name));
	}
	log_info("store", "compared the data of %zu nodes in %.1f s: %zu differ, %zu are missing",
		 r->n, (double)took_ms / 1e3, json_object_size(diverged), json_array_size(missing));
	uint64_t complete_us =
		json_array_size(missing) ? json_field_count(last, "complete_us") : now_us;
	json_t *generated = r->generated || !json_array_size(missing)
				    ? r->generated
				    : json_object_get(last, "generated");
	comparison_result_put(r->c->svc,
			      json_pack("{s:I,s:I,s:I,s:o,s:o,s:O*}", "at_us", (json_int_t)now_us,
					"complete_us", (json_int_t)complete_us, "took_ms",
					(json_int_t)took_ms, "diverged", diverged, "missing",
					missing, "generated", generated));
	json_decref(last);
}

static bool is_due(struct service *svc)
{
	json_t *last = comparison_result_get(svc);
	uint64_t every_ms = json_field_count(last, "every_ms"),
		 wait_ms = every_ms ? every_ms : UINT64_MAX;
	uint64_t at_ms = json_field_count(last, "at_us") / 1000, now_ms = clock_wall_us() / 1000;
	uint64_t rest_ms = REST_FACTOR * json_field_count(last, "took_ms");

	/* Repeat after a finding even if the schedule is off, or it could never be cleared. */
	if (json_object_size(json_object_get(last, "diverged")))
		wait_ms = least(wait_ms, MINUTE_MS + rest_ms);
	else if (atomic_load(&svc->comparison_wanted))
		wait_ms = 0;
	else if (json_object_get(last, "generated") ||
		 (every_ms && json_array_size(json_object_get(last, "missing"))))
		wait_ms = least(wait_ms, HOUR_MS + rest_ms);
	json_decref(last);
	if (at_ms == 0 && wait_ms > 0)
		return every_ms && clock_mono_ms() - svc->started_ms >= least(every_ms, HOUR_MS);
	/* A result from a clock that was far ahead must not suspend the schedule. */
	return (now_ms > at_ms ? now_ms - at_ms : at_ms - now_ms) >= wait_ms;
}

static void compare(struct digest_comparison *c, uint64_t term)
{
	uint64_t begun_ms = clock_mono_ms(), every_ms = comparison_result_every_ms(c->svc);
	struct comparison_round *r = calloc(1, sizeof *r);

	if (!r)
		return;
	atomic_store(&c->svc->comparison_wanted, false);
	r->c = c;
	r->term = term;
	r->patience_ms = every_ms ? least(every_ms + IDLE_MS, MINUTE_MS) : MINUTE_MS;
	if (begin(r) == 0) {
		for (uint32_t g = 0; g < c->svc->groups_n; g++)
			compare_group(r, g);
		if (is_active(r))
			store(r, clock_mono_ms() - begun_ms);
		client_free(r->client);
	}
	json_decref(r->generated);
	free(r->namespaces);
	free(r);
}

static void *run(void *arg)
{
	struct digest_comparison *c = arg;

	thread_priority_lower();
	for (; !c->stop; sleep_ms(c, IDLE_MS)) {
		uint64_t term = leading_term(c);
		if (term && features_on(c->svc->features, FEATURE_SETTINGS) && is_due(c->svc))
			compare(c, term);
	}
	return NULL;
}

int comparison_start(struct digest_comparison **ret_comparison, struct service *svc, struct err *e)
{
	struct digest_comparison *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for the comparison of data");
	c->svc = svc;
	sem_init(&c->wake, 0, 0);
	comparison_result_report(svc);
	int rc = thread_start(&c->thread, "comparison", run, c);
	if (rc) {
		free(c);
		return err_sys(e, ERR_IO, rc, "cannot start a thread");
	}
	*ret_comparison = c;
	return 0;
}

void comparison_stop(struct digest_comparison *c)
{
	c->stop = true;
	sem_post(&c->wake);
	pthread_join(c->thread, NULL);
	sem_destroy(&c->wake);
	free(c);
}
