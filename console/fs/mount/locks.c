#include "console/fs/mount/locks.h"

#include "common/clock.h"
#include "common/cond.h"
#include "console/fs/mount/lookup.h"
#include "console/fs/mount/owners.h"
#include "console/fs/mount/pages.h"
#include "console/fs/mount/save.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>

/* A lock or unlock request. Its steps: flush, send, revalidate (new locks only), answer. */
struct mount_lock {
	struct learning learning;
	struct mount_lock *next; /* in the list of requests that wait for a retry */
	struct mount *mount;
	struct inode *inode;
	struct handle *handle; /* NULL: it has been released */
	struct fs_op op;
	/* The kernel's request, or for the release at a close NULL. */
	fuse_req_t req;
	void (*then)(void *ctx);
	void *ctx;
	bool sleeps, recorded; /* recorded: the cluster may list it as a waiter */
	atomic_bool interrupted;
	int error;
	uint32_t tries, pause_ms;
	uint64_t began_ms, due_ms;
};

struct mount_locks {
	pthread_mutex_t lock;
	pthread_cond_t cond;
	struct mount_lock *first;
};

/* --- lost locks --- */

void locks_check_inode(struct inode *i, uint64_t session)
{
	struct inode_waiter *ready = NULL;

	pthread_mutex_lock(&i->lock);
	save_check_session(i, session, &ready);
	/* Later sessions have higher numbers, and the caller's may be out of date. */
	if (i->lock_session && i->lock_session < session) {
		mount_tell("the locks on file %llu are lost: the mount's session has ended",
			   (unsigned long long)i->id);
		owners_lose(i);
		pages_drop(i, 0, NULL); /* so that reads come here */
	}
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
}

int locks_check(struct handle *h, uint64_t session)
{
	struct inode *i = h->inode;
	struct err e = {0};

	pthread_mutex_lock(&i->lock);
	bool locked = i->lock_session;
	pthread_mutex_unlock(&i->lock);
	if (locked && !session && volume_lock_session(i->mount->volume, &session, &e))
		return volume_errno(&e);
	if (locked)
		locks_check_inode(i, session);
	pthread_mutex_lock(&i->lock);
	bool lost = h->lost_lock || (handle_writes(h->flags) && h->locks_lost != i->locks_lost);
	pthread_mutex_unlock(&i->lock);
	return lost ? EIO : 0;
}

void locks_check_all(struct mount *m, uint64_t session)
{
	for (size_t slot = 0; slot < MOUNT_INODE_SLOTS; slot++) {
		struct inode *i = inode_next(m, slot, NULL);
		for (; i; i = inode_next(m, slot, i))
			locks_check_inode(i, session);
	}
}

/* --- the end --- */

static void answer(struct mount_lock *k)
{
	if (k->req) {
		fuse_req_interrupt_func(k->req, NULL, NULL);
		fuse_reply_err(k->req, k->error);
	} else if (k->then) {
		k->then(k->ctx);
	}
	inode_put(k->inode);
	free(k);
}

static void answer_waiting(struct inode_waiter *w)
{
	answer((struct mount_lock *)w);
}

static void wait_ended(void *ctx, int status, const struct fs_reply *replies, size_t n,
		       const struct err *why)
{
	(void)status, (void)replies, (void)n, (void)why;
	answer(ctx);
}

static void give_up(struct mount_lock *k, int error)
{
	struct fs_op op = k->op;

	k->error = error;
	op.verb = FS_LOCK_WAIT;
	op.mode = F_UNLCK;
	if (!k->recorded || volume_start(k->mount->volume, &op, 1, 0, wait_ended, k, NULL))
		answer(k);
}

