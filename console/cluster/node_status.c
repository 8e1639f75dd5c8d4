#include "console/cluster/node_status.h"

#include <stdio.h>
#include <string.h>

const char *group_label(unsigned group, char *ret_label, size_t size)
{
	if (group)
		snprintf(ret_label, size, "shard-%u", group);
	else
		snprintf(ret_label, size, "meta");
	return ret_label;
}

const char *role_name(enum role role)
{
	static const char *const names[] = {"-",      "follower", "candidate",
					    "leader", "learner",  "replica"};

	return names[role];
}

static uint8_t role_of(const char *name)
{
	for (int role = ROLE_FOLLOWER; role <= ROLE_REPLICA; role++) {
		if (strcmp(name, role_name((enum role)role)) == 0)
			return (uint8_t)role;
	}
	return ROLE_NONE;
}

static void take_groups(struct node_status *s, const json_t *groups)
{
	uint32_t n = 0;

	if (!json_is_array(groups))
		return;
	for (size_t i = 0; i < json_array_size(groups) && n < STATUS_GROUPS_MAX; i++) {
		const json_t *at = json_array_get(groups, i);
		uint32_t group = json_field_count32(at, "group");
		/* Groups come in ascending order. Anything else is not a valid status. */
		if (group >= STATUS_GROUPS_MAX || (n && group <= s->groups[n - 1].group))
			continue;
		s->groups[n++] = (struct group_status){
			.group = (uint16_t)group,
			.role = role_of(json_field_text(at, "role")),
			.leader = json_field_count32(at, "leader_id"),
			.term = json_field_count(at, "term"),
			.first = json_field_count(at, "first_index"),
			.last = json_field_count(at, "last_index"),
			.synced = json_field_count(at, "synced"),
			.committed = json_field_count(at, "committed"),
			.applied = json_field_count(at, "applied"),
			.snapshot = json_field_count(at, "snapshot_index"),
			.lag_entries = json_field_count(at, "lag_entries"),
			.lag_ms = json_field_real(at, "lag_ms"),
		};
	}
	s->groups_n = n;
}

/* Returns the link to the peer, inserted in order if necessary; NULL: no valid peer, or too
 * many. */
static struct link_status *link_to(struct node_status *s, uint32_t peer)
{
	uint32_t i = s->links_n;

	while (i > 0 && s->links[i - 1].peer > peer)
		i--;
	if (i > 0 && s->links[i - 1].peer == peer)
		return &s->links[i - 1];
	if (peer == 0 || s->links_n == CONF_NODES_MAX)
		return NULL;
	memmove(&s->links[i + 1], &s->links[i], (s->links_n - i) * sizeof s->links[0]);
	s->links_n++;
	s->links[i] = (struct link_status){.peer = peer, .rtt_us = -1, .heard_ms = -1};
	return &s->links[i];
}

static int64_t known(const json_t *object, const char *key)
{
	return json_is_integer(json_object_get(object, key)) ? json_field_int(object, key) : -1;
}

static void take_peers(struct node_status *s, const json_t *peers)
{
	struct link_status before[CONF_NODES_MAX];
	uint32_t n = s->links_n;

	if (!json_is_array(peers))
		return;
	memcpy(before, s->links, n * sizeof before[0]);
	s->links_n = 0;
	for (size_t i = 0; i < json_array_size(peers); i++) {
		const json_t *at = json_array_get(peers, i);
		struct link_status *link = link_to(s, json_field_count32(at, "id"));
		if (!link)
			continue;
		link->up = json_is_true(json_object_get(at, "up"));
		link->rtt_us = known(at, "rtt_us");
		link->heard_ms = known(at, "heard_ms");
		link->queued_bytes = json_field_count(at, "queued_bytes");
	}
	/* Cuts are reported separately from peers, so those known before are kept. */
	for (uint32_t i = 0; i < n; i++) {
		struct link_status *link =
			before[i].cut_in || before[i].cut_out ? link_to(s, before[i].peer) : NULL;
		if (!link)
			continue;
		link->cut_in = before[i].cut_in;
		link->cut_out = before[i].cut_out;
		link->fault_left_ms = before[i].fault_left_ms;
	}
}

static void take_fault(struct node_status *s, const json_t *fault)
{
	const char *text = json_field_text(fault, "text");

	if (s->faults_n == STATUS_FAULTS_MAX)
		return;
	struct fault_status *f = &s->faults[s->faults_n++];
	*f = (struct fault_status){.peer = json_field_count32(fault, "peer_id"),
				   .left_ms = json_field_count32(fault, "left_ms")};
	snprintf(f->text, sizeof f->text, "%s", text[0] ? text : json_field_text(fault, "kind"));
}

static void take_faults(struct node_status *s, const json_t *faults)
{
	if (!json_is_array(faults))
		return;
	for (uint32_t i = 0; i < s->links_n; i++) {
		s->links[i].cut_in = s->links[i].cut_out = false;
		s->links[i].fault_left_ms = 0;
	}
	s->faults_n = 0;
	for (size_t i = 0; i < json_array_size(faults); i++) {
		const json_t *at = json_array_get(faults, i);
		const char *ways = json_field_text(at, "direction");
		bool is_cut = strcmp(json_field_text(at, "kind"), "cut") == 0;
		struct link_status *link =
			is_cut ? link_to(s, json_field_count32(at, "peer_id")) : NULL;
		if (!is_cut)
			take_fault(s, at);
		if (!link)
			continue;
		link->cut_in |= strcmp(ways, "out") != 0;
		link->cut_out |= strcmp(ways, "in") != 0;
		if (json_field_count32(at, "left_ms") > link->fault_left_ms)
			link->fault_left_ms = json_field_count32(at, "left_ms");
	}
}

const struct group_status *group_status_find(const struct group_status *groups, uint32_t n,
					     unsigned group)
{
	for (uint32_t i = 0; i < n; i++) {
		if (groups[i].group == group)
			return &groups[i];
	}
	return NULL;
}

void node_status_take(struct node_status *s, const json_t *status)
{
	const json_t *replication = json_object_get(status, "replication");
	const json_t *problems = json_object_get(status, "problems");
	const json_t *files = json_object_get(status, "files");
	const json_t *log = json_object_get(status, "log");
	const char *sync_state = json_field_text(replication, "state");

	if (!sync_state[0])
		sync_state = json_field_text(status, "sync_state");
	if (sync_state[0])
		snprintf(s->sync_state, sizeof s->sync_state, "%s", sync_state);
	if (json_is_object(replication)) {
		s->source = json_field_count32(replication, "source_id");
		s->retries = json_field_count32(replication, "retries");
		snprintf(s->error, sizeof s->error, "%s", json_field_text(replication, "error"));
	}
	if (log) {
		s->has_no_room = json_is_false(json_object_get(log, "room"));
		s->sync_p50_us = json_field_count32(log, "sync_us_p50");
	}
	if (problems)
		s->problems = json_array_size(problems) ? problems : NULL;
	/* Keep the old object if it is equal, as it mostly is, so that samples can share it. */
	if (json_is_object(files) && !json_equal(files, s->files))
		s->files = files;
	take_groups(s, json_object_get(status, "groups"));
	take_peers(s, json_object_get(status, "peers"));
	take_faults(s, json_object_get(status, "faults"));
}

void group_status_late(struct group_status *g, uint64_t lag_entries, double lag_ms)
{
	if (lag_ms < STATUS_LATE_MS)
		return;
	if (lag_entries > g->lag_entries)
		g->lag_entries = lag_entries;
	if (lag_ms > g->lag_ms)
		g->lag_ms = lag_ms;
}
