#include "agent/chunks/dir_state.h"

#include "common/disk_wait.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static unsigned part_of(const struct chunk_id *id)
{
	uint64_t x = (id->session ^ id->number << 20) * 0x9e3779b97f4a7c15u;

	return (unsigned)(x >> 56);
}

void chunk_place_find(const struct chunk_dir *f, const struct chunk_id *id, struct chunk_place *ret)
{
	unsigned long long v = id->volume, s = id->session, n = id->number;

	snprintf(ret->new, sizeof ret->new, "%s/new/%llx-%llx-%llx", f->dir, v, s, n);
	snprintf(ret->directory, sizeof ret->directory, "%s/%llx/%02x", f->dir, v, part_of(id));
	snprintf(ret->final, sizeof ret->final, "%s/%llx/%02x/%llx-%llx", f->dir, v, part_of(id), s,
		 n);
}

static bool is_same(const struct chunk_id *a, const struct chunk_id *b)
{
	return a->volume == b->volume && a->session == b->session && a->number == b->number;
}

/* Waits until nobody else writes this chunk. */
static void hold(struct chunk_dir *f, const struct chunk_id *id)
{
	struct chunk_id *slot;

	pthread_mutex_lock(&f->lock);
	for (;;) {
		bool taken = false;
		slot = NULL;
		for (int i = 0; i < CHUNK_WRITERS_MAX; i++) {
			taken |= is_same(&f->held[i], id);
			if (f->held[i].volume == 0)
				slot = &f->held[i];
		}
		if (!taken && slot)
			break;
		pthread_cond_wait(&f->released, &f->lock);
	}
	*slot = *id;
	pthread_mutex_unlock(&f->lock);
}

static void release(struct chunk_dir *f, const struct chunk_id *id)
{
	pthread_mutex_lock(&f->lock);
	for (int i = 0; i < CHUNK_WRITERS_MAX; i++) {
		if (is_same(&f->held[i], id))
			f->held[i].volume = 0;
	}
	pthread_cond_broadcast(&f->released);
	pthread_mutex_unlock(&f->lock);
}

static uint64_t contents(uint64_t file_bytes)
{
	return file_bytes > CHUNK_HEAD_BYTES ? file_bytes - CHUNK_HEAD_BYTES : 0;
}

void chunk_count_add(struct chunk_dir *f, const struct chunk_id *id, uint64_t file_bytes)
{
	if (!f->counted[part_of(id)])
		return;
	chunk_usage_change(f, id->volume, false, 1, file_bytes);
	atomic_fetch_add(&f->chunks, 1);
	atomic_fetch_add(&f->chunk_bytes, contents(file_bytes));
}

void chunk_count_drop(struct chunk_dir *f, const struct chunk_id *id, uint64_t file_bytes)
{
	if (!f->counted[part_of(id)])
		return;
	chunk_usage_change(f, id->volume, false, -1, file_bytes);
	atomic_fetch_sub(&f->chunks, 1);
	atomic_fetch_sub(&f->chunk_bytes, contents(file_bytes));
}

static int make_directory(const struct disk *d, const char *dir, struct err *e)
{
	int rc = d->make_dir(d->ctx, dir, e);

	return rc == ERR_EXISTS ? 0 : rc;
}

int chunk_place_move_in(struct chunk_dir *f, const struct chunk_id *id,
			const struct chunk_place *at, const char *from, struct err *e)
{
	const struct disk *d = f->disk;
	char volume[CHUNK_PATH_ROOM];
	int rc = d->rename(d->ctx, from, at->final, e);

	if (rc != ERR_NOT_FOUND)
		return rc;
	snprintf(volume, sizeof volume, "%s/%llx", f->dir, (unsigned long long)id->volume);
	rc = make_directory(d, volume, e);
	if (rc == 0)
		rc = make_directory(d, at->directory, e);
	if (rc == 0)
		rc = d->sync_dir(d->ctx, volume, e);
	if (rc == 0)
		rc = d->sync_dir(d->ctx, f->dir, e);
	if (rc == 0)
		rc = d->rename(d->ctx, from, at->final, e);
	return rc;
}

