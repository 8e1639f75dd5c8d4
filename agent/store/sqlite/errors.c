#include "agent/store/sqlite/errors.h"
#include "common/err.h"

#include <errno.h>
#include <sqlite3.h>

bool errors_no_room(int sys_errno)
{
	return sys_errno == ENOSPC || sys_errno == EDQUOT || sys_errno == EFBIG;
}

/* No file can be opened at the moment; this is temporary. */
static bool is_short_of_files(int sys_errno)
{
	return sys_errno == EMFILE || sys_errno == ENFILE;
}

static int of_io(int extended, int sys_errno)
{
	switch (extended) {
	case SQLITE_IOERR_NOMEM:
		return ERR_NOMEM;
	case SQLITE_IOERR_FSYNC:
	case SQLITE_IOERR_DIR_FSYNC:
	case SQLITE_IOERR_READ:
	case SQLITE_IOERR_SHORT_READ:
		return ERR_IO;
	default:
		return errors_no_room(sys_errno) ? ERR_DISK_FULL : ERR_IO;
	}
}

static int of_open(int sys_errno)
{
	if (errors_no_room(sys_errno))
		return ERR_DISK_FULL;
	return is_short_of_files(sys_errno) || sys_errno == ENOMEM ? ERR_NOMEM : ERR_IO;
}

int errors_code(int extended, int sys_errno)
{
	switch (extended & 0xff) {
	case SQLITE_FULL:
		return ERR_DISK_FULL;
	case SQLITE_NOMEM:
		return ERR_NOMEM;
	case SQLITE_IOERR:
		return of_io(extended, sys_errno);
	case SQLITE_CANTOPEN:
		return of_open(sys_errno);
	case SQLITE_READONLY:
	case SQLITE_PERM:
		return ERR_IO;
	case SQLITE_CORRUPT:
		/* A full-text table may contradict its content table; that is the client's error,
		 * not corruption. */
		return extended == SQLITE_CORRUPT_VTAB ? ERR_SQL : ERR_CORRUPT;
	case SQLITE_NOTADB:
		return ERR_CORRUPT;
	case SQLITE_BUSY:
	case SQLITE_LOCKED:
		return ERR_BUSY;
	case SQLITE_INTERRUPT:
		return ERR_TIMEOUT;
	case SQLITE_AUTH:
		return ERR_UNSUPPORTED;
	case SQLITE_TOOBIG:
		return ERR_LIMIT;
	default:
		return ERR_SQL;
	}
}
