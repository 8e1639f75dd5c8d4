#include "agent/consensus/reconcile.h"

#include "agent/consensus/core_config.h"
#include "agent/consensus/loop_state.h"
#include "agent/members/namespace_list.h"
#include "common/log.h"
#include "common/mark.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* How long links to a removed node stay, so that it can learn of its removal. */
#define PART_MS 3000

/* Rows are never deleted, so a server without a row is so new that this node does not know it yet.
 * It is left alone until then. */
enum wanted { WANTED_NOT_KNOWN, WANTED_OUT, WANTED_LEARNER, WANTED_VOTER };

static enum wanted wanted_of(const struct member_row *rows, size_t rows_n, raft_id id)
{
	for (size_t i = 0; i < rows_n; i++) {
		if (rows[i].id != id)
			continue;
		return rows[i].role == MEMBER_VOTER	? WANTED_VOTER
		       : rows[i].role == MEMBER_LEARNER ? WANTED_LEARNER
							: WANTED_OUT;
	}
	return WANTED_NOT_KNOWN;
}

static bool is_member(const struct core_view *v, raft_id id)
{
	for (unsigned i = 0; i < v->members_n; i++) {
		if (v->members[i] == id)
			return true;
	}
	return false;
}

bool reconcile_settled(const struct core_view *v, const struct member_row *rows, size_t rows_n,
		       raft_id except, raft_id *ret_id)
{
	*ret_id = 0;
	for (unsigned i = 0; i < v->members_n; i++) {
		enum wanted is = v->roles[i] == RAFT_VOTER ? WANTED_VOTER : WANTED_LEARNER;
		if (v->members[i] != except && wanted_of(rows, rows_n, v->members[i]) != is)
			*ret_id = v->members[i];
	}
	for (size_t i = 0; i < rows_n; i++) {
		if (rows[i].id != except && !is_member(v, rows[i].id) &&
		    wanted_of(rows, rows_n, rows[i].id) != WANTED_OUT)
			*ret_id = rows[i].id;
	}
	return *ret_id == 0 && v->config_index <= v->commit;
}

static void change(struct reconcile_step *s, enum raft_change change, raft_id id)
{
	*s = (struct reconcile_step){.kind = RECONCILE_CHANGE, .change = change, .id = id};
}

/* The number of entries in about CLOSE_BYTES, but at least a few: a leader under load is always
 * ahead. */
static uint64_t close_entries(const struct core_view *v)
{
	uint64_t n = RECONCILE_CLOSE_BYTES / (v->entry_bytes + 1);

	if (n > RECONCILE_CLOSE_ENTRIES)
		n = RECONCILE_CLOSE_ENTRIES;
	return n < 16 ? 16 : n;
}

static bool next_learner_to_go(const struct core_view *v, const struct member_row *rows,
			       size_t rows_n, struct reconcile_step *s)
{
	for (unsigned i = 0; i < v->members_n; i++) {
		if (v->roles[i] == RAFT_LEARNER &&
		    wanted_of(rows, rows_n, v->members[i]) == WANTED_OUT) {
			change(s, RAFT_REMOVE, v->members[i]);
			return true;
		}
	}
	return false;
}

static bool next_to_come(const struct core_view *v, const struct member_row *rows, size_t rows_n,
			 struct reconcile_step *s)
{
	for (size_t i = 0; i < rows_n && v->members_n < RAFT_PEERS_MAX; i++) {
		if (wanted_of(rows, rows_n, rows[i].id) != WANTED_OUT &&
		    !is_member(v, rows[i].id)) {
			change(s, RAFT_ADD_LEARNER, rows[i].id);
			return true;
		}
	}
	return false;
}

/* *ret_wait: some learner is still to be promoted; voters are not removed before that. */
static bool next_to_promote(const struct core_view *v, const struct member_row *rows, size_t rows_n,
			    struct reconcile_step *s, bool *ret_wait)
{
	uint64_t close = close_entries(v);

