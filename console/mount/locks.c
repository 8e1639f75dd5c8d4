#include "console/mount/locks.h"

#include "common/clock.h"
#include "common/cond.h"
#include "console/mount/save.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>

enum step { STEP_WAITS, STEP_SENT, STEP_REFRESHES };

struct lock {
	struct lock *prev, *next;
	struct mount *mount;
	struct inode *inode;
	fuse_req_t req;
	struct fs_op op;
	bool sleeps, interrupted;
	enum step step;
	uint32_t pause_ms;
	uint64_t due_ms;
};

struct locks {
	pthread_mutex_t lock;
	pthread_cond_t cond;
	struct lock *first;
};

/* Who has locks on an inode, so that a close need not ask. */
struct owner {
	struct owner *next;
	uint64_t number;
	bool flock;
	uint64_t session;
};

static void note_owner(struct inode *i, uint64_t number, bool flock, uint64_t session)
{
	pthread_mutex_lock(&i->lock);
	struct owner *o = i->owners;
	while (o && (o->number != number || o->flock != flock))
		o = o->next;
	if (!o && (o = malloc(sizeof *o))) {
		*o = (struct owner){i->owners, number, flock, session};
		i->owners = o;
	}
	pthread_mutex_unlock(&i->lock);
}

/* The session that has its locks; 0: it has none. */
static uint64_t drop_owner(struct inode *i, uint64_t number, bool flock)
{
	uint64_t session = 0;

	pthread_mutex_lock(&i->lock);
	struct owner **at = &i->owners, *o;
	while (*at && ((*at)->number != number || (*at)->flock != flock))
		at = &(*at)->next;
	o = *at;
	if (o) {
		*at = o->next;
		session = o->session;
	}
	pthread_mutex_unlock(&i->lock);
	free(o);
	return session;
}

/* --- those who want one --- */

static void enlist(struct lock *k)
{
	struct locks *l = k->mount->locks;

	k->prev = NULL;
	k->next = l->first;
	if (l->first)
		l->first->prev = k;
	l->first = k;
}

static void delist(struct lock *k)
{
	*(k->prev ? &k->prev->next : &k->mount->locks->first) = k->next;
	if (k->next)
		k->next->prev = k->prev;
}

/* It is in no list any more. */
static void answer(struct lock *k, int error)
{
	if (!error && k->op.mode != F_UNLCK)
		note_owner(k->inode, k->op.number, k->op.flags & FS_FLOCK, k->op.session);
	fuse_req_interrupt_func(k->req, NULL, NULL);
	fuse_reply_err(k->req, error);
	inode_put(k->inode);
	free(k);
}

static void interrupted(fuse_req_t req, void *ctx)
{
	struct lock *k = ctx;
	struct locks *l = k->mount->locks;

	(void)req;
	pthread_mutex_lock(&l->lock);
	k->interrupted = true;
	k->due_ms = 0;
	pthread_cond_signal(&l->cond);
	pthread_mutex_unlock(&l->lock);
}

/* What was changed under the lock by others has to be seen. true: the kernel remembers old pages,
 * which only the thread may tell it to drop, since that can take a while. */
static bool must_refresh(struct lock *k, const struct fs_reply *r, size_t n)
{
	struct inode *i = k->inode;

	if (k->op.mode == F_UNLCK || n < 2 || r[1].error || !r[1].has_attr)
		return false;
	pthread_mutex_lock(&i->lock);
	inode_learn(i, &r[1].attr);
	uint64_t generation = i->generation;
	pthread_mutex_unlock(&i->lock);
	return !pages_are(k->mount, i->ino, generation);
}

