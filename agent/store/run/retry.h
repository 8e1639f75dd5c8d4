/* Responds to a request that was executed before, instead of executing it again.
 *
 * Writes in the log are known from dedup.h. Those that changed nothing, such as an UPDATE that
 * found no row, are not in the log, and are remembered separately. A delayed copy of one would run
 * again, and could change rows after its client had been told that it changed none.
 *
 * Only the leader has this memory, for UNCHANGED_CLIENTS_MAX clients. It must be cleared when the
 * namespace loses entries or gets another leader's, because an answer may then never have been
 * true.
 *
 * A request that is sent again is refused if its client may have been forgotten since the first
 * attempt. Its sender then reports that the outcome is unknown.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_RUN_RETRY_H
#define DROVER_AGENT_STORE_RUN_RETRY_H

#include "agent/store/run/run.h"

void retry_remember_unchanged(struct dedup *memory, const struct store_request *r);

#define RETRY_BYTES_MAX 4096 /* bytes of results remembered for a retry */
/* true: the request was answered from memory, or must not be executed any more. */
bool retry_respond(struct namespace *ns, struct store_request *r);
/* Replaces the content of *b with the response for a retry of the request. */
void retry_put_response(const struct run *run, struct buf *b);

#endif
