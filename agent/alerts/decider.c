#include "agent/alerts/decider.h"

#include "common/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#define ROUND_MAX_MS 5000 /* more means that this node was paused, and has observed nothing */
#define RECURRENCE_US (3600 * UINT64_C(1000000))
#define RECURRENCES_MAX 6
#define BACKOFFS_MAX 4
#define RETRY_MAX_MS 60000

/* What a survey says about the whole cluster. */
struct overview {
	const struct alert_survey *survey;
	uint32_t voters, responding, working;
	uint64_t led;
	bool outage; /* a voter or learner is down */
	bool disks_full, quorum;
};

static unsigned kind_of(const json_t *problem)
{
	unsigned kind = conditions_find(json_field_text(problem, "kind"));

	return kind < PROBLEM_KINDS ? kind : CONDITIONS;
}

/* The first kind of problem that stops the member, or CONDITIONS. */
static unsigned stopped_by(const struct surveyed *m)
{
	unsigned first = CONDITIONS;

	for (size_t i = 0; i < json_array_size(m->problems); i++) {
		unsigned kind = kind_of(json_array_get(m->problems, i));
		if (kind < first && condition_rows[kind].grade == PROBLEM_STOPS)
			first = kind;
	}
	return first;
}

static bool is_down(const struct surveyed *m)
{
	return !m->responds && !m->heard;
}

static unsigned down_kind(const struct surveyed *m)
{
	return m->role == MEMBER_REPLICA ? CONDITION_REPLICA_DOWN : CONDITION_NODE_DOWN;
}

static const struct surveyed *member_of(const struct alert_survey *s, uint32_t id)
{
	for (const struct surveyed *m = s->members; m < s->members + s->n; m++) {
		if (m->id == id)
			return m;
	}
	return NULL;
}

static struct overview overview_of(const struct alert_survey *s)
{
	struct overview o = {.survey = s};
	uint32_t full = 0;

	for (const struct surveyed *m = s->members; m < s->members + s->n; m++) {
		if (m->role == MEMBER_REPLICA)
			continue;
		o.led |= m->led;
		o.outage |= is_down(m);
		if (m->role != MEMBER_VOTER)
			continue;
		o.voters++;
		o.responding += !is_down(m);
		o.working += !is_down(m) && stopped_by(m) == CONDITIONS;
		full += stopped_by(m) == PROBLEM_DISK_FULL;
	}
	o.disks_full = full && o.responding - full <= o.voters / 2;
	o.quorum = !o.disks_full && o.led == (UINT64_C(1) << s->groups_n) - 1;
	return o;
}

/* Returns the coordinator's id; 0: other nodes hear a leader of group 0 that does not respond to
 * this node. */
static uint32_t coordinator(const struct overview *o)
{
	const struct alert_survey *s = o->survey;
	bool elsewhere = o->led & 1;
	uint32_t lowest = 0;

	for (const struct surveyed *m = s->members; m < s->members + s->n; m++) {
		if (m->active && m->leads)
			return m->id;
		if (m->active && !lowest)
			lowest = m->id;
		elsewhere &= !m->leads;
	}
	return elsewhere ? 0 : lowest;
}

/* --- observing --- */

static bool is_about(const struct incident_cause *c, unsigned kind, uint32_t subject)
{
	return c->kind == kind && c->subject == subject;
}

static struct alert_incident *find_open(struct incidents *all, unsigned kind, uint32_t subject)
{
	for (struct alert_incident *i = all->list; i < all->list + all->n; i++) {
		if (!i->closed && is_about(&i->cause, kind, subject))
			return i;
	}
	return NULL;
}

/* Finds or adds it. NULL: there are too many. */
static struct condition_timer *timer_for(struct decider *d, const struct incident_cause *c)
{
	for (struct condition_timer *t = d->timers; t < d->timers + d->timers_n; t++) {
		if (is_about(&t->cause, c->kind, c->subject))
			return t;
	}
	if (d->timers_n == DECIDER_TIMERS_MAX)
		return NULL;
	d->timers[d->timers_n] = (struct condition_timer){.cause = *c};
	return &d->timers[d->timers_n++];
}

