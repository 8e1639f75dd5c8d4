#include "agent/wal/wal_state.h"
#include "agent/wal/damage.h"
#include "common/mark.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define ZERO_BYTES (64u << 10)
#define FILL_SYNC_BYTES (512u << 10)

/* Filling competes with the appends' syncs for the disk. So it is synced in small portions, and the
 * system never has much to write at once. */
int wal_fill_zero(struct wal *w, struct disk_file *f, uint64_t from, uint64_t to, bool may_quit,
		  struct err *e)
{
	static const alignas(DISK_PAST_CACHE_BYTES) uint8_t zeros[ZERO_BYTES];
	uint64_t unsynced = 0;

	while (from < to) {
		struct iovec iov[16];
		uint64_t n = 0;
		int iov_n = 0;
		for (; iov_n < 16 && from + n < to; iov_n++) {
			uint64_t part = to - from - n < ZERO_BYTES ? to - from - n : ZERO_BYTES;
			iov[iov_n] = (struct iovec){(void *)(uintptr_t)zeros, (size_t)part};
			n += part;
		}
		int rc = w->disk->pwritev(f, iov, iov_n, from, e);
		if (rc)
			return rc;
		from += n;
		unsynced += n;
		if (unsynced >= FILL_SYNC_BYTES && from < to) {
			rc = w->disk->sync(f, e);
			if (rc)
				return rc;
			unsynced = 0;
		}
		if (may_quit && atomic_load(&w->quitting))
			return err_set(e, ERR_CLOSED, "the log is being closed");
	}
	return w->disk->sync(f, e);
}

/* Opens the file that becomes a spare. A recycled segment already has its blocks, so filling it
 * changes no metadata, and the appends' syncs need not wait for the file system's journal. */
static int open_temp(struct wal *w, const char *temp, bool recycled, struct disk_file **ret_file,
		     struct err *e)
{
	int rc = recycled ? w->disk->open(w->disk->ctx, temp, DISK_WRITE, ret_file, e) : 0;

	if (recycled && rc != ERR_NOT_FOUND)
		return rc;
	rc = w->disk->unlink(w->disk->ctx, temp, e);
	if (rc && rc != ERR_NOT_FOUND)
		return rc;
	return w->disk->open(w->disk->ctx, temp, DISK_CREATE, ret_file, e);
}

/* Nobody will read the zeros, so they need not push anything else out of the system's cache. */
static int fill_spare(struct wal *w, struct disk_file *f, bool may_quit, struct err *e)
{
	struct err why = {0};
	bool past = w->disk->past_cache && w->disk->past_cache(f, true);
	int rc = wal_fill_zero(w, f, 0, w->segment_bytes, may_quit, &why);

	if (past && why.sys_errno == EINVAL) { /* as in append.c */
		w->disk->past_cache(f, false);
		return wal_fill_zero(w, f, 0, w->segment_bytes, may_quit, e);
	}
	if (rc && e)
		*e = why;
	return rc;
}

/* Creates the spare for a segment, under a temporary name until it is filled and synced. */
static int make_spare(struct wal *w, uint64_t sequence, bool recycled, bool may_quit, struct err *e)
{
	char temp[WAL_PATH_MAX + 32], path[WAL_PATH_MAX + 32];
	struct disk_file *f = NULL;

	wal_path(w, WAL_SPARE_TEMP_NAME, temp);
	wal_spare_path(w, sequence, path);
	int rc = open_temp(w, temp, recycled, &f, e);
	if (rc)
		return rc;
	rc = fill_spare(w, f, may_quit, e);
	w->disk->close(f);
	if (rc == 0)
		rc = w->disk->rename(w->disk->ctx, temp, path, e);
	if (rc == 0)
		rc = w->disk->sync_dir(w->disk->ctx, w->dir, e);
	if (rc == 0)
		return 0;
	MARK(wal_spare_failed);
	/* Frees the space; if that fails too, the next attempt does it. */
	w->disk->unlink(w->disk->ctx, temp, NULL);
	if (rc == ERR_DISK_FULL && e)
		err_wrap(e, "cannot reserve the log's next segment of %llu MiB",
			 (unsigned long long)(w->segment_bytes >> 20));
	return rc;
}

