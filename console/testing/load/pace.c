#include "console/testing/load/pace.h"

#include <assert.h>
#include <math.h>

void pace_start(struct load_pace *p, double rate, uint64_t first_us)
{
	p->gap_us = rate > 0 ? 1e6 / fmin(fmax(rate, 1e-6), 1e9) : 0;
	p->first_us = first_us;
	atomic_store(&p->taken, 0);
}

static uint64_t slot_us(const struct load_pace *p, uint64_t slot)
{
	return p->first_us + (uint64_t)((double)slot * p->gap_us);
}

static uint64_t slots_before(const struct load_pace *p, uint64_t us)
{
	if (!pace_limits(p) || us <= p->first_us)
		return 0;
	return (uint64_t)ceil((double)(us - p->first_us) / p->gap_us);
}

uint64_t pace_take(struct load_pace *p)
{
	assert(pace_limits(p));
	return slot_us(p, atomic_fetch_add_explicit(&p->taken, 1, memory_order_relaxed));
}

void pace_skip(struct load_pace *p, uint64_t until_us)
{
	uint64_t taken = atomic_load(&p->taken), next = slots_before(p, until_us);

	while (taken < next && !atomic_compare_exchange_weak(&p->taken, &taken, next))
		;
}

uint64_t pace_behind(const struct load_pace *p, uint64_t now_us)
{
	uint64_t taken = atomic_load(&p->taken), due = slots_before(p, now_us);

	return due > taken ? due - taken : 0;
}

void pace_abandon(struct load_pace *p, uint64_t until_us, uint64_t now_us,
		  void (*each)(void *ctx, uint64_t waited_us, uint64_t n), void *ctx)
{
	uint64_t left = pace_behind(p, until_us < now_us ? until_us : now_us);
	uint64_t slot = atomic_fetch_add(&p->taken, left), size = left / PACE_GROUPS_MAX + 1;

	while (left) {
		uint64_t n = left < size ? left : size, planned_us = slot_us(p, slot + n / 2);
		each(ctx, now_us > planned_us ? now_us - planned_us : 0, n);
		slot += n;
		left -= n;
	}
}
