/* Removed chunks: trash/<hour>/. Hours count the agent's running time. While there is any trash,
 * the hour at hand has a directory, so that after a restart the count goes on from the last one. */
#include "agent/chunks/dir_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#define HOUR_MS 3600000u
#define UNLINK_AT_ONCE 1000
#define CTIME_SLACK_MS 1000 /* file systems round ctime down */

static void hour_path(const struct chunk_dir *f, unsigned hour, char *ret_path)
{
	snprintf(ret_path, CHUNK_PATH_ROOM, "%s/trash/%u", f->dir, hour);
}

static void trash_path(const struct chunk_dir *f, unsigned hour, const struct chunk_id *id,
		       char *ret_path)
{
	snprintf(ret_path, CHUNK_PATH_ROOM, "%s/trash/%u/%llx-%llx-%llx", f->dir, hour,
		 (unsigned long long)id->volume, (unsigned long long)id->session,
		 (unsigned long long)id->number);
}

int chunk_trash_open(struct chunk_dir *f, struct err *e)
{
	struct chunk_names all;
	char dir[CHUNK_PATH_ROOM];
	unsigned first = 0, last = 0;

	snprintf(dir, sizeof dir, "%s/trash", f->dir);
	int rc = f->disk->make_dir(f->disk->ctx, dir, e);
	if (rc < 0 && rc != ERR_EXISTS)
		return rc;
	rc = chunk_names_read(f, dir, SIZE_MAX, &all, e);
	for (size_t i = 0; i < all.n; i++) {
		unsigned hour = (unsigned)strtoul(all.list[i], NULL, 10);
		first = first && first < hour ? first : hour;
		last = last > hour ? last : hour;
	}
	free(all.list);
	atomic_store(&f->has_trash, last > 0);
	atomic_store(&f->hour, last ? last : 1);
	atomic_store(&f->first_hour, first ? first : 1);
	return rc;
}

/* 0: the name is not that of a chunk. */
static uint64_t volume_of(const char *name)
{
	struct chunk_id id = {0};

	return chunk_name_parse(name, &id) ? id.volume : 0;
}

static void count_in(struct chunk_dir *f, uint64_t volume, uint64_t bytes)
{
	atomic_fetch_add(&f->trash_bytes, bytes);
	chunk_usage_change(f, volume, true, 1, bytes);
}

struct weighing {
	struct chunk_dir *directory;
	const char *dir;
};

static int weigh_one(void *ctx, const char *name, struct err *e)
{
	struct weighing *w = ctx;
	char path[CHUNK_PATH_ROOM + 64];

	(void)e;
	snprintf(path, sizeof path, "%s/%s", w->dir, name);
	count_in(w->directory, volume_of(name), chunk_file_bytes(w->directory->disk, path));
	return 0;
}

int chunk_trash_weigh(struct chunk_dir *f, struct err *e)
{
	char dir[CHUNK_PATH_ROOM];
	struct weighing w = {f, dir};
	int rc = 0;

	for (unsigned hour = f->first_hour; hour <= f->hour && f->has_trash && rc == 0; hour++) {
		hour_path(f, hour, dir);
		rc = f->disk->list(f->disk->ctx, dir, weigh_one, &w, e);
		rc = rc == ERR_NOT_FOUND ? 0 : rc;
	}
	return rc;
}

/* The total stops at 0, because a chunk may leave the trash before it was counted. */
static void count_out(struct chunk_dir *f, uint64_t volume, uint64_t bytes)
{
	uint_fast64_t all = atomic_load(&f->trash_bytes);

	chunk_usage_change(f, volume, true, -1, bytes);
	while (!atomic_compare_exchange_weak(&f->trash_bytes, &all, all > bytes ? all - bytes : 0))
		;
}

uint64_t chunk_dir_trash_bytes(struct chunk_dir *f)
{
	return atomic_load(&f->trash_bytes);
}

int chunk_trash_take_back(struct chunk_dir *f, const struct chunk_id *id, struct err *e)
{
	char path[CHUNK_PATH_ROOM];
	struct chunk_place at;
	int rc = ERR_NOT_FOUND;

	if (!atomic_load(&f->has_trash))
		return err_set(e, rc, "the trash is empty");
	chunk_place_find(f, id, &at);
	pthread_rwlock_rdlock(&f->counting);
	for (unsigned hour = f->first_hour; rc == ERR_NOT_FOUND && hour <= f->hour; hour++) {
		trash_path(f, hour, id, path);
		uint64_t size = chunk_file_bytes(f->disk, path);
		if (size == 0)
			continue;
		rc = chunk_place_move_in(f, id, &at, path, e);
		if (rc == 0) {
			count_out(f, id->volume, size);
			chunk_count_add(f, id, size);
		}
	}
	pthread_rwlock_unlock(&f->counting);
	return rc;
}

