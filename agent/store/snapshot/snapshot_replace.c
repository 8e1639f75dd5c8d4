/* Creates a store from a snapshot: prepares the directory and moves the store to it. */
#include "agent/store/namespace/state.h"
#include "agent/store/snapshot/snapshot.h"
#include "agent/store/sqlite/reseal.h"
#include "common/array.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int adopt_file(const char *dir, const struct disk *d, const struct store_options *o,
		      const struct manifest_file *want, struct err *e)
{
	char path[STORE_PATH_MAX];
	struct disk_file *f = NULL;
	uint64_t bytes = 0;

	namespace_path(dir, want->ns, path, sizeof path);
	int code = d->open(d->ctx, path, DISK_READ, &f, e);
	if (code == ERR_NOT_FOUND)
		return err_set(e, ERR_CORRUPT, "%s is in the snapshot's manifest but is missing",
			       path);
	if (!code)
		code = d->size(f, &bytes, e);
	if (!code && bytes != want->bytes)
		code = err_set(e, ERR_CORRUPT,
			       "%s has %llu bytes, the snapshot's manifest says %llu", path,
			       (unsigned long long)bytes, (unsigned long long)want->bytes);
	d->close(f);
	if (!code)
		code = reseal_in_wal_mode(path, d, e);
	return code || o->checksums ? code : reseal_file(path, d, o->vfs, e);
}

/* Names of files that a store would use as its own. */
struct strays {
	const struct manifest *m;
	char (*names)[256]; /* the limit of file systems */
	size_t n;
};

static bool is_stray(const struct manifest *m, const char *name)
{
	uint64_t id;

	if (strncmp(name, "ns-", 3) != 0)
		return false;
	return !namespace_of_name(name, &id) || !manifest_find(m, id);
}

static int note_stray(void *ctx, const char *name, struct err *e)
{
	struct strays *all = ctx;

	if (!is_stray(all->m, name) || strlen(name) >= sizeof all->names[0])
		return 0;
	if (!ARRAY_GROW(all->names, all->n))
		return err_set(e, ERR_NOMEM, "no memory to list a directory");
	strcpy(all->names[all->n++], name);
	return 0;
}

/* Removes files that are not in the manifest. SQLite would apply a leftover WAL to a file to which
 * it does not belong. */
static int remove_strays(const char *dir, const struct disk *d, const struct manifest *m,
			 struct err *e)
{
	struct strays all = {.m = m};
	char path[STORE_PATH_MAX];
	int code = d->list(d->ctx, dir, note_stray, &all, e);

	for (size_t i = 0; i < all.n && !code; i++) {
		snprintf(path, sizeof path, "%s/%s", dir, all.names[i]);
		code = d->unlink(d->ctx, path, e);
	}
	free(all.names);
	return code;
}

int store_snapshot_adopt(const char *dir, const struct store_options *o, const struct manifest *m,
			 struct err *e)
{
	const struct disk *d = o->disk ? o->disk : disk_real();
	struct err local = {0};
	int code = 0;

	e = e ? e : &local;
	if (strlen(dir) > STORE_PATH_MAX - 64)
		return err_set(e, ERR_LIMIT, "the directory name is too long");
	if (m->group != o->group)
		return err_set(e, ERR_CORRUPT, "the snapshot in %s is for group %u, not %u", dir,
			       m->group, o->group);
	/* This comes first, because group.db distinguishes a store's directory from a snapshot. */
	code = group_meta_adopt(dir, o->vfs, o->group, m->index, m->dropped, m->dropped_n, e);
	if (!code)
		code = remove_strays(dir, d, m, e);
	for (size_t i = 0; i < m->files_n && !code; i++)
		code = adopt_file(dir, d, o, &m->files[i], e);
	if (!code)
		code = d->sync_dir(d->ctx, dir, e);
	return code;
}

/* --- moving --- */

struct found_namespaces {
	struct store *s;
	uint64_t *ids;
	size_t n;
};

static int note_file(void *ctx, const char *name, struct err *e)
{
	struct found_namespaces *all = ctx;
	struct namespace *ns;
	uint64_t id;

	if (!namespace_of_name(name, &id))
		return 0;
	if (!ARRAY_GROW(all->ids, all->n))
		return err_set(e, ERR_NOMEM, "no memory for a namespace");
	all->ids[all->n++] = id;
	/* Done now, so that nothing can fail later. Without a file it is empty and not listed. */
	return state_obtain(all->s, id, &ns, e);
}

