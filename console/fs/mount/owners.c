#include "console/fs/mount/owners.h"

#include <stdlib.h>

static bool is_named(const struct owner *o, const struct fs_op *lock)
{
	return o->number == lock->number && o->flock == !!(lock->flags & FS_FLOCK);
}

struct owner *owners_note(struct handle *h, const struct fs_op *lock, pid_t process)
{
	struct inode *i = h->inode;
	struct owner *o = i->owners;

	while (o && !(o->handle == h && is_named(o, lock)))
		o = o->next;
	if (!o && (o = malloc(sizeof *o))) {
		*o = (struct owner){.next = i->owners,
				    .handle = h,
				    .number = lock->number,
				    .flock = lock->flags & FS_FLOCK,
				    .process = process};
		i->owners = o;
	}
	return o;
}

static void widen(struct owner *o, uint64_t from, uint64_t to)
{
	if (!o->to || from < o->from)
		o->from = from;
	if (to > o->to)
		o->to = to;
}

static void narrow(struct owner *o, uint64_t from, uint64_t to)
{
	if (from <= o->from && to > o->from)
		o->from = to;
	if (to >= o->to && from < o->to)
		o->to = from;
	if (o->from >= o->to) {
		o->from = o->to = 0;
		o->exclusive = false;
	}
}

static void update_session(struct inode *i, uint64_t session)
{
	i->lock_session = 0;
	for (const struct owner *o = i->owners; o; o = o->next)
		if (o->to)
			i->lock_session = session;
}

void owners_change(struct handle *h, const struct fs_op *lock)
{
	uint64_t to = lock->length ? lock->offset + lock->length : UINT64_MAX;

	for (struct owner *o = h->inode->owners; o; o = o->next) {
		if (is_named(o, lock) && lock->mode == F_UNLCK) {
			narrow(o, lock->offset, to);
		} else if (is_named(o, lock) && o->handle == h) {
			widen(o, lock->offset, to);
			o->exclusive |= lock->mode == F_WRLCK;
		}
	}
	update_session(h->inode, lock->session);
}

struct owner *owners_find(const struct inode *i, uint64_t number, bool flock)
{
	struct owner *o = i->owners;

	while (o && !(o->to && o->number == number && o->flock == flock))
		o = o->next;
	return o;
}

bool owners_had_exclusive(const struct inode *i, const struct fs_op *lock)
{
	for (const struct owner *o = i->owners; o; o = o->next)
		if (o->exclusive && is_named(o, lock))
			return true;
	return false;
}

bool owners_take(struct handle *h, struct fs_op *ret_unlock)
{
	struct inode *i = h->inode;

	for (struct owner **at = &i->owners; *at;) {
		struct owner o = **at;
		if (o.handle != h) {
			at = &(*at)->next;
			continue;
		}
		free(*at);
		*at = o.next;
		if (!o.to)
			continue;
		*ret_unlock = (struct fs_op){.verb = FS_LOCK,
					     .mode = F_UNLCK,
					     .flags = o.flock ? FS_FLOCK : 0,
					     .number = o.number,
					     .session = i->lock_session};
		/* The kernel may have reused the owner number for a new open file description. That
		 * owner then inherits the range, since an unlock would release its locks too. */
		struct owner *heir = i->owners;
		while (heir && !is_named(heir, ret_unlock))
			heir = heir->next;
		if (heir) {
			widen(heir, o.from, o.to);
			continue;
		}
		update_session(i, i->lock_session);
		return true;
	}
	return false;
}

void owners_lose(struct inode *i)
{
	for (struct owner *o = i->owners; o; o = o->next) {
		o->handle->lost_lock |= o->to != 0;
		narrow(o, 0, UINT64_MAX);
	}
	i->lock_session = 0;
	i->locks_lost++;
}
