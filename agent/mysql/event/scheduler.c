#include "agent/mysql/event/scheduler.h"

#include "agent/mysql/event/definitions.h"
#include "agent/mysql/event/request.h"
#include "agent/mysql/event/runner.h"
#include "agent/request/base/local_api.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/log.h"
#include "common/metrics_text.h"
#include "common/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define ROUND_MS 250
#define ORPHAN_MS 600000 /* for an approved version to appear in its database */
#define LATE_S 60	 /* after ENDS, within which the last occurrence may still start */
#define AHEAD_S 60
#define FINISH_MS 2000
#define LOST \
	"Its node stopped responding; the run may have been executed in part, and is not repeated"

static_assert(RUNNER_SILENT_MS < SCHEDULER_LOST_MS, "a run ends before the next can begin");

enum trouble { FAILING, AHEAD, NO_ZONE, SWITCHED_OFF, TROUBLES_N };

static const struct {
	const char *detail, *remedy;
} troubles[] = {
	[FAILING] = {"whose last run failed",
		     "see system.scheduled_events, then correct, disable or drop them"},
	[AHEAD] = {"that wait because a fast clock has run their future occurrences",
		   "correct the clocks; to resume at once, drop and create the events"},
	[NO_ZONE] = {"that cannot run because this node lacks their time zone", "install tzdata"},
	[SWITCHED_OFF] = {"that do not run because event_scheduler is OFF",
			  "run SET GLOBAL event_scheduler = ON in a MySQL client"},
};

struct scheduler {
	struct runners all;
	struct service *service;
	struct runner *runners[SCHEDULER_RUNNERS]; /* created when they are needed */
	atomic_bool stop;

	json_t *list; /* of CLUSTER EVENT LIST */
	uint64_t list_index;
	struct definitions *definitions;
	json_t *observed, *observed_before; /* in this round and the last: observed_since() */
	uint64_t round_ms;
	unsigned troubles[TROUBLES_N];
};

/* Notes that `what` is true of the row in this round. Returns the time since which it has been
 * noted in every round without a gap. */
static uint64_t observed_since(struct scheduler *s, const json_t *row, const char *what)
{
	char key[SQL_NAMESPACE_MAX + 128];

	snprintf(key, sizeof key, "%s %s %s", json_field_text(row, "database"),
		 json_field_text(row, "id"), what);
	uint64_t since_ms = json_field_count(s->observed_before, key);
	since_ms = since_ms ? since_ms : s->round_ms;
	json_object_set_new(s->observed, key, json_integer((json_int_t)since_ms));
	return since_ms;
}

static bool has(const json_t *row, const char *key, const char *value)
{
	return strcmp(json_field_text(row, key), value) == 0;
}

static void update(struct scheduler *s, const json_t *row, json_t *take_set)
{
	json_decref(event_request_change(s->service, "CLUSTER EVENT UPDATE", row, json_object(),
					 take_set));
}

static void revoke_version(struct scheduler *s, const json_t *row, const char *version)
{
	update(s, row, json_pack("{s:{s:n}}", "versions", version));
}

static void watch_run(struct scheduler *s, const json_t *row)
{
	json_int_t token = json_field_int(row, "token"), beat = json_field_int(row, "beat");
	char what[48];

	snprintf(what, sizeof what, "%lld %lld", token, beat);
	if (s->round_ms - observed_since(s, row, what) < SCHEDULER_LOST_MS)
		return;
	json_t *now = event_request_change(
		s->service, "CLUSTER EVENT UPDATE", row,
		json_pack("{s:I,s:I,s:s}", "token", token, "beat", beat, "state", "running"),
		json_pack("{s:s,s:I,s:i,s:s}", "state", "lost", "failures",
			  (json_int_t)json_field_int(row, "failures") + 1, "errno", 1105, "error",
			  LOST));
	if (has(now, "state", "lost")) {
		s->all.failures++;
		log_warn("scheduler", "event %s.%s was lost on %s: " LOST,
			 json_field_text(row, "database"), json_field_text(row, "name"),
			 json_field_text(row, "node"));
	}
	json_decref(now);
}

