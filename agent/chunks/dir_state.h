/* What the files of dir.h share. */
#ifndef DROVER_AGENT_CHUNKS_DIR_STATE_H
#define DROVER_AGENT_CHUNKS_DIR_STATE_H

#include "agent/chunks/chunk_file.h"
#include "agent/chunks/dir.h"

#include <pthread.h>
#include <stdatomic.h>

#define CHUNK_PATH_ROOM 1200
#define CHUNK_WRITERS_MAX 64 /* threads that write at a time */

struct chunk_dir {
	char dir[1024];
	const struct disk *disk;
	uint64_t reserve_bytes;
	pthread_mutex_t lock;
	pthread_cond_t released;
	struct chunk_id held[CHUNK_WRITERS_MAX]; /* being written; volume 0: a free slot */
	struct chunk_usage *usage;		 /* guarded by `lock` too */
	size_t usage_n;
	atomic_uint_fast64_t promised_bytes; /* of chunks that are being written */
	/* The totals include only the parts that chunk_dir_count() has counted. A thread that adds
	 * or removes a chunk holds this lock for reading. */
	pthread_rwlock_t counting;
	bool counted[CHUNK_DIR_PARTS];
	atomic_uint_fast64_t chunks, chunk_bytes, trash_bytes;
	/* trash/<hour>/ exists for some hours from first_hour to hour. */
	atomic_bool has_trash; /* the trash may contain chunks */
	atomic_uint first_hour, hour;
	uint64_t hour_ms;      /* when `hour` began, monotonic; 0: not known yet */
	uint64_t held_from_ms; /* wall clock, as in the ctime of files; 0: nothing is held */
};

struct chunk_place {
	char new[CHUNK_PATH_ROOM]; /* path while the chunk is being written */
	char final[CHUNK_PATH_ROOM];
	char directory[CHUNK_PATH_ROOM]; /* the directory that contains `final` */
};

void chunk_place_find(const struct chunk_dir *f, const struct chunk_id *id,
		      struct chunk_place *ret_place);
/* Moves a complete file to the chunk's place; makes the directories when they are missing. */
int chunk_place_move_in(struct chunk_dir *f, const struct chunk_id *id,
			const struct chunk_place *at, const char *from, struct err *e);

/* A directory in a chunk's place can be neither replaced nor deleted like a file, so it is renamed
 * to "<name>.damaged". Returns whether that was done. */
bool chunk_place_clear(const struct chunk_dir *f, const struct chunk_place *at);

/* "<session>-<number>", or in new/ and trash/ "<volume>-<session>-<number>". */
bool chunk_name_parse(const char *name, struct chunk_id *ret_id);
/* Update the totals for an added or removed chunk. The caller holds `counting` for reading. */
void chunk_count_add(struct chunk_dir *f, const struct chunk_id *id, uint64_t file_bytes);
void chunk_count_drop(struct chunk_dir *f, const struct chunk_id *id, uint64_t file_bytes);

/* A file was added (sign 1) or removed (-1). */
void chunk_usage_change(struct chunk_dir *f, uint64_t volume, bool in_trash, int sign,
			uint64_t file_bytes);

/* Names in a directory, collected first because a listing must not change the directory. */
struct chunk_names {
	char (*list)[64];
	size_t n, max;
};
/* At most `max`; none if the directory does not exist. The caller frees ret_names->list, also after
 * a failure. */
int chunk_names_read(const struct chunk_dir *f, const char *dir, size_t max,
		     struct chunk_names *ret_names, struct err *e);

/* Finds the first and last hour of the trash, when the directory is opened. */
int chunk_trash_open(struct chunk_dir *f, struct err *e);
/* Adds the sizes of the files in the trash to the totals. */
int chunk_trash_weigh(struct chunk_dir *f, struct err *e);
/* Brings a chunk back. ERR_NOT_FOUND: it is not in the trash. */
int chunk_trash_take_back(struct chunk_dir *f, const struct chunk_id *id, struct err *e);

#endif
