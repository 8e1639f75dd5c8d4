#include "console/testing/history/isolation.h"

static bool is_plain_read(const struct micro *m)
{
	return !m->append && m->mode != HISTORY_LOCKING;
}

static bool follows_own_append(const struct micro *steps, uint32_t step)
{
	for (uint32_t i = 0; i < step; i++) {
		if (steps[i].append && steps[i].key == steps[step].key)
			return true;
	}
	return false;
}

static bool is_overwritten_next(const struct micro *steps, uint32_t n, uint32_t step)
{
	for (uint32_t i = step + 1; i < n; i++) {
		if (steps[i].key == steps[step].key)
			return steps[i].append;
	}
	return false;
}

struct read_span isolation_read_span(const struct history *h, const struct operation *o,
				     uint32_t step)
{
	const struct micro *steps = h->micros + o->first;
	bool repeatable = h->isolation == HISTORY_REPEATABLE_READ, exists = steps[step].count > 0;
	uint32_t commit = o->count, snapshot = 0;

	if (isolation_is_serial(h) || follows_own_append(steps, step))
		return (struct read_span){commit, commit};
	if (steps[step].mode == HISTORY_LOCKING)
		return (struct read_span){step, repeatable || exists ? commit : step};
	if (!repeatable) {
		while (step > 0 && steps[step].mode == HISTORY_CONTINUED)
			step--;
		return (struct read_span){step, step};
	}
	while (!is_plain_read(&steps[snapshot]))
		snapshot++;
	bool updated = exists && is_overwritten_next(steps, o->count, step);
	return (struct read_span){snapshot, updated ? commit : snapshot};
}
