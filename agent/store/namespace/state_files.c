/* Finds, replaces and deletes the namespaces' files. */
#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/replacing.h"
#include "agent/store/sqlite/reseal.h"
#include "common/mark.h"

#include <stdio.h>
#include <string.h>

/* A complete copy, which is to replace the file and its WAL. */
#define NEW_SUFFIX ".new"

static void delete_files(struct store *s, uint64_t id, const char *const *endings)
{
	sqlite3_vfs *vfs = sqlite3_vfs_find(s->vfs);
	char path[STORE_PATH_MAX], file[STORE_PATH_MAX + 8];

	namespace_path(s->dir, id, path, sizeof path);
	for (; *endings && vfs; endings++) {
		snprintf(file, sizeof file, "%s%s", path, *endings);
		vfs->xDelete(vfs, file, **endings == 0);
	}
}

void files_delete(struct store *s, uint64_t id)
{
	delete_files(s, id, (const char *const[]){"", "-wal", "-shm", NULL});
}

/* The old WAL must be gone for good before the new file has the name. */
static int finish_replacing(struct store *s, uint64_t id, struct err *e)
{
	static const char *const endings[] = {"-wal", "-shm"};
	char path[STORE_PATH_MAX], file[STORE_PATH_MAX + 8];
	int code = 0;

	namespace_path(s->dir, id, path, sizeof path);
	for (size_t i = 0; i < 2 && (!code || code == ERR_NOT_FOUND); i++) {
		snprintf(file, sizeof file, "%s%s", path, endings[i]);
		code = s->disk->unlink(s->disk->ctx, file, e);
	}
	if (!code || code == ERR_NOT_FOUND)
		code = s->disk->sync_dir(s->disk->ctx, s->dir, e);
	snprintf(file, sizeof file, "%s" NEW_SUFFIX, path);
	return code ? code : s->disk->rename(s->disk->ctx, file, path, e);
}

/* Moves the old file to `dir`, the WAL first as in finish_replacing(). Errors are ignored: whatever
 * stays behind is deleted or overwritten afterwards. */
static void keep_old(struct store *s, uint64_t id, const char *dir)
{
	static const char *const endings[] = {"-wal", ""};
	char from[STORE_PATH_MAX + 8], to[STORE_PATH_MAX + 8];

	for (size_t i = 0; i < 2; i++) {
		namespace_path(s->dir, id, from, STORE_PATH_MAX);
		namespace_path(dir, id, to, STORE_PATH_MAX);
		s->disk->rename(s->disk->ctx, strcat(from, endings[i]), strcat(to, endings[i]),
				NULL);
	}
}

static bool is_empty(const struct disk *d, const char *path)
{
	struct disk_file *f = NULL;
	uint64_t bytes = 1;

	if (d->open(d->ctx, path, DISK_READ, &f, NULL) == 0)
		d->size(f, &bytes, NULL);
	d->close(f);
	return bytes == 0;
}

int files_replace(struct namespace *ns, const char *copy, const char *keep_dir, bool *ret_begun,
		  struct err *e)
{
	struct store *s = ns->store;
	char path[STORE_PATH_MAX + 8];

	namespace_path(s->dir, ns->id, path, STORE_PATH_MAX);
	strcat(path, NEW_SUFFIX);
	if ((!is_empty(s->disk, copy) && reseal_in_wal_mode(copy, s->disk, e)) ||
	    s->disk->rename(s->disk->ctx, copy, path, e))
		return e->code;
	*ret_begun = true;
	int code = s->disk->sync_dir(s->disk->ctx, s->dir, e);
	if (code)
		return code;
	connection_keep_wal(&ns->connection);
	namespace_close(ns);
	replacing_begin();
	if (keep_dir)
		keep_old(s, ns->id, keep_dir);
	code = finish_replacing(s, ns->id, e);
	replacing_end();
	pthread_mutex_lock(&s->lock);
	ns->flushes++; /* so the next checkpoint syncs the directory, and notes the size */
	ns->wal_bytes = 0;
	pthread_mutex_unlock(&s->lock);
	s->node.replaced(s->node.ctx);
	return code;
}

/* Completes or discards a replacement that the last process had begun. */
static int recover_replacing(struct store *s, uint64_t id, struct err *e)
{
	char path[STORE_PATH_MAX + 8];
	struct disk_file *f = NULL;

	delete_files(s, id, (const char *const[]){FILES_COPY_SUFFIX, FILES_REPAIR_SUFFIX, NULL});
	namespace_path(s->dir, id, path, STORE_PATH_MAX);
	strcat(path, NEW_SUFFIX);
	int code = s->disk->open(s->disk->ctx, path, DISK_READ, &f, e);
	s->disk->close(f);
	if (code)
		return code == ERR_NOT_FOUND ? 0 : code;
	return finish_replacing(s, id, e);
}

static int found_file(void *ctx, const char *found, struct err *e)
{
	struct store *s = ctx;
	const char *suffix = strstr(found, ".db.");
	char name[64];
	uint64_t id;
	struct namespace *ns;

	snprintf(name, sizeof name, "%.*s",
		 suffix ? (int)(suffix - found) + 3 : (int)sizeof name - 1, found);
	if (!namespace_of_name(name, &id))
		return 0;
	s->found_copies |= suffix != NULL;
	int code = state_obtain(s, id, &ns, e);
	if (!code && (!suffix || strcmp(suffix, ".db" NEW_SUFFIX) == 0)) {
		ns->has_file = true;
		/* Data that the previous process flushed may be only in the system's cache, so the
		 * first checkpoint must sync it before reporting anything as durable. */
		ns->flushes = 1;
	}
	return code;
}

static int reseal(struct store *s, const struct namespace *ns, struct err *e)
{
	char path[STORE_PATH_MAX];

	namespace_path(s->dir, ns->id, path, sizeof path);
	return s->o.checksums ? 0 : reseal_file(path, s->disk, s->vfs, e);
}

/* Also deletes the files of a namespace that was marked as dropped just before a crash. */
int state_scan(struct store *s, struct err *e)
{
	int code = s->disk->list(s->disk->ctx, s->dir, found_file, s, e);

	for (size_t i = 0; i < s->namespaces_n && !code; i++) {
		struct namespace *ns = s->namespaces[i];
		if (s->found_copies)
			code = recover_replacing(s, ns->id, e);
		if (!group_meta_is_dropped(&s->meta, ns->id)) {
			code = code ? code : reseal(s, ns, e);
			continue;
		}
		MARK(dropped_files_found_at_start);
		files_delete(s, ns->id);
		ns->dropped = true;
		ns->has_file = false;
		ns->flushes = 0;
	}
	return code ? code : damage_load(s, e);
}
