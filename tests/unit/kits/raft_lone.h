/* A single raft instance whose peers, disk and clock are simulated by the test.
 *
 * Voters have the ids 1..voters, learners the following ones; the node under test is number 1.
 * Timeouts: heartbeat 50 ms, election 300 ms (exactly, as long as `random` is 0). Nothing is
 * durable before lone_persist().
 */
#ifndef DROVER_TESTS_UNIT_KITS_RAFT_LONE_H
#define DROVER_TESTS_UNIT_KITS_RAFT_LONE_H

#include "agent/raft/raft.h"
#include "agent/raft/raft_state.h"

#define LONE_RUNS_MAX 1024

struct lone {
	struct raft r;
	struct raft_options options;
	struct raft_run runs[LONE_RUNS_MAX];
	struct raft_update up; /* of the last step */
	uint64_t now_ms;
	uint64_t suspended_ms; /* how far boot_ms is ahead of it */
	uint64_t random;
};

void lone_start(struct lone *l, unsigned voters, unsigned learners);

/* Starts with a log (entries of these terms, ending at the given indexes), a term and a vote. */
void lone_start_with(struct lone *l, unsigned voters, uint64_t term, raft_id vote,
		     const struct raft_run *runs, size_t runs_n, uint64_t last, uint64_t applied);

/* Starts from any state that recovery may have found. */
void lone_start_from(struct lone *l, const struct raft_restore *from);
/* Returns a configuration with voters 1..voters, then learners, in the entry `index`. */
struct raft_config lone_config(uint64_t index, unsigned voters, unsigned learners);

/* Processes one event; now and random are filled in. */
void lone_step(struct lone *l, struct raft_event ev);
void lone_wait(struct lone *l, uint64_t ms); /* advances the time, then ticks */
void lone_persist(struct lone *l);	     /* makes all requested changes durable */
void lone_propose(struct lone *l, uint32_t count);
void lone_read(struct lone *l, uint64_t read_id);
void lone_unreachable(struct lone *l, raft_id peer);
/* Reports that everything in the last append to `peer` was sent, or only `count` entries. */
void lone_sent(struct lone *l, raft_id peer);
void lone_sent_only(struct lone *l, raft_id peer, uint32_t count);

/* Sends CHANGE_CONFIG. A learner is promoted only when it has all entries. */
void lone_change(struct lone *l, enum raft_change change, raft_id peer);
/* Makes all requested changes durable here and on all members that they were sent to. */
void lone_commit(struct lone *l);
const struct raft_peer *lone_peer(struct lone *l, raft_id id);

/* lone_receive(l, .kind = RAFT_VOTE, .from = 2, .term = 1, ...) */
void lone_receive_message(struct lone *l, struct raft_message m);
#define lone_receive(l, ...) lone_receive_message(l, (struct raft_message){__VA_ARGS__})

/* Peer `from` accepts: its log equals ours up to `index` and is durable. Answers `round`. */
void lone_accept(struct lone *l, raft_id from, uint64_t index, uint64_t round);

/* Receives entries of one term from the leader `from`, as an APPEND. */
void lone_append(struct lone *l, raft_id from, uint64_t term, uint64_t prev_index,
		 uint64_t prev_term, uint32_t count, uint64_t entries_term, uint64_t commit);

/* The same with CONFIG entries, at the indexes that configs[] gives. */
void lone_append_configs(struct lone *l, raft_id from, uint64_t term, uint64_t prev_index,
			 uint64_t prev_term, uint32_t count, uint64_t entries_term,
			 const struct raft_config *configs, uint32_t configs_n);

/* Wins an election with all votes. Its first entry is then neither durable nor sent, and l->up is
 * the update of the step that won. */
void lone_win(struct lone *l);

/* The same, then makes the log durable on all nodes, commits it and tells the peers. */
void lone_lead(struct lone *l);

/* Returns the message of that kind to that peer in the last update, or NULL. `n` counts from 0. */
const struct raft_message *lone_to(const struct lone *l, enum raft_message_kind kind, raft_id to);
const struct raft_message *lone_to_nth(const struct lone *l, enum raft_message_kind kind,
				       raft_id to, unsigned n);
unsigned lone_count(const struct lone *l, enum raft_message_kind kind);

#endif
