/* Puts load on a cluster and proves that its answers were correct.
 *
 * A load has workers, each with at most one request in flight. The callback of an answer starts the
 * worker's next request. Over the native protocol a worker is a caller of common/client.h and needs
 * no thread; over MySQL and HTTP it is a channel (channel.h). They use two tables in a namespace:
 *
 *   PREFIX_keys(key INTEGER PRIMARY KEY, worker, n, value)   each key belongs to one worker
 *   PREFIX_hot(key INTEGER PRIMARY KEY, count)               counters that all workers increase
 *
 * A write is one transaction: it sets `batch` keys to the worker's write number n, with a value
 * that follows from key and n; or it adds one to a hot counter (and sets batch - 1 keys). A read
 * gets one key or counter. Its result is compared with the minimum that it must return (the
 * worker's own writes; with linearizable reads all acknowledged ones) and with the maximum. At the
 * end load_verify compares all of the data with the ledger.
 *
 * Order of calls: new, setup, fill if every key must exist, start and wait as often as wanted with
 * different mixes, verify, drop_tables, free.
 *
 * Threads: all functions must be called from one thread. The work is done on the client's threads
 * and on one more, which sets the pace.
 */
#ifndef DROVER_CONSOLE_TESTING_STRESS_LOAD_H
#define DROVER_CONSOLE_TESTING_STRESS_LOAD_H

#include "common/client.h"
#include "console/testing/stress/channel.h"
#include "console/testing/stress/ledger.h"
#include "console/testing/load/tally.h"

#define LOAD_WORKERS_MAX 10000
#define LOAD_BATCH_MAX 20000
#define LOAD_VALUE_BYTES_MAX (1u << 20)

struct load_options {
	struct client *client; /* must outlive the load */
	const uint32_t *hosts; /* ids of nodes to read from in turn; must outlive it too */
	size_t hosts_n;	       /* 0: the client chooses the nodes */
	/* Not NULL: use MySQL or HTTP instead of the above. Must outlive the load. */
	const struct channel_options *channels;
	const char *namespace; /* created if missing */
	const char *prefix;    /* of the tables' names; letters, digits and _ */
	uint32_t workers;
	uint64_t keys; /* rounded up to give all workers the same number */
	uint32_t hot_keys;
	uint32_t value_bytes;
	uint32_t timeout_ms; /* for one request */
	uint64_t seed;
};

/* What the workers do. It may change from one start to the next. */
struct load_mix {
	double read_ratio;    /* 0..1 of the requests are reads */
	double hot_ratio;     /* 0..1 of the requests go to a hot key */
	uint32_t batch;	      /* rows in one write */
	bool in_order;	      /* use a worker's keys in order instead of at random */
	enum sql_level level; /* of reads */
	uint32_t active;      /* number of workers that take part; 0: all */
	double rate;	      /* requests a second of all workers; 0: no limit */
	uint64_t duration_ms; /* 0: until load_stop */
};

struct load;

int load_new(struct load **ret_load, const struct load_options *o, struct err *e);
void load_free(struct load *l); /* also stops the load */

/* Creates the namespace and the tables. */
int load_setup(struct load *l, struct err *e);
/* Writes every key once. Blocks. Ends early with ERR_REFUSED if `interrupted` (may be NULL) returns
 * true, or with the error if the cluster refuses writes for `timeout_ms`. */
int load_fill(struct load *l, bool (*interrupted)(void), struct err *e);

int load_start(struct load *l, const struct load_mix *mix, struct err *e);
/* Starts no new requests. load_wait still waits for those in flight. */
void load_stop(struct load *l);
/* Returns true if the duration is over (or load_stop was called) and every worker has its last
 * answer. */
bool load_wait(struct load *l, uint64_t ms);

void load_counts(struct load *l, struct load_counts *ret_counts); /* since load_start */
/* In microseconds, of successful and failed requests. With a rate, they count from their planned
 * start, and after the end those that never started are included (pace.h). */
void load_latency(struct load *l, struct hist *ret_hist);
void load_recent_latency(struct load *l, struct hist *all, struct hist *ret_recent); /* tally.h */

/* Returns the errors since load_new, the most frequent first. */
size_t load_errors(struct load *l, struct load_error ret_errors[LOAD_ERRORS_MAX]);

/* Compares the data with the ledger; the load must not be running. Over the native protocol, every
 * worker whose last write has an unknown outcome first writes again, so that no late write can
 * change the data during the comparison. Returns 0 if the comparison was made; ret_violations then
 * holds its result and the violations that reads have found. */
int load_verify(struct load *l, uint32_t timeout_ms, struct violations *ret_violations,
		struct err *e);
/* Number of violations that reads have found so far. */
uint64_t load_violations(struct load *l);

int load_drop_tables(struct load *l, struct err *e);

uint64_t load_keys(const struct load *l); /* after rounding up */

/* For the workers. */
struct stress_worker;
void load_park(struct load *l, struct stress_worker *w, uint64_t due_us);
void load_worker_ended(struct load *l);
void load_violation(struct load *l, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#endif