	*ret_wait = false;
	for (unsigned i = 0; i < v->members_n; i++) {
		if (v->roles[i] != RAFT_LEARNER ||
		    wanted_of(rows, rows_n, v->members[i]) != WANTED_VOTER)
			continue;
		if (v->match[i] > 0 && v->match[i] + close >= v->last_index) {
			change(s, RAFT_PROMOTE, v->members[i]);
			s->close_entries = close;
			return true;
		}
		*ret_wait = true;
	}
	return false;
}

void reconcile_leave_absent(struct core_view *v, raft_id self, bool (*up)(void *ctx, uint32_t id),
			    void *ctx)
{
	for (unsigned i = 0; i < v->members_n; i++) {
		if (v->members[i] != self && !up(ctx, v->members[i]))
			v->match[i] = 0;
	}
}

/* The remaining voter with the most log entries. */
static raft_id successor(const struct core_view *v, raft_id self, const struct member_row *rows,
			 size_t rows_n)
{
	raft_id best = 0;
	uint64_t match = 0;

	for (unsigned i = 0; i < v->members_n; i++) {
		if (v->members[i] == self || v->roles[i] != RAFT_VOTER || v->match[i] == 0 ||
		    v->match[i] < match || wanted_of(rows, rows_n, v->members[i]) != WANTED_VOTER)
			continue;
		best = v->members[i];
		match = v->match[i];
	}
	return best;
}

static void next_to_lose_its_vote(const struct core_view *v, raft_id self,
				  const struct member_row *rows, size_t rows_n,
				  struct reconcile_step *s)
{
	for (unsigned i = 0; i < v->members_n; i++) {
		enum wanted w = wanted_of(rows, rows_n, v->members[i]);
		if (v->roles[i] != RAFT_VOTER || w == WANTED_VOTER || w == WANTED_NOT_KNOWN)
			continue;
		if (v->members[i] == self) {
			s->kind = RECONCILE_HAND_OVER;
			s->id = successor(v, self, rows, rows_n);
			if (s->id == 0)
				s->kind = RECONCILE_NOTHING;
			return;
		}
		change(s, w == WANTED_LEARNER ? RAFT_DEMOTE : RAFT_REMOVE, v->members[i]);
		return;
	}
}

void reconcile_next(const struct core_view *v, raft_id self, const struct member_row *rows,
		    size_t rows_n, struct reconcile_step *ret_step)
{
	struct reconcile_step s = {.kind = RECONCILE_NOTHING};
	bool wait;

	if (v->config_index <= v->commit && !next_learner_to_go(v, rows, rows_n, &s) &&
	    !next_to_come(v, rows, rows_n, &s) && !next_to_promote(v, rows, rows_n, &s, &wait) &&
	    !wait)
		next_to_lose_its_vote(v, self, rows, rows_n, &s);
	*ret_step = s;
}

/* --- within a node --- */

struct reconcile {
	const struct loop_options *o;
	struct loop *loop;
	uint64_t version; /* of the member list in the last round */
	struct member_row *rows;
	size_t rows_n;
	uint64_t peers_ms;		   /* when to look again at links to be closed; 0: none */
	uint64_t configs[CORE_GROUPS_MAX]; /* each group's configuration index in the last round */
	/* The last logged step and refusal of each group. */
	struct reconcile_step said[CORE_GROUPS_MAX];
	enum raft_refusal refused[CORE_GROUPS_MAX];
	/* For each row that is no longer a wanted member: its link stays until then (monotonic). */
	uint64_t part_ms[MEMBER_ROWS_MAX];
};

int reconcile_new(struct reconcile **ret_reconcile, const struct loop_options *o, struct loop *loop,
		  struct err *e)
{
	struct reconcile *r = calloc(1, sizeof *r);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for the members");
	r->o = o;
	r->loop = loop;
	*ret_reconcile = r;
	return 0;
}

bool loop_in_use(struct loop *l, raft_id id)
{
	if (loop_awaits(l, id))
		return true;
	for (uint32_t g = 0; g < l->o.groups_n; g++) {
		struct core_view v;
		loop_view(l, g, &v);
		if (is_member(&v, id))
			return true;
	}
	return false;
}

/* The nodes that this one has links to: the wanted members, and those that are, or were until a
 * moment ago, in some group's configuration. Replicas are not peers. */
