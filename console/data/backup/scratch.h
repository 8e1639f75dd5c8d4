/* A private temporary directory for copies of databases: in TMPDIR, or else in /var/tmp.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_SCRATCH_H
#define DROVER_CONSOLE_DATA_BACKUP_SCRATCH_H

#include "common/err.h"

#define SCRATCH_PATH_MAX 512

/* The caller removes it. */
int scratch_make(char ret_dir[SCRATCH_PATH_MAX], struct err *e);
/* The same for decrypted data: it is also removed if the program is killed. Call it before the
 * program has other threads (console/cluster/control/cleanup.h). */
int scratch_make_watched(char ret_dir[SCRATCH_PATH_MAX], struct err *e);

#endif
