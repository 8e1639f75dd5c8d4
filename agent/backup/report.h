/* What this node knows of the continuous backup's progress, for its status, metrics and problems.
 *
 * The shipper updates it on the leader, and the others copy the leader's. A field keeps its value
 * until there is a newer one, so a new leader that cannot reach the repository still reports the
 * lag. drover-backup(1) lists the fields.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_BACKUP_REPORT_H
#define DROVER_AGENT_BACKUP_REPORT_H

#include "agent/base/problems.h"
#include "common/json.h"

#include <pthread.h>

/* The `about` of PROBLEM_BACKUP. */
enum {
	BACKUP_ABOUT_LAG,
	BACKUP_ABOUT_BASE,
	BACKUP_ABOUT_PRUNE,
	BACKUP_ABOUT_CHUNKS,
	BACKUP_ABOUT_VERIFICATION,
	BACKUP_ABOUT_ACCESS,
	BACKUP_ABOUT_SCHEDULE,
	BACKUP_ABOUT_OFF
};

struct backup_report {
	pthread_mutex_t lock;
	json_t *fields;		 /* NULL: the target has not been read yet */
	int64_t covered_ms;	 /* monotonic: all that was acknowledged before is restorable */
	uint64_t target_ms;	 /* monotonic: when the target was set */
	char off[16];		 /* why there is no target; empty: there never was one */
	_Atomic uint64_t writes; /* counts the calls of backup_report_target and _off */
};

void backup_report_init(struct backup_report *r);
void backup_report_target(struct backup_report *r, const json_t *target); /* NULL: disabled */
/* For a target that was read from group 0, with `writes` as it was before the read. Returns false,
 * and changes nothing, if a target was written meanwhile. */
bool backup_report_read_target(struct backup_report *r, const json_t *target, uint64_t writes);
/* The same two for the reason why there is no target: "disabled", "restored" or "permanent".
 * "disabled" and "restored" are reported as a problem. */
void backup_report_off(struct backup_report *r, const char *reason);
bool backup_report_read_off(struct backup_report *r, const char *reason, uint64_t writes);
/* Ignores fields whose "enabled_us" is not that of the current target. */
void backup_report_update(struct backup_report *r, json_t *take_fields);

json_t *backup_report_json(struct backup_report *r);
/* As in struct service_backup. */
uint64_t backup_report_needs(struct backup_report *r, uint32_t group);
uint64_t backup_report_lag_ms(struct backup_report *r);
/* Whether the shipper's last round has succeeded. */
bool backup_report_is_working(struct backup_report *r);
void backup_report_metrics(void *report, struct buf *b);
/* Only the leader of group 0 has the problems, so that `drover status` shows each once. */
void backup_report_problems(struct backup_report *r, bool leads, struct problems *p);
/* Reports a problem, or ends it if `error` is empty. */
void backup_report_error(struct problems *p, uint32_t about, const char *what, const char *error,
			 const char *remedy);

#endif