static uint32_t choose_peers(struct reconcile *r, uint64_t now_ms, struct conf_node *ret_nodes)
{
	uint32_t n = 0;

	r->peers_ms = 0;
	for (size_t i = 0; i < r->rows_n && n < CONF_NODES_MAX; i++) {
		const struct member_row *row = &r->rows[i];
		bool replica = row->role == MEMBER_REPLICA;
		bool out = row->role == MEMBER_REMOVED || replica;
		if (out && loop_in_use(r->loop, row->id))
			r->part_ms[i] = now_ms + PART_MS;
		bool parted = out && now_ms >= r->part_ms[i];
		if (parted && !replica)
			continue;
		if (out && !parted)
			r->peers_ms = now_ms + 500;
		struct conf_node *node = &ret_nodes[n++];
		node->id = row->id;
		/* A replica opens its links itself, but it must be listed so that faults can name
		 * it. */
		node->role = row->role == MEMBER_VOTER ? CONF_VOTER
			     : parted		       ? CONF_REPLICA
						       : CONF_LEARNER;
		memcpy(node->name, row->name, sizeof node->name);
		memcpy(node->peer, row->peer, sizeof node->peer);
		memcpy(node->rpc, row->rpc, sizeof node->rpc);
		memcpy(node->key, row->key, sizeof node->key);
	}
	return n;
}

static int set_peers(struct reconcile *r, uint64_t now_ms, struct err *e)
{
	struct conf_node *nodes = calloc(CONF_NODES_MAX, sizeof *nodes);

	if (!nodes)
		return err_set(e, ERR_NOMEM, "no memory for the members");
	uint32_t n = choose_peers(r, now_ms, nodes);
	int rc = peers_set(r->o->peers, nodes, n, e);
	free(nodes);
	return rc;
}

/* Warns when this node itself was removed, if it learns of it. */
static void tell_removed(const struct reconcile *r)
{
	for (size_t i = 0; i < r->rows_n; i++) {
		if (r->rows[i].id == r->o->conf->id && r->rows[i].role == MEMBER_REMOVED)
			log_warn("members",
				 "this node was removed from the cluster: its agent will be idle "
				 "once the other nodes reject it; its data is kept");
	}
}

int reconcile_peers(struct reconcile *r, uint64_t now_ms, struct err *e)
{
	uint64_t version = member_list_version(r->o->members);
	/* While this node asks for terms, each answer may name more voters to wait for. */
	bool due = version != r->version || (r->peers_ms != 0 && now_ms >= r->peers_ms) ||
		   loop_asking(r->loop);
	struct member_row *rows;
	size_t n;

	for (uint32_t g = 0; g < r->o->groups_n; g++) {
		struct core_view v;
		loop_view(r->loop, g, &v);
		due |= r->configs[g] != v.config_index;
		r->configs[g] = v.config_index;
	}
	if (version != r->version) {
		if (member_list_all(r->o->members, &rows, &n) < 0)
			return err_set(e, ERR_NOMEM, "no memory for the members");
		free(r->rows);
		r->rows = rows;
		r->rows_n = n;
		r->version = version;
		tell_removed(r);
	}
	return due ? set_peers(r, now_ms, e) : 0;
}

static const char *name_of(const struct reconcile *r, raft_id id, char *ret_name, size_t size)
{
	snprintf(ret_name, size, "node %u", id);
	for (size_t i = 0; i < r->rows_n; i++) {
		if (r->rows[i].id == id)
			snprintf(ret_name, size, "%s", r->rows[i].name);
	}
	return ret_name;
}

static const char *change_text(enum raft_change change)
{
	switch (change) {
	case RAFT_ADD_LEARNER:
		return "joins as a learner";
	case RAFT_PROMOTE:
		return "has caught up and becomes a voter";
	case RAFT_DEMOTE:
		return "is demoted to learner";
	case RAFT_REMOVE:
		return "leaves";
	}
	return "?";
}

