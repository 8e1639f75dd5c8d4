/* How much of its disk a node's stores may still use. The node measures it and fills it in
 * (agent/node/disk_watch.h); the leader's writes are checked against it (run/budget.h).
 *
 * Threads: any.
 */
#ifndef DROVER_AGENT_STORE_BASE_DISK_BUDGET_H
#define DROVER_AGENT_STORE_BASE_DISK_BUDGET_H

#include <stdatomic.h>
#include <stdint.h>

/* While space is scarce: the time between two measurements, SQLite commits, and checkpoints. */
#define DISK_BUDGET_STEP_MS 100

/* Arguments: the node's name and a directory of it. */
#define DISK_FULL_TEXT "the disk of node %s is full: free some space in %s and writes will resume"

enum disk_growth {
	GROWTH_ALLOWED,
	GROWTH_DENIED_HERE,	/* this node has had to use its reserve */
	GROWTH_DENIED_BY_VOTERS /* every majority includes a voter that has used its reserve */
};

/* All zeros: nothing is measured, and there is no limit. */
struct disk_budget {
	atomic_bool measured;
	atomic_bool scarce;    /* space is low, so the node frees log segments and SQLite's WALs */
	atomic_bool exhausted; /* little is left of its reserve */
	atomic_bool stopped;   /* it accepts no write at all */
	_Atomic enum disk_growth growth;
	_Atomic int64_t usable_bytes; /* last measured free space minus the next 3 fields */
	_Atomic int64_t stop_bytes;   /* free space that no write may use */
	_Atomic int64_t log_bytes;    /* the log's next segment */
	_Atomic int64_t owed_bytes;   /* what checkpoints may add to the database files */
	_Atomic int64_t scarce_bytes; /* with fewer usable bytes, space is scarce */
	_Atomic int64_t voters_bytes; /* GROWTH_DENIED_BY_VOTERS: least free space among them */
	_Atomic int64_t spare_bytes;  /* what a copy of a database must leave free */
};

#endif