/* The approved version that the database has, or NULL. Others are revoked after a while. */
static const struct defined_event *find_approved(struct scheduler *s, const json_t *row,
						 const struct definitions *d)
{
	json_t *versions = json_object_get(row, "versions"), *anonymous;
	const struct defined_event *found = NULL;
	const char *version;

	json_object_foreach(versions, version, anonymous)
	{
		const struct defined_event *one = definitions_find(d, version);
		if (one)
			found = one;
		else if (d->read_ms > observed_since(s, row, version) + ORPHAN_MS)
			revoke_version(s, row, version);
	}
	return found;
}

/* An event whose last run has failed is kept, so that the failure stays visible. */
static void complete(struct scheduler *s, const json_t *row, struct definitions *d,
		     const struct defined_event *one)
{
	bool keeps = one->event.preserve || json_object_get(row, "error");

	if (definitions_complete(d, s->service, &one->event, keeps, &(struct err){0}))
		return;
	if (keeps)
		update(s, row, json_pack("{s:s}", "completed", one->version));
	else
		revoke_version(s, row, one->version);
}

/* Marks an event as completed without running it, because it was due while its database was
 * read-only. The definition is kept, since the server that took the writes then may not have run
 * it. */
static void skip(struct scheduler *s, const json_t *row, const struct defined_event *one)
{
	log_warn("scheduler",
		 "event %s.%s does not run: it was due while its database was read-only",
		 json_field_text(row, "database"), json_field_text(row, "name"));
	update(s, row, json_pack("{s:s}", "completed", one->version));
}

/* Does nothing if no runner is free for it. */
static void start(struct scheduler *s, const json_t *row, const struct event *event, int64_t due_s)
{
	struct runner **idle = NULL;
	unsigned in_database = 0;
	struct err e;

	for (unsigned i = 0; i < SCHEDULER_RUNNERS; i++) {
		const json_t *other = runner_row(s->runners[i]);
		bool same_database = has(other, "database", json_field_text(row, "database"));
		if (same_database && has(other, "id", json_field_text(row, "id")))
			return;
		in_database += same_database;
		if (!other && !idle)
			idle = &s->runners[i];
	}
	if (idle && in_database < SCHEDULER_RUNNERS / 2 && !s->stop &&
	    (*idle || (*idle = runner_new(&s->all))) &&
	    runner_start(*idle, row, event, due_s, &e) < 0)
		log_warn("scheduler", "cannot start an event: %s", e.text);
}

/* The occurrence to run now; 0: none yet; -1: none ever again. */
static int64_t due_of(const struct defined_event *one, int64_t last_s, int64_t since_s,
		      int64_t now_s)
{
	const struct event *e = &one->event;
	int64_t due_s = event_latest(e, one->zone, now_s);
	int64_t from_s = since_s > e->enabled_s ? since_s : e->enabled_s;

	if (!e->every.n)
		return last_s == e->starts_s ? -1 : due_s;
	if (from_s <= last_s)
		from_s = last_s + 1;
	if (e->ends_s &&
	    (now_s > e->ends_s + LATE_S || event_latest(e, one->zone, e->ends_s) < from_s))
		return -1;
	return due_s >= from_s ? due_s : 0;
}

static void consider(struct scheduler *s, const json_t *row)
{
	struct definitions *d =
		definitions_get(&s->definitions, s->service, json_field_text(row, "database"));
	const struct defined_event *one = d ? find_approved(s, row, d) : NULL;
	int64_t last_s = json_field_int(row, "occurrence"),
		since_s = json_field_int(s->list, "since");
	int64_t now_s = (int64_t)(clock_wall_us() / 1000000);
	bool runs = has(row, "state", "running");
	struct namespace_list_row database;

	if (runs)
		watch_run(s, row);
	if (!one || one->event.status != EVENT_ENABLED ||
	    !namespace_list_by_id(s->service->namespace_list, d->namespace, &database) ||
	    database.options.of[OPTION_ACCESS] != ACCESS_READ_WRITE)
		return;
	s->troubles[FAILING] += json_object_get(row, "error") != NULL;
	if (has(row, "completed", one->version))
		return;
	s->troubles[AHEAD] += one->event.every.n && last_s > now_s + AHEAD_S;
	s->troubles[NO_ZONE] += !one->zone;
	s->troubles[SWITCHED_OFF] += since_s < 0;
	if (runs || since_s < 0 || !one->zone)
		return;
	int64_t opened_s = database.options.opened_s;
	int64_t due_s = due_of(one, last_s, since_s > opened_s ? since_s : opened_s, now_s);
	if (due_s > 0 && due_s < opened_s)
		skip(s, row, one);
	else if (due_s > 0)
		start(s, row, &one->event, due_s);
	else if (due_s < 0)
		complete(s, row, d, one);
}

