/* Encodes statements as requests for this node, and stores the
 * answers. A session has one request at a time; one that cannot be sent fails its statement.
 */
#ifndef DROVER_AGENT_MYSQL_SESSION_SUBMIT_H
#define DROVER_AGENT_MYSQL_SESSION_SUBMIT_H

#include "common/buf.h"

#define SUBMIT_SPARE_BYTES 65536 /* for what surrounds the statements or results */

struct mysql_session;

/* Encodes run.d for run.database: the state becomes SESSION_SUBMITS or SESSION_NOTIFIES. */
void submit_query(struct mysql_session *s, uint32_t flags);
/* Any thread: stores the answer in run.answer and run.status, and touches nothing else. */
void submit_keep_answer(struct mysql_session *s, int status, struct slice body);

#endif
