#include "console/testing/load/result/metric.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

const struct metric metric_table[METRICS_N] = {
	[METRIC_P50] = {"p50", METRIC_MS, false},
	[METRIC_P90] = {"p90", METRIC_MS, false},
	[METRIC_P99] = {"p99", METRIC_MS, false},
	[METRIC_P999] = {"p99.9", METRIC_MS, false},
	[METRIC_MAX] = {"max", METRIC_MS, false},
	[METRIC_MEAN] = {"mean", METRIC_MS, false},
	[METRIC_ERRORS] = {"errors", METRIC_COUNT, false},
	[METRIC_ROWS] = {"rows/s", METRIC_PER_SECOND, true},
	[METRIC_OPS] = {"ops/s", METRIC_PER_SECOND, true},
	[METRIC_LIMIT] = {"limit", METRIC_PER_SECOND, true},
};

int metric_find(const char *name, size_t n)
{
	for (int i = 0; i < METRICS_N; i++) {
		if (strlen(metric_table[i].name) == n &&
		    strncmp(metric_table[i].name, name, n) == 0)
			return i;
	}
	return -1;
}

static bool per_second(uint64_t n, uint64_t duration_ms, double *ret_value)
{
	if (duration_ms == 0)
		return false;
	*ret_value = (double)n * 1000 / (double)duration_ms;
	return true;
}

bool metric_value(const struct result_phase *p, enum metric_id id, double *ret_value)
{
	static const double percents[] = {
		[METRIC_P50] = 50,    [METRIC_P90] = 90,  [METRIC_P99] = 99,
		[METRIC_P999] = 99.9, [METRIC_MAX] = 100,
	};

	if (!p->present)
		return false;
	if (id == METRIC_ERRORS) {
		*ret_value = (double)p->counts.errors;
		return true;
	}
	if (id == METRIC_LIMIT) {
		*ret_value = p->stages.limit;
		return p->stages.bound[0] && p->stages.finished;
	}
	if (id == METRIC_ROWS)
		return per_second(p->counts.rows, p->duration_ms, ret_value);
	if (id == METRIC_OPS)
		return per_second(p->counts.ops, p->duration_ms, ret_value);
	if (p->latency.count == 0)
		return false;
	*ret_value = id == METRIC_MEAN ? hist_mean(&p->latency) / 1000
				       : (double)hist_percentile(&p->latency, percents[id]) / 1000;
	return true;
}

void count_text(uint64_t n, char ret_text[METRIC_TEXT_MAX])
{
	char digits[24];
	int length = snprintf(digits, sizeof digits, "%" PRIu64, n);
	char *to = ret_text;

	for (int i = 0; i < length; i++) {
		if (i > 0 && (length - i) % 3 == 0)
			*to++ = ',';
		*to++ = digits[i];
	}
	*to = 0;
}

void duration_text(uint64_t ms, char ret_text[METRIC_TEXT_MAX])
{
	uint64_t s = (ms + 500) / 1000;

	if (ms < 10000)
		snprintf(ret_text, METRIC_TEXT_MAX, "%.2f s", (double)ms / 1000);
	else if (ms < 60000)
		snprintf(ret_text, METRIC_TEXT_MAX, "%.1f s", (double)ms / 1000);
	else if (s < 3600)
		snprintf(ret_text, METRIC_TEXT_MAX, "%" PRIu64 "m%02" PRIu64 "s", s / 60, s % 60);
	else
		snprintf(ret_text, METRIC_TEXT_MAX, "%" PRIu64 "h%02" PRIu64 "m", s / 3600,
			 s / 60 % 60);
}

void metric_text(enum metric_id id, double value, char ret_text[METRIC_TEXT_MAX])
{
	char count[METRIC_TEXT_MAX];

	if (metric_table[id].unit == METRIC_MS) {
		snprintf(ret_text, METRIC_TEXT_MAX,
			 value < 0.1   ? "%.3f ms"
			 : value < 100 ? "%.2f ms"
				       : "%.0f ms",
			 value);
		return;
	}
	if (metric_table[id].unit == METRIC_PER_SECOND && value < 1000) {
		snprintf(ret_text, METRIC_TEXT_MAX, "%.1f/s", value);
		return;
	}
	count_text((uint64_t)llround(value), count);
	snprintf(ret_text, METRIC_TEXT_MAX, "%.30s%s", count,
		 metric_table[id].unit == METRIC_PER_SECOND ? "/s" : "");
}
