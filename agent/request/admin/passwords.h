/* Writes the passwords of CREATE USER and ALTER USER to group 0.
 *
 * The new secret is computed from this node's copy of the old one. If that has changed meanwhile,
 * the request fails with REASON_PRECONDITION, and the statement must be run again. CREATE USER
 * fails in the same way if the account exists.
 *
 * Threads: the one that works on the job.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_PASSWORDS_H
#define DROVER_AGENT_REQUEST_ADMIN_PASSWORDS_H

#include "agent/members/users.h"

struct job;

/* Adds the SQL statements that carry out job->command. `given` is used only if the command
 * specifies a password. */
int passwords_write(struct job *job, const struct login_secret *given, struct err *e);

#endif