/* Resets everything that was read from the namespace's old file. */
static void begin_anew(struct namespace *ns)
{
	namespace_rollback(ns);
	ns->applied = ns->flushed = ns->term = ns->hlc_us = 0;
	ns->defined = ns->defined_flushed = 0;
	ns->speculative = 0;
	ns->has_file = false;
	ns->dirty_from = UINT64_MAX;
	ns->flushes = ns->synced = 0;
	ns->wal_bytes = ns->data_bytes = 0;
	ns->committed = ns->durable = 0;
	damage_forget(ns);
	ns->dropped = group_meta_is_dropped(&ns->store->meta, ns->id);
}

static int by_id(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return *x < *y ? -1 : *x > *y;
}

/* Assigns the files found to the namespaces. One that was dropped in the meantime loses its
 * file. */
static void take_file(struct namespace *ns, const struct found_namespaces *all)
{
	if (!all->n || !bsearch(&ns->id, all->ids, all->n, sizeof *all->ids, by_id))
		return;
	if (ns->dropped) {
		files_delete(ns->store, ns->id);
		return;
	}
	ns->has_file = true;
	ns->copy.lacks_checksums = ns->next_lacks_checksums;
	ns->flushes = 1; /* the next checkpoint then checks its size */
}

/* Leaves the old directory as it is; the contents of its WALs are no longer needed in its files. */
static void close_old(struct namespace *ns)
{
	namespace_hooks.stop_worker(ns);
	namespace_hooks.end_transactions(ns, "this node's data was replaced by a snapshot");
	if (ns->open)
		connection_keep_wal(&ns->connection);
	namespace_close(ns);
}

static void move(struct store *s, char *take_dir, uint64_t durable,
		 const struct found_namespaces *all)
{
	char *before = s->dir;

	state_leave_snapshots(s);
	for (size_t i = 0; i < s->namespaces_n; i++)
		close_old(s->namespaces[i]);
	pthread_mutex_lock(&s->lock);
	s->dir = take_dir;
	s->o.dir = s->dir;
	s->applied = s->durable = durable;
	for (size_t i = 0; i < s->namespaces_n; i++) {
		begin_anew(s->namespaces[i]);
		take_file(s->namespaces[i], all);
	}
	journal_clear(&s->journal, durable);
	for (size_t i = 0; i < DEFINED_SLOTS; i++)
		atomic_store(&s->defined[i], durable);
	pthread_mutex_unlock(&s->lock);
	for (size_t i = 0; i < s->namespaces_n; i++)
		namespace_hooks.stop_worker(
			s->namespaces[i]); /* a worker started meanwhile has the old file open */
	free(before);
}

/* Before the move, since readers open the files by themselves. */
static int open_derived(struct store *s, const char *dir, const struct found_namespaces *all,
			struct err *e)
{
	int code = 0;

	for (size_t i = 0; i < all->n && !code; i++) {
		char path[STORE_PATH_MAX], suspended[DERIVED_NAME_BYTES] = "";
		struct namespace *ns = state_find(s, all->ids[i]);
		if (!ns)
			continue;
		namespace_path(dir, ns->id, path, sizeof path);
		ns->next_lacks_checksums = reseal_lacks_space(path, s->disk);
		code = derived_open_file(path, s->vfs, ns->id, suspended, e);
		pthread_mutex_lock(&s->lock);
		strcpy(ns->suspended, suspended);
		pthread_mutex_unlock(&s->lock);
	}
	return code;
}

int store_replace(struct store *s, const char *dir, struct err *e)
{
	struct found_namespaces all = {.s = s};
	struct err local = {0};
	uint64_t durable = 0;
	char *copy;
	int code;

	e = e ? e : &local;
	if (store_speculative(s))
		return err_set(e, ERR_BUSY, "batches are waiting for consensus");
	if (strlen(dir) > STORE_PATH_MAX - 64)
		return err_set(e, ERR_LIMIT, "the directory name is too long");
	copy = strdup(dir);
	if (!copy)
		return err_set(e, ERR_NOMEM, "no memory for a directory name");
	pthread_mutex_lock(&s->checkpointing);
	pthread_mutex_lock(&s->saving);
	code = s->disk->list(s->disk->ctx, dir, note_file, &all, e);
	if (!code)
		code = open_derived(s, dir, &all, e);
	if (!code)
		code = group_meta_move(&s->meta, dir, s->vfs, s->o.group, &durable, e);
	if (!code) {
		if (all.n)
			qsort(all.ids, all.n, sizeof *all.ids, by_id);
		move(s, copy, durable, &all);
	}
	pthread_mutex_unlock(&s->saving);
	pthread_mutex_unlock(&s->checkpointing);
	free(all.ids);
	if (code)
		free(copy);
	return code;
}
