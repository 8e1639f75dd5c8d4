#include "console/fs/mount/pages.h"

#include "console/fs/mount/load.h"

#include <stdlib.h>
#include <unistd.h>

#define READS_POLL_US 200
#define READS_POLLS 5000

struct drop {
	struct drop *next;
	struct inode *inode;
	uint64_t from;
	bool extends;
	struct inode_waiter *waiting;
};

struct pages {
	pthread_mutex_t lock;
	pthread_cond_t cond;
	struct drop *first, **last;
	struct {
		uint64_t ino, version;
	} files[PAGES_FILES];
};

uint64_t pages_version(const struct fs_attr *attr)
{
	return attr->generation * UINT64_C(0x9e3779b97f4a7c15) + (uint64_t)attr->mtime_ns;
}

/* Returns whether the version was `from`; it becomes `to` in that case, or with `always`. */
static bool exchange(struct inode *i, uint64_t from, uint64_t to, bool always)
{
	struct pages *p = i->mount->pages;
	size_t at = i->ino % PAGES_FILES;

	pthread_mutex_lock(&p->lock);
	bool same = p->files[at].ino == i->ino && p->files[at].version == from;
	if (same || always) {
		p->files[at].ino = i->ino;
		p->files[at].version = to;
	}
	pthread_mutex_unlock(&p->lock);
	return same;
}

bool pages_revalidate(struct inode *i)
{
	uint64_t version = pages_version(&i->cluster);

	return exchange(i, version, version, true) && !i->dropping;
}

void pages_follow(struct inode *i, const struct fs_attr *attr)
{
	exchange(i, pages_version(&i->cluster), pages_version(attr), false);
}

static bool enqueue(struct inode *i, uint64_t from, bool extends, struct inode_waiter *w)
{
	struct pages *p = i->mount->pages;
	struct drop *d = malloc(sizeof *d);

	if (!d)
		return false;
	*d = (struct drop){.inode = inode_ref(i), .from = from, .extends = extends, .waiting = w};
	i->dropping++;
	pthread_mutex_lock(&p->lock);
	*p->last = d;
	p->last = &d->next;
	pthread_cond_signal(&p->cond);
	pthread_mutex_unlock(&p->lock);
	return true;
}

bool pages_drop(struct inode *i, uint64_t from, struct inode_waiter *w)
{
	return enqueue(i, from, false, w);
}

bool pages_extend(struct inode *i, uint64_t from, struct inode_waiter *w)
{
	return enqueue(i, from, true, w);
}

/* The kernel would wait for these reads too, but uninterruptibly: if the process were killed then,
 * it could never exit, and the reads would never end. */
static void await_reads(struct inode *i)
{
	pthread_mutex_lock(&i->lock);
	uint64_t begun = i->reads_begun;
	for (int n = 0; n < READS_POLLS && i->reads_ended < begun; n++) {
		pthread_mutex_unlock(&i->lock);
		usleep(READS_POLL_US);
		pthread_mutex_lock(&i->lock);
	}
	pthread_mutex_unlock(&i->lock);
}

static void invalidate(struct inode *i, uint64_t from)
{
	await_reads(i);
	fuse_lowlevel_notify_inval_inode(i->mount->fuse, i->ino, (off_t)from, 0);
}

/* Changes whenever the contents do. With the inode's lock. */
static uint64_t contents_version(const struct inode *i)
{
	return pages_version(&i->cluster) + i->changes;
}

/* If the byte cannot be read, the kernel learns the size from the next request for attributes. */
static void store_last_byte(struct inode *i, uint64_t size, uint64_t version)
{
	int value = load_byte(i, size - 1);
	uint8_t byte = (uint8_t)value;
	struct fuse_bufvec data = FUSE_BUFVEC_INIT(1);

	if (value < 0)
		return;
	data.buf[0].mem = &byte;
	await_reads(i);
	fuse_lowlevel_notify_store(i->mount->fuse, i->ino, (off_t)size - 1, &data, 0);
	pthread_mutex_lock(&i->lock);
	bool changed = contents_version(i) != version;
	i->uncached_from = UINT64_MAX;
	pthread_mutex_unlock(&i->lock);
	if (changed)
		invalidate(i, size - 1);
}

static void extend(struct inode *i, uint64_t from)
{
	pthread_mutex_lock(&i->lock);
	uint64_t padded_from = i->padded_from, extended = i->extended;
	uint64_t size = i->attr.size, version = contents_version(i);
	/* The kernel knows how far its own writes at fixed offsets reach. */
	bool grown = padded_from < size && (i->appending || size == i->cluster.size);
	pthread_mutex_unlock(&i->lock);
	if (padded_from < from)
		from = padded_from;
	if (from != UINT64_MAX)
		invalidate(i, from);
	if (grown)
		store_last_byte(i, size, version);
	pthread_mutex_lock(&i->lock);
	if (i->extended == extended)
		i->padded_from = UINT64_MAX;
	pthread_mutex_unlock(&i->lock);
}

static void drop(struct drop *take_drop)
{
	struct inode *i = take_drop->inode;
	struct inode_waiter *w = take_drop->waiting;

	(take_drop->extends ? extend : invalidate)(i, take_drop->from);
	free(take_drop);
	pthread_mutex_lock(&i->lock);
	i->dropping--;
	pthread_mutex_unlock(&i->lock);
	if (w)
		w->done(w);
	inode_put(i);
}

static void *run(void *ctx)
{
	struct pages *p = ctx;

	for (;;) {
		pthread_mutex_lock(&p->lock);
		while (!p->first)
			pthread_cond_wait(&p->cond, &p->lock);
		struct drop *d = p->first;
		p->first = d->next;
		if (!p->first)
			p->last = &p->first;
		pthread_mutex_unlock(&p->lock);
		drop(d);
	}
	return NULL;
}

int pages_start(struct mount *m, struct err *e)
{
	struct pages *p = calloc(1, sizeof *p);
	pthread_t thread;

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for the mount");
	pthread_mutex_init(&p->lock, NULL);
	pthread_cond_init(&p->cond, NULL);
	p->last = &p->first;
	m->pages = p;
	int rc = pthread_create(&thread, NULL, run, p);
	return rc ? err_sys(e, ERR_NOMEM, rc, "cannot start the page cache thread") : 0;
}
