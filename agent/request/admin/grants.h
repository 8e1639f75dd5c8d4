/* GRANT, REVOKE and SHOW GRANTS.
 *
 * GRANT of privileges adds to what the account has, and REVOKE removes exactly what it names. GRANT
 * of a role replaces a role that was granted in the same place, and REVOKE of a role (or of nothing
 * in particular) removes everything there.
 *
 * The new privileges are computed from this node's copy of the tables (members/users.h). The write
 * fails if the tables differ from that copy, and is then computed again (command.h), so concurrent
 * statements do not undo each other.
 *
 * Until FEATURE_PRIVILEGES is on, only roles can be stored, and the leader may run a version that
 * rounds every list of privileges to a role. So each node checks a statement before it forwards it,
 * and refuses it unless that rounding gives the right result: SELECT is then the role reader, and
 * ALL is writer.
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_GRANTS_H
#define DROVER_AGENT_REQUEST_ADMIN_GRANTS_H

#include "agent/executor/job.h"

/* Whether the statement in job->command can be carried out while FEATURE_PRIVILEGES is off. 0: it
 * can; 1: it changes nothing, and must not reach an older leader; ERR_UNSUPPORTED: it cannot. */
int grants_as_roles(const struct job *job);
/* Adds the statements for a GRANT or REVOKE (job_add). ERR_NOT_FOUND, ERR_REFUSED, ERR_LIMIT. */
int grants_write(struct job *job, struct err *e);
/* Stores the result of SHOW GRANTS in job->request. ERR_NOT_FOUND, ERR_NOMEM. */
int grants_show(struct job *job, struct err *e);

#endif
