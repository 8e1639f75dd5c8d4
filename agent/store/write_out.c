#include "agent/store/namespace/state.h"

#include "agent/store/store.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#define ENOUGH_BYTES (256u << 10)

/* Finds the next namespace, from *at on, whose WAL has grown enough. */
static bool next(struct store *s, size_t *at, char *ret_path, size_t size)
{
	bool found = false;

	pthread_mutex_lock(&s->lock);
	for (; *at < s->namespaces_n && !found; ++*at) {
		struct namespace *ns = s->namespaces[*at];
		if (ns->wal_bytes < ns->out_bytes)
			ns->out_bytes = 0; /* the WAL has restarted */
		if (ns->dropped || ns->wal_bytes < ns->out_bytes + ENOUGH_BYTES)
			continue;
		ns->out_bytes = ns->wal_bytes;
		namespace_path(s->dir, ns->id, ret_path, size);
		found = true;
	}
	pthread_mutex_unlock(&s->lock);
	return found;
}

bool store_write_out(struct store *s)
{
	char path[STORE_PATH_MAX], wal[STORE_PATH_MAX + 8];
	bool any = false;

	for (size_t at = 0; next(s, &at, path, sizeof path);) {
		/* Closing a file ends the process's locks on it (fcntl(2)), but SQLite has none on
		 * the WAL. */
		snprintf(wal, sizeof wal, "%s-wal", path);
		int fd = open(wal, O_RDONLY | O_CLOEXEC);
		if (fd < 0)
			continue; /* it was just deleted */
		sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
		close(fd);
		any = true;
	}
	return any;
}
