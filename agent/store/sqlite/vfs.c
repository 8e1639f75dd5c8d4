#include "agent/store/sqlite/vfs.h"

#include "agent/store/base/errors.h"
#include "agent/store/functions/queue.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/prefetch.h"
#include "agent/store/sqlite/spill.h"
#include "common/disk_wait.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* The system's VFS has one method table for databases, one for the files beside them, and some more
 * for file systems with other kinds of locks. */
#define TABLES_MAX 12
#define METHODS_VERSION 3 /* the newest version that this file supports */
#define JULIAN_1970_MS 210866760000000

/* Locks of the WAL's index: https://sqlite.org/walformat.html#wal_locks. To reset the WAL, SQLite
 * takes all read locks but the first in one exclusive request. Apart from that, only a RESTART or
 * TRUNCATE checkpoint makes this request. */
#define LOCK_CHECKPOINT 1
#define LOCK_RESET_FIRST 4
#define LOCK_RESET_COUNT (SQLITE_SHM_NLOCK - LOCK_RESET_FIRST)

/* A file's original methods, and ours. */
struct vfs_methods {
	sqlite3_io_methods here; /* must be first, since files point to it */
	const sqlite3_io_methods *before;
	bool may_lose_writes;
};

static atomic_uint files, files_max;
static sqlite3_vfs vfs;
static sqlite3_vfs *system_vfs;
static store_vfs_full *_Atomic is_full;
static const struct store_vfs_faults *faults;
static thread_local uint64_t unsynced_bytes; /* written by this thread since its last sync */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct vfs_methods tables[TABLES_MAX];
static unsigned tables_n;
static thread_local struct pacing {
	size_t every_bytes, unsynced_bytes;
	void (*between)(void *ctx);
	void *ctx;
} pacing;
/* The file whose checkpoint lock SQLite itself holds. It keeps the lock only within one call. */
static thread_local const sqlite3_file *checkpointing;

static const struct vfs_methods *table_of(const sqlite3_file *f)
{
	return (const struct vfs_methods *)(const void *)f->pMethods;
}

static const sqlite3_io_methods *before(const sqlite3_file *f)
{
	return table_of(f)->before;
}

static void begin_wait(uint64_t bytes)
{
	disk_wait_begin(bytes);
	if (faults)
		faults->hang();
}

static int end_wait(int rc)
{
	disk_wait_end();
	return rc;
}

static bool reported_full(void)
{
	store_vfs_full *full = atomic_load_explicit(&is_full, memory_order_relaxed);

	return full && full();
}

/* The errno of the last failed operation on the file, as its VFS remembers it; 0: unknown. */
static int last_errno(sqlite3_file *f)
{
	int sys = 0;

	before(f)->xFileControl(f, SQLITE_FCNTL_LAST_ERRNO, &sys);
	return sys;
}

static int on_close(sqlite3_file *f)
{
	atomic_fetch_sub_explicit(&files, 1, memory_order_relaxed);
	return before(f)->xClose(f);
}

void store_vfs_sync_every(size_t bytes, void (*between)(void *ctx), void *ctx)
{
	pacing = (struct pacing){bytes, 0, between, ctx};
}

static int on_read(sqlite3_file *f, void *to, int n, sqlite3_int64 at)
{
	begin_wait((uint64_t)n);
	return end_wait(before(f)->xRead(f, to, n, at));
}

static int on_database_read(sqlite3_file *f, void *to, int n, sqlite3_int64 at)
{
	begin_wait((uint64_t)n);
	return end_wait(prefetch_read(before(f), f, to, n, at));
}

static int on_sync(sqlite3_file *f, int flags)
{
	begin_wait(unsynced_bytes);
	unsynced_bytes = 0;
	return end_wait(before(f)->xSync(f, flags));
}

static int on_size(sqlite3_file *f, sqlite3_int64 *ret_size)
{
	begin_wait(0);
	return end_wait(before(f)->xFileSize(f, ret_size));
}

static int on_lock(sqlite3_file *f, int level)
{
	begin_wait(0);
	return end_wait(before(f)->xLock(f, level));
}

