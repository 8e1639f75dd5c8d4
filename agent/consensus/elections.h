/* Elections: logs in plain words why a group's leader changed.
 *
 * Each node logs what only it can know. The new leader logs what happened to the old one: it handed
 * over, its process ended, or it was not heard any more. The old leader logs why it stopped: to
 * whom it hands over and why, or that it does not hear a majority. These lines belong to the log's
 * part `event`; `drover logs --events` merges those of all nodes.
 *
 * Threads: the loop's.
 */
#ifndef DROVER_AGENT_CONSENSUS_ELECTIONS_H
#define DROVER_AGENT_CONSENSUS_ELECTIONS_H

#include "agent/consensus/loop.h"

/* What is known about one group; initially all zero. */
struct election {
	enum raft_role role; /* as last logged, like the term */
	uint64_t term;
	raft_id led_by;		/* the last known leader; 0: none yet */
	uint64_t leaderless_ms; /* since when it has not heard a leader; 0: it knows one */
	/* State of the link to that leader when this node started its campaign. */
	enum peer_end end;
	uint64_t silent_ms, since_ms;
	raft_id handed_by; /* the node that asked this one to lead, in the term handed_term */
	uint64_t handed_term;
	/* This node hands over leadership: to whom and in which term, as last logged. */
	raft_id handing_to;
	uint64_t handing_term;
	char why[LINK_NAME_MAX + 64]; /* of a handover; else "" */
};

/* Call them when a message that hands over leadership is sent, or was received. */
void election_handing(const struct loop_options *o, uint32_t group, struct election *e,
		      const struct raft_message *m);
void election_handed(struct election *e, const struct raft_message *m);

/* Role, term or leader changed. Returns the previous leader, or 0 if it is the same or unknown. */
raft_id election_changed(const struct loop_options *o, uint32_t group, struct election *e,
			 enum raft_role role, uint64_t term, raft_id leader);

/* Has this node been silent for half an election timeout or more? */
bool election_is_silent(const struct loop_options *o, raft_id id);

#endif
