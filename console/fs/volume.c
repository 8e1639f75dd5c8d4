#include "console/fs/volume_state.h"

#include "common/clock.h"
#include "common/cond.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_MS 10000

static void volume_free(struct volume *v)
{
	pthread_cond_destroy(&v->changed);
	pthread_mutex_destroy(&v->lock);
	free(v->mount_point);
	free(v);
}

void volume_unref(struct volume *v)
{
	if (atomic_fetch_sub_explicit(&v->refs, 1, memory_order_acq_rel) == 1)
		volume_free(v);
}

static int read_info(struct volume *v, struct err *e)
{
	struct fs_op op = {.verb = FS_INFO, .flags = FS_SETTINGS};
	struct fs_reply reply;
	struct fs_info info;
	struct buf body;

	buf_init(&body, 1 << 16);
	int rc = volume_ask(v, &op, 1, VOLUME_NEWEST, &body, &reply, e);
	if (rc == ERR_SQL)
		err_set(e, rc = ERR_UNSUPPORTED,
			"the nodes do not support file systems yet; upgrade drover on all of them");
	else if (rc == 0 && reply.error)
		rc = err_set(e, ERR_NOT_FOUND,
			     "namespace %s is not a file system; 'drover fs create' creates one",
			     v->name);
	else if (rc == 0 && (!fs_info_get(reply.data, &info) || info.copies == 0 ||
			     info.copies > FS_COPIES_MAX))
		rc = err_set(e, ERR_PROTOCOL,
			     "the node's response about file system %s is malformed", v->name);
	buf_done(&body);
	if (rc)
		return rc;
	v->number = info.volume;
	v->copies = info.copies;
	return 0;
}

/* Signals are for the program's own threads. */
static int start_timers(struct volume *v, struct err *e)
{
	sigset_t all, before;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	int rc = hub_timers_start(&v->timers, e);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rc;
}

int volume_open(struct volume **ret_volume, const struct volume_options *o, struct err *e)
{
	if (strlen(o->name) == 0 || strlen(o->name) >= SQL_NAMESPACE_MAX)
		return err_set(e, ERR_INVALID, "a file system name must have 1 to %d bytes",
			       SQL_NAMESPACE_MAX - 1);
	struct volume *v = calloc(1, sizeof *v);
	if (!v)
		return err_set(e, ERR_NOMEM, "no memory for a file system");
	atomic_init(&v->refs, 1);
	pthread_mutex_init(&v->lock, NULL);
	cond_init_monotonic(&v->changed);
	v->client = o->client;
	v->timeout_ms = o->timeout_ms ? o->timeout_ms : TIMEOUT_MS;
	snprintf(v->name, sizeof v->name, "%s", o->name);
	v->mount_point = strdup(o->mount_point ? o->mount_point : "");
	int rc = v->mount_point ? start_timers(v, e)
				: err_set(e, ERR_NOMEM, "no memory for a file system");
	if (rc) {
		volume_unref(v);
		return rc;
	}
	rc = hub_timer_init(&v->timers, &v->beat, volume_beat, v, e);
	if (rc == 0)
		rc = hub_timer_init(&v->timers, &v->unsent, volume_drop_unsent, v, e);
	if (rc == 0)
		rc = read_info(v, e);
	if (rc) {
		volume_close(v, 0);
		return rc;
	}
	hub_timer_set(&v->timers, &v->beat, clock_mono_us() + VOLUME_BEAT_US);
	*ret_volume = v;
	return 0;
}

void volume_close(struct volume *v, uint32_t wait_ms)
{
	if (!v)
		return;
	hub_timer_done(&v->timers, &v->beat);
	if (wait_ms)
		volume_leave(v, wait_ms);
	volume_stop(v);
	hub_timer_done(&v->timers, &v->unsent);
	volume_drop_unsent(v);
	hub_timers_stop(&v->timers);
	volume_unref(v);
}

const char *volume_name(const struct volume *v)
{
	return v->name;
}

struct client *volume_client(const struct volume *v)
{
	return v->client;
}

uint64_t volume_number(const struct volume *v)
{
	return v->number;
}

uint32_t volume_copies(const struct volume *v)
{
	return v->copies;
}

uint64_t volume_last_session(struct volume *v)
{
	pthread_mutex_lock(&v->lock);
	uint64_t session = v->session;
	pthread_mutex_unlock(&v->lock);
	return session;
}

int volume_errno(const struct err *e)
{
	switch (e->code) {
	case 0:
		return 0;
	case ERR_DISK_FULL:
		return e->sys_errno == EDQUOT ? EDQUOT : ENOSPC;
	case ERR_AUTH:
		return EACCES;
	case ERR_NOMEM:
		return ENOMEM;
	case ERR_LIMIT:
		return EFBIG;
	case ERR_NOT_FOUND: /* the file system was dropped */
		return ENODEV;
	case ERR_UNSUPPORTED:
		return EOPNOTSUPP;
	default:
		return EIO;
	}
}
