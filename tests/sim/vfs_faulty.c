#include "tests/sim/vfs_faulty.h"

#include <assert.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATH_BYTES 512
#define SECTOR_BYTES 4096
#define REGIONS_MAX 64

struct file;

/* State shared by all handles of one file in the process. */
struct vfs_inode {
	struct vfs_inode *next;
	struct vfs_process *process;
	const void *identity;
	unsigned refs;
	unsigned shared;	/* number of handles at SHARED or above */
	struct file *reserved;	/* the handle at RESERVED or above */
	struct file *exclusive; /* at PENDING or EXCLUSIVE: prevents new SHARED */
	unsigned shm_users;
	unsigned regions_n;
	void *regions[REGIONS_MAX];
	unsigned shm_shared[SQLITE_SHM_NLOCK];
	struct file *shm_exclusive[SQLITE_SHM_NLOCK];
	char path[];
};

struct file {
	sqlite3_file base;
	struct vfs_inode *inode;
	struct disk_file *f;
	int lock;
	bool read_only;
	bool sync_name; /* new file: its first sync also syncs the directory */
	bool uses_shm;
	uint16_t shm_shared, shm_exclusive; /* locks held, one bit each */
};

static struct vfs_process *at_work;

static const struct disk *disk_of(const struct file *f)
{
	return f->inode->process->disk;
}

static struct file *file_of(sqlite3_file *f)
{
	return (struct file *)f;
}

static struct vfs_inode *inode_get(struct vfs_process *p, const char *path, const void *identity)
{
	struct vfs_inode *in = p->inodes;

	while (in && in->identity != identity)
		in = in->next;
	if (!in) {
		in = calloc(1, sizeof *in + strlen(path) + 1);
		assert(in);
		memcpy(in->path, path, strlen(path) + 1);
		in->process = p;
		in->identity = identity;
		in->next = p->inodes;
		p->inodes = in;
	}
	in->refs++;
	return in;
}

static void inode_put(struct vfs_inode *in)
{
	struct vfs_inode **at = &in->process->inodes;

	if (--in->refs > 0)
		return;
	while (*at != in)
		at = &(*at)->next;
	*at = in->next;
	for (unsigned i = 0; i < in->regions_n; i++)
		free(in->regions[i]);
	free(in);
}

static int on_unlock(sqlite3_file *file, int level)
{
	struct file *f = file_of(file);
	struct vfs_inode *in = f->inode;

	if (f->lock <= level)
		return SQLITE_OK;
	if (in->reserved == f)
		in->reserved = NULL;
	if (in->exclusive == f)
		in->exclusive = NULL;
	if (level == SQLITE_LOCK_NONE)
		in->shared--;
	f->lock = level;
	return SQLITE_OK;
}

static int on_lock(sqlite3_file *file, int level)
{
	struct file *f = file_of(file);
	struct vfs_inode *in = f->inode;

	if (f->lock >= level)
		return SQLITE_OK;
	if (level == SQLITE_LOCK_SHARED) {
		if (in->exclusive)
			return SQLITE_BUSY;
		in->shared++;
	} else if (f->read_only) {
		/* Same error as on unix for a write lock on a read-only descriptor. */
		return SQLITE_IOERR_LOCK;
	} else if (level == SQLITE_LOCK_RESERVED) {
		if (in->reserved)
			return SQLITE_BUSY;
		in->reserved = f;
	} else {
		if ((in->reserved && in->reserved != f) || (in->exclusive && in->exclusive != f))
			return SQLITE_BUSY;
		in->exclusive = f;
		in->reserved = f;
		if (in->shared > 1) {
			f->lock = SQLITE_LOCK_PENDING;
			return SQLITE_BUSY;
		}
	}
	f->lock = level;
	return SQLITE_OK;
}

static int on_check(sqlite3_file *file, int *ret_reserved)
{
	*ret_reserved = file_of(file)->inode->reserved != NULL;
	return SQLITE_OK;
}

