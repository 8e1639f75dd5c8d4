/* Finds events in the agents' log lines. A line may arrive twice, and at any time. */
#include "console/model/model_state.h"

#include <stdio.h>
#include <string.h>

#define COPIES_US 5000000u /* between the nodes' copies of an administrative event */
#define TEXT_MAX 400

/* The first rule whose text is in a line applies. */
static const struct rule {
	const char *part, *text;
	enum event_kind kind;
	enum { ALWAYS, BEFORE_OPENING, /* after that, the samples show it */ NEVER } shown;
} rules[] = {
	{"fault", " healed ", EVENT_HEALED, BEFORE_OPENING},
	{"fault", " has expired", EVENT_HEALED, BEFORE_OPENING},
	{"fault", " ended: ", EVENT_HEALED, BEFORE_OPENING},
	{"fault", "", EVENT_FAULT, BEFORE_OPENING},
	{"event", "' started a leadership transfer", EVENT_COMMAND, NEVER},
	{"event", "user '", EVENT_COMMAND, ALWAYS},
	{"event", " over to ", EVENT_LEADER, NEVER},
	{"event", " no longer: ", EVENT_LEADER, NEVER},
	{"event", "no longer: ", EVENT_HEALED, ALWAYS},
	{"event", " starts", EVENT_UP, BEFORE_OPENING},
	{"event", ": stopping", EVENT_DOWN, BEFORE_OPENING},
	{"event", "this process was stopped", EVENT_PAUSED, BEFORE_OPENING},
	{"event", " again", EVENT_HEALED, ALWAYS},
	{"event", "uploaded a base copy", EVENT_SNAPSHOT, ALWAYS},
	{"event", "", EVENT_PROBLEM, ALWAYS},
};

static const struct rule *rule_for(const struct log_line *line)
{
	for (const struct rule *r = rules; r < rules + sizeof rules / sizeof rules[0]; r++)
		if (slice_eq(slice_of(line->part, line->part_n), slice_str(r->part)) &&
		    strstr(line->text, r->text))
			return r;
	return NULL;
}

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
	const struct rule *r = rule_for(line);
	const char *name = model_node_name(m, line->node);
	char text[TEXT_MAX];

	if (!r || r->shown == NEVER || (r->shown == BEFORE_OPENING && line->at_us >= m->opened_us))
		return;
	if (line->at_us < m->begin_us)
		m->begin_us = line->at_us;
	if (r->kind != EVENT_COMMAND && failovers_read(m, line))
		return;
	struct event what = {.at_us = line->at_us,
			     .kind = r->kind,
			     .node = r->kind == EVENT_COMMAND ? 0 : line->node,
			     .group = -1};
	if (r->kind == EVENT_HEALED && line->level > LOG_INFO && r->shown == ALWAYS)
		what.kind = EVENT_PROBLEM;
	if (!what.node || r->kind == EVENT_UP)
		snprintf(text, sizeof text, "%s", line->text);
	else
		snprintf(text, sizeof text, "%s: %s", name, line->text);
	if (!is_known(m, &what, text))
		events_add(m, &what, "%s", text);
}
