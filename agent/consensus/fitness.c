#include "agent/consensus/fitness.h"

#define FACTOR 4
#define PER_SECOND (1000 / FITNESS_SAMPLE_MS)
#define WINDOW (FITNESS_SECONDS * PER_SECOND)
#define REPORT_STEP_MS (FITNESS_SLOW_MS / FACTOR)
#define REMEMBERED_MAX_MS 400
/* Samples for which a disk stays ranked as hung. This exceeds FITNESS_HUNG_MS, so that a disk that
 * completes an operation now and then does not seem to recover. */
#define STAYS_HUNG (3 * PER_SECOND)

static_assert(FACTOR * REMEMBERED_MAX_MS < FITNESS_HUNG_MS, "a hung leader must be replaced");

const char *fitness_reason(enum fitness rank)
{
	switch (rank) {
	case FITNESS_SLOW:
		return "disk is much slower than the others";
	case FITNESS_NO_COPIES:
	case FITNESS_DAMAGED:
	case FITNESS_UNUSABLE:
		return "copy of a database is damaged";
	case FITNESS_TIGHT:
		return "disk is nearly full";
	case FITNESS_FULL:
		return "disk is full";
	case FITNESS_STALLED:
		return "disk or memory is too full to apply entries";
	case FITNESS_HUNG:
		return "disk does not respond";
	default:
		return "state does not allow it to lead";
	}
}

static bool is_better(const struct fitness_voter *a, const struct fitness_voter *b,
		      raft_id preferred, raft_id failed)
{
	if (a->rank != b->rank)
		return a->rank < b->rank;
	if (a->id == failed || b->id == failed)
		return b->id == failed;
	if (a->id == preferred || b->id == preferred)
		return a->id == preferred;
	return a->match != b->match ? a->match > b->match : a->wait_ms < b->wait_ms;
}

const struct fitness_voter *fitness_best(const struct fitness_view *v, raft_id preferred,
					 raft_id failed)
{
	const struct fitness_voter *best = NULL;

	for (const struct fitness_voter *o = v->others; o < v->others + v->others_n; o++) {
		if (o->rank < FITNESS_ABSENT && (!best || is_better(o, best, preferred, failed)))
			best = o;
	}
	return best;
}

static bool majority_is_faster(const struct fitness_view *v, uint32_t wait_ms)
{
	/* Cap the limit: another disk's wait may be shorter only because it began to hang later. */
	uint32_t limit_ms = wait_ms / FACTOR < FITNESS_HUNG_MS ? wait_ms / FACTOR : FITNESS_HUNG_MS;
	unsigned faster = 0;

	for (const struct fitness_voter *o = v->others; o < v->others + v->others_n; o++)
		faster += o->rank < FITNESS_ABSENT && o->wait_ms && o->wait_ms <= limit_ms;
	return faster > v->voters_n / 2;
}

/* The longest wait among n samples, starting `first` samples after the oldest. */
static uint32_t longest_ms(const struct fitness_disk *d, unsigned first, unsigned n)
{
	uint32_t longest = 0;

	for (unsigned i = first; i < first + n; i++) {
		uint32_t wait_ms = d->waits_ms[(d->samples + i) % WINDOW];
		if (wait_ms > longest)
			longest = wait_ms;
	}
	return longest;
}

/* Takes the longest wait in each second of the window, and returns the least of these. */
static uint32_t sustained_ms(const struct fitness_disk *d)
{
	uint32_t least = UINT32_MAX;

	for (unsigned first = 0; first < WINDOW; first += PER_SECOND) {
		uint32_t wait_ms = longest_ms(d, first, PER_SECOND);
		if (wait_ms < least)
			least = wait_ms;
	}
	return least;
}

void fitness_disk_sample(struct fitness_disk *d, uint32_t wait_ms, const struct fitness_view *v)
{
	d->waits_ms[d->samples++ % WINDOW] = wait_ms;
	uint32_t sustained = sustained_ms(d);
	bool slow = sustained >= FITNESS_SLOW_MS;

	if (wait_ms >= FITNESS_HUNG_MS &&
	    (d->rank == FITNESS_HUNG || majority_is_faster(v, wait_ms)))
		d->hung_until = d->samples + STAYS_HUNG;
	if (d->samples < d->hung_until)
		d->rank = FITNESS_HUNG;
	else
		d->rank = slow && majority_is_faster(v, sustained) ? FITNESS_SLOW : FITNESS_FIT;
	/* Stop reporting the wait from before a handover when it expires, or if the disk is still
	 * slow a whole window later: then the leader's load was not the cause. */
	uint64_t age = d->samples - d->remembered_at;
	if ((slow && age == WINDOW) || age >= FITNESS_REMEMBER_MS / FITNESS_SAMPLE_MS)
		d->remembered_ms = 0;
}

void fitness_disk_gave_way(struct fitness_disk *d)
{
	uint32_t wait_ms = longest_ms(d, 0, WINDOW);

	d->remembered_ms = wait_ms < REMEMBERED_MAX_MS ? wait_ms : REMEMBERED_MAX_MS;
	d->remembered_at = d->samples;
}

uint32_t fitness_disk_report(const struct fitness_disk *d)
{
	uint32_t wait_ms = longest_ms(d, 0, WINDOW);

	if (wait_ms < d->remembered_ms)
		wait_ms = d->remembered_ms;
	return wait_ms - wait_ms % REPORT_STEP_MS + REPORT_STEP_MS;
}
