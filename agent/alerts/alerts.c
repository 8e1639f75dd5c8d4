#include "agent/alerts/alerts_state.h"

#include "agent/alerts/payload.h"
#include "agent/backup/groups.h"
#include "common/clock.h"
#include "common/durable.h"
#include "common/log.h"
#include "common/thread.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define ROUND_MS 1000
#define ROUNDS_PER_DELAY 10 /* at least this many survey rounds per delay_ms */
#define HEARTBEAT_DELAYS 4
#define PATH_SIZE (CONF_PATH_MAX + 16)

void alerts_set_failure(struct alerts *a, unsigned which, const struct err *why)
{
	enum webhook_url url = which == FAILURE_OF_TEST ? WEBHOOK_ALERTS : which;
	const struct err *shown = &a->failures[url];

	a->failures[which] = why ? *why : (struct err){0};
	if (url == WEBHOOK_ALERTS && !shown->code)
		shown = &a->failures[FAILURE_OF_TEST];
	if (shown->code)
		problem_found(a->service->problems, PROBLEM_ALERTS, url, 0,
			      "check the receiver, or repeat 'drover alerts enable'; then run "
			      "'drover alerts test'",
			      "alerts: %s", shown->text);
	else
		problem_gone(a->service->problems, PROBLEM_ALERTS, url);
}

/* --- the target --- */

static int set_target(struct alerts *a, json_t *target, struct err *e)
{
	struct decider *d = a->decider;
	const json_t *ignore = json_object_get(target, "ignore");

	if (!d || json_field_int(target, "epoch") != json_field_int(a->target, "epoch")) {
		d = target ? calloc(1, sizeof *d) : NULL;
		if (target && !d)
			return err_set(e, ERR_NOMEM, "no memory for alerts");
		free(a->decider);
		a->decider = d;
	}
	json_decref(a->target);
	a->target = json_incref(target);
	a->generation++;
	a->heartbeat_ms = 0;
	for (unsigned i = 0; i < FAILURES; i++)
		alerts_set_failure(a, i, NULL);
	if (!d)
		return 0;
	d->self = a->service->conf->id;
	d->delay_ms = json_field_count(target, "delay_ms");
	d->retry_ms = 0;
	memset(d->ignored, 0, sizeof d->ignored);
	const char *name;
	for (size_t i = 0; (name = json_string_value(json_array_get(ignore, i))); i++) {
		if (conditions_find(name) < CONDITIONS)
			d->ignored[conditions_find(name)] = true;
	}
	return 0;
}

int alerts_read_target(struct alerts *a, struct err *e)
{
	struct service *svc = a->service;
	uint64_t index = executor_applied(svc->executors->of[META_GROUP]);
	json_t *target = NULL;

	pthread_mutex_lock(&a->lock);
	bool current = index <= a->target_index;
	pthread_mutex_unlock(&a->lock);
	if (current || !features_on(svc->features, FEATURE_OPERATIONS))
		return 0;
	int rc = groups_read_secret(svc, ALERTS_ROW, index, &target, e);
	pthread_mutex_lock(&a->lock);
	if (!rc && index > a->target_index) {
		if (target != a->target && !json_equal(target, a->target))
			rc = set_target(a, target, e);
		if (!rc)
			a->target_index = index;
	}
	json_decref(target);
	pthread_mutex_unlock(&a->lock);
	return rc;
}

/* --- the file --- */

static const char *path_of(const struct alerts *a, char ret_path[PATH_SIZE])
{
	snprintf(ret_path, PATH_SIZE, "%s/alerts", a->service->conf->data);
	return ret_path;
}

/* Without a usable file, group 0 and the other nodes supply its contents. */
static void load(struct alerts *a)
{
	char path[PATH_SIZE];
	json_t *saved = json_load_file(path_of(a, path), 0, NULL);
	json_t *target = json_object_get(saved, "target");
	struct err e;

	if (json_field_int(target, "epoch") && json_field_count(target, "delay_ms") &&
	    !set_target(a, target, &e)) {
		a->target_index = json_field_count(saved, "index");
		incidents_merge_json(&a->decider->incidents, json_object_get(saved, "incidents"));
	}
	json_decref(saved);
}

static int save(struct alerts *a, struct err *e)
{
	char path[PATH_SIZE];
	struct buf b;

	pthread_mutex_lock(&a->lock);
	int64_t digest = a->decider ? incidents_digest(&a->decider->incidents) : 0;
	uint64_t generation = a->generation;
	if (digest == a->saved_digest && generation == a->saved_generation) {
		pthread_mutex_unlock(&a->lock);
		return 0;
	}
	json_t *o = json_pack("{s:o?,s:I,s:o?}", "target", json_deep_copy(a->target), "index",
			      (json_int_t)a->target_index, "incidents",
			      a->decider ? incidents_json(&a->decider->incidents) : NULL);
	pthread_mutex_unlock(&a->lock);
	buf_init(&b, ALERTS_BYTES_MAX);
	json_put(&b, o);
	int rc = buf_ok(&b) ? durable_save(path_of(a, path), buf_slice(&b), 0600, false, e)
			    : err_set(e, ERR_NOMEM, "no memory to save the incidents");
	if (!rc) {
		a->saved_digest = digest;
		a->saved_generation = generation;
	}
	buf_done(&b);
	json_decref(o);
	return rc;
}

