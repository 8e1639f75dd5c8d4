#include "agent/raft/peer.h"

#include "agent/raft/outbox.h"
#include "agent/raft/runs.h"
#include "common/mark.h"

#include <assert.h>

static void window_clear(struct raft_peer *p)
{
	p->inflight_head = 0;
	p->inflight_n = 0;
	p->inflight_bytes = 0;
}

static bool window_full(const struct raft *r, const struct raft_peer *p)
{
	return p->inflight_n >= r->options.inflight_messages ||
	       (p->inflight_n > 0 && p->inflight_bytes >= r->options.inflight_bytes);
}

static void window_add(struct raft_peer *p, uint64_t last, uint64_t size_bytes)
{
	unsigned at = (p->inflight_head + p->inflight_n) % RAFT_INFLIGHT_MAX;

	assert(p->inflight_n < RAFT_INFLIGHT_MAX);
	p->inflight[at] = (struct raft_inflight){.last = last, .size_bytes = size_bytes};
	p->inflight_n++;
	p->inflight_bytes += size_bytes;
}

static void window_free(struct raft_peer *p)
{
	while (p->inflight_n > 0 && p->inflight[p->inflight_head].last <= p->match) {
		p->inflight_bytes -= p->inflight[p->inflight_head].size_bytes;
		p->inflight_head = (p->inflight_head + 1) % RAFT_INFLIGHT_MAX;
		p->inflight_n--;
	}
}

/* Returns to probing, starting with entry `next`. */
static void probe(struct raft_peer *p, uint64_t next, bool paused)
{
	assert(next > p->match);
	if (p->sent_awaited)
		MARK(append_void_before_sent);
	p->state = RAFT_PEER_PROBE;
	p->next = next;
	p->paused = paused;
	p->sent_void = p->sent_awaited;
	window_clear(p);
}

void raft_peer_begin(const struct raft *r, struct raft_peer *p, uint64_t now_ms)
{
	p->match = 0;
	p->match_round = 0;
	p->since_round = 0;
	p->forgot = 0;
	p->round = 0;
	p->lease_until_ms = 0;
	p->heard_ms = now_ms;
	p->progress_ms = now_ms;
	p->commit_sent = 0;
	p->heartbeat_due = false;
	p->reading = (struct raft_remote_read){0};
	p->reading_later = (struct raft_remote_read){0};
	probe(p, r->log.last + 1, false);
}

void raft_peer_forget(const struct raft *r, struct raft_peer *p)
{
	p->match = 0;
	p->lease_until_ms = 0;
	p->since_round = r->round + 1;
}

/* Whether the log still has the entries after `prev`. */
static bool can_send_after(const struct raft *r, uint64_t prev)
{
	return prev >= raft_runs_base(&r->log);
}

static void accepted(const struct raft *r, struct raft_peer *p, const struct raft_message *m,
		     uint64_t now_ms)
{
	if (m->match > p->match && m->round < p->since_round) {
		MARK(acknowledgement_of_a_lost_disk);
	} else if (m->match > p->match) {
		p->match = m->match;
		p->match_round = r->round;
		p->progress_ms = now_ms;
		window_free(p);
	}
	if (p->state == RAFT_PEER_PROBE && m->prev_index + 1 < p->next) {
		MARK(acceptance_of_less_than_is_tried);
		return; /* an old answer */
	}
	if (p->state == RAFT_PEER_SNAPSHOT) {
		if (!can_send_after(r, m->prev_index)) {
			p->paused = false;
			return;
		}
		MARK(snapshot_not_needed_any_more);
	}
	if (p->state != RAFT_PEER_PIPELINE) {
		p->state = RAFT_PEER_PIPELINE;
		p->next = m->prev_index + 1;
		p->paused = false;
		p->progress_ms = now_ms;
	}
	if (p->next <= m->prev_index)
		p->next = m->prev_index + 1;
}

/* Handles a rejected append. Skips whole terms in which the logs must differ (3.5, last
 * paragraphs): no entry after the hint, or with a term above the hint's, can match. */
static void refused(const struct raft *r, struct raft_peer *p, const struct raft_message *m)
{
	uint64_t next = raft_runs_floor(&r->log, m->hint_index, m->hint_term) + 1;

	if (m->prev_index <= p->match) {
		if (m->round <= p->match_round) {
			MARK(refusal_of_what_was_acknowledged);
			return; /* an old answer */
		}
		raft_peer_forget(r, p); /* it has lost its disk */
	} else if (p->state == RAFT_PEER_SNAPSHOT || m->prev_index >= p->next) {
		return;
	} else if (p->state == RAFT_PEER_PROBE && m->prev_index + 1 != p->next) {
		MARK(refusal_of_another_probe);
		return;
	}
	if (next < m->hint_index + 1)
		MARK(probe_skips_terms);
	if (next <= p->match)
		next = p->match + 1;
	probe(p, next, false);
}

void raft_peer_reply(const struct raft *r, struct raft_peer *p, const struct raft_message *m,
		     uint64_t now_ms)
{
	if (m->round > r->round || m->prev_index > r->log.last ||
	    m->lease_until_ms > r->lease_requested_ms)
		return;
	if (m->granted ? m->match > m->prev_index : m->hint_index >= m->prev_index)
		return;
	p->heard_ms = now_ms;
	if (m->round > p->round)
		p->round = m->round;
	if (m->round >= p->since_round && m->lease_until_ms > p->lease_until_ms)
		p->lease_until_ms = m->lease_until_ms;
	if (m->granted)
		accepted(r, p, m, now_ms);
	else
		refused(r, p, m);
}

