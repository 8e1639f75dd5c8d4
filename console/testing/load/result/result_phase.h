/* What was measured in one phase of a load test, by one worker or by all.
 *
 * Latencies count from the planned start of an operation, so that a stalled server does not hide
 * its stall. The histogram has every operation once: those that succeeded, those that failed for
 * good, and those that were never started, with the time they had waited.
 *
 * Phases can be added (workers that ran at the same time) and appended (one after the other),
 * because histograms are kept whole. Without memory, intervals and kinds are left out; the totals
 * are always right.
 *
 * Threads: one at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RESULT_RESULT_PHASE_H
#define DROVER_CONSOLE_TESTING_LOAD_RESULT_RESULT_PHASE_H

#include "common/hist.h"

#include <stddef.h>

#define RESULT_INTERVALS_MAX 600 /* with more, neighbouring intervals are merged */
#define RESULT_KINDS_MAX 32
#define RESULT_EVENTS_MAX 64 /* with more, the shortest outage is counted but not listed */
#define RESULT_STAGES_MAX 64
#define RESULT_BOUND_MAX 160

struct result_counts {
	uint64_t rows; /* written */
	uint64_t batches;
	uint64_t bytes;
	uint64_t ops; /* that succeeded: a batch, a read, an update or a workload's operation */
	uint64_t reads, updates;
	uint64_t errors;      /* requests that the server refused or lost, all attempts */
	uint64_t retries;     /* how many of these were sent again */
	uint64_t not_started; /* planned, but all connections were busy until the end */
};

struct result_interval {
	uint32_t at_ms; /* its end, since the beginning of the phase */
	struct result_counts counts;
	uint32_t p50_us, p99_us, max_us;
	uint32_t silent_ms; /* at its end, requests had waited so long without any success */
};

/* One kind of operation of the mixed phase. */
struct result_kind {
	char name[64];
	struct result_counts counts;
	struct hist latency;
};

enum result_event_type { RESULT_OUTAGE, RESULT_RESTART };

struct result_event {
	enum result_event_type type;
	uint32_t from_ms, to_ms; /* since the beginning of the phase */
	uint32_t worker;	 /* from 1; 0: an outage that several workers saw */
};

enum result_verdict { STAGE_UNJUDGED, STAGE_KEPT, STAGE_EXCEEDED, STAGE_BEHIND };

#define RESULT_LATENCIES 6 /* p50, p90, p99, p99.9, max, mean */

/* One rate of --stages or --find-limit, measured by all workers together. */
struct result_stage {
	double rate; /* planned operations a second; 0: as fast as possible */
	uint64_t duration_ms;
	struct result_counts counts;
	uint64_t latency_us[RESULT_LATENCIES];
	enum result_verdict verdict;
};

struct result_stages {
	struct result_stage items[RESULT_STAGES_MAX];
	size_t n;
	char bound[RESULT_BOUND_MAX]; /* of --find-limit; "": none */
	bool finished;		      /* no stage is left to run */
	double limit;		      /* the highest rate that kept the bound; 0: none did */
};

struct result_phase {
	bool present;
	uint64_t duration_ms;
	struct result_counts counts;
	struct hist latency;		   /* microseconds */
	struct result_interval *intervals; /* NULL, or space for RESULT_INTERVALS_MAX */
	size_t intervals_n;
	struct result_kind *kinds;
	size_t kinds_n;
	struct result_event events[RESULT_EVENTS_MAX]; /* by their beginning */
	size_t events_n;
	uint64_t events_omitted;
	struct result_stages stages; /* the same in every worker's result */
};

void result_counts_add(struct result_counts *c, const struct result_counts *from);

/* Adds what happened in the interval that ends now. */
void result_phase_interval(struct result_phase *p, const struct result_interval *i);
/* The same for a remainder that is too short to stand alone: the last interval grows by it. */
void result_phase_extend(struct result_phase *p, const struct result_interval *i);
/* Whether any operation ended in it, so that it has latencies. */
bool result_interval_measured(const struct result_interval *i);
uint32_t result_interval_width_ms(const struct result_phase *p, size_t i);

/* Finds or adds a kind. NULL: there are too many, or no memory. */
struct result_kind *result_phase_kind(struct result_phase *p, const char *name);
/* One kind as a phase of its own, to compute its metrics. It needs no result_phase_done. */
void result_phase_of_kind(const struct result_phase *p, size_t kind,
			  struct result_phase *ret_phase);
/* Outages that overlap become one. */
void result_phase_event(struct result_phase *p, struct result_event event);
struct result_stage result_phase_stage(const struct result_phase *p, double rate);

/* Adds another worker's phase, which began at the same time; the longer duration counts. Of two
 * intervals at the same time, the sum has the greater p99 and maximum, and the mean p50. Added to
 * an empty phase, this makes a copy. */
void result_phase_add(struct result_phase *p, const struct result_phase *from);
/* Adds a phase that began when `p` ended. */
void result_phase_append(struct result_phase *p, const struct result_phase *later);
/* Leaves it empty. */
void result_phase_done(struct result_phase *p);

#endif
