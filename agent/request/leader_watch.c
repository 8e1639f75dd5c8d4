#include "agent/request/leader_watch.h"

#include "common/clock.h"

#define PAUSE_MS 2000 /* a longer time between updates means that the process did not run */

bool leader_watch_lacks_source(struct service *svc)
{
	struct replica_state state;

	if (!svc->replica)
		return false;
	replica_state(svc->replica, &state);
	return state.source_id == 0;
}

static bool knows_leader(struct service *svc, uint32_t group)
{
	struct core_view v;

	service_view(svc, group, &v);
	return v.leader && !leader_watch_lacks_source(svc);
}

void leader_watch_update(struct leader_watch *w, struct service *svc, bool isolated)
{
	uint64_t now_ms = clock_mono_ms();
	bool restarts = !w->updated_ms || now_ms - w->updated_ms > PAUSE_MS ||
			(!isolated && leader_watch_lacks_source(svc));

	w->updated_ms = now_ms;
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		enum executor_leader state =
			knows_leader(svc, g) ? EXECUTOR_LEADER_KNOWN : EXECUTOR_LEADER_AWAITED;
		if (restarts || state == EXECUTOR_LEADER_KNOWN)
			w->known_ms[g] = now_ms;
		else if (now_ms - w->known_ms[g] > svc->conf->request_ms)
			state = EXECUTOR_LEADER_LOST;
		executor_set_leader_state(svc->executors->of[g], state);
	}
}

enum executor_leader leader_watch_state(struct service *svc, uint32_t group)
{
	enum executor_leader state = executor_leader_state(svc->executors->of[group]);

	return state == EXECUTOR_LEADER_KNOWN || knows_leader(svc, group) ? EXECUTOR_LEADER_KNOWN
									  : state;
}
