/* Brings a backup forward to a later point in time: copies it into a temporary directory and has
 * an agent apply the changes since then, from a saved feed or from a cluster's own log.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_FORWARD_H
#define DROVER_CONSOLE_DATA_BACKUP_FORWARD_H

#include "console/cli/command.h"
#include "console/data/backup/replay.h"
#include "console/data/backup/scratch.h"

#include <stdio.h>

struct forward {
	char dir[SCRATCH_PATH_MAX]; /* forward_done removes it with all its content; empty: there is
				       none */
	char path[600];
	struct replay_state state;
};

struct forward_options {
	const char *path; /* the backup */
	const struct stamp *stamp;
	struct until until;
	FILE *changes; /* a saved feed; NULL: the cluster's log */
	const char *changes_name;
	struct cli *cli;
	json_t *losses; /* NULL, or for replay_note_losses() */
};

/* Makes the copy in TMPDIR, or else in /var/tmp. ERR_REFUSED: the available changes do not connect
 * to the backup or do not reach the end; the text says which range each covers. */
int forward_make(const struct forward_options *o, struct forward *ret_forward, struct err *e);
void forward_done(struct forward *f);

/* Opens a saved feed; "-" is standard input. With `reread`, a pipe is copied to a temporary file.
 */
int forward_open_feed(const char *name, bool reread, FILE **ret_feed, struct err *e);
/* Passes on every line of the feed, or what is left of the group's log, until *ret_past is set. */
typedef int forward_take(void *ctx, const struct feed_line *line, bool *ret_past, struct err *e);
int forward_read(const struct forward_options *o, uint32_t group, forward_take *take, void *ctx,
		 struct err *e);

#endif
