#include "agent/repair/repair.h"

#include "agent/base/fatal.h"
#include "agent/repair/conversion.h"
#include "agent/repair/damage_report.h"
#include "agent/repair/donor.h"
#include "common/clock.h"
#include "common/cond.h"
#include "common/json.h"
#include "common/metrics_text.h"
#include "common/proto/repair.h"
#include "common/thread.h"

#include <stdlib.h>
#include <string.h>

#define IDLE_MS 1000

struct repair {
	struct repair_context context;
	struct service_repair service;
	struct mender mender;
	struct donor donor;
	struct repair_conversion conversion;
	struct crosscheck *checks; /* of each group */
	pthread_t thread;
	bool running;

	pthread_mutex_t lock; /* guards the following */
	pthread_cond_t wake;
	bool woken, stopping;
	struct rpc_call *calls[REPAIR_CALLS_MAX];
	unsigned calls_n;
	struct service_comparison outcomes[CORE_GROUPS_MAX];
};

static void wake(void *repair)
{
	struct repair *r = repair;

	pthread_mutex_lock(&r->lock);
	r->woken = true;
	pthread_cond_signal(&r->wake);
	pthread_mutex_unlock(&r->lock);
}

void repair_wake(struct repair *r)
{
	if (r)
		wake(r);
}

void repair_digested(struct repair *r, uint32_t group, uint64_t index)
{
	atomic_uint_fast64_t *newest = &r->checks[group].newest;

	for (uint64_t before = atomic_load(newest);
	     before < index && !atomic_compare_exchange_weak(newest, &before, index);)
		;
	wake(r);
}

/* --- calls --- */

static void take_call(void *repair, struct rpc_call *call)
{
	struct repair *r = repair;

	pthread_mutex_lock(&r->lock);
	bool taken = r->calls_n < REPAIR_CALLS_MAX && !r->stopping;
	if (taken)
		r->calls[r->calls_n++] = call;
	pthread_mutex_unlock(&r->lock);
	if (taken)
		wake(r);
	else
		rpc_reply(call, ERR_BUSY, slice_str("it is busy with other repairs, or stopping"));
}

static int serve(struct repair *r, const struct rpc_call *call, const json_t *request,
		 struct buf *response, struct err *e)
{
	const char *verb = json_string_value(json_object_get(request, "verb"));
	struct service *svc = r->context.svc;

	if (!verb)
		return err_set(e, ERR_PROTOCOL, "the request is malformed");
	if (strcmp(verb, "list") == 0) {
		json_t *names = damage_report_names(svc);
		json_put(response, names);
		json_decref(names);
		return 0;
	}
	if (strcmp(verb, "order") != 0)
		return donor_serve(&r->donor, svc, verb, request, response, e);
	return rpc_call_peer(call)->role == LINK_ROLE_ADMIN
		       ? mender_order(&r->mender, svc, request, response, e)
		       : err_set(e, ERR_AUTH, "only admins can order a repair");
}

static void respond(struct repair *r, struct rpc_call *call)
{
	struct slice body = rpc_call_body(call);
	json_t *request = json_loadb((const char *)body.p, body.n, 0, NULL);
	struct buf response;
	struct err e;

	buf_init(&response, 8 * REPAIR_READ_BYTES_MAX);
	int rc = serve(r, call, request, &response, &e);
	if (!rc && !buf_ok(&response))
		rc = err_set(&e, ERR_NOMEM, "no memory for the response");
	rpc_reply(call, rc, rc ? slice_str(e.text) : buf_slice(&response));
	buf_done(&response);
	json_decref(request);
}

static void respond_all(struct repair *r)
{
	struct rpc_call *calls[REPAIR_CALLS_MAX];

	pthread_mutex_lock(&r->lock);
	unsigned n = r->calls_n;
	memcpy(calls, r->calls, n * sizeof(struct rpc_call *));
	r->calls_n = 0;
	r->woken = false;
	pthread_mutex_unlock(&r->lock);
	for (unsigned i = 0; i < n; i++)
		respond(r, calls[i]);
}

static struct service_comparison comparison(void *repair, uint32_t group)
{
	struct repair *r = repair;

	pthread_mutex_lock(&r->lock);
	struct service_comparison outcome = r->outcomes[group];
	pthread_mutex_unlock(&r->lock);
	return outcome;
}

