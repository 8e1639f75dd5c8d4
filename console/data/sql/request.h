/* Sends an SQL request for a user at a terminal, and waits for the answer until ^C.
 *
 * An interrupted request is not cancelled: it may still be executed, and its caller stays busy
 * until the answer or the deadline arrives. The next request is therefore sent with a new caller.
 * At most REQUEST_LEFT_MAX interrupted requests can be pending; after that, waiting cannot be
 * interrupted any more.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_SQL_REQUEST_H
#define DROVER_CONSOLE_DATA_SQL_REQUEST_H

#include "common/client.h"

#define REQUEST_LEFT_MAX 16

struct requester;

int requester_new(struct requester **ret_requester, struct client *c, struct err *e);
/* Waits for the interrupted requests. */
void requester_free(struct requester *q);

/* Like client_wait. Calls `interrupted` a few times a second; if it returns true, the result is
 * ERR_UNKNOWN_OUTCOME and *ret_interrupted is set. */
int requester_run(struct requester *q, const struct client_request *r, bool (*interrupted)(void),
		  struct buf *ret_body, struct sql_answer *ret_answer, bool *ret_interrupted,
		  struct err *e);
/* The same for the answer after a part (client_fetch). An interruption cancels the query. */
int requester_fetch(struct requester *q, struct sql_stream stream, bool cancel,
		    bool (*interrupted)(void), struct buf *ret_body, struct sql_answer *ret_answer,
		    bool *ret_interrupted, struct err *e);

#endif
