/* Describes a Raft message in a sentence, for the log at level debug (drover.ini(5), [log]).
 *
 * With raft = debug one can follow an election from the first request to the last vote, and an
 * entry from the leader to its acknowledgement. Messages that report no change are left out:
 * heartbeats, their replies, and requests for a read index.
 *
 * Threads: one at a time for each `logged`.
 */
#ifndef DROVER_AGENT_CONSENSUS_RAFT_WORDS_H
#define DROVER_AGENT_CONSENSUS_RAFT_WORDS_H

#include "agent/raft/raft.h"

/* The last index that each node acknowledged, so that only new ones are logged. Initially all zero.
 * Two nodes whose ids share a slot only cause repeated lines. */
#define RAFT_WORDS_PLACES 16
struct raft_words_logged {
	uint64_t match[RAFT_WORDS_PLACES];
};

/* `sent`: by this node, else received. false: left out, and *ret_text is unchanged. */
bool raft_words(struct raft_words_logged *logged, const struct raft_message *m, bool sent,
		char *ret_text, size_t size);

#endif