static void observe(struct decider *d, const struct surveyed *m, unsigned kind, uint32_t about,
		    const char *detail, const char *remedy)
{
	const uint32_t subjects[] = {[PER_NODE] = m->id, [PER_CLUSTER] = 0, [PER_SUBJECT] = about};
	struct incident_cause c = {
		.kind = kind, .subject = subjects[condition_rows[kind].scope], .node = m->id};
	struct condition_timer *t = timer_for(d, &c);

	if (!t || t->present)
		return;
	memcpy(c.node_name, m->name, sizeof c.node_name);
	slice_copy(slice_str(detail), c.detail, sizeof c.detail);
	slice_copy(slice_str(remedy), c.remedy, sizeof c.remedy);
	t->cause = c;
	t->present = true;
}

static void observe_member(struct decider *d, const struct overview *o, const struct surveyed *m)
{
	char text[PROBLEM_TEXT_MAX];

	if (m->id == d->self && !o->quorum) {
		snprintf(text, sizeof text, "no quorum: it reaches %u of %u voters, and %s",
			 o->responding, o->voters,
			 o->disks_full ? "too few have free disk space" : "finds no leader");
		observe(d, m, CONDITION_QUORUM_LOST, 0, text,
			"writes fail, unless a majority still works out of this node's reach; see "
			"'drover status'");
	}
	if (is_down(m)) {
		snprintf(text, sizeof text,
			 "check its host and network; see 'drover status', then 'drover start %s'",
			 m->name);
		observe(d, m, down_kind(m), 0, "down or unreachable", text);
	}
	for (size_t i = 0; i < json_array_size(m->problems); i++) {
		const json_t *p = json_array_get(m->problems, i);
		unsigned kind = kind_of(p);
		if (kind < CONDITIONS && condition_rows[kind].wait_s)
			observe(d, m, kind, json_field_count32(p, "about"),
				json_field_text(p, "detail"), json_field_text(p, "remedy"));
	}
}

/* Is it a symptom of something else, or does the survey not show whether it holds? */
static bool is_undecided(struct decider *d, const struct overview *o,
			 const struct condition_timer *t)
{
	unsigned kind = t->cause.kind;
	const struct condition_row *row = &condition_rows[kind];
	const struct surveyed *m = member_of(o->survey, t->cause.node);

	if (kind == CONDITION_QUORUM_LOST)
		return false;
	if (!o->quorum)
		return !t->present || kind >= PROBLEM_KINDS || row->symptom != SYMPTOM_NEVER;
	if (!m)
		return false;
	unsigned stop = stopped_by(m);
	if (kind == down_kind(m))
		return m->restarting ||
		       (stop < CONDITIONS && condition_rows[stop].symptom == SYMPTOM_OF_NODE);
	if (kind < PROBLEM_KINDS && !m->responds && row->scope != PER_SUBJECT)
		return true;
	if (row->symptom == SYMPTOM_OF_NODE)
		return stop < kind || find_open(&d->incidents, down_kind(m), m->id);
	return row->symptom == SYMPTOM_OF_OUTAGE && o->outage;
}

/* --- opening and closing --- */

static void open_incident(struct decider *d, const struct overview *o,
			  const struct condition_timer *t)
{
	struct alert_incident i = {.cause = t->cause,
				   .voters = o->voters,
				   .working = o->working,
				   .opened = incidents_next_time(&d->incidents),
				   .since_us = o->survey->wall_us - t->present_ms * 1000};

	snprintf(i.id, sizeof i.id, "%016" PRIx64, o->survey->random + i.opened);
	if (incidents_count_open(&d->incidents) < INCIDENTS_OPEN_MAX)
		incidents_merge(&d->incidents, &i);
}

static uint64_t closing_delay_ms(const struct decider *d, const struct alert_incident *open)
{
	const struct incidents *all = &d->incidents;
	unsigned recurrences = 0;

	for (const struct alert_incident *i = all->list; i < all->list + all->n; i++)
		recurrences += i->closed && i->until_us + RECURRENCE_US > open->since_us &&
			       is_about(&i->cause, open->cause.kind, open->cause.subject);
	return d->delay_ms << MIN(recurrences, RECURRENCES_MAX);
}

