/* Lines of JSON between the coordinator of a load test and its workers.
 *
 * Threads: one at a time for a buffer.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_LINE_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_LINE_H

#include "common/buf.h"
#include "common/err.h"

#include <jansson.h>

/* Appends one line. If memory is missing, the buffer fails (buf_ok). */
void line_put(struct buf *out, json_t *take_json);
/* Takes the first line out of the buffer. 1: here it is; 0: it is not complete yet. ERR_PROTOCOL:
 * it is no JSON object. */
int line_take(struct buf *in, json_t **ret_json, struct err *e);

/* Reads what has arrived. 0: nothing more for now. ERR_CLOSED: the other end is gone. ERR_LIMIT: a
 * line is longer than the buffer may grow. */
int line_receive(int fd, struct buf *in, struct err *e);
/* Sends from *at on, as much as goes without waiting. ERR_CLOSED: the other end is gone. */
int line_send(int fd, const struct buf *out, size_t *at, struct err *e);

#endif