/* Lock held at the call and on return, but released in between. `reserving` must be false. */
static int reserve_locked(struct wal *w, bool may_quit, struct err *e)
{
	/* No other segment can become the newest before this spare exists. */
	uint64_t sequence = wal_next_sequence(w);

	bool recycled = w->recycled;
	w->recycled = false;
	w->reserving = true;
	wal_unlock(w);
	int rc = make_spare(w, sequence, recycled, may_quit, e);
	wal_lock(w);
	w->reserving = false;
	if (rc == 0)
		w->spare = true;
	if (rc == 0 || rc == ERR_DISK_FULL)
		w->full = rc != 0;
	pthread_cond_broadcast(&w->changed);
	return rc;
}

int wal_take_spare(struct wal *w, struct err *e)
{
	int rc = 0;

	wal_lock(w);
	while (w->reserving)
		pthread_cond_wait(&w->changed, &w->lock);
	if (!w->spare) {
		MARK(wal_spare_made_by_the_writer);
		rc = reserve_locked(w, false, e);
	}
	if (rc == 0) {
		w->spare = false;
		w->rolling = true;
	}
	wal_unlock(w);
	return rc;
}

void wal_rolled(struct wal *w)
{
	wal_lock(w);
	w->rolling = false;
	pthread_cond_broadcast(&w->changed);
	wal_unlock(w);
}

/* The spare was synced before it got its name, so checking its size and first page is enough. */
int wal_keep_spare(struct wal *w, struct err *e)
{
	char path[WAL_PATH_MAX + 32];
	uint8_t page[SEGMENT_HEADER_BYTES];
	struct disk_file *f;
	uint64_t size = 0;
	size_t got = 0;

	wal_spare_path(w, wal_next_sequence(w), path);
	int rc = w->disk->open(w->disk->ctx, path, DISK_READ, &f, e);
	if (rc)
		return rc;
	rc = w->disk->size(f, &size, e);
	if (rc == 0)
		rc = w->disk->pread(f, page, sizeof page, 0, &got, e);
	w->disk->close(f);
	if (rc)
		return rc;
	w->spare = size == w->segment_bytes && got == sizeof page;
	for (size_t i = 0; w->spare && i < sizeof page; i++)
		w->spare = page[i] == 0;
	if (w->spare)
		return 0;
	rc = w->disk->unlink(w->disk->ctx, path, e);
	return rc ? rc : w->disk->sync_dir(w->disk->ctx, w->dir, e);
}

/* Cleans the spare in place: its existence distinguishes a crash from a lost newest segment. */
int wal_clean_spare(struct wal *w, struct err *e)
{
	char path[WAL_PATH_MAX + 32];
	struct disk_file *f;
	uint64_t size = 0;

	MARK(wal_spare_cleaned);
	wal_spare_path(w, wal_next_sequence(w), path);
	int rc = w->disk->open(w->disk->ctx, path, DISK_WRITE, &f, e);
	if (rc)
		return rc;
	rc = w->disk->size(f, &size, e);
	if (rc == 0 && size > w->segment_bytes)
		rc = w->disk->truncate(f, w->segment_bytes, e);
	if (rc == 0)
		rc = wal_fill_zero(w, f, 0, w->segment_bytes, false, e);
	w->disk->close(f);
	return rc;
}

bool wal_oldest_unneeded(struct wal *w)
{
	if (w->segments_n < 2 || w->segments[0]->pins > 0)
		return false;
	for (unsigned i = 0; i < w->groups_n; i++)
		if (w->segments[0]->last_live[i] > w->groups[i]->disk_compacted)
			return false;
	return true;
}

/* Deletes a segment's file, if it still exists, and syncs the deletion. */
static int delete_segment(struct wal *w, uint64_t sequence, struct err *e)
{
	char path[WAL_PATH_MAX + 32];

	wal_segment_path(w, sequence, path);
	int rc = w->disk->unlink(w->disk->ctx, path, e);
	return rc && rc != ERR_NOT_FOUND ? rc : w->disk->sync_dir(w->disk->ctx, w->dir, e);
}

static int rename_damaged(struct wal *w, const struct segment *s, struct err *e)
{
	char path[WAL_PATH_MAX + 32], aside[WAL_PATH_MAX + 32];

	wal_segment_path(w, s->sequence, path);
	wal_path(w, WAL_DAMAGED_NAME, aside);
	int rc = w->disk->rename(w->disk->ctx, path, aside, e);
	if (rc == 0)
		rc = w->disk->sync_dir(w->disk->ctx, w->dir, e);
	wal_lock(w);
	w->damaged_renamed |= rc == 0;
	wal_unlock(w);
	return rc == ERR_NOT_FOUND ? delete_segment(w, s->sequence, e) : rc;
}

