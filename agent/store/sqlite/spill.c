#include "agent/store/sqlite/spill.h"

#include "agent/store/sqlite/meter.h"
#include "agent/store/sqlite/release.h"
#include "common/array.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define BLOCK_BYTES (64 << 10)
#define CHECK_EVERY_BLOCKS 256 /* between checks of the free space */
#define WRITE_OUT_BYTES (2u << 20)

struct spill {
	sqlite3_file base;
	int fd; /* -1: not opened yet */
	int64_t size_bytes;
	/* NULL: the block is on disk, at the same offset as in the temporary file. */
	uint8_t **blocks;
	size_t blocks_n, on_disk_n;
	size_t unwritten_bytes; /* since write_out() */
};

static const char *directory;

void spill_into(const char *dir)
{
	directory = dir;
}

bool spill_is_on(void)
{
	return directory != NULL;
}

static int open_unnamed(void)
{
	char path[PATH_MAX];
	int fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	if (fd >= 0 || (errno != EOPNOTSUPP && errno != EISDIR))
		return fd;
	snprintf(path, sizeof path, "%s/spill-XXXXXX", directory);
	fd = mkostemp(path, O_CLOEXEC);
	if (fd >= 0)
		unlink(path);
	return fd;
}

static bool disk_has_space(struct spill *f)
{
	struct statvfs s;

	if (f->fd < 0)
		f->fd = open_unnamed();
	if (f->fd < 0)
		return false;
	return f->on_disk_n % CHECK_EVERY_BLOCKS != 0 || fstatvfs(f->fd, &s) != 0 ||
	       (uint64_t)s.f_bavail * s.f_frsize >= SPILL_RESERVE_BYTES;
}

bool spill_fits_in_memory(size_t held_bytes)
{
	const struct allowance *a = allowance_current;

	return held_bytes < SPILL_MEMORY_BYTES && (!a || a->used_bytes < a->max_bytes / 4);
}

static uint8_t *new_block(void)
{
	uint8_t *block = calloc(1, BLOCK_BYTES);

	if (block)
		allowance_hold(BLOCK_BYTES);
	return block;
}

static void disk_failed(void)
{
	if (meter_is_on())
		allowance_end(allowance_current, ALLOWANCE_NO_DISK);
}

static bool add_block(struct spill *f)
{
	uint8_t *block = NULL;

	if (!ARRAY_GROW(f->blocks, f->blocks_n))
		return false;
	bool fits = spill_fits_in_memory((f->blocks_n - f->on_disk_n) * BLOCK_BYTES);
	if (!fits && disk_has_space(f)) {
		f->on_disk_n++;
	} else {
		if (!fits)
			disk_failed();
		if (!(block = new_block()))
			return false;
	}
	f->blocks[f->blocks_n++] = block;
	return true;
}

/* What was never written reads as zeros. */
static bool read_disk(const struct spill *f, uint8_t *to, size_t n, int64_t at)
{
	while (n > 0) {
		ssize_t got = pread(f->fd, to, n, at);
		if (got == 0)
			break;
		if (got < 0)
			return false;
		to += got;
		at += got;
		n -= (size_t)got;
	}
	memset(to, 0, n);
	return true;
}

static bool move_to_memory(struct spill *f, size_t i)
{
	disk_failed();
	uint8_t *block = new_block();
	if (!block || !read_disk(f, block, BLOCK_BYTES, (int64_t)i * BLOCK_BYTES)) {
		free(block);
		return false;
	}
	f->blocks[i] = block;
	f->on_disk_n--;
	return true;
}

/* How much of n bytes at `at` is in the same block. */
static size_t part_of(int64_t at, size_t n)
{
	size_t left = BLOCK_BYTES - (size_t)(at % BLOCK_BYTES);

	return n < left ? n : left;
}

