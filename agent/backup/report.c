#include "agent/backup/report.h"

#include "common/clock.h"
#include "common/metrics_text.h"
#include "common/proto/fingerprint.h"

#include <inttypes.h>
#include <string.h>

#define FAILING_GRACE_MS 5000 /* beyond max_lag_ms, before an error is a problem */
#define SLOW_GRACE_MS 60000   /* the same without an error */
#define VERIFIED_DAYS 31      /* as in the Prometheus rule DroverBackupUnverified */
#define GAP_SHOWN_US (24 * 3600 * 1000000ull)

void backup_report_init(struct backup_report *r)
{
	*r = (struct backup_report){0};
	pthread_mutex_init(&r->lock, NULL);
}

static bool is_enabled(const json_t *fields)
{
	return json_is_true(json_object_get(fields, "enabled"));
}

static int64_t monotonic_of(int64_t wall_us)
{
	int64_t ago_ms = ((int64_t)clock_wall_us() - wall_us) / 1000;

	return (int64_t)clock_mono_ms() - (ago_ms > 0 ? ago_ms : 0);
}

static void set_target(struct backup_report *r, const json_t *target)
{
	static const char *const shown[] = {"url", "enabled_us", "max_lag_ms", "retain_ms",
					    "base_every_ms"};

	if (!r->fields ||
	    strcmp(json_field_text(r->fields, "url"), json_field_text(target, "url")) != 0) {
		json_decref(r->fields);
		r->fields = json_pack("{s:b}", "enabled", target != NULL);
		r->covered_ms = monotonic_of(json_field_int(target, "enabled_us"));
	}
	for (size_t i = 0; target && i < sizeof shown / sizeof shown[0]; i++)
		json_object_set_new(r->fields, shown[i],
				    json_deep_copy(json_object_get(target, shown[i])));
	if (target) {
		struct fingerprint key = fingerprint_of(slice_str(json_field_text(target, "key")));
		json_object_set_new(r->fields, "key_fingerprint", json_string(key.hex));
		json_object_set_new(r->fields, "verify_every_ms",
				    json_integer(json_field_int(target, "verify_every_ms")));
	}
	r->target_ms = clock_mono_ms();
}

void backup_report_target(struct backup_report *r, const json_t *target)
{
	pthread_mutex_lock(&r->lock);
	r->writes++;
	set_target(r, target);
	pthread_mutex_unlock(&r->lock);
}

bool backup_report_read_target(struct backup_report *r, const json_t *target, uint64_t writes)
{
	pthread_mutex_lock(&r->lock);
	bool current = writes == r->writes;
	if (current)
		set_target(r, target);
	pthread_mutex_unlock(&r->lock);
	return current;
}

void backup_report_off(struct backup_report *r, const char *reason)
{
	pthread_mutex_lock(&r->lock);
	r->writes++;
	slice_copy(slice_str(reason), r->off, sizeof r->off);
	pthread_mutex_unlock(&r->lock);
}

bool backup_report_read_off(struct backup_report *r, const char *reason, uint64_t writes)
{
	pthread_mutex_lock(&r->lock);
	bool current = writes == r->writes;
	if (current)
		slice_copy(slice_str(reason), r->off, sizeof r->off);
	pthread_mutex_unlock(&r->lock);
	return current;
}

/* Empty if the backup is enabled, is off on purpose, or never existed. */
static const char *why_off(const json_t *o)
{
	const char *reason = json_field_text(o, "off");

	if (strcmp(reason, "restored") == 0)
		return "it has not been enabled since the cluster was restored";
	return strcmp(reason, "disabled") == 0 ? "it was disabled" : "";
}

void backup_report_update(struct backup_report *r, json_t *take_fields)
{
	pthread_mutex_lock(&r->lock);
	if (is_enabled(r->fields) &&
	    json_field_int(take_fields, "enabled_us") == json_field_int(r->fields, "enabled_us")) {
		int64_t until_us = json_field_int(take_fields, "until_us");
		/* Another node's lag does not depend on how its clock is set. */
		if (json_object_get(take_fields, "lag_ms"))
			r->covered_ms =
				(int64_t)clock_mono_ms() - json_field_int(take_fields, "lag_ms");
		else if (until_us && until_us != json_field_int(r->fields, "until_us"))
			r->covered_ms = monotonic_of(until_us);
		json_object_update(r->fields, take_fields);
	}
	json_decref(take_fields);
	pthread_mutex_unlock(&r->lock);
}

