/* Remembers the answers to writes that changed nothing, such as an UPDATE that found no row.
 *
 * These are not in the log, so dedup.h does not know them. A delayed copy of one would run again,
 * and could change rows after its client had been told that it changed none.
 *
 * Only the leader has this memory, for UNCHANGED_CLIENTS_MAX clients. It must be cleared when the
 * namespace loses entries or gets another leader's, because an answer may then never have been
 * true.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_UNCHANGED_H
#define DROVER_AGENT_STORE_UNCHANGED_H

#include "agent/store/dedup.h"
#include "agent/store/store.h"

#define UNCHANGED_CLIENTS_MAX 1024

void unchanged_remember(struct dedup *memory, const struct store_request *r);
/* true: the request has got its first answer again, or was refused as superseded. */
bool unchanged_answer(struct dedup *memory, struct store_request *r);

#endif
