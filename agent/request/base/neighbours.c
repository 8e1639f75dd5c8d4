#include "agent/request/base/neighbours.h"

#include "agent/members/identity.h"
#include "agent/request/base/service.h"
#include "agent/request/base/status_history.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/rpc.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define ASK_MS 2000
#define ASK_SCARCE_MS 200
#define ANSWER_MS 2000
#define FRESH_MS 8000	/* how long an answer is used */
#define UNUSED_MS 60000 /* then an on-demand connection is closed */

struct neighbour_slot {
	struct neighbours *all;
	struct rpc_conn *conn; /* changed by the thread that asks, under conns_lock */
	char address[CONF_ADDRESS_MAX];
	uint64_t asked_wall_us, asked_us; /* when the current request was sent */
	/* Guarded by the lock: */
	bool asking;
	uint64_t reported_ms; /* 0: never */
	struct neighbour said;
};

struct on_demand {
	struct on_demand *next;
	struct rpc_conn *conn;
	uint32_t id;
	uint64_t used_ms;
};

struct neighbours {
	struct service *service;
	uint64_t asked_ms;
	pthread_mutex_t lock, conns_lock;
	struct neighbour_slot slots[NEIGHBOURS_MAX]; /* id 0: unused */
	struct on_demand *on_demand;		     /* guarded by conns_lock */
};

int neighbours_new(struct neighbours **ret_neighbours, struct service *svc, struct err *e)
{
	struct neighbours *nb = calloc(1, sizeof *nb);

	if (!nb)
		return err_set(e, ERR_NOMEM, "no memory for the status of other nodes");
	nb->service = svc;
	pthread_mutex_init(&nb->lock, NULL);
	pthread_mutex_init(&nb->conns_lock, NULL);
	for (size_t i = 0; i < NEIGHBOURS_MAX; i++)
		nb->slots[i].all = nb;
	*ret_neighbours = nb;
	return 0;
}

static void take_commits(struct service *svc, const json_t *groups)
{
	for (size_t i = 0; i < json_array_size(groups); i++) {
		const json_t *at = json_array_get(groups, i);
		json_int_t group = json_integer_value(json_object_get(at, "group"));
		json_int_t committed = json_integer_value(json_object_get(at, "committed"));
		if (group >= 0 && group < svc->groups_n && committed > 0)
			pace_committed(svc->pace, (uint32_t)group, (uint64_t)committed);
	}
}

static unsigned count_problems(const json_t *problems, enum problem_grade grade)
{
	unsigned n = 0;

	for (size_t i = 0; i < json_array_size(problems); i++) {
		const char *its =
			json_string_value(json_object_get(json_array_get(problems, i), "grade"));
		n += its && strcmp(its, problem_grade_name(grade)) == 0;
	}
	return n;
}

static bool has_problem(const json_t *problems, enum problem_kind kind)
{
	for (size_t i = 0; i < json_array_size(problems); i++) {
		const char *its = json_field_text(json_array_get(problems, i), "kind");
		if (strcmp(its, problem_kind_name(kind)) == 0)
			return true;
	}
	return false;
}

void neighbour_read(const json_t *status, struct neighbour *nb)
{
	const json_t *problems = json_object_get(status, "problems");
	const json_t *groups = json_object_get(status, "groups");
	const json_t *replicas = json_object_get(status, "replicas");
	const char *http =
		json_string_value(json_object_get(json_object_get(status, "addresses"), "http"));

	nb->stops = count_problems(problems, PROBLEM_STOPS);
	nb->warns = count_problems(problems, PROBLEM_WARNS);
	nb->disk_tight = has_problem(problems, PROBLEM_DISK_TIGHT);
	nb->disk_full = has_problem(problems, PROBLEM_DISK_FULL);
	nb->disk_free_bytes = (uint64_t)json_integer_value(
		json_object_get(json_object_get(status, "disk"), "free_bytes"));
	nb->writes_per_s = json_number_value(json_object_get(status, "writes_per_s"));
	nb->reads_per_s = json_number_value(json_object_get(status, "reads_per_s"));
	nb->lag_entries = 0;
	nb->lag_ms = 0;
	for (size_t i = 0; i < json_array_size(groups); i++) {
		const json_t *at = json_array_get(groups, i);
		json_int_t entries = json_integer_value(json_object_get(at, "lag_entries"));
		double ms = json_number_value(json_object_get(at, "lag_ms"));
		uint64_t group = json_field_count(at, "group");
		if (group < WAL_GROUPS_MAX)
			nb->synced[group] = json_field_count(at, "synced");
		if (entries > 0 && (uint64_t)entries > nb->lag_entries)
			nb->lag_entries = (uint64_t)entries;
		nb->lag_ms = ms > nb->lag_ms ? ms : nb->lag_ms;
	}
	snprintf(nb->http, sizeof nb->http, "%s", http ? http : "");
	for (size_t i = 0; i < CONF_NODES_MAX; i++)
		nb->replicas[i] = json_field_count32(json_array_get(replicas, i), "id");
}

