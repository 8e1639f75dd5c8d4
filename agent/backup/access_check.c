#include "agent/backup/access_check.h"

#include "common/clock.h"
#include "common/thread.h"

#include <stdio.h>

#define EVERY_MS 600000
#define WRITE_EVERY_MS 3600000
#define RETRY_MS 3000

int access_check_probe(struct service *svc, struct repository *r, struct err *e)
{
	char name[OBJECTS_NAME_MAX];

	snprintf(name, sizeof name, "probe-%u", svc->conf->id);
	int rc = repository_put(r, name, slice_str(name), e);
	return rc ? rc : objects_discard(r->objects, name, e);
}

static void *run(void *arg)
{
	struct access_check *c = arg;
	const struct repository_options o = {.target = c->target, .stop = c->service->stopping};
	struct repository *r = NULL;
	struct err e = {0};

	int rc = shipper_open_repository(&r, c->service, o, &e);
	if (!rc && clock_mono_ms() >= c->write_due_ms) {
		rc = access_check_probe(c->service, r, &e);
		c->write_due_ms = clock_mono_ms() + WRITE_EVERY_MS;
	}
	if (rc)
		c->write_due_ms = 0;
	repository_free(r);
	c->error = rc && rc != ERR_BUSY ? e : (struct err){0};
	c->due_ms = clock_mono_ms() + (rc ? RETRY_MS : EVERY_MS);
	c->running = false;
	return NULL;
}

void access_check_step(struct access_check *c, struct service *svc, const json_t *target)
{
	pthread_t thread;

	if (!target)
		problem_gone(svc->problems, PROBLEM_BACKUP, BACKUP_ABOUT_ACCESS);
	if (c->running)
		return;
	if (!json_equal(target, c->target)) {
		json_decref(c->target);
		*c = (struct access_check){.service = svc, .target = json_deep_copy(target)};
	}
	if (!target)
		return;
	backup_report_error(svc->problems, BACKUP_ABOUT_ACCESS,
			    "this node could not continue the backup as leader", c->error.text,
			    "give it the same access to the repository as the other nodes");
	if (clock_mono_ms() < c->due_ms)
		return;
	c->running = true;
	if (thread_start(&thread, "backup-check", run, c) == 0)
		pthread_detach(thread);
	else
		c->running = false;
}
