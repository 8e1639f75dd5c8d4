/* Decides when to take a base copy and when to prune, and runs them on a thread of their own. */
#include "agent/backup/shipper_state.h"

#include "agent/base/event_log.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>

#define CLOCK_SKEW_US 60000000
#define BACKOFF_FIRST_MS 1000
#define BACKOFF_MAX_MS 1800000
/* A base copy is due if the log exceeds both this and twice the data, to keep restores fast. */
#define LOG_BYTES_MIN (1ull << 30)

static bool is_running(const struct shipper *s)
{
	return s->task.copy || s->task.prune;
}

/* The newest base copy of the open range, or NULL. */
static const struct inventory_base *current_base(struct inventory *v)
{
	const struct inventory_range *r = inventory_open_range(v);
	const struct inventory_base *b = v->bases_n ? &v->bases[v->bases_n - 1] : NULL;

	return r && b && b->epoch >= r->first_epoch ? b : NULL;
}

static bool is_base_requested(const struct shipper *s)
{
	return s->shared->base_wanted_us > s->base_begun_us;
}

static bool is_base_due(struct shipper *s)
{
	const struct inventory_base *b = current_base(&s->inventory);
	uint64_t every_us = json_field_count(s->target, "base_every_ms") * 1000,
		 now_us = clock_wall_us();

	if (is_base_requested(s))
		return true;
	if (clock_mono_ms() < s->copy_failure.retry_ms)
		return false;
	if (b && b->epoch == s->lost_epoch)
		return true;
	/* A base copy dated in the future (the clock ran ahead) cannot restore the present. */
	return !b || b->begun_us < s->shared->base_wanted_us ||
	       now_us + CLOCK_SKEW_US < b->time_us || now_us >= b->time_us + every_us ||
	       (b->log_bytes > LOG_BYTES_MIN && b->log_bytes > 2 * b->bytes);
}

static bool opens_range(struct shipper *s)
{
	return s->task.copy && s->task.copy->captured && !inventory_open_range(&s->inventory);
}

bool shipper_task_has_news(struct shipper *s)
{
	return is_running(s) ? s->task.done || opens_range(s) : is_base_due(s);
}

static void free_task(struct shipper_task *t)
{
	free(t->copy);
	prune_free(t->prune);
	t->copy = NULL;
	t->prune = NULL;
}

void shipper_task_cancel(struct shipper *s)
{
	if (!is_running(s))
		return;
	s->task.stop = true;
	pthread_join(s->task.thread, NULL);
	free_task(&s->task);
}

void shipper_note_outcome(struct shipper_failure *f, const struct err *outcome, const char *what)
{
	if (!outcome->code) {
		*f = (struct shipper_failure){0};
		return;
	}
	log_warn("backup", "cannot %s: %s", what, outcome->text);
	/* A single failure may be an election, or the start of an outage that the rounds report. */
	if (f->backoff_ms)
		err_set(&f->error, outcome->code, "cannot %s: %s", what, outcome->text);
	f->backoff_ms = f->backoff_ms ? 2 * f->backoff_ms : BACKOFF_FIRST_MS;
	if (f->backoff_ms > BACKOFF_MAX_MS)
		f->backoff_ms = BACKOFF_MAX_MS;
	f->retry_ms = clock_mono_ms() + f->backoff_ms;
}

void shipper_task_abandon(struct shipper *s)
{
	struct shipper_failure *f = &s->copy_failure;
	uint64_t took_ms = clock_mono_ms() - s->task.begun_ms;
	struct err e;

	if (s->task.copy) {
		/* Without a pause between the attempts, the databases' WALs would never shrink. */
		if (f->backoff_ms && f->backoff_ms < took_ms)
			f->backoff_ms = took_ms;
		err_set(&e, ERR_LIMIT,
			"more was written meanwhile than the log could keep; raise "
			"wal.unshipped_mb, free disk space, or use a faster target");
		shipper_note_outcome(f, &e, "take a base copy");
	}
	shipper_task_cancel(s);
}

