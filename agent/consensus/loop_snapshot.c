#include "agent/consensus/loop_snapshot.h"

#include "agent/store/snapshot/snapshot.h"

void loop_compact(struct loop *l, uint32_t group, uint64_t index)
{
	loop_post_snapshot(l, group, &(struct loop_snapshot){.what = LOOP_COMPACT, .index = index});
}

void loop_applied(struct loop *l, uint32_t group, uint64_t index)
{
	loop_post_snapshot(l, group, &(struct loop_snapshot){.what = LOOP_APPLIED, .index = index});
}

void loop_snapshot_sent(struct loop *l, uint32_t group, raft_id peer, uint64_t index)
{
	loop_post_snapshot(
		l, group,
		&(struct loop_snapshot){.what = LOOP_SENT_ONE, .peer = peer, .index = index});
}

void loop_snapshot_received(struct loop *l, uint32_t group, uint64_t index, uint64_t term,
			    uint64_t leader_term, const struct raft_config *config)
{
	loop_post_snapshot(l, group,
			   &(struct loop_snapshot){.what = LOOP_RECEIVED_ONE,
						   .index = index,
						   .term = term,
						   .leader_term = leader_term,
						   .config = *config});
}

void loop_pinned(struct loop *l, uint32_t group, struct store_snapshot *take_pinned,
		 const struct err *why)
{
	loop_post_snapshot(l, group,
			   &(struct loop_snapshot){.what = LOOP_PINNED,
						   .pinned = take_pinned,
						   .code = take_pinned ? 0 : why->code});
}

static void refuse_pinned(const struct loop_options *o, uint32_t group, const struct err *why)
{
	o->ports.pinned(o->ports.ctx, group, NULL, 0, NULL, why);
}

static const char *why_not_pinned(int code)
{
	return code == ERR_CORRUPT
		       ? "a database of this group is damaged on this node; see 'drover status'"
		       : "cannot pin the group's state for a snapshot";
}

static void pinned(const struct loop_options *o, struct core *c, uint32_t group,
		   struct loop_snapshot *what)
{
	struct raft_config config;
	uint64_t term;
	struct err e;

	if (!what->pinned) {
		err_set(&e, what->code, "%s", why_not_pinned(what->code));
		refuse_pinned(o, group, &e);
		return;
	}
	uint64_t index = store_snapshot_index(what->pinned);
	if (index > 0 && core_snapshot_about(c, group, index, &term, &config)) {
		o->ports.pinned(o->ports.ctx, group, what->pinned, term, &config, NULL);
		return;
	}
	store_snapshot_free(what->pinned);
	err_set(&e, ERR_BUSY,
		"the membership at entry %llu, the last one applied here, is not known yet; try "
		"again",
		(unsigned long long)index);
	refuse_pinned(o, group, &e);
}

int loop_snapshot_do(const struct loop_options *o, struct core *c, struct core_now t,
		     uint32_t group, struct loop_snapshot *what, struct err *e)
{
	struct core_view v;
	bool wanted;
	int rc;

	switch (what->what) {
	case LOOP_COMPACT:
		return core_compact(c, t, group, what->index, e);
	case LOOP_APPLIED:
		return core_applied(c, t, group, what->index, e);
	case LOOP_SENT_ONE:
		return core_snapshot_sent(c, t, group, what->peer, what->index, e);
	case LOOP_RECEIVED_ONE:
		rc = core_snapshot_received(c, t, group, what->index, what->term, what->leader_term,
					    &what->config, &wanted, e);
		if (rc == 0) {
			core_view(c, group, &v);
			o->ports.taken(o->ports.ctx, group, wanted, v.commit >= what->index);
		}
		return rc;
	case LOOP_PINNED:
		pinned(o, c, group, what);
		return 0;
	}
	return 0;
}

/* A replica knows no configuration, so a copy from here only serves other replicas and backups. */
static void pinned_on_replica(const struct loop_options *o, uint32_t group,
			      struct store_snapshot *take_pinned)
{
	struct raft_config nobody = {0};
	struct wal_group_state ws;
	struct wal_entry entry;
	uint64_t term = 0;
	size_t got = 0;
	struct err e;

	uint64_t index = store_snapshot_index(take_pinned);
	wal_group(o->wal, group, &ws);
	if (index + 1 == ws.first_index) {
		term = ws.base_term;
	} else if (wal_read(o->wal, group, index, 1, 1, &entry, &got, &e) == 0 && got == 1) {
		term = entry.term;
		wal_entries_unref(&entry, 1);
	}
	if (term != 0) {
		o->ports.pinned(o->ports.ctx, group, take_pinned, term, &nobody, NULL);
		return;
	}
	store_snapshot_free(take_pinned);
	err_set(&e, ERR_BUSY, "this replica's log lacks entry %llu, the last one applied",
		(unsigned long long)index);
	refuse_pinned(o, group, &e);
}

void loop_snapshot_refuse(const struct loop_options *o, uint32_t group, struct loop_snapshot *what)
{
	struct err e;

	if (what->what == LOOP_RECEIVED_ONE)
		o->ports.taken(o->ports.ctx, group, false, false);
	if (what->what != LOOP_PINNED)
		return;
	if (agent_conf_is_replica(o->conf) && what->pinned) {
		pinned_on_replica(o, group, what->pinned);
		return;
	}
	store_snapshot_free(what->pinned);
	err_set(&e, ERR_BUSY, "this node is rejoining the cluster");
	refuse_pinned(o, group, &e);
}
