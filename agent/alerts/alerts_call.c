/* RPC_ALERTS. */
#include "agent/alerts/alerts_state.h"

#include "agent/alerts/payload.h"
#include "agent/backup/groups.h"
#include "agent/request/base/events.h"
#include "common/clock.h"
#include "common/thread.h"

#include <stdlib.h>

#define CALLS_MAX 4 /* concurrent calls that may block */
#define DELAY_MIN_MS 1000
#define DELAY_MAX_MS 3600000

struct alerts_rpc {
	struct alerts *alerts;
	struct rpc_call *rpc;
	json_t *request;
};

static bool op_is(const struct alerts_rpc *c, const char *op)
{
	return strcmp(json_field_text(c->request, "op"), op) == 0;
}

static void finish(struct alerts_rpc *c, int rc, json_t *take_response, const char *error)
{
	struct buf b;

	buf_init(&b, ALERTS_BYTES_MAX);
	json_put(&b, take_response);
	rpc_reply(c->rpc, rc, rc ? slice_str(error) : buf_slice(&b));
	buf_done(&b);
	json_decref(take_response);
	json_decref(c->request);
	free(c);
}

json_t *alerts_status(void *ctx)
{
	struct alerts *a = ctx;
	size_t i = 0;

	pthread_mutex_lock(&a->lock);
	while (i < FAILURES - 1 && !a->failures[i].code)
		i++;
	json_t *o =
		json_pack("{s:b,s:b,s:s}", "enabled", a->target != NULL, "heartbeat",
			  webhook_has(a->target, WEBHOOK_HEARTBEAT), "error", a->failures[i].text);
	pthread_mutex_unlock(&a->lock);
	return o;
}

static void add_details(struct alerts *a, json_t *response)
{
	json_object_update_new(response, alerts_status(a));
	pthread_mutex_lock(&a->lock);
	const struct decider *d = a->decider;
	if (d)
		json_object_update_new(
			response,
			json_pack("{s:I,s:o?,s:I,s:o}", "delay_ms", (json_int_t)d->delay_ms,
				  "ignore", json_deep_copy(json_object_get(a->target, "ignore")),
				  "unsent", (json_int_t)incidents_count_unsent(&d->incidents),
				  "incidents", incidents_json(&d->incidents)));
	pthread_mutex_unlock(&a->lock);
}

/* Makes this node use the latest committed target. It needs a quorum. */
static int catch_up(struct alerts *a, struct err *e)
{
	uint64_t index;
	int rc = groups_confirm(a->service, META_GROUP, &index, e);

	return rc ? rc : alerts_read_target(a, e);
}

static int check_target(const json_t *target, struct err *e)
{
	const json_t *ignore = json_object_get(target, "ignore");
	uint64_t delay_ms = json_field_count(target, "delay_ms");

	if (delay_ms < DELAY_MIN_MS || delay_ms > DELAY_MAX_MS)
		return err_set(e, ERR_INVALID, "the delay must be between 1s and 1h");
	for (size_t i = 0; i < json_array_size(ignore); i++) {
		const char *name = json_string_value(json_array_get(ignore, i));
		if (!name || conditions_find(name) == CONDITIONS)
			return err_set(e, ERR_INVALID,
				       "there is no condition '%.60s'; see drover-alerts(7)",
				       name ? name : "");
	}
	return webhook_check(target, e);
}

/* target NULL: disables them. */
static int store(const struct alerts_rpc *c, json_t *target, struct err *e)
{
	struct alerts *a = c->alerts;

	if (!features_on(a->service->features, FEATURE_OPERATIONS))
		return features_missing(a->service->features, FEATURE_OPERATIONS, "alerts", e);
	if (catch_up(a, e))
		return e->code;
	pthread_mutex_lock(&a->lock);
	json_int_t epoch =
		a->target ? json_field_int(a->target, "epoch") : (json_int_t)clock_wall_us();
	pthread_mutex_unlock(&a->lock);
	if (target && json_object_set_new(target, "epoch", json_integer(epoch)))
		return err_set(e, ERR_NOMEM, "no memory for the request");
	if (groups_write_secret(a->service, ALERTS_ROW, target, e))
		return e->code;
	events_record(a->service, rpc_call_peer(c->rpc)->name, "%s alerts",
		      target ? "enabled" : "disabled");
	return catch_up(a, e);
}

