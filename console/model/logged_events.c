/* Finds events in the agents' log lines. A line may arrive twice, and at any time. */
#include "console/model/model_state.h"

#include "common/proto/event_line.h"

#include <stdio.h>
#include <string.h>

#define COPIES_US 5000000u /* between the nodes' copies of an administrative event */
#define TEXT_MAX 400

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
	if (r->kind != EVENT_COMMAND && failovers_read(m, line))
		return;
	struct event what = {.at_us = line->at_us,
			     .kind = r->kind,
			     .node = r->kind == EVENT_COMMAND ? 0 : line->node,
			     .group = -1};
	if (!what.node || r->kind == EVENT_UP)
		snprintf(text, sizeof text, "%s", line->text);
	else
		snprintf(text, sizeof text, "%s: %s", name, line->text);
	if (!is_known(m, &what, text))
		events_add(m, &what, "%s", text);
}
