/* Runs five workloads on a real cluster. Each is recorded as a history (console/testing/history)
 * and judged.
 *
 *   register  read, write and compare-and-set of single rows
 *   append    transactions that append to lists and read them
 *   bank      transfers between accounts, refused without sufficient funds; reads of all balances
 *             at once
 *   set       rows with values that were never used before; reads of all of them
 *   counter   additions to counters, repeated by the client until they are answered; reads
 *
 * Each workload has a number of processes, each with its own session (caller). They run at the same
 * time, each with one request after the other, until they are stopped. A request of unknown outcome
 * stays open in the history. Registers, lists, sets and counters are spread over several
 * namespaces, so that several groups take part; the bank is in one of them.
 *
 * Outcomes are recorded as follows. Status 0 is ok. UNKNOWN_OUTCOME and everything else that is
 * uncertain is unknown. A failed read, and a write that the cluster refused or that was never sent,
 * is a failure. Histories are judged by the recorded operations, not by the final data. The final
 * reads, after the cluster has been healed, make that data part of the history.
 *
 * With an isolation level, the workloads of txn_client.h run instead of these five.
 *
 * Order of calls: new, start, (counts …), stop, judge, free. new, stop and judge block.
 *
 * Threads: one for all calls except workloads_counts, which any thread may call. Each process has
 * its own thread between start and stop.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_WORKLOAD_H
#define DROVER_CONSOLE_TESTING_CHECK_WORKLOAD_H

#include "common/client.h"
#include "console/testing/history/verdict.h"
#include "console/testing/load/drivers/source.h"

#define WORKLOADS HISTORY_KINDS	  /* at most; see workloads_n */
#define WORKLOAD_PROCESSES_MAX 64 /* of each workload */
#define WORKLOAD_NAMESPACES_MAX 16
#define WORKLOAD_KEYS_MAX 1000
#define WORKLOAD_PORTS_MAX 8

struct workload_options {
	uint64_t seed;	     /* determines the requests, but not their timing or results */
	const char *dir;     /* exists; receives register.jsonl, append.jsonl … */
	uint32_t processes;  /* of each workload; 0: 6 */
	uint32_t keys;	     /* registers, lists, sets, counters in use at once; 0: 12 */
	uint32_t accounts;   /* 0: 8 */
	uint32_t namespaces; /* 0: 3; "check_1" … are created */
	uint32_t timeout_ms; /* for a request; 0: 5000 */
	uint32_t pause_ms;   /* average pause of a process between requests; 0: 20 */
	/* Percentage of row reads at these levels, which may go to any node. The other reads are
	 * linearizable. */
	uint32_t session_percent, stale_percent;
	/* HTTP ports of nodes on this machine. Additions to sets are sent there, from each process
	 * to one node, so that the answers to third-party clients are judged too. None: they use
	 * the same client as the rest. */
	uint16_t http[WORKLOAD_PORTS_MAX];
	uint32_t http_n;
	enum history_isolation isolation;
	char (*mysql)[SOURCE_ADDRESS_MAX]; /* with a level: the nodes' URLs; must outlive the
					      workloads */
	uint32_t mysql_n;
	bool proxy; /* the only URL is that of a proxy */
	/* Stops when one history has this many operations; 0: 1000000 */
	uint32_t operations_max;
};

struct workload_counts {
	const char *name; /* NULL: an unused entry */
	uint64_t ok, failed, unknown;
	uint64_t open;	     /* in progress */
	uint64_t last_ok_us; /* monotonic; 0: never */
};

struct workload_verdict {
	const char *name; /* "register" … */
	const char *path; /* of its history; valid until workloads_free */
	struct judgement judgement;
};

struct workloads;

/* Creates namespaces, tables and first rows, so the cluster must be running. Process p uses
 * clients[p % clients_n]; the caller owns the clients, which must outlive the workloads. */
int workloads_new(struct workloads **ret_workloads, const struct workload_options *o,
		  struct client *const *clients, size_t clients_n, struct err *e);
void workloads_free(struct workloads *w);

/* The number of entries in use in the arrays of counts and verdicts. */
uint32_t workloads_n(const struct workloads *w);

int workloads_start(struct workloads *w, struct err *e);

void workloads_counts(struct workloads *w, struct workload_counts ret_counts[WORKLOADS]);

/* Returns 0, or the first error that prevented a history from being written (disk full, a statement
 * that the server does not support …). The processes of that workload have ended then. */
int workloads_error(struct workloads *w, struct err *e);

/* Ends the processes, then reads everything once more with linearizable reads. Each read is retried
 * for patience_ms, so heal the cluster first. 0: nothing is read, for a run that is abandoned.
 * Fails if a final read got no answer, or with the error of workloads_error. The histories can be
 * judged all the same. */
int workloads_stop(struct workloads *w, uint32_t patience_ms, struct err *e);

/* Judges each workload. An impossible answer (a row is missing, or an update of an existing row
 * changed none) is a violation too, without an explanation. Fails if a history cannot be judged at
 * all (e names its file). Call judgement_done for each result. */
int workloads_judge(struct workloads *w, struct workload_verdict ret_verdicts[WORKLOADS],
		    struct err *e);

#endif
