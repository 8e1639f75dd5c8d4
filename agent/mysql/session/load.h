/* LOAD DATA LOCAL INFILE: the client sends its file, and its rows become INSERTs of at most
 * BATCH_ROWS rows, each of which is a statement of its own; in a transaction they are a part of it.
 * Only the client's file is read, never one of this machine.
 *
 * After an error the client still sends the rest, which is passed over; then it gets the error. */
#ifndef DROVER_AGENT_MYSQL_SESSION_LOAD_H
#define DROVER_AGENT_MYSQL_SESSION_LOAD_H

#include "agent/planner/parse/tree.h"

struct load;
struct mysql_session;

void load_begin(struct mysql_session *s, const struct ast *x);
void load_packet(struct mysql_session *s, struct slice payload);	    /* empty at the end */
void load_stored(struct mysql_session *s, uint64_t rows, uint64_t last_id); /* a batch is done */
/* true: the client gets the error when it has sent its file. */
bool load_refused(struct mysql_session *s, unsigned number, const char *state, const char *text);
void load_free(struct load *l);

#endif