json_t *backup_report_json(struct backup_report *r)
{
	pthread_mutex_lock(&r->lock);
	json_t *o = r->fields ? json_deep_copy(r->fields) : json_null();
	if (is_enabled(o))
		json_object_set_new(o, "lag_ms",
				    json_integer((int64_t)clock_mono_ms() - r->covered_ms));
	else if (r->off[0])
		json_object_set_new(o, "off", json_string(r->off));
	pthread_mutex_unlock(&r->lock);
	json_object_set_new(o, "time_us", json_integer((json_int_t)clock_wall_us()));
	return o;
}

uint64_t backup_report_needs(struct backup_report *r, uint32_t group)
{
	pthread_mutex_lock(&r->lock);
	uint64_t index = r->fields && !is_enabled(r->fields)
				 ? UINT64_MAX
				 : (uint64_t)json_integer_value(json_array_get(
					   json_object_get(r->fields, "shipped"), group));
	pthread_mutex_unlock(&r->lock);
	return index;
}

uint64_t backup_report_lag_ms(struct backup_report *r)
{
	uint64_t lag_ms = UINT64_MAX;

	pthread_mutex_lock(&r->lock);
	if (r->fields)
		lag_ms = is_enabled(r->fields)
				 ? (uint64_t)((int64_t)clock_mono_ms() - r->covered_ms) + 1
				 : 0;
	pthread_mutex_unlock(&r->lock);
	return lag_ms;
}

bool backup_report_is_working(struct backup_report *r)
{
	pthread_mutex_lock(&r->lock);
	bool working =
		json_field_int(r->fields, "until_us") && !json_field_text(r->fields, "error")[0];
	pthread_mutex_unlock(&r->lock);
	return working;
}

/* Seconds since the time in a field; if it is unset, since the backup was enabled. */
static double age_s(const json_t *o, const char *key)
{
	int64_t then_us = json_field_int(o, json_field_int(o, key) ? key : "enabled_us");

	return then_us ? (double)(json_field_int(o, "time_us") - then_us) / 1e6 : 0;
}

void backup_report_metrics(void *report, struct buf *b)
{
	json_t *o = backup_report_json(report);
	const struct {
		const char *name, *help;
		double value;
	} gauges[] = {
		{"drover_backup_enabled", "1 if continuous backup is enabled.", is_enabled(o)},
		{"drover_backup_off",
		 "1 if it was disabled, or not enabled after a restore, unless that is permanent.",
		 why_off(o)[0] != 0},
		{"drover_backup_lag_seconds",
		 "Time since all writes were last known to be in the backup.",
		 json_field_real(o, "lag_ms") / 1e3},
		{"drover_backup_max_lag_seconds", "The configured limit of the lag.",
		 json_field_real(o, "max_lag_ms") / 1e3},
		{"drover_backup_base_age_seconds", "Age of the newest base copy.",
		 age_s(o, "base_us")},
		{"drover_backup_base_interval_seconds", "The configured time between base copies.",
		 json_field_real(o, "base_every_ms") / 1e3},
		{"drover_backup_verified_age_seconds",
		 "Time since the last verification of the backup.", age_s(o, "verified_us")},
		{"drover_backup_verify_failed", "1 if the last verification failed.",
		 json_field_text(o, "verify_error")[0] != 0},
		{"drover_backup_gaps", "Gaps between the restorable ranges.",
		 json_field_real(o, "gaps")},
		{"drover_backup_missing_chunks",
		 "File chunks that could not be backed up since the newest base copy.",
		 json_field_real(o, "missing_chunks")},
	};

	for (size_t i = 0; i < sizeof gauges / sizeof gauges[0]; i++)
		metrics_one(b, gauges[i].name, "gauge", gauges[i].help, gauges[i].value);
	json_decref(o);
}

