#include "console/watch/report/summary.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/text/fields.h"

#include <string.h>

#define ABSENCES_SHOWN 4
#define HISTORY_PROBES 100

static void put_duration(struct buf *b, uint64_t from_us, uint64_t to_us)
{
	field_put_ms(b, (double)(clock_elapsed(from_us, to_us) / 1000));
}

void summary_put_period(struct buf *b, const struct incident *in)
{
	char time[CLOCK_TEXT_BYTES];

	clock_format(in->from_us, time);
	buf_printf(b, "%.10s %.8s", time, time + 11);
	if (in->to_us > in->from_us) {
		buf_put_text(b, ", for ");
		put_duration(b, in->from_us, in->to_us);
	}
	if (in->open)
		buf_put_text(b, " so far");
}

static void put_absence(struct buf *b, const struct absence *a)
{
	static const char *const words[][2] = {
		[ABSENCE_RETURNED] = {"was down for", ""},
		[ABSENCE_REMOVED] = {"was down for", ", and was then removed"},
		[ABSENCE_OPEN] = {"has been down for", ""},
		[ABSENCE_END_UNKNOWN] = {"was down for an unknown time", ""},
	};

	buf_printf(b, "%s %s", a->member, words[a->outcome][0]);
	if (a->outcome != ABSENCE_END_UNKNOWN) {
		buf_put_text(b, " ");
		put_duration(b, a->from_us, a->to_us);
	}
	if (a->cause[0])
		buf_printf(b, " (%s)", a->cause);
	buf_printf(b, "%s. ", words[a->outcome][1]);
}

static void put_writes(struct buf *b, const struct incident *in)
{
	if (in->outage_unknown) {
		buf_put_text(b, "Writes stopped for an unknown time.");
	} else if (in->leader_changes == 0) {
		buf_put_text(b, "No failover stopped writes.");
	} else {
		if (in->leader_changes == 1)
			buf_put_text(b, "A change of leader stopped writes for ");
		else
			buf_printf(b, "%u changes of leader stopped writes for up to ",
				   in->leader_changes);
		field_put_ms(b, (double)in->outage_ms);
		buf_put_text(b, ".");
	}
}

void summary_put_incident(struct buf *b, const struct incident *in)
{
	if (in->absences_n == 0 || strcmp(in->trigger->member, in->absences[0].member) != 0)
		buf_printf(b, "%s. ", in->trigger->text);
	for (size_t i = 0; i < in->absences_n && i < ABSENCES_SHOWN; i++)
		put_absence(b, &in->absences[i]);
	if (in->absences_n > ABSENCES_SHOWN)
		buf_put_text(b, "The timeline has further outages. ");
	for (size_t i = 0; i < in->problems_n; i++) {
		const char *text = in->problems[i]->text;
		buf_printf(b, "%.*s. ", (int)strcspn(text, ";"), text); /* without the remedy */
	}
	if (in->more_problems)
		buf_put_text(b, "The timeline has further problems. ");
	put_writes(b, in);
}

void summary_put_open(struct buf *b, const struct cluster_view *now)
{
	json_t *listed = json_object();

	/* List the problems of grade "note", which the verdict leaves out. */
	for (const struct cluster_node *n = now->nodes; n < now->nodes + now->n; n++) {
		const json_t *p, *problems = json_object_get(n->status, "problems");
		for (size_t i = 0; (p = json_array_get(problems, i)); i++) {
			const char *kind = json_field_text(p, "kind");
			if (strcmp(json_field_text(p, "grade"), "note") != 0 ||
			    json_object_get(listed, kind))
				continue;
			json_object_set_new(listed, kind, json_true());
			buf_printf(b, "%s: %s; ", n->conf->name, json_field_text(p, "detail"));
		}
	}
	if (now->health == HEALTH_HEALTHY && !json_object_size(listed))
		buf_put_text(b, "nothing; ");
	buf_put_text(b, now->verdict);
	json_decref(listed);
}

/* Lists the nodes that went away and are no longer members. */
static void put_removed(struct buf *b, const struct model *m)
{
	json_t *listed = json_object();

	for (size_t i = 0; i < model_events(m); i++) {
		const struct model_event *e = model_event(m, i);
		if (!e->witness || e->node || json_object_get(listed, e->member))
			continue;
		json_object_set_new(listed, e->member, json_true());
		buf_printf(b, "the log and graphs of %s, which was removed; ", e->member);
	}
	json_decref(listed);
}

static void put_missing_logs(struct buf *b, const struct incident_report *r)
{
	const json_t *log, *logs = json_object_get(r->lines, "searched");
	bool truncated = json_array_size(json_object_get(r->lines, "matches")) >= REPORT_LINES_MAX;

	for (size_t i = 0; (log = json_array_get(logs, i)); i++) {
		if (json_object_get(log, "error"))
			buf_printf(b, "the log of %s; ", json_field_text(log, "name"));
		truncated |= json_is_false(json_object_get(log, "complete"));
	}
	if (truncated)
		buf_put_text(b, "older log lines, and possibly their events; ");
}

void summary_put_missing(struct buf *b, const struct incident_report *r)
{
	uint64_t step_us = (r->to_us - r->from_us) / HISTORY_PROBES;
	size_t before = b->len;
	unsigned unknown = 0;
	const json_t *row;

	put_missing_logs(b, r);
	put_removed(b, r->model);
	if (!r->statements)
		buf_put_text(b, "the statements; ");
	for (size_t i = 0; (row = json_array_get(r->statements, i)); i++)
		if (json_field_text(row, "error")[0])
			buf_printf(b, "the statements of %s; ", json_field_text(row, "node"));
	for (unsigned i = 0; i < HISTORY_PROBES; i++)
		unknown += !model_knows(r->model, r->from_us + i * step_us + step_us / 2);
	if (unknown)
		buf_printf(b, "graphs for about %u%% of the period; ",
			   unknown * 100 / HISTORY_PROBES);
	if (b->len == before)
		buf_put_text(b, "nothing");
	else
		buf_cut(b, b->len - strlen("; "));
}
