#include "agent/consensus/raft_words.h"

#include <inttypes.h>
#include <stdio.h>

static void vote(const struct raft_message *m, bool sent, char *text, size_t size)
{
	bool pre = m->kind == RAFT_PRE_VOTE;

	if (sent)
		snprintf(text, size,
			 "ask node %u %s its vote in term %" PRIu64
			 "; the log here ends at %" PRIu64 " of term %" PRIu64,
			 m->to, pre ? "whether it would give" : "for", m->term, m->prev_index,
			 m->prev_term);
	else
		snprintf(text, size,
			 "node %u asks %s a vote in term %" PRIu64 "; its log ends at %" PRIu64
			 " of term %" PRIu64 "%s",
			 m->from, pre ? "whether it would get" : "for", m->term, m->prev_index,
			 m->prev_term, m->transfer ? "; the leader has handed over to it" : "");
}

/* A node that refuses sends its own term, which may be the reason. */
static void vote_reply(const struct raft_message *m, bool sent, char *text, size_t size)
{
	bool pre = m->kind == RAFT_PRE_VOTE_REPLY;

	if (sent && m->granted)
		snprintf(text, size, "%svote for node %u in term %" PRIu64, pre ? "would " : "",
			 m->to, m->term);
	else if (sent)
		snprintf(text, size, "%s for node %u; this node is in term %" PRIu64,
			 pre ? "would not vote" : "do not vote", m->to, m->term);
	else if (m->granted)
		snprintf(text, size, "node %u %s for this node in term %" PRIu64, m->from,
			 pre ? "would vote" : "votes", m->term);
	else
		snprintf(text, size, "node %u %s for this node; it is in term %" PRIu64, m->from,
			 pre ? "would not vote" : "does not vote", m->term);
}

static void append(const struct raft_message *m, bool sent, char *text, size_t size)
{
	uint64_t first = m->prev_index + 1, last = m->prev_index + m->count;
	char entries[64];

	if (m->count == 1)
		snprintf(entries, sizeof entries, "entry %" PRIu64, first);
	else
		snprintf(entries, sizeof entries, "entries %" PRIu64 " to %" PRIu64, first, last);
	if (sent)
		snprintf(text, size, "send %s to node %u; committed: %" PRIu64, entries, m->to,
			 m->commit);
	else
		snprintf(text, size,
			 "got %s from node %u, leader of term %" PRIu64 "; committed: %" PRIu64,
			 entries, m->from, m->term, m->commit);
}

static void append_reply(const struct raft_message *m, bool sent, char *text, size_t size)
{
	if (m->granted && sent)
		snprintf(text, size, "tell node %u that all up to %" PRIu64 " is on the disk here",
			 m->to, m->match);
	else if (m->granted)
		snprintf(text, size, "node %u has all up to %" PRIu64 " on its disk", m->from,
			 m->match);
	else if (sent)
		snprintf(text, size,
			 "refuse entries of node %u (term %" PRIu64
			 "): the log here differs at %" PRIu64 ", or ends before it",
			 m->to, m->term, m->prev_index);
	else
		snprintf(text, size,
			 "node %u refuses entries: its log differs at %" PRIu64
			 ", or ends before it; it is in term %" PRIu64,
			 m->from, m->prev_index, m->term);
}

/* Does this acknowledgement have a higher index than the last one? */
static bool is_news(struct raft_words_logged *logged, const struct raft_message *m, bool sent)
{
	uint64_t *match = &logged->match[(sent ? m->to : m->from) % RAFT_WORDS_PLACES];
	bool news = *match != m->match;

	*match = m->match;
	return news;
}

bool raft_words(struct raft_words_logged *logged, const struct raft_message *m, bool sent,
		char *ret_text, size_t size)
{
	switch (m->kind) {
	case RAFT_PRE_VOTE:
	case RAFT_VOTE:
		vote(m, sent, ret_text, size);
		return true;
	case RAFT_PRE_VOTE_REPLY:
	case RAFT_VOTE_REPLY:
		vote_reply(m, sent, ret_text, size);
		return true;
	case RAFT_APPEND:
		if (m->count == 0)
			return false;
		append(m, sent, ret_text, size);
		return true;
	case RAFT_APPEND_REPLY:
		if (m->granted && !is_news(logged, m, sent))
			return false;
		append_reply(m, sent, ret_text, size);
		return true;
	case RAFT_TIMEOUT_NOW:
		if (sent)
			snprintf(ret_text, size, "hand leadership to node %u", m->to);
		else
			snprintf(ret_text, size, "node %u hands leadership to this node", m->from);
		return true;
	case RAFT_READ:
	case RAFT_READ_REPLY:
	case RAFT_SNAPSHOT:
	case RAFT_MESSAGE_KINDS:
		break;
	}
	return false;
}