/* After a lock is granted, drops stale pages, so that changes by earlier holders are visible. */
static void revalidate(struct inode_waiter *w)
{
	struct mount_lock *k = (struct mount_lock *)w;
	struct inode *i = k->inode;

	w->done = answer_waiting;
	pthread_mutex_lock(&i->lock);
	bool stale = !pages_revalidate(i) || i->padded_from != UINT64_MAX;
	bool waits = stale && pages_extend(i, 0, w);
	pthread_mutex_unlock(&i->lock);
	if (stale && !waits)
		k->error = ENOMEM;
	if (!stale) /* the owner or the mode may still have changed */
		fuse_lowlevel_notify_inval_inode(k->mount->fuse, i->ino, -1, 0);
	if (!waits)
		answer(k);
}

static void granted(struct mount_lock *k, const struct fs_reply *stat)
{
	struct inode *i = k->inode;
	struct learning *l = &k->learning;

	l->attr = stat->attr;
	l->waiting.done = revalidate;
	pthread_mutex_lock(&i->lock);
	if (stat->error == ENOENT)
		inode_is_gone(i);
	bool later = !stat->error && inode_learn(i, &l->attr, l->asked_us) == LEARN_LATER;
	if (later)
		inode_ready(&l->waiting, 0, &i->learning);
	pthread_mutex_unlock(&i->lock);
	if (!later)
		revalidate(&l->waiting);
}

/* --- asking --- */

static void pause_for_retry(struct mount_lock *k)
{
	struct mount_locks *l = k->mount->locks;

	pthread_mutex_lock(&l->lock);
	k->due_ms = k->interrupted ? 0 : clock_mono_ms() + k->pause_ms;
	k->pause_ms = k->pause_ms * 2 < LOCKS_RETRY_MAX_MS ? k->pause_ms * 2 : LOCKS_RETRY_MAX_MS;
	k->next = l->first;
	l->first = k;
	pthread_cond_signal(&l->cond);
	pthread_mutex_unlock(&l->lock);
}

/* Makes the waiting lock requests for this inode retry at once. */
static void wake(struct mount_locks *l, const struct inode *i)
{
	pthread_mutex_lock(&l->lock);
	for (struct mount_lock *k = l->first; k; k = k->next)
		if (k->inode == i)
			k->due_ms = 0;
	pthread_cond_signal(&l->cond);
	pthread_mutex_unlock(&l->lock);
}

static void released(struct mount_lock *k, int status)
{
	void (*then)(void *ctx) = k->then;

	/* After a temporary failure, let close() return, and retry in the background. */
	if (status && status != ERR_AUTH && status != ERR_NOT_FOUND) {
		k->then = NULL;
		if (then)
			then(k->ctx);
		pause_for_retry(k);
		return;
	}
	pthread_mutex_lock(&k->inode->lock);
	k->inode->releasing--;
	pthread_mutex_unlock(&k->inode->lock);
	wake(k->mount->locks, k->inode);
	answer(k);
}

static void sent(void *ctx, int status, const struct fs_reply *replies, size_t n,
		 const struct err *why)
{
	struct mount_lock *k = ctx;
	bool unlocks = k->op.mode == F_UNLCK;
	int error = status ? volume_errno(why) : replies[k->recorded].error;

	if (!k->req) {
		released(k, status);
		return;
	}
	/* If the outcome is unknown, the owner may have the lock, and its close must release it. */
	if (!error || (status && !unlocks)) {
		locks_check_inode(k->inode, k->op.session);
		pthread_mutex_lock(&k->inode->lock);
		owners_change(k->handle, &k->op);
		pthread_mutex_unlock(&k->inode->lock);
	}
	if (!error && k->op.mode != F_WRLCK)
		wake(k->mount->locks, k->inode);
	if (error == EAGAIN && k->recorded && replies[0].error == EDEADLK)
		give_up(k, EDEADLK);
	else if ((error == EAGAIN && (k->sleeps || k->tries == 1)) || error == ESTALE)
		pause_for_retry(k);
	else if (error)
		give_up(k, error == ENOENT ? ESTALE : error);
	else if (unlocks)
		answer(k);
	else
		granted(k, &replies[n - 1]);
}

