#include "agent/backup/shipper_state.h"

#include "agent/backup/repository/stored_base.h"
#include "agent/base/event_log.h"
#include "agent/members/identity.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POLL_US 50000
#define RETRY_FIRST_MS 200
#define RETRY_MAX_MS 2000
#define STATE_COPY_MS 60000
#define VERIFIED_MS 10000
#define SLOW_ROUND_MS 1000
#define REVIEW_MS 3600000
#define IDLE_SAVE_US 600000000

int shipper_open_repository(struct repository **ret_repository, struct service *svc,
			    struct repository_options o, struct err *e)
{
	struct repository_owner owner = {.origin = identity_get(svc->executors->identity).origin};

	if (!owner.origin || atomic_load(svc->recovered))
		return err_set(e, ERR_BUSY, "the cluster is still starting");
	snprintf(owner.cluster_id, sizeof owner.cluster_id, "%s", svc->conf->cluster_id);
	o.writer = &owner;
	int rc = repository_open(ret_repository, &o, e);
	if (rc && e->sys_errno == EACCES)
		err_wrap(e, "%s runs with uid %u", svc->conf->name, (unsigned)geteuid());
	else if (rc && e->sys_errno == EROFS)
		err_wrap(e,
			 "drover's systemd unit lets %s write only below /mnt and "
			 "/var/backups/drover, which must exist when it starts",
			 svc->conf->name);
	return rc;
}

/* Continues the loaded inventory. Refuses one written by a clone of this cluster's disks or by
 * another recovery of it: those have the same origin, so opening the repository does not detect
 * them. */
static int take_over(struct shipper *s, struct err *e)
{
	struct incarnation own = identity_get(s->service->executors->identity);
	const struct state_version *stored = &s->stored_version;
	struct inventory *v = &s->inventory;
	int rc = 0;

	if (stored->generation < own.generation)
		inventory_end_range(v, "the cluster was recovered from a single node");
	else if (v->incarnation != own.id || stored->term > s->version.term)
		rc = ERR_REFUSED;
	else
		rc = shipper_log_check(s, e);
	if (rc == ERR_REFUSED)
		err_set(e, rc,
			"a copy of this cluster has written to the repository; use a new directory "
			"or prefix for one of the two");
	v->incarnation = own.id;
	v->groups_n = s->service->groups_n;
	v->max_lag_ms = json_field_count(s->target, "max_lag_ms");
	v->retain_ms = json_field_count(s->target, "retain_ms");
	v->base_every_ms = json_field_count(s->target, "base_every_ms");
	s->version.generation = own.generation;
	s->version.number = stored->number;
	return rc;
}

static int load(struct shipper *s, struct err *e)
{
	const struct repository_options o = {.target = s->target, .stop = &s->stop};
	uint64_t index;

	shipper_task_cancel(s);
	repository_free(s->repository);
	s->repository = NULL;
	/* The incarnation is known only once group 0 is applied. */
	int rc = groups_confirm(s->service, META_GROUP, &index, e);
	if (!rc)
		rc = shipper_open_repository(&s->repository, s->service, o, e);
	if (!rc)
		rc = stored_state_load(s->repository, &s->inventory, &s->stored_version, e);
	if (!rc)
		rc = take_over(s, e);
	if (!rc)
		rc = shipper_verify_save_schedule(s, e);
	if (rc)
		return rc;
	s->contents = (struct chunk_upload){
		.service = s->service, .cluster = s->shared->cluster, .repository = s->repository};
	shipper_log_resume(s);
	s->loaded = s->must_save = s->prune_due = true;
	s->epoch_unused = false;
	return 0;
}

static bool needs_saving(struct shipper *s, uint64_t sum)
{
	return s->must_save || !sum || sum != s->saved_sum ||
	       (sum != s->copy_sum && clock_mono_ms() >= s->copy_due_ms) ||
	       s->round_us < s->saved_us || s->round_us >= s->saved_us + IDLE_SAVE_US;
}

static int save(struct shipper *s, uint64_t sum, struct err *e)
{
	bool copies = clock_mono_ms() >= s->copy_due_ms;
	int rc = stored_state_save(s->repository, &s->inventory, &s->stored_version, &s->version,
				   !s->must_save && !copies, e);

	if (!rc && copies)
		rc = stored_state_save_copy(s->repository, &s->inventory, e);
	if (rc == ERR_CONFLICT || rc == ERR_NOT_FOUND)
		s->loaded = false;
	if (rc)
		return rc;
	s->saved_us = s->round_us;
	s->saved_sum = sum;
	if (copies) {
		s->copy_sum = sum;
		s->copy_due_ms = clock_mono_ms() + STATE_COPY_MS;
	}
	return 0;
}

static void set_number(json_t *o, const char *key, uint64_t n)
{
	json_object_set_new(o, key, json_integer((json_int_t)n));
}

static void set_error(json_t *o, const char *key, const char *text)
{
	json_t *string = text[0] ? json_string(text) : json_null();

	json_object_set_new(o, key, string ? string : json_string("see the node's log"));
}

