/* Counts what the callers of a load do: operations, latencies, errors.
 *
 * Counting must not slow down what it counts. Each caller therefore has counters of its own, which
 * only it writes, and latencies are spread over several histograms.
 *
 * Threads: any may read. A struct tally_caller is written by one thread at a time.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_TALLY_H
#define DROVER_CONSOLE_TESTING_LOAD_TALLY_H

#include "common/buf.h"
#include "common/err.h"
#include "common/hist.h"

#include <pthread.h>
#include <stdatomic.h>

#define TALLY_STRIPES 8
#define LOAD_ERRORS_MAX 16

/* Sums of all callers. `failed` includes everything that was not acknowledged, also `unknown` and
 * `conflicts`: ops = ok + failed. */
struct load_counts {
	uint64_t ops, ok, failed, unknown, conflicts, reads, writes, rows;
	uint64_t bytes;		 /* sent, where the caller knows it */
	uint64_t retries;	 /* how many of the failed ones were sent again */
	uint64_t missed;	 /* planned, but not started before the run ended */
	uint64_t behind;	 /* due now, but all callers are busy */
	uint64_t silent_us;	 /* for so long requests have been waiting and none has succeeded */
	uint64_t latency_us_sum; /* of all operations */
	uint64_t elapsed_us;	 /* until now, or until the last answer */
	uint64_t last_ok_us;	 /* clock_mono_us of the last acknowledgement of a write */
};

struct load_error {
	int code;
	uint64_t count;
	char text[ERR_TEXT_MAX]; /* of the newest one */
};

struct tally_caller {
	unsigned stripe;
	_Atomic uint64_t ok, failed, unknown, conflicts, reads, writes, rows, bytes, retries,
		latency_us_sum;
};

struct tally_stripe {
	pthread_mutex_t lock;
	struct hist hist;
	uint64_t recent_max; /* since tally_recent */
};

struct load_tally {
	_Atomic uint64_t last_ok_us;
	_Atomic uint64_t missed;
	pthread_mutex_t lock; /* protects the errors */
	struct load_error errors[LOAD_ERRORS_MAX];
	size_t errors_n;
	struct tally_stripe stripes[TALLY_STRIPES];
};

/* One answer, or one request that failed. */
struct tally_op {
	int status; /* 0 or ERR_* */
	bool reading;
	bool again;    /* it failed and is sent again, so its latency is not known yet */
	uint64_t rows; /* written */
	uint64_t bytes;
	uint64_t latency_us;
};

void tally_init(struct load_tally *t);
void tally_done(struct load_tally *t);
/* Latencies begin anew. Errors stay: they are those since tally_init. */
void tally_restart(struct load_tally *t, uint64_t now_us);
void tally_caller_init(struct tally_caller *c, unsigned id);

void tally_add(struct load_tally *t, struct tally_caller *c, const struct tally_op *op,
	       uint64_t now_us);
/* Operations that were planned and never started count in the latencies with the time they have
 * waited. `tally` is a struct load_tally: this is an `each` for pace_abandon. */
void tally_missed(void *tally, uint64_t waited_us, uint64_t n);
void tally_error(struct load_tally *t, int code, struct slice text);

/* Adds one caller's counters to the sums, also to ops. */
void tally_sum(const struct tally_caller *c, struct load_counts *counts);
/* Latencies in microseconds since tally_restart. */
void tally_latency(struct load_tally *t, struct hist *ret_hist);
/* Latencies since the previous call. `*all` holds the totals at that call: it must be empty at
 * first, and only this function may change it. */
void tally_recent(struct load_tally *t, struct hist *all, struct hist *ret_recent);
/* Returns the errors, the most frequent first, and their number. */
size_t tally_errors(struct load_tally *t, struct load_error ret_errors[LOAD_ERRORS_MAX]);
/* Returns the errors since the call before, in any order, and forgets them. */
size_t tally_take_errors(struct load_tally *t, struct load_error ret_errors[LOAD_ERRORS_MAX]);

#endif
