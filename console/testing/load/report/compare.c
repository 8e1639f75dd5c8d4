#include "console/testing/load/report/compare.h"

#include "console/testing/load/report/grid.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

struct difference {
	const char *phase;
	enum metric_id metric;
	bool known[2];
	double values[2];
	double change; /* 0.1: ten percent more; INFINITY: from nothing */
	bool worse;
};

int tolerance_parse(const char *text, double *ret_tolerance, struct err *e)
{
	size_t digits = strspn(text, "0123456789.");
	char *end;
	double percent = strtod(text, &end);

	if (digits == 0 || end != text + digits || (strcmp(end, "%") != 0 && percent != 0))
		return err_set(e, ERR_INVALID,
			       "--tolerance takes a percentage, such as 10%%, not '%s'", text);
	*ret_tolerance = percent / 100;
	return 0;
}

static bool judged(enum metric_id id)
{
	return id != METRIC_MAX && id != METRIC_P999;
}

static struct difference differ(const struct comparison *c, const char *name,
				const struct result_phase *const phases[2], enum metric_id id)
{
	struct difference d = {.phase = name, .metric = id};

	for (int i = 0; i < 2; i++)
		d.known[i] = metric_value(phases[i], id, &d.values[i]);
	double from = d.values[0], to = d.values[1];
	if (d.known[0] && d.known[1])
		d.change = to == from ? 0 : from > 0 ? to / from - 1 : INFINITY;
	bool more = metric_table[id].more_is_better;
	d.worse = judged(id) && d.known[0] &&
		  (!d.known[1] || (more ? -d.change : d.change) > c->tolerance);
	return d;
}

/* Whether there is anything to say. Reads write no rows, and two searches for a limit have run at
 * different rates, so that only the limits can be compared. */
static bool of_interest(const struct difference *d, const struct result_phase *first)
{
	if (d->metric == METRIC_ROWS && strcmp(d->phase, "mixed") == 0)
		return false;
	if (first->stages.bound[0] && d->metric != METRIC_LIMIT)
		return false;
	return d->known[0] || d->known[1];
}

static json_t *difference_json(const struct difference *d)
{
	json_t *o = json_pack("{ss ss sb}", "phase", d->phase, "metric",
			      metric_table[d->metric].name, "worse", d->worse);

	json_object_set_new(o, "a", d->known[0] ? json_real(d->values[0]) : json_null());
	json_object_set_new(o, "b", d->known[1] ? json_real(d->values[1]) : json_null());
	json_object_set_new(o, "change_percent",
			    d->known[0] && d->known[1] && isfinite(d->change)
				    ? json_real(round(d->change * 10000) / 100)
				    : json_null());
	return o;
}

static void put_difference(struct report_grid *g, const struct difference *d)
{
	char text[METRIC_TEXT_MAX];

	grid_cell(g, "%s", d->phase);
	grid_cell(g, "%s", metric_table[d->metric].name);
	for (int i = 0; i < 2; i++) {
		if (d->known[i])
			metric_text(d->metric, d->values[i], text);
		grid_cell(g, "%s", d->known[i] ? text : "-");
	}
	if (!d->known[0] || !d->known[1])
		grid_cell(g, "-");
	else if (isfinite(d->change))
		grid_cell(g, "%+.1f%%", d->change * 100);
	else
		grid_cell(g, "new");
	grid_cell(g, d->worse ? "worse" : "");
}

size_t compare_print(FILE *f, const struct comparison *c, enum output form)
{
	const struct column columns[] = {
		{"phase", "Phase", ALIGN_LEFT},	   {"metric", "", ALIGN_LEFT},
		{"a", c->names[0], ALIGN_RIGHT},   {"b", c->names[1], ALIGN_RIGHT},
		{"change", "Change", ALIGN_RIGHT}, {"worse", "", ALIGN_LEFT},
	};
	struct report_grid *g = grid_new(columns, sizeof columns / sizeof columns[0]);
	json_t *list = json_array();
	size_t worse = 0;

	for (int i = 0; i < 2 * METRICS_N; i++) {
		bool mixed = i >= METRICS_N;
		const struct result_phase *phases[2];
		for (int k = 0; k < 2; k++)
			phases[k] = mixed ? &c->tests[k]->mixed : &c->tests[k]->populate;
		struct difference d = differ(c, mixed ? "mixed" : "populate", phases,
					     (enum metric_id)(i % METRICS_N));
		if (!of_interest(&d, phases[0]))
			continue;
		worse += d.worse;
		put_difference(g, &d);
		json_array_append_new(list, difference_json(&d));
	}
	if (form == OUTPUT_JSON)
		output_json(f,
			    json_pack("{sI sf so}", "worse", (json_int_t)worse, "tolerance_percent",
				      c->tolerance * 100, "differences", json_incref(list)));
	else
		grid_print(g, f, form == OUTPUT_TSV ? GRID_TSV : GRID_RULED);
	json_decref(list);
	grid_free(g);
	return worse;
}