static void sent(void *ctx, int status, const struct fs_reply *replies, size_t n,
		 const struct err *why)
{
	struct lock *k = ctx;
	struct locks *l = k->mount->locks;
	int error = status || !replies ? volume_errno(why) : replies[0].error;
	bool again = error == EAGAIN && k->sleeps;
	bool refresh = !error && must_refresh(k, replies, n);

	pthread_mutex_lock(&l->lock);
	if (again && k->interrupted) {
		again = false;
		error = EINTR;
	}
	if (again || refresh) {
		k->step = refresh ? STEP_REFRESHES : STEP_WAITS;
		k->due_ms = refresh ? 0 : clock_mono_ms() + k->pause_ms;
		k->pause_ms =
			k->pause_ms * 2 < LOCKS_RETRY_MAX_MS ? k->pause_ms * 2 : LOCKS_RETRY_MAX_MS;
		pthread_cond_signal(&l->cond);
	} else {
		delist(k);
	}
	/* Somebody here may have waited for it. */
	if (!error && k->op.mode == F_UNLCK) {
		for (struct lock *w = l->first; w; w = w->next)
			if (w->step == STEP_WAITS && w->inode == k->inode)
				w->due_ms = 0;
		pthread_cond_signal(&l->cond);
	}
	pthread_mutex_unlock(&l->lock);
	if (!again && !refresh)
		answer(k, error);
}

static void send(struct lock *k)
{
	struct fs_op ops[2] = {k->op, {.verb = FS_STAT, .ino = k->op.ino}};
	struct err e = {0};

	if (volume_start(k->mount->volume, ops, k->op.mode == F_UNLCK ? 1 : 2, 0, sent, k, &e))
		sent(k, e.code, NULL, 0, &e);
}

/* The next one whose time has come, or NULL and when to look again. */
static struct lock *find_due(struct locks *l, uint64_t *ret_due_ms)
{
	uint64_t now_ms = clock_mono_ms();

	*ret_due_ms = now_ms + 60000;
	for (struct lock *k = l->first; k; k = k->next) {
		if (k->step == STEP_SENT)
			continue;
		if (k->due_ms <= now_ms)
			return k;
		if (k->due_ms < *ret_due_ms)
			*ret_due_ms = k->due_ms;
	}
	return NULL;
}

/* Unlocks while it works on one that is due. */
static void handle(struct locks *l, struct lock *k)
{
	bool refreshes = k->step == STEP_REFRESHES;
	bool ends = refreshes || k->interrupted;

	k->step = STEP_SENT;
	if (ends)
		delist(k);
	pthread_mutex_unlock(&l->lock);
	if (refreshes)
		fuse_lowlevel_notify_inval_inode(k->mount->fuse, k->inode->ino, 0, 0);
	if (ends)
		answer(k, refreshes ? 0 : EINTR);
	else
		send(k);
	pthread_mutex_lock(&l->lock);
}

static void *run(void *ctx)
{
	struct locks *l = ctx;
	uint64_t due_ms;

	pthread_mutex_lock(&l->lock);
	for (;;) {
		struct lock *k = find_due(l, &due_ms);
		if (k) {
			handle(l, k);
			continue;
		}
		struct timespec until = {(time_t)(due_ms / 1000), (long)(due_ms % 1000) * 1000000};
		pthread_cond_timedwait(&l->cond, &l->lock, &until);
	}
	return NULL;
}

int locks_start(struct mount *m, struct err *e)
{
	struct locks *l = calloc(1, sizeof *l);

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for locks");
	pthread_mutex_init(&l->lock, NULL);
	cond_init_monotonic(&l->cond);
	m->locks = l;
	pthread_t thread;
	int rc = pthread_create(&thread, NULL, run, l);
	return rc ? err_sys(e, ERR_NOMEM, rc, "cannot start the lock thread") : 0;
}

/* --- the kernel's requests --- */

static void change(fuse_req_t req, struct inode *i, struct fs_op *op, bool sleeps)
{
	struct mount *m = fuse_req_userdata(req);
	struct lock *k = calloc(1, sizeof *k);
	struct err e = {0};
	int error = k ? 0 : ENOMEM;

	if (!error && op->mode == F_UNLCK) {
		save_now(i);
		if (op->offset == 0 && op->length == 0)
			drop_owner(i, op->number, op->flags & FS_FLOCK);
	}
	if (!error && volume_session(m->volume, &op->session, &e))
		error = volume_errno(&e);
	if (error) {
		free(k);
		fuse_reply_err(req, error);
		return;
	}
	op->verb = FS_LOCK;
	op->ino = save_id(m, i->ino);
	*k = (struct lock){.mount = m,
			   .inode = inode_ref(i),
			   .req = req,
			   .op = *op,
			   .sleeps = sleeps,
			   .step = STEP_SENT,
			   .pause_ms = LOCKS_RETRY_MS};
	pthread_mutex_lock(&m->locks->lock);
	enlist(k);
	pthread_mutex_unlock(&m->locks->lock);
	if (sleeps)
		fuse_req_interrupt_func(req, interrupted, k);
	send(k);
}

