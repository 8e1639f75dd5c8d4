/* The session and the inode numbers: what one thread asks the cluster for, and others wait for. */
#include "console/fs/volume_state.h"

#include "common/clock.h"
#include "common/cond.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The lock must be held. true: this thread makes the call, without the lock, and ends it with
 * shared_call_end. false: another thread did; *ret_code is its failure, or 0. */
static bool shared_call_begin(struct volume *v, struct volume_shared_call *call, int *ret_code,
			      struct err *e)
{
	uint64_t ended = call->ended;

	if (!call->running) {
		call->running = true;
		return true;
	}
	while (call->ended == ended)
		pthread_cond_wait(&v->changed, &v->lock);
	*ret_code = call->why.code;
	if (call->why.code && e)
		*e = call->why;
	return false;
}

/* The lock must be held. `why` is only read if the code is not 0. */
static void shared_call_end(struct volume *v, struct volume_shared_call *call, int code,
			    const struct err *why)
{
	call->running = false;
	call->ended++;
	call->why.code = 0;
	if (code)
		call->why = *why;
	pthread_cond_broadcast(&v->changed);
}

/* --- the session --- */

struct session_info {
	uint64_t number; /* 0: none */
	uint64_t confirmed_ms;
	struct err read_only;
};

/* Accompanies every heartbeat and join. Chunks are stored under the volume's number, so a client
 * that went on in another file system of the same name would lose what it writes. */
static const struct fs_op identify = {.verb = FS_INFO, .flags = FS_SETTINGS};

static bool is_replaced(const struct volume *v, const struct fs_reply *reply)
{
	struct fs_info info;

	return !reply->error && fs_info_get(reply->data, &info) && info.volume != v->number;
}

static int ask_one(struct volume *v, const struct fs_op *op, struct fs_reply *ret_reply,
		   struct err *e)
{
	const struct fs_op ops[] = {*op, identify};
	struct fs_reply replies[2] = {0};
	struct buf body;

	buf_init(&body, 1 << 16);
	int rc = volume_ask(v, ops, 2, 0, &body, replies, e);
	if (!rc && is_replaced(v, &replies[1])) {
		pthread_mutex_lock(&v->lock);
		v->replaced = true;
		pthread_mutex_unlock(&v->lock);
		rc = err_set(e, ERR_NOT_FOUND, VOLUME_REPLACED, v->name);
	}
	buf_done(&body);
	*ret_reply = (struct fs_reply){.error = replies[0].error, .number = replies[0].number};
	return rc;
}

