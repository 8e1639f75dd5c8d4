/* Brings a backup forward to a later point in time: copies it into a temporary directory and has
 * an agent apply the changes since then, from a saved feed or from a cluster's own log.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_BACKUP_FORWARD_H
#define DROVER_CONSOLE_BACKUP_FORWARD_H

#include "console/backup/replay.h"
#include "console/feed/log_reader.h"

struct forward {
	char dir[512]; /* forward_done removes it with all its content; empty: there is none */
	char path[600];
	struct replay_state state;
};

struct forward_options {
	const char *path; /* the backup */
	const struct stamp *stamp;
	struct until until;
	const char *changes;	   /* JSON lines in a file, or "-": standard input; NULL: the log */
	struct log_reader *reader; /* reads the log of the backup's group, if `changes` is NULL */
	bool (*interrupted)(void);
};

/* Makes the copy in TMPDIR, or else in /var/tmp. ERR_REFUSED: the available changes do not connect
 * to the backup or do not reach the end; the text says which range each covers. */
int forward_make(const struct forward_options *o, struct forward *ret_forward, struct err *e);
void forward_done(struct forward *f);

#endif
