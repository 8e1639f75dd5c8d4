#include "console/testing/load/result/limits.h"

#include "console/text/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Reads the number and its unit; both are all that is left of the text. */
static int read_value(struct limit *l, const char *p, struct err *e)
{
	const struct metric *m = &metric_table[l->metric];
	size_t digits = strspn(p, "0123456789.");
	char *end;

	l->value = strtod(p, &end);
	/* strtod also takes "inf", "0x10" and "1e9". */
	if (digits == 0 || end != p + digits)
		return err_set(e, ERR_INVALID,
			       "'%s': expected a number after the operator, not '%s'", l->text, p);
	while (*end == ' ')
		end++;
	if (m->unit == METRIC_MS) {
		if (strcmp(end, "us") == 0)
			l->value /= 1000;
		else if (strcmp(end, "s") == 0)
			l->value *= 1000;
		else if (strcmp(end, "ms") != 0)
			return err_set(e, ERR_INVALID,
				       "'%s': %s takes a duration with a unit, such as 20ms, 500us "
				       "or 1.5s",
				       l->text, m->name);
		return 0;
	}
	l->percent = l->metric == METRIC_ERRORS && strcmp(end, "%") == 0;
	if (*end && !l->percent)
		return err_set(e, ERR_INVALID, "'%s': %s takes a plain number%s; unexpected '%s'",
			       l->text, m->name,
			       l->metric == METRIC_ERRORS ? " or a percentage, such as 1%" : "",
			       end);
	return 0;
}

static int read_metric(struct limit *l, const char *name, size_t n, struct err *e)
{
	char known[128];
	struct text t = text_in(known, sizeof known);
	int id = metric_find(name, n);

	for (int i = 0; i < METRICS_N; i++)
		text_put(&t, "%s%s", i ? ", " : "", metric_table[i].name);
	if (id < 0)
		return err_set(e, ERR_INVALID, "'%s': unknown metric '%.*s'; use one of %s",
			       l->text, (int)n, name, known);
	l->metric = (enum metric_id)id;
	return 0;
}

static int read_limit(struct limit *l, struct err *e)
{
	const char *p = l->text + strspn(l->text, " ");
	const char *colon = strrchr(p, ':');

	if (colon && strncmp(p, "populate:", 9) == 0)
		l->phase = LIMIT_POPULATE;
	else if (colon && strncmp(p, "mixed:", 6) == 0)
		l->phase = LIMIT_MIXED;
	else if (colon)
		l->phase = LIMIT_OPERATION;
	if (l->phase == LIMIT_OPERATION)
		snprintf(l->operation, sizeof l->operation, "%.*s", (int)(colon - p), p);
	if (colon)
		p = colon + 1 + strspn(colon + 1, " ");
	size_t n = strcspn(p, "<>= ");
	const char *op = p + n + strspn(p + n, " ");
	if (n == 0 || (*op != '<' && *op != '>'))
		return err_set(e, ERR_INVALID,
			       "'%s' is not a limit; write it as 'p99>20ms' or 'rows/s<1000'",
			       l->text);
	int rc = read_metric(l, p, n, e);
	if (rc)
		return rc;
	l->less = *op++ == '<';
	l->or_equal = *op == '=';
	op += l->or_equal;
	return read_value(l, op + strspn(op, " "), e);
}

int limits_add(struct limits *l, const char *text, struct err *e)
{
	struct limit limit = {0};

	if (l->n == LIMITS_MAX)
		return err_set(e, ERR_LIMIT, "at most %d limits are allowed", LIMITS_MAX);
	if (strlen(text) >= sizeof limit.text)
		return err_set(e, ERR_INVALID, "'%.40s…' is too long for a limit", text);
	snprintf(limit.text, sizeof limit.text, "%s", text);
	int rc = read_limit(&limit, e);
	const char *comma = strchr(text, ',');
	if (rc && comma && strpbrk(comma, "<>"))
		return err_set(e, ERR_INVALID,
			       "'%s' is several limits; give each its own --fail-if", text);
	if (!rc)
		l->items[l->n++] = limit;
	return rc;
}

void limits_warn(const struct limits *l, FILE *out)
{
	for (const struct limit *i = l->items; i < l->items + l->n; i++) {
		if (i->less && metric_table[i->metric].unit != METRIC_PER_SECOND)
			fprintf(out,
				"Warning: --fail-if '%s' fails good results and passes bad ones; "
				"you probably mean >\n",
				i->text);
	}
}

