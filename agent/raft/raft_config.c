#include "agent/raft/raft_config.h"

#include "agent/raft/peer.h"
#include "agent/raft/quorum.h"
#include "common/mark.h"

#include <assert.h>
#include <string.h>

#define PAST_MAX (RAFT_CONFIGS_MAX - 1)

static const struct raft_member *member_find(const struct raft_config *config, raft_id id)
{
	for (unsigned i = 0; i < config->n; i++)
		if (config->members[i].id == id)
			return &config->members[i];
	return NULL;
}

static bool votes_in(const struct raft_config *config, raft_id id)
{
	const struct raft_member *m = member_find(config, id);

	return m && m->role == RAFT_VOTER;
}

bool raft_config_sound(const struct raft_config *config)
{
	unsigned voters = 0;

	if (config->n == 0 || config->n > RAFT_PEERS_MAX)
		return false;
	for (unsigned i = 0; i < config->n; i++) {
		const struct raft_member *m = &config->members[i];

		if (m->id == 0 || (m->role != RAFT_VOTER && m->role != RAFT_LEARNER))
			return false;
		if (member_find(config, m->id) != m)
			return false;
		voters += m->role == RAFT_VOTER;
	}
	return voters > 0;
}

bool raft_config_all_sound(const struct raft_config *configs, size_t n, uint64_t first,
			   uint64_t last)
{
	for (size_t i = 0; i < n; i++) {
		if (!raft_config_sound(&configs[i]))
			return false;
		if (configs[i].index < first || configs[i].index > last)
			return false;
		first = configs[i].index + 1;
	}
	return true;
}

/* Puts another configuration into force; keeps the peer state of members that stay. */
static void take(struct raft *r, const struct raft_config *config, uint64_t now_ms)
{
	struct raft_peer before[RAFT_PEERS_MAX];
	unsigned before_n = r->config.n;

	memcpy(before, r->peers, before_n * sizeof(before[0]));
	r->config = *config;
	r->config_changes++;
	for (unsigned i = 0; i < config->n; i++) {
		struct raft_peer *p = &r->peers[i];
		raft_id id = config->members[i].id;
		unsigned at = 0;

		while (at < before_n && before[at].id != id)
			at++;
		if (at < before_n) {
			*p = before[at];
			continue;
		}
		memset(p, 0, sizeof(*p));
		p->id = id;
		if (r->role == RAFT_LEADER) {
			raft_peer_begin(r, p, now_ms);
			raft_peer_forget(r, p);
			p->heartbeat_due = true; /* to learn how far its log is */
		}
	}
}

bool raft_config_restore(struct raft *r, const struct raft_restore *from)
{
	if (!raft_config_all_sound(&from->config, 1, 0, from->snapshot_index))
		return false;
	if (!raft_config_all_sound(from->configs, from->configs_n, from->snapshot_index + 1,
				   from->last_index))
		return false;
	take(r, &from->config, 0);
	for (size_t i = 0; i < from->configs_n; i++)
		raft_config_append(r, &from->configs[i], 0);
	return true;
}

void raft_config_append(struct raft *r, const struct raft_config *config, uint64_t now_ms)
{
	assert(config->index > r->config.index);
	if (r->past_n == PAST_MAX) {
		MARK(configuration_forgotten);
		memmove(r->past, r->past + 1, (PAST_MAX - 1) * sizeof(r->past[0]));
		r->past_n--;
	}
	r->past[r->past_n++] = r->config;
	take(r, config, now_ms);
}

void raft_config_rollback(struct raft *r, uint64_t now_ms)
{
	if (r->config.index <= r->log.last)
		return;
	MARK(configuration_rolled_back);
	assert(r->past_n > 0 && r->past[r->past_n - 1].index <= r->log.last);
	take(r, &r->past[--r->past_n], now_ms);
}

void raft_config_reset(struct raft *r, const struct raft_config *config, uint64_t now_ms)
{
	r->past_n = 0;
	take(r, config, now_ms);
}

uint64_t raft_config_settled(const struct raft *r)
{
	return r->past_n > 0 ? r->past[r->past_n - 1].index : 0;
}

