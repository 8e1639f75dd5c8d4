#include "tests/sim/raft_sim.h"

#include <string.h>

/* An entry that is acknowledged or reported as equal must be the same in the leader's log. */
static void check_same_as_leader(struct sim *s, const struct sim_node *n,
				 const struct raft_message *m)
{
	const struct sim_node *l = &s->nodes[sim_position(s, m->to)];

	if (!sim_leads(l) || raft_term(&l->raft) != m->term)
		return;
	if (m->prev_index > l->last || m->prev_index > n->last)
		sim_fail(s, n, "tells the leader that %lu is the same", m->prev_index);
	else if (m->prev_index > 0 && !sim_same(&l->log[m->prev_index], &n->log[m->prev_index]))
		sim_fail(s, n, "tells the leader that %lu is the same: it is not", m->prev_index);
}

/* A node gives one vote per term, over all its restarts. */
static void check_vote(struct sim *s, struct sim_node *n, uint64_t term, raft_id given)
{
	if (term >= SIM_TERMS_MAX)
		return;
	if (n->vote_given[term] != 0 && n->vote_given[term] != given)
		sim_fail(s, n, "votes for %u in term %lu after it told %u that it has its vote",
			 given, term, n->vote_given[term]);
	n->vote_given[term] = given;
}

/* What a message says must already be durable on its sender's disk. */
void sim_check_message(struct sim *s, struct sim_node *n, const struct raft_message *m)
{
	const struct sim_disk *d = &n->disk;
	bool pre = m->kind == RAFT_PRE_VOTE || (m->kind == RAFT_PRE_VOTE_REPLY && m->granted);

	if (!pre && m->term > d->hard.term)
		sim_fail(s, n, "message %d of term %lu leaves, durable is %lu", (int)m->kind,
			 m->term, d->hard.term);
	if (m->kind == RAFT_VOTE && (m->term != d->hard.term || d->hard.vote != n->id))
		sim_fail(s, n, "asks for votes before its own is durable");
	if (m->kind == RAFT_VOTE_REPLY && m->granted &&
	    (m->term != d->hard.term || d->hard.vote != m->to))
		sim_fail(s, n, "gives a vote that is not durable");
	if (m->kind == RAFT_VOTE)
		check_vote(s, n, m->term, n->id);
	if (m->kind == RAFT_VOTE_REPLY && m->granted)
		check_vote(s, n, m->term, m->to);
	if (m->kind != RAFT_APPEND_REPLY || !m->granted)
		return;
	if (m->term > n->acked_term)
		n->acked = 0;
	n->acked_term = m->term;
	if (m->match > n->acked)
		n->acked = m->match;
	if (m->match > d->last)
		sim_fail(s, n, "acknowledges %lu, durable is %lu", m->match, d->last);
	else if (!sim_same(&d->log[m->match], &n->log[m->match]))
		sim_fail(s, n, "acknowledges %lu, another entry is durable there", m->match);
	else
		check_same_as_leader(s, n, m);
}

/* Entries from here on leave the log. None may have been acknowledged to this term's leader. */
void sim_check_dropped(struct sim *s, const struct sim_node *n, uint64_t from)
{
	if (n->acked_term == raft_term(&n->raft) && from <= n->acked && from <= n->last)
		sim_fail(s, n, "drops entries from %lu, has acknowledged %lu in this term, %lu",
			 from, n->acked, n->acked_term);
}

static void check_updates_own_rules(struct sim *s, const struct sim_node *n,
				    const struct raft_event *ev, const struct raft_update *up)
{
	bool persists = up->hard_changed || up->append_last != 0 || up->truncate_from != 0 ||
			up->reset_index != 0 || up->promise_changed;

	if (persists != (up->persist_id != 0))
		sim_fail(s, n, "an update's persist id does not go with its content");
	if (up->truncate_from != 0 && up->truncate_from <= n->seen_commit)
		sim_fail(s, n, "truncates from %lu, %lu is committed", up->truncate_from,
			 n->seen_commit);
	if (ev->kind == RAFT_EV_TICK && up->deadline_ms <= ev->now_ms)
		sim_fail(s, n, "a tick leaves a deadline that has passed");
	if (ev->kind == RAFT_EV_PROPOSE &&
	    (up->refused == RAFT_REFUSED_NOT) !=
		    (up->append_last != 0 && up->append_last - up->append_first + 1 == ev->count))
		sim_fail(s, n, "a proposal was neither taken nor refused");
	if (up->refused == RAFT_REFUSED_NOT && ev->kind == RAFT_EV_PROPOSE &&
	    raft_role(&n->raft) != RAFT_LEADER)
		sim_fail(s, n, "takes a proposal without leading");
}

/* A leader commits only entries of its own term by counting replicas. A snapshot, perhaps from an
 * older leader, may raise the commit index too. */
