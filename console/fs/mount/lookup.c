#include "console/fs/mount/lookup.h"

#include "common/clock.h"
#include "console/fs/mount/ask.h"
#include "console/fs/mount/dirs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <xxhash.h>

#define WALK_BEGINS 4 /* single lookups in a directory before prefetching begins */
#define AHEAD_LEAST 64
#define AHEAD_MOST 512
#define AHEAD_WAYS 8	  /* places that an entry can have */
#define AHEAD_PER_TRIP 64 /* entries that cost about as much as another request */

/* Names of a directory that are looked up one after the other. */
struct lookup_sequence {
	uint64_t directory, since_us;
	uint32_t found;	      /* by the cluster since then */
	uint32_t ahead, used; /* names that came with the last answer, and how many were wanted */
};

struct thread {
	pid_t id;
	uint64_t since_us; /* entries prefetched before this time are not used */
	struct mount_lookup last;
	struct lookup_sequence walk;
	uint64_t run_dir, run_until_us; /* it is creating files there */
};

struct lookups {
	pthread_mutex_t lock;
	struct thread threads[LOOKUP_THREADS];
	struct ahead {
		uint64_t key, asked_us;
		struct fs_attr attr;
	} ahead[LOOKUP_AHEAD];
};

struct lookups *lookup_new(void)
{
	struct lookups *l = calloc(1, sizeof *l);

	if (l)
		pthread_mutex_init(&l->lock, NULL);
	return l;
}

/* Takes the lock, which `leave` gives back. Threads without an id are never recognised. */
static struct thread *enter(struct mount *m, pid_t id)
{
	struct thread *t = &m->lookups->threads[(unsigned)id % LOOKUP_THREADS];

	pthread_mutex_lock(&m->lookups->lock);
	if (t->id != id || !id) {
		blob_unref(t->last.data);
		*t = (struct thread){.id = id};
	}
	return t;
}

static void leave(struct mount *m)
{
	pthread_mutex_unlock(&m->lookups->lock);
}

static void remember(struct thread *t, enum lookup_source source, uint64_t parent, const char *name,
		     uint64_t asked_us)
{
	blob_unref(t->last.data);
	t->last = (struct mount_lookup){.source = source, .parent = parent, .asked_us = asked_us};
	strcpy(t->last.name, name);
}

void lookup_last(struct mount *m, pid_t thread, bool take, struct mount_lookup *ret_lookup)
{
	struct thread *t = enter(m, thread);

	*ret_lookup = t->last;
	if (take) {
		if (t->last.source == LOOKUP_ASKED && t->last.attr.ino && t->walk.found)
			t->walk.found--; /* the lookup was not for a stat, so do not count it */
		t->last.source = LOOKUP_NONE;
		t->last.data = NULL;
	} else {
		ret_lookup->data = NULL;
	}
	leave(m);
	if (ret_lookup->source == LOOKUP_ASKED && ask_fresh_s(ret_lookup->asked_us) <= 0)
		ret_lookup->source = LOOKUP_NONE;
}

void lookup_created(struct mount *m, pid_t thread, uint64_t parent, uint64_t asked_us)
{
	uint64_t now_us = clock_mono_us(), run_us = now_us - asked_us;
	struct thread *t = enter(m, thread);

	t->run_dir = parent;
	t->run_until_us = now_us + (run_us < LOOKUP_RUN_MAX_US ? run_us : LOOKUP_RUN_MAX_US);
	leave(m);
}

void lookup_changed(struct mount *m, pid_t thread)
{
	enter(m, thread)->walk = (struct lookup_sequence){0};
	leave(m);
}

void lookup_forget(struct mount *m, pid_t thread)
{
	struct thread *t = enter(m, thread);

	t->since_us = clock_mono_us();
	t->run_until_us = 0;
	leave(m);
}

/* --- fetching ahead --- */

static uint64_t key_of(pid_t thread, uint64_t parent, struct slice name)
{
	return XXH3_64bits_withSeed(name.p, name.n, parent ^ (uint64_t)thread << 40);
}

/* The entry with this key, or else the oldest that it could replace. */
static struct ahead *place_of(struct lookups *l, uint64_t key)
{
	struct ahead *set = &l->ahead[key % (LOOKUP_AHEAD / AHEAD_WAYS) * AHEAD_WAYS],
		     *oldest = set;

	for (struct ahead *a = set; a < set + AHEAD_WAYS; a++) {
		if (a->key == key)
			return a;
		if (a->asked_us < oldest->asked_us)
			oldest = a;
	}
	return oldest;
}

void lookup_listed(struct mount *m, pid_t thread, uint64_t parent, struct slice entries,
		   uint64_t asked_us)
{
	struct rd r = rd_of(entries);
	struct fs_entry entry;

	enter(m, thread);
	while (thread && fs_entry_next(&r, &entry) && entry.has_attr) {
		uint64_t key = key_of(thread, parent, entry.name);
		*place_of(m->lookups, key) = (struct ahead){key, asked_us, entry.attr};
	}
	leave(m);
}

/* Answers a lookup from a prefetched entry, if there is a valid one. The reply updates the inode's
 * used_us, so each entry is used only once. */
