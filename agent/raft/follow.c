#include "agent/raft/follow.h"

#include "agent/raft/raft_config.h"
#include "agent/raft/election.h"
#include "agent/raft/lease.h"
#include "agent/raft/outbox.h"
#include "agent/raft/persist.h"
#include "agent/raft/read.h"
#include "agent/raft/runs.h"
#include "common/mark.h"

#include <assert.h>

bool raft_follow_sound(const struct raft_message *m)
{
	if (m->prev_term > m->term || (m->prev_index == 0) != (m->prev_term == 0))
		return false;
	if (m->prev_index > UINT64_MAX / 2)
		return false;
	if (m->count == 0)
		return m->runs_n == 0;
	if (m->runs_n == 0 || m->runs_n > RAFT_APPEND_RUNS_MAX ||
	    m->runs[0].first != m->prev_index + 1 || m->runs[0].term < m->prev_term)
		return false;
	for (uint32_t i = 0; i < m->runs_n; i++) {
		const struct raft_run *run = &m->runs[i];

		if (run->term == 0 || run->term > m->term)
			return false;
		if (i > 0 && (run->first <= run[-1].first || run->term <= run[-1].term))
			return false;
	}
	return m->runs[m->runs_n - 1].first <= m->prev_index + m->count;
}

static void reply(struct raft *r, struct raft_update *up)
{
	struct raft_following *f = &r->following;
	struct raft_message *m;

	if (!raft_persist_hard_durable(r)) {
		MARK(append_accepted_when_durable);
		f->owed = RAFT_OWED_ACCEPT;
		return;
	}
	f->owed = RAFT_OWED_NONE;
	f->acked = f->verified < r->log.stable ? f->verified : r->log.stable;
	m = raft_outbox_add(r, up, RAFT_APPEND_REPLY, r->leader);
	m->granted = true;
	m->match = f->acked;
	m->prev_index = f->verified;
	m->round = f->round;
	m->lease_until_ms = r->promise.granted_ms;
}

static void reply_refused(struct raft *r, struct raft_update *up)
{
	struct raft_following *f = &r->following;
	struct raft_message *m;

	if (!raft_persist_hard_durable(r)) {
		MARK(append_refused_when_durable);
		f->owed = RAFT_OWED_REFUSE;
		return;
	}
	f->owed = RAFT_OWED_NONE;
	m = raft_outbox_add(r, up, RAFT_APPEND_REPLY, r->leader);
	m->prev_index = f->refused_prev;
	m->hint_index = f->hint_index;
	m->hint_term = f->hint_term;
	m->round = f->round;
}

/* 3.5: whether the entry before the append is the same here. A committed entry is, even if its term
 * is no longer known. */
static bool prev_matches(const struct raft *r, const struct raft_message *m)
{
	uint64_t term;

	if (!raft_runs_term(&r->log, m->prev_index, &term)) {
		if (m->prev_index > r->commit)
			return false;
		MARK(append_after_what_a_snapshot_covers);
		return true;
	}
	return term == m->prev_term;
}

static void refuse(struct raft *r, const struct raft_message *m, struct raft_update *up)
{
	struct raft_following *f = &r->following;

	/* Entries here with a term above prev_term cannot be in the leader's log before prev. */
	f->refused_prev = m->prev_index;
	f->hint_index = raft_runs_floor(&r->log, m->prev_index - 1, m->prev_term);
	if (f->hint_index < m->prev_index - 1 && f->hint_index < r->log.last)
		MARK(hint_skips_terms);
	if (!raft_runs_term(&r->log, f->hint_index, &f->hint_term))
		f->hint_term = 0;
	reply_refused(r, up);
}

/* The first entry of the append that is missing here or has another term; one past its last if
 * there is none. */
static uint64_t first_difference(const struct raft *r, const struct raft_message *m)
{
	uint64_t last = m->prev_index + m->count;

	for (uint32_t i = 0; i < m->runs_n; i++) {
		uint64_t run_last = i + 1 < m->runs_n ? m->runs[i + 1].first - 1 : last;
		uint64_t first = m->runs[i].first;
		uint64_t term, same;

		if (!raft_runs_term(&r->log, first, &term) && first <= r->commit) {
			first = r->commit + 1;
			if (first > run_last)
				continue;
		}
		if (!raft_runs_term(&r->log, first, &term) || term != m->runs[i].term)
			return first;
		/* Entry `first` has the run's term, and terms never fall within a log, so all
		 * entries from `first` to `same` match. */
		same = raft_runs_floor(&r->log, run_last, term);
		if (same < run_last)
			return same + 1;
	}
	return last + 1;
}