static void report_verification(struct shipper *s, json_t *o)
{
	json_t *outcome = NULL;
	struct err e;

	int rc = repository_get_json(s->repository, REPOSITORY_VERIFIED, &outcome, &e);
	if (rc == ERR_AUTH || rc == ERR_CORRUPT)
		set_error(o, "verify_error", e.text);
	s->verification.known |= !rc || repository_is_damage(rc);
	if (rc && rc != ERR_NOT_FOUND)
		return;
	s->verification.time_us = json_field_count(outcome, "time_us");
	s->verification.failed = json_field_text(outcome, "error")[0];
	set_number(o, "verified_us", s->verification.time_us);
	set_error(o, "verify_error", json_field_text(outcome, "error"));
	json_decref(outcome);
}

static bool is_base_lost(const struct shipper *s)
{
	const struct inventory_base *base = inventory_newest(&s->inventory);

	return base && base->epoch == s->lost_epoch;
}

/* Checks that the newest base copy still exists. A lifecycle rule or a cleanup job may delete it,
 * and the log is worthless without it. */
static void probe_base(struct shipper *s)
{
	const struct inventory_base *base = inventory_newest(&s->inventory);
	struct err e;

	if (!base || is_base_lost(s))
		return;
	int rc = stored_base_probe(s->repository, &s->inventory, base, &e);
	if (!repository_is_damage(rc))
		return;
	event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "base_copy_needed"),
		  "the backup needs a new base copy: %s", e.text);
	s->lost_epoch = base->epoch;
}

/* Adds the inventory's fields to the report. The inventory must be stored already. */
static void report_inventory(struct inventory *v, json_t *o)
{
	const struct inventory_base *base = inventory_newest(v);
	const struct inventory_range *open = inventory_open_range(v);
	uint64_t gaps = v->ranges_n - (open != NULL), gap_us = gaps ? clock_wall_us() : 0;
	json_t *shipped = json_array();

	for (size_t i = v->bases_n;
	     gaps && i-- > 0 && v->bases[i].epoch > v->ranges[gaps - 1].last_epoch;)
		gap_us = v->bases[i].time_us;
	for (size_t g = 0; open && g < v->groups_n; g++)
		json_array_append_new(shipped, json_integer((json_int_t)open->shipped[g]));
	json_object_set_new(o, "shipped", shipped);
	set_number(o, "from_us", base ? v->bases[0].time_us : 0);
	set_number(o, "until_us", base ? inventory_range_of(v, base)->until_us : 0);
	set_number(o, "base_us", base ? base->begun_us : 0);
	set_number(o, "missing_chunks", base ? base->missing : 0);
	set_number(o, "gaps", gaps);
	set_number(o, "gap_us", gap_us);
	set_error(o, "gap", gaps ? v->ranges[gaps - 1].ended : "");
}

/* Reports which voters the newest base copy was compared with. A failed read is retried in the next
 * round. */
static void report_voters(struct shipper *s, json_t *o)
{
	const struct inventory_base *base = inventory_newest(&s->inventory);
	struct err e;

	if (!base || base->id != s->voters_base) {
		json_decref(s->voters);
		s->voters = NULL;
	}
	if (base && !s->voters &&
	    stored_base_voters(s->repository, base, &s->voters, &e) == ERR_CORRUPT)
		s->voters = json_array();
	s->voters_base = base ? base->id : 0;
	json_object_set_new(o, "base_compared_with",
			    s->voters ? json_deep_copy(s->voters) : json_null());
}

static void review_bucket(struct shipper *s, json_t *report)
{
	char warning[OBJECTS_WARNING_MAX];

	objects_review(s->repository->objects, warning);
	if (s->stop)
		return;
	if (warning[0] && strcmp(warning, s->bucket_warning) != 0)
		event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "backup_warning"), "backup: %s", warning);
	strcpy(s->bucket_warning, warning);
	json_object_set_new(report, "bucket_warning", json_string(warning));
}

/* Looks for what others have done to the repository. */
static void inspect(struct shipper *s, json_t *report)
{
	bool verified = shipper_verify_has_news(s);

	if (verified || clock_mono_ms() >= s->verified_due_ms) {
		s->verified_due_ms = clock_mono_ms() + VERIFIED_MS;
		report_verification(s, report);
		probe_base(s);
	}
	if (verified)
		shipper_verify_collect(s);
	if (clock_mono_ms() >= s->review_due_ms) {
		s->review_due_ms = clock_mono_ms() + REVIEW_MS;
		review_bucket(s, report);
	}
}

/* Whether a restore would have everything that was shipped. */
static bool is_restorable(struct shipper *s)
{
	const struct inventory_base *base = inventory_newest(&s->inventory);

	return base && !is_base_lost(s) &&
	       inventory_range_of(&s->inventory, base) == inventory_open_range(&s->inventory);
}

