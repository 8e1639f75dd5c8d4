/* Finds events by comparing a node's newest sample with the previous one. Several nodes may report
 * the same election, leader or cut, which is only one event. */
#include "console/watch/model/model_state.h"

#include "console/text/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX 400
#define ELECTIONS_US 3000000u /* elections within this time are one event */

const char *event_kind_name(enum event_kind kind)
{
	static const char *const names[EVENT_KINDS] = {
		"election", "leader", "up",	"down",	    "paused",  "unreachable",
		"fault",    "healed", "member", "snapshot", "command", "problem"};

	return names[kind];
}

void events_add(struct model *m, const struct model_event *what, const char *fmt, ...)
{
	char text[TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	size_t size = strlen(text) + 1;
	struct model_event *event = malloc(sizeof *event + size);
	if (!event)
		return;
	*event = *what;
	event->at_us = what->at_us ? what->at_us : m->end_us;
	event->text = memcpy(event + 1, text, size);
	ring_insert(&m->events, event->at_us, event, sizeof *event + size);
}

size_t model_events(const struct model *m)
{
	return m->events.n;
}

const struct model_event *model_event(const struct model *m, size_t i)
{
	return ring_item(&m->events, i);
}

size_t model_events_until(const struct model *m, uint64_t at_us)
{
	return ring_until(&m->events, at_us);
}

/* --- processes --- */

static void tell_up(struct model *m, const struct track *t, const struct sample *before,
		    struct model_event *what)
{
	const char *how = before->state == NODE_PAUSED			       ? "resumed"
			  : before->state != NODE_DOWN && before->groups_n > 0 ? "responds again"
									       : "is up";

	what->kind = EVENT_UP;
	events_add(m, what, "%s %s", t->node.name, how);
}

static void tell_away(struct model *m, const struct track *t, const struct sample *now,
		      struct model_event *what)
{
	static const enum event_kind kinds[] = {
		[NODE_DOWN] = EVENT_DOWN,
		[NODE_PAUSED] = EVENT_PAUSED,
		[NODE_UNREACHABLE] = EVENT_UNREACHABLE,
	};
	const char *why = t->node.why;

	what->kind = kinds[now->state];
	events_add(m, what, "%s is %s%s%s", t->node.name, node_state_name(now->state),
		   why[0] ? ": " : "", why);
}

static void compare_state(struct model *m, struct track *t, const struct sample *before,
			  const struct sample *now)
{
	struct model_event what = {.node = t->node.id, .group = -1};
	bool missed = t->missed;

	t->missed = false;
	if (now->pid != before->pid && now->pid && before->pid) {
		what.kind = EVENT_UP;
		events_add(m, &what, "%s was restarted", t->node.name);
	} else if (now->state == NODE_UP && before->reported && !now->reported) {
		what.kind = EVENT_UNREACHABLE;
		events_add(m, &what, "%s is running, but has not responded for %u s", t->node.name,
			   MODEL_STALE_US / 1000000);
		t->missed = true;
	} else if (now->state == NODE_UP &&
		   (before->state != NODE_UP || (missed && now->reported))) {
		tell_up(m, t, before, &what);
	} else if (now->state == before->state || (missed && now->state == NODE_UNREACHABLE)) {
		/* Nothing has changed, or only the reason. */
		t->missed = missed;
	} else {
		tell_away(m, t, now, &what);
	}
}

/* --- groups --- */

static void compare_group(struct model *m, const struct track *t, const struct group_status *now)
{
	struct group_reported *reported = &m->reported[now->group];
	uint32_t leader = now->role == ROLE_LEADER ? t->node.id : now->leader;
	struct model_event what = {.node = leader, .group = now->group, .term = now->term};
	char label[32];

	if (now->role == ROLE_REPLICA || now->role == ROLE_NONE)
		return;
	group_label(now->group, label, sizeof label);
	if (leader && now->term > reported->led) {
		if (reported->seen)
			failovers_add(m, &(struct takeover){.at_us = m->end_us,
							    .term = now->term,
							    .group = now->group,
							    .leader = leader,
							    .from = reported->leader});
		reported->leader = leader;
		reported->led = reported->elected = now->term;
	} else if (!leader && now->term > reported->elected &&
		   (now->role == ROLE_CANDIDATE || now->term > reported->term)) {
		what.kind = EVENT_ELECTION;
		what.node = now->role == ROLE_CANDIDATE ? t->node.id : 0;
		bool is_news = reported->seen && m->end_us >= m->election_us + ELECTIONS_US;
		if (is_news)
			m->election_us = m->end_us;
		if (is_news && what.node)
			events_add(m, &what, "%s is a candidate for %s in term %llu", t->node.name,
				   label, (unsigned long long)now->term);
		else if (is_news)
			events_add(m, &what, "%s elects a leader in term %llu", label,
				   (unsigned long long)now->term);
		reported->elected = now->term;
	}
	if (now->term > reported->term)
		reported->term = now->term;
	reported->seen = true;
}

/* A snapshot is an event only if it goes beyond the beginning of the log; otherwise the log was
 * merely truncated. */
static void compare_snapshot(struct model *m, struct track *t, const struct group_status *now,
			     bool first)
{
	uint64_t *newest = &t->snapshots[now->group];
	struct model_event what = {.kind = EVENT_SNAPSHOT, .node = t->node.id, .group = now->group};
	char label[32];

	if (now->snapshot <= *newest)
		return;
	*newest = now->snapshot;
	if (!first && now->snapshot >= now->first)
		events_add(m, &what, "%s has a snapshot of %s up to entry %llu", t->node.name,
			   group_label(now->group, label, sizeof label),
			   (unsigned long long)now->snapshot);
}

/* --- cuts --- */

enum ways { WAYS_NONE, WAYS_IN = 1, WAYS_OUT = 2, WAYS_BOTH = 3 };

static unsigned ways_of(const struct sample *s, uint32_t peer)
{
	const struct link_status *link = s ? sample_link(s, peer) : NULL;

	return link ? (link->cut_in ? WAYS_IN : 0u) | (link->cut_out ? WAYS_OUT : 0u) : WAYS_NONE;
}

/* Returns the cuts that the other end reports for the same link, as seen from this node. */
static unsigned ways_reported_by(const struct model *m, uint32_t peer, uint32_t node)
{
	int i = model_node_index(m, peer);
	unsigned ways = i < 0 ? WAYS_NONE : ways_of(track_last(m->tracks[i]), node);

	return (ways & WAYS_IN ? WAYS_OUT : 0u) | (ways & WAYS_OUT ? WAYS_IN : 0u);
}

/* Reports one event for all peers to which a cut begins or ends. */
static void tell_cuts(struct model *m, const struct track *t, const struct sample *before,
		      const struct sample *now, unsigned wanted, bool begins)
{
	const struct sample *cut = begins ? now : before, *whole = begins ? before : now;
	struct model_event what = {
		.kind = begins ? EVENT_FAULT : EVENT_HEALED, .node = t->node.id, .group = -1};
	char peers[200];
	struct text list = text_in(peers, sizeof peers);
	uint32_t left_ms = 0, n = 0;

	for (uint32_t i = 0; i < cut->links_n; i++) {
		const struct link_status *link = &cut->links[i];
		if (!link->cut_in && !link->cut_out)
			continue;
		unsigned ways = ways_of(cut, link->peer) & ~ways_of(whole, link->peer) &
				~ways_reported_by(m, link->peer, t->node.id);
		if (ways != wanted)
			continue;
		text_put(&list, "%s%s", n++ ? ", " : "", model_node_name(m, link->peer));
		if (link->fault_left_ms > left_ms)
			left_ms = link->fault_left_ms;
	}
	if (n == 0)
		return;
	const char *name = t->node.name;
	unsigned left_s = (left_ms + 999) / 1000;
	if (wanted == WAYS_BOTH && begins)
		events_add(m, &what, "cut between %s and %s, %u s left", name, peers, left_s);
	else if (wanted == WAYS_BOTH)
		events_add(m, &what, "the cut between %s and %s is healed", name, peers);
	else if (begins)
		events_add(m, &what, "one-way cut from %s to %s, %u s left",
			   wanted == WAYS_OUT ? name : peers, wanted == WAYS_OUT ? peers : name,
			   left_s);
	else
		events_add(m, &what, "the one-way cut from %s to %s is healed",
			   wanted == WAYS_OUT ? name : peers, wanted == WAYS_OUT ? peers : name);
}

/* --- other faults --- */

/* Returns the faults of messages to `peer`, or of the node itself (0), that `other` does not
 * have. */
static uint32_t faults_only_of(const struct sample *s, const struct sample *other, uint32_t peer,
			       char *ret_text, size_t size)
{
	struct fault_status some[STATUS_FAULTS_MAX];
	struct sample only = {.faults = some};

	for (uint32_t i = 0; i < s->faults_n; i++) {
		const struct fault_status *f = &s->faults[i];
		bool both = false;
		for (uint32_t k = 0; k < other->faults_n; k++)
			both |= other->faults[k].peer == f->peer &&
				strcmp(other->faults[k].text, f->text) == 0;
		if (!both)
			some[only.faults_n++] = *f;
	}
	return sample_faults(&only, peer, ret_text, size);
}

/* Reports one event for all peers to which the same fault begins or ends. */
static void tell_faults(struct model *m, const struct track *t, const struct sample *before,
			const struct sample *now, bool begins)
{
	const struct sample *has = begins ? now : before, *lacks = begins ? before : now;
	struct model_event what = {
		.kind = begins ? EVENT_FAULT : EVENT_HEALED, .node = t->node.id, .group = -1};
	char text[160], others[160], where[200], left[32] = "";
	uint64_t reported = 0; /* bit i: has->faults[i] */

	for (uint32_t i = 0; i < has->faults_n; i++) {
		uint32_t first = has->faults[i].peer;
		uint32_t left_ms = faults_only_of(has, lacks, first, text, sizeof text);
		struct text names = text_in(where, sizeof where);
		if (!text[0] || reported >> i & 1)
			continue;
		for (uint32_t k = i; k < has->faults_n; k++) {
			uint32_t peer = has->faults[k].peer;
			faults_only_of(has, lacks, peer, others, sizeof others);
			if (reported >> k & 1 || !peer != !first || strcmp(text, others) != 0)
				continue;
			text_put(&names, "%s%s", k == i ? "to " : ", ", model_node_name(m, peer));
			for (uint32_t j = k; j < has->faults_n; j++)
				reported |= (uint64_t)(has->faults[j].peer == peer) << j;
		}
		if (first)
			text_put(&names, ":");
		if (begins)
			snprintf(left, sizeof left, ", %u s left", (left_ms + 999) / 1000);
		events_add(m, &what, "%s %s %s%s%s", t->node.name, first ? where : "has",
			   begins ? "" : "no more ", text, left);
	}
}

void events_compare(struct model *m, struct track *t, const struct sample *before,
		    const struct sample *now)
{
	static const struct sample nothing = {.error = ""};

	if (before)
		compare_state(m, t, before, now);
	if (now->reported) {
		for (uint32_t i = 0; i < now->groups_n; i++) {
			compare_group(m, t, &now->groups[i]);
			compare_snapshot(m, t, &now->groups[i], t->snapshots[0] == 0 && !before);
		}
	}
	for (unsigned ways = WAYS_IN; ways <= WAYS_BOTH; ways++) {
		tell_cuts(m, t, before ? before : &nothing, now, ways, true);
		if (before)
			tell_cuts(m, t, before, now, ways, false);
	}
	tell_faults(m, t, before ? before : &nothing, now, true);
	/* If the process has ended, its faults ended with it, which is no event. */
	if (before && now->state != NODE_DOWN)
		tell_faults(m, t, before, now, false);
}

/* --- commands --- */

static struct running *command_of(struct model *m, int64_t id)
{
	for (size_t i = 0; i < MODEL_COMMANDS_MAX; i++) {
		if (m->commands[i].text[0] && m->commands[i].id == id)
			return &m->commands[i];
	}
	return NULL;
}

/* The effects of a command are events of their own. Its end is an event only if it failed. */
void events_command(struct model *m, const json_t *command)
{
	struct model_event what = {.kind = EVENT_COMMAND, .group = -1};
	const char *text = json_field_text(command, "text");
	const char *says = json_field_text(command, "says");
	int64_t id = json_field_int(command, "id"), code = json_field_int(command, "code");
	struct running *c;

	if (text[0]) {
		c = &m->commands[m->commands_next++ % MODEL_COMMANDS_MAX];
		c->id = id;
		snprintf(c->text, sizeof c->text, "%s", text);
		events_add(m, &what, "drover %s", text);
		return;
	}
	c = command_of(m, id);
	if (code && c)
		events_add(m, &what, "'drover %s' exited with %lld%s%s", c->text, (long long)code,
			   says[0] ? ": " : "", says);
	if (c)
		c->text[0] = 0;
}
