#include "agent/request/report/lag.h"

#include "agent/request/base/service.h"

/* The time of an election does not count as silence. */
#define SILENT_MS 1000u
#define SILENT_ELECTIONS 3u
/* The latency of a link counts as lag only from this value on. */
#define LINK_MS 10.0

void lag_look(struct service *svc, struct lag_scene *ret_scene)
{
	ret_scene->service = svc;
	ret_scene->peers_n = svc->peers ? peers_list(svc->peers, ret_scene->peers) : 0;
}

static const struct peer_state *peer(const struct lag_scene *s, raft_id id)
{
	for (uint32_t i = 0; i < s->peers_n; i++) {
		if (s->peers[i].id == id)
			return &s->peers[i];
	}
	return NULL;
}

static uint64_t silence(const struct service *svc, uint64_t silent_ms)
{
	uint64_t bound = (uint64_t)SILENT_ELECTIONS * svc->conf->election_ms;

	return silent_ms > (bound > SILENT_MS ? bound : SILENT_MS) ? silent_ms : 0;
}

uint64_t lag_silence(struct service *svc, uint32_t group)
{
	struct replica_state state;

	/* A replica hears the cluster through its source. */
	if (svc->replica) {
		replica_state(svc->replica, &state);
		if (state.source_id)
			return 0;
	}
	return silence(svc, pace_silent_ms(svc->pace, group));
}

static double at_least(double ms, double other)
{
	return ms > other ? ms : other;
}

static double link_ms(const struct lag_scene *s, raft_id id)
{
	const struct peer_state *p = peer(s, id);
	double ms = p ? (double)p->rtt_us / 2000.0 : 0;

	return ms >= LINK_MS ? ms : 0;
}

void lag_own(const struct lag_scene *s, uint32_t group, const struct core_view *v, uint64_t applied,
	     struct lag *ret_lag)
{
	struct service *svc = s->service;
	uint64_t commit = pace_commit(svc->pace, group);
	struct lag lag = {.ms = (double)executor_lag_us(svc->executors->of[group]) / 1000.0};

	if (svc->replica) {
		struct replica_group at;
		replica_group(svc->replica, group, &at);
		lag.ms = at.lag_ms;
	}
	if (v->commit > commit)
		commit = v->commit;
	lag.entries = commit > applied ? commit - applied : 0;
	if (lag.entries)
		lag.ms = at_least(lag.ms, (double)pace_late_ms(svc->pace, group, applied));
	if (v->role != RAFT_LEADER) {
		lag.silent_ms = lag_silence(svc, group);
		lag.ms = at_least(lag.ms, (double)lag.silent_ms);
		lag.ms = at_least(lag.ms, link_ms(s, v->leader));
	}
	*ret_lag = lag;
}

bool lag_of_member(const struct lag_scene *s, uint32_t group, const struct core_view *v, unsigned i,
		   struct lag *ret_lag)
{
	const struct peer_state *p = peer(s, v->members[i]);
	struct lag lag = {0};

	if (v->match[i] == 0)
		return false;
	lag.entries = v->commit > v->match[i] ? v->commit - v->match[i] : 0;
	if (lag.entries)
		lag.ms = (double)pace_late_ms(s->service->pace, group, v->match[i]);
	if (p && p->heard_ms != UINT64_MAX)
		lag.silent_ms = silence(s->service, p->heard_ms);
	lag.ms = at_least(lag.ms, (double)lag.silent_ms);
	lag.ms = at_least(lag.ms, link_ms(s, v->members[i]));
	*ret_lag = lag;
	return true;
}