/* Ending this node would be wrong if the recovery was a mistake, so the operator decides. */
static void report_recovery(struct service *svc, uint32_t by, uint64_t incarnation)
{
	problem_found(svc->problems, PROBLEM_INCOMPATIBLE, by, FRESH_MS,
		      "stop this node and the others that the recovery removed; if the recovery "
		      "was a mistake, stop the recovered node instead",
		      "droverd recover has made node %u a separate cluster (incarnation %llu), "
		      "which does not receive this cluster's writes",
		      by, (unsigned long long)incarnation);
}

static void on_answer(void *ctx, int status, struct slice body)
{
	struct neighbour_slot *s = ctx;
	uint64_t took_us = clock_mono_us() - s->asked_us;
	uint64_t wall_us = s->asked_wall_us + took_us / 2;
	json_t *said = status == 0 ? json_loadb((const char *)body.p, body.n, 0, NULL) : NULL;
	json_int_t time_us = json_integer_value(json_object_get(said, "time_us"));
	struct incarnation own = identity_get(s->all->service->executors->identity);
	struct incarnation its = incarnation_of_status(said);
	bool foreign = incarnation_is_foreign(&own, &its);

	if (time_us > 0 && !foreign)
		status_history_add(s->all->service->history, said, clock_mono_ms());
	if (said && !foreign)
		take_commits(s->all->service, json_object_get(said, "groups"));
	pthread_mutex_lock(&s->all->lock);
	uint32_t id = s->said.id;
	s->asking = false;
	if (foreign) {
		s->reported_ms = clock_mono_ms();
		s->said = (struct neighbour){.id = s->said.id, .foreign = its.id};
	} else if (said && time_us > 0) {
		s->reported_ms = clock_mono_ms();
		s->said.foreign = 0;
		s->said.clock_ahead_us = (int64_t)time_us - (int64_t)wall_us;
		s->said.unsure_us = took_us / 2;
		neighbour_read(said, &s->said);
	}
	pthread_mutex_unlock(&s->all->lock);
	if (json_is_true(json_object_get(said, "removed")) && its.origin == own.origin &&
	    its.generation > own.generation)
		report_recovery(s->all->service, id, its.id);
	json_decref(said);
}

/* The node's slot, or a free one; NULL: there are too many nodes. */
static struct neighbour_slot *slot_of(struct neighbours *nb, uint32_t id)
{
	struct neighbour_slot *free_one = NULL;

	for (size_t i = 0; i < NEIGHBOURS_MAX; i++) {
		if (nb->slots[i].said.id == id)
			return &nb->slots[i];
		if (nb->slots[i].said.id == 0 && !free_one)
			free_one = &nb->slots[i];
	}
	return free_one;
}

static void set_conn(struct neighbour_slot *s, struct rpc_conn *take_conn)
{
	struct rpc_conn *old = s->conn;

	pthread_mutex_lock(&s->all->conns_lock);
	s->conn = take_conn;
	pthread_mutex_unlock(&s->all->conns_lock);
	if (old)
		rpc_conn_free(old);
}

static void hang_up(struct neighbour_slot *s)
{
	set_conn(s, NULL);
	pthread_mutex_lock(&s->all->lock);
	s->reported_ms = 0;
	s->said = (struct neighbour){0};
	pthread_mutex_unlock(&s->all->lock);
}

static void ask(struct neighbours *nb, const struct member_row *row)
{
	struct link_identity expect = {.kind = LINK_NODE, .node_id = row->id};
	struct neighbour_slot *s = slot_of(nb, row->id);
	struct err e;

	if (!s)
		return;
	if (s->conn && strcmp(s->address, row->rpc) != 0)
		hang_up(s);
	snprintf(s->address, sizeof s->address, "%s", row->rpc);
	if (!s->conn) {
		struct rpc_conn *conn;
		if (rpc_conn_new(&conn, nb->service->hub, row->rpc, &expect, NULL, NULL, &e) < 0)
			return;
		set_conn(s, conn);
	}
	pthread_mutex_lock(&nb->lock);
	bool waits = s->asking;
	s->said.id = row->id;
	s->asking = true;
	pthread_mutex_unlock(&nb->lock);
	if (waits)
		return;
	s->asked_wall_us = clock_wall_us();
	s->asked_us = clock_mono_us();
	if (rpc_start(s->conn, RPC_STATUS, NULL, 0, ANSWER_MS, on_answer, s, &e) < 0) {
		pthread_mutex_lock(&nb->lock);
		s->asking = false;
		pthread_mutex_unlock(&nb->lock);
	}
}

