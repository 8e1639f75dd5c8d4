/* Has an agent work on a SQLite file of this machine: starts `droverd replay` as a child process
 * and sends it requests (common/proto/replay_wire.h). Only an agent can apply the changes of a log,
 * or evaluate a schema that calls drover's SQL functions.
 *
 * The program is the first of these that supports `replay`: droverd beside this program, in
 * ../libexec/drover (the copy in the drover package), in ../sbin, DROVER_AGENT, droverd in PATH.
 *
 * Requests are pipelined. The failure of one is returned by a later call, at the latest by the next
 * local_agent_query(); after that, only local_agent_free() may be called. ERR_CORRUPT: a change
 * does not fit the file. ERR_CLOSED: `interrupted` returned true.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_LOCAL_AGENT_H
#define DROVER_CONSOLE_DATA_BACKUP_LOCAL_AGENT_H

#include "common/err.h"
#include "common/proto/wire.h"

struct local_agent;

struct local_agent_options {
	const char *path;
	bool writable;		   /* then the file must be a disposable copy */
	bool (*interrupted)(void); /* may be NULL */
};

/* ERR_NOT_FOUND: this machine has no suitable droverd. */
int local_agent_start(struct local_agent **ret_agent, const struct local_agent_options *o,
		      struct err *e);
/* The same with an agent that already serves the other end of a socket. */
int local_agent_attach(struct local_agent **ret_agent, int take_fd,
		       const struct local_agent_options *o, struct err *e);
/* Ends the process at once: uncommitted changes are lost. */
void local_agent_free(struct local_agent *a);

int local_agent_execute(struct local_agent *a, const char *sql, struct err *e);
/* Applies a BATCH (common/proto/record.h). `label` names it in an error message. */
int local_agent_apply(struct local_agent *a, const char *label, struct slice payload,
		      struct err *e);
/* Runs one statement and waits for it. *ret_row, if not NULL, reads the values of its first row
 * until the next call; it is empty if there is no row. */
int local_agent_query(struct local_agent *a, const char *sql, struct rd *ret_row, struct err *e);
/* The same for a request on a backup repository. The agent needs no file: its path is "". */
int local_agent_backup(struct local_agent *a, struct slice json, struct rd *ret_json,
		       struct err *e);

#endif
