#include "agent/node/disk_watch.h"

#include "agent/request/base/service.h"
#include "common/log.h"
#include "common/proto/event_line.h"
#include "common/thread.h"

#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

/* There must be ample space left after making the ballast, or it would come and go. */
#define BALLAST_ROOM_BYTES (2 * DISK_LOW_BYTES + DISK_BALLAST_BYTES)
/* Slightly above the lower limit, so that the state does not change all the time. */
#define LOW_OVER_BYTES (DISK_LOW_BYTES + DISK_LOW_BYTES / 4)

static void ballast_path(const struct agent_conf *conf, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/ballast", conf->data);
}

void disk_watch_begin(const struct agent_conf *conf)
{
	const struct disk *d = disk_real();
	char path[CONF_PATH_MAX + 32];

	ballast_path(conf, path, sizeof path);
	uint64_t left = disk_space(d, conf->data);
	if (left >= DISK_LOW_BYTES)
		return;
	bool had = d->unlink(d->ctx, path, NULL) == 0;
	log_warn("event",
		 "the disk of %s is full (%llu KiB left): starting read-only%s; free some space to "
		 "resume writes",
		 conf->data, (unsigned long long)(left >> 10),
		 had ? ", using the reserved space" : "");
}

static int fill(const struct disk *d, struct disk_file *f, struct err *e)
{
	static const char zeros[64 << 10];
	int rc = 0;

	for (uint64_t at = 0; at < DISK_BALLAST_BYTES && rc == 0; at += sizeof zeros)
		rc = disk_pwrite(d, f, zeros, sizeof zeros, at, e);
	return rc ? rc : d->sync(f, e);
}

/* Replaces one that a crash left incomplete. The node also works without ballast. */
static bool make_ballast(const struct agent_conf *conf)
{
	const struct disk *d = disk_real();
	char path[CONF_PATH_MAX + 32];
	struct disk_file *f = NULL;
	uint64_t size = 0;

	ballast_path(conf, path, sizeof path);
	if (d->open(d->ctx, path, DISK_READ, &f, NULL) == 0) {
		bool whole = d->size(f, &size, NULL) == 0 && size == DISK_BALLAST_BYTES;
		d->close(f);
		if (whole)
			return true;
		d->unlink(d->ctx, path, NULL);
	}
	if (d->open(d->ctx, path, DISK_CREATE, &f, NULL))
		return false;
	int rc = fill(d, f, NULL);
	d->close(f);
	if (rc)
		d->unlink(d->ctx, path, NULL);
	return rc == 0;
}

static void tell_room(struct service *svc, bool low, uint64_t left)
{
	if (low)
		log_error("event",
			  "the disk of %s is full (%llu KiB left): this node rejects writes and "
			  "hands over leadership; it resumes when space is freed",
			  svc->conf->data, (unsigned long long)(left >> 10));
	else
		log_info("event", EVENT_LINE_DISK_FREE ": accepting writes", svc->conf->data);
}

static void *watch(void *arg)
{
	struct service *svc = arg;
	bool low = false, ballast = false;

	for (;; sleep(1)) {
		uint64_t left = disk_space(svc->env->disk, svc->conf->data);
		bool is_low = left < (low ? LOW_OVER_BYTES : DISK_LOW_BYTES);
		wal_disk_low(svc->wal, is_low);
		if (is_low != low)
			tell_room(svc, is_low, left);
		low = is_low;
		if (!ballast && left >= BALLAST_ROOM_BYTES)
			ballast = make_ballast(svc->conf);
	}
	return NULL;
}

int disk_watch_run(struct service *svc, struct err *e)
{
	return thread_spawn(NULL, "disk-watch", watch, svc, e);
}