int neighbours_call(struct neighbours *nb, const struct member_row *to, unsigned method,
		    struct slice body, uint32_t timeout_ms, rpc_done *done, void *ctx,
		    struct err *e)
{
	struct link_identity expect = {.kind = LINK_NODE, .node_id = to->id};
	int rc = 0;

	pthread_mutex_lock(&nb->conns_lock);
	struct on_demand *c = nb->on_demand;
	while (c && (c->id != to->id || strcmp(rpc_conn_address(c->conn), to->rpc) != 0))
		c = c->next;
	if (!c) {
		c = calloc(1, sizeof *c);
		rc = c ? rpc_conn_new(&c->conn, nb->service->hub, to->rpc, &expect, NULL, NULL, e)
		       : err_set(e, ERR_NOMEM, "no memory for a connection");
		if (rc) {
			free(c);
			goto out;
		}
		c->id = to->id;
		c->next = nb->on_demand;
		nb->on_demand = c;
	}
	c->used_ms = clock_mono_ms();
	rpc_conn_nudge(c->conn); /* the member may have come back during the back-off */
	rc = rpc_start(c->conn, method, &body, 1, timeout_ms, done, ctx, e);
out:
	pthread_mutex_unlock(&nb->conns_lock);
	return rc;
}

static void close_one_unused(struct neighbours *nb, uint64_t now_ms)
{
	struct on_demand **at = &nb->on_demand, *c;

	pthread_mutex_lock(&nb->conns_lock);
	while ((c = *at) && now_ms < c->used_ms + UNUSED_MS)
		at = &c->next;
	if (c)
		*at = c->next;
	pthread_mutex_unlock(&nb->conns_lock);
	if (c)
		rpc_conn_free(c->conn);
	free(c);
}

void neighbours_ask(struct neighbours *nb)
{
	struct service *svc = nb->service;
	uint64_t now_ms = clock_mono_ms();
	struct member_row *rows;
	size_t rows_n;

	if (now_ms < nb->asked_ms + (svc->executors->budget.scarce ? ASK_SCARCE_MS : ASK_MS) ||
	    member_list_all(svc->members, &rows, &rows_n) < 0)
		return;
	nb->asked_ms = now_ms;
	close_one_unused(nb, now_ms);
	for (size_t i = 0; i < rows_n; i++) {
		bool leads = rows[i].role == MEMBER_VOTER || rows[i].role == MEMBER_LEARNER;
		struct neighbour_slot *s =
			rows[i].id == svc->conf->id ? NULL : slot_of(nb, rows[i].id);
		if (s && leads)
			ask(nb, &rows[i]);
		else if (s && s->said.id)
			hang_up(s);
	}
	free(rows);
}

static void ignore(void *ctx, int status, struct slice body)
{
	(void)ctx;
	(void)status;
	(void)body;
}

void neighbours_send(struct neighbours *nb, unsigned method, struct slice body)
{
	if (!nb)
		return;
	pthread_mutex_lock(&nb->conns_lock);
	for (size_t i = 0; i < NEIGHBOURS_MAX; i++)
		if (nb->slots[i].conn)
			rpc_start(nb->slots[i].conn, method, &body, 1, 0, ignore, NULL, NULL);
	pthread_mutex_unlock(&nb->conns_lock);
}

size_t neighbours_list(struct neighbours *nb, struct neighbour *ret_list)
{
	uint64_t now_ms = clock_mono_ms();
	size_t n = 0;

	if (!nb)
		return 0;
	pthread_mutex_lock(&nb->lock);
	for (size_t i = 0; i < NEIGHBOURS_MAX; i++) {
		const struct neighbour_slot *s = &nb->slots[i];
		if (s->said.id && s->reported_ms && now_ms < s->reported_ms + FRESH_MS)
			ret_list[n++] = s->said;
	}
	pthread_mutex_unlock(&nb->lock);
	return n;
}