/* --- posting --- */

struct post {
	struct alerts *alerts;
	enum webhook_url which;
	json_t *target, *body;
};

/* With the lock. `why` NULL: it was accepted. */
static void end_post(struct alerts *a, enum webhook_url which, const struct err *why)
{
	uint64_t now_ms = clock_mono_ms();

	alerts_set_failure(a, which, why);
	if (which == WEBHOOK_HEARTBEAT) {
		a->heartbeat_ms = now_ms + a->decider->delay_ms * (why ? 1 : HEARTBEAT_DELAYS);
		return;
	}
	decider_posted(a->decider, !why, now_ms);
	if (!why)
		alerts_set_failure(a, FAILURE_OF_TEST, NULL);
}

static void *run_post(void *arg)
{
	struct post *p = arg;
	struct alerts *a = p->alerts;
	struct err e;
	int rc = webhook_post(p->target, p->which, p->body, &e);

	pthread_mutex_lock(&a->lock);
	if (json_field_int(p->target, "epoch") == json_field_int(a->target, "epoch"))
		end_post(a, p->which, rc ? &e : NULL);
	pthread_mutex_unlock(&a->lock);
	json_decref(p->target);
	free(p);
	return NULL;
}

/* With the lock. */
static void start_post(struct alerts *a, enum webhook_url which, json_t *take_body)
{
	struct post *p = malloc(sizeof *p);
	json_t *target = json_deep_copy(a->target);
	struct err e;

	err_set(&e, ERR_NOMEM, "no memory for a request");
	if (p && target) {
		*p = (struct post){a, which, target, take_body};
		if (!thread_spawn(NULL, "alerts-post", run_post, p, &e))
			return;
	}
	end_post(a, which, &e);
	json_decref(target);
	json_decref(take_body);
	free(p);
}

/* --- rounds --- */

static void end_round(struct alerts *a)
{
	const struct agent_conf *conf = a->service->conf;
	struct decider *d = a->decider;

	if (decider_end(d, &a->survey))
		start_post(a, WEBHOOK_ALERTS,
			   payload_incident(conf->cluster_id, conf->name, &d->message));
	if (!incidents_first_unsent(&d->incidents))
		alerts_set_failure(a, WEBHOOK_ALERTS, NULL);
	if (!d->coordinates || !webhook_has(a->target, WEBHOOK_HEARTBEAT)) {
		alerts_set_failure(a, WEBHOOK_HEARTBEAT, NULL);
	} else if (a->survey.now_ms >= a->heartbeat_ms) {
		a->heartbeat_ms = UINT64_MAX;
		start_post(a, WEBHOOK_HEARTBEAT,
			   payload_signal(conf->cluster_id, conf->name, "heartbeat"));
	}
}

/* Returns the time from the start of this round to the next. */
static uint64_t run_round(struct alerts *a)
{
	static struct log_limit limit;
	uint64_t left_out;
	struct err e;

	pthread_mutex_lock(&a->lock);
	uint64_t generation = a->generation, delay_ms = json_field_count(a->target, "delay_ms");
	if (a->decider)
		decider_begin(a->decider, clock_mono_ms());
	pthread_mutex_unlock(&a->lock);
	json_t *responses = delay_ms ? alerts_survey(a) : NULL;
	if (save(a, &e) && log_allowed_every(&limit, 60000, &left_out))
		log_warn("alerts", "%s", e.text);
	if (!responses)
		return ROUND_MS;
	pthread_mutex_lock(&a->lock);
	if (generation == a->generation && !a->stopping)
		end_round(a);
	pthread_mutex_unlock(&a->lock);
	json_decref(responses);
	return MIN(delay_ms / ROUNDS_PER_DELAY, ROUND_MS);
}

static void *run(void *arg)
{
	struct alerts *a = arg;
	struct err e;

	while (!a->stopping) {
		uint64_t next_ms = clock_mono_ms();
		/* After a failure, the last known target stays in use. */
		alerts_read_target(a, &e);
		next_ms += run_round(a);
		usleep((useconds_t)clock_elapsed(clock_mono_ms(), next_ms) * 1000);
	}
	return NULL;
}

int alerts_start(struct service *service, struct err *e)
{
	struct alerts *a = calloc(1, sizeof *a);

	if (!a)
		return err_set(e, ERR_NOMEM, "no memory for alerts");
	a->service = service;
	a->ports = (struct service_alerts){alerts_take_call, alerts_status, a};
	pthread_mutex_init(&a->lock, NULL);
	if (!service->replica)
		load(a);
	atomic_store(&service->alerts, &a->ports);
	return service->replica ? 0 : thread_spawn(NULL, "alerts", run, a, e);
}

void alerts_stop(struct service *service)
{
	struct alerts *a = atomic_load(&service->alerts)->ctx;

	a->stopping = true;
	pthread_mutex_lock(&a->lock);
	bool may_be_enabled = a->decider || service->replica;
	pthread_mutex_unlock(&a->lock);
	if (may_be_enabled && features_on(service->features, FEATURE_OPERATIONS))
		alerts_survey_announce_stop(service);
}
