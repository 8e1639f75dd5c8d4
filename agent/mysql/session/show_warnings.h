/* SHOW WARNINGS and SHOW ERRORS, as a query on the session's diagnostics.
 *
 * Threads: the session's loop.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_SHOW_WARNINGS_H
#define DROVER_AGENT_MYSQL_SESSION_SHOW_WARNINGS_H

struct ast;
struct mysql_session;

/* `show` NULL: all of them. */
void show_warnings(struct mysql_session *s, const struct ast *show);

#endif
