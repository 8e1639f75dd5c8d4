/* SHOW PROCESSLIST and KILL. Only admins may see and end other users' sessions, as in MySQL.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_PROCESSES_H
#define DROVER_AGENT_MYSQL_SESSION_PROCESSES_H

struct mysql_session;

void processes_list(struct mysql_session *s);
/* Gets the same rows for information_schema, and plans the statement again. */
void processes_query(struct mysql_session *s);
/* Kills run.d.id. KILL QUERY of a session at this node returns when its statement has ended, so
 * that nothing the client does next can let that succeed. After five seconds it warns instead. */
void processes_kill(struct mysql_session *s);
void processes_await_kill(struct mysql_session *s); /* after its SESSION_SLEEPS */

#endif