static bool answer_ahead(fuse_req_t req, struct mount *m, uint64_t parent, const char *name)
{
	pid_t thread = fuse_req_ctx(req)->pid;
	uint64_t key = key_of(thread, parent, slice_str(name));
	struct thread *t = enter(m, thread);
	struct ahead found = *place_of(m->lookups, key);
	bool good = found.key == key && found.asked_us > t->since_us;

	if (good) {
		t->walk.used++;
		remember(t, LOOKUP_AHEAD_OF_TIME, parent, name, found.asked_us);
		t->last.attr = found.attr;
	}
	leave(m);
	struct inode *open = good ? inode_get(m, found.attr.ino, false) : NULL;
	if (open)
		inode_put(open);
	double fresh_s = ask_fresh_s(found.asked_us);
	if (!good || open || fresh_s <= 0 || inode_used_since(m, found.attr.ino, found.asked_us) ||
	    dirs_name_changed_since(m, parent, name, found.asked_us))
		return false;
	inode_date_use(m, found.attr.ino);
	struct fuse_entry_param entry = ask_entry_of(&found.attr, fresh_s);
	fuse_reply_entry(req, &entry);
	return true;
}

/* How many of the following names are worth asking for as well, 0 at first. */
static uint32_t count_ahead(struct mount *m, pid_t thread, uint64_t parent)
{
	struct lookup_sequence *w = &enter(m, thread)->walk;

	if (w->directory != parent || ask_fresh_s(w->since_us) <= 0 ||
	    w->used * AHEAD_PER_TRIP < w->ahead)
		*w = (struct lookup_sequence){.directory = parent, .since_us = clock_mono_us()};
	if (w->found + 1 >= WALK_BEGINS)
		w->ahead = !w->ahead		       ? AHEAD_LEAST
			   : w->ahead < AHEAD_MOST / 2 ? 2 * w->ahead
						       : AHEAD_MOST;
	w->used = 0;
	uint32_t ahead = w->ahead;
	leave(m);
	return ahead;
}

/* --- what this mount knows --- */

static bool answer_making(fuse_req_t req, struct mount *m, uint64_t parent, const char *name)
{
	struct inode *i = dirs_find_making(m, parent, name, UINT64_MAX);

	if (!i)
		return false;
	pthread_mutex_lock(&i->lock);
	struct fs_attr attr = i->attr;
	pthread_mutex_unlock(&i->lock);
	inode_put(i);
	struct thread *t = enter(m, fuse_req_ctx(req)->pid);
	remember(t, LOOKUP_KNOWN, parent, name, clock_mono_us());
	t->last.attr = attr;
	leave(m);
	struct fuse_entry_param entry = ask_entry_of(&attr, MOUNT_FRESH_US / 1e6);
	fuse_reply_entry(req, &entry);
	return true;
}

static bool answer_missing(fuse_req_t req, struct mount *m, uint64_t parent, const char *name)
{
	bool missing = dirs_lacks(m, parent, name);
	uint64_t now_us = clock_mono_us();
	struct thread *t = enter(m, fuse_req_ctx(req)->pid);

	missing = missing && t->run_dir == parent && now_us < t->run_until_us;
	if (missing)
		remember(t, LOOKUP_KNOWN, parent, name, now_us);
	leave(m);
	if (missing)
		fuse_reply_err(req, ENOENT);
	return missing;
}

/* --- asking --- */

/* Unless `session` is 0, the cluster also validates it, so that an open notices if it has ended. */
static void ask_name(struct mount_request *a, uint64_t session, uint32_t ahead)
{
	struct fs_op ops[2] = {
		{.verb = FS_FIND,
		 .ino = a->ino,
		 .name = slice_str(a->name),
		 .flags = FS_WITH_MAP,
		 .session = session},
		{.verb = FS_STAT, .ino = a->ino},
	};

	if (ahead) /* it gives the directory's attributes, too */
		ops[1] = (struct fs_op){.verb = FS_LIST,
					.ino = a->ino,
					.name = slice_str(a->name),
					.length = ahead,
					.flags = FS_ATTRS};
	ask_start(a, ops, 2);
}

static void answer_lookup(struct mount_request *a, int error, const struct fs_reply *r, size_t n)
{
	uint64_t asked_us = a->learning.asked_us;
	struct mount *m = a->mount;

	(void)n;
	if (error == ESTALE) {
		ask_name(a, 0, 0);
		return;
	}
	/* If the directory itself is gone, do not report the name as missing: the path may lead to
	 * another directory now. */
	if (error && (error != ENOENT || r[1].error)) {
		ask_fail(a, error);
		return;
	}
	if (r[1].has_attr)
		dirs_seen(m, &r[1].attr, asked_us);
	lookup_listed(m, a->caller.thread, a->ino, r[1].data, asked_us);
	struct thread *t = enter(m, a->caller.thread);
	remember(t, LOOKUP_ASKED, a->ino, a->name, asked_us);
	if (!error) {
		t->walk.found++;
		t->last.attr = r->attr;
		if (r->number || S_ISLNK(r->attr.mode))
			t->last.data = blob_new(r->data.p, r->data.n);
	}
	leave(m);
	if (error) {
		fuse_reply_err(a->req, ENOENT);
		return;
	}
	dirs_seen(m, &r->attr, asked_us);
	if (!ask_learn(a, r->attr.ino, &r->attr, NULL, ask_reply_entry))
		ask_name(a, 0, 0);
}

static void op_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct mount *m = fuse_req_userdata(req);

	if (strlen(name) > FS_NAME_MAX) {
		fuse_reply_err(req, ENAMETOOLONG);
		return;
	}
	if (answer_making(req, m, parent, name) || answer_missing(req, m, parent, name) ||
	    answer_ahead(req, m, parent, name))
		return;
	struct mount_request *a = ask_new(req, answer_lookup);
	if (!a)
		return;
	a->ino = parent;
	strcpy(a->name, name);
	ask_name(a, volume_last_session(m->volume), count_ahead(m, a->caller.thread, parent));
	ask_put(a);
}

void lookup_operations(struct fuse_lowlevel_ops *ops)
{
	ops->lookup = op_lookup;
}