bool raft_config_may_lead(const struct raft *r)
{
	if (votes_in(&r->config, r->options.id))
		return true;
	/* There is an earlier configuration, because the log's first one is committed. */
	return r->config.index > r->commit && votes_in(&r->past[r->past_n - 1], r->options.id);
}

const struct raft_config *raft_config_in_force(const struct raft *r)
{
	return &r->config;
}

/* Returns the configuration if it is known to be committed: it came from the log or a snapshot, or
 * is the founding one. But a node that is to be added may have started with any configuration that
 * it was told, which does not include it. */
static const struct raft_config *if_committed(const struct raft *r, const struct raft_config *c)
{
	if (c->index > 0 || member_find(c, r->options.id))
		return c;
	MARK(snapshot_of_what_a_joiner_was_told);
	return NULL;
}

const struct raft_config *raft_config_at(const struct raft *r, uint64_t index)
{
	if (index > r->commit)
		return NULL;
	if (r->config.index <= index)
		return if_committed(r, &r->config);
	for (unsigned i = r->past_n; i > 0; i--)
		if (r->past[i - 1].index <= index) {
			MARK(snapshot_of_an_older_configuration);
			return if_committed(r, &r->past[i - 1]);
		}
	return NULL;
}

static enum raft_refusal add_learner(struct raft_config *c, raft_id id)
{
	if (member_find(c, id))
		return RAFT_REFUSED_ALREADY;
	if (c->n == RAFT_PEERS_MAX)
		return RAFT_REFUSED_FULL;
	c->members[c->n++] = (struct raft_member){.id = id, .role = RAFT_LEARNER};
	return RAFT_REFUSED_NOT;
}

static enum raft_refusal promote(const struct raft *r, struct raft_config *c, unsigned at,
				 uint64_t close_entries)
{
	if (c->members[at].role == RAFT_VOTER)
		return RAFT_REFUSED_ALREADY;
	/* 4.2.1: a voter that is far behind would delay commits. */
	if (r->log.last - r->peers[at].match > close_entries) {
		MARK(promotion_too_early);
		return RAFT_REFUSED_BEHIND;
	}
	c->members[at].role = RAFT_VOTER;
	return RAFT_REFUSED_NOT;
}

static enum raft_refusal take_vote(const struct raft *r, struct raft_config *c, unsigned at,
				   enum raft_change change)
{
	bool voter = c->members[at].role == RAFT_VOTER;

	if (change == RAFT_DEMOTE && !voter)
		return RAFT_REFUSED_ALREADY;
	if (voter && raft_voters(r) == 1)
		return RAFT_REFUSED_LAST_VOTER;
	if (change == RAFT_DEMOTE) {
		c->members[at].role = RAFT_LEARNER;
		return RAFT_REFUSED_NOT;
	}
	c->n--;
	memmove(&c->members[at], &c->members[at + 1], (c->n - at) * sizeof(c->members[0]));
	return RAFT_REFUSED_NOT;
}

enum raft_refusal raft_config_change(const struct raft *r, const struct raft_event *ev,
				     struct raft_config *ret_config)
{
	struct raft_config c = r->config;
	const struct raft_member *m = member_find(&c, ev->peer);
	enum raft_refusal refused;

	if (!raft_ready(r)) {
		MARK(change_before_an_own_commit);
		return RAFT_REFUSED_NOT_READY;
	}
	if (r->config.index > r->commit) {
		MARK(change_during_a_change);
		return RAFT_REFUSED_CHANGING;
	}
	if (ev->change == RAFT_ADD_LEARNER ? ev->peer == 0 || ev->peer > UINT16_MAX : !m)
		return RAFT_REFUSED_UNKNOWN;
	if (ev->change == RAFT_ADD_LEARNER)
		refused = add_learner(&c, ev->peer);
	else if (ev->change == RAFT_PROMOTE)
		refused = promote(r, &c, (unsigned)(m - c.members), ev->close_entries);
	else
		refused = take_vote(r, &c, (unsigned)(m - c.members), ev->change);
	if (refused == RAFT_REFUSED_NOT)
		*ret_config = c;
	return refused;
}
