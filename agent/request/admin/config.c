#include "agent/request/admin/config.h"

#include "agent/members/settings.h"
#include "agent/request/admin/variable_rows.h"
#include "agent/request/base/events.h"
#include "agent/request/base/service.h"

#include <inttypes.h>
#include <stdlib.h>

#define TIMEOUT_MS 10000
#define BYTES_MAX 65536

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

static bool add_statement(struct job *job, const char *sql, const json_t *values)
{
	char *text = json_dumps(values, JSON_COMPACT | JSON_SORT_KEYS);

	if (!text)
		return false;
	struct value v = value_text(slice_str(text));
	job_add(job, sql, &v);
	free(text);
	return true;
}

/* Adds the statements for settings that are also global variables. Call it after adding those for
 * the other settings, which leave the variables unchanged. */
static int add_variables(struct job *job, json_t *changes, struct err *e)
{
	struct features *features = job->service->features;
	json_t *variables = json_object(), *value;
	const char *name;
	int rc = 0;

	json_object_foreach(changes, name, value)
	{
		if (conf_setting_variable(name) &&
		    json_object_set(variables, conf_setting_variable(name), value))
			rc = err_set(e, ERR_NOMEM, "no memory for the request");
	}
	if (rc == 0 && json_object_size(variables))
		rc = features_on(features, FEATURE_GLOBAL_VARIABLES)
			     ? variable_rows_add(job, variables, e)
			     : features_missing(features, FEATURE_GLOBAL_VARIABLES,
						VARIABLE_ROWS_WHAT, e);
	json_decref(variables);
	if (rc == ERR_REFUSED)
		rc = e->code = ERR_INVALID;
	return rc;
}

static int prepare(struct job *job, json_t *values, json_t *changes, struct err *e)
{
	static const char *const disk_settings[] = {"store.auto_repair", "store.scrub_mb",
						    "store.reserve_mb"};
	struct features *features = job->service->features;

	if (!json_is_object(values) || !json_is_object(changes))
		return err_set(e, ERR_PROTOCOL, "the request is malformed");
	if (!features_on(features, FEATURE_SETTINGS))
		return features_missing(features, FEATURE_SETTINGS, "cluster-wide settings", e);
	bool ok = add_statement(job, GUARD, values);
	if (conf_setting_merge(values, changes, e) || conf_setting_check(NULL, values, e))
		return e->code;
	if (json_is_string(json_object_get(values, "transactions.mysql_compat")) &&
	    !features_on(features, FEATURE_APPLICATIONS))
		return features_missing(features, FEATURE_APPLICATIONS, "the forms of mysql_compat",
					e);
	if (json_is_string(json_object_get(values, "transactions.mysql_checks")) &&
	    !features_on(features, FEATURE_CORRECTIONS))
		return features_missing(features, FEATURE_CORRECTIONS, "the checks of mysql_checks",
					e);
	for (size_t i = 0; i < sizeof disk_settings / sizeof *disk_settings; i++)
		if (json_is_string(json_object_get(values, disk_settings[i])) &&
		    !features_on(features, FEATURE_CHECKSUMS))
			return features_missing(features, FEATURE_CHECKSUMS,
						"repairs, scrubbing and the reserve", e);
	job_add(job, "DELETE " SETTINGS_ROWS, NULL);
	if (!ok || !add_statement(job, INSERT, values))
		return err_set(e, ERR_NOMEM, "no memory for the request");
	return add_variables(job, changes, e);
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
		service_write_meta(job, 0);
	json_decref(request);
}