static int shm_lock(sqlite3_file *f, int first, int count, int flags)
{
	begin_wait(0);
	return end_wait(before(f)->xShmLock(f, first, count, flags));
}

static int on_write(sqlite3_file *f, const void *from, int n, sqlite3_int64 at)
{
	sqlite3_int64 size = 0;

	if (pacing.every_bytes > 0 && pacing.unsynced_bytes >= pacing.every_bytes) {
		pacing.unsynced_bytes = 0;
		int rc = on_sync(f, SQLITE_SYNC_NORMAL);
		if (rc != SQLITE_OK)
			return rc;
		if (pacing.between)
			pacing.between(pacing.ctx);
	}
	pacing.unsynced_bytes += (size_t)n;

	if (reported_full() && before(f)->xFileSize(f, &size) == SQLITE_OK && at + n > size)
		return SQLITE_FULL;
	if (table_of(f)->may_lose_writes && faults->loses_write())
		return SQLITE_OK;
	unsynced_bytes += (uint64_t)n;
	begin_wait((uint64_t)n);
	int rc = end_wait(before(f)->xWrite(f, from, n, at));
	return rc == SQLITE_IOERR_WRITE && errors_no_room(last_errno(f)) ? SQLITE_FULL : rc;
}

static int on_truncate(sqlite3_file *f, sqlite3_int64 size)
{
	/* Not measured, since freeing a large file takes long on a healthy disk. */
	if (faults)
		faults->hang();
	int rc = before(f)->xTruncate(f, size);
	return rc == SQLITE_IOERR_TRUNCATE && errors_no_room(last_errno(f)) ? SQLITE_FULL : rc;
}

/* The WAL's index grows by writes to its file, and only errno says why one failed. */
static int on_shm_map(sqlite3_file *f, int page, int size, int extend, void volatile **to)
{
	begin_wait(0);
	errno = 0;
	int rc = end_wait(before(f)->xShmMap(f, page, size, extend, to));
	bool failed = rc == SQLITE_IOERR_SHMSIZE || rc == SQLITE_IOERR_SHMMAP ||
		      rc == SQLITE_IOERR_SHMOPEN || rc == SQLITE_CANTOPEN;

	return failed && errors_no_room(errno) ? SQLITE_FULL : rc;
}

