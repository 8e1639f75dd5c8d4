#include "common/proto/node_event.h"

#define COINCIDE_US 10000000u

/* In the order of their enums. */
static const char *const kinds[LOGGED_KINDS] = {
	"start",      "stop",	  "pause", "notice",	  "resolved", "base_copy", "election",
	"lead_ended", "liveness", "fault", "fault_ended", "action",   "transfer"};
static const char *const causes[ELECTION_CAUSES] = {"unknown",	    "reelected",   "killed",
						    "host_lost",    "handed_over", "silent",
						    "stepped_down", "long_wait"};
static const char *const states[LIVENESS_KINDS] = {
	"back", "removed", "process_ended", "host_lost", "silent", "not_following", "never_heard"};

json_t *node_event_json(const struct node_event *e)
{
	if (e->kind == LOGGED_ELECTION)
		return json_pack("{s:s,s:s,s:s,s:I,s:I,s:I}", "kind", kinds[e->kind], "cause",
				 causes[e->cause], "member", e->member, "lasted_ms",
				 (json_int_t)e->lasted_ms, "group", (json_int_t)e->group, "term",
				 (json_int_t)e->term);
	if (e->kind == LOGGED_LIVENESS)
		return json_pack("{s:s,s:s,s:s,s:I,s:b}", "kind", kinds[e->kind], "state",
				 states[e->liveness], "member", e->member, "lasted_ms",
				 (json_int_t)e->lasted_ms, "in_minority", e->in_minority);
	return json_pack("{s:s,s:s*}", "kind", kinds[e->kind], "topic",
			 e->topic[0] ? e->topic : NULL);
}

/* Returns n if the name is unknown. */
static unsigned find(const char *const *names, unsigned n, const char *name)
{
	unsigned i = 0;

	while (i < n && strcmp(names[i], name) != 0)
		i++;
	return i;
}

bool node_event_read(const json_t *json, struct node_event *ret_event)
{
	struct node_event e = {.kind = find(kinds, LOGGED_KINDS, json_field_text(json, "kind")),
			       .lasted_ms = json_field_count(json, "lasted_ms"),
			       .group = json_field_count32(json, "group"),
			       .term = json_field_count(json, "term"),
			       .in_minority = json_field_flag(json, "in_minority")};

	if (e.kind == LOGGED_ELECTION)
		e.cause = find(causes, ELECTION_CAUSES, json_field_text(json, "cause"));
	if (e.kind == LOGGED_LIVENESS)
		e.liveness = find(states, LIVENESS_KINDS, json_field_text(json, "state"));
	if (e.kind == LOGGED_KINDS || e.cause == ELECTION_CAUSES || e.liveness == LIVENESS_KINDS)
		return false;
	json_field_copy(json, "topic", e.topic, sizeof e.topic);
	json_field_copy(json, "member", e.member, sizeof e.member);
	*ret_event = e;
	return true;
}

bool liveness_coincides(uint64_t a_us, uint64_t a_absent_ms, uint64_t b_us, uint64_t b_absent_ms)
{
	uint64_t apart_us = a_us > b_us ? a_us - b_us : b_us - a_us;

	/* A paused node reports late, but the absence that it reports spans the other event. */
	return apart_us <= COINCIDE_US ||
	       apart_us <= (a_us > b_us ? a_absent_ms : b_absent_ms) * 1000;
}
