#include "agent/node/log_repair.h"

#include "agent/base/event_log.h"
#include "agent/base/quarantine.h"
#include "agent/base/unusable.h"
#include "agent/node/node.h"
#include "agent/wal/damage.h"
#include "common/clock.h"
#include "common/log.h"

#include <stdio.h>
#include <unistd.h>

#define POLL_US 50000

static void keep_segment(struct service *svc, const struct err *why)
{
	char dir[QUARANTINE_PATH_MAX], from[QUARANTINE_PATH_MAX], to[QUARANTINE_PATH_MAX + 16];
	const struct disk *d = svc->env->disk;
	struct err e;

	event_log(
		LOG_WARN, EVENT_ABOUT(NOTICE, "log_repaired"),
		"repaired the log by dropping a segment whose entries are all in the databases: %s",
		why->text);
	snprintf(from, sizeof from, "%s/log/" WAL_DAMAGED_NAME, svc->conf->data);
	int rc = quarantine_open(svc->conf, d, "log", why->text, dir, &e);
	if (rc == 0) {
		snprintf(to, sizeof to, "%s/segment", dir);
		rc = d->rename(d->ctx, from, to, &e);
	}
	if (rc == 0)
		rc = quarantine_close(svc->conf, d, dir, &e);
	if (rc == 0)
		return;
	log_warn("repair", "cannot keep the damaged segment: %s", e.text);
	d->unlink(d->ctx, from, NULL);
}

void log_repair_step(struct log_repair *r, struct node *n)
{
	struct service *svc = &n->service;
	bool repairs = svc->conf->auto_repair;
	struct wal_damage damage;

	if (wal_take_damaged(svc->wal, &damage.why))
		keep_segment(svc, &damage.why);
	if (!wal_damaged(svc->wal, &damage)) {
		if (r->given_up)
			unusable_withdraw(UNUSABLE_LOG);
		if (r->reported)
			problem_gone(svc->problems, PROBLEM_LOG_DAMAGED, 0);
		*r = (struct log_repair){0};
		return;
	}
	r->reported = true;
	problem_found(
		svc->problems, PROBLEM_LOG_DAMAGED, 0, 0,
		repairs ? "the node repairs this itself, so leave it running; if it lasts, see "
			  "'drover logs'"
			: "run 'drover config set auto_repair=yes' before this node stops, since "
			  "it cannot start with this log",
		"%s", damage.why.text);
	if (!repairs)
		return;
	/* Snapshot copies prevent compaction, so discard them if the node is stopping. */
	for (uint32_t g = 0; *svc->stopping && g < svc->groups_n; g++)
		snapshot_source_discard(snapshots_source(svc->snapshots), g);
	wal_seal_damaged(svc->wal);
	wal_writer_kick(n->writer);
	if (!r->given_up && clock_mono_ms() >= damage.found_ms + LOG_REPAIR_MS) {
		unusable_request(UNUSABLE_LOG, &damage.why);
		r->given_up = true;
	}
}

void log_repair_await(struct node *n)
{
	uint64_t until_ms = clock_mono_ms() + LOG_REPAIR_STOP_MS;
	struct wal_damage damage;

	while (n->service.conf->auto_repair && wal_damaged(n->service.wal, &damage) &&
	       clock_mono_ms() < until_ms)
		usleep(POLL_US);
}
