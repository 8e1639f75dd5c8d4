/* Holds back a leader's new entries for a moment, so that several share one message and one sync.
 *
 * Writes normally share an entry. Transactions that take turns on one row cannot: each must be
 * executed before the next gets the lock (agent/store/transaction/early.h).
 *
 * Appends are held for at most CORK_US, and never overtaken by another message of the loop. To Raft
 * this is a slow network and disk, and an append that cannot be sent later is a lost message.
 *
 * Only for the loop's strand.
 */
#ifndef DROVER_AGENT_CONSENSUS_CORK_H
#define DROVER_AGENT_CONSENSUS_CORK_H

#include "agent/consensus/loop.h"

#define CORK_US 1000
#define CORK_ENTRIES_MAX 16
#define CORK_ENTRY_BYTES_MAX 4096

struct corked_append {
	uint32_t group;
	struct raft_message message;
	struct wal_entry entries[CORK_ENTRIES_MAX];
};

struct cork {
	bool on;	 /* set by the loop during a proposal that others are about to follow */
	bool sync;	 /* the log has entries that its writer does not know of */
	uint64_t due_us; /* when to call cork_release(); 0: nothing is held */
	struct corked_append appends[RAFT_PEERS_MAX];
	unsigned appends_n;
};

/* As peers_send() and wal_writer_kick(). */
bool cork_send(struct cork *c, const struct loop_options *o, uint32_t group,
	       const struct raft_message *m, const struct wal_entry *entries, size_t n);
void cork_sync(struct cork *c, const struct loop_options *o);

void cork_release(struct cork *c, const struct loop_options *o);

#endif
