/* Decides when to verify the backup. The time of the last verification is in the repository, so the
 * schedule survives restarts and leader changes, and a manual verification counts too. */
#include "agent/backup/shipper_state.h"

#include "agent/base/event_log.h"
#include "common/clock.h"
#include "common/thread.h"

#define DIGESTS_WAIT_US 600000000
#define SPARE_BYTES (256u << 20)
#define REST_TIMES 10 /* after a run without an outcome, wait this multiple of its duration */

static uint64_t every_ms(const struct shipper *s)
{
	return json_field_count(s->target, "verify_every_ms");
}

int shipper_read_schedule(struct repository *r, uint64_t *ret_every_ms, struct err *e)
{
	json_t *schedule = NULL;
	int rc = repository_get_json(r, REPOSITORY_SCHEDULE, &schedule, e);

	if (rc && !repository_is_damage(rc))
		return rc;
	*ret_every_ms = json_field_count(schedule, "verify_every_ms");
	json_decref(schedule);
	return 0;
}

int shipper_verify_save_schedule(struct shipper *s, struct err *e)
{
	uint64_t stored_ms = 0;
	int rc = shipper_read_schedule(s->repository, &stored_ms, e);

	if (rc || stored_ms == every_ms(s))
		return rc;
	return repository_put_json(s->repository, REPOSITORY_SCHEDULE,
				   json_pack("{s:I}", "verify_every_ms", (json_int_t)every_ms(s)),
				   e);
}

static bool awaits_digests(const struct shipper *s, const struct inventory_base *base)
{
	for (uint32_t g = 0; g < s->service->groups_n; g++) {
		if (s->groups[g].barrier)
			return clock_wall_us() < base->time_us + DIGESTS_WAIT_US;
	}
	return false;
}

static bool is_due(const struct shipper *s, const struct inventory_base *base)
{
	const struct shipper_verification *v = &s->verification;
	uint64_t now_us = clock_wall_us();

	if (!every_ms(s) || !v->known)
		return false;
	/* A later base copy may have repaired the damage. */
	if (v->failed && base->begun_us > v->time_us && base->epoch != v->checked_epoch)
		return true;
	/* The recorded time may come from a wrong clock. */
	uint64_t apart_us = now_us > v->time_us ? now_us - v->time_us : v->time_us - now_us;
	return apart_us / 1000 >= every_ms(s) && clock_mono_ms() >= v->next_ms;
}

bool shipper_verify_has_news(const struct shipper *s)
{
	return s->verification.running && s->verification.done;
}

void shipper_verify_cancel(struct shipper *s)
{
	struct shipper_verification *v = &s->verification;

	v->verifier.stop = true;
	if (v->running)
		pthread_join(v->thread, NULL);
	v->running = false;
}

void shipper_verify_collect(struct shipper *s)
{
	struct shipper_verification *v = &s->verification;
	uint64_t now_ms = clock_mono_ms();

	shipper_verify_cancel(s);
	/* Damage that was recorded is reported from the repository. */
	if (repository_is_damage(v->error.code) && v->failed && v->time_us != v->previous_us) {
		event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "verification_failed"),
			  "the backup failed its verification: %s", v->error.text);
		v->error.code = 0;
	} else if (!v->error.code) {
		event_log(LOG_INFO, EVENT_ABOUT(NOTICE, "backup_verified"), "verified the backup");
	}
	shipper_note_outcome(&v->failure, &v->error, "run the scheduled verification");
	if (v->error.code) {
		uint64_t rest_ms = REST_TIMES * v->took_ms;
		v->failure.retry_ms += rest_ms < every_ms(s) ? rest_ms : every_ms(s);
		v->checked_epoch = 0;
	} else {
		v->next_ms = now_ms + every_ms(s);
	}
}

static void *run(void *arg)
{
	struct shipper_verification *v = arg;
	uint64_t begun_ms = clock_mono_ms();

	v->error.code = verifier_run(&v->verifier, &v->error);
	v->took_ms = clock_mono_ms() - begun_ms;
	v->done = true;
	return NULL;
}

void shipper_verify_start(struct shipper *s)
{
	struct shipper_verification *v = &s->verification;
	const struct inventory_base *base = inventory_newest(&s->inventory);

	if (v->running || !base)
		return;
	if (!is_due(s, base)) {
		v->failure = (struct shipper_failure){0};
		return;
	}
	if (s->task.copy || awaits_digests(s, base) || clock_mono_ms() < v->failure.retry_ms)
		return;
	/* The spare space includes that for a base copy or snapshot that begins meanwhile. */
	v->verifier = (struct verifier){.target = s->target,
					.dir = s->shared->dir,
					.needed_bytes = base->bytes + base->log_bytes,
					.spare_bytes = base->bytes + SPARE_BYTES +
						       2 * s->service->conf->segment_bytes};
	v->previous_us = v->time_us;
	v->checked_epoch = base->epoch;
	v->done = false;
	v->running = thread_spawn(&v->thread, "backup-verify", run, v, &v->error) == 0;
	if (!v->running)
		shipper_verify_collect(s);
}
