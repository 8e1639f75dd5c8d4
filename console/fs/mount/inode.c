#include "console/fs/mount/inode.h"

#include "common/clock.h"
#include "console/fs/mount/pages.h"

#include <stdlib.h>
#include <time.h>

static struct inode **slot_of(struct mount *m, uint64_t ino)
{
	return &m->slots[ino % MOUNT_INODE_SLOTS];
}

static struct inode *make_inode(struct mount *m, uint64_t ino)
{
	struct inode *i = calloc(1, sizeof *i);

	if (!i)
		return NULL;
	i->ino = i->id = ino;
	i->mount = m;
	i->uncached_from = i->padded_from = UINT64_MAX;
	pthread_mutex_init(&i->lock, NULL);
	return i;
}

struct inode *inode_get(struct mount *m, uint64_t ino, bool make)
{
	struct inode **slot = slot_of(m, ino);

	pthread_mutex_lock(&m->table_lock);
	struct inode *i = *slot;
	while (i && i->ino != ino)
		i = i->next;
	if (!i && make) {
		i = make_inode(m, ino);
		if (i) {
			i->next = *slot;
			*slot = i;
		}
	}
	if (i)
		i->refs++;
	pthread_mutex_unlock(&m->table_lock);
	return i;
}

struct inode *inode_ref(struct inode *i)
{
	pthread_mutex_lock(&i->mount->table_lock);
	i->refs++;
	pthread_mutex_unlock(&i->mount->table_lock);
	return i;
}

void inode_put(struct inode *i)
{
	struct mount *m = i->mount;

	pthread_mutex_lock(&m->table_lock);
	bool last = --i->refs == 0;
	if (last) {
		struct inode **at = slot_of(m, i->ino);
		while (*at != i)
			at = &(*at)->next;
		*at = i->next;
	}
	pthread_mutex_unlock(&m->table_lock);
	if (!last)
		return;
	extents_done(&i->extents);
	bunch_unref(i->filling);
	pthread_mutex_destroy(&i->lock);
	free(i);
}

struct inode *inode_next(struct mount *m, size_t slot, struct inode *take_inode)
{
	pthread_mutex_lock(&m->table_lock);
	struct inode *i = take_inode ? take_inode->next : m->slots[slot];
	if (i)
		i->refs++;
	pthread_mutex_unlock(&m->table_lock);
	if (take_inode)
		inode_put(take_inode);
	return i;
}

void inode_date_change(struct mount *m, uint64_t ino)
{
	m->changed_us[ino % MOUNT_DATES] = m->used_us[ino % MOUNT_DATES] = clock_mono_us();
}

void inode_date_use(struct mount *m, uint64_t ino)
{
	m->used_us[ino % MOUNT_DATES] = clock_mono_us();
}

bool inode_changed_since(struct mount *m, uint64_t ino, uint64_t asked_us)
{
	return m->changed_us[ino % MOUNT_DATES] >= asked_us;
}

bool inode_used_since(struct mount *m, uint64_t ino, uint64_t asked_us)
{
	return m->used_us[ino % MOUNT_DATES] >= asked_us;
}

bool inode_is_saved(const struct inode *i)
{
	return i->saved == i->changes;
}

bool inode_has_appends(const struct inode *i)
{
	return i->appending && !inode_is_saved(i);
}

double inode_fresh_s(const struct inode *i)
{
	uint64_t now_us = clock_mono_us(), until_us = i->asked_us + MOUNT_FRESH_US;

	if (i->gone || i->making.open)
		return MOUNT_FRESH_US / 1e6;
	return i->asked_us && now_us < until_us ? (double)(until_us - now_us) / 1e6 : 0;
}

void inode_changed(struct inode *i, uint64_t session)
{
	struct mount *m = i->mount;

	i->changes++;
	if (i->unsaved_at)
		return;
	i->session = session;
	i->since_ms = clock_mono_ms();
	pthread_mutex_lock(&m->table_lock);
	i->refs++;
	i->next_unsaved = m->unsaved;
	i->unsaved_at = &m->unsaved;
	if (m->unsaved)
		m->unsaved->unsaved_at = &i->next_unsaved;
	m->unsaved = i;
	if (!m->ticking)
		pthread_cond_signal(&m->tick);
	pthread_mutex_unlock(&m->table_lock);
}