bool chunk_place_clear(const struct chunk_dir *f, const struct chunk_place *at)
{
	const struct disk *d = f->disk;
	char aside[CHUNK_PATH_ROOM + 16];
	struct disk_file *file;
	struct err why = {0};

	if (d->open(d->ctx, at->final, DISK_WRITE, &file, &why) == 0)
		d->close(file);
	snprintf(aside, sizeof aside, "%s.damaged", at->final);
	return why.sys_errno == EISDIR && d->rename(d->ctx, at->final, aside, NULL) == 0;
}

/* Checks for an existing file of this chunk. ERR_EXISTS: an intact one has different contents. */
static int find_same(struct chunk_dir *f, const struct chunk_place *at,
		     const struct chunk_head *head, bool *ret_there, bool *ret_good, struct err *e)
{
	struct disk_file *file;
	struct chunk_head old;
	int rc = chunk_file_open(f->disk, at->final, &file, &old, e);

	*ret_there = rc != ERR_NOT_FOUND;
	*ret_good = false;
	if (rc == ERR_NOT_FOUND || rc == ERR_CORRUPT)
		return 0;
	if (rc < 0)
		return rc;
	rc = chunk_file_check(f->disk, file, &old, e);
	f->disk->close(file);
	if (rc == 0 && (old.length != head->length || chunk_head_sum(&old) != chunk_head_sum(head)))
		return err_set(
			e, ERR_EXISTS,
			"chunk %llx-%llx already exists on this node with different contents",
			(unsigned long long)head->id.session, (unsigned long long)head->id.number);
	*ret_good = rc == 0;
	return rc == ERR_CORRUPT ? 0 : rc;
}

static int check_room(struct chunk_dir *f, uint64_t promised, struct err *e)
{
	uint64_t left = disk_space(f->disk, f->dir);

	if (left >= f->reserve_bytes && left - f->reserve_bytes >= promised)
		return 0;
	return err_set(e, ERR_DISK_FULL,
		       "this node has no space for more files: %llu MiB are free on its disk and "
		       "%llu MiB are reserved (the setting files_reserve_mb)",
		       (unsigned long long)(left >> 20),
		       (unsigned long long)(f->reserve_bytes >> 20));
}

static int write_new(struct chunk_dir *f, const struct chunk_place *at,
		     const struct chunk_head *head, const void *bytes, struct err *e)
{
	const struct disk *d = f->disk;
	char dir[CHUNK_PATH_ROOM];
	int rc = chunk_file_write(d, at->new, head, bytes, e);

	/* An earlier write failed and left its file, which was never acknowledged. */
	if (rc == ERR_EXISTS) {
		rc = d->unlink(d->ctx, at->new, e);
		if (rc == 0)
			rc = chunk_file_write(d, at->new, head, bytes, e);
	}
	snprintf(dir, sizeof dir, "%s/new", f->dir);
	return rc ? rc : d->sync_dir(d->ctx, dir, e);
}

static int keep(struct chunk_dir *f, const struct chunk_head *head, const void *bytes,
		struct err *e)
{
	uint64_t need = CHUNK_HEAD_BYTES + head->length;
	struct chunk_place at;
	bool there, good;

	chunk_place_find(f, &head->id, &at);
	int rc = find_same(f, &at, head, &there, &good, e);
	if (rc < 0 || good)
		return rc;
	uint64_t promised = atomic_fetch_add(&f->promised_bytes, need) + need;
	rc = check_room(f, promised, e);
	if (rc == 0) {
		rc = write_new(f, &at, head, bytes, e);
		if (rc == 0 && there)
			chunk_place_clear(f, &at);
		pthread_rwlock_rdlock(&f->counting);
		if (rc == 0)
			rc = chunk_place_move_in(f, &head->id, &at, at.new, e);
		if (rc == 0 && !there)
			chunk_count_add(f, &head->id, need);
		pthread_rwlock_unlock(&f->counting);
		if (rc < 0)
			f->disk->unlink(f->disk->ctx, at.new, NULL);
	}
	atomic_fetch_sub(&f->promised_bytes, need);
	return rc;
}