/* Returns whether the timer is still needed. */
static bool advance(struct decider *d, const struct overview *o, struct condition_timer *t,
		    uint64_t round_ms)
{
	unsigned kind = t->cause.kind;
	struct alert_incident *open = find_open(&d->incidents, kind, t->cause.subject);
	uint64_t wait_ms = condition_rows[kind].wait_s * d->delay_ms / CONDITION_DELAY_S;
	uint64_t passed_ms = t->present == t->was_present ? round_ms : 0;

	if (is_undecided(d, o, t)) {
		t->absent_ms = 0;
	} else if (t->present) {
		t->absent_ms = 0;
		t->present_ms = MIN(t->present_ms + passed_ms, wait_ms);
		if (d->coordinates && !open && t->present_ms == wait_ms && !d->ignored[kind])
			open_incident(d, o, t);
	} else {
		t->absent_ms += passed_ms;
		t->present_ms -= MIN(t->present_ms, passed_ms);
		if (d->coordinates && open && t->absent_ms >= closing_delay_ms(d, open)) {
			open->closed = incidents_next_time(&d->incidents);
			open->until_us = o->survey->wall_us - t->absent_ms * 1000;
		}
	}
	t->was_present = t->present;
	t->present = false;
	return open || t->was_present || (t->present_ms && t->absent_ms < d->delay_ms);
}

static void update_incidents(struct decider *d, const struct alert_survey *s)
{
	const struct overview o = overview_of(s);
	uint64_t round_ms = d->round_ms ? MIN(s->now_ms - d->round_ms, ROUND_MAX_MS) : 0;

	d->round_ms = s->now_ms;
	d->coordinates = coordinator(&o) == d->self;
	for (size_t i = 0; i < d->incidents.n; i++) {
		if (!d->incidents.list[i].closed)
			timer_for(d, &d->incidents.list[i].cause);
	}
	for (size_t i = 0; i < s->n; i++)
		observe_member(d, &o, &s->members[i]);
	for (size_t i = d->timers_n; i-- > 0;) {
		if (!advance(d, &o, &d->timers[i], round_ms) && i < --d->timers_n)
			d->timers[i] = d->timers[d->timers_n];
	}
}

/* For a removed node: closes the quorum-lost incidents that it has reported itself, which the
 * members do not know, and drops all others, which the members handle. */
static void withdraw(struct decider *d, const struct alert_survey *s)
{
	struct incidents *all = &d->incidents;
	uint64_t now = incidents_next_time(all);
	size_t kept = 0;

	d->round_ms = s->now_ms;
	d->coordinates = false;
	for (struct alert_incident *i = all->list; i < all->list + all->n; i++) {
		if (i->cause.kind != CONDITION_QUORUM_LOST || i->cause.node != d->self ||
		    i->sent == SENT_NOTHING)
			continue;
		if (!i->closed) {
			i->closed = now;
			i->until_us = s->wall_us;
		}
		all->list[kept++] = *i;
	}
	all->n = kept;
}

/* --- taking turns --- */

void decider_begin(struct decider *d, uint64_t now_ms)
{
	const struct alert_incident *next = incidents_first_unsent(&d->incidents);

	if (d->posting)
		return;
	/* In the first round, the connections may not be up, and the saved incidents outdated. */
	d->claims = next && d->round_ms && !d->yields && now_ms >= d->retry_ms;
	if (d->claims)
		d->message = *next;
	if (!next)
		d->failures = 0;
}

bool decider_end(struct decider *d, const struct alert_survey *s)
{
	bool contested = false;

	if (s->removed)
		withdraw(d, s);
	else
		update_incidents(d, s);
	d->yields = false;
	for (const struct surveyed *m = s->members; m < s->members + s->n; m++) {
		contested |= m->active && m->claims && m->id != d->self;
		d->yields |= m->active && m->claims && m->id < d->self;
	}
	if (d->posting)
		return false;
	const struct alert_incident *next = incidents_first_unsent(&d->incidents);
	d->claims &= !d->yields && next && strcmp(next->id, d->message.id) == 0 &&
		     next->sent == d->message.sent;
	d->posting = d->claims && !contested;
	return d->posting;
}

void decider_posted(struct decider *d, bool accepted, uint64_t now_ms)
{
	d->posting = d->claims = false;
	if (accepted) {
		d->message.sent++;
		incidents_merge(&d->incidents, &d->message);
		d->failures = 0;
		return;
	}
	d->retry_ms = now_ms + MIN((d->delay_ms / 4) << d->failures, RETRY_MAX_MS);
	d->failures += d->failures < BACKOFFS_MAX;
}
