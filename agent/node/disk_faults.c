#include "agent/node/disk_faults.h"

#include "common/clock.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

static struct faults *_Atomic filter;
static struct disk with_faults;
static pthread_once_t once = PTHREAD_ONCE_INIT;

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

static int faulty_open(void *ctx, const char *path, enum disk_mode mode,
		       struct disk_file **ret_file, struct err *e)
{
	if (mode == DISK_CREATE && strikes(FAULT_DISK_FULL, NULL))
		return full(e);
	return disk_real()->open(ctx, path, mode, ret_file, e);
}

static int faulty_pwritev(struct disk_file *f, const struct iovec *iov, int iov_n, uint64_t offset,
			  struct err *e)
{
	uint64_t end = offset, size;

	stall(FAULT_DISK_SLOW);
	for (int i = 0; i < iov_n; i++)
		end += iov[i].iov_len;
	if (faults_any(atomic_load_explicit(&filter, memory_order_acquire)) &&
	    disk_real()->size(f, &size, NULL) == 0 && end > size && strikes(FAULT_DISK_FULL, NULL))
		return full(e);
	return disk_real()->pwritev(f, iov, iov_n, offset, e);
}

static int faulty_sync(struct disk_file *f, struct err *e)
{
	stall(FAULT_FSYNC_STALL);
	if (strikes(FAULT_FSYNC_ERROR, NULL))
		return err_sys(e, ERR_IO, EIO, "injected fault (fsync-error)");
	return disk_real()->sync(f, e);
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
	with_faults.pwritev = faulty_pwritev;
	with_faults.sync = faulty_sync;
	with_faults.space = faulty_space;
}

const struct disk *disk_with_faults(void)
{
	pthread_once(&once, make);
	return &with_faults;
}
