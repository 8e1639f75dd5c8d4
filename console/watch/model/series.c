/* Converts samples to values for graphs. */
#include "console/watch/model/model_state.h"

#include <assert.h>
#include <math.h>

#define NETWORK_US 500000u
#define SYNCED_US 1000000u

static double worst_lag(const struct sample *s, int group, bool entries)
{
	double worst = NAN;

	for (uint32_t i = 0; i < s->groups_n; i++) {
		const struct group_status *g = &s->groups[i];
		if (group < 0 ? g->group == 0 : g->group != group)
			continue;
		worst = fmax(worst, entries ? (double)g->lag_entries : g->lag_ms);
	}
	return worst;
}

static double highest_term(const struct sample *s, int group)
{
	double highest = NAN;

	for (uint32_t i = 0; i < s->groups_n; i++) {
		const struct group_status *g = &s->groups[i];
		if (group < 0 ? g->group > 0 : g->group == group)
			highest = fmax(highest, (double)g->term);
	}
	return highest;
}

/* Returns bytes per second over at least the last half second, because samples may come in pairs.
 * NAN: unknown, because the agent has just started. */
static double network(const struct track *t, size_t i)
{
	const struct sample *s = t->samples[i], *from = s;

	while (i > 0 && s->at_us - from->at_us < NETWORK_US) {
		from = t->samples[--i];
		if (!from->reported || from->sent_bytes > s->sent_bytes ||
		    from->received_bytes > s->received_bytes)
			return NAN;
	}
	if (s->at_us - from->at_us < NETWORK_US)
		return NAN;
	double bytes = (double)(s->sent_bytes - from->sent_bytes) +
		       (double)(s->received_bytes - from->received_bytes);
	return bytes * 1e6 / (double)(s->at_us - from->at_us);
}

/* Older agents report their newest syncs, however old they are. Returns NAN if there was none
 * recently. */
static double sync_ms(const struct track *t, size_t i)
{
	const struct sample *s = t->samples[i], *from = s;

	while (i > 0 && from->syncs == s->syncs && s->at_us - from->at_us < SYNCED_US)
		from = t->samples[--i];
	return !s->sync_p99_us || (from->syncs == s->syncs && s->at_us - from->at_us >= SYNCED_US)
		       ? NAN
		       : s->sync_p99_us / 1000.0;
}

/* Returns the metric's value in the node's sample i. */
static double value_of(const struct track *t, size_t i, enum metric metric, int group)
{
	const struct sample *s = t->samples[i];

	if (!s->reported)
		return NAN;
	switch (metric) {
	case METRIC_WRITES:
		return s->writes_per_s;
	case METRIC_READS:
		return s->reads_per_s;
	case METRIC_COMMIT_P50_MS:
		return s->commits ? s->commit_p50_us / 1000.0 : NAN;
	case METRIC_COMMIT_P99_MS:
		return s->commits ? s->commit_p99_us / 1000.0 : NAN;
	case METRIC_LATENCY_P50_MS:
	case METRIC_LATENCY_P99_MS:
		return s->commits || !isnan(sync_ms(t, i))
			       ? sample_latency_ms(s, metric == METRIC_LATENCY_P99_MS)
			       : NAN;
	case METRIC_LAG_MS:
		return worst_lag(s, group, false);
	case METRIC_LAG_ENTRIES:
		return worst_lag(s, group, true);
	case METRIC_SYNC_P99_MS:
		return sync_ms(t, i);
	case METRIC_NETWORK:
		return network(t, i);
	case METRIC_RSS:
		return (double)s->rss_bytes;
	case METRIC_TERM:
		return highest_term(s, group);
	case METRICS:
		break;
	}
	return NAN;
}

static bool is_rate(enum metric metric)
{
	return metric == METRIC_WRITES || metric == METRIC_READS || metric == METRIC_NETWORK;
}

/* Returns the maximum or the mean of the samples [from, to). */
static double piece(const struct track *t, size_t from, size_t to, enum metric metric, int group)
{
	double sum = 0, worst = NAN;
	unsigned n = 0;

	for (size_t i = from; i < to; i++) {
		double value = value_of(t, i, metric, group);
		if (isnan(value))
			continue;
		worst = fmax(worst, value);
		sum += value;
		n++;
	}
	return n && is_rate(metric) ? sum / n : worst;
}

void model_series(const struct model *m, size_t i, enum metric metric, int group, uint64_t from_us,
		  uint64_t to_us, size_t n, double *ret_values)
{
	assert(i < m->n && from_us <= to_us);
	const struct track *t = m->tracks[i];
	size_t at = from_us ? samples_until(t, from_us - 1) : 0;

	for (size_t k = 0; k < n; k++) {
		uint64_t begin_us = from_us + (uint64_t)((double)(to_us - from_us) * k / n);
		uint64_t end_us = from_us + (uint64_t)((double)(to_us - from_us) * (k + 1) / n);
		size_t end = at;
		while (end < t->n && t->samples[end]->at_us < end_us)
			end++;
		if (end > at) {
			ret_values[k] = piece(t, at, end, metric, group);
			at = end;
			continue;
		}
		bool old = at == t->n && begin_us > t->word_us + MODEL_STALE_US;
		ret_values[k] = at && !old ? value_of(t, at - 1, metric, group) : NAN;
	}
}