/* --- what the cluster says --- */

static bool is_newer(const struct fs_attr *a, const struct fs_attr *than)
{
	return a->generation != than->generation ? a->generation > than->generation
						 : a->ctime_ns > than->ctime_ns;
}

enum learned inode_learn(struct inode *i, const struct fs_attr *attr, uint64_t asked_us)
{
	bool same = i->learned_us && attr->generation == i->cluster.generation &&
		    attr->ctime_ns == i->cluster.ctime_ns;

	if (!i->learned_us && inode_changed_since(i->mount, i->ino, asked_us))
		return LEARN_NEVER;
	/* Versions are compared only if the request overlapped the previous answer. A later request
	 * always wins, since a restore sets generations and times back. */
	if (same || (i->learned_us >= asked_us && !is_newer(attr, &i->cluster))) {
		if (asked_us > i->asked_us && (i->asked_us || asked_us > i->learned_us))
			i->asked_us = asked_us;
		if (!i->gone || i->learned_us >= asked_us)
			return LEARNED;
	}
	if (i->busy)
		return LEARN_LATER;
	inode_adopt(i, attr, asked_us, false);
	return LEARNED;
}

void inode_adopt(struct inode *i, const struct fs_attr *attr, uint64_t asked_us, bool own)
{
	if (own)
		pages_follow(i, attr);
	else if (i->gone || pages_version(attr) != pages_version(&i->cluster))
		inode_forget_map(i);
	if (!own && i->handles && attr->size > i->cluster.size) {
		i->extended++;
		if (i->cluster.size < i->padded_from)
			i->padded_from = i->cluster.size;
	}
	if (attr->stored == 0) {
		i->known_from = 0;
		i->known_to = UINT64_MAX;
	}
	i->gone = false;
	i->cluster = *attr;
	i->asked_us = asked_us;
	i->learned_us = clock_mono_us();
	inode_project(i);
}

/* Returns how many bytes are unsaved. */
static uint64_t project_extents(struct inode *i)
{
	uint64_t bytes = 0;

	for (size_t k = 0; k < i->extents.n; k++) {
		struct extent *x = &i->extents.all[k];
		if (x->state == EXTENT_CLEAN)
			continue;
		if (i->appending)
			x->offset = i->cluster.size + bytes;
		if (x->offset + x->length > i->attr.size)
			i->attr.size = x->offset + x->length;
		bytes += x->length;
	}
	return bytes;
}

void inode_project(struct inode *i)
{
	struct fs_attr old = i->attr, *a = &i->attr;

	*a = i->cluster;
	a->ino = i->ino;
	if (inode_is_saved(i))
		return;
	uint64_t bytes = project_extents(i);
	a->stored = a->stored + bytes < a->size ? a->stored + bytes : a->size;
	if (old.ctime_ns > a->ctime_ns)
		a->ctime_ns = old.ctime_ns;
	if (bytes || i->set & FS_HAS_MTIME)
		a->mtime_ns = old.mtime_ns;
	if (i->unprivileged)
		a->mode = fs_without_setuid(a->mode);
	if (i->set & FS_HAS_MODE)
		a->mode = old.mode;
	if (i->set & FS_HAS_UID)
		a->uid = old.uid;
	if (i->set & FS_HAS_GID)
		a->gid = old.gid;
	if (i->set & FS_HAS_ATIME)
		a->atime_ns = old.atime_ns;
}

void inode_doubt(struct inode *i)
{
	i->asked_us = 0;
	if (i->learned_us)
		i->learned_us = clock_mono_us();
}

void inode_forget_map(struct inode *i)
{
	extents_drop(&i->extents, 1u << EXTENT_CLEAN);
	i->known_from = i->known_to = 0;
}

void inode_is_gone(struct inode *i)
{
	i->gone = true;
	i->cluster.nlink = i->attr.nlink = 0;
	i->learned_us = clock_mono_us();
}

int64_t inode_now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

void inode_ready(struct inode_waiter *w, int error, struct inode_waiter **ready)
{
	w->error = error;
	w->next = *ready;
	*ready = w;
}

void inode_tell(struct inode_waiter *ready)
{
	while (ready) {
		struct inode_waiter *next = ready->next;
		ready->done(ready);
		ready = next;
	}
}