static int on_read(sqlite3_file *file, void *to, int n, sqlite3_int64 at)
{
	struct file *f = file_of(file);
	size_t got = 0;

	if (disk_of(f)->pread(f->f, to, (size_t)n, (uint64_t)at, &got, NULL))
		return SQLITE_IOERR_READ;
	if (got == (size_t)n)
		return SQLITE_OK;
	memset((char *)to + got, 0, (size_t)n - got);
	return SQLITE_IOERR_SHORT_READ;
}

static int on_write(sqlite3_file *file, const void *from, int n, sqlite3_int64 at)
{
	struct file *f = file_of(file);
	int rc = disk_pwrite(disk_of(f), f->f, from, (size_t)n, (uint64_t)at, NULL);

	if (rc == 0)
		return SQLITE_OK;
	return rc == ERR_DISK_FULL ? SQLITE_FULL : SQLITE_IOERR_WRITE;
}

static int on_truncate(sqlite3_file *file, sqlite3_int64 size)
{
	struct file *f = file_of(file);

	return disk_of(f)->truncate(f->f, (uint64_t)size, NULL) ? SQLITE_IOERR_TRUNCATE : SQLITE_OK;
}

static int sync_directory(struct vfs_process *p, const char *path)
{
	char dir[PATH_BYTES];
	const char *slash = strrchr(path, '/');

	assert(slash);
	snprintf(dir, sizeof dir, "%.*s", (int)(slash - path), path);
	return p->disk->sync_dir(p->disk->ctx, dir, NULL) ? SQLITE_IOERR_DIR_FSYNC : SQLITE_OK;
}

static int on_sync(sqlite3_file *file, int flags)
{
	struct file *f = file_of(file);

	(void)flags;
	if (disk_of(f)->sync(f->f, NULL))
		return SQLITE_IOERR_FSYNC;
	if (f->sync_name && sync_directory(f->inode->process, f->inode->path) != SQLITE_OK)
		return SQLITE_IOERR_DIR_FSYNC;
	f->sync_name = false;
	return SQLITE_OK;
}

static int on_size(sqlite3_file *file, sqlite3_int64 *ret_size)
{
	struct file *f = file_of(file);
	uint64_t bytes = 0;

	if (disk_of(f)->size(f->f, &bytes, NULL))
		return SQLITE_IOERR_FSTAT;
	*ret_size = (sqlite3_int64)bytes;
	return SQLITE_OK;
}

static int on_control(sqlite3_file *file, int op, void *arg)
{
	const struct vfs_inode *in = file_of(file)->inode;
	const struct disk *d = in->process->disk;
	struct disk_file *named = NULL;

	if (op != SQLITE_FCNTL_HAS_MOVED)
		return SQLITE_NOTFOUND;
	*(int *)arg = d->open(d->ctx, in->path, DISK_READ, &named, NULL) != 0 ||
		      in->process->identity(named) != in->identity;
	d->close(named);
	return SQLITE_OK;
}

static int on_sector(sqlite3_file *file)
{
	(void)file;
	return SECTOR_BYTES;
}

