#include "agent/raft/election.h"

#include "agent/raft/raft_config.h"
#include "agent/raft/lead.h"
#include "agent/raft/lease.h"
#include "agent/raft/outbox.h"
#include "agent/raft/persist.h"
#include "agent/raft/quorum.h"
#include "agent/raft/read.h"
#include "agent/raft/runs.h"
#include "common/mark.h"

#include <assert.h>

void raft_election_rewind(struct raft *r, const struct raft_event *ev)
{
	r->election_ms =
		ev->now_ms + r->options.election_min_ms + ev->random % r->options.election_min_ms;
}

void raft_election_new_term(struct raft *r, const struct raft_event *ev, struct raft_update *up,
			    uint64_t term, raft_id vote)
{
	assert(term > r->hard.term);
	if (r->role != RAFT_FOLLOWER)
		raft_election_step_down(r, ev, up);
	raft_read_void(r, up);
	r->hard.term = term;
	r->hard.vote = vote;
	r->leader = 0;
	/* What is committed here is in the log of every later leader (3.6.3). */
	r->following = (struct raft_following){.verified = r->commit};
	r->vote_owed_n = 0;
	r->abstain_index = 0;
}

void raft_election_step_down(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	if (r->role == RAFT_LEADER) {
		raft_read_void(r, up);
		raft_lead_end(r);
		raft_election_rewind(r, ev);
		r->leader = 0;
	}
	r->role = RAFT_FOLLOWER;
}

static void campaign_ask(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	bool pre = r->role == RAFT_PRE_CANDIDATE;

	for (unsigned i = 0; i < r->config.n; i++) {
		const struct raft_peer *p = &r->peers[i];
		struct raft_message *m;

		if (p->id == r->options.id || p->answered || !raft_votes(r, p->id))
			continue;
		m = raft_outbox_add(r, up, pre ? RAFT_PRE_VOTE : RAFT_VOTE, p->id);
		m->term = r->hard.term + pre;
		m->prev_index = r->log.last;
		m->prev_term = raft_runs_last_term(&r->log);
		m->transfer = r->campaign_transfer;
		m->lease_until_ms = m->transfer ? r->campaign_given_up_ms : 0;
		m->round = r->campaign;
	}
	r->resend_ms = ev->now_ms + r->options.heartbeat_ms;
}

static void campaign_begin(struct raft *r, const struct raft_event *ev, enum raft_role role)
{
	for (unsigned i = 0; i < r->config.n; i++) {
		r->peers[i].answered = false;
		r->peers[i].granted = false;
	}
	r->role = role;
	r->leader = 0;
	r->campaign_asked = false;
	r->campaign = ev->random;
	if (!raft_votes(r, r->options.id))
		MARK(campaign_without_own_vote);
	raft_election_rewind(r, ev);
}

/* 3.4: a new term and a vote for itself, which must be durable before it asks for other votes. */
static void campaign_vote(struct raft *r, const struct raft_event *ev, struct raft_update *up,
			  bool transfer)
{
	raft_election_new_term(r, ev, up, r->hard.term + 1, r->options.id);
	campaign_begin(r, ev, RAFT_CANDIDATE);
	r->campaign_transfer = transfer;
	r->resend_ms = UINT64_MAX;
}

/* A node that is being removed from the configuration has no vote. */
static void grant_own(struct raft *r)
{
	struct raft_peer *p = raft_peer_find(r, r->options.id);

	if (p)
		p->granted = true;
}

static void campaign_won(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	if (r->retired)
		raft_election_step_down(r, ev, up);
	else if (r->role == RAFT_PRE_CANDIDATE)
		campaign_vote(r, ev, up, false);
	else
		raft_lead_begin(r, ev, up);
}

/* 9.6: first ask whether a campaign could succeed. */
static void campaign_pre_vote(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	raft_read_void(r, up);
	campaign_begin(r, ev, RAFT_PRE_CANDIDATE);
	r->campaign_transfer = false;
	grant_own(r);
	if (raft_quorum_granted(r))
		campaign_won(r, ev, up);
	else
		campaign_ask(r, ev, up);
}

static bool may_campaign(const struct raft *r)
{
	return raft_config_may_lead(r) && !r->abstain && !r->retired;
}