static void check_counting(struct sim *s, const struct sim_node *n, uint64_t commit)
{
	if (commit > n->seen_commit && n->was_leader && raft_role(&n->raft) == RAFT_LEADER &&
	    n->log[commit].term != raft_term(&n->raft))
		sim_fail(s, n, "counts its way to entry %lu of term %lu", commit,
			 n->log[commit].term);
}

void sim_check_step(struct sim *s, struct sim_node *n, const struct raft_event *ev,
		    const struct raft_update *up)
{
	const struct raft_hard_state *hard = &n->raft.hard;
	uint64_t commit = raft_commit(&n->raft);
	bool leads = raft_role(&n->raft) == RAFT_LEADER;

	check_updates_own_rules(s, n, ev, up);
	if (hard->term < n->seen_hard.term)
		sim_fail(s, n, "term goes back to %lu", hard->term);
	if (hard->term == n->seen_hard.term && n->seen_hard.vote != 0 &&
	    hard->vote != n->seen_hard.vote)
		sim_fail(s, n, "votes twice in term %lu", hard->term);
	n->seen_hard = *hard;
	if (raft_last_index(&n->raft) != n->last)
		sim_fail(s, n, "log ends at %lu, raft says %lu", n->last,
			 raft_last_index(&n->raft));
	sim_check_config(s, n, ev, up);
	if (leads && !n->was_leader)
		sim_check_leader(s, n);
	n->led = n->was_leader || leads; /* also true if it steps down in this step */
	n->was_leader = leads;
	if (commit < n->seen_commit)
		sim_fail(s, n, "commit goes back to %lu", commit);
	if (ev->kind != RAFT_EV_SNAPSHOT_RECEIVED)
		check_counting(s, n, commit);
	for (uint64_t i = n->seen_commit + 1; i <= commit && !sim_failed(s); i++)
		sim_check_commit(s, n, i);
	n->seen_commit = commit;
	if (up->commit > commit || up->commit > n->disk.last || up->commit < n->may_apply)
		sim_fail(s, n, "may apply up to %lu, commit is %lu, durable %lu", up->commit,
			 commit, n->disk.last);
	if (up->commit_changed != (up->commit != n->may_apply))
		sim_fail(s, n, "commit_changed is wrong");
	n->may_apply = up->commit;
	if (ev->kind == RAFT_EV_RECEIVE && ev->message->kind == RAFT_APPEND &&
	    ev->message->term == hard->term && raft_leader(&n->raft) == ev->message->from)
		n->heard_us[hard->term] = s->now_us;
}

static bool heard_by_majority(const struct sim *s, const struct raft_config *config, uint64_t term,
			      uint64_t since_us)
{
	unsigned have = 0, voters = 0;

	for (unsigned i = 0; i < s->nodes_n; i++) {
		const struct sim_node *o = &s->nodes[i];

		if (sim_role_in(config, o) != RAFT_VOTER)
			continue;
		voters++;
		have += s->leaders[term] == o->id || o->heard_us[term] >= since_us;
	}
	return have > voters / 2;
}

/* A majority must have followed this term's leader at some time after the read began. The majority
 * counts by the leader's current configuration or by an earlier one. */
static void check_confirmed(struct sim *s, const struct sim_node *n, const struct sim_read *read)
{
	uint64_t term = raft_term(&n->raft);
	const struct sim_node *l;

	if (term >= SIM_TERMS_MAX || s->leaders[term] == 0) {
		sim_fail(s, n, "reads in term %lu, which nobody led", term);
		return;
	}
	l = &s->nodes[sim_position(s, s->leaders[term])];
	if (!sim_leads(l) || raft_term(&l->raft) != term)
		return; /* its configuration is no longer known */
	if (heard_by_majority(s, &l->raft.config, term, read->at_us))
		return;
	for (unsigned i = 0; i < l->raft.past_n; i++)
		if (heard_by_majority(s, &l->raft.past[i], term, read->at_us))
			return;
	sim_fail(s, n, "reads at a leader, %u, that no majority has heard since", l->id);
}

void sim_check_read(struct sim *s, const struct sim_node *n, const struct raft_read_done *done)
{
	struct sim_read *read = &s->reads[done->read_id % SIM_READS_MAX];

	if (read->id != done->read_id || &s->nodes[read->node] != n) {
		sim_fail(s, n, "answers the read %lu that nobody waits for", done->read_id);
		return;
	}
	read->id = 0;
	if (done->index == 0) {
		sim_counters[SIM_READS_VOID]++;
		return;
	}
	sim_counters[SIM_READS]++;
	s->reads_of_healed += n->healed;
	check_confirmed(s, n, read);
	if (done->index < read->floor)
		sim_fail(s, n, "reads at %lu, %lu was committed when the read began", done->index,
			 read->floor);
}
