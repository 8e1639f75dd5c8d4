/* LOAD DATA LOCAL INFILE: the client sends its file, and its rows become INSERTs of at most
 * BATCH_ROWS rows. Only the client's file is read, never one of this machine.
 *
 * In a transaction, the batches are one unit (atomic_call.h): a failure undoes all of
 * them, and nothing that came before.
 *
 * Outside, a transaction of its own would bring limits on size and time, and would not survive a
 * change of the leader. Instead, a file of up to SINGLE_BYTES and SINGLE_ROWS becomes a single
 * INSERT once it has arrived. A larger file, or one whose INSERT exceeds a limit of the node, is
 * committed batch by batch. Either way, an error says how many rows were kept.
 *
 * After an error the client still sends the rest, which is ignored; then it gets the error. */
#ifndef DROVER_AGENT_MYSQL_SESSION_LOAD_H
#define DROVER_AGENT_MYSQL_SESSION_LOAD_H

#include "common/mysql/parse/tree.h"

struct load_data;
struct mysql_session;

void load_begin(struct mysql_session *s, const struct ast *x);
void load_packet(struct mysql_session *s, struct slice payload);	    /* empty at the end */
void load_stored(struct mysql_session *s, uint64_t rows, uint64_t last_id); /* a batch is done */
/* Notes the ERR_* behind the error that load_refused() is about to get. `l` may be NULL. */
void load_note_status(struct load_data *l, int status);
/* true: the client gets the error when it has sent its file, or the load goes on in batches. */
bool load_refused(struct mysql_session *s, unsigned number, const char *state, const char *text);
void load_free(struct load_data *l);

#endif