/* Takes or releases the locks for a reset of the WAL, and the checkpoint lock with them. */
static int lock_reset(sqlite3_file *f, int flags)
{
	bool takes = flags & SQLITE_SHM_LOCK;
	int rc = takes ? shm_lock(f, LOCK_CHECKPOINT, 1, flags) : SQLITE_OK;

	if (rc != SQLITE_OK)
		return rc;
	rc = shm_lock(f, LOCK_RESET_FIRST, LOCK_RESET_COUNT, flags);
	if (takes && rc == SQLITE_OK)
		return rc;
	int released = shm_lock(f, LOCK_CHECKPOINT, 1, SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
	return released != SQLITE_OK ? released : rc;
}

static int on_shm_lock(sqlite3_file *f, int first, int count, int flags)
{
	if (first == LOCK_RESET_FIRST && count == LOCK_RESET_COUNT && f != checkpointing)
		return lock_reset(f, flags);
	int rc = shm_lock(f, first, count, flags);
	if (first == LOCK_CHECKPOINT)
		checkpointing = rc == SQLITE_OK && (flags & SQLITE_SHM_LOCK) ? f : NULL;
	return rc;
}

/* Returns our method table for one of the system's; NULL: there are too many kinds. */
static const sqlite3_io_methods *table_for(const sqlite3_io_methods *methods, bool may_lose_writes)
{
	struct vfs_methods *t = NULL;

	pthread_mutex_lock(&lock);
	for (unsigned i = 0; i < tables_n && !t; i++)
		if (tables[i].before == methods && tables[i].may_lose_writes == may_lose_writes)
			t = &tables[i];
	if (!t && tables_n < TABLES_MAX) {
		t = &tables[tables_n++];
		t->before = methods;
		t->may_lose_writes = may_lose_writes;
		t->here = *methods;
		if (t->here.iVersion > METHODS_VERSION)
			t->here.iVersion = METHODS_VERSION;
		t->here.xClose = on_close;
		t->here.xRead = on_read;
		t->here.xWrite = on_write;
		t->here.xSync = on_sync;
		t->here.xFileSize = on_size;
		t->here.xLock = on_lock;
		t->here.xTruncate = on_truncate;
		if (methods->iVersion >= 2 && methods->xShmMap) { /* a database */
			t->here.xRead = on_database_read;
			t->here.xShmMap = on_shm_map;
			t->here.xShmLock = on_shm_lock;
		}
	}
	pthread_mutex_unlock(&lock);
	return t ? &t->here : NULL;
}

/* Whether a file could not be created for lack of space. If the system's VFS cannot create a file,
 * it tries to open it for reading, and then reports only that it does not exist. */
static bool has_no_room_for(const char *name)
{
	char dir[PATH_MAX];
	struct statvfs s;

	if (snprintf(dir, sizeof dir, "%s", name) >= (int)sizeof dir)
		return false;
	return statvfs(dirname(dir), &s) == 0 &&
	       (s.f_bavail == 0 || (s.f_files > 0 && s.f_favail == 0));
}

static int open_file(const char *name, sqlite3_file *f, int flags, int *ret_flags)
{
	bool makes = name && (flags & SQLITE_OPEN_CREATE) && access(name, F_OK) != 0;

	f->pMethods = NULL;
	if (makes && reported_full())
		return SQLITE_FULL;
	int rc = system_vfs->xOpen(system_vfs, name, f, flags, ret_flags);
	if (rc != SQLITE_OK)
		return makes && has_no_room_for(name) ? SQLITE_FULL : rc;
	const sqlite3_io_methods *methods =
		table_for(f->pMethods, name && faults && faults->may_lose_writes(name));
	if (methods) {
		f->pMethods = methods;
		atomic_fetch_add_explicit(&files, 1, memory_order_relaxed);
	}
	return SQLITE_OK;
}

static int on_open(sqlite3_vfs *v, const char *name, sqlite3_file *f, int flags, int *ret_flags)
{
	(void)v;
	if (!name && spill_is_on()) {
		spill_open(f);
		if (ret_flags)
			*ret_flags = flags;
		return SQLITE_OK;
	}
	begin_wait(0);
	return end_wait(open_file(name, f, flags, ret_flags));
}

/* For CURRENT_TIMESTAMP and SQLite's other date functions. */
static int on_time(sqlite3_vfs *v, sqlite3_int64 *ret_ms)
{
	(void)v;
	*ret_ms = JULIAN_1970_MS + (sqlite3_int64)(queue_wall_us() / 1000);
	return SQLITE_OK;
}

static void make(void)
{
	connection_start_sqlite(); /* or sqlite3_vfs_find() would start it without our settings */
	sqlite3_vfs *found = sqlite3_vfs_find(NULL);

	if (!found)
		return;
	vfs = *found;
	vfs.zName = STORE_VFS_NAME;
	vfs.pNext = NULL;
	if (vfs.szOsFile < (int)spill_file_bytes())
		vfs.szOsFile = (int)spill_file_bytes();
	vfs.xOpen = on_open;
	vfs.xCurrentTimeInt64 = on_time;
	system_vfs = found;
	prefetch_install(found);
	if (sqlite3_vfs_register(&vfs, 0) != SQLITE_OK)
		system_vfs = NULL;
}

const char *store_vfs(store_vfs_full *full)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, make);
	atomic_store(&is_full, full);
	return system_vfs ? STORE_VFS_NAME : NULL;
}

void store_vfs_inject(const struct store_vfs_faults *injected)
{
	faults = injected;
}

void store_vfs_files_max(unsigned max)
{
	atomic_store(&files_max, max);
}

bool store_vfs_crowded(void)
{
	unsigned max = atomic_load_explicit(&files_max, memory_order_relaxed);

	return max > 0 && atomic_load_explicit(&files, memory_order_relaxed) >= max;
}
