/* Leader placement, in some of the worlds: the balancer runs with short times, while a client keeps
 * changing priorities, zones and pins. Once all is calm, the leaders must reach their places and
 * stay there. */
#include "tests/sim/agent_session.h"

#include "agent/members/preferences.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define ASK_US 6000000
#define PAUSE_US 500000

struct placer {
	struct session s;
	bool stopped;
};

static void next(struct session *s, int status, const struct sql_answer *a);

static void fire(struct world *w, struct event *ev)
{
	unsigned node = 1 + (unsigned)world_random(w, w->nodes_n);
	unsigned group = (unsigned)world_random(w, w->groups_n);
	unsigned priority = (unsigned)world_random(w, 4) / 2 + 1,
		 zone = (unsigned)world_random(w, 2);
	char text[80];

	event_free(ev);
	if (w->placer->stopped)
		return;
	if (world_chance(w, 600))
		snprintf(text, sizeof text, "CLUSTER SET NODE n%u PRIORITY %u ZONE 'z%u'", node,
			 priority, zone);
	else if (world_chance(w, 400))
		snprintf(text, sizeof text, "CLUSTER PIN GROUP %u TO %u", group, node);
	else
		snprintf(text, sizeof text, "CLUSTER UNPIN GROUP %u", group);
	session_ask(&w->placer->s, "main", SQL_WRITE, SQL_SESSION,
		    &(struct session_statement){.text = text}, 1, ASK_US, next);
}

static void next(struct session *s, int status, const struct sql_answer *a)
{
	/* A pin to a node that was demoted is refused. */
	if (status != 0 && status != ERR_UNKNOWN_OUTCOME && status != ERR_TIMEOUT &&
	    !(status == ERR_REFUSED && s->w->churn))
		world_fail(s->w, "placement: %s: %.*s", err_name(status), a ? (int)a->message.n : 0,
			   a ? (const char *)a->message.p : "");
	event_push(s->w, event_new(s->w, fire, world_delay(s->w, PAUSE_US)));
}

void placer_init(struct world *w)
{
	w->placer = calloc(1, sizeof *w->placer);
	assert(w->placer);
	session_init(&w->placer->s, w, 4);
}

void placer_begin(struct world *w)
{
	if (w->placer)
		event_push(w, event_new(w, fire, PAUSE_US));
}

void placer_done(struct world *w)
{
	if (w->placer)
		session_done(&w->placer->s);
	free(w->placer);
}

void placer_stop(struct world *w)
{
	if (w->placer)
		w->placer->stopped = true;
}

bool placer_idle(const struct world *w)
{
	return !w->placer || !w->placer->s.busy;
}

/* 0: none. */
static uint32_t leader_of(struct world *w, uint32_t group)
{
	for (unsigned i = 0; i < w->nodes_n; i++)
		if (faults_leads(&w->nodes[i], group))
			return i + 1;
	return 0;
}

static bool votes(const struct service *svc, uint32_t id)
{
	struct member_row row;

	return member_list_find(svc->members, id, &row) && row.role == MEMBER_VOTER;
}

static unsigned data_groups_of(struct world *w, uint32_t id)
{
	unsigned n = 0;

	for (uint32_t g = 1; g < w->groups_n; g++)
		n += leader_of(w, g) == id;
	return n;
}

static bool is_in_place(struct world *w, const struct service *svc, uint32_t group)
{
	uint32_t leader = leader_of(w, group), pin = preferences_pin(svc->preferences, group);
	unsigned priority = preferences_of(svc->preferences, leader).priority;
	unsigned allowed = group > 0 || w->groups_n == 2; /* more data groups than another node */

	if (votes(svc, pin))
		return leader == pin;
	for (uint32_t id = 1; id <= w->nodes_n; id++) {
		unsigned other = preferences_of(svc->preferences, id).priority;
		if (!votes(svc, id) || other < priority)
			continue;
		if (other > priority || data_groups_of(w, leader) > data_groups_of(w, id) + allowed)
			return false;
	}
	return votes(svc, leader);
}

bool placer_in_place(struct world *w)
{
	uint32_t meta = leader_of(w, 0);

	for (uint32_t g = 0; g < w->groups_n; g++)
		if (!meta || !is_in_place(w, &w->nodes[meta - 1].node->service, g))
			return false;
	return true;
}