/* Appends the message's entries, starting with `from`. */
static void take_entries(struct raft *r, const struct raft_event *ev, uint64_t from,
			 struct raft_update *up)
{
	const struct raft_message *m = ev->message;
	uint64_t last = m->prev_index + m->count;

	if (r->log.stable < r->log.snapshot_index)
		MARK(append_before_the_snapshot_is_durable);
	if (from <= r->log.last) {
		MARK(append_truncates);
		if (r->log.stable < r->log.last)
			MARK(append_truncates_what_is_not_durable);
		raft_runs_truncate(&r->log, from);
		raft_persist_cut(r, r->log.last);
		raft_config_rollback(r, ev->now_ms);
		up->truncate_from = from;
	}
	up->append_first = from;
	up->append_last = last;
	for (uint32_t i = 0; i < m->runs_n; i++) {
		uint64_t run_last = i + 1 < m->runs_n ? m->runs[i + 1].first - 1 : last;

		if (run_last >= from)
			raft_runs_append(&r->log, run_last, m->runs[i].term);
	}
	assert(r->log.last == last);
	if (ev->configs_n > 1)
		MARK(append_brings_configurations);
	for (uint32_t i = 0; i < ev->configs_n; i++)
		if (ev->configs[i].index >= from)
			raft_config_append(r, &ev->configs[i], ev->now_ms);
}

/* A correct leader never replaces committed entries, a configuration that is followed by another
 * one (raft_config.h), or entries that it has shown to be the same, and never sends falling terms.
 * A leader that does so, perhaps because it has lost its disk, is ignored. An entry whose term is
 * forgotten is not replaced either, because it may be the same. */
static bool may_take(const struct raft *r, const struct raft_message *m, uint64_t from)
{
	uint64_t before, there, term = 0;

	for (uint32_t i = 0; i < m->runs_n && m->runs[i].first <= from; i++)
		term = m->runs[i].term;
	if (from <= r->log.last && !raft_runs_term(&r->log, from, &there))
		return false;
	return from > r->commit && from > r->following.verified && from > raft_config_settled(r) &&
	       raft_runs_term(&r->log, from - 1, &before) && before <= term;
}

/* See the last paragraph in follow.h. */
static void abstain(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	if (r->abstain_index == 0) {
		raft_read_forgot(r, ev, up);
	} else if (r->abstain_index <= r->following.verified && r->abstain_index <= r->log.stable) {
		MARK(abstained_long_enough);
		r->abstain = false;
	}
}

void raft_follow_append(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	const struct raft_message *m = ev->message;
	struct raft_following *f = &r->following;
	uint64_t last = m->prev_index + m->count;
	uint64_t from;

	if (r->role == RAFT_LEADER || (r->leader != 0 && r->leader != m->from))
		return; /* there cannot be two leaders in one term */
	raft_election_step_down(r, ev, up);
	raft_election_rewind(r, ev);
	r->leader = m->from;
	f->heard_ms = ev->now_ms;
	f->link_down = false;
	raft_lease_grant(r, ev);
	if (m->round > f->round)
		f->round = m->round;

	if (!prev_matches(r, m)) {
		if (m->prev_index > r->commit)
			refuse(r, m, up);
		return;
	}
	from = first_difference(r, m);
	if (from <= last) {
		if (!may_take(r, m, from))
			return;
		take_entries(r, ev, from, up);
	} else if (m->count > 0 && last < r->log.last) {
		MARK(append_late_changes_nothing);
	}
	if (last > f->verified)
		f->verified = last;
	if (m->commit > f->verified)
		MARK(commit_beyond_what_is_verified);
	if (m->commit > r->commit) /* 3.5: but only as far as the logs are known to match */
		r->commit = m->commit < f->verified ? m->commit : f->verified;
	if (r->abstain)
		abstain(r, ev, up);
	if (from > last && (m->count > 0 || m->round > 0))
		reply(r, up);
}

void raft_follow_stale(struct raft *r, const struct raft_message *m, struct raft_update *up)
{
	MARK(append_of_an_older_term);
	if (raft_persist_hard_durable(r))
		raft_outbox_add(r, up, RAFT_APPEND_REPLY, m->from)->prev_index = m->prev_index;
}

void raft_follow_persisted(struct raft *r, struct raft_update *up)
{
	const struct raft_following *f = &r->following;
	uint64_t match = f->verified < r->log.stable ? f->verified : r->log.stable;

	if (r->role == RAFT_LEADER || r->leader == 0 || !raft_persist_hard_durable(r))
		return;
	if (f->owed == RAFT_OWED_REFUSE)
		reply_refused(r, up);
	else if (f->owed == RAFT_OWED_ACCEPT || match > f->acked)
		reply(r, up);
}