void raft_peer_sent(const struct raft *r, struct raft_peer *p, const struct raft_event *ev)
{
	uint64_t last = ev->index + ev->count;
	bool is_void = p->sent_void;

	/* If the member was removed and added again, this may report an append from before that. */
	if (!p->sent_awaited || ev->index != p->sent_prev || ev->count > p->sent_count) {
		MARK(sent_of_a_former_member);
		return;
	}
	p->sent_awaited = false;
	p->sent_void = false;
	if (is_void || r->role != RAFT_LEADER)
		return;
	if (ev->count == 0) {
		raft_peer_unreachable(p);
		return;
	}
	if (p->state != RAFT_PEER_PIPELINE)
		return;
	if (last <= p->match) {
		MARK(append_answered_before_sent);
		return;
	}
	if (p->next == p->match + 1)
		p->progress_ms = ev->now_ms;
	window_add(p, last, ev->size_bytes);
	if (p->next <= last)
		p->next = last + 1;
}

void raft_peer_snapshot_sent(const struct raft *r, struct raft_peer *p, const struct raft_event *ev)
{
	p->snapshot_awaited = false;
	if (r->role != RAFT_LEADER || p->state != RAFT_PEER_SNAPSHOT) {
		MARK(snapshot_report_of_no_use);
		return;
	}
	assert(ev->index <= r->log.last);
	if (ev->index == 0) {
		MARK(snapshot_transfer_failed);
		p->paused = true;
	} else {
		MARK(snapshot_transfer_done);
		probe(p, (ev->index > p->match ? ev->index : p->match) + 1, false);
	}
}

void raft_peer_unreachable(struct raft_peer *p)
{
	if (p->state == RAFT_PEER_SNAPSHOT)
		return;
	probe(p, p->next, true);
}

static struct raft_message *add_append(const struct raft *r, struct raft_peer *p,
				       struct raft_update *up, uint64_t prev)
{
	struct raft_message *m = raft_outbox_add(r, up, RAFT_APPEND, p->id);

	/* Without log position a heartbeat is always accepted. */
	if (raft_runs_term(&r->log, prev, &m->prev_term))
		m->prev_index = prev;
	m->commit = r->commit;
	p->commit_sent = r->commit;
	return m;
}

/* Usually not next - 1, because a heartbeat may overtake the appends before it. */
static uint64_t heartbeat_prev(const struct raft *r, const struct raft_peer *p, uint64_t now_ms)
{
	if (p->state == RAFT_PEER_SNAPSHOT)
		return 0;
	if (p->state == RAFT_PEER_PROBE)
		return p->next - 1;
	/* This also tests entries that the peer has received but not synced: it may have lost them
	 * in a crash. */
	if (p->next > p->match + 1 && now_ms >= p->progress_ms + r->options.election_min_ms / 2) {
		MARK(append_asked_after_in_silence);
		return p->next - 1;
	}
	return p->match;
}

static void send_entries(const struct raft *r, struct raft_peer *p, struct raft_update *up)
{
	uint64_t left = r->log.last + 1 - p->next;
	struct raft_message *m;

	if (left > r->options.append_entries_max)
		left = r->options.append_entries_max;
	m = add_append(r, p, up, p->next - 1);
	m->round = r->round;
	raft_runs_describe(&r->log, (uint32_t)left, m);
	p->paused = p->state == RAFT_PEER_PROBE;
	p->sent_awaited = true;
	p->sent_void = false;
	p->sent_prev = m->prev_index;
	p->sent_count = m->count;
}

static bool may_send_entries(const struct raft *r, const struct raft_peer *p)
{
	if (p->sent_awaited || p->next > r->log.last)
		return false;
	if (p->state == RAFT_PEER_PROBE)
		return !p->paused;
	if (p->state == RAFT_PEER_SNAPSHOT)
		return false;
	if (window_full(r, p)) {
		MARK(append_window_full);
		return false;
	}
	return true;
}

static void order_snapshot(const struct raft *r, struct raft_peer *p, struct raft_update *up)
{
	if (p->paused)
		return;
	if (p->snapshot_awaited) {
		MARK(snapshot_waits_for_the_one_before);
		return;
	}
	raft_outbox_add(r, up, RAFT_SNAPSHOT, p->id)->prev_index = raft_runs_base(&r->log);
	p->snapshot_awaited = true;
}

void raft_peer_send(const struct raft *r, struct raft_peer *p, struct raft_update *up,
		    uint64_t now_ms)
{
	if (p->state != RAFT_PEER_SNAPSHOT && !can_send_after(r, p->next - 1)) {
		MARK(peer_needs_a_snapshot);
		p->state = RAFT_PEER_SNAPSHOT;
		p->paused = false;
		p->sent_void = p->sent_awaited;
		window_clear(p);
	}
	if (p->state == RAFT_PEER_SNAPSHOT)
		order_snapshot(r, p, up);
	if (p->heartbeat_due) {
		p->heartbeat_due = false;
		add_append(r, p, up, heartbeat_prev(r, p, now_ms))->round = r->round;
	}
	if (may_send_entries(r, p))
		send_entries(r, p, up);
	if (p->state == RAFT_PEER_PIPELINE && p->match == r->log.last && p->commit_sent < r->commit)
		add_append(r, p, up, p->match); /* round 0: needs no answer */
}