int chunk_dir_put(struct chunk_dir *f, const struct chunk_request *r, struct err *e)
{
	struct chunk_head head = {.id = r->id, .length = r->length};

	if (r->id.volume == 0)
		return err_set(e, ERR_INVALID, "a chunk has no volume");
	chunk_sums(r->data.p, r->length, head.sums);
	if (memcmp(head.sums, r->sums, r->blocks * sizeof *r->sums) != 0 ||
	    chunk_head_sum(&head) != r->sum)
		return err_set(e, ERR_CORRUPT, "the chunk does not match its checksums");
	hold(f, &r->id);
	int rc = keep(f, &head, r->data.p, e);
	release(f, &r->id);
	return rc;
}

static int open_chunk(struct chunk_dir *f, const struct chunk_id *id, struct disk_file **ret_file,
		      struct chunk_head *ret_head, struct err *e)
{
	struct chunk_place at;

	chunk_place_find(f, id, &at);
	int rc = chunk_file_open(f->disk, at.final, ret_file, ret_head, e);
	if (rc == ERR_NOT_FOUND && chunk_trash_take_back(f, id, e) == 0)
		rc = chunk_file_open(f->disk, at.final, ret_file, ret_head, e);
	if (rc == ERR_NOT_FOUND)
		return err_set(e, ERR_NOT_FOUND, "this node has no copy of chunk %llx-%llx",
			       (unsigned long long)id->session, (unsigned long long)id->number);
	if (rc == 0 && !is_same(&ret_head->id, id)) {
		f->disk->close(*ret_file);
		return err_set(e, ERR_CORRUPT, "%s contains a different chunk", at.final);
	}
	return rc;
}

int chunk_dir_find(struct chunk_dir *f, const struct chunk_id *id, uint32_t offset, uint32_t length,
		   struct chunk_part *ret_part, struct disk_file **ret_file, struct err *e)
{
	struct chunk_part *p = ret_part;
	struct chunk_head head;
	int rc = open_chunk(f, id, ret_file, &head, e);

	if (rc < 0)
		return rc;
	if (offset > head.length)
		offset = head.length;
	if (length > head.length - offset)
		length = head.length - offset;
	uint32_t first = offset / CHUNK_BLOCK_BYTES, end = chunk_blocks(offset + length);
	if (length == 0)
		first = end = 0;
	uint32_t end_bytes = end * CHUNK_BLOCK_BYTES;
	p->chunk_length = head.length;
	p->offset = first * CHUNK_BLOCK_BYTES;
	p->blocks = end - first;
	memcpy(p->sums, head.sums + first, p->blocks * sizeof *p->sums);
	p->data.p = NULL;
	p->data.n = (end_bytes < head.length ? end_bytes : head.length) - p->offset;
	return 0;
}

int chunk_dir_verify(struct chunk_dir *f, const struct chunk_id *id, uint32_t length, uint32_t sum,
		     struct err *e)
{
	struct disk_file *file;
	struct chunk_head head;
	int rc = open_chunk(f, id, &file, &head, e);

	if (rc < 0)
		return rc;
	if (head.length != length || chunk_head_sum(&head) != sum)
		rc = err_set(e, ERR_CORRUPT, "this node's copy is not the requested chunk");
	else
		rc = chunk_file_check(f->disk, file, &head, e);
	f->disk->close(file);
	return rc;
}

int chunk_dir_check(struct chunk_dir *f, const struct chunk_id *id, uint32_t *ret_length,
		    struct err *e)
{
	struct disk_file *file;
	struct chunk_head head;
	int rc = open_chunk(f, id, &file, &head, e);

	if (rc < 0)
		return rc;
	rc = chunk_file_check(f->disk, file, &head, e);
	f->disk->close(file);
	*ret_length = head.length;
	return rc;
}

void chunk_dir_space(struct chunk_dir *f, struct chunk_space *ret_space)
{
	struct statvfs s;
	int rc = disk_wait_statvfs(f->dir, &s);
	uint64_t left = rc == ERR_TIMEOUT ? 0 : disk_space(f->disk, f->dir);

	*ret_space = (struct chunk_space){0};
	ret_space->disk_bytes = rc == 0 ? (uint64_t)s.f_blocks * s.f_frsize : left;
	ret_space->free_bytes = left > f->reserve_bytes ? left - f->reserve_bytes : 0;
	ret_space->chunks = atomic_load(&f->chunks);
	ret_space->chunk_bytes = atomic_load(&f->chunk_bytes);
	ret_space->trash_bytes = atomic_load(&f->trash_bytes);
}
