#include "agent/raft/lead.h"

#include "agent/raft/raft_config.h"
#include "agent/raft/election.h"
#include "agent/raft/lease.h"
#include "agent/raft/outbox.h"
#include "agent/raft/peer.h"
#include "agent/raft/quorum.h"
#include "agent/raft/read.h"
#include "agent/raft/runs.h"
#include "common/mark.h"

#include <assert.h>

static void append(struct raft *r, struct raft_update *up, uint32_t count)
{
	assert(up->append_last == 0);
	up->append_first = r->log.last + 1;
	up->append_last = r->log.last + count;
	raft_runs_append(&r->log, up->append_last, r->hard.term);
}

void raft_lead_begin(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	r->role = RAFT_LEADER;
	r->leader = r->options.id;
	r->round = 0;
	r->read_round = 0;
	r->lease_requested_ms = 0;
	r->lease_given_up_ms = 0;
	r->transfer_to = 0;
	for (unsigned i = 0; i < r->config.n; i++)
		raft_peer_begin(r, &r->peers[i], ev->now_ms);
	append(r, up, 1);
	r->term_start = r->log.last;
	r->heartbeat_ms = ev->now_ms + r->options.heartbeat_ms;
}

void raft_lead_end(struct raft *r)
{
	r->transfer_to = 0;
	for (unsigned i = 0; i < r->config.n; i++) {
		r->peers[i].reading = (struct raft_remote_read){0};
		r->peers[i].reading_later = (struct raft_remote_read){0};
	}
}

void raft_lead_propose(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	assert(ev->count > 0 && ev->entry_kind == RAFT_ENTRY_DATA);
	if (r->role != RAFT_LEADER)
		up->refused = RAFT_REFUSED_NOT_LEADER;
	else if (r->transfer_to != 0)
		up->refused = RAFT_REFUSED_TRANSFERRING;
	else
		append(r, up, ev->count);
}

void raft_lead_change(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	struct raft_config config;

	if (r->role != RAFT_LEADER)
		up->refused = RAFT_REFUSED_NOT_LEADER;
	else if (r->transfer_to != 0)
		up->refused = RAFT_REFUSED_TRANSFERRING;
	else
		up->refused = raft_config_change(r, ev, &config);
	if (up->refused != RAFT_REFUSED_NOT)
		return;
	raft_lease_give_up(r);
	append(r, up, 1);
	config.index = r->log.last;
	raft_config_append(r, &config, ev->now_ms);
	raft_read_round(r); /* a new member counts from the next round on */
}

/* The voter that lacks the fewest entries; among equals the one heard from last. */
static raft_id best_target(const struct raft *r)
{
	const struct raft_peer *best = NULL;

	for (unsigned i = 0; i < r->config.n; i++) {
		const struct raft_peer *p = &r->peers[i];

		if (p->id == r->options.id || !raft_votes(r, p->id))
			continue;
		if (!best || p->match > best->match ||
		    (p->match == best->match && p->heard_ms > best->heard_ms))
			best = p;
	}
	return best ? best->id : 0;
}

static void transfer_begin(struct raft *r, raft_id to, uint64_t now_ms)
{
	raft_lease_give_up(r);
	r->transfer_to = to;
	r->transfer_ms = now_ms + r->options.election_min_ms;
	r->transfer_asked = false;
}

void raft_lead_transfer(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	raft_id to = ev->peer;

	if (r->role != RAFT_LEADER) {
		up->refused = RAFT_REFUSED_NOT_LEADER;
		return;
	}
	if (to == 0)
		to = best_target(r);
	if (to == 0 || to == r->options.id || !raft_votes(r, to)) {
		up->refused = RAFT_REFUSED_NO_TARGET;
		return;
	}
	if (r->transfer_to != 0) {
		up->refused = RAFT_REFUSED_TRANSFERRING;
		return;
	}
	transfer_begin(r, to, ev->now_ms);
}

/* 4.2.2: whether it is committed that this node is no longer a voter. Until then it leads a group
 * to which it does not belong. */
static bool leaving(const struct raft *r)
{
	return !raft_votes(r, r->options.id) && r->config.index <= r->commit;
}

/* 6.2: when to step down, counted from when a majority was last heard from. */
static uint64_t quorum_deadline_ms(const struct raft *r, uint64_t now_ms)
{
	return raft_quorum_heard_ms(r, now_ms) + r->options.election_min_ms;
}

void raft_lead_tick(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	if (ev->now_ms >= quorum_deadline_ms(r, ev->now_ms)) {
		MARK(leader_without_quorum);
		raft_election_step_down(r, ev, up);
		return;
	}
	if (r->transfer_to != 0 && ev->now_ms >= r->transfer_ms) {
		MARK(transfer_given_up);
		r->transfer_to = 0;
		if (leaving(r)) {
			MARK(leader_leaves_without_successor);
			raft_election_step_down(r, ev, up);
			return;
		}
	}
	if (ev->now_ms < r->heartbeat_ms)
		return;
	r->heartbeat_ms = ev->now_ms + r->options.heartbeat_ms;
	r->transfer_asked = false;
	raft_read_round(r);
	for (unsigned i = 0; i < r->config.n; i++)
		r->peers[i].heartbeat_due = true;
}

uint64_t raft_lead_deadline_ms(const struct raft *r, uint64_t now_ms)
{
	uint64_t at_ms = quorum_deadline_ms(r, now_ms);

	if (r->heartbeat_ms < at_ms)
		at_ms = r->heartbeat_ms;
	if (r->transfer_to != 0 && r->transfer_ms < at_ms)
		at_ms = r->transfer_ms;
	return at_ms;
}

/* 3.6.2: if a majority holds an entry of this term, it and all entries before it are committed. */
static void advance_commit(struct raft *r)
{
	uint64_t match = raft_quorum_match(r);

	if (match <= r->commit)
		return;
	if (raft_term_at(r, match) == r->hard.term)
		r->commit = match;
	else
		MARK(commit_waits_for_an_entry_of_this_term);
	if (r->commit > r->log.stable)
		MARK(commit_before_the_own_disk);
}

/* 3.10: the target has all entries, so it may campaign without waiting for its timeout. */
static void transfer_ask(struct raft *r, struct raft_update *up, uint64_t now_ms)
{
	if (r->transfer_to == 0 || r->transfer_asked ||
	    raft_peer_find(r, r->transfer_to)->match != r->log.last)
		return;
	if (r->transfer_ms < now_ms + r->options.election_min_ms)
		MARK(transfer_waited_for_its_target);
	raft_outbox_add(r, up, RAFT_TIMEOUT_NOW, r->transfer_to)->lease_until_ms =
		r->lease_given_up_ms;
	r->transfer_asked = true;
}

void raft_lead_flush(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	advance_commit(r);
	if (leaving(r) && r->transfer_to == 0)
		transfer_begin(r, best_target(r), ev->now_ms);
	raft_read_flush(r, up);
	for (unsigned i = 0; i < r->config.n; i++)
		if (r->peers[i].id != r->options.id)
			raft_peer_send(r, &r->peers[i], up, ev->now_ms);
	raft_lease_request(r, ev, up);
	transfer_ask(r, up, ev->now_ms);
	if (leaving(r) && r->transfer_asked) {
		MARK(leader_leaves);
		raft_election_step_down(r, ev, up);
	}
}