static const char *refusal_text(enum raft_refusal refused)
{
	switch (refused) {
	case RAFT_REFUSED_FULL:
		return "the group has the maximum number of members";
	case RAFT_REFUSED_LAST_VOTER:
		return "no voter would remain";
	case RAFT_REFUSED_UNKNOWN:
		return "it is not a member";
	case RAFT_REFUSED_ALREADY:
		return "it already has that role";
	default:
		return NULL; /* it is only too early for the change */
	}
}

static bool same_step(const struct reconcile_step *a, const struct reconcile_step *b)
{
	return a->kind == b->kind && a->change == b->change && a->id == b->id;
}

/* Logs each step and each refusal once, however often it is tried. */
static void tell(struct reconcile *r, uint32_t g, const struct reconcile_step *s,
		 enum raft_refusal refused)
{
	char group[32], name[LINK_NAME_MAX];
	const char *why = refusal_text(refused);

	if (refused != RAFT_REFUSED_NOT && !why)
		return;
	if (same_step(s, &r->said[g]) && r->refused[g] == refused)
		return;
	r->said[g] = *s;
	r->refused[g] = refused;
	core_group_name(g, group, sizeof group);
	name_of(r, s->id, name, sizeof name);
	if (s->kind == RECONCILE_HAND_OVER)
		log_info("members",
			 "%s: handing over to %s, because this node is leaving the voters", group,
			 name);
	else if (why)
		log_warn("members", "%s: cannot change the membership of %s: %s", group, name, why);
	else
		log_info("members", "%s: %s %s", group, name, change_text(s->change));
}

static bool is_up(void *ctx, uint32_t id)
{
	return peers_up(ctx, id);
}

/* `current`: r->rows are up to date; else this node was removed, and only hands over leadership. */
static int run_group(struct reconcile *r, struct core *core, struct core_now t, uint32_t g,
		     bool current, struct err *e)
{
	enum raft_refusal refused;
	struct reconcile_step s;
	struct core_view v;
	int rc = 0;

	core_view(core, g, &v);
	if (v.role != RAFT_LEADER || !v.ready)
		return 0;
	reconcile_leave_absent(&v, r->o->conf->id, is_up, r->o->peers);
	reconcile_next(&v, r->o->conf->id, r->rows, r->rows_n, &s);
	if (!current && s.kind != RECONCILE_HAND_OVER)
		return 0;
	if (s.kind == RECONCILE_NOTHING) {
		if (v.config_index <= v.commit)
			r->said[g] = s;
		return 0;
	}
	if (s.kind == RECONCILE_HAND_OVER) {
		MARK(leader_to_go_hands_over);
		refused = handover_begin(r->loop, t, g,
					 &(struct handover_request){.kind = HANDOVER_LEAVING,
								    .to = s.id,
								    .drain_ms = LOOP_DRAIN_MAX_MS});
	} else {
		rc = core_change(core, t, g, s.change, s.id, s.close_entries, &refused, e);
	}
	if (rc == 0)
		tell(r, g, &s, refused);
	return rc;
}

/* Does this node know the newest list? If it is cut off from group 0, it would undo what the others
 * have decided since. */
static bool is_current(const struct reconcile *r)
{
	struct core_view v;

	loop_view(r->loop, META_GROUP, &v);
	return v.leader != 0 && r->o->ports.applied(r->o->ports.ctx, META_GROUP) >= v.commit;
}

/* Removal is final, so an old member list is sufficient. Group 0 may stop replicating to this node
 * before the entry that removes it has arrived; the node then gets the list from another node
 * (rejoin_learn). */
static bool was_removed(const struct reconcile *r)
{
	for (size_t i = 0; i < r->rows_n; i++) {
		if (r->rows[i].id == r->o->conf->id)
			return r->rows[i].role == MEMBER_REMOVED;
	}
	return false;
}

int reconcile_run(struct reconcile *r, struct core *core, struct core_now t, struct err *e)
{
	int rc = reconcile_peers(r, t.now_ms, e);
	bool current = is_current(r);

	if (!member_list_is_kept(r->o->members) || atomic_load(r->o->recovered) ||
	    (!current && !was_removed(r)))
		return rc;
	for (uint32_t g = 0; g < r->o->groups_n && rc == 0; g++)
		rc = run_group(r, core, t, g, current, e);
	return rc;
}
