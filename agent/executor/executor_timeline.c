/* Converts a time into a log index, for writes that are sent again (agent/store/run/retry.h). */
#include "agent/executor/executor_state.h"

#include "common/clock.h"
#include "common/proto/record.h"

#define SAMPLE_US 100000
#define CLOCK_SKEW_US 500000 /* the most that the clocks of two nodes are assumed to differ */

void executor_show_applied(struct executor *s)
{
	struct executor_timeline *t = &s->timeline;

	/* The newest sample is replaced until it is far enough from the one before. */
	if (t->n < 2 || t->samples[(t->n - 1) % TIMELINE_SAMPLES].at_us >=
				t->samples[(t->n - 2) % TIMELINE_SAMPLES].at_us + SAMPLE_US)
		t->n++;
	t->samples[(t->n - 1) % TIMELINE_SAMPLES] =
		(struct executor_sample){.at_us = clock_mono_us(), .index = s->applied};
	atomic_store(&s->applied_shown, s->applied);
}

bool executor_entry_is_older(const struct wal_entry *entry, uint64_t age_us)
{
	struct record_head head = {0};

	return entry->kind == RAFT_ENTRY_DATA &&
	       record_head_decode(blob_slice(entry->data), &head) && head.hlc_us &&
	       head.hlc_us + age_us < clock_wall_us();
}

/* Goes back in the log by doubling steps. An entry that cannot be read is skipped. */
static uint64_t search_log(struct executor *s, uint64_t age_us)
{
	struct wal_group_state log;
	struct wal_entry entry;
	struct err ignored;
	uint64_t index = s->applied;

	wal_group(s->all->wal, s->group, &log);
	for (uint64_t step = 1; index && index >= log.first_index; step *= 2) {
		size_t n = 0;
		if (executor_read_log(s, index, 1, 1, &entry, &n, &ignored) == 0 && n) {
			bool found = executor_entry_is_older(&entry, age_us + CLOCK_SKEW_US);
			wal_entries_unref(&entry, n);
			if (found)
				return index;
		}
		/* Step back at most half of the remaining log, because its first entries hold no
		 * writes. */
		uint64_t half = (index - log.first_index) / 2 + 1;
		step = step < half ? step : half;
		index -= step;
	}
	return 0;
}

uint64_t executor_index_before(struct executor *s, uint64_t age_us)
{
	const struct executor_timeline *t = &s->timeline;
	uint64_t now_us = clock_mono_us();

	for (uint64_t n = t->n; n > 0 && t->n - n < TIMELINE_SAMPLES; n--) {
		const struct executor_sample *sample = &t->samples[(n - 1) % TIMELINE_SAMPLES];
		if (sample->at_us + age_us < now_us)
			return sample->index;
	}
	return search_log(s, age_us);
}