static struct fs_op range_op(const struct fuse_file_info *fi, const struct flock *lock)
{
	return (struct fs_op){
		.mode = (uint32_t)lock->l_type,
		.number = fi->lock_owner,
		.offset = (uint64_t)lock->l_start,
		.length = (uint64_t)lock->l_len,
	};
}

static struct inode *inode_of(const struct fuse_file_info *fi)
{
	return ((struct handle *)(uintptr_t)fi->fh)->inode;
}

static void op_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
		     int sleeps)
{
	struct fs_op op = range_op(fi, lock);

	(void)ino;
	change(req, inode_of(fi), &op, sleeps);
}

static void op_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int how)
{
	int kind = how & ~LOCK_NB;
	struct fs_op op = {
		.flags = FS_FLOCK,
		.number = fi->lock_owner,
		.mode = kind == LOCK_SH	  ? F_RDLCK
			: kind == LOCK_EX ? F_WRLCK
					  : F_UNLCK,
	};

	(void)ino;
	change(req, inode_of(fi), &op, !(how & LOCK_NB));
}

static void tested(void *ctx, int status, const struct fs_reply *replies, size_t n,
		   const struct err *why)
{
	struct lock *k = ctx;
	/* Of the lock that is in the way the cluster tells only its kind: the place is the one that
	 * was asked about. */
	struct flock found = {
		.l_type = F_UNLCK, .l_start = (off_t)k->op.offset, .l_len = (off_t)k->op.length};
	int error = status || !replies ? volume_errno(why) : replies[0].error;

	if (error == EAGAIN) {
		found.l_type = n > 1 && replies[1].error == 0 ? F_RDLCK : F_WRLCK;
		error = 0;
	}
	if (error)
		fuse_reply_err(k->req, error);
	else
		fuse_reply_lock(k->req, &found);
	free(k);
}

static void op_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock)
{
	struct mount *m = fuse_req_userdata(req);
	struct lock *k = calloc(1, sizeof *k);
	struct fs_op ops[2] = {range_op(fi, lock)};
	struct err e = {0};

	(void)ino;
	if (!k || volume_session(m->volume, &ops[0].session, &e)) {
		free(k);
		fuse_reply_err(req, k ? volume_errno(&e) : ENOMEM);
		return;
	}
	ops[0].verb = FS_LOCK_TEST;
	ops[0].ino = save_id(m, inode_of(fi)->ino);
	ops[1] = ops[0];
	ops[1].mode = F_RDLCK;
	k->req = req;
	k->op = ops[0];
	if (volume_start(m->volume, ops, 2, VOLUME_NEWEST, tested, k, &e))
		tested(k, e.code, NULL, 0, &e);
}

/* --- closing --- */

struct release {
	void (*then)(void *ctx);
	void *ctx;
};

static void given_back(void *ctx, int status, const struct fs_reply *replies, size_t n,
		       const struct err *why)
{
	struct release *r = ctx;

	/* If it failed, the end of the session gives them back. */
	(void)status;
	(void)replies;
	(void)n;
	(void)why;
	r->then(r->ctx);
	free(r);
}

void locks_release(struct inode *i, uint64_t owner, bool flock, void (*then)(void *ctx), void *ctx)
{
	struct mount *m = i->mount;
	struct fs_op op = {.verb = FS_LOCK,
			   .mode = F_UNLCK,
			   .number = owner,
			   .session = drop_owner(i, owner, flock)};
	struct release *r = op.session ? malloc(sizeof *r) : NULL;

	if (!r) {
		then(ctx);
		return;
	}
	*r = (struct release){then, ctx};
	op.flags = flock ? FS_FLOCK : 0;
	op.ino = inode_id(m, i->ino);
	if (volume_start(m->volume, &op, 1, 0, given_back, r, NULL))
		given_back(r, ERR_CLOSED, NULL, 0, NULL);
}

void locks_operations(struct fuse_lowlevel_ops *ops)
{
	ops->getlk = op_getlk;
	ops->setlk = op_setlk;
	ops->flock = op_flock;
}
