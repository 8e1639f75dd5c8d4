/* The session and the inode numbers: what one thread asks the cluster for, and others wait for. */
#include "console/fs/volume_state.h"

#include "common/clock.h"
#include "common/cond.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

/* The lock must be held. true: this thread runs the errand, without the lock, and ends it with
 * errand_over. false: another thread did; *ret_code is its failure, or 0. */
static bool errand_take(struct volume *v, struct volume_errand *errand, int *ret_code,
			struct err *e)
{
	uint64_t ended = errand->ended;

	if (!errand->running) {
		errand->running = true;
		return true;
	}
	while (errand->ended == ended)
		pthread_cond_wait(&v->changed, &v->lock);
	*ret_code = errand->why.code;
	if (errand->why.code && e)
		*e = errand->why;
	return false;
}

/* The lock must be held. `why` is only read if the code is not 0. */
static void errand_over(struct volume *v, struct volume_errand *errand, int code,
			const struct err *why)
{
	errand->running = false;
	errand->ended++;
	errand->why.code = 0;
	if (code)
		errand->why = *why;
	pthread_cond_broadcast(&v->changed);
}

/* --- the session --- */

static int ask_one(struct volume *v, const struct fs_op *op, struct fs_reply *ret_reply,
		   struct err *e)
{
	struct buf body;

	buf_init(&body, 1 << 16);
	int rc = volume_ask(v, op, 1, 0, &body, ret_reply, e);
	buf_done(&body);
	return rc;
}

static int join(struct volume *v, uint64_t *ret_session, struct err *e)
{
	char host[256] = "";
	struct fs_reply reply;

	gethostname(host, sizeof host - 1);
	struct fs_op op = {
		.verb = FS_JOIN,
		.name = slice_str(host),
		.to_name = slice_str(v->mount_point),
		.length = (uint64_t)getpid(),
	};
	int rc = ask_one(v, &op, &reply, e);
	if (rc)
		return rc;
	if (reply.error || reply.number == 0)
		return err_set(
			e, reply.error == EACCES || reply.error == EPERM ? ERR_AUTH : ERR_REFUSED,
			"cannot open a session on file system %s: %s", v->name,
			strerror(reply.error));
	*ret_session = reply.number;
	return 0;
}

/* *session is one that may have ended, or 0. */
static int renew(struct volume *v, uint64_t *session, struct err *e)
{
	struct fs_reply reply;

	if (*session) {
		struct fs_op op = {.verb = FS_BEAT, .session = *session};
		int rc = ask_one(v, &op, &reply, e);
		if (rc || reply.error == 0)
			return rc;
	}
	return join(v, session, e);
}

int volume_session(struct volume *v, uint64_t *ret_session, struct err *e)
{
	struct err why = {0};
	int rc = 0;

	atomic_fetch_add(&v->refs, 1);
	pthread_mutex_lock(&v->lock);
	while (rc == 0 && (!v->session || v->doubted)) {
		if (!errand_take(v, &v->joining, &rc, e))
			continue;
		uint64_t session = v->session;
		v->doubted = false;
		pthread_mutex_unlock(&v->lock);
		rc = renew(v, &session, &why);
		pthread_mutex_lock(&v->lock);
		/* A new session need not be asked about, whatever the old one was told. */
		v->doubted = rc != 0 || (v->doubted && v->session == session);
		if (rc == 0)
			v->session = session;
		errand_over(v, &v->joining, rc, &why);
		if (rc && e)
			*e = why;
	}
	if (rc == 0)
		*ret_session = v->session;
	pthread_mutex_unlock(&v->lock);
	volume_unref(v);
	return rc;
}

static void beat_over(void *ctx, int status, const struct fs_reply *replies, size_t n,
		      const struct err *why)
{
	(void)ctx, (void)status, (void)replies, (void)n, (void)why;
	/* ESTALE has set `doubted`; without an answer the next beat asks again. */
}

void volume_beat(void *ctx)
{
	struct volume *v = ctx;

	pthread_mutex_lock(&v->lock);
	struct fs_op op = {.verb = FS_BEAT, .session = v->session};
	bool beats = v->session && !v->closing;
	pthread_mutex_unlock(&v->lock);
	if (beats)
		volume_start(v, &op, 1, 0, beat_over, v, NULL);
	hub_timer_set(&v->timers, &v->beat, clock_mono_us() + VOLUME_BEAT_US);
}