static int on_device(sqlite3_file *file)
{
	(void)file;
	return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

static int on_shm_map(sqlite3_file *file, int region, int bytes, int extend, void volatile **ret)
{
	struct file *f = file_of(file);
	struct vfs_inode *in = f->inode;

	assert(region < REGIONS_MAX);
	if (!f->uses_shm) {
		f->uses_shm = true;
		in->shm_users++;
	}
	*ret = NULL;
	if ((unsigned)region >= in->regions_n && !extend)
		return SQLITE_OK;
	while (in->regions_n <= (unsigned)region) {
		in->regions[in->regions_n] = calloc(1, (size_t)bytes);
		assert(in->regions[in->regions_n]);
		in->regions_n++;
	}
	*ret = in->regions[region];
	return SQLITE_OK;
}

static bool shm_free_for(const struct file *f, int slot, bool exclusive)
{
	const struct vfs_inode *in = f->inode;
	unsigned own = f->shm_shared >> slot & 1;

	if (in->shm_exclusive[slot] && in->shm_exclusive[slot] != f)
		return false;
	return !exclusive || in->shm_shared[slot] == own;
}

static void shm_release(struct file *f, int slot)
{
	struct vfs_inode *in = f->inode;
	uint16_t bit = (uint16_t)(1u << slot);

	if (f->shm_shared & bit)
		in->shm_shared[slot]--;
	if (f->shm_exclusive & bit)
		in->shm_exclusive[slot] = NULL;
	f->shm_shared &= (uint16_t)~bit;
	f->shm_exclusive &= (uint16_t)~bit;
}

static int on_shm_lock(sqlite3_file *file, int at, int n, int flags)
{
	struct file *f = file_of(file);
	bool exclusive = flags & SQLITE_SHM_EXCLUSIVE;

	if (flags & SQLITE_SHM_UNLOCK) {
		for (int i = at; i < at + n; i++)
			shm_release(f, i);
		return SQLITE_OK;
	}
	for (int i = at; i < at + n; i++)
		if (!shm_free_for(f, i, exclusive))
			return SQLITE_BUSY;
	for (int i = at; i < at + n; i++) {
		uint16_t bit = (uint16_t)(1u << i);
		if (exclusive) {
			f->inode->shm_exclusive[i] = f;
			f->shm_exclusive |= bit;
		} else if (!(f->shm_shared & bit)) {
			f->inode->shm_shared[i]++;
			f->shm_shared |= bit;
		}
	}
	return SQLITE_OK;
}

static void on_shm_barrier(sqlite3_file *file)
{
	(void)file;
}

static int on_shm_unmap(sqlite3_file *file, int delete)
{
	struct file *f = file_of(file);
	struct vfs_inode *in = f->inode;

	(void)delete;
	if (!f->uses_shm)
		return SQLITE_OK;
	for (int i = 0; i < SQLITE_SHM_NLOCK; i++)
		shm_release(f, i);
	f->uses_shm = false;
	if (--in->shm_users == 0) {
		while (in->regions_n > 0)
			free(in->regions[--in->regions_n]);
	}
	return SQLITE_OK;
}

static int on_close(sqlite3_file *file)
{
	struct file *f = file_of(file);

	on_shm_unmap(file, 0);
	on_unlock(file, SQLITE_LOCK_NONE);
	disk_of(f)->close(f->f);
	inode_put(f->inode);
	return SQLITE_OK;
}

static const sqlite3_io_methods methods = {
	.iVersion = 2,
	.xClose = on_close,
	.xRead = on_read,
	.xWrite = on_write,
	.xTruncate = on_truncate,
	.xSync = on_sync,
	.xFileSize = on_size,
	.xLock = on_lock,
	.xUnlock = on_unlock,
	.xCheckReservedLock = on_check,
	.xFileControl = on_control,
	.xSectorSize = on_sector,
	.xDeviceCharacteristics = on_device,
	.xShmMap = on_shm_map,
	.xShmLock = on_shm_lock,
	.xShmBarrier = on_shm_barrier,
	.xShmUnmap = on_shm_unmap,
};

/* Unnamed temporary files are not supported or needed: temp_store is memory. */
static int on_open(sqlite3_vfs *v, const char *name, sqlite3_file *file, int flags, int *ret_flags)
{
	struct file *f = file_of(file);
	struct vfs_process *p = at_work;
	struct disk_file *df = NULL;
	bool created = false;
	int rc;

	(void)v;
	memset(f, 0, sizeof *f);
	if (!name || !p)
		return SQLITE_CANTOPEN;
	rc = p->disk->open(p->disk->ctx, name,
			   flags & SQLITE_OPEN_READWRITE ? DISK_WRITE : DISK_READ, &df, NULL);
	if (rc == ERR_NOT_FOUND && flags & SQLITE_OPEN_CREATE) {
		rc = p->disk->open(p->disk->ctx, name, DISK_CREATE, &df, NULL);
		created = rc == 0;
	}
	if (rc)
		return SQLITE_CANTOPEN;
	f->f = df;
	f->read_only = !(flags & SQLITE_OPEN_READWRITE);
	f->inode = inode_get(p, name, p->identity(df));
	f->sync_name = created && flags & (SQLITE_OPEN_MAIN_JOURNAL | SQLITE_OPEN_SUPER_JOURNAL |
					   SQLITE_OPEN_WAL);
	f->base.pMethods = &methods;
	if (ret_flags)
		*ret_flags = flags;
	return SQLITE_OK;
}

static int on_delete(sqlite3_vfs *v, const char *name, int sync_dir)
{
	struct vfs_process *p = at_work;
	int rc = p->disk->unlink(p->disk->ctx, name, NULL);

	(void)v;
	if (rc)
		return rc == ERR_NOT_FOUND ? SQLITE_IOERR_DELETE_NOENT : SQLITE_IOERR_DELETE;
	return sync_dir ? sync_directory(p, name) : SQLITE_OK;
}

static int on_access(sqlite3_vfs *v, const char *name, int flags, int *ret_there)
{
	struct vfs_process *p = at_work;
	struct disk_file *df = NULL;
	uint64_t bytes = 0;

	(void)v;
	*ret_there = 0;
	int rc = p->disk->open(p->disk->ctx, name, DISK_READ, &df, NULL);
	if (rc == ERR_NOT_FOUND)
		return SQLITE_OK;
	if (rc == 0)
		rc = p->disk->size(df, &bytes, NULL);
	p->disk->close(df);
	/* As on unix, an empty file counts as missing, unless the question is whether it can be
	 * written. */
	*ret_there = rc == 0 && (flags != SQLITE_ACCESS_EXISTS || bytes > 0);
	return rc ? SQLITE_IOERR_ACCESS : SQLITE_OK;
}

static int on_full_path(sqlite3_vfs *v, const char *name, int n, char *ret_path)
{
	(void)v;
	snprintf(ret_path, (size_t)n, "%s", name);
	return SQLITE_OK;
}

static int on_random(sqlite3_vfs *v, int n, char *to)
{
	(void)v;
	for (int i = 0; i < n; i++)
		to[i] = at_work ? (char)at_work->random(at_work->ctx) : 0;
	return n;
}

static int on_sleep(sqlite3_vfs *v, int us)
{
	(void)v;
	if (at_work)
		at_work->sleep_us(at_work->ctx, (uint64_t)us);
	return us;
}

static int on_time(sqlite3_vfs *v, sqlite3_int64 *ret_ms)
{
	(void)v;
	*ret_ms = 210866760000000 + (sqlite3_int64)(at_work->wall_us(at_work->ctx) / 1000);
	return SQLITE_OK;
}

static int on_time_days(sqlite3_vfs *v, double *ret_days)
{
	sqlite3_int64 ms;

	on_time(v, &ms);
	*ret_days = (double)ms / 86400000.0;
	return SQLITE_OK;
}

static int on_last_error(sqlite3_vfs *v, int n, char *to)
{
	(void)v;
	(void)n;
	(void)to;
	return 0;
}

void vfs_faulty_register(void)
{
	static sqlite3_vfs vfs = {
		.iVersion = 2,
		.szOsFile = sizeof(struct file),
		.mxPathname = PATH_BYTES,
		.zName = VFS_FAULTY_NAME,
		.xOpen = on_open,
		.xDelete = on_delete,
		.xAccess = on_access,
		.xFullPathname = on_full_path,
		.xRandomness = on_random,
		.xSleep = on_sleep,
		.xCurrentTime = on_time_days,
		.xGetLastError = on_last_error,
		.xCurrentTimeInt64 = on_time,
	};

	sqlite3_vfs_register(&vfs, 1);
}

void vfs_faulty_select(struct vfs_process *p)
{
	at_work = p;
}

void vfs_process_end(struct vfs_process *p)
{
	p->inodes = NULL;
}
