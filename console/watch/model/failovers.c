/* Makes one event of a failover, however many groups it concerns.
 *
 * Each election is reported twice, in any order: the samples show its winner, and the winner's log
 * says why it was held and for how long writes stopped. Elections that replace the same leader
 * within FAILOVER_US are one failover, whose text is rewritten as more becomes known.
 */
#include "common/proto/node_event.h"
#include "console/text/text.h"
#include "console/watch/model/model_state.h"

#include <stdlib.h>
#include <string.h>

#define FAILOVER_US 5000000u
#define SKEW_US 600000000u /* between an agent's clock and the console's */

static const char silent[] = "silent", handed_over[] = "handed over", no_quorum[] = "no quorum";

struct observed_failover {
	struct model_event event; /* must be first */
	uint32_t from;
	const char *cause;
	uint64_t terms[STATUS_GROUPS_MAX];
	uint32_t leaders[STATUS_GROUPS_MAX];
	char text[240];
};

static struct observed_failover *find(const struct model *m, const struct takeover *t)
{
	struct observed_failover *same_time = NULL;

	for (size_t i = ring_until(&m->events, t->at_us + SKEW_US); i-- > 0;) {
		struct model_event *e = ring_item(&m->events, i);
		if (e->at_us + SKEW_US < t->at_us)
			break;
		if (e->kind != EVENT_LEADER)
			continue;
		struct observed_failover *f = (struct observed_failover *)e;
		if (f->terms[t->group] == t->term)
			return f;
		if (!same_time && !f->terms[t->group] &&
		    (f->from == t->from || (!t->from && f->cause == no_quorum)) &&
		    (!f->cause || !t->cause ||
		     (f->cause == handed_over) == (t->cause == handed_over)) &&
		    e->at_us + FAILOVER_US > t->at_us && t->at_us + FAILOVER_US > e->at_us)
			same_time = f;
	}

	return same_time;
}

/* The new leader cannot tell a pause from a cut, but the samples may. */
static const char *cause_of(const struct model *m, const struct observed_failover *f)
{
	int old = model_node_index(m, f->from), new = model_node_index(m, f->event.node);
	uint64_t after_us = f->event.at_us + 1000000;
	const struct sample *s = old < 0 ? NULL : model_at(m, (size_t)old, after_us);
	const struct sample *winner = new < 0 ? NULL : model_at(m, (size_t) new, after_us);
	const struct link_status *link = winner ? sample_link(winner, f->from) : NULL;

	if (f->cause && f->cause != silent)
		return f->cause;
	if (s && s->state == NODE_PAUSED)
		return "paused";
	if (link && (link->cut_in || link->cut_out))
		return "cut off";
	return !f->cause && s && s->state == NODE_DOWN ? "down" : f->cause;
}

static void describe(const struct model *m, struct observed_failover *f)
{
	struct text t = text_in(f->text, sizeof f->text);
	const char *names[CONF_NODES_MAX], *cause = cause_of(m, f);
	size_t n = 0;

	for (size_t i = 0; i < m->n; i++) {
		bool won = false;
		for (unsigned g = 0; g < STATUS_GROUPS_MAX; g++)
			won |= f->leaders[g] == m->tracks[i]->node.id;
		if (won && n == 0)
			f->event.node = m->tracks[i]->node.id;
		if (won)
			names[n++] = m->tracks[i]->node.name;
	}

	for (size_t i = 0; i < n; i++)
		text_put(&t, "%s%s", i == 0 ? "" : i + 1 < n ? ", " : " and ", names[i]);
	if (!f->from || (n == 1 && f->from == f->event.node))
		text_put(&t, " %s elected%s", n == 1 ? "was" : "were", f->from ? " again" : "");
	else
		text_put(&t, " took over from %s%s%s%s",
			 model_node_index(m, f->from) >= 0 ? model_node_name(m, f->from)
			 : f->event.member[0]		   ? f->event.member
							   : "a former member",
			 cause ? " (" : "", cause ? cause : "", cause ? ")" : "");
	if (f->event.lasted_ms >= 10000)
		text_put(&t, "; no writes for %.1f s", (double)f->event.lasted_ms / 1000);
	else if (f->event.lasted_ms)
		text_put(&t, "; no writes for %u ms", (unsigned)f->event.lasted_ms);
}

