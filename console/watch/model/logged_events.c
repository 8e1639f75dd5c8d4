/* Finds events in the agents' log lines. A line may arrive twice, and at any time. */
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
	[LOGGED_OTHER] = {EVENT_PROBLEM, ALWAYS},
};

static bool is_known(const struct model *m, const struct event *what, const char *text)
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
static bool is_witnessed(const struct model *m, const struct event *what)
{
	for (size_t i = model_events(m); i-- > 0;) {
		const struct event *e = model_event(m, i);
		if (e->witness && e->trouble == what->trouble &&
		    strcmp(e->member, what->member) == 0 &&
		    liveness_coincides(e->at_us, e->lasted_ms, what->at_us, what->lasted_ms) &&
		    (e->witness != what->witness || e->at_us == what->at_us))
			return true;
	}
	return false;
}

/* false: the line is not about another member's absence or return. */
static bool read_liveness(struct model *m, const struct log_line *line)
{
	struct liveness_line l;

	if (!event_line_read_liveness(line->text, &l))
		return false;
	struct event what = {.at_us = line->at_us,
			     .kind = l.liveness == LIVENESS_BACK	    ? EVENT_UP
				     : l.liveness == LIVENESS_REMOVED	    ? EVENT_MEMBER
				     : l.liveness == LIVENESS_PROCESS_ENDED ? EVENT_DOWN
									    : EVENT_UNREACHABLE,
			     .node = model_node_id(m, l.member, 0),
			     .group = -1,
			     .trouble = liveness_is_absent(l.liveness),
			     .cause = liveness_cause(l.liveness),
			     .lasted_ms = l.absent_ms,
			     .witness = line->node,
			     .in_minority = l.in_minority};
	snprintf(what.member, sizeof what.member, "%s", l.member);
	/* The samples show what has changed since the opening. */
	bool is_past = line->at_us < m->opened_us + (what.trouble ? l.absent_ms * 1000 : 0);
	if (is_past && !is_witnessed(m, &what))
		events_add(m, &what, "%s: %s", model_node_name(m, line->node), line->text);
	return true;
}

/* Fills in the fields of an event that a node has logged about itself. */
static void classify(struct event *e, const struct log_line *line, const char *name)
{
	e->trouble = e->kind == EVENT_DOWN || (e->kind != EVENT_HEALED && line->level >= LOG_WARN);
	if (e->kind == EVENT_DOWN)
		e->cause = "it was stopped";
	if (e->kind == EVENT_UP || e->kind == EVENT_DOWN)
		snprintf(e->member, sizeof e->member, "%s", name);
	else if (slice_eq(slice_of(line->part, line->part_n), slice_str("fault")))
		e->topic = TOPIC_FAULTS;
	else if (e->kind == EVENT_PROBLEM || e->kind == EVENT_HEALED)
		e->topic = event_line_topic(line->text);
}

void logged_events_take(struct model *m, const struct log_line *line)
{
	const struct rule *r =
		&rules[event_line_kind(slice_of(line->part, line->part_n), line->text)];
	const char *name = model_node_name(m, line->node);
	char text[TEXT_MAX];

	if (r->shown == NEVER || (r->shown == BEFORE_OPENING && line->at_us >= m->opened_us))
		return;
	if (line->at_us < m->begin_us)
		m->begin_us = line->at_us;
	if (r->kind != EVENT_COMMAND && (failovers_read(m, line) || read_liveness(m, line)))
		return;
	struct event what = {.at_us = line->at_us,
			     .kind = r->kind,
			     .node = r->kind == EVENT_COMMAND ? 0 : line->node,
			     .group = -1};
	classify(&what, line, name);
	if (!what.node || r->kind == EVENT_UP)
		snprintf(text, sizeof text, "%s", line->text);
	else
		snprintf(text, sizeof text, "%s: %s", name, line->text);
	if (!is_known(m, &what, text))
		events_add(m, &what, "%s", text);
}
