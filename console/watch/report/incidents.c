#include "console/watch/report/incidents.h"

#include "common/clock.h"
#include "common/proto/node_event.h"

#include <string.h>
#include <sys/param.h>

static uint64_t began_us(const struct model_event *e)
{
	return clock_elapsed(e->lasted_ms * 1000, e->at_us);
}

static bool is_departure(const struct model_event *e)
{
	return e->member[0] && (e->kind == EVENT_DOWN || e->kind == EVENT_UNREACHABLE);
}

static bool ends_absence(const struct model_event *e)
{
	return e->member[0] && (e->kind == EVENT_UP || e->kind == EVENT_MEMBER);
}

static bool ends_earlier_absence(const struct incident_timeline *t, const struct model_event *e)
{
	return ends_absence(e) && e->witness && began_us(e) < t->from_us;
}

static bool is_trouble(const struct incident_timeline *t, const struct model_event *e)
{
	return e->trouble || ends_earlier_absence(t, e);
}

/* An isolated node reports all others as unreachable. Returns whether the majority reported the
 * claim's witness itself as unreachable at that time, which overrides the claim. */
static bool is_contradicted(const struct incident_timeline *t, const struct model_event *claim)
{
	for (size_t i = 0; claim->in_minority && i < t->n; i++) {
		const struct model_event *e = t->events[i];
		if (e->kind == EVENT_UNREACHABLE && !e->in_minority && e->node == claim->witness &&
		    liveness_coincides(e->at_us, e->lasted_ms, claim->at_us, claim->lasted_ms))
			return true;
	}
	return false;
}

static struct absence absence_from(const struct incident_timeline *t, size_t i)
{
	const struct model_event *first = t->events[i];
	struct absence a = {first->member, first->cause, began_us(first), first->at_us,
			    ABSENCE_END_UNKNOWN};

	for (; i < t->n; i++) {
		const struct model_event *e = t->events[i];
		if (ends_absence(e) && strcmp(e->member, a.member) == 0) {
			a.to_us = e->at_us;
			a.outcome = e->kind == EVENT_UP ? ABSENCE_RETURNED : ABSENCE_REMOVED;
			return a;
		}
	}
	for (size_t k = 0; k < t->absent_n; k++) {
		if (strcmp(t->absent[k], a.member) == 0) {
			a.to_us = MAX(a.to_us, t->to_us);
			a.outcome = ABSENCE_OPEN;
		}
	}
	return a;
}

static void add_absence(struct incident *in, struct absence a)
{
	in->to_us = MAX(in->to_us, a.to_us);
	in->open |= a.outcome == ABSENCE_OPEN;
	/* The member itself and the others may all have reported it. */
	for (size_t i = 0; i < in->absences_n; i++) {
		struct absence *known = &in->absences[i];
		if (strcmp(known->member, a.member) == 0 &&
		    (a.from_us < known->to_us || known->outcome == ABSENCE_END_UNKNOWN)) {
			known->to_us = a.to_us;
			known->outcome = a.outcome;
			return;
		}
	}
	if (in->absences_n < INCIDENT_ABSENCES_MAX)
		in->absences[in->absences_n++] = a;
}

/* Many warnings have no end, and then last no time. */
static uint64_t ended_us(const struct incident_timeline *t, size_t i)
{
	const struct model_event *problem = t->events[i];

	while (problem->topic && ++i < t->n) {
		const struct model_event *e = t->events[i];
		if (e->node == problem->node && e->topic == problem->topic)
			return e->kind == EVENT_HEALED ? e->at_us : problem->at_us;
	}
	return problem->at_us;
}

static void add_problem(struct incident *in, const struct model_event *e, uint64_t end_us)
{
	if (e->topic == in->trigger->topic ||
	    (end_us > e->at_us && end_us < e->at_us + INCIDENT_BRIEF_US))
		return;
	for (size_t i = 0; i < in->problems_n; i++)
		if (in->problems[i]->topic == e->topic)
			return;
	if (in->problems_n < INCIDENT_PROBLEMS_MAX)
		in->problems[in->problems_n++] = e;
	else
		in->more_problems = true;
}

static void add_trouble(const struct incident_timeline *t, size_t i, struct incident *in)
{
	const struct model_event *e = t->events[i];

	in->from_us = MIN(in->from_us, began_us(e));
	in->to_us = MAX(in->to_us, ended_us(t, i));
	if (e->kind == EVENT_PROBLEM && e->topic)
		add_problem(in, e, ended_us(t, i));
	if ((is_departure(e) && !is_contradicted(t, e)) || ends_earlier_absence(t, e))
		add_absence(in, absence_from(t, i));
}

static void add_leader_change(struct incident *in, const struct model_event *e)
{
	in->leader_changes++;
	in->outage_ms = MAX(in->outage_ms, e->lasted_ms);
	in->outage_unknown |= !e->member[0];
}

bool incident_next(const struct incident_timeline *t, size_t from, struct incident *ret_incident)
{
	size_t at = from;

	while (at < t->n && !is_trouble(t, t->events[at]))
		at++;
	if (at >= t->n)
		return false;
	struct incident in = {.first = at, .end = at, .trigger = t->events[at]};
	in.from_us = in.to_us = in.trigger->at_us;
	for (size_t i = at; i < t->n && t->events[i]->at_us <= in.to_us + INCIDENT_GAP_US; i++)
		if (is_trouble(t, t->events[i]))
			add_trouble(t, i, &in);
	while (in.first > from && t->events[in.first - 1]->at_us + INCIDENT_MARGIN_US >= in.from_us)
		in.first--;
	for (; in.end < t->n && t->events[in.end]->at_us <= in.to_us + INCIDENT_MARGIN_US; in.end++)
		if (t->events[in.end]->kind == EVENT_LEADER)
			add_leader_change(&in, t->events[in.end]);
	in.outage_unknown |= in.open && t->no_quorum;
	*ret_incident = in;
	return true;
}
