/* Checks which changes of the members are possible: see member.h. */
#include "agent/consensus/reconcile.h"
#include "agent/request/admin/member.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static enum member_verdict no(struct err *e, int code, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

static enum member_verdict no(struct err *e, int code, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	err_set(e, code, "%s", text);
	return MEMBER_NOT;
}

static const struct member_row *find(const struct member_view *v, uint32_t id)
{
	for (size_t i = 0; i < v->rows_n; i++) {
		if (v->rows[i].id == id)
			return &v->rows[i];
	}
	return NULL;
}

/* Is no change in progress in any group, except one of the node `id`? */
static bool is_settled(const struct member_view *v, uint32_t id, struct err *e)
{
	for (uint32_t g = 0; g < v->groups_n; g++) {
		char group[32];
		raft_id other;
		core_group_name(g, group, sizeof group);
		if (reconcile_settled(&v->groups[g], v->rows, v->rows_n, id, &other))
			continue;
		const struct member_row *row = find(v, other);
		if (!v->kept && other != 0)
			no(e, ERR_REFUSED,
			   "the members of %s differ from this node's agent.ini (node %u); correct "
			   "its [peer] sections, restart the node and try again",
			   group, other);
		else if (other == 0)
			no(e, ERR_BUSY,
			   "a membership change is in progress: %s has not committed it yet; try "
			   "again",
			   group);
		else
			no(e, ERR_REFUSED,
			   "a membership change is in progress: %s %s %s; wait for it to finish "
			   "(drover member list) or undo it (drover member remove %s)",
			   group,
			   row && row->role == MEMBER_REMOVED ? "is still removing"
							      : "is still adding",
			   row ? row->name : "a removed node", row ? row->name : "NODE");
		return false;
	}
	return true;
}

/* Would enough voters be connected to commit? `role` is the new role of `id`. A new voter gets its
 * vote only once it has caught up, so it counts as connected. */
static bool has_quorum(const struct member_view *v, uint32_t id, enum member_role role,
		       struct err *e)
{
	unsigned voters = role == MEMBER_VOTER, up = voters;
	char down[256] = "";
	size_t n = 0;

	for (size_t i = 0; i < v->rows_n; i++) {
		const struct member_row *row = &v->rows[i];
		if (row->role != MEMBER_VOTER || row->id == id)
			continue;
		voters++;
		if (row->id == v->self || v->up(v->ctx, row->id))
			up++;
		else if (n < sizeof down)
			n += (size_t)snprintf(down + n, sizeof down - n, "%s%s", n ? ", " : "",
					      row->name);
	}
	if (voters == 0) {
		no(e, ERR_REFUSED, "it is the last voter, and the cluster needs at least one");
		return false;
	}
	if (up >= voters / 2 + 1)
		return true;
	no(e, ERR_REFUSED,
	   "there would be no quorum: of the resulting %u voters, %u must respond, but %s %s not; "
	   "bring %s back first",
	   voters, voters / 2 + 1, down, strchr(down, ',') ? "do" : "does",
	   strchr(down, ',') ? "them" : "it");
	return false;
}

static bool address_is_free(const struct member_view *v, const struct member_request *r,
			    struct err *e)
{
	for (size_t i = 0; i < v->rows_n; i++) {
		const struct member_row *row = &v->rows[i];
		const char *used = NULL;
		if (row->id == r->id || row->role == MEMBER_REMOVED)
			continue;
		if (strcmp(row->peer, r->peer) == 0 || strcmp(row->rpc, r->peer) == 0)
			used = r->peer;
		else if (strcmp(row->peer, r->rpc) == 0 || strcmp(row->rpc, r->rpc) == 0)
			used = r->rpc;
		if (used) {
			no(e, ERR_REFUSED, "the address %s is used by %s", used, row->name);
			return false;
		}
	}
	return true;
}

static enum member_verdict check_identity(const struct member_view *v,
					  const struct member_request *r, struct err *e)
{
	for (size_t i = 0; i < v->rows_n; i++) {
		const struct member_row *row = &v->rows[i];
		bool removed = row->role == MEMBER_REMOVED;
		if (memcmp(row->key, r->key, sizeof row->key) == 0)
			return no(e, ERR_REFUSED,
				  removed ? "its key belonged to the removed node %s; add it as a "
					    "new node, with an empty directory and a new key"
					  : "its key is used by %s",
				  row->name);
		if (row->id == r->id)
			return no(e, ERR_REFUSED, "the id %u %s used by %s; ids cannot be reused",
				  r->id, removed ? "was" : "is", row->name);
		if (strcasecmp(row->name, r->name) == 0)
			return no(e, ERR_REFUSED,
				  "the name %s %s used by node %u; choose another, names cannot be "
				  "reused",
				  row->name, removed ? "was" : "is", row->id);
	}
	return MEMBER_GO;
}

static bool has_room(const struct member_view *v, enum conf_role role, struct err *e)
{
	unsigned members = 0, nodes = 0;

	for (size_t i = 0; i < v->rows_n; i++) {
		nodes += v->rows[i].role != MEMBER_REMOVED;
		members += v->rows[i].role == MEMBER_VOTER || v->rows[i].role == MEMBER_LEARNER;
	}
	if (role != CONF_REPLICA && members >= RAFT_PEERS_MAX)
		no(e, ERR_REFUSED,
		   "the cluster is at its limit of %u voters and learners; remove one first, or "
		   "add a replica",
		   members);
	else if (nodes >= CONF_NODES_MAX)
		no(e, ERR_REFUSED, "the cluster is at its limit of %u nodes", nodes);
	else if (v->rows_n >= MEMBER_ROWS_MAX)
		no(e, ERR_REFUSED, "the cluster is at its limit of %zu past and present members",
		   v->rows_n);
	else
		return true;
	return false;
}

