/* The state of one group's consensus, in plain fields.
 *
 * For agent/raft/ itself, and for tests and simulators, which build, copy, compare and print it;
 * all other code uses raft.h. The only pointer is log.runs, the caller's array: code that copies a
 * struct raft must copy that too.
 *
 * Fields are grouped by the module that changes them: the log and what of it is durable (runs.h,
 * persist.h), the configurations (raft_config.h), the election (election.h), the follower's view of
 * its leader (follow.h), the leader's view of its peers (lead.h, peer.h), reads (read.h) and
 * the lease (lease.h).
 */
#ifndef DROVER_AGENT_RAFT_RAFT_STATE_H
#define DROVER_AGENT_RAFT_RAFT_STATE_H

#include "agent/raft/raft.h"

#define RAFT_PERSIST_MAX 64 /* separate persist records; above that the newest two are merged */

enum raft_peer_state {
	RAFT_PEER_PROBE,    /* the last common entry is unknown: one append at a time */
	RAFT_PEER_PIPELINE, /* it is known: appends follow one another up to the window */
	RAFT_PEER_SNAPSHOT, /* needs entries that the log no longer holds */
};

/* An append that was sent and is not acknowledged: entries up to `last`. */
struct raft_inflight {
	uint64_t last;
	uint64_t size_bytes;
};

/* The newest read that a follower has requested, for each heartbeat round on which reads wait. */
struct raft_remote_read {
	uint64_t id;	/* 0: none */
	uint64_t round; /* confirmed when a quorum has answered this round */
	uint64_t index; /* 0: unknown until the leader is ready */
};

/* One member; peers[i] belongs to config.members[i]. This node has one too, if it is a member. */
struct raft_peer {
	raft_id id;

	/* Election. */
	bool answered; /* in the current campaign */
	bool granted;

	/* Leader. */
	enum raft_peer_state state;
	bool paused;		 /* PROBE: waiting for an answer or the next heartbeat */
	bool heartbeat_due;	 /* send an empty append at the end of this step */
	uint64_t match;		 /* up to here its log is durable and matches ours */
	uint64_t since_round;	 /* answers to earlier rounds come from before it lost its disk */
	uint64_t forgot;	 /* id of its process that last reported a lost disk; 0: none */
	uint64_t match_round;	 /* the round when match was last raised */
	uint64_t next;		 /* the first entry not yet sent */
	uint64_t round;		 /* the newest round it answered */
	uint64_t lease_until_ms; /* the latest that it has granted */
	uint64_t heard_ms;
	uint64_t progress_ms; /* when match rose, or the first unanswered append left */
	uint64_t commit_sent;
	struct raft_inflight inflight[RAFT_INFLIGHT_MAX]; /* ring */
	unsigned inflight_head;
	unsigned inflight_n;
	uint64_t inflight_bytes;
	struct raft_remote_read reading; /* this peer's read that waits for the oldest round */
	struct raft_remote_read reading_later;

	/* The caller has an APPEND with entries to send and has not reported SENT yet; outlives
	 * leadership. */
	bool sent_awaited;
	bool sent_void; /* that APPEND became useless before SENT came */
	uint64_t sent_prev;
	uint32_t sent_count;

	/* The caller is transferring a snapshot to it; outlives leadership. */
	bool snapshot_awaited;
};

struct raft_log {
	struct raft_run *runs; /* the caller's array, oldest first */
	size_t cap;
	size_t n;
	uint64_t snapshot_index; /* entries up to here may be gone */
	uint64_t snapshot_term;
	uint64_t last;	 /* index of the newest entry */
	uint64_t stable; /* entries up to here, or a snapshot of them, are durable here */
};

/* Entries up to `last` are durable once update `id` is. */
struct raft_persist {
	uint64_t id;
	uint64_t last;
};

enum raft_owed { RAFT_OWED_NONE, RAFT_OWED_ACCEPT, RAFT_OWED_REFUSE };

