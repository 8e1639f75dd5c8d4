#include "agent/request/local_node.h"

#include "agent/request/base/service.h"
#include "agent/request/offline/offline.h"
#include "agent/request/report/status.h"
#include "common/clock.h"

#include <stdio.h>
#include <stdlib.h>

static bool reported_recently(struct service *svc, uint32_t id, struct neighbour *ret_member)
{
	struct neighbour others[NEIGHBOURS_MAX];
	size_t others_n = neighbours_list(svc->neighbours, others);

	for (size_t i = 0; i < others_n; i++) {
		if (others[i].id == id) {
			*ret_member = others[i];
			return true;
		}
	}
	return false;
}

void local_health(struct service *svc, struct local_health *h)
{
	struct neighbour reported;
	struct member_row *rows;
	size_t rows_n;

	*h = (struct local_health){.groups = svc->groups_n,
				   .uptime_ms = clock_mono_ms() - svc->started_ms};
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct core_view v;
		service_view(svc, g, &v);
		h->leaders[g] = v.leader;
		h->groups_led += v.leader != 0;
	}
	if (member_list_all(svc->members, &rows, &rows_n) < 0)
		return;
	for (size_t i = 0; i < rows_n && h->nodes_n < CLIENT_NODES_MAX; i++) {
		if (rows[i].role == MEMBER_REMOVED)
			continue;
		bool replica = rows[i].role == MEMBER_REPLICA;
		/* A replica is linked only to its source, but also polls the other members. */
		bool up = rows[i].id == svc->conf->id || peers_up(svc->peers, rows[i].id) ||
			  (svc->replica && reported_recently(svc, rows[i].id, &reported));
		h->nodes[h->nodes_n].id = rows[i].id;
		h->nodes[h->nodes_n].up = up;
		h->nodes[h->nodes_n].replica = replica;
		snprintf(h->nodes[h->nodes_n++].name, LINK_NAME_MAX, "%s", rows[i].name);
		h->missing_n += !up && !replica;
	}
	free(rows);
}

bool local_member(struct service *svc, uint32_t id, struct neighbour *ret_member)
{
	struct buf b;

	if (id != svc->conf->id)
		return reported_recently(svc, id, ret_member);
	buf_init(&b, 4u << 20);
	status_json(svc, STATUS_ALL, &b);
	json_t *own = json_loadb((const char *)b.data, b.len, 0, NULL);
	buf_done(&b);
	*ret_member = (struct neighbour){.id = id};
	neighbour_read(own, ret_member);
	json_decref(own);
	return own != NULL;
}

bool local_is_offline(struct service *svc, struct slice namespace)
{
	return offline_serves(svc->offline, namespace);
}