/* Left to itself, the kernel writes a large file all at once, which delays the log's syncs. */
static void write_out(struct spill *f, size_t more_bytes)
{
	f->unwritten_bytes += more_bytes;
	if (f->unwritten_bytes < WRITE_OUT_BYTES)
		return;
	f->unwritten_bytes = 0;
	sync_file_range(f->fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
}

static int on_write(sqlite3_file *file, const void *data, int size_bytes, sqlite3_int64 at)
{
	struct spill *f = (struct spill *)file;
	const uint8_t *from = data;

	for (size_t left = (size_t)size_bytes, n; left > 0; left -= n, from += n, at += (int)n) {
		size_t i = (size_t)(at / BLOCK_BYTES);
		n = part_of(at, left);
		while (f->blocks_n <= i)
			if (!add_block(f))
				return SQLITE_IOERR_NOMEM;
		if (!f->blocks[i] && pwrite(f->fd, from, n, at) != (ssize_t)n &&
		    !move_to_memory(f, i))
			return SQLITE_IOERR_WRITE;
		if (f->blocks[i])
			memcpy(f->blocks[i] + at % BLOCK_BYTES, from, n);
		else
			write_out(f, n);
	}
	if (at > f->size_bytes)
		f->size_bytes = at;
	return SQLITE_OK;
}

static int on_read(sqlite3_file *file, void *data, int size_bytes, sqlite3_int64 at)
{
	struct spill *f = (struct spill *)file;
	size_t left = (size_t)size_bytes;
	uint8_t *to = data;

	for (size_t n; left > 0 && at < f->size_bytes; left -= n, to += n, at += (int)n) {
		const uint8_t *block = f->blocks[at / BLOCK_BYTES];
		size_t stored = (size_t)(f->size_bytes - at);
		n = part_of(at, left < stored ? left : stored);
		if (block)
			memcpy(to, block + at % BLOCK_BYTES, n);
		else if (!read_disk(f, to, n, at))
			return SQLITE_IOERR_READ;
	}
	memset(to, 0, left);
	return left ? SQLITE_IOERR_SHORT_READ : SQLITE_OK;
}

/* The blocks stay, for the next writes. SQLite does not read what it has cut off. */
static int on_truncate(sqlite3_file *file, sqlite3_int64 size_bytes)
{
	struct spill *f = (struct spill *)file;

	if (size_bytes < f->size_bytes)
		f->size_bytes = size_bytes;
	return SQLITE_OK;
}

static int on_close(sqlite3_file *file)
{
	struct spill *f = (struct spill *)file;

	for (size_t i = 0; i < f->blocks_n; i++)
		free(f->blocks[i]);
	allowance_hold(-(int64_t)(f->blocks_n - f->on_disk_n) * BLOCK_BYTES);
	free(f->blocks);
	if (f->fd >= 0)
		release_file(f->fd);
	return SQLITE_OK;
}

static int on_size(sqlite3_file *file, sqlite3_int64 *ret_bytes)
{
	*ret_bytes = ((struct spill *)file)->size_bytes;
	return SQLITE_OK;
}

int private_file_ignore(sqlite3_file *file, int argument)
{
	(void)file;
	(void)argument;
	return SQLITE_OK;
}

int private_file_is_reserved(sqlite3_file *file, int *ret_reserved)
{
	(void)file;
	*ret_reserved = 0;
	return SQLITE_OK;
}

int private_file_control(sqlite3_file *file, int operation, void *argument)
{
	(void)file;
	(void)operation;
	(void)argument;
	return SQLITE_NOTFOUND;
}

/* The sector size and the device's properties: SQLite's defaults. */
int private_file_property(sqlite3_file *file)
{
	(void)file;
	return 0;
}

void spill_open(sqlite3_file *file)
{
	static const sqlite3_io_methods methods = {
		.iVersion = 1,
		.xClose = on_close,
		.xRead = on_read,
		.xWrite = on_write,
		.xTruncate = on_truncate,
		.xSync = private_file_ignore,
		.xFileSize = on_size,
		.xLock = private_file_ignore,
		.xUnlock = private_file_ignore,
		.xCheckReservedLock = private_file_is_reserved,
		.xFileControl = private_file_control,
		.xSectorSize = private_file_property,
		.xDeviceCharacteristics = private_file_property,
	};

	*(struct spill *)file = (struct spill){.base.pMethods = &methods, .fd = -1};
}

size_t spill_file_bytes(void)
{
	return sizeof(struct spill);
}
