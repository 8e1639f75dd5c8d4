#include "console/fs/mount/dirs.h"

#include "common/clock.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

struct cached_dir {
	uint64_t ino; /* 0: unused */
	uint64_t used;
	uint64_t base;	 /* all changes up to this generation are known */
	uint64_t later;	 /* bit n: base + 1 + n too */
	uint64_t top_us; /* when the newest of them was asked for */
	uint64_t good_us;
	struct fs_attr attr;
	bool whole;	 /* all names are in `names` */
	uint64_t *names; /* hashes, open addressing; 0: free, 1: removed */
	uint32_t names_n, taken, room;
};

struct dirs {
	pthread_mutex_t lock;
	struct inode *making;
	uint64_t uses;
	struct cached_dir known[DIRS_MAX];
};

struct dirs *dirs_new(void)
{
	struct dirs *f = calloc(1, sizeof *f);

	if (f)
		pthread_mutex_init(&f->lock, NULL);
	return f;
}

static struct cached_dir *find(struct dirs *f, uint64_t ino)
{
	for (size_t n = 0; n < DIRS_MAX; n++) {
		if (f->known[n].ino == ino) {
			f->known[n].used = ++f->uses;
			return &f->known[n];
		}
	}
	return NULL;
}

/* --- names that are being made --- */

void dirs_making(struct mount *m, struct inode *i)
{
	struct dirs *f = m->dirs;

	pthread_mutex_lock(&f->lock);
	struct cached_dir *k = find(f, i->making.parent);
	if (k)
		k->attr.mtime_ns = k->attr.ctime_ns = i->attr.ctime_ns;
	i->making.open = true;
	i->making.since_us = clock_mono_us();
	i->making.next = f->making;
	f->making = i;
	pthread_mutex_unlock(&f->lock);
}

void dirs_made(struct mount *m, struct inode *i)
{
	struct dirs *f = m->dirs;

	pthread_mutex_lock(&f->lock);
	for (struct inode **at = &f->making; *at; at = &(*at)->making.next) {
		if (*at == i) {
			*at = i->making.next;
			break;
		}
	}
	i->making.open = false;
	pthread_mutex_unlock(&f->lock);
}

static bool is_wanted(const struct pending_create *k, uint64_t parent, const char *name,
		      uint64_t before_us)
{
	return k->since_us <= before_us && (!parent || k->parent == parent) &&
	       (!name || strcmp(k->name, name) == 0);
}

struct inode *dirs_find_making(struct mount *m, uint64_t parent, const char *name,
			       uint64_t before_us)
{
	struct dirs *f = m->dirs;

	pthread_mutex_lock(&f->lock);
	struct inode *i = f->making;
	while (i && !is_wanted(&i->making, parent, name, before_us))
		i = i->making.next;
	if (i)
		inode_ref(i);
	pthread_mutex_unlock(&f->lock);
	return i;
}

/* --- whole directories --- */

static uint64_t hash_name(struct slice name, uint64_t seed)
{
	uint64_t hash = XXH3_64bits_withSeed(name.p, name.n, seed);

	return hash > 1 ? hash : 2;
}

static void forget(struct cached_dir *k)
{
	free(k->names);
	*k = (struct cached_dir){0};
}

static size_t place_of(const struct cached_dir *k, uint64_t hash)
{
	size_t at = hash & (k->room - 1);

	while (k->names[at] && k->names[at] != hash)
		at = (at + 1) & (k->room - 1);
	return at;
}

/* Doubles the table, without those that were removed. */
static bool widen(struct cached_dir *k)
{
	struct cached_dir wider = *k;

	wider.room = 64;
	while (wider.room < k->names_n * 4)
		wider.room *= 2;
	wider.names = calloc(wider.room, sizeof *wider.names);
	if (!wider.names)
		return false;
	for (uint32_t n = 0; n < k->room; n++)
		if (k->names[n] > 1)
			wider.names[place_of(&wider, k->names[n])] = k->names[n];
	wider.taken = k->names_n;
	free(k->names);
	*k = wider;
	return true;
}

static bool add_name(struct cached_dir *k, uint64_t hash)
{
	if ((k->taken + 1) * 2 > k->room && (k->names_n >= DIRS_NAMES_MAX || !widen(k)))
		return false;
	size_t at = place_of(k, hash);
	if (k->names[at])
		return true;
	k->names[at] = hash;
	k->names_n++;
	k->taken++;
	return true;
}

/* This mount has caused directory->generation. false: others have changed the directory, too. */
static bool count_own(struct cached_dir *k, const struct fs_attr *directory, uint64_t asked_us)
{
	uint64_t generation = directory->generation;

	if (generation <= k->base || generation > k->base + 64)
		return false;
	k->later |= UINT64_C(1) << (generation - k->base - 1);
	if (generation > k->attr.generation)
		k->attr = *directory;
	if (asked_us > k->top_us)
		k->top_us = asked_us;
	while (k->later & 1) {
		k->later >>= 1;
		k->base++;
	}
	if (k->later == 0)
		k->good_us = k->top_us;
	return true;
}

