#include "agent/consensus/elections.h"

#include "agent/base/event_log.h"
#include "agent/base/pauses.h"
#include "common/clock.h"

#include <stdio.h>
#include <string.h>

#define WHY_BYTES 400

struct named {
	char text[LINK_NAME_MAX + 16];
};

static struct named name_of(const struct loop_options *o, raft_id id)
{
	struct member_row row;
	struct named name;

	if (member_list_find(o->members, id, &row))
		snprintf(name.text, sizeof name.text, "%s", row.name);
	else
		snprintf(name.text, sizeof name.text, "node %u", id);
	return name;
}

static bool find_peer(const struct loop_options *o, raft_id id, struct peer_state *ret_state)
{
	struct peer_state peers[CONF_NODES_MAX];
	uint32_t count = peers_list(o->peers, peers);

	for (uint32_t i = 0; i < count; i++) {
		if (peers[i].id == id) {
			*ret_state = peers[i];
			return true;
		}
	}
	return false;
}

bool election_is_silent(const struct loop_options *o, raft_id id)
{
	struct peer_state s;

	return find_peer(o, id, &s) && s.heard_ms >= o->conf->election_ms / 2;
}

/* --- the old leader --- */

static void put_handing_why(const struct loop_options *o, const struct election *e, char *why,
			    size_t size)
{
	if (atomic_load(o->stopping))
		snprintf(why, size, "this node is stopping");
	else if (e->why[0])
		snprintf(why, size, "%s", e->why);
	else
		snprintf(why, size, "this node can no longer lead, or is no longer a voter");
}

void election_handing(const struct loop_options *o, uint32_t group, struct election *e,
		      const struct raft_message *m)
{
	char name[32], why[WHY_BYTES];

	/* This is called with each heartbeat until the other has started its campaign. */
	if (e->handing_to == m->to && e->handing_term == m->term)
		return;
	e->handing_to = m->to;
	e->handing_term = m->term;
	put_handing_why(o, e, why, sizeof why);
	event_log(LOG_INFO, EVENT_OF(LEAD_ENDED), EVENT_LINE_HANDOVER "%s: %s", o->conf->name,
		  core_group_name(group, name, sizeof name), name_of(o, m->to).text, why);
}

/* "n2, n3" */
static void put_silent(const struct loop_options *o, char *ret_names, size_t size)
{
	struct peer_state peers[CONF_NODES_MAX];
	uint32_t count = peers_list(o->peers, peers);
	size_t at = 0;

	ret_names[0] = 0;
	for (uint32_t i = 0; i < count && at < size; i++) {
		if (peers[i].heard_ms >= o->conf->election_ms / 2)
			at += (size_t)snprintf(ret_names + at, size - at, "%s%s", at ? ", " : "",
					       name_of(o, peers[i].id).text);
	}
}

static void tell_end_of_lead(const struct loop_options *o, const char *group,
			     const struct election *e, uint64_t term)
{
	char why[WHY_BYTES], silent[WHY_BYTES / 2];

	if (e->handing_to && e->handing_term == e->term)
		return;
	put_silent(o, silent, sizeof silent);
	if (pause_was_just_now())
		snprintf(why, sizeof why, "its process was paused for too long");
	else if (term > e->term)
		snprintf(why, sizeof why, "the other nodes started term %llu without it",
			 (unsigned long long)term);
	else
		snprintf(why, sizeof why, "it heard no majority of the voters%s%s",
			 silent[0] ? "; unreachable: " : "", silent);
	event_log(LOG_WARN, EVENT_OF(LEAD_ENDED), EVENT_LINE_LEAD_LOST "%s", o->conf->name, group,
		  why);
}

/* --- the new leader --- */

/* Look now: a leader that was only paused may be heard again later. */
static void look_at_leader(const struct loop_options *o, struct election *e)
{
	struct peer_state s;

	e->since_ms = clock_mono_ms();
	e->silent_ms = 0;
	e->end = PEER_END_NOT;
	if (e->led_by && find_peer(o, e->led_by, &s)) {
		e->silent_ms = s.heard_ms != UINT64_MAX ? s.heard_ms : 0;
		e->end = s.end;
	}
}