void repair_put_metrics(struct repair *r, struct buf *b)
{
	const struct service *svc = r->context.svc;
	unsigned damaged = 0, unchecked = 0;

	for (uint32_t g = 0; g < svc->groups_n; g++) {
		for (struct copy_status c = {0};
		     store_next_copy(executor_store(svc->executors->of[g]), &c);) {
			damaged += c.damage.kind != DAMAGE_NONE;
			unchecked += c.lacks_checksums;
		}
	}
	metrics_one(b, "drover_databases_damaged", "gauge",
		    "Databases whose copy on this node is damaged or differs.", damaged);
	metrics_one(b, "drover_databases_without_checksums", "gauge",
		    "Databases whose file on this node has no page checksums yet.", unchecked);
	metrics_one(b, "drover_database_repairs_total", "counter",
		    "Copies of databases that this node has replaced by another node's.",
		    (double)r->mender.repairs);
}

/* --- the work --- */

static void record_findings(struct service *svc, uint32_t group)
{
	struct err e;

	/* Snapshots that were made before the damage was found may contain it. */
	if (damage_report_news(svc, group))
		snapshot_source_discard(snapshots_source(svc->snapshots), group);
	/* After any other error, such as a full disk, the next step tries again. */
	int rc = store_save_copies(executor_store(svc->executors->of[group]), &e);
	if (rc == ERR_IO || rc == ERR_CORRUPT)
		agent_fatal("store", &e);
}

uint64_t repair_step(struct repair *r)
{
	struct service *svc = r->context.svc;
	uint64_t deadline_ms = clock_mono_ms() + IDLE_MS;

	respond_all(r);
	donor_expire(&r->donor, clock_mono_ms());
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		crosscheck_step(&r->checks[g], &r->context, g, &deadline_ms);
		pthread_mutex_lock(&r->lock);
		r->outcomes[g] = r->checks[g].outcome;
		pthread_mutex_unlock(&r->lock);
		record_findings(svc, g);
	}
	mender_step(&r->mender, &r->context, r->checks, &deadline_ms);
	damage_report(svc, &r->mender);
	return deadline_ms * 1000;
}

bool repair_waits(struct repair *r)
{
	pthread_mutex_lock(&r->lock);
	bool waits = r->woken;
	pthread_mutex_unlock(&r->lock);
	return waits;
}

static void *run(void *repair)
{
	struct repair *r = repair;

	for (bool stopping = false; !stopping;) {
		uint64_t until_ms = repair_step(r) / 1000;
		conversion_step(&r->conversion, r->context.svc, r->checks, &until_ms);
		pthread_mutex_lock(&r->lock);
		if (!r->woken && !r->stopping)
			cond_wait_until_us(&r->wake, &r->lock, until_ms * 1000);
		stopping = r->stopping;
		pthread_mutex_unlock(&r->lock);
	}
	return NULL;
}

int repair_new(struct repair **ret_repair, struct service *svc, struct err *e)
{
	struct repair *r = calloc(1, sizeof *r);

	if (!r || !(r->checks = calloc(svc->groups_n, sizeof *r->checks))) {
		free(r);
		return err_set(e, ERR_NOMEM, "no memory for repairs");
	}
	r->context = (struct repair_context){svc, wake, r};
	r->service = (struct service_repair){take_call, comparison, r};
	r->woken = true;
	pthread_mutex_init(&r->lock, NULL);
	cond_init_monotonic(&r->wake);
	svc->repair = &r->service;
	damage_report(svc, &r->mender); /* before anybody can ask for the node's health */
	*ret_repair = r;
	return 0;
}

int repair_run(struct repair *r, struct err *e)
{
	int rc = thread_spawn(&r->thread, "repair", run, r, e);

	r->running = rc == 0;
	return rc;
}

void repair_stop(struct repair *r)
{
	pthread_mutex_lock(&r->lock);
	r->stopping = true;
	pthread_cond_signal(&r->wake);
	pthread_mutex_unlock(&r->lock);
	if (r->running)
		pthread_join(r->thread, NULL);
	respond_all(r);
	donor_expire(&r->donor, UINT64_MAX);
	for (uint32_t g = 0; g < r->context.svc->groups_n; g++)
		record_findings(r->context.svc, g);
}