/* Starts a new cache entry for the directory, evicting the least recently used one if necessary. */
static struct cached_dir *begin(struct dirs *f, const struct fs_attr *directory, uint64_t asked_us)
{
	struct cached_dir *k = find(f, directory->ino);

	for (size_t n = 0; !k && n < DIRS_MAX; n++)
		if (!f->known[n].ino)
			k = &f->known[n];
	if (!k) {
		k = f->known;
		for (size_t n = 1; n < DIRS_MAX; n++)
			if (f->known[n].used < k->used)
				k = &f->known[n];
	}
	forget(k);
	k->ino = directory->ino;
	k->used = ++f->uses;
	k->base = directory->generation;
	k->attr = *directory;
	k->good_us = k->top_us = asked_us;
	return k;
}

void dirs_know(struct mount *m, const struct fs_attr *directory, const struct slice *names,
	       size_t names_n, uint64_t asked_us)
{
	struct dirs *f = m->dirs;

	pthread_mutex_lock(&f->lock);
	struct cached_dir *k = find(f, directory->ino);
	/* Ignore a listing that is older than the cached generation. */
	if (!k || k->attr.generation <= directory->generation) {
		k = begin(f, directory, asked_us);
		k->whole = true;
		for (size_t n = 0; n < names_n && k->whole; n++)
			k->whole = add_name(k, hash_name(names[n], directory->ino));
	}
	pthread_mutex_unlock(&f->lock);
}

static void remove_name(struct cached_dir *k, uint64_t hash)
{
	size_t at = k->room ? place_of(k, hash) : 0;

	if (!k->room || !k->names[at])
		return;
	k->names[at] = 1;
	k->names_n--;
}

void dirs_date_name(struct mount *m, uint64_t ino, const char *name)
{
	inode_date_use(m, hash_name(slice_str(name), ino));
}

bool dirs_name_changed_since(struct mount *m, uint64_t ino, const char *name, uint64_t asked_us)
{
	return inode_used_since(m, hash_name(slice_str(name), ino), asked_us);
}

void dirs_changed(struct mount *m, const struct fs_attr *directory, const char *went,
		  const char *came, uint64_t asked_us)
{
	struct dirs *f = m->dirs;

	inode_date_change(m, directory->ino);
	if (went)
		dirs_date_name(m, directory->ino, went);
	if (came)
		dirs_date_name(m, directory->ino, came);
	pthread_mutex_lock(&f->lock);
	struct cached_dir *k = find(f, directory->ino);
	if (!k || !count_own(k, directory, asked_us))
		k = begin(f, directory, asked_us);
	if (k->whole && went)
		remove_name(k, hash_name(slice_str(went), directory->ino));
	if (k->whole && came)
		k->whole = add_name(k, hash_name(slice_str(came), directory->ino));
	pthread_mutex_unlock(&f->lock);
}

bool dirs_seen(struct mount *m, const struct fs_attr *directory, uint64_t asked_us)
{
	struct dirs *f = m->dirs;

	pthread_mutex_lock(&f->lock);
	struct cached_dir *k = find(f, directory->ino);
	bool same = k && directory->generation == k->base && !k->later;
	if (same && directory->ctime_ns >= k->attr.ctime_ns)
		k->attr = *directory;
	if (same && asked_us > k->good_us)
		k->good_us = asked_us;
	/* A newer generation makes the entry unconfirmed. If a pending change of this mount has
	 * caused it, the response to that change confirms the entry again. */
	if (k && directory->generation > k->attr.generation)
		k->good_us = 0;
	pthread_mutex_unlock(&f->lock);
	return same;
}

void dirs_forget(struct mount *m, uint64_t ino)
{
	struct dirs *f = m->dirs;

	pthread_mutex_lock(&f->lock);
	struct cached_dir *k = find(f, ino);
	if (k)
		forget(k);
	pthread_mutex_unlock(&f->lock);
}

uint64_t dirs_attr(struct mount *m, uint64_t ino, struct fs_attr *ret_attr)
{
	struct dirs *f = m->dirs;

	pthread_mutex_lock(&f->lock);
	struct cached_dir *k = find(f, ino);
	uint64_t good_us = k ? k->good_us : 0;
	if (k)
		*ret_attr = k->attr;
	pthread_mutex_unlock(&f->lock);
	return good_us;
}

bool dirs_lacks(struct mount *m, uint64_t ino, const char *name)
{
	struct dirs *f = m->dirs;

	pthread_mutex_lock(&f->lock);
	struct cached_dir *k = find(f, ino);
	bool lacks = k && k->whole && k->good_us && !k->later &&
		     (!k->room || !k->names[place_of(k, hash_name(slice_str(name), ino))]);
	pthread_mutex_unlock(&f->lock);
	return lacks;
}
