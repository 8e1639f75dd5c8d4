/* How much of the disk each volume takes, and how much it may. */
#include "agent/chunks/dir_state.h"
#include "common/array.h"

#define SHORT_BYTES_MIN (32ull << 20) /* clients consider a node full at half of this */

/* The lock is held. NULL: there is no memory for another volume, which is then not counted. */
static struct chunk_usage *find(struct chunk_dir *f, uint64_t volume, bool add)
{
	for (size_t i = 0; i < f->usage_n; i++) {
		if (f->usage[i].volume == volume)
			return &f->usage[i];
	}
	if (!add || !ARRAY_GROW(f->usage, f->usage_n))
		return NULL;
	f->usage[f->usage_n] = (struct chunk_usage){.volume = volume};
	return &f->usage[f->usage_n++];
}

void chunk_usage_change(struct chunk_dir *f, uint64_t volume, bool in_trash, int sign,
			uint64_t file_bytes)
{
	uint64_t bytes = (file_bytes + CHUNK_PAGE_BYTES - 1) / CHUNK_PAGE_BYTES * CHUNK_PAGE_BYTES;

	pthread_mutex_lock(&f->lock);
	struct chunk_usage *u = find(f, volume, true);
	if (u) {
		uint64_t *sum = in_trash ? &u->trash_bytes : &u->bytes;
		*sum = sign > 0 ? *sum + bytes : *sum > bytes ? *sum - bytes : 0;
	}
	pthread_mutex_unlock(&f->lock);
}

struct chunk_usage chunk_dir_usage(struct chunk_dir *f, uint64_t volume)
{
	pthread_mutex_lock(&f->lock);
	const struct chunk_usage *u = find(f, volume, false);
	struct chunk_usage copy = u ? *u : (struct chunk_usage){.volume = volume};
	pthread_mutex_unlock(&f->lock);
	return copy;
}

void chunk_dir_limit(struct chunk_dir *f, uint64_t volume, uint64_t limit_bytes)
{
	pthread_mutex_lock(&f->lock);
	struct chunk_usage *u = find(f, volume, true);
	if (u)
		u->limit_bytes = limit_bytes;
	pthread_mutex_unlock(&f->lock);
}

bool chunk_dir_is_short(struct chunk_dir *f)
{
	uint64_t margin = f->reserve_bytes / 2;

	return disk_space(f->disk, f->dir) <
	       f->reserve_bytes + (margin > SHORT_BYTES_MIN ? margin : SHORT_BYTES_MIN);
}
