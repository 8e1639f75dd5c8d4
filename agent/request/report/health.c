#include "agent/request/report/health.h"

#include "agent/request/base/neighbours.h"
#include "agent/request/base/service.h"
#include "agent/request/offline/offline.h"
#include "agent/request/report/lag.h"

#include <stdlib.h>

static enum problem_grade worst_of(struct service *svc)
{
	struct problem *list = calloc(PROBLEMS_MAX, sizeof *list);
	enum problem_grade worst = PROBLEM_NOTE;

	/* The most severe problem comes first. */
	if (list && problems_list(svc->problems, list) > 0)
		worst = problem_grade(list[0].kind);
	free(list);
	return worst;
}

static bool is_known_full(const struct neighbour *others, size_t others_n, uint32_t id)
{
	for (size_t i = 0; i < others_n; i++) {
		if (others[i].id == id)
			return others[i].disk_full;
	}
	return false;
}

/* This node is stopped only by a full disk, and all others are stopped too: no node accepts writes,
 * and there is no better node for reads. What is known of the others can be missing or a few
 * seconds old, as after a partition, so the leaders must have reported full disks themselves. */
static bool is_read_only(struct service *svc, const struct neighbour *others, size_t others_n)
{
	struct problem *list = calloc(PROBLEMS_MAX, sizeof *list);
	size_t count = list ? problems_list(svc->problems, list) : 0;
	bool full = count > 0;

	for (size_t i = 0; i < count && problem_grade(list[i].kind) == PROBLEM_STOPS; i++)
		full &= list[i].kind == PROBLEM_DISK_FULL;
	for (size_t i = 0; i < others_n; i++)
		full &= others[i].stops > 0;
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct core_view v;
		service_view(svc, g, &v);
		full &= v.role == RAFT_LEADER || is_known_full(others, others_n, v.leader);
	}
	free(list);
	return full;
}

/* A replica is expected to lack a leader, and to be behind, while it is cut off. */
static bool is_offline(struct service *svc)
{
	struct problem *list =
		offline_accepts_writes(svc->offline) ? calloc(PROBLEMS_MAX, sizeof *list) : NULL;
	size_t count = list ? problems_list(svc->problems, list) : 0;
	bool works = list != NULL;

	for (size_t i = 0; i < count && problem_grade(list[i].kind) == PROBLEM_STOPS; i++)
		works &= list[i].kind == PROBLEM_NO_LEADER || list[i].kind == PROBLEM_BEHIND;
	free(list);
	return works;
}

void health_heard(struct service *svc)
{
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct core_view v;
		service_view(svc, g, &v);
		if (v.role != RAFT_LEADER && lag_silence(svc, g))
			return;
	}
	problem_gone(svc->problems, PROBLEM_NO_LEADER, 0);
}

void health_look(struct service *svc, struct health *ret_health)
{
	struct neighbour others[NEIGHBOURS_MAX];
	size_t others_n = neighbours_list(svc->neighbours, others);

	health_heard(svc);
	enum problem_grade worst = worst_of(svc);
	struct health h = {.led = true,
			   .able = worst != PROBLEM_STOPS,
			   .is_degraded = worst != PROBLEM_NOTE,
			   .problems = problems_json(svc->problems)};

	if (!h.able)
		h.able = h.read_only = is_read_only(svc, others, others_n);
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct core_view v;
		service_view(svc, g, &v);
		h.led &= v.leader != 0;
	}
	for (size_t i = 0; i < others_n; i++)
		h.is_degraded |= others[i].stops + others[i].warns > 0;
	h.offline = svc->replica && is_offline(svc);
	*ret_health = h;
}

bool health_ready(const struct health *h)
{
	return h->led && h->able && !h->offline;
}

const char *health_word(const struct health *h, const char *fine)
{
	if (h->offline)
		return "offline";
	return !h->led ? "waiting" : !h->able ? "failing" : h->read_only ? "read_only" : fine;
}

json_t *health_json(struct service *svc)
{
	const char *phase = atomic_load(svc->stopping)	  ? "stopping"
			    : !atomic_load(&svc->serving) ? "starting"
							  : NULL;
	struct health h;

	health_look(svc, &h);
	json_decref(h.problems);
	return json_pack("{s:s,s:b}", "status", phase ? phase : health_word(&h, "ok"), "ready",
			 !phase && health_ready(&h));
}

bool health_of_member(struct service *svc, uint32_t id)
{
	struct neighbour others[NEIGHBOURS_MAX];
	size_t others_n = neighbours_list(svc->neighbours, others);

	if (id == svc->conf->id)
		return worst_of(svc) == PROBLEM_NOTE;
	for (size_t i = 0; i < others_n; i++) {
		if (others[i].id == id)
			return others[i].stops + others[i].warns == 0;
	}
	return true;
}