static int test(struct alerts *a, json_t *response, struct err *e)
{
	const struct agent_conf *conf = a->service->conf;
	struct err why[WEBHOOK_URLS] = {0};

	pthread_mutex_lock(&a->lock);
	json_t *target = json_deep_copy(a->target);
	uint64_t generation = a->generation;
	pthread_mutex_unlock(&a->lock);
	if (!target)
		return err_set(e, ERR_REFUSED,
			       "alerts are not enabled; see 'drover alerts enable --help'");
	for (enum webhook_url i = 0; i < WEBHOOK_URLS && webhook_has(target, i); i++)
		webhook_post(target, i, payload_signal(conf->cluster_id, conf->name, "test"),
			     &why[i]);
	json_decref(target);
	pthread_mutex_lock(&a->lock);
	if (generation == a->generation) {
		alerts_set_failure(a, FAILURE_OF_TEST, &why[WEBHOOK_ALERTS]);
		alerts_set_failure(a, WEBHOOK_HEARTBEAT, &why[WEBHOOK_HEARTBEAT]);
		a->decider->retry_ms = 0;
	}
	pthread_mutex_unlock(&a->lock);
	json_t *failure = json_sprintf("%s%s%s", why[0].text,
				       why[0].code && why[1].code ? "; " : "", why[1].text);
	return json_object_set_new(response, "failure", failure)
		       ? err_set(e, ERR_NOMEM, "no memory for the response")
		       : 0;
}

static int execute(const struct alerts_rpc *c, json_t *response, struct err *e)
{
	json_t *target = json_object_get(c->request, "target");
	struct core_view v;

	if (op_is(c, "enable"))
		return check_target(target, e) ? e->code : store(c, target, e);
	if (op_is(c, "disable"))
		return store(c, NULL, e);
	/* "test" and "status" also work without a quorum, with this node's last known target. */
	service_view(c->alerts->service, META_GROUP, &v);
	if (v.leader)
		catch_up(c->alerts, e);
	if (op_is(c, "test"))
		return test(c->alerts, response, e);
	return op_is(c, "status") ? 0 : err_set(e, ERR_PROTOCOL, "unknown alerts request");
}

static void *serve(void *arg)
{
	struct alerts_rpc *c = arg;
	json_t *response = json_object();
	struct err e = {0};
	int rc = execute(c, response, &e);

	add_details(c->alerts, response);
	c->alerts->calls--;
	finish(c, rc, response, e.text);
	return NULL;
}

void alerts_take_call(void *ctx, struct rpc_call *take_call)
{
	const struct link_identity *who = rpc_call_peer(take_call);
	struct slice body = rpc_call_body(take_call);
	struct alerts_rpc *c = malloc(sizeof *c);
	struct alerts *a = ctx;
	struct err e;

	if (!c) {
		rpc_reply(take_call, ERR_NOMEM, slice_str("no memory for the request"));
		return;
	}
	*c = (struct alerts_rpc){a, take_call, json_loadb((const char *)body.p, body.n, 0, NULL)};
	if (a->stopping) {
		finish(c, ERR_BUSY, NULL, "this node is stopping");
	} else if (who->role == LINK_ROLE_NODE && op_is(c, "survey")) {
		finish(c, 0, alerts_survey_respond(a, c->request), "");
	} else if (who->role == LINK_ROLE_NODE && op_is(c, "stopping")) {
		alerts_survey_note_stop(a, who->node_id);
		finish(c, 0, json_object(), "");
	} else if (who->role != LINK_ROLE_ADMIN) {
		finish(c, ERR_AUTH, NULL, "only admins can control alerts");
	} else if (a->service->replica) {
		finish(c, ERR_REFUSED, NULL, "a read replica sends no alerts");
	} else if (++a->calls > CALLS_MAX || thread_spawn(NULL, "alerts-call", serve, c, &e)) {
		a->calls--;
		finish(c, ERR_BUSY, NULL, "earlier alerts commands are still running");
	}
}
