#include "agent/chunks/dir_state.h"

#include "common/array.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int collect(void *ctx, const char *name, struct err *e)
{
	struct chunk_names *all = ctx;

	if (strlen(name) >= sizeof *all->list)
		return 0;
	if (all->n == all->max)
		return 1;
	if (!ARRAY_GROW(all->list, all->n))
		return err_set(e, ERR_NOMEM, "no memory to scan a directory");
	strcpy(all->list[all->n++], name);
	return 0;
}

int chunk_names_read(const struct chunk_dir *f, const char *dir, size_t max,
		     struct chunk_names *ret_names, struct err *e)
{
	*ret_names = (struct chunk_names){.max = max};
	int rc = f->disk->list(f->disk->ctx, dir, collect, ret_names, e);
	return rc == ERR_NOT_FOUND || rc == 1 ? 0 : rc;
}

bool chunk_name_parse(const char *name, struct chunk_id *ret_id)
{
	unsigned long long a, b, c;
	int end = 0;

	if (sscanf(name, "%llx-%llx-%llx%n", &a, &b, &c, &end) == 3 && !name[end]) {
		*ret_id = (struct chunk_id){a, b, c};
		return true;
	}
	if (sscanf(name, "%llx-%llx%n", &a, &b, &end) != 2 || name[end])
		return false;
	ret_id->session = a;
	ret_id->number = b;
	return true;
}

/* Is this a whole chunk? Only the checksums of all its bytes tell. */
static int judge(struct chunk_dir *f, const char *path, struct chunk_id *ret_id, struct err *e)
{
	struct disk_file *file;
	struct chunk_head head;
	int rc = chunk_file_open(f->disk, path, &file, &head, e);

	if (rc < 0)
		return rc;
	rc = chunk_file_check(f->disk, file, &head, e);
	f->disk->close(file);
	*ret_id = head.id;
	return rc;
}

static int recover_one(struct chunk_dir *f, const char *name, struct err *e)
{
	const struct disk *d = f->disk;
	char path[CHUNK_PATH_ROOM];
	struct chunk_place at;
	struct chunk_id id;

	snprintf(path, sizeof path, "%s/new/%s", f->dir, name);
	struct err why = {0};
	int rc = judge(f, path, &id, &why);
	/* An unreadable file stays, because it may be whole and the last copy. */
	if (rc == ERR_CORRUPT)
		return why.sys_errno ? 0 : d->unlink(d->ctx, path, e);
	if (rc < 0)
		return chunk_read_failed(&why, e);
	/* After a crash of the process alone the bytes may be only in the page cache, and a client
	 * that sends the chunk again is answered without another write. */
	rc = disk_sync_file(d, path, e);
	if (rc < 0)
		return rc;
	chunk_place_find(f, &id, &at);
	return chunk_place_move_in(f, &id, &at, path, e);
}

static int recover(struct chunk_dir *f, struct err *e)
{
	struct chunk_names all = {0};
	char dir[CHUNK_PATH_ROOM];

	snprintf(dir, sizeof dir, "%s/new", f->dir);
	int rc = f->disk->make_dir(f->disk->ctx, dir, e);
	if (rc == 0)
		rc = f->disk->sync_dir(f->disk->ctx, f->dir, e);
	else if (rc == ERR_EXISTS)
		rc = chunk_names_read(f, dir, SIZE_MAX, &all, e);
	for (size_t i = 0; i < all.n && rc == 0; i++)
		rc = recover_one(f, all.list[i], e);
	free(all.list);
	return rc;
}

int chunk_dir_open(struct chunk_dir **ret_dir, const struct chunk_dir_options *o, struct err *e)
{
	struct chunk_dir *f = calloc(1, sizeof *f);

	if (!f)
		return err_set(e, ERR_NOMEM, "no memory for the chunk directory");
	if (strlen(o->dir) >= sizeof f->dir) {
		free(f);
		return err_set(e, ERR_LIMIT, "the path %s is too long", o->dir);
	}
	strcpy(f->dir, o->dir);
	f->disk = o->disk;
	f->reserve_bytes = o->reserve_bytes;
	pthread_mutex_init(&f->lock, NULL);
	pthread_cond_init(&f->released, NULL);
	pthread_rwlock_init(&f->counting, NULL);
	int rc = f->disk->make_dir(f->disk->ctx, f->dir, e);
	if (rc == 0 || rc == ERR_EXISTS)
		rc = recover(f, e);
	if (rc == 0)
		rc = chunk_trash_open(f, e);
	if (rc < 0) {
		chunk_dir_close(f);
		return rc;
	}
	*ret_dir = f;
	return 0;
}

void chunk_dir_close(struct chunk_dir *f)
{
	if (!f)
		return;
	pthread_rwlock_destroy(&f->counting);
	pthread_cond_destroy(&f->released);
	pthread_mutex_destroy(&f->lock);
	free(f->usage);
	free(f);
}
