/* Executes drover's own statements (agent/sql/command.h) in SQL requests.
 *
 * Users and rights are rows of group 0, so its leader hashes the passwords and writes them. Queries
 * about the node itself (system.*) are answered by the node that was asked. Only admins may change
 * users and transfer leadership; all users may change their own password.
 *
 * Threads: command_begin: any; command_work: a worker of the pool, since hashing takes 50 ms.
 */
#ifndef DROVER_AGENT_REQUEST_ADMIN_COMMAND_H
#define DROVER_AGENT_REQUEST_ADMIN_COMMAND_H

#include "agent/request/report/system.h"
#include "agent/executor/job.h"
#include "agent/sql/command.h"

/* Wipes *c, which may have a password. */
void command_begin(struct job *take_job, struct parsed_command *c, const struct sql_statement *s);
void command_work(struct job *take_job, system_read *read, void *reader);
/* Call it when the command's write has ended. true: it was computed from outdated privileges
 * (grants.h), and the job was taken to try again. Otherwise errors are reworded for the command. */
bool command_written(struct job *job);
/* Turns the JSON answer of another part into an SQL answer. */
void command_reply_json(struct job *take_job, struct slice json);

#endif