static void check_lag(const json_t *o, bool settled, struct problems *p)
{
	int64_t lag_ms = json_field_int(o, "lag_ms"),
		excess_ms = lag_ms - json_field_int(o, "max_lag_ms");
	const char *error = json_field_text(o, "error");

	if (error[0] && excess_ms > FAILING_GRACE_MS)
		problem_found(
			p, PROBLEM_BACKUP, BACKUP_ABOUT_LAG, 0,
			"restore access to the target, or give another with 'drover backup enable'",
			"the backup is %" PRId64 " s behind: %s", lag_ms / 1000, error);
	else if (settled && excess_ms > SLOW_GRACE_MS)
		problem_found(p, PROBLEM_BACKUP, BACKUP_ABOUT_LAG, 0,
			      "see 'drover backup status', and check the target's speed",
			      "the backup is %" PRId64 " s behind", lag_ms / 1000);
	else
		problem_gone(p, PROBLEM_BACKUP, BACKUP_ABOUT_LAG);
}

static void check_upkeep(const json_t *o, struct problems *p)
{
	/* The field is absent until the repository has been read. */
	double days = json_object_get(o, "verified_us") ? age_s(o, "verified_us") / 86400 : 0;

	if (days > VERIFIED_DAYS)
		problem_found(p, PROBLEM_UNVERIFIED, 0, 0,
			      "run 'drover backup verify --latest', or schedule it with 'drover "
			      "backup enable URL --verify-every 7d'",
			      "no verification of the backup for %d days", (int)days);
	else
		problem_gone(p, PROBLEM_UNVERIFIED, 0);
	if (json_field_text(o, "bucket_warning")[0])
		problem_found(p, PROBLEM_BUCKET, 0, 0,
			      "change its lifecycle rules as 'drover backup status' says, then run "
			      "'drover backup now'",
			      "the backup's bucket may grow without limit, or lose objects that a "
			      "restore needs");
	else
		problem_gone(p, PROBLEM_BUCKET, 0);
}

void backup_report_error(struct problems *p, uint32_t about, const char *what, const char *error,
			 const char *remedy)
{
	if (error[0])
		problem_found(p, PROBLEM_BACKUP, about, 0, remedy, "%s: %s", what, error);
	else
		problem_gone(p, PROBLEM_BACKUP, about);
}

void backup_report_problems(struct backup_report *r, bool leads, struct problems *p)
{
	json_t *o = leads ? backup_report_json(r) : NULL;

	pthread_mutex_lock(&r->lock);
	bool settled = clock_mono_ms() > r->target_ms + SLOW_GRACE_MS;
	pthread_mutex_unlock(&r->lock);
	check_lag(o, settled, p);
	check_upkeep(o, p);
	backup_report_error(p, BACKUP_ABOUT_OFF, "the continuous backup is off", why_off(o),
			    "run 'drover backup enable URL', or 'drover backup disable "
			    "--permanent' if this cluster needs none");
	backup_report_error(p, BACKUP_ABOUT_BASE, "backup", json_field_text(o, "base_error"),
			    "remove the cause, then run 'drover backup now --base'");
	backup_report_error(p, BACKUP_ABOUT_PRUNE, "backup", json_field_text(o, "prune_error"),
			    "check the target and its permissions");
	backup_report_error(p, BACKUP_ABOUT_SCHEDULE, "backup",
			    json_field_text(o, "schedule_error"),
			    "remove the cause, or run 'drover backup verify' on another machine");
	backup_report_error(
		p, BACKUP_ABOUT_VERIFICATION, "the backup failed its verification",
		json_field_text(o, "verify_error"),
		"run 'drover backup now --base', then 'drover backup verify --latest URL'");
	backup_report_error(
		p, BACKUP_ABOUT_CHUNKS, "the backup lacks file contents",
		json_field_int(o, "missing_chunks") ? "no reachable node had them" : "",
		"start all nodes, run 'drover fs check', then 'drover backup now --base'");
	if (json_field_count(o, "gap_us") + GAP_SHOWN_US > clock_wall_us())
		problem_found(p, PROBLEM_BACKUP_GAP, 0, 0,
			      "'drover backup list' shows what can be restored; a larger "
			      "wal.unshipped_mb bridges longer outages",
			      "the backup has a gap: %s", json_field_text(o, "gap"));
	else
		problem_gone(p, PROBLEM_BACKUP_GAP, 0);
	json_decref(o);
}
