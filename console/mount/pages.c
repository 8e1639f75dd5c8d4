#include "console/mount/pages.h"

#include <stdlib.h>
#include <unistd.h>

#define READS_POLL_US 200
#define READS_POLLS 5000

struct drop {
	struct drop *next;
	struct inode *inode;
	uint64_t from;
	struct waiting *waiting;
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

bool pages_drop(struct inode *i, uint64_t from, struct waiting *w)
{
	struct pages *p = i->mount->pages;
	struct drop *d = malloc(sizeof *d);

	if (!d)
		return false;
	*d = (struct drop){.inode = inode_ref(i), .from = from, .waiting = w};
	i->dropping++;
	pthread_mutex_lock(&p->lock);
	*p->last = d;
	p->last = &d->next;
	pthread_cond_signal(&p->cond);
	pthread_mutex_unlock(&p->lock);
	return true;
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

static void drop(struct drop *take_drop)
{
	struct inode *i = take_drop->inode;
	struct waiting *w = take_drop->waiting;

	await_reads(i);
	fuse_lowlevel_notify_inval_inode(i->mount->fuse, i->ino, (off_t)take_drop->from, 0);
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
