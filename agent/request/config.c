#include "agent/request/config.h"

#include "agent/members/settings.h"
#include "agent/request/answer.h"
#include "agent/request/events.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 10000
#define BYTES_MAX 16384

/* Fails the request if the values have changed. */
#define GUARD "SELECT precondition_failed() WHERE (" SETTINGS_SELECT ") <> ?1"
#define INSERT "INSERT INTO secrets(name, value) SELECT 'setting:' || key, value FROM json_each(?1)"

static json_t *decode(struct rpc_call *call)
{
	struct slice body = rpc_call_body(call);

	return body.n <= BYTES_MAX ? json_loadb((const char *)body.p, body.n, 0, NULL) : NULL;
}

static void reply(struct job *job, int status, const char *text)
{
	rpc_reply(job->call, status, slice_str(text));
	job_free(job);
}

static void fail(struct job *job, const struct err *e)
{
	reply(job, e->code, e->text);
}

static void not_leader(struct job *job)
{
	reply(job, ERR_NOT_LEADER, "this node is not the leader of group meta");
}

static void record(struct job *job)
{
	json_t *request = decode(job->call), *changes = json_object_get(request, "changes"), *value;
	const char *name;

	json_object_foreach(changes, name, value)
	{
		if (json_is_null(value))
			events_record(job->service, job_user(job), "unset %s", name);
		else
			events_record(job->service, job_user(job), "set %s = %s", name,
				      json_string_value(value));
	}
	json_decref(request);
}

static void executed(struct job *job, uint64_t index)
{
	char text[48];

	if (job->request.status == 0) {
		record(job);
		snprintf(text, sizeof text, "{\"index\":%" PRIu64 "}", index);
		reply(job, 0, text);
	} else if (job->request.err.detail.reason == REASON_PRECONDITION) {
		reply(job, ERR_CONFLICT, "the settings were changed concurrently; try again");
	} else {
		reply(job, job->request.status, job->request.err.text);
	}
}

static bool add_statement(struct sql_writer *w, const char *sql, const json_t *values)
{
	char *text = json_dumps(values, JSON_COMPACT | JSON_SORT_KEYS);

	if (!text)
		return false;
	struct value v = value_text(slice_str(text));
	sql_request_add(w, slice_str(sql), &v, 1);
	free(text);
	return true;
}

static int prepare(struct job *job, json_t *values, json_t *changes, struct err *e)
{
	const struct sql_request head = {.mode = SQL_WRITE, .level = SQL_LINEARIZABLE};
	struct features *features = job->service->features;
	struct sql_writer w;

	if (!json_is_object(values) || !json_is_object(changes))
		return err_set(e, ERR_PROTOCOL, "the request is malformed");
	if (!features_on(features, FEATURE_SETTINGS))
		return features_missing(features, FEATURE_SETTINGS, "cluster-wide settings", e);
	sql_request_begin(&w, &job->own, &head, 3);
	bool ok = add_statement(&w, GUARD, values);
	if (conf_setting_merge(values, changes, e) || conf_setting_check(NULL, values, e))
		return e->code;
	sql_request_add(&w, slice_str("DELETE " SETTINGS_ROWS), NULL, 0);
	if (!ok || !add_statement(&w, INSERT, values) || !buf_ok(&job->own) ||
	    !sql_request_decode(buf_slice(&job->own), &job->sql))
		return err_set(e, ERR_NOMEM, "no memory for the request");
	job->group = META_GROUP;
	job->ns = META_NS;
	return 0;
}

void config_call(struct service *svc, struct rpc_call *take_call)
{
	static const struct job_ports ports = {
		.reply_sql = executed, .fail = fail, .fail_not_leader = not_leader};
	struct job *job = job_new(&ports, svc, take_call, JOB_SQL, TIMEOUT_MS, BYTES_MAX);
	struct err e = {0};

	if (!job) {
		rpc_reply(take_call, ERR_NOMEM, slice_str("no memory for the request"));
		return;
	}
	json_t *request = decode(take_call);
	if (prepare(job, json_object_get(request, "expect"), json_object_get(request, "changes"),
		    &e))
		reply(job, e.code, e.text);
	else
		shard_submit(svc->shards->of[META_GROUP], job);
	json_decref(request);
}
