#include "agent/backup/backup_state.h"

#include "agent/backup/base_copy.h"
#include "agent/backup/verifier.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define STEP_US 250000
#define ASK_MS 1000
#define STATUS_BYTES_MAX 65536

static int follow_off(struct backup *b, uint64_t index, uint64_t writes, struct err *e)
{
	json_t *row = NULL;
	int rc = groups_read_secret(b->shipping.service, BACKUP_OFF_ROW, index, &row, e);

	if (!rc &&
	    !backup_report_read_off(&b->shipping.report, json_field_text(row, "off"), writes))
		rc = err_set(e, ERR_STALE, "the backup's settings have just changed");
	json_decref(row);
	return rc;
}

/* Reads the target again after every change of group 0. */
static int follow_target(struct backup *b, struct err *e)
{
	struct service *svc = b->shipping.service;
	uint64_t writes = b->shipping.report.writes;
	uint64_t index = executor_applied(svc->executors->of[META_GROUP]);
	json_t *target = NULL;

	if (index == b->target_index)
		return 0;
	int rc = features_on(svc->features, FEATURE_BACKUP)
			 ? groups_read_target(svc, index, &target, e)
			 : 0;
	if (!rc && !target && features_on(svc->features, FEATURE_BACKUP))
		rc = follow_off(b, index, writes, e);
	if (rc)
		return rc;
	if (!target || !json_equal(target, b->target)) {
		if (!backup_report_read_target(&b->shipping.report, target, writes)) {
			json_decref(target);
			return 0;
		}
		b->shipper_term = 0;
	}
	json_decref(b->target);
	b->target = target;
	/* The feature level takes effect a little after its entry. */
	b->target_index = features_on(svc->features, FEATURE_BACKUP) ? index : 0;
	return 0;
}

static void ask_leader(struct backup *b, uint32_t leader)
{
	struct buf response;

	buf_init(&response, STATUS_BYTES_MAX);
	b->asked_ms = clock_mono_ms();
	if (!client_rpc(chunk_cluster_client(b->shipping.cluster), leader, RPC_BACKUP,
			slice_str("{\"op\":\"status\"}"), ASK_MS, &response, NULL))
		backup_report_update(&b->shipping.report, json_loads(buf_str(&response), 0, NULL));
	buf_done(&response);
}

static int step(struct backup *b, struct err *e)
{
	struct service *svc = b->shipping.service;
	struct core_view v;
	int rc = follow_target(b, e);

	service_view(svc, META_GROUP, &v);
	bool leads = v.role == RAFT_LEADER && v.ready, ships = b->target && leads;
	if (b->shipper && (!ships || v.term != b->shipper_term)) {
		b->shipper_term = 0;
		if (shipper_stop(b->shipper))
			b->shipper = NULL;
	}
	backup_report_problems(&b->shipping.report, leads, svc->problems);
	/* Check access only while shipping works: the shipper itself reports a target's outage. */
	bool stands_by = !ships && backup_report_is_working(&b->shipping.report);
	access_check_step(&b->access, svc, stands_by ? b->target : NULL);
	if (!rc && b->target && !b->shipping.cluster)
		rc = chunk_cluster_new(&b->shipping.cluster, svc, e);
	if (rc || !b->target)
		return rc;
	if (ships && !b->shipper) {
		b->shipper_term = v.term;
		return shipper_start(&b->shipper, &b->shipping, b->target, v.term, e);
	}
	if (v.role != RAFT_LEADER && v.leader && clock_mono_ms() >= b->asked_ms + ASK_MS)
		ask_leader(b, v.leader);
	return 0;
}

static void *run(void *arg)
{
	static struct log_limit limit;
	struct backup *b = arg;
	uint64_t left_out;

	base_copy_clean(b->shipping.dir);
	verifier_clean(b->shipping.dir);
	for (; !atomic_load(b->shipping.service->stopping); usleep(STEP_US)) {
		struct err e;
		if (step(b, &e) && b->target && log_allowed_every(&limit, 60000, &left_out))
			log_warn("backup", "%s", e.text);
	}
	if (b->shipper)
		shipper_stop(b->shipper);
	return NULL;
}

static json_t *status(void *ctx)
{
	return backup_report_json(&((struct backup *)ctx)->shipping.report);
}

static uint64_t needs(void *ctx, uint32_t group)
{
	return backup_report_needs(&((struct backup *)ctx)->shipping.report, group);
}

static uint64_t lag_ms(void *ctx)
{
	return backup_report_lag_ms(&((struct backup *)ctx)->shipping.report);
}

static bool copies(void *ctx)
{
	return atomic_load(&((struct backup *)ctx)->shipping.copies);
}

int backup_start(struct service *service, struct err *e)
{
	pthread_t thread;

	if (service->replica)
		return 0;
	struct backup *b = calloc(1, sizeof *b);
	if (!b)
		return err_set(e, ERR_NOMEM, "no memory for the backup");
	b->shipping.service = service;
	snprintf(b->shipping.dir, sizeof b->shipping.dir, "%s/backup", service->conf->data);
	backup_report_init(&b->shipping.report);
	b->ports = (struct service_backup){backup_take_call, status, needs, lag_ms, copies, b};
	service_add_metrics(service,
			    (struct metrics_source){backup_report_metrics, &b->shipping.report});
	atomic_store(&service->backup, &b->ports);
	int failure = thread_start(&thread, "backup", run, b);
	return failure ? err_sys(e, ERR_IO, failure, "cannot start a thread")
		       : pthread_detach(thread);
}
