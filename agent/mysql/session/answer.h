/* Turns the node's answer to a request into the client's response, or into the statement's next
 * step: another attempt, or whatever waited for the answer
 * (run.purpose).
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_ANSWER_H
#define DROVER_AGENT_MYSQL_SESSION_ANSWER_H

#include "common/proto/sql.h"

struct mysql_session;

/* Continues with the answer in run.answer. On the loop's thread. */
void answer_take(struct mysql_session *s);
/* The same on the thread that has the answer. false: nothing was done, since the statement needs
 * shared state, has failed, or is not the last one. */
bool answer_take_here(struct mysql_session *s);
/* Fails the statement with the answer's error. */
void answer_fail(struct mysql_session *s, const struct sql_answer *a);

/* Completes SET or SELECT ... INTO: assigns the values in `r` to the variables in run.d.names. A DO
 * statement names no variables. */
void answer_set(struct mysql_session *s, const struct sql_result *r);
/* Stores the values in `r` in the variables that the statement has assigned while it ran
 * (run.d.assigned). */
void answer_assigned(struct mysql_session *s, const struct sql_result *r);
/* FOUND_ROWS() for a result of so many rows; negative if it is not known. */
int64_t answer_found_rows(const struct mysql_session *s, uint64_t rows_n);
/* Deselects the current database if the statement has dropped it. */
void answer_forget_database(struct mysql_session *s);
/* Plans the current statement again, for example with the definitions that it has waited for. */
void answer_begin_again(struct mysql_session *s);

#endif