static enum election_cause cause_of(const struct loop_options *o, const struct election *e,
				    uint64_t term)
{
	struct peer_state now;
	enum peer_end end = e->end;

	if (e->handed_by && e->handed_term + 1 == term)
		return ELECTION_HANDED_OVER;
	if (e->led_by == 0 || e->led_by == o->conf->id)
		return e->led_by ? ELECTION_REELECTED : ELECTION_UNKNOWN;
	/* Prefer the link's current state: a closed connection is retried at once, and the result
	 * shows better whether the process or the host is gone. */
	if (find_peer(o, e->led_by, &now) && now.end != PEER_END_NOT)
		end = now.end;
	if (end == PEER_END_CLOSED || end == PEER_END_REFUSED)
		return ELECTION_KILLED;
	if (end == PEER_END_UNREACHABLE)
		return ELECTION_HOST_LOST;
	return e->silent_ms >= o->conf->election_ms / 2 ? ELECTION_SILENT : ELECTION_STEPPED_DOWN;
}

static void log_election(const struct loop_options *o, const struct election *e,
			 struct node_event l)
{
	bool handed = l.cause == ELECTION_HANDED_OVER;
	bool usual = handed || l.cause == ELECTION_UNKNOWN || l.cause == ELECTION_LONG_WAIT;
	double silent_s = (double)(e->silent_ms + clock_mono_ms() - e->since_ms) / 1e3;
	struct buf text;

	l.kind = LOGGED_ELECTION;
	if (l.cause != ELECTION_UNKNOWN)
		snprintf(l.member, sizeof l.member, "%s",
			 name_of(o, handed ? e->handed_by : e->led_by).text);
	buf_init(&text, 2 * WHY_BYTES);
	event_line_print_election(&l, o->conf->name, silent_s, e->led_by, &text);
	event_log(usual ? LOG_INFO : LOG_WARN, &l, "%s", buf_str(&text));
	buf_done(&text);
}

static void tell_lead(const struct loop_options *o, uint32_t group, const struct election *e,
		      uint64_t term)
{
	struct node_event l = {.group = group, .term = term, .cause = cause_of(o, e, term)};

	/* A leader steps down one election timeout after it last heard a majority. */
	if (e->led_by)
		l.lasted_ms = pace_silent_ms(o->pace, group) +
			      (e->led_by == o->conf->id ? o->conf->election_ms : 0);
	log_election(o, e, l);
}

/* A new leader that was down itself cannot know how long the outage was. */
static void tell_long_wait(const struct loop_options *o, uint32_t group, const struct election *e,
			   uint64_t term)
{
	struct node_event l = {.group = group, .term = term, .cause = ELECTION_LONG_WAIT};

	l.lasted_ms = clock_mono_ms() - e->leaderless_ms;
	if (e->leaderless_ms && l.lasted_ms > 4ull * o->conf->election_ms)
		log_election(o, e, l);
}

void election_handed(struct election *e, const struct raft_message *m)
{
	e->handed_by = m->from;
	e->handed_term = m->term;
}

raft_id election_changed(const struct loop_options *o, uint32_t group, struct election *e,
			 enum raft_role role, uint64_t term, raft_id leader)
{
	raft_id before = e->led_by;
	char name[32];

	core_group_name(group, name, sizeof name);
	if (e->role == RAFT_LEADER && role != RAFT_LEADER) {
		pace_observe(o->pace, group, e->term, 0); /* the time without a leader begins now */
		tell_end_of_lead(o, name, e, term);
	}
	if (e->role == RAFT_FOLLOWER && role != RAFT_FOLLOWER && role != RAFT_LEADER)
		look_at_leader(o, e);
	if (role == RAFT_LEADER && e->role != RAFT_LEADER)
		tell_lead(o, group, e, term);
	if (leader && role != RAFT_LEADER)
		tell_long_wait(o, group, e, term);
	if (leader)
		e->leaderless_ms = 0;
	else if (before && !e->leaderless_ms)
		e->leaderless_ms = clock_mono_ms() - pace_silent_ms(o->pace, group);
	e->role = role;
	e->term = term;
	if (leader == 0 || leader == before)
		return 0;
	e->led_by = leader;
	return before;
}