static int join(struct volume *v, enum fs_verb verb, struct session_info *s, struct err *e)
{
	uint64_t sent_ms = clock_boot_ms();
	char host[256] = "";
	struct fs_reply reply;

	gethostname(host, sizeof host - 1);
	struct fs_op op = {
		.verb = verb,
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
	s->number = reply.number;
	s->confirmed_ms = sent_ms;
	return 0;
}

/* Sets s->number to 0 if the session has ended. */
static int confirm(struct volume *v, struct session_info *s, struct err *e)
{
	struct fs_op op = {.verb = FS_BEAT, .session = s->number};
	struct fs_reply reply;

	s->confirmed_ms = clock_boot_ms();
	int rc = ask_one(v, &op, &reply, e);
	if (!rc && reply.error)
		s->number = 0;
	return rc;
}

/* Keeps the session if it exists. Otherwise opens the best one that the user may have. A change of
 * the user's role counts as the end of the session. */
static int renew(struct volume *v, struct session_info *s, struct err *e)
{
	int rc = s->number ? confirm(v, s, e) : 0;

	if (rc || s->number)
		return rc;
	s->read_only.code = 0;
	rc = join(v, FS_JOIN, s, e);
	if (rc != ERR_AUTH)
		return rc;
	s->read_only = *e;
	rc = join(v, FS_JOIN_READER, s, e);
	/* Older nodes have no sessions for readers. */
	if (rc == ERR_UNSUPPORTED) {
		*e = s->read_only;
		rc = ERR_AUTH;
	}
	return rc;
}

/* The lock must be held, and `joining` taken; the lock is not held during the request. */
static int run_joining(struct volume *v, struct err *e)
{
	struct session_info s = {.number = v->session, .read_only = v->read_only};
	struct err why = {0};

	v->doubted = false;
	pthread_mutex_unlock(&v->lock);
	int rc = renew(v, &s, &why);
	pthread_mutex_lock(&v->lock);
	if (rc) {
		v->doubted = true;
		err_set(e, rc, "%s", why.text);
	} else {
		/* What was said about the old session, or reserved by it, no longer applies. */
		if (s.number != v->session) {
			v->doubted = false;
			v->ino = v->ino_end = v->ahead = v->ahead_end = 0;
		}
		v->session = s.number;
		v->confirmed_ms = s.confirmed_ms;
		v->read_only = s.read_only;
	}
	shared_call_end(v, &v->joining, rc, &why);
	return rc;
}

static int get_session(struct volume *v, bool writes, uint64_t *ret_session, struct err *e)
{
	int rc = 0;

	atomic_fetch_add(&v->refs, 1);
	pthread_mutex_lock(&v->lock);
	/* The user may have become a writer since. */
	bool ask = writes && v->read_only.code;
	while (rc == 0 && (ask || !v->session || v->doubted ||
			   clock_boot_ms() - v->confirmed_ms > FS_SILENCE_MS)) {
		if (shared_call_begin(v, &v->joining, &rc, e))
			rc = run_joining(v, e);
		ask = false;
	}
	if (rc == 0 && writes && v->read_only.code)
		rc = err_set(e, ERR_AUTH, "%s", v->read_only.text);
	if (rc == 0)
		*ret_session = v->session;
	pthread_mutex_unlock(&v->lock);
	volume_unref(v);
	return rc;
}

int volume_session(struct volume *v, uint64_t *ret_session, struct err *e)
{
	return get_session(v, true, ret_session, e);
}

int volume_lock_session(struct volume *v, uint64_t *ret_session, struct err *e)
{
	return get_session(v, false, ret_session, e);
}

struct beat {
	struct volume *volume;
	uint64_t session, sent_ms;
};

/* ESTALE has set `doubted`; without a response the next heartbeat asks again. */
static void beat_over(void *ctx, int status, const struct fs_reply *replies, size_t n,
		      const struct err *why)
{
	struct beat *b = ctx;
	struct volume *v = b->volume;

	(void)n, (void)why;
	pthread_mutex_lock(&v->lock);
	if (!status && is_replaced(v, &replies[1]))
		v->replaced = true;
	if (!status && !replies[0].error && b->session == v->session &&
	    b->sent_ms > v->confirmed_ms)
		v->confirmed_ms = b->sent_ms;
	pthread_mutex_unlock(&v->lock);
	free(b);
}

void volume_beat(void *ctx)
{
	struct volume *v = ctx;

	pthread_mutex_lock(&v->lock);
	const struct fs_op ops[] = {{.verb = FS_BEAT, .session = v->session}, identify};
	struct beat *b = v->session && !v->closing ? malloc(sizeof *b) : NULL;
	pthread_mutex_unlock(&v->lock);
	if (b) {
		*b = (struct beat){v, ops[0].session, clock_boot_ms()};
		if (volume_start(v, ops, 2, 0, beat_over, b, NULL))
			free(b);
	}
	hub_timer_set(&v->timers, &v->beat, clock_mono_us() + VOLUME_BEAT_US);
}

/* Callback of the request that ends the session. Never called after volume_stop. */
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
	uint64_t until_us = clock_mono_us() + wait_ms * 1000ull;

	pthread_mutex_lock(&v->lock);
	struct fs_op op = {.verb = FS_LEAVE, .session = v->session};
	pthread_mutex_unlock(&v->lock);
	if (!op.session || volume_start(v, &op, 1, 0, leave_over, v, NULL))
		return;
	pthread_mutex_lock(&v->lock);
	while (v->session && cond_wait_until_us(&v->changed, &v->lock, until_us) == 0)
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
	if (status == 0 && v->numbering_for == v->session) {
		v->ahead = replies[0].number;
		v->ahead_end = v->ahead + FS_NUMBERS;
	}
	shared_call_end(v, &v->numbering, status, &e);
	pthread_mutex_unlock(&v->lock);
}

/* The lock must be held, `numbering` is taken; it is not held during the call. */
static void ask_numbers(struct volume *v)
{
	struct fs_op op = {.verb = FS_NUMBERS_TAKE, .session = v->session};
	struct err e = {0};

	v->numbering_for = v->session;
	pthread_mutex_unlock(&v->lock);
	int rc = volume_start(v, &op, 1, 0, numbers_over, v, &e);
	pthread_mutex_lock(&v->lock);
	if (rc)
		shared_call_end(v, &v->numbering, rc, &e);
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
			ask_numbers(v);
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
		ask_numbers(v);
	}
	pthread_mutex_unlock(&v->lock);
	volume_unref(v);
	return rc;
}
