#include "agent/store/sqlite/reseal.h"

#include "agent/store/base/errors.h"
#include "agent/store/sqlite/checksum.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/frames.h"

#include <stdlib.h>
#include <string.h>

/* https://sqlite.org/fileformat2.html#the_database_header */
#define PAGE_SIZE_AT 16
#define PAGE_BYTES_MIN 512
#define PAGE_BYTES_MAX 65536
#define VERSIONS_AT 18 /* two bytes; both 2: WAL mode */

enum space { SPACE_NO_FILE, SPACE_NONE, SPACE_RESERVED };

static int find_space(const char *path, const struct disk *d, enum space *ret_space, struct err *e)
{
	uint8_t header[CHECKSUM_FILE_HEADER_BYTES];
	struct disk_file *f = NULL;
	size_t n = 0;
	int code = d->open(d->ctx, path, DISK_READ, &f, e);

	if (!code)
		code = d->pread(f, header, sizeof header, 0, &n, e);
	d->close(f);
	*ret_space = n < sizeof header		    ? SPACE_NO_FILE
		     : checksum_is_declared(header) ? SPACE_RESERVED
						    : SPACE_NONE;
	return code == ERR_NOT_FOUND ? 0 : code;
}

/* Returns SQLite's code. */
static int stamp_pages(sqlite3_file *file, const struct checksum_file *format, uint32_t pages)
{
	uint8_t *page = malloc(format->page_bytes);
	int rc = page ? SQLITE_OK : SQLITE_NOMEM, n = (int)format->page_bytes;
	bool changed = false;

	for (uint32_t number = 1; number <= pages && !rc; number++) {
		sqlite3_int64 at = (sqlite3_int64)(number - 1) * n;
		rc = file->pMethods->xRead(file, page, n, at);
		if (rc || checksum_holds(format, number, page))
			continue;
		checksum_stamp(format, number, 0, page);
		rc = file->pMethods->xWrite(file, page, n, at);
		changed = true;
	}
	free(page);
	return rc || !changed ? rc : file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
}

static int reseal_open(struct connection *c, const char *path, struct err *e)
{
	int64_t bytes = 0, pages = 0, busy = 0;

	if (connection_int(c, "PRAGMA wal_checkpoint(TRUNCATE)", 0, &busy, e) ||
	    connection_int(c, "PRAGMA page_size", 0, &bytes, e) ||
	    connection_int(c, "PRAGMA page_count", 0, &pages, e))
		return e->code;
	if (busy)
		return err_set(e, ERR_BUSY, "another program is using it");
	const struct checksum_file format = checksum_file_of(path, (uint32_t)bytes);
	int rc = stamp_pages(connection_file(c), &format, (uint32_t)pages);
	return rc ? err_set(e, errors_code(rc, 0), "%s", sqlite3_errstr(rc)) : 0;
}

static int reseal(const char *path, const char *vfs, bool makes_space, struct err *e)
{
	const struct connection_options o = {.path = path,
					     .vfs = vfs,
					     .bare = true,
					     .existing = true,
					     .attached_max = 1, /* for VACUUM */
					     .statements_max = 8};
	struct connection c;
	int code = connection_open(&c, &o, e);

	if (!code && makes_space) {
		connection_want_checksums(&c);
		code = connection_exec(&c, "VACUUM", e);
	}
	if (!code)
		code = reseal_open(&c, path, e);
	connection_close(&c);
	return code ? err_wrap(e, "cannot renew the checksums of %s", path) : 0;
}

int reseal_file(const char *path, const struct disk *d, const char *vfs, struct err *e)
{
	enum space space;
	int code = find_space(path, d, &space, e);

	return code || space != SPACE_RESERVED ? code : reseal(path, vfs, false, e);
}

int reseal_with_space(const char *path, const struct disk *d, const char *vfs, struct err *e)
{
	enum space space;
	int code = find_space(path, d, &space, e);

	return code || space == SPACE_NO_FILE ? code : reseal(path, vfs, space == SPACE_NONE, e);
}

bool reseal_lacks_space(const char *path, const struct disk *d)
{
	enum space space;

	return find_space(path, d, &space, NULL) == 0 && space == SPACE_NONE;
}

/* `page` is the beginning of the file, of n bytes. Returns how many of them to write back. */
static int set_wal_mode(const char *path, uint8_t *page, size_t n, struct err *e)
{
	uint32_t stored = (uint32_t)page[PAGE_SIZE_AT] << 8 | page[PAGE_SIZE_AT + 1];
	struct checksum_file format = checksum_file_of(path, stored == 1 ? PAGE_BYTES_MAX : stored);

	if (format.page_bytes < PAGE_BYTES_MIN || format.page_bytes > n ||
	    memcmp(page, FILE_MAGIC, sizeof FILE_MAGIC) != 0)
		return err_set(e, ERR_CORRUPT, "%s is not a SQLite file", path);
	if (page[VERSIONS_AT] == 2 && page[VERSIONS_AT + 1] == 2)
		return 0;
	bool sealed = checksum_is_declared(page) && checksum_holds(&format, 1, page);
	memset(page + VERSIONS_AT, 2, 2);
	if (sealed)
		checksum_stamp(&format, 1, 0, page);
	return (int)format.page_bytes;
}

int reseal_in_wal_mode(const char *path, const struct disk *d, struct err *e)
{
	uint8_t *page = calloc(1, PAGE_BYTES_MAX);
	struct disk_file *f = NULL;
	size_t n = 0;
	int code = page ? d->open(d->ctx, path, DISK_WRITE, &f, e)
			: err_set(e, ERR_NOMEM, "no memory to prepare %s", path);

	if (!code)
		code = d->pread(f, page, PAGE_BYTES_MAX, 0, &n, e);
	if (!code)
		code = set_wal_mode(path, page, n, e);
	if (code > 0 && !(code = disk_pwrite(d, f, page, (size_t)code, 0, e)))
		code = d->sync(f, e);
	d->close(f);
	free(page);
	return code;
}
