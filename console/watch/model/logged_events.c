/* Adds the events that agents have logged. A line may arrive twice, and at any time. */
#include "console/watch/model/model_state.h"

#include "common/proto/event_line.h"

#include <stdio.h>
#include <string.h>

#define COPIES_US 5000000u /* between the nodes' copies of an administrative event */
#define TEXT_MAX 400
#define TOPIC_FAULTS UINT32_MAX

static const struct rule {
	enum event_kind kind;
	enum { NEVER, BEFORE_OPENING, /* after that, the samples show it */ ALWAYS } shown;
} rules[LOGGED_KINDS] = {
	[LOGGED_START] = {EVENT_UP, BEFORE_OPENING},
	[LOGGED_STOP] = {EVENT_DOWN, BEFORE_OPENING},
	[LOGGED_PAUSE] = {EVENT_PAUSED, BEFORE_OPENING},
	[LOGGED_FAULT] = {EVENT_FAULT, BEFORE_OPENING},
	[LOGGED_FAULT_ENDED] = {EVENT_HEALED, BEFORE_OPENING},
	[LOGGED_RESOLVED] = {EVENT_HEALED, ALWAYS},
	[LOGGED_BASE_COPY] = {EVENT_SNAPSHOT, ALWAYS},
	[LOGGED_ACTION] = {EVENT_COMMAND, ALWAYS},
	[LOGGED_NOTICE] = {EVENT_PROBLEM, ALWAYS},
	[LOGGED_ELECTION] = {EVENT_LEADER, ALWAYS},
	[LOGGED_LIVENESS] = {EVENT_MEMBER, ALWAYS},
};

static bool is_known(const struct model *m, const struct model_event *what, const char *text)
{
	uint64_t near_us = what->node ? 0 : COPIES_US;

	for (size_t i = model_events_until(m, what->at_us + near_us);
	     i-- > 0 && model_event(m, i)->at_us + near_us >= what->at_us;)
		if (strcmp(model_event(m, i)->text, text) == 0)
			return true;
	return false;
}

uint32_t model_node_id(const struct model *m, const char *name, uint32_t otherwise)
{
	for (size_t i = 0; i < m->n; i++)
		if (strcmp(m->tracks[i]->node.name, name) == 0)
			return m->tracks[i]->node.id;
	return otherwise;
}

/* Is this line known, or that of another node about the same change? */
static bool is_witnessed(const struct model *m, const struct model_event *what)
{
	for (size_t i = model_events(m); i-- > 0;) {
		const struct model_event *e = model_event(m, i);
		if (e->witness && e->trouble == what->trouble &&
		    strcmp(e->member, what->member) == 0 &&
		    liveness_coincides(e->at_us, e->lasted_ms, what->at_us, what->lasted_ms) &&
		    (e->witness != what->witness || e->at_us == what->at_us))
			return true;
	}
	return false;
}

static void add_liveness(struct model *m, const struct log_line *line, const struct node_event *l)
{
	struct model_event what = {.at_us = line->at_us,
				   .kind = l->liveness == LIVENESS_BACK	     ? EVENT_UP
					   : l->liveness == LIVENESS_REMOVED ? EVENT_MEMBER
					   : l->liveness == LIVENESS_PROCESS_ENDED
						   ? EVENT_DOWN
						   : EVENT_UNREACHABLE,
				   .node = model_node_id(m, l->member, 0),
				   .group = -1,
				   .trouble = liveness_is_absent(l->liveness),
				   .cause = liveness_cause(l->liveness),
				   .lasted_ms = l->lasted_ms,
				   .witness = line->node,
				   .in_minority = l->in_minority};
	slice_copy(slice_str(l->member), what.member, sizeof what.member);
	/* Only past events count: changes since the console opened are found in the samples. */
	bool is_past = line->at_us < m->opened_us + (what.trouble ? l->lasted_ms * 1000 : 0);
	if (is_past && !is_witnessed(m, &what))
		events_add(m, &what, "%s: %s", model_node_name(m, line->node), line->text);
}

/* Never 0. */
static uint32_t topic_number(const char *topic)
{
	uint32_t hash = 0;

	for (; *topic; topic++)
		hash = hash * 31 + (unsigned char)*topic;
	return hash ? hash : 1;
}

/* Adds an event that a node has logged about itself, or about an administrator's action. */
static void add_own(struct model *m, const struct log_line *line, const struct node_event *e)
{
	const char *name = model_node_name(m, line->node);
	struct model_event what = {.at_us = line->at_us,
				   .kind = rules[e->kind].kind,
				   .node = e->kind == LOGGED_ACTION ? 0 : line->node,
				   .group = -1,
				   .cause = e->kind == LOGGED_STOP ? "it was stopped" : NULL};
	char text[TEXT_MAX];

	what.trouble =
		what.kind == EVENT_DOWN || (what.kind != EVENT_HEALED && line->level >= LOG_WARN);
	if (e->kind == LOGGED_START || e->kind == LOGGED_STOP)
		snprintf(what.member, sizeof what.member, "%s", name);
	else if (e->kind == LOGGED_FAULT || e->kind == LOGGED_FAULT_ENDED)
		what.topic = TOPIC_FAULTS;
	else if (e->kind == LOGGED_NOTICE || e->kind == LOGGED_RESOLVED)
		what.topic = topic_number(e->topic);
	if (!what.node || e->kind == LOGGED_START)
		snprintf(text, sizeof text, "%s", line->text);
	else
		snprintf(text, sizeof text, "%s: %s", name, line->text);
	if (!is_known(m, &what, text))
		events_add(m, &what, "%s", text);
}

void logged_events_take(struct model *m, const struct log_line *line, const json_t *record)
{
	struct node_event e;

	if (!node_event_read(record, &e) &&
	    !event_line_read(slice_of(line->part, line->part_n), line->text, &e))
		return;
	const struct rule *r = &rules[e.kind];
	if (r->shown == NEVER || (r->shown == BEFORE_OPENING && line->at_us >= m->opened_us))
		return;
	if (line->at_us < m->begin_us)
		m->begin_us = line->at_us;
	if (e.kind == LOGGED_ELECTION)
		failovers_take(m, line, &e);
	else if (e.kind == LOGGED_LIVENESS)
		add_liveness(m, line, &e);
	else
		add_own(m, line, &e);
}