/* After volume_stop it is not called any more. */
static void leave_over(void *ctx, int status, const struct fs_reply *replies, size_t n,
		       const struct err *why)
{
	struct volume *v = ctx;

	(void)status, (void)replies, (void)n, (void)why;
	pthread_mutex_lock(&v->lock);
	v->session = 0;
	pthread_cond_broadcast(&v->changed);
	pthread_mutex_unlock(&v->lock);
}

void volume_leave(struct volume *v, uint32_t wait_ms)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += wait_ms / 1000;
	until.tv_nsec += wait_ms % 1000 * 1000000L;
	if (until.tv_nsec >= 1000000000L) {
		until.tv_sec++;
		until.tv_nsec -= 1000000000L;
	}
	pthread_mutex_lock(&v->lock);
	struct fs_op op = {.verb = FS_LEAVE, .session = v->session};
	pthread_mutex_unlock(&v->lock);
	if (!op.session || volume_start(v, &op, 1, 0, leave_over, v, NULL))
		return;
	pthread_mutex_lock(&v->lock);
	while (v->session && pthread_cond_timedwait(&v->changed, &v->lock, &until) == 0)
		;
	pthread_mutex_unlock(&v->lock);
}

/* --- inode numbers --- */

static void numbers_over(void *ctx, int status, const struct fs_reply *replies, size_t n,
			 const struct err *why)
{
	struct volume *v = ctx;
	struct err e = {0};

	(void)n;
	if (status)
		e = *why;
	else if (replies[0].error || replies[0].number == 0)
		status = err_set(&e, replies[0].error == ESTALE ? ERR_STALE : ERR_REFUSED,
				 "cannot reserve inode numbers in file system %s: %s", v->name,
				 strerror(replies[0].error));
	pthread_mutex_lock(&v->lock);
	if (status == 0) {
		v->ahead = replies[0].number;
		v->ahead_end = v->ahead + FS_NUMBERS;
	}
	errand_over(v, &v->numbering, status, &e);
	pthread_mutex_unlock(&v->lock);
}

/* The lock must be held, `numbering` is taken; it is not held during the call. */
static void ask_numbers(struct volume *v, uint64_t session)
{
	struct fs_op op = {.verb = FS_NUMBERS_TAKE, .session = session};
	struct err e = {0};

	pthread_mutex_unlock(&v->lock);
	int rc = volume_start(v, &op, 1, 0, numbers_over, v, &e);
	pthread_mutex_lock(&v->lock);
	if (rc)
		errand_over(v, &v->numbering, rc, &e);
}

int volume_inode(struct volume *v, uint64_t *ret_ino, struct err *e)
{
	uint64_t session;
	int rc = volume_session(v, &session, e), stale = 0;

	if (rc)
		return rc;
	atomic_fetch_add(&v->refs, 1);
	pthread_mutex_lock(&v->lock);
	while (rc == 0 && v->ino == v->ino_end) {
		if (v->ahead != v->ahead_end) {
			v->ino = v->ahead;
			v->ino_end = v->ahead_end;
			v->ahead = v->ahead_end = 0;
			break;
		}
		uint64_t ended = v->numbering.ended;
		if (!v->numbering.running) {
			v->numbering.running = true;
			ask_numbers(v, session);
		}
		while (v->numbering.ended == ended)
			pthread_cond_wait(&v->changed, &v->lock);
		rc = v->numbering.why.code;
		if (rc == ERR_STALE && stale++ == 0) {
			pthread_mutex_unlock(&v->lock);
			rc = volume_session(v, &session, e);
			pthread_mutex_lock(&v->lock);
		} else if (rc && e) {
			*e = v->numbering.why;
		}
	}
	if (rc == 0)
		*ret_ino = v->ino++;
	if (rc == 0 && v->ino_end - v->ino < FS_NUMBERS / 2 && v->ahead == v->ahead_end &&
	    !v->numbering.running) {
		v->numbering.running = true;
		ask_numbers(v, session);
	}
	pthread_mutex_unlock(&v->lock);
	volume_unref(v);
	return rc;
}
