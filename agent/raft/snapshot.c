#include "agent/raft/snapshot.h"

#include "agent/raft/raft_config.h"
#include "agent/raft/election.h"
#include "agent/raft/persist.h"
#include "agent/raft/runs.h"
#include "common/mark.h"

#include <assert.h>

void raft_snapshot_made(struct raft *r, const struct raft_event *ev)
{
	uint64_t term;

	assert(ev->index <= r->applied);
	assert(!raft_runs_term(&r->log, ev->index, &term) || term == ev->term);
	raft_runs_compact(&r->log, ev->index, ev->term);
}

static bool sound(const struct raft_event *ev)
{
	return ev->configs_n == 1 && raft_config_all_sound(ev->configs, 1, 0, ev->index) &&
	       ev->index > 0 && ev->index < UINT64_MAX / 2 && ev->term > 0 &&
	       ev->term <= ev->leader_term && ev->leader_term < UINT64_MAX / 2;
}

/* Discards the log; the snapshot replaces it. */
static void reset(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	if (r->role != RAFT_FOLLOWER)
		MARK(snapshot_ends_a_campaign);
	if (ev->index <= r->log.last)
		MARK(snapshot_contradicts_the_log);
	raft_election_step_down(r, ev, up);
	/* Entries up to here may have been applied; the snapshot includes the others. */
	if (r->log.stable > r->commit)
		r->log.stable = r->commit;
	raft_persist_cut(r, r->log.stable);
	raft_runs_reset(&r->log, ev->index, ev->term);
	raft_config_reset(r, ev->configs, ev->now_ms);
	r->commit = ev->index;
	r->following.verified = ev->index;
	r->following.owed = RAFT_OWED_NONE; /* a refusal would concern the discarded log */
	up->reset_index = ev->index;
	up->reset_term = ev->term;
}

void raft_snapshot_received(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	uint64_t term;

	if (!sound(ev))
		return;
	if (ev->leader_term < r->hard.term)
		MARK(snapshot_of_an_older_leader);
	if (ev->leader_term > r->hard.term) {
		MARK(snapshot_brings_a_term);
		raft_election_new_term(r, ev, up, ev->leader_term, 0);
	}
	if (ev->index <= r->commit) {
		MARK(snapshot_overtaken_by_appends);
		return;
	}
	if (!raft_runs_term(&r->log, ev->index, &term)) {
		/* The entry's term is forgotten, so the log may match: keep what follows. */
		if (ev->index <= r->log.last)
			return;
	} else if (term == ev->term) {
		MARK(snapshot_keeps_the_log);
		r->commit = ev->index;
		if (r->following.verified < ev->index)
			r->following.verified = ev->index;
		return;
	}
	/* A snapshot has only committed entries, so it cannot contradict a leader's own log. */
	if (r->role != RAFT_LEADER)
		reset(r, ev, up);
}
