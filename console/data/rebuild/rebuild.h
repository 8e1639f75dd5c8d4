/* Restores a backup directory into a cluster that has never run: installs the database files on all
 * founding nodes (common/proto/seed.h) and starts the cluster. The caller then restores everything
 * else through the log. A new cluster in containers is only started.
 *
 * From the first change until rebuild_end, the file CLI_RESTORE_FILE exists beside cluster.ini, and
 * other commands warn about it. It is empty until all nodes are prepared, and then identifies their
 * databases. A repeated restore starts over while no node has run. After that it starts the
 * remaining nodes, and keeps the installed databases if they are from the same backup.
 *
 * Threads: the main thread.
 */
#ifndef DROVER_CONSOLE_DATA_REBUILD_REBUILD_H
#define DROVER_CONSOLE_DATA_REBUILD_REBUILD_H

#include "console/cli/command.h"
#include "console/data/rebuild/databases.h"

struct rebuild {
	struct cli *cli;
	bool scratch; /* the files are verified already, and may be moved */
	/* Set by rebuild_look: */
	bool is_new;  /* no node has run yet */
	bool resumes; /* some nodes have run, after a restore that did not finish */
	struct databases installed;
};

/* Changes nothing. Call rebuild_end in any case. */
int rebuild_look(struct rebuild *r, struct err *e);
/* The next two require is_new or resumes. Offer each file that needs no further changes, one for
 * each namespace. After rebuild_run, `installed` has those that are in the cluster, or would be
 * after a dry run. */
int rebuild_offer(struct rebuild *r, const char *path, struct err *e);
int rebuild_run(struct rebuild *r, struct err *e);
/* `code` is the exit code of the whole restore; returns the final one. */
int rebuild_end(struct rebuild *r, int code);

#endif