static int do_round(struct shipper *s, json_t *report, struct err *e)
{
	int rc = s->loaded ? 0 : load(s, e);

	if (rc)
		return rc;
	uint64_t now_ms = clock_mono_ms();
	s->inventory.running_ms += now_ms - s->aged_ms;
	s->aged_ms = now_ms;
	shipper_task_collect(s);
	rc = shipper_log_round(s, e);
	if (rc)
		return rc;
	shipper_task_plan(s);
	uint64_t sum = inventory_checksum(&s->inventory);
	bool saves = needs_saving(s, sum);
	rc = saves ? 0 : stored_state_probe(s->repository, &s->stored_version, e);
	saves |= repository_is_damage(rc);
	if (saves)
		rc = save(s, sum, e);
	if (rc)
		return rc;
	inspect(s, report);
	report_inventory(&s->inventory, report);
	report_voters(s, report);
	/* Without a base copy nothing new becomes restorable: the lag grows and `backup now` waits.
	 */
	if (!saves || is_base_lost(s))
		json_object_del(report, "until_us");
	if (is_restorable(s))
		set_number(report, "lag_ms", clock_mono_ms() - now_ms);
	rc = shipper_task_start(s, e);
	shipper_verify_start(s);
	return rc;
}

/* A round's duration adds to the lag, so after a slow one the next begins earlier. */
static uint64_t next_round_ms(const struct shipper *s, uint64_t begun_ms)
{
	uint64_t excess_ms = clock_elapsed(begun_ms + SLOW_ROUND_MS, clock_mono_ms());

	return begun_ms + clock_elapsed(excess_ms, json_field_count(s->target, "max_lag_ms") / 2);
}

static void wait_for_round(struct shipper *s, uint64_t due_ms, bool failed)
{
	while (!s->stop && clock_mono_ms() < due_ms) {
		usleep(POLL_US);
		if (!failed && (shipper_task_has_news(s) || shipper_verify_has_news(s) ||
				shipper_log_is_piling_up(s) || clock_wall_us() < s->round_us ||
				s->shared->round_wanted_us > s->saved_us))
			return;
	}
}

static void *run(void *arg)
{
	static struct log_limit limit;
	struct shipper *s = arg;
	uint64_t retry_ms = RETRY_FIRST_MS, left_out;

	thread_priority_lower();
	while (!s->stop) {
		uint64_t begun_ms = clock_mono_ms();
		json_t *report = json_pack("{s:s}", "node", s->service->conf->name);
		struct err e = {0};
		/* The clock was set back. A waiting `backup now` repeats its request. */
		if (clock_wall_us() < s->round_us)
			s->shared->base_wanted_us = s->base_begun_us = 0;
		if (atomic_exchange(&s->shared->round_wanted_us, 0) > s->saved_us) {
			s->must_save = true;
			s->verified_due_ms = s->review_due_ms = 0;
		}
		s->round_us = clock_wall_us();
		bool failed = do_round(s, report, &e) && !s->stop;
		s->must_save = failed;
		set_number(report, "enabled_us", json_field_count(s->target, "enabled_us"));
		set_error(report, "error", failed ? e.text : "");
		set_error(report, "base_error", s->copy_failure.error.text);
		set_error(report, "prune_error", s->prune_failure.error.text);
		set_error(report, "schedule_error", s->verification.failure.error.text);
		json_object_set_new(report, "verifying", json_boolean(s->verification.running));
		json_object_set_new(report, "copying", json_boolean(s->task.copy));
		backup_report_update(&s->shared->report, report);
		if (failed && log_allowed_every(&limit, 60000, &left_out))
			log_warn("backup", "cannot ship to %s: %s",
				 json_field_text(s->target, "url"), e.text);
		wait_for_round(s, failed ? clock_mono_ms() + retry_ms : next_round_ms(s, begun_ms),
			       failed);
		retry_ms = !failed			 ? RETRY_FIRST_MS
			   : retry_ms < RETRY_MAX_MS / 2 ? 2 * retry_ms
							 : RETRY_MAX_MS;
	}
	shipper_verify_cancel(s);
	shipper_task_cancel(s);
	repository_free(s->repository);
	json_decref(s->voters);
	s->ended = true;
	return NULL;
}

int shipper_start(struct shipper **ret_shipper, struct shipping *shared, const json_t *target,
		  uint64_t term, struct err *e)
{
	struct shipper *s = calloc(1, sizeof *s);

	if (!s || !(s->target = json_deep_copy(target))) {
		free(s);
		return err_set(e, ERR_NOMEM, "no memory for the backup");
	}
	s->shared = shared;
	s->service = shared->service;
	s->version.term = term;
	s->aged_ms = clock_mono_ms();
	shared->base_wanted_us = 0; /* a waiting `backup now` repeats its request */
	int failure = thread_start(&s->thread, "backup-ship", run, s);
	if (failure) {
		json_decref(s->target);
		free(s);
		return err_sys(e, ERR_IO, failure, "cannot start a thread");
	}
	*ret_shipper = s;
	return 0;
}

bool shipper_stop(struct shipper *s)
{
	s->stop = true;
	s->task.stop = true;
	if (!s->ended)
		return false;
	pthread_join(s->thread, NULL);
	json_decref(s->target);
	free(s);
	return true;
}