int chunk_dir_remove(struct chunk_dir *f, const struct chunk_id *id, struct err *e)
{
	const struct disk *d = f->disk;
	char to[CHUNK_PATH_ROOM], dir[CHUNK_PATH_ROOM];
	struct chunk_place at;

	chunk_place_find(f, id, &at);
	trash_path(f, f->hour, id, to);
	uint64_t size = chunk_file_bytes(d, at.final);
	pthread_rwlock_rdlock(&f->counting);
	if (chunk_place_clear(f, &at)) {
		chunk_count_drop(f, id, size);
		pthread_rwlock_unlock(&f->counting);
		return 0;
	}
	int rc = d->rename(d->ctx, at.final, to, e);
	if (rc == ERR_NOT_FOUND) {
		hour_path(f, f->hour, dir);
		rc = d->make_dir(d->ctx, dir, e);
		if (rc == 0 || rc == ERR_EXISTS)
			rc = d->rename(d->ctx, at.final, to, e);
	}
	if (rc == 0) {
		atomic_store(&f->has_trash, true);
		count_in(f, id->volume, size);
		chunk_count_drop(f, id, size);
	}
	pthread_rwlock_unlock(&f->counting);
	return rc;
}

static uint64_t ms_of(struct timespec t)
{
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

void chunk_dir_hold(struct chunk_dir *f, uint64_t lag_ms)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	f->held_from_ms = !lag_ms ? 0 : lag_ms < ms_of(now) ? ms_of(now) - lag_ms : 1;
}

/* The move to the trash has set the file's ctime. */
static bool is_held(const struct chunk_dir *f, const char *path)
{
	struct stat st;

	return f->held_from_ms && stat(path, &st) == 0 &&
	       ms_of(st.st_ctim) + CTIME_SLACK_MS >= f->held_from_ms;
}

/* Deletes the files of `volume` (0: all) among the first `max` of an hour. A file that cannot be
 * deleted does not stop the others. *ret_left: there may be more. */
static int delete_some(struct chunk_dir *f, unsigned hour, uint64_t volume, size_t max,
		       bool even_held, bool *ret_left, struct err *e)
{
	const struct disk *d = f->disk;
	struct chunk_names some;
	char dir[CHUNK_PATH_ROOM], path[CHUNK_PATH_ROOM + 64];

	hour_path(f, hour, dir);
	int rc = chunk_names_read(f, dir, max, &some, e);
	for (size_t i = 0; i < some.n; i++) {
		struct err why;
		if (volume && volume_of(some.list[i]) != volume)
			continue;
		snprintf(path, sizeof path, "%s/%s", dir, some.list[i]);
		if (!even_held && is_held(f, path)) {
			rc = rc ? rc
				: err_set(e, ERR_LOCKED,
					  "the continuous backup may still need the removed "
					  "contents");
			continue;
		}
		uint64_t size = chunk_file_bytes(d, path);
		int one = d->unlink(d->ctx, path, &why);
		if (one == 0)
			count_out(f, volume_of(some.list[i]), size);
		else if (one != ERR_NOT_FOUND) /* if not found, it was restored from the trash */
			rc = err_set(e, one, "%s", why.text);
	}
	free(some.list);
	*ret_left = some.n == max;
	return rc;
}

static int empty_hour(struct chunk_dir *f, unsigned hour, bool *ret_left, struct err *e)
{
	char dir[CHUNK_PATH_ROOM];
	int rc = delete_some(f, hour, 0, UNLINK_AT_ONCE, false, ret_left, e);

	hour_path(f, hour, dir);
	if (rc == 0 && !*ret_left)
		rc = f->disk->remove_dir(f->disk->ctx, dir, e);
	return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chunk_dir_purge(struct chunk_dir *f, uint64_t volume, struct err *e)
{
	bool left;
	int rc = 0;

	for (unsigned hour = f->first_hour; hour <= f->hour && f->has_trash; hour++) {
		int one = delete_some(f, hour, volume, SIZE_MAX, volume == 0, &left, e);
		rc = one ? one : rc;
	}
	return rc;
}

static void count_hours(struct chunk_dir *f, uint64_t now_ms)
{
	char dir[CHUNK_PATH_ROOM];

	if (f->hour_ms == 0)
		f->hour_ms = now_ms;
	for (; now_ms - f->hour_ms >= HOUR_MS; f->hour_ms += HOUR_MS) {
		hour_path(f, atomic_fetch_add(&f->hour, 1) + 1, dir);
		if (f->has_trash)
			f->disk->make_dir(f->disk->ctx, dir, NULL);
	}
}

int chunk_dir_empty_trash(struct chunk_dir *f, uint64_t now_ms, bool *ret_more, struct err *e)
{
	bool left = false;
	int rc = 0;

	count_hours(f, now_ms);
	/* Wait one more hour, so that chunks removed at the end of an hour also stay a full day. */
	while (f->first_hour + CHUNK_TRASH_HOURS < f->hour && !left && rc == 0) {
		rc = empty_hour(f, f->first_hour, &left, e);
		if (rc == 0 && !left)
			atomic_fetch_add(&f->first_hour, 1);
	}
	*ret_more = left && rc == 0;
	return rc == ERR_LOCKED ? 0 : rc;
}
