#include "agent/consensus/core_state.h"

#include "common/mark.h"

int core_applied(struct core *c, struct core_now t, uint32_t group, uint64_t index, struct err *e)
{
	struct raft_event ev = core_event(t, RAFT_EV_APPLIED);

	ev.index = index;
	return core_step(c, group, ev, NULL, 0, NULL, e);
}

int core_compact(struct core *c, struct core_now t, uint32_t group, uint64_t index, struct err *e)
{
	struct core_group *g = &c->groups[group];
	struct raft_event ev = core_event(t, RAFT_EV_SNAPSHOT_MADE);

	/* The log may have been restarted after a snapshot since the caller looked. */
	if (index < g->first_index)
		return 0;
	ev.index = index;
	ev.term = wal_term(c->o.wal, group, index);
	if (ev.term == 0 || index > g->synced)
		return 0;
	/* Raft is not told of each applied entry, so first report that `index` is applied. */
	int rc = core_applied(c, t, group, index, e);
	if (rc == 0)
		rc = core_step(c, group, ev, NULL, 0, NULL, e);
	if (rc == 0)
		rc = wal_compact(c->o.wal, group, index, ev.term, e);
	if (rc < 0)
		return rc;
	MARK(log_cut);
	g->first_index = index + 1;
	c->o.ports.kick_log(c->o.ports.ctx);
	core_publish(c, g, t.now_ms, false);
	return 0;
}

int core_snapshot_sent(struct core *c, struct core_now t, uint32_t group, raft_id peer,
		       uint64_t index, struct err *e)
{
	struct raft_event ev = core_event(t, RAFT_EV_SNAPSHOT_SENT);

	ev.peer = peer;
	/* The snapshot is from a later leader with a longer log; this node will hear of that
	 * leader. */
	ev.index = index <= raft_last_index(&c->groups[group].raft) ? index : 0;
	return core_step(c, group, ev, NULL, 0, NULL, e);
}

int core_snapshot_received(struct core *c, struct core_now t, uint32_t group, uint64_t index,
			   uint64_t term, uint64_t leader_term, const struct raft_config *config,
			   bool *ret_wanted, struct err *e)
{
	struct core_group *g = &c->groups[group];
	struct raft_event ev = core_event(t, RAFT_EV_SNAPSHOT_RECEIVED);
	uint64_t first = g->first_index;

	*ret_wanted = false;
	if (!wal_room(c->o.wal))
		return 0;
	ev.index = index;
	ev.term = term;
	ev.leader_term = leader_term;
	ev.configs = config;
	ev.configs_n = 1;
	int rc = core_step(c, group, ev, NULL, 0, NULL, e);
	*ret_wanted = rc == 0 && g->first_index != first;
	return rc;
}

bool core_snapshot_about(struct core *c, uint32_t group, uint64_t index, uint64_t *ret_term,
			 struct raft_config *ret_config)
{
	const struct core_group *g = &c->groups[group];
	const struct raft_config *config = raft_config_at(&g->raft, index);
	uint64_t term = wal_term(c->o.wal, group, index);

	if (!config || term == 0)
		return false;
	*ret_term = term;
	*ret_config = *config;
	return true;
}
