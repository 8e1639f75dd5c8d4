/* Maps SQLite's errors to drover's, and in particular distinguishes a full disk from a broken one.
 *
 * SQLite reports missing space in many ways: SQLITE_FULL for a write that got ENOSPC; an I/O error
 * with EDQUOT or EFBIG in errno when a quota or file size limit is reached; other codes if the
 * WAL's index cannot grow; "cannot open" if a file cannot be created. None of them loses data: the
 * transaction is rolled back and tried again when there is space (ERR_DISK_FULL). The same holds
 * for file descriptors and memory (ERR_NOMEM).
 *
 * A failed sync is different, whatever errno says: the system may have dropped the data, so the
 * process must end (ERR_IO).
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_BASE_ERRORS_H
#define DROVER_AGENT_STORE_BASE_ERRORS_H

#include "common/err.h"

#include <sqlite3.h>

/* Whether this errno means a full disk, an exhausted quota or a file size limit. */
bool errors_no_room(int sys_errno);

/* Maps an extended result code and its errno (sqlite3_system_errno; 0: not known) to ERR_*. Not for
 * SQLITE_OK, ROW and DONE. */
int errors_code(int extended, int sys_errno);

/* Fails an SQL function with *e. SQLite passes on only a message, so the thread keeps the detail.
 */
void errors_raise(sqlite3_context *c, const struct err *e);

/* Fills *e with `code`, and with the message and detail of the connection's last error. */
int errors_take(sqlite3 *db, int code, struct err *e);

/* The error of a statement that has run for too long. */
int errors_time_limit(uint32_t limit_ms, struct err *e);

#endif
