#include "console/testing/load/result/outages.h"

static uint64_t length_us(const struct outage *s)
{
	return s->to_us - s->from_us;
}

static void keep(struct outages *o, struct outage silence)
{
	size_t shortest = 0;

	if (o->long_n < OUTAGES_MAX) {
		o->long_ones[o->long_n++] = silence;
		return;
	}
	for (size_t i = 1; i < o->long_n; i++) {
		if (length_us(&o->long_ones[i]) < length_us(&o->long_ones[shortest]))
			shortest = i;
	}
	if (length_us(&silence) > length_us(&o->long_ones[shortest]))
		o->long_ones[shortest] = silence;
	o->omitted++;
}

void outages_look(struct outages *o, uint64_t now_us, uint64_t successes, uint32_t waiting)
{
	if (now_us > o->now_us) {
		uint64_t waited_us = (now_us - o->now_us) * o->waiting;
		o->waited_us += waited_us;
		o->present.waited_us += waited_us;
		o->present.to_us = o->now_us = now_us;
	}
	/* A request that fails for good does not end a silence: only a success does. */
	if (successes != o->successes) {
		if (outages_silent_us(o) >= OUTAGE_US)
			keep(o, o->present);
		o->successes = successes;
		o->silent = false;
	}
	if (waiting && !o->silent) {
		o->silent = true;
		o->present = (struct outage){.from_us = o->now_us, .to_us = o->now_us};
	}
	o->waiting = waiting;
	if (waiting > o->most_waiting)
		o->most_waiting = waiting;
}

uint64_t outages_silent_us(const struct outages *o)
{
	return o->silent ? length_us(&o->present) : 0;
}

static bool is_outage(const struct outages *o, const struct outage *s)
{
	if (length_us(s) < OUTAGE_US)
		return false;
	/* All successes may be requests that waited in this silence: the normal duration of a
	 * request is then unknown. */
	if (o->successes <= o->most_waiting)
		return o->successes == 0 || s == &o->present;
	return length_us(s) >=
	       OUTAGE_FACTOR * ((o->waited_us - s->waited_us) / (o->successes - o->most_waiting));
}

void outages_put(const struct outages *o, uint32_t worker, struct result_phase *p)
{
	uint64_t found = 0;

	for (size_t i = 0; i < o->long_n + o->silent; i++) {
		const struct outage *s = i < o->long_n ? &o->long_ones[i] : &o->present;
		if (!is_outage(o, s))
			continue;
		result_phase_event(p, (struct result_event){RESULT_OUTAGE,
							    (uint32_t)(s->from_us / 1000),
							    (uint32_t)(s->to_us / 1000), worker});
		found++;
	}
	if (found >= OUTAGES_MAX)
		p->events_omitted += o->omitted;
}