static void send(struct mount_lock *k)
{
	struct inode *i = k->inode;
	struct fs_op ops[3];
	struct err e = {0};
	size_t n = 0;

	pthread_mutex_lock(&i->lock);
	bool waits = k->req && i->releasing;
	k->op.ino = i->id;
	pthread_mutex_unlock(&i->lock);
	if (waits) {
		if (k->sleeps || clock_mono_ms() < k->began_ms + MOUNT_TIMEOUT_MS)
			pause_for_retry(k);
		else
			give_up(k, EIO);
		return;
	}
	k->recorded = k->sleeps && !(k->op.flags & FS_FLOCK) && k->mount->upgraded;
	if (k->recorded) {
		ops[n] = k->op;
		ops[n++].verb = FS_LOCK_WAIT;
	}
	ops[n++] = k->op;
	if (k->op.mode != F_UNLCK)
		ops[n++] = (struct fs_op){.verb = FS_STAT, .ino = k->op.ino};
	k->tries++;
	k->learning.asked_us = clock_mono_us();
	int rc = volume_start(k->mount->volume, ops, n, 0, sent, k, &e);
	if (rc)
		sent(k, rc, &(struct fs_reply){0}, 0, &e);
}

/* If the save has failed, an unlock is still sent, but returns the save's error. */
static void flushed(struct inode_waiter *w)
{
	struct mount_lock *k = (struct mount_lock *)w;

	k->error = k->op.mode == F_UNLCK ? w->error : 0;
	send(k);
}

static void flush(struct inode_waiter *w)
{
	struct inode *i = ((struct mount_lock *)w)->inode;
	struct inode_waiter *ready = NULL;

	w->done = flushed;
	pthread_mutex_lock(&i->lock);
	i->created = false;
	save_wait(i, w, &ready);
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
}

/* Takes the current session. An errno if there is none, or the handle has lost a lock. */
static int check(struct mount_lock *k)
{
	struct err e = {0};

	if (volume_lock_session(k->mount->volume, &k->op.session, &e))
		return volume_errno(&e);
	return locks_check(k->handle, k->op.session);
}

static void retry(struct mount_lock *k)
{
	int error = !k->req ? 0 : k->interrupted ? EINTR : check(k);

	if (error)
		give_up(k, error);
	else
		send(k);
}

/* Removes and returns a request whose retry is due. NULL: none is, until *ret_due_ms. */
static struct mount_lock *take_due(struct mount_locks *l, uint64_t *ret_due_ms)
{
	uint64_t now_ms = clock_mono_ms();

	*ret_due_ms = now_ms + 60000;
	for (struct mount_lock **at = &l->first, *k; (k = *at); at = &k->next) {
		if (k->due_ms <= now_ms) {
			*at = k->next;
			return k;
		}
		if (k->due_ms < *ret_due_ms)
			*ret_due_ms = k->due_ms;
	}
	return NULL;
}

static void *run(void *ctx)
{
	struct mount_locks *l = ctx;
	uint64_t due_ms;

	for (;;) {
		struct mount_lock *k;
		pthread_mutex_lock(&l->lock);
		while (!(k = take_due(l, &due_ms))) {
			cond_wait_until_ms(&l->cond, &l->lock, due_ms);
		}
		pthread_mutex_unlock(&l->lock);
		retry(k);
	}
	return NULL;
}

int locks_start(struct mount *m, struct err *e)
{
	struct mount_locks *l = calloc(1, sizeof *l);

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for locks");
	pthread_mutex_init(&l->lock, NULL);
	cond_init_monotonic(&l->cond);
	m->locks = l;
	pthread_t thread;
	int rc = pthread_create(&thread, NULL, run, l);
	return rc ? err_sys(e, ERR_NOMEM, rc, "cannot start the lock thread") : 0;
}

static struct mount_lock *lock_new(struct handle *h, const struct fs_op *op)
{
	struct mount_lock *k = malloc(sizeof *k);

