/* How long a query may take: max_statement_time, max_execution_time, and the hint
 * MAX_EXECUTION_TIME(ms) after SELECT, by which drivers limit a single query.
 *
 * Threads: the session's.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_TIME_LIMIT_H
#define DROVER_AGENT_MYSQL_SESSION_TIME_LIMIT_H

#include "common/buf.h"

struct mysql_session;
/* Reads the hint of the first statement, for its plan; 0: there is none. */
uint32_t time_limit_hinted_ms(struct slice text);
/* Of the current statement; 0: there is none. */
uint32_t time_limit_ms(const struct mysql_session *s);
/* The same for the request that is about to be sent: a query, or a write, to which only
 * max_statement_time applies. */
uint32_t time_limit_of_request(const struct mysql_session *s);
/* How long it may wait for locks: NOWAIT, WAIT n, or the session's timeout, but no longer than
 * run.limit_ms. false: the leader may be too old to accept a request with such a limit. */
bool time_limit_of_locks(const struct mysql_session *s, uint32_t *ret_ms);
/* The request's timeout, if the node's is too short for that wait or for a write's limit; else 0.
 */
uint32_t time_limit_with_locks(const struct mysql_session *s);
/* Fails the statement with MySQL's or MariaDB's error, depending on which limit it exceeded. */
void time_limit_refuse(struct mysql_session *s);

#endif