int limits_check_operations(const struct limits *l, const char *const *names, size_t n,
			    struct err *e)
{
	char known[300];
	struct text t = text_in(known, sizeof known);

	for (size_t k = 0; k < n; k++)
		text_put(&t, ", %s", names[k]);
	for (size_t i = 0; i < l->n; i++) {
		const struct limit *limit = &l->items[i];
		bool found = limit->phase != LIMIT_OPERATION;
		for (size_t k = 0; k < n && !found; k++)
			found = strcmp(names[k], limit->operation) == 0;
		if (!found)
			return err_set(e, ERR_INVALID,
				       "'%s': '%s' is not a phase or operation; use one of "
				       "populate, mixed%s",
				       limit->text, limit->operation, known);
	}
	return 0;
}

bool limit_is_true(const struct limit *l, double value)
{
	if (l->or_equal && value == l->value)
		return true;
	return l->less ? value < l->value : value > l->value;
}

double limit_errors(const struct limit *l, const struct result_counts *c)
{
	uint64_t requests = c->ops + c->errors;

	if (!l->percent)
		return (double)c->errors;
	return requests ? 100 * (double)c->errors / (double)requests : 0;
}

/* Errors of both phases together, or of one. */
static bool errors_cross(const struct limit *l, const struct result_phase *const *phases, size_t n,
			 struct text *t)
{
	struct result_counts sum = {0};
	char count[METRIC_TEXT_MAX];

	for (size_t i = 0; i < n; i++)
		result_counts_add(&sum, &phases[i]->counts);
	count_text(sum.errors, count);
	text_put(t, "%s", count);
	if (l->percent)
		text_put(t, " (%.2f%%)", limit_errors(l, &sum));
	return limit_is_true(l, limit_errors(l, &sum));
}

/* Returns the phases that a limit applies to. For a limit on one operation, builds it in *kind. */
static size_t phases_of(const struct limit *l, const struct aggregate *a, struct result_phase *kind,
			const struct result_phase *ret_phases[2])
{
	bool every = l->phase == LIMIT_EVERY;
	size_t n = 0;

	if (a->populate.present &&
	    (l->phase == LIMIT_POPULATE || (every && l->metric != METRIC_LIMIT)))
		ret_phases[n++] = &a->populate;
	if (a->mixed.present && (l->phase == LIMIT_MIXED || (every && l->metric != METRIC_ROWS)))
		ret_phases[n++] = &a->mixed;
	for (size_t i = 0; l->phase == LIMIT_OPERATION && !n && i < a->mixed.kinds_n; i++) {
		if (strcmp(a->mixed.kinds[i].name, l->operation) == 0) {
			result_phase_of_kind(&a->mixed, i, kind);
			ret_phases[n++] = kind;
		}
	}
	return n;
}

bool limit_crossed(const struct limit *l, const struct aggregate *a, char *ret_text, size_t size)
{
	const struct result_phase *phases[2];
	struct result_phase kind;
	struct text t = text_in(ret_text, size);
	size_t n = phases_of(l, a, &kind, phases);
	bool crossed = false;

	if (n > 0 && l->metric == METRIC_ERRORS)
		return errors_cross(l, phases, n, &t);
	for (size_t i = 0; i < n; i++) {
		char value_text[METRIC_TEXT_MAX];
		double value;
		text_put(&t, "%s%s: ", i ? ", " : "",
			 phases[i] == &kind	     ? l->operation
			 : phases[i] == &a->populate ? "populate"
						     : "mixed");
		if (!metric_value(phases[i], l->metric, &value)) {
			text_put(&t, "not measured");
			crossed = true;
			continue;
		}
		metric_text(l->metric, value, value_text);
		text_put(&t, "%s", value_text);
		crossed = crossed || limit_is_true(l, value);
	}
	if (n == 0)
		text_put(&t, "not measured: there was no such %s",
			 l->phase == LIMIT_OPERATION ? "operation" : "phase");
	return crossed || n == 0;
}

size_t limits_crossed(const struct limits *l, const struct aggregate *a)
{
	char text[200];
	size_t n = 0;

	for (size_t i = 0; i < l->n; i++)
		n += limit_crossed(&l->items[i], a, text, sizeof text);
	return n;
}

bool limits_passed(const struct limits *l, const struct aggregate *a)
{
	const struct result_stages *s = &a->mixed.stages;

	return aggregate_succeeded(a) && limits_crossed(l, a) == 0 &&
	       (!s->bound[0] || (s->finished && s->limit > 0));
}
