#include "agent/raft/lease.h"

#include "common/mark.h"

/* When a promise that is made now ends. The clock's reading is rounded down. */
static uint64_t promise_end_ms(uint64_t now_ms, uint32_t lease_ms)
{
	return lease_ms ? now_ms + lease_ms + 1 : now_ms;
}

/* Sets the lease length to be stored on disk, unless a restart would then wait too briefly to honor
 * an earlier promise. */
static void record(struct raft *r, uint64_t now_ms, uint32_t lease_ms)
{
	struct raft_promise *p = &r->promise;

	if (promise_end_ms(now_ms, lease_ms) < raft_lease_promised_ms(r)) {
		MARK(lease_shortened_during_a_promise);
		return;
	}
	p->recorded_ms = lease_ms;
	if (p->durable_ms > lease_ms)
		p->durable_ms = lease_ms;
}

void raft_lease_request(struct raft *r, const struct raft_event *ev, struct raft_update *up)
{
	uint64_t until_ms = 0;

	if (r->lease_ms < r->promise.recorded_ms)
		record(r, ev->now_ms, r->lease_ms);
	if (raft_lease_obstacle(r) == RAFT_LEASE_POSSIBLE)
		until_ms = ev->boot_ms + r->lease_ms * 4 / 5;
	if (until_ms > r->lease_requested_ms)
		r->lease_requested_ms = until_ms;
	for (unsigned i = 0; i < up->messages_n; i++) {
		struct raft_message *m = &up->messages[i];

		if (m->kind != RAFT_APPEND)
			continue;
		m->lease_ms = r->lease_ms;
		m->lease_until_ms = until_ms;
	}
}

void raft_lease_give_up(struct raft *r)
{
	r->lease_given_up_ms = r->lease_requested_ms;
}

void raft_lease_start(struct raft *r, uint64_t now_ms)
{
	r->promise.term = r->hard.term;
	if (r->promise.recorded_ms)
		r->promise.inherited_end_ms = promise_end_ms(now_ms, r->promise.recorded_ms);
}

static void forget_earlier_terms(struct raft_promise *p, uint64_t leader_term)
{
	if (leader_term <= p->term)
		return;
	p->term = leader_term;
	p->granted_ms = 0;
	p->end_ms = 0;
	p->inherited_end_ms = 0;
}

void raft_lease_grant(struct raft *r, const struct raft_event *ev)
{
	const struct raft_message *m = ev->message;
	struct raft_promise *p = &r->promise;
	uint64_t end_ms = promise_end_ms(ev->now_ms, m->lease_ms);

	forget_earlier_terms(p, m->term);
	record(r, ev->now_ms, m->lease_ms);
	if (m->lease_until_ms <= p->granted_ms)
		return;
	if (m->lease_ms > p->durable_ms) {
		MARK(lease_requested_before_it_is_recorded);
		return;
	}
	p->granted_ms = m->lease_until_ms;
	if (end_ms > p->end_ms)
		p->end_ms = end_ms;
}

void raft_lease_release(struct raft *r, uint64_t term, uint64_t until_ms)
{
	struct raft_promise *p = &r->promise;

	forget_earlier_terms(p, term);
	if (term == p->term && p->granted_ms <= until_ms)
		p->end_ms = 0;
}

uint64_t raft_lease_promised_ms(const struct raft *r)
{
	const struct raft_promise *p = &r->promise;

	return p->end_ms > p->inherited_end_ms ? p->end_ms : p->inherited_end_ms;
}

void raft_lease_persisted(struct raft *r, uint64_t id)
{
	if (id >= r->promise.persist_id)
		r->promise.durable_ms = r->promise.recorded_ms;
}