/* A follower's view of its leader; reset in each term. */
struct raft_following {
	uint64_t verified; /* our log matches the leader's up to here */
	uint64_t acked;	   /* the highest match reported to it */
	uint64_t round;	   /* the newest round seen */
	uint64_t heard_ms;
	bool link_down; /* the link to the leader was reported broken after heard_ms */
	/* An answer that is sent when the term is durable. */
	enum raft_owed owed;
	uint64_t refused_prev;
	uint64_t hint_index;
	uint64_t hint_term;
};

/* The promise not to vote that comes with granting a lease. It outlasts a change of term. */
struct raft_promise {
	uint64_t term;		   /* of the leader to which it was made */
	uint64_t granted_ms;	   /* the latest lease_until_ms, on that leader's clock */
	uint64_t end_ms;	   /* on this node's clock */
	uint64_t inherited_end_ms; /* end of any promise made before the last restart */
	uint32_t recorded_ms;	   /* the newest raft_update.promise_ms */
	uint32_t durable_ms;	   /* the lowest promise_ms that may be on disk */
	uint64_t persist_id;	   /* the update that carried recorded_ms */
};

/* A read requested by this node's caller. */
struct raft_read {
	uint64_t read_id;
	uint64_t round; /* leader: the round it waits for; follower: its id at the leader */
	uint64_t index; /* leader: 0 until ready */
};

struct raft_vote_owed {
	raft_id to;
	uint64_t campaign;
	bool complete; /* the candidate's log is at least as up to date as ours */
};

struct raft {
	struct raft_options options;
	struct raft_config config;		       /* in force: the newest in the log */
	struct raft_config past[RAFT_CONFIGS_MAX - 1]; /* those before it, oldest first */
	unsigned past_n;
	uint64_t config_changes; /* how often the configuration in force has changed */
	struct raft_peer peers[RAFT_PEERS_MAX];

	struct raft_hard_state hard;
	struct raft_hard_state hard_durable;
	uint64_t hard_persist_id; /* the update that carried `hard` */

	struct raft_log log;
	struct raft_persist persist[RAFT_PERSIST_MAX]; /* ring, oldest first */
	unsigned persist_head;
	unsigned persist_n;
	uint64_t persist_id; /* the newest given out */

	uint64_t commit;
	uint64_t applied;

	enum raft_role role;
	raft_id leader;
	bool started; /* the first event has come */
	bool abstain; /* options.abstain, until caught up */
	/* Abstaining: the index up to which it must catch up; 0: not known in this term yet. */
	uint64_t abstain_index;
	bool retired; /* raft_retire */

	/* Election. */
	uint64_t election_ms; /* when to campaign, unless a leader is heard before */
	uint64_t resend_ms;   /* campaign: when to repeat unanswered requests */
	bool campaign_asked;  /* CANDIDATE: its own vote is durable and VOTE was sent */
	bool campaign_transfer;
	uint64_t campaign_given_up_ms; /* lease_until_ms of the TIMEOUT_NOW */
	uint64_t campaign;	       /* random; answers echo it */
	/* Vote requests that may be answered once term and vote are durable. */
	struct raft_vote_owed vote_owed[RAFT_PEERS_MAX];
	unsigned vote_owed_n;

	struct raft_following following;

	/* Leader. */
	uint64_t term_start; /* index of this term's first entry */
	uint64_t heartbeat_ms;
	uint64_t round;	     /* the newest started */
	uint64_t read_round; /* the newest started for reads */
	raft_id transfer_to; /* 0: none */
	uint64_t transfer_ms;
	bool transfer_asked; /* TIMEOUT_NOW was sent since the last heartbeat */

	/* Lease. */
	uint32_t lease_ms;	     /* raft_set_lease */
	uint64_t lease_requested_ms; /* leader: the latest lease_until_ms of this term */
	uint64_t lease_given_up_ms;  /* leader: grants up to here do not count */
	struct raft_promise promise;

	/* Reads. */
	struct raft_read reads[RAFT_READS_MAX];
	unsigned reads_n;
	uint64_t read_base; /* ids sent to the leader are read_base + 1 .. read_seq */
	uint64_t read_seq;
	uint64_t read_retry_ms;
};

#endif