/* Durably removes an unneeded segment's name; the file may be kept for the next spare. */
static int let_go(struct wal *w, const struct segment *s, struct err *e)
{
	char path[WAL_PATH_MAX + 32], temp[WAL_PATH_MAX + 32];

	wal_segment_path(w, s->sequence, path);
	wal_path(w, WAL_SPARE_TEMP_NAME, temp);
	wal_lock(w);
	/* The temporary name must not be in use for another spare. */
	bool keep =
		!w->recycled && !w->reserving && s->bytes == w->segment_bytes && !wal_disk_tight(w);
	w->reserving |= keep;
	wal_unlock(w);
	if (!keep)
		return delete_segment(w, s->sequence, e);
	int rc = w->disk->rename(w->disk->ctx, path, temp, e);
	/* The file must not be overwritten while a power cut can give it its old name back. */
	if (rc == 0)
		rc = w->disk->sync_dir(w->disk->ctx, w->dir, e);
	wal_lock(w);
	w->reserving = false;
	w->recycled = rc == 0;
	pthread_cond_broadcast(&w->changed);
	wal_unlock(w);
	if (rc == 0)
		MARK(wal_segment_recycled);
	return rc == ERR_NOT_FOUND ? delete_segment(w, s->sequence, e) : rc;
}

/* Deletes the oldest first, and syncs each deletion before the next: there must be no gap. */
static int delete_unneeded(struct wal *w, struct err *e)
{
	int rc = w->deleting ? delete_segment(w, w->deleting, e) : 0;

	while (rc == 0) {
		w->deleting = 0;
		wal_lock(w);
		if (!wal_oldest_unneeded(w)) {
			/* A pinned segment is checked again when its reader is done. */
			w->deletable = false;
			wal_unlock(w);
			return 0;
		}
		struct segment *s = w->segments[0];
		w->segments_n--;
		memmove(w->segments, w->segments + 1, w->segments_n * sizeof *w->segments);
		for (unsigned i = 0; i < w->groups_n; i++)
			group_points_drop(w->groups[i], s);
		wal_unlock(w);
		w->deleting = s->sequence;
		rc = s->damaged ? rename_damaged(w, s, e) : let_go(w, s, e);
		free(s);
	}
	return rc;
}

int wal_prepare(struct wal *w, struct err *e)
{
	struct err why;
	int rc = wal_alive(w, e);

	if (rc)
		return rc;
	rc = delete_unneeded(w, &why);
	if (rc == 0) {
		wal_lock(w);
		/* No new spare may be created while the last one is about to be renamed. */
		while (w->rolling || w->reserving)
			pthread_cond_wait(&w->changed, &w->lock);
		if (!w->spare && !w->recycled && atomic_load(&w->disk_low)) {
			w->full = true;
			rc = err_set(&why, ERR_DISK_FULL,
				     "the disk has no space for another segment");
		} else if (!w->spare && !atomic_load(&w->dead)) {
			rc = reserve_locked(w, true, &why);
		}
		wal_unlock(w);
	}
	if (rc == 0)
		return 0;
	if (e)
		*e = why;
	return rc == ERR_DISK_FULL || rc == ERR_CLOSED ? rc : wal_die(w, e);
}

bool wal_wants_prepare(struct wal *w)
{
	wal_lock(w);
	bool wants = (!w->spare && !w->reserving) || w->deletable;
	wal_unlock(w);
	return wants && !atomic_load(&w->dead);
}

bool wal_room(struct wal *w)
{
	wal_lock(w);
	bool room = !w->full;
	wal_unlock(w);
	return room && !atomic_load(&w->dead);
}

void wal_disk_low(struct wal *w, bool low)
{
	atomic_store(&w->disk_low, low);
}

void wal_set_disk_tight(struct wal *w, bool tight)
{
	atomic_store(&w->disk_tight, tight);
}

bool wal_disk_tight(struct wal *w)
{
	return atomic_load(&w->disk_tight);
}

bool wal_takes(struct wal *w)
{
	return !atomic_load(&w->disk_low) && wal_room(w);
}