/* An election that soon had a winner needs no line of its own. */
static void forget_elections(struct model *m, uint64_t at_us)
{
	for (size_t i = m->events.n; i-- > 0 && model_event(m, i)->at_us + FAILOVER_US > at_us;)
		if (model_event(m, i)->kind == EVENT_ELECTION &&
		    model_event(m, i)->at_us < at_us + FAILOVER_US)
			ring_remove(&m->events, i);
}

static void set_replaced(struct observed_failover *f, const struct takeover *t)
{
	slice_copy(slice_str(t->from_name), f->event.member, sizeof f->event.member);
	f->event.trouble = f->cause != handed_over;
}

void failovers_add(struct model *m, const struct takeover *t)
{
	forget_elections(m, t->at_us);
	struct observed_failover *f = find(m, t);
	if (!f) {
		if (!(f = calloc(1, sizeof *f)))
			return;
		f->event = (struct model_event){.at_us = t->at_us,
						.kind = EVENT_LEADER,
						.node = t->leader,
						.group = (int)t->group,
						.term = t->term,
						.text = f->text};
		f->from = t->from;
		ring_insert(&m->events, t->at_us, f, sizeof *f);
	}

	if (f->event.group != (int)t->group)
		f->event.group = -1;
	f->terms[t->group] = t->term;
	f->leaders[t->group] = t->leader;
	if (t->cause && (!f->cause || f->cause == silent))
		f->cause = t->cause;
	if (t->outage_ms > f->event.lasted_ms)
		f->event.lasted_ms = t->outage_ms;
	if (t->from_name)
		set_replaced(f, t);
	describe(m, f);
}

/* Takes a failover's outage from a follower's report of a long wait for a leader. That counts only
 * if the new leader has reported no outage or cause, since the follower may just have been cut
 * off. */
static void add_wait(struct model *m, const struct takeover *t)
{
	struct observed_failover *f = find(m, t);

	if (!f || f->terms[t->group] != t->term || f->event.lasted_ms || f->cause ||
	    t->at_us >= f->event.at_us + FAILOVER_US)
		return;
	f->from = t->from;
	f->cause = no_quorum;
	set_replaced(f, t);
	/* The follower may have heard of the election late. */
	uint64_t late_ms = t->at_us > f->event.at_us ? (t->at_us - f->event.at_us) / 1000 : 0;
	f->event.lasted_ms = t->outage_ms > late_ms ? t->outage_ms - late_ms : 0;
	describe(m, f);
}

void failovers_take(struct model *m, const struct log_line *line, const struct node_event *e)
{
	static const char *const causes[ELECTION_CAUSES] = {
		[ELECTION_KILLED] = "killed",
		[ELECTION_HOST_LOST] = "host lost",
		[ELECTION_HANDED_OVER] = handed_over,
		[ELECTION_SILENT] = silent,
		[ELECTION_STEPPED_DOWN] = "stepped down",
	};

	if (e->group >= STATUS_GROUPS_MAX)
		return;
	struct takeover t = {.at_us = line->at_us,
			     .term = e->term,
			     .group = e->group,
			     .leader = line->node,
			     .cause = causes[e->cause],
			     .outage_ms = e->lasted_ms};
	if (e->cause != ELECTION_UNKNOWN) {
		t.from_name =
			e->cause == ELECTION_REELECTED ? model_node_name(m, line->node) : e->member;
		t.from = model_node_id(m, t.from_name, UINT32_MAX);
	}
	if (e->cause == ELECTION_LONG_WAIT)
		add_wait(m, &t);
	else
		failovers_add(m, &t);
}

static bool is_absent(const struct model *m, uint32_t id, uint64_t at_us)
{
	int node = model_node_index(m, id);
	const struct sample *s = node < 0 ? NULL : model_at(m, (size_t)node, at_us);

	return s && s->state != NODE_UP;
}

const struct model_event *model_last_failover(const struct model *m, uint64_t at_us)
{
	const struct model_event *latest = NULL;

	for (size_t i = model_events_until(m, at_us); i-- > 0;) {
		const struct model_event *e = model_event(m, i);
		const struct observed_failover *f = (const struct observed_failover *)e;
		if (e->kind != EVENT_LEADER || !f->from)
			continue;
		if (is_absent(m, f->from, at_us))
			return e;
		if (!latest)
			latest = e;
		if (f->cause != handed_over)
			break;
	}

	return latest;
}