static bool promised(const struct raft *r, const struct raft_event *ev)
{
	return ev->now_ms < raft_lease_promised_ms(r);
}

/* For nodes that cannot become leader: they only note that there is none, and end the reads that
 * wait for it. */
static void leader_lost(struct raft *r, struct raft_update *up)
{
	MARK(leader_lost_without_campaign);
	raft_read_void(r, up);
	r->leader = 0;
}

void raft_election_tick(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	if (ev->now_ms < raft_election_deadline_ms(r))
		return;
	if (!may_campaign(r)) {
		leader_lost(r, up);
	} else if (promised(r, ev)) {
		/* All voters' promises expire together, so stagger their campaigns randomly. */
		MARK(campaign_waits_for_a_lease);
		r->election_ms =
			raft_lease_promised_ms(r) + ev->random % (r->options.election_min_ms / 2);
	} else if (ev->now_ms >= r->election_ms) {
		campaign_pre_vote(r, ev, up);
	} else {
		MARK(campaign_asks_again);
		campaign_ask(r, ev, up);
	}
}

void raft_election_transfer(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	raft_lease_release(r, ev->message->term, ev->message->lease_until_ms);
	if (may_campaign(r) && !promised(r, ev)) {
		MARK(campaign_by_transfer);
		r->campaign_given_up_ms = ev->message->lease_until_ms;
		campaign_vote(r, ev, up, true);
	}
}

/* 3.6.1: vote only for a log that is at least as complete as ours. */
static bool up_to_date(const struct raft *r, const struct raft_message *m)
{
	uint64_t last_term = raft_runs_last_term(&r->log);

	if (m->prev_term != last_term)
		return m->prev_term > last_term;
	return m->prev_index >= r->log.last;
}

static void answer_vote(struct raft *r, const struct raft_vote_owed *owed, struct raft_update *up)
{
	struct raft_message *m = raft_outbox_add(r, up, RAFT_VOTE_REPLY, owed->to);

	m->round = owed->campaign;
	m->granted = owed->complete && r->hard.vote == owed->to;
}

void raft_election_durable(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	for (unsigned i = 0; i < r->vote_owed_n; i++) {
		MARK(vote_answered_when_durable);
		answer_vote(r, &r->vote_owed[i], up);
	}
	r->vote_owed_n = 0;
	if (r->role != RAFT_CANDIDATE)
		return;
	r->campaign_asked = true;
	grant_own(r);
	if (raft_quorum_granted(r))
		campaign_won(r, ev, up);
	else
		campaign_ask(r, ev, up);
}

/* Followers notice a leader's death at the same time, so they can take turns in the order of their
 * ids. Random delays would have to be much longer to make split votes as rare. */
static uint64_t turn_ms(const struct raft *r)
{
	uint64_t span_ms = r->options.election_min_ms - r->options.heartbeat_ms;
	unsigned before = 0, voters = 0;

	for (unsigned i = 0; i < r->config.n; i++) {
		raft_id id = r->peers[i].id;
		voters += raft_votes(r, id);
		before += raft_votes(r, id) && id != r->leader && id < r->options.id;
	}
	return span_ms * before / (voters + 1);
}

void raft_election_link_down(struct raft *r, const struct raft_event *ev, raft_id peer)
{
	uint64_t soon_ms;

	if (r->role != RAFT_FOLLOWER || peer != r->leader)
		return;
	/* Most likely the leader's process has died. If only this link has failed, pre-vote
	 * prevents harm: the others still hear the leader and refuse. */
	r->following.link_down = true;
	soon_ms = ev->now_ms + r->options.heartbeat_ms + turn_ms(r);
	if (soon_ms < r->election_ms) {
		MARK(election_sooner_for_a_broken_link);
		r->election_ms = soon_ms;
	}
}

/* 4.2.3, 9.6: whether a leader is alive, as far as this node can tell. */
static bool leader_lives(const struct raft *r, uint64_t now_ms)
{
	if (r->role == RAFT_LEADER)
		return true;
	return r->leader != 0 && !r->following.link_down &&
	       now_ms < r->following.heard_ms + r->options.election_min_ms;
}

