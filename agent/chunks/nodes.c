#include "agent/chunks/nodes.h"

#include "agent/members/preferences.h"
#include "agent/request/base/service.h"
#include "common/clock.h"

#include <stdlib.h>

#define SPACE_MS 3000 /* an answer is used for so long */

/* How long a node has been away; 0: it is up. */
static uint64_t away_ms(const struct peer_state *peers, uint32_t n, uint32_t id, uint64_t uptime_ms)
{
	for (uint32_t i = 0; i < n; i++) {
		if (peers[i].id != id)
			continue;
		if (peers[i].up)
			return 0;
		return peers[i].heard_ms < uptime_ms ? peers[i].heard_ms + 1 : uptime_ms;
	}
	return uptime_ms;
}

/* Returns the node's previous entry, or a new one with no space. */
static struct decide_node known(const struct chunk_nodes *nodes, uint32_t id)
{
	for (size_t i = 0; i < nodes->n; i++) {
		if (nodes->list[i].id == id)
			return nodes->list[i];
	}
	return (struct decide_node){.id = id};
}

void chunk_nodes_look(struct chunk_nodes *nodes, struct service *service)
{
	uint64_t uptime_ms = clock_mono_ms() - service->started_ms, lost = 0;
	uint64_t limit_ms = (uint64_t)service->conf->files_away_s * 1000;
	struct peer_state peers[CONF_NODES_MAX];
	uint32_t peers_n = peers_list(service->peers, peers);
	struct chunk_nodes next = *nodes;
	struct member_row *rows;
	size_t rows_n;

	if (member_list_all(service->members, &rows, &rows_n) < 0)
		return;
	next.n = 0;
	for (size_t i = 0; i < rows_n && next.n < CONF_NODES_MAX; i++) {
		struct decide_node *node = &next.list[next.n];
		if (rows[i].role != MEMBER_VOTER && rows[i].role != MEMBER_LEARNER)
			continue;
		uint64_t ms = rows[i].id == service->conf->id
				      ? 0
				      : away_ms(peers, peers_n, rows[i].id, uptime_ms);
		*node = known(nodes, rows[i].id);
		node->state = ms == 0 ? DECIDE_UP : ms < limit_ms ? DECIDE_AWAY : DECIDE_LOST;
		struct preference preference = preferences_of(service->preferences, node->id);
		node->zone = member_zone_number(preference.zone);
		/* The hash covers the ids and zones of the members that are not lost. */
		if (node->state != DECIDE_LOST)
			lost = (lost * 1000003 + node->id) * 1000003 + node->zone;
		next.n++;
	}
	free(rows);
	next.changes += lost != nodes->lost;
	next.lost = lost;
	*nodes = next;
}

void chunk_nodes_ask_space(struct chunk_nodes *nodes, struct chunk_cluster *cluster)
{
	const struct chunk_request r = {.verb = CHUNK_SPACE};
	uint64_t now_ms = clock_mono_ms();
	struct chunk_space space;
	struct buf answer;

	if (nodes->asked_ms && now_ms - nodes->asked_ms < SPACE_MS)
		return;
	nodes->asked_ms = now_ms;
	buf_init(&answer, 1024);
	for (size_t i = 0; i < nodes->n; i++) {
		struct decide_node *node = &nodes->list[i];
		if (node->state != DECIDE_UP)
			continue;
		buf_clear(&answer);
		bool reported = chunk_cluster_ask(cluster, node->id, &r, &answer, NULL) == 0 &&
				chunk_space_decode(buf_slice(&answer), &space);
		node->free_bytes = reported ? space.free_bytes : 0;
		node->room_bytes =
			reported ? space.free_bytes + space.chunk_bytes + space.trash_bytes : 0;
	}
	buf_done(&answer);
}
