#include "common/disk_wait.h"

#include "common/thread_priority.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

#define ALLOWED_MAX_MS 60000
#define STATVFS_STUCK_MS 500

struct disk_wait_slot {
	alignas(64) atomic_bool taken;
	_Atomic uint64_t since_ms; /* from when the operation counts as waiting; 0: there is none */
	_Atomic uint64_t longest_ms; /* longest wait that has ended since the last sample */
};

static struct disk_wait_slot slots[DISK_WAIT_THREADS_MAX], unsampled;
static atomic_uint slots_used;
static pthread_key_t owner;
static thread_local struct disk_wait_slot *own;
static thread_local unsigned depth;

/* Precise to a few ms, and several times cheaper than clock_mono_ms(). Never 0. */
static uint64_t coarse_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC_COARSE, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000 + 1;
}

static void release_slot(void *slot)
{
	own = &unsampled;
	atomic_store(&((struct disk_wait_slot *)slot)->taken, false);
}

static void make_key(void)
{
	pthread_key_create(&owner, release_slot);
}

static struct disk_wait_slot *take_slot(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, make_key);
	for (unsigned i = 0; i < DISK_WAIT_THREADS_MAX; i++) {
		if (atomic_exchange(&slots[i].taken, true))
			continue;
		unsigned used = atomic_load(&slots_used);
		while (used <= i && !atomic_compare_exchange_weak(&slots_used, &used, i + 1))
			continue;
		pthread_setspecific(owner, &slots[i]);
		return &slots[i];
	}
	return &unsampled;
}

void disk_wait_begin(uint64_t bytes)
{
	uint64_t allowed_ms = bytes / (DISK_WAIT_BYTES_S / 1000);

	if (depth++ > 0 || thread_priority_is_low())
		return;
	if (!own) {
		int saved = errno;
		own = take_slot();
		errno = saved;
	}
	if (allowed_ms > ALLOWED_MAX_MS)
		allowed_ms = ALLOWED_MAX_MS;
	atomic_store_explicit(&own->since_ms, coarse_ms() + allowed_ms, memory_order_relaxed);
}

static uint64_t waited_ms(const struct disk_wait_slot *s, uint64_t now_ms)
{
	uint64_t since_ms = atomic_load_explicit(&s->since_ms, memory_order_relaxed);

	return since_ms && now_ms > since_ms ? now_ms - since_ms : 0;
}

void disk_wait_end(void)
{
	if (--depth > 0 || !own)
		return;
	uint64_t ms = waited_ms(own, coarse_ms());
	atomic_store_explicit(&own->since_ms, 0, memory_order_relaxed);
	if (ms > atomic_load_explicit(&own->longest_ms, memory_order_relaxed))
		atomic_store_explicit(&own->longest_ms, ms, memory_order_relaxed);
}

uint32_t disk_wait_sample(void)
{
	uint64_t now_ms = coarse_ms(), longest_ms = 0;

	for (struct disk_wait_slot *s = slots; s < slots + atomic_load(&slots_used); s++) {
		uint64_t lasting_ms = waited_ms(s, now_ms);
		uint64_t ended_ms = atomic_exchange(&s->longest_ms, 0);
		if (lasting_ms > longest_ms)
			longest_ms = lasting_ms;
		if (ended_ms > longest_ms)
			longest_ms = ended_ms;
	}
	return longest_ms < INT32_MAX ? (uint32_t)longest_ms : INT32_MAX;
}

int disk_wait_statvfs(const char *path, struct statvfs *ret_stat)
{
	static _Atomic uint64_t first_ms; /* when the call that is being timed began; 0: none is */
	uint64_t now_ms = coarse_ms(), since_ms = 0;
	bool is_timed = atomic_compare_exchange_strong(&first_ms, &since_ms, now_ms);

	if (!is_timed && now_ms > since_ms + STATVFS_STUCK_MS)
		return ERR_TIMEOUT;
	disk_wait_begin(0);
	bool ok = statvfs(path, ret_stat) == 0;
	disk_wait_end();
	if (is_timed)
		atomic_store(&first_ms, 0);
	return ok ? 0 : ERR_IO;
}
