#include "agent/request/report/comparison_result.h"

#include "agent/request/base/service.h"
#include "common/log.h"
#include "common/metrics_text.h"

#include <stdlib.h>

#define PUT                                                                               \
	"INSERT INTO secrets(name, value) VALUES('comparison', ?1) ON CONFLICT(name) DO " \
	"UPDATE SET value = excluded.value"

uint64_t comparison_result_every_ms(const struct service *svc)
{
	return svc->conf->verify_every_ms;
}

json_t *comparison_result_get(struct service *svc)
{
	char *text = executor_comparison(svc->executors->of[META_GROUP]);
	json_t *result = text ? json_loads(text, 0, NULL) : NULL;

	free(text);
	if (!result)
		result = json_pack("{s:i,s:i,s:i,s:{},s:[]}", "at_us", 0, "complete_us", 0,
				   "took_ms", 0, "diverged", "missing");
	json_object_set_new(result, "every_ms",
			    json_integer((json_int_t)comparison_result_every_ms(svc)));
	return result;
}

static void put_failed(struct job *job, const struct err *e)
{
	log_warn("store", "cannot store the result of the comparison: %s", e->text);
	job_free(job);
}

static void put_executed(struct job *job, uint64_t index)
{
	(void)index;
	if (job->request.status)
		put_failed(job, &job->request.err);
	else
		job_free(job);
}

void comparison_result_put(struct service *svc, json_t *take_result)
{
	static const struct job_ports ports = {
		.reply_sql = put_executed, .fail = put_failed, .fail_not_leader = job_free};
	char *text = json_dumps(take_result, JSON_COMPACT);
	struct job *job =
		text ? job_new(&ports, svc, NULL, JOB_SQL, svc->conf->request_ms, 4096) : NULL;

	if (job) {
		struct value v = value_text(slice_str(text));
		job_add(job, PUT, &v);
		service_write_meta(job, 0);
	}
	free(text);
	json_decref(take_result);
}

static void report_generated(struct service *svc, json_t *result)
{
	const char *namespace, *table;

	if (json_unpack(result, "{s:{s:s,s:s}}", "generated", "namespace", &namespace, "table",
			&table))
		problem_gone(svc->problems, PROBLEM_GENERATED, 0);
	else
		problem_found(
			svc->problems, PROBLEM_GENERATED, 0, 0,
			"give all nodes the same version of SQLite; each computes the values "
			"again when it starts, and the next comparison clears this problem",
			"stored generated columns differ between nodes (table %s in namespace %s)",
			table, namespace);
}

void comparison_result_report(struct service *svc)
{
	json_t *result = comparison_result_get(svc);
	const char *name = svc->conf->name, *namespace;
	int id, count, damaged, outvoted;

	if (json_unpack(result, "{s:{s:{s:i,s:s,s:i,s:b,s:b}}}", "diverged", name, "id", &id,
			"namespace", &namespace, "namespaces", &count, "damaged", &damaged,
			"outvoted", &outvoted) ||
	    (uint32_t)id != svc->conf->id || outvoted || count == 0)
		problem_gone(svc->problems, PROBLEM_SUSPECT, 0);
	else
		problem_found(
			svc->problems, PROBLEM_SUSPECT, 0, 0,
			"no majority of the voters is known to be intact; run 'drover verify' "
			"and see drover-troubleshooting(7)",
			"the data of %s differs from other nodes in namespace %s%s", name,
			namespace, count > 1 ? " and others" : "");
	report_generated(svc, result);
	json_decref(result);
}

void comparison_result_metrics(struct service *svc, struct buf *b)
{
	json_t *r = comparison_result_get(svc);

	metrics_one(b, "drover_comparison_interval_seconds", "gauge",
		    "Interval between comparisons of the nodes' data; 0 if they are off.",
		    json_number_value(json_object_get(r, "every_ms")) / 1e3);
	metrics_one(b, "drover_comparison_timestamp_seconds", "gauge",
		    "Time of the last comparison that included every member; 0 if none.",
		    json_number_value(json_object_get(r, "complete_us")) / 1e6);
	metrics_one(b, "drover_comparison_diverged_nodes", "gauge",
		    "Members whose data differs or is damaged.",
		    (double)json_object_size(json_object_get(r, "diverged")));
	metrics_one(b, "drover_comparison_missing_nodes", "gauge",
		    "Members that the last comparison could not include.",
		    (double)json_array_size(json_object_get(r, "missing")));
	json_decref(r);
}
