#include "agent/consensus/handover.h"

#include "agent/consensus/loop_state.h"

static void answer(struct handover_request *r, enum raft_refusal refused, const struct err *e)
{
	if (r->done)
		r->done(r->done_ctx, refused, e);
	r->done = NULL;
}

static void release(struct loop *l, struct core_now t, uint32_t group,
		    enum handover_outcome outcome)
{
	struct handover *h = &l->handovers[group];

	h->state = HANDOVER_IDLE;
	l->elections[group].why[0] = 0;
	atomic_fetch_and(&l->handing_over, ~(UINT64_C(1) << group));
	l->o.ports.release(l->o.ports.ctx, group);
	if (h->request.kind == HANDOVER_AUTOMATIC)
		balancer_handed(l->balancer, t, group, h->request.to, outcome);
}

static int transfer(struct loop *l, struct core_now t, uint32_t group, struct err *e)
{
	struct handover *h = &l->handovers[group];
	enum raft_refusal refused = RAFT_REFUSED_NOT;

	if (h->request.to == 0)
		h->request.to = fitness_watch_successor(l, t, group);
	h->state = HANDOVER_TRANSFERRING;
	h->deadline_ms = t.now_ms + 2ull * l->o.conf->election_ms;
	int rc = core_transfer(l->core, t, group, h->request.to, &refused, e);
	answer(&h->request, refused, rc < 0 ? e : NULL);
	if (refused != RAFT_REFUSED_NOT)
		release(l, t, group, HANDOVER_FAILED);
	return rc;
}

static enum raft_refusal check(const struct loop *l, uint32_t group, const struct core_view *v,
			       const struct handover_request *r)
{
	const struct handover *h = &l->handovers[group];
	bool found = false;

	if (v->role != RAFT_LEADER)
		return RAFT_REFUSED_NOT_LEADER;
	for (unsigned i = 0; i < v->members_n; i++)
		found |= v->roles[i] == RAFT_VOTER && v->members[i] != l->o.conf->id &&
			 (r->to == 0 || r->to == v->members[i]);
	if (!found)
		return RAFT_REFUSED_NO_TARGET;
	bool replaces = h->state == HANDOVER_DRAINING && h->request.kind == HANDOVER_AUTOMATIC;
	return h->state == HANDOVER_IDLE || replaces ? RAFT_REFUSED_NOT : RAFT_REFUSED_TRANSFERRING;
}

/* New transactions wait meanwhile, and must not time out. */
static uint32_t grace_ms_of(const struct loop *l, enum handover_kind kind)
{
	uint32_t ms = kind == HANDOVER_LEAVING ? l->o.conf->request_ms / 2 : 0;

	return ms < LOOP_GRACE_MAX_MS ? ms : LOOP_GRACE_MAX_MS;
}

enum raft_refusal handover_begin(struct loop *l, struct core_now t, uint32_t group,
				 const struct handover_request *r)
{
	struct handover *h = &l->handovers[group];
	struct core_view v;

	core_view(l->core, group, &v);
	enum raft_refusal refused = check(l, group, &v, r);
	if (refused != RAFT_REFUSED_NOT)
		return refused;
	uint32_t grace_ms = grace_ms_of(l, r->kind);
	*h = (struct handover){.state = HANDOVER_DRAINING,
			       .request = *r,
			       .term = v.term,
			       .serial = h->serial + 1,
			       .deadline_ms = t.now_ms + grace_ms + r->drain_ms};
	atomic_fetch_or(&l->handing_over, UINT64_C(1) << group);
	l->o.ports.drain(l->o.ports.ctx, group, h->serial, r->kind != HANDOVER_AUTOMATIC, grace_ms);
	return RAFT_REFUSED_NOT;
}

int handover_drained(struct loop *l, struct core_now t, uint32_t group, uint64_t serial, bool quiet,
		     struct err *e)
{
	const struct handover *h = &l->handovers[group];

	if (h->state != HANDOVER_DRAINING || h->serial != serial)
		return 0;
	if (quiet || h->request.kind != HANDOVER_AUTOMATIC)
		return transfer(l, t, group, e);
	release(l, t, group, HANDOVER_BUSY);
	return 0;
}

static int run_group(struct loop *l, struct core_now t, uint32_t group, struct err *e)
{
	struct handover *h = &l->handovers[group];
	bool late = t.now_ms >= h->deadline_ms;
	struct core_view v;

	core_view(l->core, group, &v);
	if (h->state == HANDOVER_TRANSFERRING) {
		if (v.leader && v.term > h->term)
			release(l, t, group,
				v.role == RAFT_LEADER ? HANDOVER_FAILED : HANDOVER_MOVED);
		else if (late || (v.role == RAFT_LEADER && !core_transferring(l->core, group)))
			release(l, t, group, HANDOVER_FAILED);
	} else if (v.role != RAFT_LEADER || v.term != h->term) {
		answer(&h->request, RAFT_REFUSED_NOT_LEADER, NULL);
		release(l, t, group, HANDOVER_FAILED);
	} else if (late && h->request.kind == HANDOVER_AUTOMATIC) {
		release(l, t, group, HANDOVER_TOO_SLOW);
	} else if (late) {
		return transfer(l, t, group, e);
	}
	return 0;
}

int handover_run(struct loop *l, struct core_now t, uint64_t *deadline_ms, struct err *e)
{
	int rc = 0;

	for (uint32_t g = 0; atomic_load(&l->handing_over) >> g && rc == 0; g++) {
		const struct handover *h = &l->handovers[g];
		if (h->state != HANDOVER_IDLE)
			rc = run_group(l, t, g, e);
		if (h->state != HANDOVER_IDLE && h->deadline_ms < *deadline_ms)
			*deadline_ms = h->deadline_ms;
	}
	return rc;
}