static void add_base(struct shipper *s, struct inventory_base *b)
{
	b->missing += s->task.missing;
	inventory_add_base(&s->inventory, b);
	s->copy_due_ms = 0;
	event_log(LOG_INFO, EVENT_OF(BASE_COPY),
		  EVENT_LINE_BASE_COPY " to the backup: %" PRIu64 " bytes of databases and %" PRIu64
				       " file chunks",
		  b->bytes, b->chunks - s->task.copy->contents.missing);
}

void shipper_task_collect(struct shipper *s)
{
	struct shipper_task *t = &s->task;
	bool done = is_running(s) && t->done; /* before `captured` is read */

	if (opens_range(s)) {
		inventory_begin_range(&s->inventory, &t->copy->base);
		s->inventory.volumes = t->copy->volumes;
		shipper_log_resume(s);
	}
	if (!done)
		return;
	if (t->copy && !t->error.code) /* it may have ended during a long round */
		t->error.code = base_check_data(&t->copy->check, &t->error);
	if (t->copy)
		shipper_note_outcome(&s->copy_failure, &t->error, "take a base copy");
	else
		shipper_note_outcome(&s->prune_failure, &t->error, "delete old objects");
	if (t->copy && !t->error.code)
		add_base(s, &t->copy->base);
	s->prune_due |= t->copy != NULL;
	shipper_task_cancel(s);
}

void shipper_task_plan(struct shipper *s)
{
	bool urgent = is_base_due(s) && (is_base_requested(s) || !current_base(&s->inventory));

	if (inventory_expire(&s->inventory)) {
		s->prune_due = true;
		s->copy_due_ms = 0;
	}
	if (urgent && s->task.prune)
		shipper_task_cancel(s);
	if (is_running(s) || s->epoch_unused)
		return;
	if (urgent || (is_base_due(s) && !s->prune_due)) {
		inventory_begin_epoch(&s->inventory);
		s->epoch_unused = true;
		s->verified_due_ms = 0;
	} else if (s->prune_failure.retry_ms && clock_mono_ms() >= s->prune_failure.retry_ms) {
		s->prune_due = true;
	}
}

static void *run(void *arg)
{
	struct shipper *s = arg;
	struct shipper_task *t = &s->task;

	s->shared->copies = t->copy != NULL;
	t->error.code = t->copy ? base_copy_run(t->copy, &t->error)
				: prune_run(t->prune, &t->stop, &t->error);
	s->shared->copies = false;
	t->done = true;
	return NULL;
}

static int new_copy(struct shipper *s, struct err *e)
{
	struct base_copy *c = s->task.copy = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a base copy");
	c->contents = (struct chunk_upload){.service = s->service,
					    .cluster = s->shared->cluster,
					    .repository = s->repository,
					    .epoch = s->inventory.epoch,
					    .rereads = s->verification.failed};
	c->dir = s->shared->dir;
	c->stop = &s->task.stop;
	s->base_begun_us = clock_wall_us();
	return 0;
}

int shipper_task_start(struct shipper *s, struct err *e)
{
	struct shipper_task *t = &s->task;
	const char *dir = s->shared->dir;

	if (is_running(s) || (!s->epoch_unused && !s->prune_due))
		return 0;
	if (mkdir(dir, 0700) < 0 && errno != EEXIST)
		return err_sys(e, ERR_IO, errno, "cannot create %s", dir);
	int rc = s->epoch_unused ? new_copy(s, e)
				 : prune_new(&t->prune, s->repository, &s->inventory, dir, e);
	t->stop = t->done = false;
	t->missing = 0;
	t->begun_ms = clock_mono_ms();
	int failure = rc ? 0 : thread_start(&t->thread, "backup-base", run, s);
	if (failure) {
		free_task(t);
		rc = err_sys(e, ERR_IO, failure, "cannot start a thread");
	}
	if (!rc)
		s->epoch_unused = s->prune_due = false;
	return rc;
}