static enum member_verdict check_add(const struct member_view *v, struct member_request *r,
				     struct err *e)
{
	uint32_t highest = 0;

	for (size_t i = 0; i < v->rows_n; i++) {
		const struct member_row *row = &v->rows[i];
		/* The request was repeated because the answer was lost. */
		if (memcmp(row->key, r->key, sizeof row->key) == 0 && row->role != MEMBER_REMOVED &&
		    strcmp(row->peer, r->peer) == 0 &&
		    (!r->name[0] || strcasecmp(row->name, r->name) == 0)) {
			r->id = row->id;
			r->role = (enum conf_role)row->role;
			snprintf(r->name, sizeof r->name, "%s", row->name);
			return MEMBER_DONE_ALREADY;
		}
		highest = row->id > highest ? row->id : highest;
	}
	if (r->id == 0)
		r->id = highest + 1;
	if (r->id > UINT16_MAX)
		return no(e, ERR_REFUSED, "all ids up to %d have been used", UINT16_MAX);
	if (!r->name[0])
		snprintf(r->name, sizeof r->name, "n%u", r->id);
	if (check_identity(v, r, e) != MEMBER_GO || !address_is_free(v, r, e) ||
	    !has_room(v, r->role, e) || !is_settled(v, 0, e))
		return MEMBER_NOT;
	if (r->role == CONF_VOTER && !has_quorum(v, r->id, MEMBER_VOTER, e))
		return MEMBER_NOT;
	return MEMBER_GO;
}

static enum member_verdict check_role(const struct member_view *v, const struct member_row *row,
				      enum member_role role, struct err *e)
{
	if (row->role == role)
		return MEMBER_DONE_ALREADY;
	if (row->role == MEMBER_REMOVED)
		return no(e, ERR_REFUSED,
			  "%s was removed; add it as a new node (drover member add)", row->name);
	if (row->role == MEMBER_REPLICA && role != MEMBER_REMOVED)
		return no(e, ERR_REFUSED,
			  "%s is a replica and does not take part in consensus; add another node "
			  "as a member",
			  row->name);
	if (!is_settled(v, row->id, e))
		return MEMBER_NOT;
	if ((row->role == MEMBER_VOTER || role == MEMBER_VOTER) && !has_quorum(v, row->id, role, e))
		return MEMBER_NOT;
	return MEMBER_GO;
}

/* Every other node must be connected. One that is away would refuse links with the new key when it
 * returns, and could not learn of it if only the node with that key could send it. The requester
 * can try again later. */
static enum member_verdict check_key(const struct member_view *v, const struct member_row *row,
				     const struct member_request *r, struct err *e)
{
	if (row->role == MEMBER_REMOVED)
		return no(e, ERR_REFUSED, "%s was removed", row->name);
	if (memcmp(row->key, r->key, sizeof row->key) == 0)
		return MEMBER_DONE_ALREADY;
	for (size_t i = 0; i < v->rows_n; i++) {
		const struct member_row *other = &v->rows[i];
		if (memcmp(other->key, r->key, sizeof other->key) == 0)
			return no(e, ERR_REFUSED, "this key is used by %s", other->name);
		if (other->role != MEMBER_REMOVED && other->role != MEMBER_REPLICA &&
		    other->id != v->self && !v->up(v->ctx, other->id))
			return no(e, ERR_UNREACHABLE,
				  "%s is not responding and would miss the new key; start it first",
				  other->name);
	}
	return MEMBER_GO;
}

enum member_verdict member_check(const struct member_view *v, struct member_request *r,
				 struct err *e)
{
	const struct member_row *row;
	enum member_verdict verdict = MEMBER_NOT;

	if (r->op == MEMBER_ADD)
		return check_add(v, r, e);
	row = find(v, r->id);
	if (!row)
		return no(e, ERR_NOT_FOUND, "there is no node %u (drover member list)", r->id);
	snprintf(r->name, sizeof r->name, "%s", row->name);
	switch (r->op) {
	case MEMBER_PROMOTE:
		return check_role(v, row, MEMBER_VOTER, e);
	case MEMBER_DEMOTE:
		return check_role(v, row, MEMBER_LEARNER, e);
	case MEMBER_REMOVE:
		return check_role(v, row, MEMBER_REMOVED, e);
	case MEMBER_ADDRESS:
		if (row->role == MEMBER_REMOVED)
			return no(e, ERR_REFUSED, "%s was removed", row->name);
		if (strcmp(row->peer, r->peer) == 0 && strcmp(row->rpc, r->rpc) == 0)
			return MEMBER_DONE_ALREADY;
		if (address_is_free(v, r, e))
			verdict = MEMBER_GO;
		return verdict;
	case MEMBER_KEY:
		return check_key(v, row, r, e);
	default:
		return no(e, ERR_UNSUPPORTED, "unknown kind of membership change");
	}
}