	if (k)
		*k = (struct mount_lock){.learning.waiting.done = flush,
					 .mount = h->inode->mount,
					 .inode = inode_ref(h->inode),
					 .op = *op,
					 .pause_ms = LOCKS_RETRY_MS,
					 .began_ms = clock_mono_ms()};
	return k;
}

/* --- closing --- */

void locks_close(struct handle *h, uint64_t owner, void (*then)(void *ctx), void *ctx)
{
	struct fs_op op = {.verb = FS_LOCK, .mode = F_UNLCK, .number = owner};
	struct inode *i = h->inode;

	pthread_mutex_lock(&i->lock);
	op.session = i->lock_session;
	struct mount_lock *k = owners_find(i, owner, false) ? lock_new(h, &op) : NULL;
	if (k) {
		owners_change(h, &op);
		i->releasing++;
	}
	pthread_mutex_unlock(&i->lock);
	if (!k) {
		then(ctx);
		return;
	}
	k->then = then;
	k->ctx = ctx;
	flush(&k->learning.waiting);
}

void locks_release(struct handle *h)
{
	struct inode *i = h->inode;
	struct inode_waiter *ready = NULL;
	struct fs_op op;

	pthread_mutex_lock(&i->lock);
	while (owners_take(h, &op)) {
		struct mount_lock *k = lock_new(h, &op);
		if (!k)
			continue; /* the end of the session releases it */
		i->releasing++;
		inode_ready(&k->learning.waiting, 0, &ready);
	}
	pthread_mutex_unlock(&i->lock);
	inode_tell(ready);
}

/* --- the kernel's requests --- */

static void interrupted(fuse_req_t req, void *ctx)
{
	struct mount_lock *k = ctx;

	(void)req;
	k->interrupted = true;
	wake(k->mount->locks, k->inode);
}

static void change(fuse_req_t req, struct handle *h, const struct fs_op *op, bool sleeps,
		   pid_t process)
{
	struct mount_lock *k = lock_new(h, op);
	struct inode *i = h->inode;

	if (!k) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	k->req = req;
	k->handle = h;
	k->sleeps = sleeps && op->mode != F_UNLCK;
	int error = check(k);
	if (error) {
		give_up(k, error);
		return;
	}
	lookup_forget(k->mount, fuse_req_ctx(req)->pid);
	if (k->sleeps)
		fuse_req_interrupt_func(req, interrupted, k);
	pthread_mutex_lock(&i->lock);
	bool noted = owners_note(h, op, process);
	/* Only dropping its pages makes the kernel write what was changed through mmap. */
	bool waits = noted && op->mode != F_WRLCK && i->may_be_mapped &&
		     owners_had_exclusive(i, op) && pages_drop(i, 0, &k->learning.waiting);
	pthread_mutex_unlock(&i->lock);
	if (!noted)
		give_up(k, ENOMEM);
	else if (!waits)
		flush(&k->learning.waiting);
}

static void op_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
		     int sleeps)
{
	struct fs_op op = {
		.verb = FS_LOCK,
		.mode = (uint32_t)lock->l_type,
		.number = fi->lock_owner,
		.offset = (uint64_t)lock->l_start,
		.length = (uint64_t)lock->l_len,
	};

	(void)ino;
	change(req, handle_of(fi), &op, sleeps, lock->l_pid);
}

static void op_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int how)
{
	int kind = how & ~LOCK_NB;
	struct fs_op op = {
		.verb = FS_LOCK,
		.flags = FS_FLOCK,
		.number = fi->lock_owner,
		.mode = kind == LOCK_SH	  ? F_RDLCK
			: kind == LOCK_EX ? F_WRLCK
					  : F_UNLCK,
	};

	(void)ino;
	change(req, handle_of(fi), &op, !(how & LOCK_NB), 0);
}

void locks_operations(struct fuse_lowlevel_ops *ops)
{
	ops->setlk = op_setlk;
	ops->flock = op_flock;
}