static void receive_pre_vote(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	const struct raft_message *m = ev->message;
	struct raft_message *reply;
	bool grant = !r->abstain && m->term > r->hard.term && up_to_date(r, m) &&
		     !leader_lives(r, ev->now_ms);

	if (grant && promised(r, ev))
		return; /* after a refusal, the candidate would not ask again in this campaign */
	if (!grant && !raft_persist_hard_durable(r)) {
		MARK(pre_vote_refusal_unsaid);
		return;
	}
	reply = raft_outbox_add(r, up, RAFT_PRE_VOTE_REPLY, m->from);
	reply->granted = grant;
	if (grant)
		reply->term = m->term;
}

/* If there is no room, the candidate gets no answer and asks again, as after a lost message. */
static void owe_vote(struct raft *r, const struct raft_vote_owed *owed)
{
	for (unsigned i = 0; i < r->vote_owed_n; i++)
		if (r->vote_owed[i].to == owed->to) {
			MARK(vote_asked_again_before_durable);
			r->vote_owed[i] = *owed;
			return;
		}
	if (r->vote_owed_n < RAFT_PEERS_MAX)
		r->vote_owed[r->vote_owed_n++] = *owed;
}

static void receive_vote(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	const struct raft_message *m = ev->message;
	struct raft_vote_owed owed = {.to = m->from, .campaign = m->round};

	if (m->term > r->hard.term) {
		if (!m->transfer && leader_lives(r, ev->now_ms)) {
			MARK(vote_ignored_for_a_living_leader);
			return;
		}
		raft_election_new_term(r, ev, up, m->term, 0);
	}
	if (!r->abstain && m->term == r->hard.term && r->hard.vote == 0 && r->leader == 0 &&
	    up_to_date(r, m)) {
		raft_election_step_down(r, ev, up);
		r->hard.vote = m->from;
		raft_election_rewind(r, ev);
	}
	/* Check again even if the candidate already has this vote: it may have lost its disk since
	 * then, and have another log. */
	owed.complete = m->term == r->hard.term && up_to_date(r, m);
	if (raft_persist_hard_durable(r))
		answer_vote(r, &owed, up);
	else if (m->term == r->hard.term)
		owe_vote(r, &owed);
}

/* Handles an answer to the current campaign. */
static void receive_answer(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	struct raft_peer *p = raft_peer_find(r, ev->message->from);

	p->answered = true;
	p->granted = p->granted || ev->message->granted;
	if (raft_quorum_granted(r))
		campaign_won(r, ev, up);
	else if (raft_quorum_refused(r)) {
		MARK(campaign_refused_by_a_majority);
		raft_election_step_down(r, ev, up);
	}
}

/* The round must match. Before this node lost its disk, it may have campaigned in the same term,
 * and those votes were for another log. */
static void receive_vote_reply(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	if (ev->message->round == r->campaign)
		receive_answer(r, ev, up);
}

void raft_election_receive(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	const struct raft_message *m = ev->message;

	switch (m->kind) {
	case RAFT_PRE_VOTE:
		receive_pre_vote(r, ev, up);
		break;
	case RAFT_VOTE:
		if (m->transfer)
			raft_lease_release(r, m->term - 1, m->lease_until_ms);
		if (promised(r, ev))
			MARK(vote_ignored_for_a_lease);
		else
			receive_vote(r, ev, up);
		break;
	case RAFT_PRE_VOTE_REPLY:
		if (!m->granted && m->term > r->hard.term)
			raft_election_new_term(r, ev, up, m->term, 0);
		else if (r->role == RAFT_PRE_CANDIDATE &&
			 (!m->granted || m->term == r->hard.term + 1))
			receive_answer(r, ev, up);
		break;
	default:
		assert(m->kind == RAFT_VOTE_REPLY);
		if (m->term > r->hard.term)
			raft_election_new_term(r, ev, up, m->term, 0);
		else if (r->role == RAFT_CANDIDATE && r->campaign_asked && m->term == r->hard.term)
			receive_vote_reply(r, ev, up);
	}
}

uint64_t raft_election_deadline_ms(const struct raft *r)
{
	if (!may_campaign(r))
		return r->leader != 0 ? r->election_ms : UINT64_MAX;
	if (r->role == RAFT_FOLLOWER || r->election_ms < r->resend_ms)
		return r->election_ms;
	return r->resend_ms;
}
