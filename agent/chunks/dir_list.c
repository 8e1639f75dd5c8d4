/* Lists and counts the contents of the chunk directory, for its background maintenance. */
#include "agent/chunks/dir_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VOLUMES_MAX 65536

/* "new" and "trash" are no hexadecimal numbers. */
static bool parse_volume(const char *name, uint64_t *ret_volume)
{
	char *end;

	*ret_volume = strtoull(name, &end, 16);
	return *end == 0 && *ret_volume != 0;
}

int chunk_dir_volumes(struct chunk_dir *f, uint64_t *ret_volumes, size_t max, size_t *ret_n,
		      struct err *e)
{
	struct chunk_names all;
	int rc = chunk_names_read(f, f->dir, SIZE_MAX, &all, e);

	*ret_n = 0;
	for (size_t i = 0; i < all.n && *ret_n < max; i++)
		*ret_n += parse_volume(all.list[i], &ret_volumes[*ret_n]);
	free(all.list);
	return rc;
}

int chunk_dir_list(struct chunk_dir *f, uint64_t volume, unsigned part, struct chunk_id **ret_ids,
		   size_t *ret_n, struct err *e)
{
	struct chunk_names all;
	char dir[CHUNK_PATH_ROOM];
	struct err why;
	size_t n = 0;

	snprintf(dir, sizeof dir, "%s/%llx/%02x", f->dir, (unsigned long long)volume, part);
	int rc = chunk_names_read(f, dir, SIZE_MAX, &all, &why) ? chunk_read_failed(&why, e) : 0;
	struct chunk_id *ids = rc == 0 ? calloc(all.n + 1, sizeof *ids) : NULL;
	if (rc == 0 && !ids)
		rc = err_set(e, ERR_NOMEM, "no memory to scan %s", dir);
	for (size_t i = 0; i < all.n && rc == 0; i++) {
		ids[n].volume = volume;
		n += chunk_name_parse(all.list[i], &ids[n]) && ids[n].volume == volume;
	}
	free(all.list);
	if (rc < 0)
		return rc;
	*ret_ids = ids;
	*ret_n = n;
	return 0;
}

static void count_sizes(struct chunk_dir *f, const struct chunk_id *ids, size_t n)
{
	struct chunk_place at;

	for (size_t i = 0; i < n; i++) {
		chunk_place_find(f, &ids[i], &at);
		chunk_count_add(f, &ids[i], chunk_file_bytes(f->disk, at.final));
	}
}

/* The write lock keeps other threads from adding or removing chunks while the names are read. Later
 * changes are counted by the threads that make them. */
int chunk_dir_count(struct chunk_dir *f, unsigned part, struct err *e)
{
	uint64_t *volumes = malloc(VOLUMES_MAX * sizeof *volumes);
	struct chunk_id **ids = NULL;
	size_t *counts = NULL, volumes_n = 0, done = 0;

	if (!volumes)
		return err_set(e, ERR_NOMEM, "no memory to count chunks");
	pthread_rwlock_wrlock(&f->counting);
	int rc = chunk_dir_volumes(f, volumes, VOLUMES_MAX, &volumes_n, e);
	if (rc == 0) {
		ids = calloc(volumes_n + 1, sizeof *ids);
		counts = calloc(volumes_n + 1, sizeof *counts);
		if (!ids || !counts)
			rc = err_set(e, ERR_NOMEM, "no memory to count chunks");
	}
	for (; done < volumes_n && rc == 0; done++) {
		rc = chunk_dir_list(f, volumes[done], part, &ids[done], &counts[done], e);
		rc = rc == ERR_CORRUPT ? 0 : rc;
	}
	f->counted[part] = rc == 0;
	pthread_rwlock_unlock(&f->counting);
	for (size_t i = 0; i < done && ids; i++) {
		if (rc == 0)
			count_sizes(f, ids[i], counts[i]);
		free(ids[i]);
	}
	free(ids);
	free(counts);
	free(volumes);
	return rc == 0 && part == 0 ? chunk_trash_weigh(f, e) : rc;
}

int chunk_dir_has(struct chunk_dir *f, const struct chunk_id *id, bool *ret_has, struct err *e)
{
	struct disk_file *file;
	struct chunk_place at;
	struct err why;

	chunk_place_find(f, id, &at);
	int rc = f->disk->open(f->disk->ctx, at.final, DISK_READ, &file, &why);
	if (rc == 0)
		f->disk->close(file);
	else if (rc == ERR_NOT_FOUND)
		rc = chunk_trash_take_back(f, id, e);
	else
		rc = chunk_read_failed(&why, e);
	if (rc < 0 && rc != ERR_NOT_FOUND)
		return rc;
	*ret_has = rc == 0;
	return 0;
}

/* Finds the scrub's last part, from the name of the file checked-<xx>; -1: there is none. */
static int find_mark(struct chunk_dir *f, int *ret_part, struct err *e)
{
	struct chunk_names all;
	unsigned part;
	int rc = chunk_names_read(f, f->dir, SIZE_MAX, &all, e);

	*ret_part = -1;
	for (size_t i = 0; i < all.n && rc == 0; i++) {
		if (sscanf(all.list[i], "checked-%x", &part) == 1 && part < CHUNK_DIR_PARTS)
			*ret_part = (int)part;
	}
	free(all.list);
	return rc;
}

int chunk_dir_next_part(struct chunk_dir *f, unsigned *ret_part, struct err *e)
{
	int last;
	int rc = find_mark(f, &last, e);

	if (rc == 0)
		*ret_part = (unsigned)(last + 1) % CHUNK_DIR_PARTS;
	return rc;
}

int chunk_dir_checked(struct chunk_dir *f, unsigned part, struct err *e)
{
	char from[CHUNK_PATH_ROOM], to[CHUNK_PATH_ROOM];
	struct disk_file *file;
	int last;
	int rc = find_mark(f, &last, e);

	snprintf(to, sizeof to, "%s/checked-%02x", f->dir, part);
	if (rc < 0 || last == (int)part)
		return rc;
	if (last >= 0) {
		snprintf(from, sizeof from, "%s/checked-%02x", f->dir, (unsigned)last);
		return f->disk->rename(f->disk->ctx, from, to, e);
	}
	rc = f->disk->open(f->disk->ctx, to, DISK_CREATE, &file, e);
	if (rc == 0)
		f->disk->close(file);
	return rc;
}