static void consider_all(struct scheduler *s)
{
	uint64_t index = local_applied(s->service, META_GROUP);
	bool dropped = false;

	if (!s->list || index != s->list_index) {
		json_decref(s->list);
		s->list = event_request_rows(s->service, "CLUSTER EVENT LIST", json_object());
		s->list_index = index;
	}
	s->round_ms = clock_mono_ms();
	const json_t *rows = json_object_get(s->list, "rows");
	for (size_t i = 0; i < json_array_size(rows) && !s->stop; i++) {
		if (has(json_array_get(rows, i), "database", ""))
			dropped = true;
		else
			consider(s, json_array_get(rows, i));
	}
	if (dropped)
		json_decref(event_request_rows(s->service, "CLUSTER EVENT FORGET", json_object()));
}

static void end_round(struct scheduler *s)
{
	for (uint32_t i = 0; i < TROUBLES_N; i++) {
		if (s->troubles[i])
			problem_found(s->service->problems, PROBLEM_EVENTS, i, 0,
				      troubles[i].remedy, "events %s: %u", troubles[i].detail,
				      s->troubles[i]);
		else
			problem_gone(s->service->problems, PROBLEM_EVENTS, i);
		s->troubles[i] = 0;
	}
	definitions_sweep(&s->definitions);
	json_decref(s->observed_before);
	s->observed_before = s->observed;
}

static void *run(void *scheduler)
{
	struct scheduler *s = scheduler;

	while (!s->stop) {
		bool any = s->service->executors->events.any;
		struct core_view v;
		service_view(s->service, META_GROUP, &v);
		s->observed = json_object();
		/* The entry that completes a recovery turns the scheduler off. */
		if (any && v.role == RAFT_LEADER && !*s->service->recovered)
			consider_all(s);
		end_round(s);
		if (any)
			event_request_wait(&s->all.wake,
					   ROUND_MS - clock_wall_us() / 1000 % ROUND_MS);
		else
			sem_wait(&s->all.wake);
	}
	s->all.busy_n--;
	return NULL;
}

static void put_metrics(void *runners, struct buf *b)
{
	struct runners *all = runners;

	metrics_one(b, "drover_event_runs_total", "counter",
		    "Runs of scheduled events that this node has started.", (double)all->runs);
	metrics_one(b, "drover_event_failures_total", "counter",
		    "Runs that have failed on this node, or that it has found lost.",
		    (double)all->failures);
}

int scheduler_start(struct scheduler **ret_scheduler, struct service *svc, struct err *e)
{
	struct scheduler *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for the event scheduler");
	s->service = s->all.service = svc;
	sem_init(&s->all.wake, 0, 0);
	svc->executors->events.wake = &s->all.wake;
	service_add_metrics(svc, (struct metrics_source){put_metrics, &s->all});
	*ret_scheduler = s;
	s->all.busy_n = !svc->replica;
	return svc->replica ? 0 : thread_spawn(NULL, "scheduler", run, s, e);
}

void scheduler_stop(struct scheduler *s)
{
	uint64_t began_ms = clock_mono_ms();

	s->stop = true;
	sem_post(&s->all.wake);
	while (s->all.busy_n && clock_mono_ms() - began_ms < FINISH_MS + EVENT_REQUEST_MS) {
		s->all.interrupt = clock_mono_ms() - began_ms >= FINISH_MS;
		usleep(1000);
	}
}
