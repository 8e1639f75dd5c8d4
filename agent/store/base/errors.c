#include "agent/store/base/errors.h"
#include "common/mysql/condition.h"
#include "common/sqlite/message.h"

#include <errno.h>
#include <sqlite3.h>
#include <string.h>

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
	case SQLITE_IOERR_DATA:
		return ERR_CORRUPT;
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

static thread_local struct err raised;

void errors_raise(sqlite3_context *c, const struct err *e)
{
	char literal[CONDITION_BYTES_MAX];

	raised = *e;
	sqlite3_result_error(c, condition_print(e, literal), -1);
}

int errors_take(sqlite3 *db, int code, struct err *e)
{
	const char *message = sqlite_message_shown(sqlite3_errmsg(db));
	bool from_trigger = sqlite3_extended_errcode(db) == SQLITE_CONSTRAINT_TRIGGER;
	char literal[CONDITION_BYTES_MAX];
	struct slice text = slice_str(message);
	struct err_detail d = {0};

	if (!e)
		return code;
	if (code == ERR_SQL && !condition_take(&text, &d))
		sqlite_message_read(message, &d);
	if (!from_trigger && strcmp(message, condition_print(&raised, literal)) == 0)
		d = raised.detail;
	/* Triggers also enforce checks and foreign keys. Any other message is a user's text. */
	if (from_trigger && d.reason != REASON_CHECK && d.reason != REASON_COUNTER_RANGE &&
	    strcmp(message, SQLITE_SAYS_FOREIGN_KEY) != 0)
		d.reason = REASON_NONE;
	if (code == ERR_CORRUPT)
		d.reason = REASON_DAMAGED;
	err_quote(e, code, text);
	e->detail = d;
	if (code == ERR_IO || code == ERR_DISK_FULL)
		e->sys_errno = sqlite3_system_errno(db);
	return code;
}

int errors_time_limit(uint32_t limit_ms, struct err *e)
{
	err_because(e, ERR_TIMEOUT, REASON_TIME_LIMIT, NULL, "the statement ran longer than %u ms",
		    limit_ms);
	if (e)
		e->detail.id = limit_ms;
	return ERR_TIMEOUT;
}
