#include "agent/store/sqlite/replacing.h"

#include <pthread.h>
#include <stdatomic.h>

static pthread_rwlock_t lock = PTHREAD_RWLOCK_WRITER_NONRECURSIVE_INITIALIZER_NP;
static atomic_uint_fast64_t replacements;

void replacing_begin(void)
{
	pthread_rwlock_wrlock(&lock);
}

void replacing_end(void)
{
	atomic_fetch_add(&replacements, 1);
	pthread_rwlock_unlock(&lock);
}

uint64_t replacing_hold(void)
{
	pthread_rwlock_rdlock(&lock);
	return atomic_load(&replacements);
}

void replacing_release(void)
{
	pthread_rwlock_unlock(&lock);
}

bool replacing_has_hit(sqlite3 *db, uint64_t *seen)
{
	uint64_t now = atomic_load(&replacements);
	int moved = 0;

	if (now != *seen)
		sqlite3_file_control(db, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
	if (!moved)
		*seen = now;
	return moved;
}
