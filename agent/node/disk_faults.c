#include "agent/node/disk_faults.h"

#include "agent/store/sqlite/vfs.h"
#include "common/clock.h"
#include "common/disk_wait.h"
#include "common/thread_priority.h"

#include <errno.h>
#include <fnmatch.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define HANG_POLL_MS 20

static struct faults *_Atomic filter;
static struct disk with_faults;
static pthread_once_t once = PTHREAD_ONCE_INIT;
static _Atomic uint64_t synced_ms;
static thread_local uint64_t unsynced_bytes; /* written by this thread since its last sync */

void disk_faults_by(struct faults *f)
{
	atomic_store(&filter, f);
}

static bool strikes(enum fault_kind kind, int64_t *ret_amount)
{
	struct faults *f = atomic_load_explicit(&filter, memory_order_acquire);

	return faults_any(f) && faults_strikes(f, kind, clock_mono_ms(), ret_amount);
}

bool disk_faults_full(void)
{
	return strikes(FAULT_DISK_FULL, NULL);
}

static void stall(enum fault_kind kind)
{
	int64_t ms;

	if (strikes(kind, &ms))
		nanosleep(&(struct timespec){ms / 1000, ms % 1000 * 1000000}, NULL);
}

static int full(struct err *e)
{
	return err_sys(e, ERR_IO, ENOSPC, "injected fault (disk-full)");
}

static void hang(void)
{
	if (!strikes(FAULT_DISK_HANG, NULL))
		return;
	while (faults_applies(atomic_load(&filter), FAULT_DISK_HANG, clock_mono_ms()))
		usleep(HANG_POLL_MS * 1000);
}

static bool may_lose_writes(const char *path)
{
	const char *name = strrchr(path, '/');

	while (name && name > path && *--name != '/')
		continue;
	return name && fnmatch("/group-*/ns-*[0-9].db", name, 0) == 0;
}

static bool loses_write(void)
{
	return strikes(FAULT_LOSE_WRITE, NULL);
}

const char *disk_faults_vfs(void)
{
	static const struct store_vfs_faults faults = {hang, may_lose_writes, loses_write};

	store_vfs_inject(&faults);
	return store_vfs(disk_faults_full);
}

static void begin(uint64_t bytes)
{
	disk_wait_begin(bytes);
	hang();
}

static int end(int rc)
{
	disk_wait_end();
	return rc;
}

static int faulty_open(void *ctx, const char *path, enum disk_mode mode,
		       struct disk_file **ret_file, struct err *e)
{
	begin(0);
	if (mode == DISK_CREATE && disk_faults_full())
		return end(full(e));
	return end(disk_real()->open(ctx, path, mode, ret_file, e));
}

static int faulty_pread(struct disk_file *f, void *to, size_t n, uint64_t offset, size_t *ret_n,
			struct err *e)
{
	begin(n);
	return end(disk_real()->pread(f, to, n, offset, ret_n, e));
}

static int faulty_pwritev(struct disk_file *f, const struct iovec *iov, int iov_n, uint64_t offset,
			  struct err *e)
{
	uint64_t bytes = 0, size;

	for (int i = 0; i < iov_n; i++)
		bytes += iov[i].iov_len;
	unsynced_bytes += bytes;
	begin(bytes);
	stall(FAULT_DISK_SLOW);
	if (faults_any(atomic_load_explicit(&filter, memory_order_acquire)) &&
	    disk_real()->size(f, &size, NULL) == 0 && offset + bytes > size && disk_faults_full())
		return end(full(e));
	return end(disk_real()->pwritev(f, iov, iov_n, offset, e));
}

static int faulty_sync(struct disk_file *f, struct err *e)
{
	begin(unsynced_bytes);
	unsynced_bytes = 0;
	stall(FAULT_FSYNC_STALL);
	if (strikes(FAULT_FSYNC_ERROR, NULL))
		return end(err_sys(e, ERR_IO, EIO, "injected fault (fsync-error)"));
	int rc = disk_real()->sync(f, e);
	if (!thread_priority_is_low())
		atomic_store_explicit(&synced_ms, clock_mono_ms(), memory_order_relaxed);
	return end(rc);
}

uint64_t disk_faults_synced_ms(void)
{
	return atomic_load_explicit(&synced_ms, memory_order_relaxed);
}

static int faulty_sync_dir(void *ctx, const char *dir, struct err *e)
{
	begin(0);
	return end(disk_real()->sync_dir(ctx, dir, e));
}

/* The next three are not measured, since freeing a large file takes long on a healthy disk. */
static int faulty_truncate(struct disk_file *f, uint64_t bytes, struct err *e)
{
	hang();
	return disk_real()->truncate(f, bytes, e);
}

static int faulty_rename(void *ctx, const char *from, const char *to, struct err *e)
{
	hang();
	return disk_real()->rename(ctx, from, to, e);
}

static int faulty_unlink(void *ctx, const char *path, struct err *e)
{
	hang();
	return disk_real()->unlink(ctx, path, e);
}

static int faulty_space(void *ctx, const char *dir, uint64_t *ret_bytes, struct err *e)
{
	if (!strikes(FAULT_DISK_FULL, NULL))
		return disk_real()->space(ctx, dir, ret_bytes, e);
	*ret_bytes = 0;
	return 0;
}

static void make(void)
{
	with_faults = *disk_real();
	with_faults.open = faulty_open;
	with_faults.pread = faulty_pread;
	with_faults.pwritev = faulty_pwritev;
	with_faults.sync = faulty_sync;
	with_faults.sync_dir = faulty_sync_dir;
	with_faults.truncate = faulty_truncate;
	with_faults.rename = faulty_rename;
	with_faults.unlink = faulty_unlink;
	with_faults.space = faulty_space;
}

const struct disk *disk_with_faults(void)
{
	pthread_once(&once, make);
	return &with_faults;
}
