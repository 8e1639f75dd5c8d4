/* Finds and deletes the namespaces' files. */
#include "agent/store/state.h"
#include "common/mark.h"

#include <stdio.h>
#include <string.h>

void files_delete(struct store *s, uint64_t id)
{
	static const char *const endings[] = {"", "-wal", "-shm"};
	sqlite3_vfs *vfs = sqlite3_vfs_find(s->vfs);
	char path[STORE_PATH_MAX], file[STORE_PATH_MAX + 8];

	namespace_path(s->dir, id, path, sizeof path);
	for (size_t i = 0; i < 3; i++) {
		snprintf(file, sizeof file, "%s%s", path, endings[i]);
		if (vfs)
			vfs->xDelete(vfs, file, i == 0);
	}
}

static int found_file(void *ctx, const char *found, struct err *e)
{
	struct store *s = ctx;
	uint64_t id;
	struct namespace *ns;

	if (!namespace_of_name(found, &id))
		return 0;
	int code = state_obtain(s, id, &ns, e);
	if (!code) {
		ns->has_file = true;
		/* Data that the previous process flushed may be only in the system's cache, so the
		 * first checkpoint must sync it before reporting anything as durable. */
		ns->flushes = 1;
	}
	return code;
}

/* The process died after marking the namespace as dropped and before deleting it. */
int state_scan(struct store *s, struct err *e)
{
	int code = s->disk->list(s->disk->ctx, s->dir, found_file, s, e);

	for (size_t i = 0; i < s->namespaces_n && !code; i++) {
		struct namespace *ns = s->namespaces[i];
		if (!group_meta_is_dropped(&s->meta, ns->id))
			continue;
		MARK(dropped_files_found_at_start);
		files_delete(s, ns->id);
		ns->dropped = true;
		ns->has_file = false;
		ns->flushes = 0;
	}
	return code;
}

bool store_is_dropped(struct store *s, uint64_t id)
{
	return group_meta_is_dropped(&s->meta, id);
}

int store_mark_dropped(struct store *s, uint64_t id, struct err *e)
{
	return group_meta_drop(&s->meta, id, e);
}

int store_drop(struct store *s, uint64_t id, struct err *e)
{
	struct err local = {0};
	size_t kept = 0;
	int code = group_meta_drop(&s->meta, id, e ? e : &local);
	struct namespace *ns = state_find(s, id);

	if (code)
		return code;
	if (ns) {
		for (size_t i = 0; i < s->speculative_n; i++)
			if (s->speculative[i].ns != ns)
				s->speculative[kept++] = s->speculative[i];
		s->speculative_n = kept;
		if (s->unproposed == ns)
			s->unproposed = NULL;
		namespace_rollback(ns);
		namespace_close(ns);
		ns->speculative = 0;
		/* Stays in the list without a file, because other threads may be using it. */
		pthread_mutex_lock(&s->lock);
		ns->dropped = true;
		ns->has_file = false;
		ns->dirty_from = UINT64_MAX;
		ns->wal_bytes = ns->data_bytes = 0;
		pthread_mutex_unlock(&s->lock);
	}
	files_delete(s, id);
	return 0;
}

size_t store_namespaces(struct store *s, uint64_t *ret_ids, size_t max)
{
	size_t n = 0;

	pthread_mutex_lock(&s->lock);
	for (size_t i = 0; i < s->namespaces_n; i++) {
		if (!s->namespaces[i]->has_file)
			continue;
		if (n < max)
			ret_ids[n] = s->namespaces[i]->id;
		n++;
	}
	pthread_mutex_unlock(&s->lock);
	return n;
}
